/**
 * Detects a path MTU black hole: a link on which connections open, and then stall at their first full-size packet. A
 * test sends a large echo on one hop. If it is late, a second hop is opened. A slow link or a paused member delays that
 * hop as well, so only a black hole lets it overtake the echo.
 */
import type { Hop, Hops, RelayContext } from './hops.ts'

/** Time without an echo after which the second hop is opened. */
const ECHO_LATE_MS = 400
/** Time for the echo to follow the second hop, in addition to the time that opening that hop took. */
const OVERTAKE_MS = 100
/** Connect timeout of the first hop. */
const DIAL_MS = 3000
/** Minimum time between a test that found nothing and the next one that a stall may cause. */
const RETEST_MS = 5000

/**
 * - `suspected`: the second hop has overtaken the echo. The test continues.
 * - `confirmed`: the overtaken echo has timed out.
 * - `passed`: the echo has returned.
 */
export type PathResult = 'suspected' | 'confirmed' | 'passed'

interface PathTestsOptions extends RelayContext {
  readonly hops: Hops
  /** Not called for a member that is unreachable or does not respond. */
  onResult(member: string, result: PathResult): void
}

export class PathTests {
  readonly #options: PathTestsOptions
  /** The cancel function of each running test, by member. */
  readonly #running = new Map<string, () => void>()
  /** When the last test of each member ended. Only live members have entries. */
  readonly #endedAtMs = new Map<string, number>()

  constructor(options: PathTestsOptions) {
    this.#options = options
  }

  /** Starts a test, unless one is running or has just ended. */
  startIfDue(member: string): void {
    if (this.#options.system.now() >= (this.#endedAtMs.get(member) ?? -Infinity) + RETEST_MS) this.start(member)
  }

  /** Starts a test, unless one is running. */
  start(member: string): void {
    if (this.#running.has(member)) return
    const { system, hops, onResult } = this.#options
    const opened: Hop[] = []
    let isSuspected = false
    let disarm = system.arm(DIAL_MS, () => finish(undefined))
    const stop = (): void => {
      this.#running.delete(member)
      disarm()
      cancelDial()
      for (const hop of opened) hop.destroy()
    }
    const finish = (result: PathResult | undefined): void => {
      if (this.#running.get(member) !== stop) return
      stop()
      this.#endedAtMs.set(member, system.now())
      if (result) onResult(member, result)
    }
    const suspect = (second: Hop): void => {
      if (this.#running.get(member) !== stop) return
      isSuspected = true
      second.send({ kind: 'black-hole' })
      onResult(member, 'suspected')
    }
    const overtake = (): void => {
      const startedAtMs = system.now()
      cancelDial = hops.dial(member, (second) => {
        if (second === undefined) return finish(undefined)
        opened.push(second)
        const graceMs = Math.ceil(OVERTAKE_MS + system.now() - startedAtMs)
        // Waits for I/O, because timers run first and the echo may be unread in the socket buffer.
        disarm = system.arm(graceMs, () => system.afterIo(() => suspect(second)))
      })
    }
    let cancelDial = hops.dial(member, (first) => {
      if (first === undefined) return finish(hops.hasDeclined(member) ? 'passed' : undefined)
      opened.push(first)
      disarm()
      disarm = system.arm(ECHO_LATE_MS, overtake)
      first.test((outcome) => {
        if (outcome === 'passed') finish('passed')
        else finish(outcome === 'timed-out' && isSuspected ? 'confirmed' : undefined)
      })
    })
    this.#running.set(member, stop)
  }

  /** Cancels a running test, and clears the delay before the next one. */
  forget(member: string): void {
    this.#running.get(member)?.()
    this.#endedAtMs.delete(member)
  }

  close(): void {
    for (const stop of this.#running.values()) stop()
  }
}
