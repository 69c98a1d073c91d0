/**
 * One attempt to get a lease, keep it and give it back: a state machine without clock and store. Times are in milliseconds of this process'
 * monotonic clock.
 */
import type { DeadlineInput, StateMachine } from '@hearsay/runtime'
import type { LeaseState } from './lease-store.ts'

/** What a contender is told. */
export type ContenderInput =
  /** Once, first. */
  | { readonly kind: 'start' }
  /** The answer to a request. */
  | { readonly kind: 'answered'; readonly id: number; readonly state: LeaseState }
  /** A request failed. It may have been carried out. `isFinal`: another attempt cannot help. */
  | { readonly kind: 'failed'; readonly id: number; readonly cause: unknown; readonly isFinal: boolean }
  /** The store told of a change. */
  | { readonly kind: 'changed'; readonly state: LeaseState }
  /** From now on the store tells of changes, or no longer. */
  | { readonly kind: 'watching'; readonly isWatching: boolean }
  /** Give the lease back, or stop waiting for it. */
  | { readonly kind: 'end' }

/** What a contender asks for, or reports. */
export type ContenderEffect =
  /** Ask the store. A request that is still under way is given up. */
  | { readonly kind: 'request'; readonly id: number; readonly operation: 'acquire' | 'release' }
  | { readonly kind: 'request'; readonly id: number; readonly operation: 'renew'; readonly fence: number }
  /** We have the lease. */
  | { readonly kind: 'acquired'; readonly fence: number }
  /** We have the lease no longer, or cannot be sure of it. `holder`: who has it, if that is known. */
  | { readonly kind: 'lost'; readonly holder: string | undefined }
  /** Somebody else has the lease. */
  | { readonly kind: 'refused'; readonly state: LeaseState }
  /** The store did not answer, or with an error. */
  | { readonly kind: 'store-failed'; readonly cause: unknown; readonly isFinal: boolean }
  /** The last effect. */
  | { readonly kind: 'ended' }

/** How a contender behaves. */
export interface ContenderOptions {
  readonly holder: string
  readonly durationMs: number
  /** Whether this member is to try before the others; `undefined`: nobody is. */
  readonly isPreferred: () => boolean | undefined
  /** From 0 to below 1, evenly. */
  readonly random: () => number
}

/**
 * The part of a lease's time in which its holder relies on it, from before the request that renewed it. So the clocks of the holder and of the store
 * may each be wrong by a tenth.
 */
export const RELIABLE_PART = 0.8 // mutant: reliable-part
/** A lease is renewed after this part of its time. */
const RENEWAL_PART = 1 / 3 // mutant: renewal-part
/** A request without an answer is given up after this part of the lease's time. */
const TIMEOUT_PART = 1 / 5
/** After a failure the next request follows after this part of the lease's time. */
const RETRY_PART = 1 / 20
/** A store that does not answer is asked more and more rarely, until this part of the lease's time lies between two requests. */
const LONGEST_RETRY_PART = 1 / 2
/** Contenders for a free lease spread their attempts over this time: the first one gets it, and the others hear of that. */
export const SPREAD_MS = 30 // mutant: spread
/** The others leave so much time to the contender that is to try first. */
export const HEAD_START_MS = 20 // mutant: head-start
/** The preferred contender looks so often whether the lease is free, if the store does not tell. */
const POLL_MS = 1000
/** Maximum number of attempts to release a lease. After that, the lease is left to expire. */
const MAX_RELEASES = 2

type Phase =
  | { readonly name: 'idle' | 'ended' }
  | { readonly name: 'waiting'; readonly tryAt: number }
  | { readonly name: 'holding'; readonly fence: number; readonly until: number; readonly renewAt: number }
  /** `until`: the store keeps the lease for us at least so long, unless we give it back. Then we do. */
  | { readonly name: 'lost'; readonly until: number }
  | { readonly name: 'releasing'; readonly attempts: number; readonly tryAt: number }

interface Request {
  readonly id: number
  readonly operation: 'acquire' | 'renew' | 'release'
  readonly sentAt: number
}

const NEVER = Number.POSITIVE_INFINITY

/** See the file's comment. */
export class Contender implements StateMachine<ContenderInput, ContenderEffect> {
  readonly #options: ContenderOptions
  #effects: ContenderEffect[] = []
  #phase: Phase = { name: 'idle' }
  #request: Request | undefined
  #requests = 0
  #failures = 0
  #isWatching = false
  /** The lease became free while we asked for it: an answer that says otherwise is older. */
  #isFreed = false
  /** The caller wants to end, and waits for the answer to `acquire`: what is given back before it is given would be lost. */
  #isEnding = false
  /** The store may have given us the lease. */
  #mayHold = false

  constructor(options: ContenderOptions) {
    this.#options = options
  }

  /** Until when the holder may rely on the lease; `undefined`: it has none. */
  get heldUntil(): number | undefined {
    return this.#phase.name === 'holding' ? this.#phase.until : undefined
  }

  handle(input: ContenderInput | DeadlineInput, now: number): readonly ContenderEffect[] {
    this.#effects = []
    // A process that stood still may have an answer and a lease that has run out at the same moment.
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
    else if ((phase.name === 'waiting' || phase.name === 'releasing') && !request) at = phase.tryAt
    return at === NEVER ? undefined : { at }
  }

  #part(part: number): number {
    return this.#options.durationMs * part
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
    if (phase.name === 'waiting' && now >= phase.tryAt) this.#acquire(now)
    else if (phase.name === 'holding' && now >= phase.renewAt) {
      this.#effects.push({ kind: 'request', id: this.#sent('renew', now), operation: 'renew', fence: phase.fence })
    } else if (phase.name === 'releasing' && now >= phase.tryAt) this.#sendRelease(now)
    // A renewal whose answer came too late may have extended it.
    else if (phase.name === 'lost' && now >= phase.until) this.#end(now) // mutant: end-lost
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

  /** The store says that the lease is not ours any more. */
  #taken(holder: string | undefined): void {
    this.#effects.push({ kind: 'lost', holder })
    this.#over()
  }

  #answered(id: number, state: LeaseState, now: number): void {
    const request = this.#request
    if (request?.id !== id) return // mutant: answer-is-current
    this.#request = undefined
    this.#failures = 0
    if (request.operation === 'release') return this.#over()
    const isOurs = state.holder === this.#options.holder // mutant: is-ours
    const phase = this.#phase
    if (phase.name === 'holding') {
      // mutant: is-taken
      if (!isOurs || state.fence < phase.fence) this.#taken(state.holder)
      else if (state.fence === phase.fence) {
        this.#hold(state.fence, request.sentAt) // mutant: renewed
      } else {
        // A late request of ours got the lease once more. Nobody else had it meanwhile, but the store may renew only the newer fence.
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
    // The answer took so long that the lease may be over.
    // mutant: answered-in-time
    if (now >= sentAt + this.#part(RELIABLE_PART)) this.#acquire(now)
    else {
      this.#hold(fence, sentAt) // mutant: won-since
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
    if (isFinal && phase.name === 'waiting') this.#mayHold = false // mutant: may-hold
    this.#failures++
    const retryAt = now + this.#retryDelay()
    if (phase.name !== 'releasing') this.#effects.push({ kind: 'store-failed', cause, isFinal })
    if (phase.name === 'holding') this.#phase = { ...phase, renewAt: retryAt }
    else if (phase.name === 'releasing') {
      if (phase.attempts >= MAX_RELEASES || isFinal) this.#over()
      else this.#phase = { ...phase, attempts: phase.attempts + 1, tryAt: retryAt }
    } else if (phase.name === 'waiting') {
      if (isFinal || this.#isEnding) this.#end(now)
      else this.#phase = { name: 'waiting', tryAt: retryAt }
    }
  }

  /** Grows with each failure, and differs between contenders, so that they do not all come at once when the store is back. */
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
    // Older news may arrive late, but a greater fence is newer than ours.
    if (phase.name === 'holding' && !isFree && !isOurs && state.fence > phase.fence) this.#taken(state.holder)
    if (phase.name !== 'waiting') return
    if (isFree) this.#isFreed = true // mutant: freed-meanwhile
    if (isFree || isOurs) this.#phase = { name: 'waiting', tryAt: Math.min(phase.tryAt, now + this.#delay()) }
    else this.#refused(state, now + this.#waitFor(state))
  }

  #refused(state: LeaseState, tryAt: number): void {
    this.#phase = { name: 'waiting', tryAt }
    this.#effects.push({ kind: 'refused', state })
  }

  /** How long to wait before an attempt, as long as somebody else has the lease. */
  #waitFor(state: LeaseState): number {
    const untilFree = state.expiresInMs + this.#delay()
    const mustPoll = !this.#isWatching && this.#options.isPreferred() === true // mutant: must-poll
    return mustPoll ? Math.min(untilFree, POLL_MS) : untilFree
  }

  /** How long to wait before an attempt for a free lease. */
  #delay(): number {
    const isPreferred = this.#options.isPreferred()
    if (isPreferred) return 0
    return (isPreferred === false ? HEAD_START_MS : 0) + this.#options.random() * SPREAD_MS
  }

  #end(now: number): void {
    const { name } = this.#phase
    if (name === 'releasing' || name === 'ended') return
    if (name === 'waiting' && this.#request) this.#isEnding = true
    // mutant: give-back
    else if (this.#mayHold) {
      this.#phase = { name: 'releasing', attempts: 1, tryAt: now }
      this.#sendRelease(now)
    } else this.#over()
  }

  #over(): void {
    this.#phase = { name: 'ended' }
    this.#request = undefined
    this.#effects.push({ kind: 'ended' })
  }
}
