/** Delays, timeouts and backoff on an injected clock. */

import { whenAborted } from '../async/cancellation.ts'
import { MAX_DELAY_MS, type System, type Timers } from './system.ts'

/** Resolves after `delayMs` or when `signal` aborts. With `hold` false, the timer does not keep the process alive. */
export function pause(timers: Timers, delayMs: number, signal?: AbortSignal, hold = true): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve()
    const disarm = armFinite(timers, delayMs, () => end(), hold)
    // Hundreds of pauses may share one signal, and Node.js would warn of a leak if each added its own listener.
    const stopListening = signal && whenAborted(signal, () => end())
    const end = (): void => {
      disarm()
      stopListening?.()
      resolve()
    }
  })
}

/** Runs `work` with a signal that aborts after `timeoutMs` or with `signal`. */
export async function withTimeout<T>(
  timers: Timers,
  timeoutMs: number,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const limit = new AbortController()
  const disarm = armFinite(timers, timeoutMs, () => limit.abort(), true)
  // `AbortSignal.any` would leave a reference in a signal that lives as long as the node.
  if (signal.aborted) limit.abort(signal.reason)
  const stopListening = whenAborted(signal, () => limit.abort(signal.reason))
  // Many concurrent operations may listen to this signal, so disable the listener leak warning. `node:events` is loaded
  // without an import, so that this package also works outside Node.js.
  globalThis.process?.getBuiltinModule?.('node:events').setMaxListeners(0, limit.signal)
  try {
    return await work(limit.signal)
  } finally {
    disarm()
    stopListening()
  }
}

const armFinite = (timers: Timers, delayMs: number, run: () => void, hold: boolean): (() => void) =>
  timers.arm(Math.min(delayMs, MAX_DELAY_MS), run, hold)

/**
 * Returns a generator of jittered exponential backoff delays. Each delay is uniform in a range that starts as `minMs`
 * to twice that, and doubles until its upper end reaches `maxMs`.
 */
export function backoff(minMs: number, maxMs: number, random: () => number): () => number {
  let low = minMs
  let high = Math.min(2 * minMs, maxMs)
  return () => {
    const pauseMs = low + (high - low) * random()
    if (high < maxMs) {
      low = Math.min(2 * low, maxMs)
      high = Math.min(2 * high, maxMs)
    }
    return pauseMs
  }
}

/** A deadline shared by several sequential steps. */
export class TimeLimit {
  readonly timers: Timers
  readonly #until: number
  readonly signal: AbortSignal

  /** Starts the timeout; `Infinity` means no limit. The deadline expires immediately when `signal` aborts. */
  constructor(timers: Timers, timeoutMs: number, signal: AbortSignal = new AbortController().signal) {
    this.timers = timers
    this.#until = this.timers.now() + timeoutMs
    this.signal = signal
  }

  /** Returns `timeoutMs`, capped at the time that remains until the deadline. */
  atMost(timeoutMs: number): number {
    return this.signal.aborted ? 0 : Math.min(timeoutMs, Math.max(0, this.#until - this.timers.now()))
  }

  /**
   * Resolves to true if `step` completes before the deadline, and to false otherwise. Rejects if `step` rejects first.
   */
  allows(step: Promise<unknown>): Promise<boolean> {
    // An `AbortController` for the timer would cost more than many a step, since its reason has a stack trace.
    const { promise: expired, resolve } = Promise.withResolvers<void>()
    const stops: (() => void)[] = []
    if (this.signal.aborted) resolve()
    else
      stops.push(
        armFinite(this.timers, this.atMost(Number.POSITIVE_INFINITY), () => resolve(), true),
        whenAborted(this.signal, () => resolve()),
      )
    return Promise.race([step.then(() => true), expired.then(() => false)]).finally(() => {
      for (const stop of stops) stop()
    })
  }

  /** Returns a limit that expires after `timeoutMs`, or with this one. */
  part(timeoutMs: number): TimeLimit {
    return new TimeLimit(this.timers, this.atMost(timeoutMs), this.signal)
  }

  /** Runs a step, and aborts its signal when the step finishes or the deadline expires. */
  async run(step: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const stop = new AbortController()
    await this.allows(step(stop.signal)).finally(() => stop.abort())
  }
}

/** Interval between comparisons of the wall clock with the monotonic clock. No event reports a jump. */
const CLOCK_CHECK_MS = 1000
/** Allowance for a timer that fires early, which must not cause a second check. */
const EARLY_MS = 5
/** Minimum wall clock step that counts as a jump. Smaller steps are ordinary time synchronisation. */
const MIN_CLOCK_JUMP_MS = 2000

/**
 * Calls back within about a second after the wall clock has jumped in either direction, as when a machine wakes from
 * sleep. Returns a function that stops watching. Does not keep the process alive.
 */
export function watchClockJumps(clock: Pick<System, 'now' | 'wallNow' | 'arm'>, onJump: () => void): () => void {
  let offsetMs = clock.wallNow() - clock.now()
  // All watchers check at the same whole seconds, because waking an idle process costs far more than a check.
  const arm = (): (() => void) =>
    clock.arm(CLOCK_CHECK_MS + EARLY_MS - ((clock.now() + EARLY_MS) % CLOCK_CHECK_MS), check, false)
  const check = (): void => {
    const formerMs = offsetMs
    offsetMs = clock.wallNow() - clock.now()
    disarm = arm()
    if (Math.abs(offsetMs - formerMs) >= MIN_CLOCK_JUMP_MS) onJump()
  }
  let disarm = arm()
  return () => disarm()
}
