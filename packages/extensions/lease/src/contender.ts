/**
 * State machine for one attempt to acquire, renew and release a lease. It performs no I/O and reads no clock. Times are
 * milliseconds on this process's monotonic clock.
 */
import type { DeadlineInput, StateMachine } from '@hearsay/runtime/internal'
import type { LeaseState } from './lease-store.ts'
import { retryAfterMs } from './retry-after.ts'

/** The inputs of a contender. */
export type ContenderInput =
  /** Starts the contender. Must be the first input, and is sent only once. */
  | { readonly kind: 'start' }
  /** The store's response to a request. */
  | { readonly kind: 'answered'; readonly id: number; readonly state: LeaseState }
  /** A request failed, although the store may have applied it. `isFinal` means that a retry cannot succeed. */
  | { readonly kind: 'failed'; readonly id: number; readonly cause: unknown; readonly isFinal: boolean }
  /** The store reported a change of the lease. */
  | { readonly kind: 'changed'; readonly state: LeaseState }
  /** Change notifications from the store have started or stopped. */
  | { readonly kind: 'watching'; readonly isWatching: boolean }
  /** Releases the lease, or stops waiting for it. */
  | { readonly kind: 'end' }

/** The requests and events that a contender emits. */
export type ContenderEffect =
  /** Sends a request to the store, and aborts any request that is still in flight. */
  | { readonly kind: 'request'; readonly id: number; readonly operation: 'acquire' | 'release' }
  | { readonly kind: 'request'; readonly id: number; readonly operation: 'renew'; readonly fence: number }
  /** The lease was acquired. */
  | { readonly kind: 'acquired'; readonly fence: number }
  /** The lease was lost, or may have expired. `holder` is the new holder, if known. */
  | { readonly kind: 'lost'; readonly holder: string | undefined }
  /** Another holder has the lease. */
  | { readonly kind: 'refused'; readonly state: LeaseState }
  /** A request to the store timed out or failed. */
  | { readonly kind: 'store-failed'; readonly cause: unknown; readonly isFinal: boolean }
  /** The contender has finished and emits no further effects. */
  | { readonly kind: 'ended' }

/** Options of a {@link Contender}. */
export interface ContenderOptions {
  readonly holder: string
  readonly durationMs: number
  /** Returns whether this member should try before the others, or `undefined` if no member is preferred. */
  readonly isPreferred: () => boolean | undefined
  /** Returns a uniform random number in [0, 1). */
  readonly random: () => number
}

/**
 * Fraction of the lease duration for which the holder relies on the lease, measured from when the renewal was sent. The
 * margin tolerates a 10% rate error in both the holder's clock and the store's.
 */
export const RELIABLE_PART = 0.8 // mutant: reliable-part
/** Fraction of the lease duration after which the lease is renewed. */
const RENEWAL_PART = 1 / 3
/** Request timeout, as a fraction of the lease duration. */
const TIMEOUT_PART = 1 / 5
/** Initial retry delay after a failed request, as a fraction of the lease duration. */
const RETRY_PART = 1 / 20
/** Upper bound of the retry backoff, as a fraction of the lease duration. */
const LONGEST_RETRY_PART = 1 / 2
/**
 * Jitter window for attempts on a free lease. The first contender acquires it, and the others are notified before they
 * try.
 */
export const SPREAD_MS = 30
/** Head start that the other contenders give to the preferred one. */
export const HEAD_START_MS = 20
/** Interval at which the preferred contender polls the lease if the store sends no change notifications. */
const POLL_MS = 1000
/** Maximum number of attempts to release a lease. After that, the lease is left to expire. */
const MAX_RELEASES = 2

type Phase =
  | { readonly name: 'idle' | 'ended' }
  | { readonly name: 'waiting'; readonly tryAt: number }
  | { readonly name: 'holding'; readonly fence: number; readonly until: number; readonly renewAt: number }
  /**
   * The lease is considered lost locally, but the store keeps it at least until `until`. At that time the contender
   * releases it.
   */
  | { readonly name: 'lost'; readonly until: number }
  | { readonly name: 'releasing'; readonly attempts: number; readonly tryAt: number }

interface Request {
  readonly id: number
  readonly operation: 'acquire' | 'renew' | 'release'
  readonly sentAt: number
}

const NEVER = Number.POSITIVE_INFINITY

/** State machine that acquires, renews and releases one lease. */
export class Contender implements StateMachine<ContenderInput, ContenderEffect> {
  readonly #options: ContenderOptions
  #effects: ContenderEffect[] = []
  #phase: Phase = { name: 'idle' }
  #request: Request | undefined
  #requests = 0
  #failures = 0
  /** The end of the delay that the store demanded with the last failure. */
  #notBefore = Number.NEGATIVE_INFINITY
  #isWatching = false
  /** Whether the lease was freed while an `acquire` was in flight. A response that names a holder is then stale. */
  #isFreed = false
  /** Whether `end` is waiting for the response to `acquire`. A release that overtook the grant would have no effect. */
  #isEnding = false
  /** Whether the store may have granted the lease to this contender. */
  #mayHold = false

  constructor(options: ContenderOptions) {
    this.#options = options
  }

  /** The time until which the holder may rely on the lease, or `undefined` if the lease is not held. */
  get heldUntil(): number | undefined {
    return this.#phase.name === 'holding' ? this.#phase.until : undefined
  }

  handle(input: ContenderInput | DeadlineInput, now: number): readonly ContenderEffect[] {
    this.#effects = []
    // Check expiry first: after a process pause, a response can arrive when the lease has already expired.
    this.#expire(now) // mutant: expire
    switch (input.kind) {
      case 'start':
        this.#phase = { name: 'waiting', tryAt: now + (this.#options.isPreferred() === false ? this.#delay() : 0) }
        break
      case 'deadline':
        this.#deadline(now)
        break
      case 'answered':
        this.#answered(input.id, input.state, now)
        break
      case 'failed':
        if (this.#request?.id === input.id) this.#failed(input.cause, input.isFinal, now)
        break
      case 'changed':
        this.#changed(input.state, now)
        break
      case 'watching':
        this.#isWatching = input.isWatching
        break
      case 'end':
        this.#end(now)
        break
    }
    return this.#effects
  }

  nextDeadline(): { readonly at: number } | undefined {
    const phase = this.#phase
    const request = this.#request
    const giveUpAt = request ? request.sentAt + this.#part(TIMEOUT_PART) : NEVER
    let at = giveUpAt
    if (phase.name === 'holding') at = Math.min(phase.until, request ? giveUpAt : phase.renewAt)
    else if (phase.name === 'lost') at = phase.until
    else if ((phase.name === 'waiting' || phase.name === 'releasing') && !request) at = this.#allowedAt(phase.tryAt)
    return at === NEVER ? undefined : { at }
  }

  #part(part: number): number {
    return this.#options.durationMs * part
  }

  /** Postpones a request until the delay that the store demanded has passed. */
  #allowedAt(at: number): number {
    return Math.max(at, this.#notBefore)
  }

  #expire(now: number): void {
    if (this.#phase.name !== 'holding' || now < this.#phase.until) return
    this.#request = undefined
    this.#phase = { name: 'lost', until: this.#phase.until + this.#part(1 - RELIABLE_PART) }
    this.#effects.push({ kind: 'lost', holder: undefined })
  }

  #deadline(now: number): void {
    const request = this.#request
    if (request) {
      if (now >= request.sentAt + this.#part(TIMEOUT_PART)) this.#failed(new Error('the request timed out'), false, now)
      return
    }
    const phase = this.#phase
    if (phase.name === 'waiting' && now >= this.#allowedAt(phase.tryAt)) this.#acquire(now)
    else if (phase.name === 'holding' && now >= phase.renewAt) {
      this.#effects.push({ kind: 'request', id: this.#sent('renew', now), operation: 'renew', fence: phase.fence })
    } else if (phase.name === 'releasing' && now >= this.#allowedAt(phase.tryAt)) this.#sendRelease(now)
    // Release a lost lease, because a renewal whose response came too late may have extended it.
    else if (phase.name === 'lost' && now >= phase.until) this.#end(now)
  }

  #acquire(now: number): void {
    this.#isFreed = false
    this.#mayHold = true
    this.#effects.push({ kind: 'request', id: this.#sent('acquire', now), operation: 'acquire' })
  }

  #sendRelease(now: number): void {
    this.#effects.push({ kind: 'request', id: this.#sent('release', now), operation: 'release' })
  }

  #sent(operation: Request['operation'], now: number): number {
    const id = ++this.#requests
    this.#request = { id, operation, sentAt: now }
    return id
  }

  /** Handles the store's report that this contender no longer holds the lease. */
  #onTakenOver(holder: string | undefined): void {
    this.#effects.push({ kind: 'lost', holder })
    this.#finish()
  }

  #answered(id: number, state: LeaseState, now: number): void {
    const request = this.#request
    if (request?.id !== id) return // mutant: answer-is-current
    this.#request = undefined
    this.#failures = 0
    if (request.operation === 'release') return this.#finish()
    const isOurs = state.holder === this.#options.holder // mutant: is-ours
    const phase = this.#phase
    if (phase.name === 'holding') {
      // mutant: is-taken
      if (!isOurs || state.fence < phase.fence) this.#onTakenOver(state.holder)
      else if (state.fence === phase.fence) {
        this.#hold(state.fence, request.sentAt)
      } else {
        // A delayed request of ours reacquired the lease with a new fencing token. No other holder intervened, so renew
        // with the new token.
        this.#phase = { ...phase, fence: state.fence, renewAt: now }
      }
    } else if (phase.name === 'waiting') {
      this.#mayHold = isOurs
      if (this.#isEnding) this.#end(now)
      else if (isOurs) this.#won(state.fence, request.sentAt, now)
      else this.#refused(state, now + (this.#isFreed ? this.#delay() : this.#waitFor(state)))
    }
  }

  #won(fence: number, sentAt: number, now: number): void {
    // Acquire again if the response took so long that the lease may have expired.
    if (now >= sentAt + this.#part(RELIABLE_PART)) this.#acquire(now)
    else {
      this.#hold(fence, sentAt)
      this.#effects.push({ kind: 'acquired', fence })
    }
  }

  #hold(fence: number, sentAt: number): void {
    this.#phase = {
      name: 'holding',
      fence,
      until: sentAt + this.#part(RELIABLE_PART),
      renewAt: sentAt + this.#part(RENEWAL_PART),
    }
  }

  #failed(cause: unknown, isFinal: boolean, now: number): void {
    const phase = this.#phase
    this.#request = undefined
    if (isFinal && phase.name === 'waiting') this.#mayHold = false
    this.#failures++
    this.#notBefore = now + retryAfterMs(cause)
    const retryAt = now + this.#retryDelay()
    if (phase.name !== 'releasing') this.#effects.push({ kind: 'store-failed', cause, isFinal })
    if (phase.name === 'holding') {
      // The store's delay must not cost the lease, so it ends while a whole request still fits before the expiry.
      const delayedTo = Math.min(this.#notBefore, phase.until - this.#part(TIMEOUT_PART))
      this.#phase = { ...phase, renewAt: Math.max(retryAt, delayedTo) }
    } else if (phase.name === 'releasing') {
      if (phase.attempts >= MAX_RELEASES || isFinal) this.#finish()
      else this.#releaseLater(phase.attempts + 1, retryAt, now)
    } else if (phase.name === 'waiting') {
      if (isFinal || this.#isEnding) this.#end(now)
      else this.#phase = { name: 'waiting', tryAt: retryAt }
    }
  }

  /**
   * Returns an exponential backoff with jitter, so that contenders do not all retry at once when the store recovers.
   */
  #retryDelay(): number {
    const isHolding = this.#phase.name === 'holding'
    const factor = isHolding ? 1 : 2 ** Math.min(this.#failures - 1, 10)
    return (
      Math.min(this.#part(RETRY_PART) * factor, this.#part(LONGEST_RETRY_PART)) * (0.5 + this.#options.random() / 2)
    )
  }

  #changed(state: LeaseState, now: number): void {
    const phase = this.#phase
    const isFree = state.holder === undefined
    const isOurs = state.holder === this.#options.holder
    // Notifications can be stale, but a greater fencing token proves that another holder acquired the lease after us.
    if (phase.name === 'holding' && !isFree && !isOurs && state.fence > phase.fence) this.#onTakenOver(state.holder)
    if (phase.name !== 'waiting') return
    if (isFree) this.#isFreed = true
    if (isFree || isOurs) this.#phase = { name: 'waiting', tryAt: Math.min(phase.tryAt, now + this.#delay()) }
    else this.#refused(state, now + this.#waitFor(state))
  }

  #refused(state: LeaseState, tryAt: number): void {
    this.#phase = { name: 'waiting', tryAt }
    this.#effects.push({ kind: 'refused', state })
  }

  /** Returns the delay before the next attempt while another holder has the lease. */
  #waitFor(state: LeaseState): number {
    const untilFree = state.expiresInMs + this.#delay()
    const mustPoll = !this.#isWatching && this.#options.isPreferred() === true // mutant: must-poll
    return mustPoll ? Math.min(untilFree, POLL_MS) : untilFree
  }

  /** Returns the delay before an attempt to acquire a free lease. */
  #delay(): number {
    const isPreferred = this.#options.isPreferred()
    if (isPreferred) return 0
    return (isPreferred === false ? HEAD_START_MS : 0) + this.#options.random() * SPREAD_MS
  }

  #end(now: number): void {
    const { name } = this.#phase
    if (name === 'releasing' || name === 'ended') return
    if (name === 'waiting' && this.#request) this.#isEnding = true
    else if (name === 'waiting' && this.#mayHold && now < this.#notBefore) this.#releaseLater(MAX_RELEASES, now, now)
    // mutant: give-back
    else if (this.#mayHold) {
      this.#phase = { name: 'releasing', attempts: 1, tryAt: now }
      this.#sendRelease(now)
    } else this.#finish()
  }

  /** Callers wait for a release, so the lease is left to expire if the store's delay exceeds a request timeout. */
  #releaseLater(attempts: number, tryAt: number, now: number): void {
    if (this.#notBefore > now + this.#part(TIMEOUT_PART)) this.#finish()
    else this.#phase = { name: 'releasing', attempts, tryAt }
  }

  #finish(): void {
    this.#phase = { name: 'ended' }
    this.#request = undefined
    this.#effects.push({ kind: 'ended' })
  }
}
