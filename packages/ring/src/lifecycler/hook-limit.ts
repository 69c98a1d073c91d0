/** Limits the application's hooks once a ring is being disposed of, since `await using` has no way to pass a signal. */
import { detached, type Timers, whenAborted } from '@hearsay/runtime/internal'

/** The time for each of `onDrain`, `onLeaving` and `onFlush`. */
const HOOK_LIMIT_MS = 5000

export class HookLimit {
  readonly #timers: Timers
  readonly #started = new AbortController()

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Applies the limit to every later hook, and from now on to one that is running. */
  start(): void {
    this.#started.abort()
  }

  /** Calls a hook. At the limit, aborts its signal and rejects. `outOfTime` aborts it too, and ends the limit. */
  async run(outOfTime: AbortSignal, hook: (signal: AbortSignal) => unknown): Promise<void> {
    const { promise: expired, reject } = Promise.withResolvers<never>()
    const cut = new AbortController()
    const stops: (() => void)[] = []
    const stop = (): void => {
      for (const each of stops.splice(0)) each()
    }
    const expire = (): void => {
      reject(
        new Error(`it took over ${HOOK_LIMIT_MS / 1000} s at the end of "await using". Await leave() inside the block`),
      )
      detached(() => cut.abort())
    }
    const arm = (): void => void stops.push(this.#timers.arm(HOOK_LIMIT_MS, expire, true))
    if (!outOfTime.aborted) {
      stops.push(whenAborted(outOfTime, stop), whenAborted(this.#started.signal, arm))
      if (this.#started.signal.aborted) arm()
    }
    await Promise.race([detached(async () => hook(AbortSignal.any([outOfTime, cut.signal]))), expired]).finally(stop)
  }
}
