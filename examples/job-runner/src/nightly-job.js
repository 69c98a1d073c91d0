/**
 * A job that runs once a night, in one of many processes. If that process crashes in the middle of it, another one
 * starts it again.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createLeases, postgresLeases } from '@hearsay/lease'

export class NightlyJob {
  #leases
  #run
  #onDone
  #nightMs
  #closing = new AbortController()
  #ended

  /**
   * `run({ tick, attempt, fence, signal })` returns the report of a night, and `onDone(tick, report)` is called once
   * the night is recorded as completed. The member that owns the job in `ring` tries first.
   */
  constructor(pool, { run, onDone, ring, nightMs = 86_400_000, leaseMs = 10_000 }) {
    this.#leases = createLeases({ store: postgresLeases(pool), ring, durationMs: leaseMs })
    this.#run = run
    this.#onDone = onDone
    this.#nightMs = nightMs
  }

  start() {
    this.#ended = this.#work()
  }

  async close() {
    this.#closing.abort()
    await this.#leases.close()
    await this.#ended
  }

  /**
   * Runs the job on each tick. The first tick is immediate, and catches up on the latest night if no process was
   * running then.
   */
  async #work() {
    const { signal } = this.#closing
    const options = { everyMs: this.#nightMs, onCrash: 'retry', onOverlap: 'wait' }
    while (!signal.aborted) {
      try {
        const { ran, tick, value } = await this.#leases.runOnce('nightly', this.#run, options)
        if (ran) this.#onDone(tick, value)
      } catch (error) {
        console.error(`the nightly job: ${error.message}`)
      }
      await sleep(this.#nightMs - (Date.now() % this.#nightMs), undefined, { signal }).catch(() => {})
    }
  }
}
