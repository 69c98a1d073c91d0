/** One lease of this process: runs a contender against the store, and notifies the owner when the lease ends. */

import type { ThrottledLogger } from '@hearsay/runtime'
import {
  Driver,
  deferred,
  detached,
  droppable,
  isInstance,
  messageOf,
  stringOf,
  untraced,
} from '@hearsay/runtime/internal'
import { Contender, type ContenderEffect, type ContenderInput } from './contender.ts'
import { LeaseError } from './errors.ts'
import type { LeaseState, LeaseStore } from './lease-store.ts'
import { retryAfterMs } from './retry-after.ts'
import type { LeaseSystem } from './system.ts'
import { watchLease } from './watch.ts'

/** A lease that this process holds. */
export interface HeldLease {
  readonly name: string
  /**
   * The fencing token, greater than that of every previous holder. Send it with each write, so that the target can
   * reject late writes from a former holder.
   */
  readonly fence: number
  /** Aborts before another process can acquire the lease. */
  readonly signal: AbortSignal
  /**
   * Whether the lease is still held, checked against the clock. After a process pause, this turns false before `signal`
   * aborts.
   */
  readonly isHeld: boolean
}

/** The settings for acquiring one lease. */
export interface HoldSettings {
  readonly name: string
  readonly store: LeaseStore
  readonly holder: string
  readonly durationMs: number
  readonly waitMs: number
  readonly isPreferred: () => boolean | undefined
  readonly warnings: ThrottledLogger
  readonly system: LeaseSystem
  /** Called after each failed attempt to acquire the lease, with the reason and the current holder, if any. */
  readonly onObstacle?: ((obstacle: LeaseError, holder: string | undefined) => void) | undefined
  /** Called after the store has released a lease that was acquired, with the time that this request took. */
  readonly onReleased?: ((roundTripMs: number) => void) | undefined
}

type RequestEffect = Extract<ContenderEffect, { readonly kind: 'request' }>

/** Acquires and holds one lease by performing the effects of a {@link Contender} on the store. */
export class Hold implements HeldLease, AsyncDisposable {
  /** Resolves when the lease is acquired. Rejects with a {@link LeaseError} if the attempt is abandoned. */
  readonly acquired: Promise<void>
  /** Resolves when the lease has been released, or the release has failed. */
  readonly ended: Promise<void>
  readonly #settings: HoldSettings
  readonly #contender: Contender
  readonly #driver: Driver<ContenderInput, ContenderEffect>
  readonly #stop = new AbortController()
  readonly #losing = new AbortController()
  /** Stops the watch for changes. `undefined` until the first refusal, because no watch is needed before that. */
  #listening: AbortController | undefined
  readonly #disarm: () => void
  readonly #acquiring = deferred()
  readonly #ending = deferred()
  /** Aborts the request in flight. */
  #request = new AbortController()
  #fence = 0
  /** Whether `waitMs` has elapsed. */
  #isTimeUp: boolean
  /** Whether the current holder has missed its renewal, and is probably dead. */
  #isOverdue = false
  /** The reason why the lease has not been acquired yet. */
  #obstacle: LeaseError
  #loss: LeaseError | undefined
  /** The error of the last request, or `undefined` if it succeeded. */
  #failure: unknown

  constructor(settings: HoldSettings) {
    const { name, store, holder, durationMs, waitMs, isPreferred, system } = settings
    this.#settings = settings
    this.acquired = droppable(this.#acquiring.promise)
    this.ended = this.#ending.promise
    this.#obstacle = new LeaseError(
      'STORE_UNREACHABLE',
      `${store.name} did not respond to a request for the lease ${name}`,
    )
    this.#isTimeUp = waitMs <= 0
    const isBounded = waitMs > 0 && waitMs < Number.POSITIVE_INFINITY
    this.#disarm = isBounded ? system.arm(waitMs, () => this.#timeIsUp()) : () => {}
    this.#contender = new Contender({ holder, durationMs, isPreferred, random: () => system.random() })
    this.#driver = new Driver(this.#contender, { perform: (effect) => this.#perform(effect) }, system)
    this.#driver.input({ kind: 'start' })
  }

  get name(): string {
    return this.#settings.name
  }

  /** The name of this holder in the store. */
  get holder(): string {
    return this.#settings.holder
  }

  /** A signal that aborts only when the lease is lost, whereas `signal` also aborts when the work is asked to stop. */
  get lost(): AbortSignal {
    return this.#losing.signal
  }

  get fence(): number {
    return this.#fence
  }

  get signal(): AbortSignal {
    return this.#stop.signal
  }

  get isHeld(): boolean {
    const until = this.#contender.heldUntil
    return until !== undefined && this.#settings.system.now() < until
  }

  /** The `LOST` error if the lease ended before it was released, otherwise `undefined`. */
  get loss(): LeaseError | undefined {
    // After a process pause, the expiry timer may not have fired yet.
    if (this.#loss === undefined && this.#contender.heldUntil !== undefined && !this.isHeld) this.#lose(undefined)
    return this.#loss
  }

  /** Aborts `signal` and releases the lease. */
  release(): Promise<void> {
    this.interrupt(new LeaseError('ABORTED', `the lease ${this.name} was released`))
    this.giveUp(new LeaseError('ABORTED', `the wait for the lease ${this.name} was aborted`))
    return this.ended
  }

  /** Aborts `signal` without releasing the lease. */
  interrupt(reason: unknown): void {
    detached(() => this.#stop.abort(reason))
  }

  /** Stops waiting for the lease, and rejects `acquired` with `reason`. */
  giveUp(reason: Error): void {
    this.#disarm()
    this.#acquiring.reject(reason)
    this.#driver.input({ kind: 'end' })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }

  #perform(effect: ContenderEffect): void {
    switch (effect.kind) {
      case 'request':
        this.#request.abort()
        this.#request = new AbortController()
        // Send renewals untraced: they run in the background, and each would otherwise start a new trace.
        if (effect.operation === 'renew') untraced(() => void this.#send(effect, this.#request.signal))
        else void this.#send(effect, this.#request.signal)
        break
      case 'acquired':
        this.#fence = effect.fence
        this.#disarm()
        this.#listening?.abort()
        this.#acquiring.resolve()
        break
      case 'refused':
        this.#refused(effect.state)
        break
      case 'store-failed':
        this.#storeFailed(effect.cause, effect.isFinal)
        break
      case 'lost':
        this.#lose(effect.holder)
        break
      case 'ended':
        this.#driver.stop()
        this.#listening?.abort()
        this.#ending.resolve()
        break
    }
  }

  #refused({ holder, expiresInMs, isOverdue = false, isStarting }: LeaseState): void {
    const { name, store, warnings, onObstacle } = this.#settings
    // The wait for a dead holder may exceed `waitMs`, but a delay that the store demanded may not.
    this.#isOverdue = isOverdue && retryAfterMs(this.#failure) === 0
    if (isStarting)
      warnings.warn(
        'starting',
        `${store.name} has just started and may have lost track of a holder, so it grants no lease for ${Math.ceil(expiresInMs / 1000)} s. Wait, or lower \`durationMs\` in development.`,
        { lease: name, code: 'HEARSAY_LEASE_STORE_STARTING' },
      )
    this.#listen()
    const obstacle = new LeaseError('HELD', `${holder ?? 'another member'} holds the lease ${name}`)
    onObstacle?.(obstacle, holder)
    this.#wait(obstacle)
  }

  #listen(): void {
    if (this.#listening) return
    const { name, store, warnings, system } = this.#settings
    this.#listening = new AbortController()
    const { signal } = this.#listening
    const listener = {
      onChange: (state: LeaseState) => this.#driver.input({ kind: 'changed', state }),
      onWatching: (isWatching: boolean) => this.#driver.input({ kind: 'watching', isWatching }),
      onDeaf: ({ message }: LeaseError) =>
        warnings.warn('deaf', `lease handovers are delayed: ${message}`, {
          lease: name,
          code: 'HEARSAY_LEASE_NOT_WATCHED',
        }),
    }
    void watchLease(store, name, listener, { signal, system })
  }

  async #send(effect: RequestEffect, signal: AbortSignal): Promise<void> {
    const { name: lease, store, holder, durationMs, system, onReleased } = this.#settings
    const sentAt = system.now()
    const { id } = effect
    const request = { lease, holder, durationMs, signal }
    try {
      let state: LeaseState = { holder: undefined, fence: 0, expiresInMs: 0 }
      if (effect.operation === 'acquire') state = await store.acquire(request)
      else if (effect.operation === 'renew') state = await store.renew({ ...request, fence: effect.fence })
      else {
        await store.release(request)
        if (this.#fence > 0) onReleased?.(system.now() - sentAt)
      }
      this.#failure = undefined
      this.#driver.input({ kind: 'answered', id, state })
    } catch (cause) {
      const isFinal = isInstance(cause, LeaseError) && cause.code === 'STORE_UNUSABLE'
      this.#driver.input({ kind: 'failed', id, cause, isFinal })
    }
  }

  #lose(holder: string | undefined): void {
    const { name, store } = this.#settings
    const failure = isInstance(this.#failure, Error) ? `: ${messageOf(this.#failure)}` : ''
    const why =
      holder === undefined ? `it was not renewed in time in ${store.name}${failure}` : `${holder} now holds it`
    this.#loss ??= new LeaseError('LOST', `the lease ${name} was lost: ${why}`)
    detached(() => this.#losing.abort(this.#loss))
    this.interrupt(this.#loss)
  }

  #storeFailed(cause: unknown, isFinal: boolean): void {
    const { name, store, warnings, onObstacle } = this.#settings
    this.#failure = cause
    this.#isOverdue = false
    if (isFinal && !this.isHeld) return this.giveUp(cause as LeaseError)
    warnings.warn(
      'store',
      `leases cannot be acquired or renewed in ${store.name}: see \`error\`, and check that the store is running`,
      {
        lease: name,
        error: stringOf(cause),
        code: 'HEARSAY_LEASE_STORE_FAILED',
      },
    )
    const message = `${store.name} did not respond to a request for the lease ${name}: ${stringOf(cause)}`
    const obstacle = new LeaseError('STORE_UNREACHABLE', message, { cause })
    onObstacle?.(obstacle, undefined)
    this.#wait(obstacle)
  }

  #timeIsUp(): void {
    this.#isTimeUp = true
    this.#wait(this.#obstacle)
  }

  /** Records why the attempt failed, and gives up if `waitMs` has elapsed, unless the holder is probably dead. */
  #wait(obstacle: LeaseError): void {
    this.#obstacle = obstacle
    if (this.#isTimeUp && !this.#isOverdue) this.giveUp(obstacle)
  }
}
