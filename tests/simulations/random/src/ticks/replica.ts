/**
 * One simulated process with the production `Leases`: its clocks, its timers, and its unreliable connection to the
 * store.
 */
import { createLeases, type LeaseStore, type Leases } from '@hearsay/lease'
import type { Timeline } from './timeline.ts'

export const DURATION_MS = 3000
/** Maximum message latency on a healthy network. */
const LATENCY_MS = 5

export interface ReplicaSettings {
  readonly timeline: Timeline
  readonly store: LeaseStore
  readonly random: () => number
  /** The process's wall-clock time at true time 0. */
  readonly wallStartMs: number
  /** The rate of the process's monotonic clock. */
  readonly rate: number
  readonly onWarning: (code: string) => void
}

export class Replica {
  readonly leases: Leases
  readonly #settings: ReplicaSettings
  isDead = false
  stalledUntil = 0
  /** Time until which requests and responses are dropped, delayed or duplicated. */
  unreliableUntil = 0

  constructor(settings: ReplicaSettings) {
    const { timeline, store, random, wallStartMs, rate, onWarning } = settings
    this.#settings = settings
    this.leases = createLeases({
      durationMs: DURATION_MS,
      logger: { warn: (_message, fields) => onWarning(String(fields?.code)) },
      system: {
        now: () => timeline.now * rate,
        wallNow: () => wallStartMs + timeline.now,
        // Fires slightly late, so that rounding never makes a timer early.
        arm: (delayMs, run) => this.after(delayMs / rate + 0.001, run),
        random,
      },
      store: {
        name: 'the simulated store',
        acquire: (request) => this.#send(() => store.acquire(request)),
        renew: (request) => this.#send(() => store.renew(request)),
        release: (request) => this.#send(() => store.release(request)),
        read: (request) => this.#send(() => store.read(request)),
        readRecord: (request) => this.#send(() => store.readRecord!(request)),
        swapRecord: (request) => this.#send(() => store.swapRecord!(request)),
        watch: (lease, onChange, signal) =>
          store.watch!(lease, (state) => this.#transmit(() => this.after(0, () => onChange(state))), signal),
      },
    })
  }

  /** A timer of this process. It waits for the end of a stall, and never fires after a crash. */
  after(delayMs: number, run: () => void): () => void {
    const { timeline, random } = this.#settings
    const fire = (): void => {
      if (timeline.now < this.stalledUntil) cancel = timeline.after(this.stalledUntil - timeline.now + random(), fire)
      else if (!this.isDead) run()
    }
    let cancel = timeline.after(delayMs, fire)
    return () => cancel()
  }

  #send<Answer>(request: () => Promise<Answer>): Promise<Answer> {
    return new Promise((resolve) => {
      const reply = (answer: Answer): void => this.#transmit(() => this.after(0, () => resolve(answer)))
      if (!this.isDead) this.#transmit(() => void request().then(reply))
    })
  }

  #transmit(arrive: () => void): void {
    const { timeline, random } = this.#settings
    const fate = timeline.now < this.unreliableUntil ? random() : 1
    if (fate < 0.2) return
    if (fate < 0.5) timeline.after(random() * 2 * DURATION_MS, arrive)
    if (fate >= 0.4) timeline.after(random() * LATENCY_MS, arrive)
  }
}
