/** Tracks the holder of a lease. A dead holder causes no change in the store, so missed renewals are detected here. */
import { untraced, whenAborted } from '@hearsay/runtime/internal'
import type { LeaseState, LeaseStore } from './lease-store.ts'
import { retryAfterMs } from './retry-after.ts'
import type { LeaseSystem } from './system.ts'
import { watchLease } from './watch.ts'

/** The current holder of a lease and its fencing token. */
export type LeaseHolder = Pick<LeaseState, 'holder' | 'fence'>

/** Interval between reads while a renewal is outstanding. */
const READ_INTERVAL_MS = 1000
/** Minimum extension of the expiry time that counts as a renewal. Smaller changes are network jitter. */
const MIN_RENEWAL_MS = 100

export class HolderWatch {
  readonly #store: LeaseStore
  readonly #lease: string
  readonly #system: LeaseSystem
  readonly #signal: AbortSignal
  readonly #onHolder: (holder: LeaseHolder) => void
  #reported: LeaseHolder | undefined
  /**
   * The last observed state. `isRenewed` means that this process saw an acquisition or renewal, so `expiresAt` depends
   * on no other clock.
   */
  #seen: (LeaseHolder & { readonly expiresAt: number; readonly isRenewed: boolean }) | undefined
  /** Cancels the timers and the read that belong to the last state. */
  #checks = new AbortController()

  /** Calls `onHolder` with the current holder and each new one, until `signal` aborts. */
  constructor(
    store: LeaseStore,
    lease: string,
    onHolder: (holder: LeaseHolder) => void,
    { signal, system }: { readonly signal: AbortSignal; readonly system: LeaseSystem },
  ) {
    this.#store = store
    this.#lease = lease
    this.#system = system
    this.#signal = signal
    this.#onHolder = onHolder
    whenAborted(signal, () => this.#checks.abort())
    void watchLease(store, lease, { onChange: (state) => this.#update(state) }, { signal, system, reads: true })
  }

  #update({ holder, fence, expiresInMs, isOverdue }: LeaseState): void {
    if (this.#signal.aborted) return
    const last = this.#seen
    const expiresAt = this.#system.now() + expiresInMs
    const isFresh = last !== undefined && (last.holder !== holder || expiresAt > last.expiresAt + MIN_RENEWAL_MS)
    const isRenewed = isFresh || (last?.isRenewed ?? false)
    this.#seen = { holder, fence, expiresAt, isRenewed }
    this.#checks.abort()
    this.#checks = new AbortController()
    // An overdue holder is dead, unless clocks are skewed. Report no holder until a renewal proves that it is alive.
    this.#report(isOverdue && !isRenewed ? undefined : holder, fence)
    if (holder === undefined) return
    // Poll after half the remaining time. Holders renew after a third, so a renewal notification normally cancels this
    // read.
    this.#after(isFresh ? expiresInMs / 2 : Math.min(READ_INTERVAL_MS, expiresInMs / 2 + MIN_RENEWAL_MS), () =>
      this.#read(),
    )
    this.#after(expiresInMs, () => this.#report(undefined, fence))
  }

  #read(): void {
    const { signal } = this.#checks
    untraced(async () => this.#store.read({ lease: this.#lease, signal })).then(
      (state) => signal.aborted || this.#update(state),
      (cause) => signal.aborted || this.#after(Math.max(READ_INTERVAL_MS, retryAfterMs(cause)), () => this.#read()),
    )
  }

  #after(delayMs: number, run: () => void): void {
    const disarm = this.#system.arm(delayMs, () => {
      stopListening()
      run()
    })
    const stopListening = whenAborted(this.#checks.signal, disarm)
  }

  #report(holder: string | undefined, stateFence: number): void {
    const last = this.#reported
    // Keep the last known fencing token for a free lease, because the store loses it when it removes an unused name.
    const fence = holder === undefined ? Math.max(stateFence, last?.fence ?? 0) : stateFence
    if (last !== undefined && last.holder === holder && last.fence === fence) return
    this.#reported = { holder, fence }
    this.#onHolder(this.#reported)
  }
}
