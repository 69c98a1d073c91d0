/**
 * Keeps one instance registered in one ring: registers it, writes heartbeats, restores a removed entry, replaces lost
 * tokens, and finally removes it. This is a state machine without I/O: it receives inputs and times, and returns ring
 * edits and the next deadline. At most one edit is in flight.
 */
import type { UnixMs } from '@hearsay/kv/contract'
import type { InstanceDesc } from '../instances/instance-desc.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import { type LifecyclerDelegate, OwnEntry, type OwnEntryOptions, type Repair, type WrittenEntry } from './own-entry.ts'

/** An input to a lifecycler. */
export type LifecyclerInput =
  /** Registers the instance. Must be the first input, and is sent only once. */
  | { readonly kind: 'start' }
  /** A deadline was reached. `ring` is the currently stored ring. */
  | { readonly kind: 'deadline'; readonly ring: RingDesc }
  /** The edit was applied or changed nothing. `ring` is the currently stored ring. */
  | { readonly kind: 'edited'; readonly ring: RingDesc }
  /** The store rejected the edit. `isFinal` means that retrying cannot succeed. */
  | { readonly kind: 'edit-failed'; readonly cause: unknown; readonly isFinal: boolean }
  /** The wall clock jumped, so readers see the last heartbeat as too old or as in the future. */
  | { readonly kind: 'clock-jumped' }
  /** Changes to this `InstanceState` value. */
  | { readonly kind: 'set-state'; readonly state: number }
  /** Sets whether new data should go to other instances. Only shuffle sharding uses this flag. */
  | { readonly kind: 'set-read-only'; readonly readOnly: boolean }
  /** Adds the tokens of a LEAVING instance to this instance's own. */
  | { readonly kind: 'claim-tokens'; readonly from: string }
  /** Announces the departure, then leaves. `keepEntry` overrides `keepOnLeave`. */
  | { readonly kind: 'leave'; readonly keepEntry?: boolean }
  /** The reply to the `leaving` effect: the data has been handed over. */
  | { readonly kind: 'handed-over' }

/** An action that a lifecycler requests, or an event that it reports. */
export type LifecyclerEffect =
  /**
   * Apply this function to the stored ring, then reply with `edited` or `edit-failed`. It may be called more than once.
   */
  | { readonly kind: 'edit'; readonly edit: (ring: RingDesc) => RingDesc }
  /** The instance is in the ring in its final state, and its tokens have no conflicts. */
  | { readonly kind: 'joined' }
  /** This version of the instance's entry was stored. Persist its tokens. */
  | { readonly kind: 'written'; readonly entry: InstanceDesc }
  /** The ring shows the instance as leaving. Reply with `handed-over`; heartbeats continue until then. */
  | { readonly kind: 'leaving' }
  /** The entry was removed, or remains as LEAVING. This is the final effect. */
  | { readonly kind: 'left' }
  /** Joining or leaving failed. This is the final effect. */
  | { readonly kind: 'failed'; readonly during: 'join' | 'leave'; readonly cause: unknown }
  /** The store rejected a heartbeat. The next one is sent as scheduled. */
  | { readonly kind: 'heartbeat-failed'; readonly cause: unknown }
  /** The instance lost tokens, usually to another instance. */
  | { readonly kind: 'tokens-lost'; readonly count: number }
  /** The result of `claim-tokens`. The token takeover is denied if `from` was not LEAVING. */
  | { readonly kind: 'claimed'; readonly from: string; readonly isGranted: boolean }
  /** Another instance, at this address, is writing an entry with the same id. */
  | { readonly kind: 'id-in-use'; readonly address: string }
  /** The instance's entry was invalid and has been rewritten. */
  | { readonly kind: 'repaired'; readonly what: Repair }

/** When a lifecycler next needs a `deadline` input. */
export interface LifecyclerDeadline {
  /** Monotonic milliseconds. */
  readonly at: number
  readonly reason: 'heartbeat' | 'observe' | 'retry' | 'final-sleep' | 'join'
}

/** The phases of a lifecycler. */
export type LifecyclerPhase = 'idle' | 'registering' | 'observing' | 'running' | 'leaving' | 'removing' | 'gone'

/** A state machine that keeps one instance registered in a ring. */
export interface Lifecycler {
  readonly phase: LifecyclerPhase
  /** Handles one input. `now` is monotonic time and `wallNow` is wall-clock time, both in milliseconds. */
  handle(input: LifecyclerInput, now: number, wallNow: UnixMs): readonly LifecyclerEffect[]
  /** Returns when to send a `deadline` input, and why. There is no deadline while an edit is in flight. */
  nextDeadline(): LifecyclerDeadline | undefined
}

/** Maximum number of attempts to join or to leave, as in dskit. */
export const MAX_EDIT_ATTEMPTS = 10
/** Delay between attempts. Timestamps have one-second resolution, so the next attempt has a later one and may win. */
export const RETRY_AFTER_MS = 1000

/** Options of a {@link BasicLifecycler}. Times are in milliseconds. */
export interface BasicLifecyclerOptions extends OwnEntryOptions {
  /** Chooses the state and tokens to register with, and any additional changes per heartbeat. */
  readonly delegate: LifecyclerDelegate
  /** How long the tokens must remain free of conflicts before the join completes. Default 0. */
  readonly observePeriodMs?: number | undefined
  /** Replace tokens lost to another instance, which dskit does not do. Default true. */
  readonly replaceLostTokens?: boolean | undefined
  /** How long the entry remains after `handed-over`. Default 0. */
  readonly finalSleepMs?: number | undefined
  /** Leave the entry in the ring for the next start to take over. Default false. */
  readonly keepOnLeave?: boolean | undefined
}

/** The lifecycler's phase with its data. `retryAt` is set after a failed attempt. */
type Phase =
  | { readonly name: 'idle' | 'running' | 'gone' }
  | { readonly name: 'registering'; readonly by: Registration; readonly attempts: number; readonly retryAt?: number }
  | { readonly name: 'observing'; readonly periodMs: number; readonly until: number }
  /**
   * Leaving. `isWritten` is true once the stored entry has the stopping state, and `isShown` once the `leaving` effect
   * was emitted.
   */
  | { readonly name: 'leaving'; readonly isWritten: boolean; readonly isShown: boolean; readonly until?: number }
  /** The final write. If `keeps` is true, it writes the LEAVING state instead of removing the entry. */
  | { readonly name: 'removing'; readonly keeps: boolean; readonly attempts: number; readonly retryAt?: number }

/** What to register, and how long to observe the tokens. */
interface Registration {
  readonly place: LifecyclerDelegate['register']
  readonly observePeriodMs: number
}

/** Registers the instance in one step, as dskit's basic lifecycler does. */
export class BasicLifecycler implements Lifecycler {
  readonly #options: BasicLifecyclerOptions
  readonly #entry: OwnEntry
  // Invariant: at most one edit is in flight. Between the start and the end, there is either that edit or a deadline,
  // unless heartbeats are off. `joined` is emitted at most once, and no effect follows `left` or `failed`.
  #phase: Phase = { name: 'idle' }
  #isEditing = false
  /** Whether another write is needed once the edit in flight completes. */
  #isDirty = false
  #heartbeatAt: number | undefined
  /** Monotonic time of the input being handled. */
  #now = 0
  #wallNow = 0 as UnixMs
  #effects: LifecyclerEffect[] = []

  constructor(options: BasicLifecyclerOptions) {
    this.#options = options
    this.#entry = new OwnEntry(options)
    this.#entry.isKept = options.keepOnLeave ?? false
  }

  get phase(): LifecyclerPhase {
    return this.#phase.name
  }

  /** The entry's `InstanceState` value, including a change that has not been written yet. */
  get state(): number {
    return this.#entry.state
  }

  /** Whether an edit is in flight. */
  get isEditing(): boolean {
    return this.#isEditing
  }

  handle(input: LifecyclerInput, now: number, wallNow: UnixMs): readonly LifecyclerEffect[] {
    this.#begin(now, wallNow)
    if (this.#phase.name === 'gone') return this.#effects
    switch (input.kind) {
      case 'start':
        this.#register(this.#options.delegate.register, this.#options.observePeriodMs ?? 0)
        break
      case 'deadline':
        this.#deadline()
        break
      case 'edited':
        this.#isEditing = false
        this.#edited(input.ring)
        break
      case 'edit-failed':
        this.#isEditing = false
        this.#editFailed(input.cause, input.isFinal)
        break
      case 'clock-jumped':
        if (this.nextDeadline()?.reason !== 'retry' && this.#heartbeatAt !== undefined) this.#write()
        break
      case 'set-state':
        if (!this.#isLeaving) this.#setState(input.state)
        break
      case 'set-read-only':
        if (this.#entry.setReadOnly(input.readOnly)) this.#write()
        break
      case 'claim-tokens':
        if (this.#isLeaving) break
        this.#entry.claimTokensOf(input.from)
        this.#write()
        break
      case 'leave':
        this.#entry.isKept = input.keepEntry ?? this.#entry.isKept
        this.#leave()
        break
      case 'handed-over':
        this.#handedOver()
        break
    }
    return this.#effects
  }

  /** Registers again with a new state and all tokens. This is the classic lifecycler's second step. */
  claim(state: number, observePeriodMs: number, now: number, wallNow: UnixMs): readonly LifecyclerEffect[] {
    this.#begin(now, wallNow)
    this.#register(
      ({ found, fillUp }) => ({ state, tokens: fillUp(found?.tokens ?? new Uint32Array(0)) }),
      observePeriodMs,
    )
    return this.#effects
  }

  nextDeadline(): LifecyclerDeadline | undefined {
    if (this.#isEditing) return undefined
    const phase = this.#phase
    const heartbeat: LifecyclerDeadline | undefined =
      this.#heartbeatAt === undefined ? undefined : { at: this.#heartbeatAt, reason: 'heartbeat' }
    switch (phase.name) {
      case 'registering':
      case 'removing':
        return phase.retryAt === undefined ? undefined : { at: phase.retryAt, reason: 'retry' }
      case 'observing':
        return earlier({ at: phase.until, reason: 'observe' }, heartbeat)
      case 'leaving':
        return phase.until === undefined ? heartbeat : earlier({ at: phase.until, reason: 'final-sleep' }, heartbeat)
      case 'running':
        return heartbeat
      default:
        return undefined
    }
  }

  #begin(now: number, wallNow: UnixMs): void {
    this.#now = now
    this.#wallNow = wallNow
    this.#effects = []
  }

  /** Handles a `deadline` input, ignoring a timer that fired early. */
  #deadline(): void {
    const deadline = this.nextDeadline()
    if (deadline === undefined || deadline.at > this.#now) return
    if (deadline.reason === 'final-sleep') this.#remove()
    else this.#edit()
  }

  #register(place: Registration['place'], observePeriodMs: number): void {
    this.#phase = { name: 'registering', by: { place, observePeriodMs }, attempts: 1 }
    this.#write()
  }

  #setState(state: number): void {
    this.#entry.state = state
    const phase = this.#phase
    // The requested state overrides the one that the delegate registers with.
    if (phase.name === 'registering') {
      const place: Registration['place'] = (moment) => ({ ...phase.by.place(moment), state })
      this.#phase = { ...phase, by: { ...phase.by, place } }
    }
    this.#write()
  }

  #leave(): void {
    if (this.#isLeaving) return
    if (this.#phase.name === 'idle') return this.#end({ kind: 'left' })
    this.#entry.state = this.#options.delegate.stoppingState ?? this.#entry.state
    // Before the first registration there is no entry to mark as leaving, but the edit in flight may still create one.
    this.#phase = this.#entry.isKnown
      ? { name: 'leaving', isWritten: false, isShown: false }
      : { name: 'removing', keeps: false, attempts: 1 }
    this.#write()
  }

  get #isLeaving(): boolean {
    return this.#phase.name === 'leaving' || this.#phase.name === 'removing'
  }

  /** Writes immediately, or after the edit in flight completes. */
  #write(): void {
    if (this.#isEditing) this.#isDirty = true
    else if (this.#phase.name !== 'idle') this.#edit()
  }

  #edit(): void {
    const { heartbeatPeriodMs } = this.#options
    const wallNow = this.#wallNow
    this.#isEditing = true
    this.#isDirty = false
    this.#heartbeatAt = heartbeatPeriodMs > 0 ? this.#now + heartbeatPeriodMs : undefined
    this.#effects.push({ kind: 'edit', edit: (ring) => this.#next(ring, wallNow) })
  }

  /** Returns the ring with this instance's entry updated or removed, depending on the phase. */
  #next(ring: RingDesc, wallNow: UnixMs): RingDesc {
    const { instance, delegate, replaceLostTokens = true } = this.#options
    const phase = this.#phase
    if (phase.name === 'removing' && !phase.keeps) return ring.with([[instance.id, undefined]])
    if (phase.name === 'registering') return this.#entry.registered(ring, phase.by.place, phase.attempts, wallNow)
    const replaces = phase.name === 'observing' || (replaceLostTokens && !this.#isLeaving)
    const next = this.#entry.renewed(ring, replaces, wallNow)
    return delegate.heartbeat?.(next, wallNow) ?? next
  }

  #edited(ring: RingDesc): void {
    const written = this.#entry.learn(ring)
    if (written) this.#report(written)
    const phase = this.#phase
    const hasLostTokens = phase.name === 'observing' && !written?.hasSameTokens
    // Replacement tokens must be observed for a full period again.
    if (hasLostTokens) this.#observe(phase.periodMs)
    if (this.#isDirty) return this.#edit()
    switch (phase.name) {
      case 'registering':
        if (written?.isAsWritten) {
          this.#entry.state = written.entry.state
          this.#observe(written.entry.tokens.length === 0 ? 0 : phase.by.observePeriodMs)
        } else this.#scheduleRetry(undefined)
        break
      case 'observing':
        if (!hasLostTokens && this.#now >= phase.until) this.#joined()
        break
      case 'leaving':
        this.#phase = { ...phase, isWritten: true }
        this.#showLeaving()
        break
      case 'removing':
        if (phase.keeps ? written?.isAsWritten : written === undefined) this.#end({ kind: 'left' })
        else this.#scheduleRetry(undefined)
        break
    }
  }

  #report({ entry, repairs, lostCount, claims, otherAddress }: WrittenEntry): void {
    this.#effects.push({ kind: 'written', entry })
    for (const claim of claims) this.#effects.push({ kind: 'claimed', ...claim })
    if (otherAddress !== undefined) this.#effects.push({ kind: 'id-in-use', address: otherAddress })
    for (const what of repairs) this.#effects.push({ kind: 'repaired', what })
    const isSettled = this.#phase.name === 'observing' || this.#phase.name === 'running'
    // An instance with the same id replaces the whole entry, tokens included. That is reported only as `id-in-use`.
    if (isSettled && lostCount > 0 && otherAddress === undefined)
      this.#effects.push({ kind: 'tokens-lost', count: lostCount })
  }

  #editFailed(cause: unknown, isFinal: boolean): void {
    const { name } = this.#phase
    if (name === 'registering' || name === 'removing') {
      if (isFinal) this.#giveUp(cause)
      else if (!this.#isDirty) this.#scheduleRetry(cause)
    } else {
      this.#effects.push({ kind: 'heartbeat-failed', cause })
      if (!this.#isDirty) this.#showLeaving()
    }
    if (this.#isDirty && this.#phase.name !== 'gone') this.#edit()
  }

  #observe(periodMs: number): void {
    if (periodMs <= 0) this.#joined()
    else this.#phase = { name: 'observing', periodMs, until: this.#now + periodMs }
  }

  #joined(): void {
    this.#phase = { name: 'running' }
    this.#effects.push({ kind: 'joined' })
  }

  /** Emits `leaving` once. Heartbeats written while waiting for `handed-over` also call this method. */
  #showLeaving(): void {
    if (this.#phase.name !== 'leaving' || this.#phase.isShown) return
    this.#phase = { ...this.#phase, isShown: true }
    this.#effects.push({ kind: 'leaving' })
  }

  #handedOver(): void {
    if (this.#phase.name !== 'leaving' || !this.#phase.isShown || this.#phase.until !== undefined) return
    const { finalSleepMs = 0 } = this.#options
    if (finalSleepMs > 0) this.#phase = { ...this.#phase, until: this.#now + finalSleepMs }
    else this.#remove()
  }

  #remove(): void {
    const isWritten = this.#phase.name === 'leaving' && this.#phase.isWritten
    if (this.#entry.isKept && isWritten) return this.#end({ kind: 'left' })
    this.#phase = { name: 'removing', keeps: this.#entry.isKept, attempts: 1 }
    this.#write()
  }

  /** Schedules a retry after a write lost against a newer entry or was rejected. */
  #scheduleRetry(cause: unknown): void {
    const phase = this.#phase
    if (phase.name !== 'registering' && phase.name !== 'removing') return
    const attempts = phase.attempts + 1
    if (attempts > MAX_EDIT_ATTEMPTS) return this.#giveUp(cause)
    // Usually the write lost to this instance's own tombstone from this second or the next, so a later timestamp wins
    // at once.
    const delayMs = cause === undefined && attempts <= 3 ? 0 : RETRY_AFTER_MS
    this.#phase = { ...phase, attempts, retryAt: this.#now + delayMs }
  }

  #giveUp(cause: unknown): void {
    this.#end({ kind: 'failed', during: this.#phase.name === 'registering' ? 'join' : 'leave', cause })
  }

  #end(effect: LifecyclerEffect): void {
    this.#phase = { name: 'gone' }
    this.#isDirty = false
    this.#effects.push(effect)
  }
}

const earlier = (a: LifecyclerDeadline, b: LifecyclerDeadline | undefined): LifecyclerDeadline =>
  b !== undefined && b.at < a.at ? b : a
