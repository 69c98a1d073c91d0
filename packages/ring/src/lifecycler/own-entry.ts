/** Our own entry in a ring: what is registered, what a heartbeat writes, and what the store made of it. */
import { equalBytes } from '@hearsay/encoding'
import type { UnixMs } from '@hearsay/kv/contract'
import { encodeInstance } from '../instances/encode.ts'
import {
  InstanceDesc,
  InstanceState,
  sameTokens,
  stateName,
  stateNumber,
  tokenList,
} from '../instances/instance-desc.ts'
import { isPlausible, nextSecond } from '../instances/merge-and-tombstones.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import { TokenSet } from '../lookup/token-set.ts'
import { holdsInstead } from '../lookup/topology.ts'
import type { RingInstanceOptions } from '../ring-options.ts'
import type { TokenGenerator } from '../tokens.ts'

/** Options that define an instance's entry. */
export interface OwnEntryOptions {
  /** The instance to register. */
  readonly instance: RingInstanceOptions
  /** Number of tokens to hold. */
  readonly tokenCount: number
  /** Generates the tokens. */
  readonly generator: TokenGenerator
  /** Interval between heartbeats in milliseconds; 0 disables them. */
  readonly heartbeatPeriodMs: number
}

/** Our entry in the store after an edit. */
export interface WrittenEntry {
  readonly entry: InstanceDesc
  /** Whether the store took and kept what we wrote. */
  readonly isAsWritten: boolean
  readonly hasSameTokens: boolean
  /** Tokens that went to another instance, or to none. */
  readonly lostCount: number
  /** What was invalid in the entry before. */
  readonly repairs: readonly Repair[]
  /** The claims of that write. */
  readonly claims: readonly Claim[]
  /** The address that another instance with our id had written into our entry, before that write. */
  readonly otherAddress: string | undefined
}

/** What was invalid in the instance's entry: a registration time in the future, or an unknown state. */
export type Repair = 'registered-timestamp' | 'state'

/** A claim of another instance's tokens; granted if it was LEAVING. */
interface Claim {
  readonly from: string
  readonly isGranted: boolean
}

const noTokens = new Uint32Array(0)

/** Our entry. The last version is remembered, as another instance may remove it. */
export class OwnEntry {
  /** The state to write, a number of `InstanceState`. */
  state = 0
  readonly #options: OwnEntryOptions
  /** What the ring held of us last. */
  #last: InstanceDesc | undefined
  /** Whether the ring has had our address since we started. */
  #hasWritten = false
  /** The flag to write, until the ring has it. */
  #readOnly: boolean | undefined
  /** Instances whose tokens the next write claims. */
  readonly #predecessors = new Set<string>()
  /** Of the edit under way; its last call counts. */
  #attempt:
    | (Pick<WrittenEntry, 'repairs' | 'claims' | 'otherAddress'> & { readonly entry: InstanceDesc | undefined })
    | undefined
  /** Lists of other instances that have none of our tokens: they are the same lists with nearly every heartbeat. */
  #compared: { readonly tokens: Uint32Array; readonly without: WeakSet<Uint32Array> } = {
    tokens: noTokens,
    without: new WeakSet(),
  }

  constructor(options: OwnEntryOptions) {
    this.#options = options
  }

  /** Whether it was in the ring since we started. */
  get isKnown(): boolean {
    return this.#last !== undefined
  }

  /** False: there is nothing to write. The flag of an entry that an earlier process left is not known yet. */
  setReadOnly(readOnly: boolean): boolean {
    if (readOnly === (this.#readOnly ?? this.#last?.readOnly)) return false
    this.#readOnly = readOnly
    return true
  }

  claimTokensOf(id: string): void {
    this.#predecessors.add(id)
  }

  /** The ring with our entry as `register` wants it. `attempt` counts from 1. */
  registered(ring: RingDesc, register: LifecyclerDelegate['register'], attempt: number, wallNow: UnixMs): RingDesc {
    const known = liveEntry(ring, this.#options.instance.id)
    const isNew = known === undefined && this.#last === undefined
    const found = isNew ? undefined : { state: known?.state ?? this.state, tokens: this.#held(ring) }
    const { tokenCount } = this.#options
    const place = register({ ring, found, fillUp: (tokens) => this.#filledUp(ring, tokens, tokenCount) })
    // A store without `entry` may hide a tombstone that is dated ahead of our clock: growing steps get past it.
    return this.#written(ring, place, 2 ** (attempt - 1) - 1, wallNow)
  }

  /** The ring with our next heartbeat. `replacesTokens`: new tokens for those that other instances took. */
  renewed(ring: RingDesc, replacesTokens: boolean, wallNow: UnixMs): RingDesc {
    const held = this.#held(ring)
    const kept = replacesTokens ? this.#filledUp(ring, held, this.#last?.tokens.length ?? 0) : held
    const claims = Array.from(this.#predecessors, (from) => {
      const isGranted = liveEntry(ring, from)?.state === InstanceState.LEAVING
      return { from, isGranted }
    })
    // A LEAVING instance loses each token that another instance has, too.
    const claimed = claims.flatMap(({ from, isGranted }) => (isGranted ? [...ring.get(from)!.tokens] : []))
    const tokens = claimed.length === 0 ? kept : tokenList([...kept, ...claimed])
    return this.#written(ring, { state: this.state, tokens }, 0, wallNow, claims)
  }

  /** Remembers what the store holds of us; `undefined`: nothing. */
  learn(ring: RingDesc): WrittenEntry | undefined {
    const entry = liveEntry(ring, this.#options.instance.id)
    if (entry === undefined) return undefined
    const before = this.#last?.tokens ?? entry.tokens
    const attempt = this.#attempt
    this.#last = entry
    this.#hasWritten ||= entry.addr === this.#options.instance.address
    this.#attempt = undefined
    const isAsWritten = attempt?.entry?.timestamp === entry.timestamp && attempt.entry.state === entry.state
    const claims = isAsWritten ? attempt.claims : []
    for (const { from } of claims) this.#predecessors.delete(from)
    if (entry.readOnly === this.#readOnly) this.#readOnly = undefined
    const hasSameTokens = sameTokens(before, entry.tokens)
    const kept = new Set(hasSameTokens ? [] : entry.tokens)
    const lostCount = hasSameTokens ? 0 : before.filter((token) => !kept.has(token)).length
    return {
      entry,
      isAsWritten,
      hasSameTokens,
      lostCount,
      repairs: attempt?.repairs ?? [],
      claims,
      otherAddress: attempt?.otherAddress,
    }
  }

  /**
   * An existing entry keeps its registered timestamp, even 0. A missing one is registered now, since readers of shuffle shards have to know
   * that other instances served our keys in between. `aheadSeconds` are added to the date of a missing entry.
   */
  #written(ring: RingDesc, place: Place, aheadSeconds: number, wallNow: UnixMs, claims: readonly Claim[] = []) {
    const { instance, heartbeatPeriodMs } = this.#options
    const { id, address, zone = '', versions = new Map() } = instance
    const existing = ring.get(id)
    const known = liveEntry(ring, id)
    const before = known ?? this.#last
    const now = Math.floor(wallNow / 1000)
    // The smallest step that wins: an entry dated in the future looks healthy until then, even after a crash.
    const timestamp =
      existing === undefined
        ? Math.max(now + aheadSeconds, nextSecond(this.#last?.timestamp ?? 0, wallNow))
        : nextSecond(existing.timestamp, wallNow)
    const isNewFlag = this.#readOnly !== undefined && this.#readOnly !== (before?.readOnly ?? false)
    const isRegistered = known !== undefined && isPlausible(known.registeredTimestamp, wallNow)
    const entry = new InstanceDesc({
      ...before?.fields(),
      ...(isNewFlag ? { readOnly: this.#readOnly!, readOnlyUpdatedTimestamp: now } : {}),
      ...place,
      addr: address,
      timestamp,
      zone,
      registeredTimestamp: isRegistered ? known.registeredTimestamp : now,
      id,
      versions,
    })
    // Each heartbeat adds a second: several in one second would run away from the clock.
    const isAhead =
      heartbeatPeriodMs < 1000 && known !== undefined && known.timestamp > now && saysTheSame(known, entry)
    const next = isAhead ? ring : ring.with([[id, entry]])
    const repairs: Repair[] = []
    if (known !== undefined && !isRegistered) repairs.push('registered-timestamp')
    if (known !== undefined && stateNumber(stateName(known.state)) === undefined) repairs.push('state')
    // An entry that is there before we have written any is that of an earlier run.
    const otherAddress = this.#hasWritten && known !== undefined && known.addr !== address ? known.addr : undefined
    this.#attempt = { entry: next.get(id), repairs, claims, otherAddress }
    return next
  }

  /** Our tokens without those that another instance holds; the remembered ones when we are not in the ring. */
  #held(ring: RingDesc): Uint32Array {
    const { id } = this.#options.instance
    const own = liveEntry(ring, id)
    if (own === undefined) return this.#last?.tokens ?? noTokens
    if (this.#compared.tokens !== own.tokens) this.#compared = { tokens: own.tokens, without: new WeakSet() }
    const { without } = this.#compared
    const lost = new Set<number>()
    let ours: TokenSet | undefined
    ring.forEach((name, entry) => {
      if (name === id || entry.isTombstone || without.has(entry.tokens)) return
      ours ??= new TokenSet([own.tokens])
      const common = ours.commonWith(entry.tokens)
      if (common.length === 0) without.add(entry.tokens)
      else if (holdsInstead([name, entry], [id, own])) for (const token of common) lost.add(token)
    })
    return lost.size === 0 ? own.tokens : own.tokens.filter((token) => !lost.has(token))
  }

  /** `held`, and as many new tokens as are missing, which no other instance has. */
  #filledUp(ring: RingDesc, held: Uint32Array, count: number): Uint32Array {
    if (held.length >= count) return held
    const { instance, generator } = this.#options
    const taken = [held]
    ring.forEach((name, entry) => {
      if (name !== instance.id && !entry.isTombstone) taken.push(entry.tokens)
    })
    return tokenList([...held, ...generator.generate(count - held.length, new TokenSet(taken))])
  }
}

/** Adds the tombstone of instance `id` from `stored`, if the ring has no entry for it. */
export function withTombstoneOf(id: string, ring: RingDesc, stored: () => RingDesc | undefined): RingDesc {
  const hidden = ring.get(id) === undefined ? stored()?.get(id) : undefined
  return hidden?.isTombstone ? ring.with([[id, hidden]]) : ring
}

/** The entry of an instance, unless it is a tombstone. */
function liveEntry(ring: RingDesc, id: string): InstanceDesc | undefined {
  const entry = ring.get(id)
  return entry?.isTombstone ? undefined : entry
}

/** Whether two versions of an entry differ in their date only. */
const saysTheSame = (a: InstanceDesc, b: InstanceDesc): boolean =>
  equalBytes(encodeInstance(a), encodeInstance(b.with({ timestamp: a.timestamp })))

/*
 * Delegates of a `BasicLifecycler`: what to register, what else a heartbeat changes, how to leave. Plain objects that wrap one another; the
 * outermost is asked first.
 */

/** An `InstanceState` value and a set of tokens. */
export interface Place {
  readonly state: number
  readonly tokens: Uint32Array
}

/** The context passed to a delegate when its instance registers. */
export interface Registering {
  /** The current ring. It may contain tombstones. */
  readonly ring: RingDesc
  /** The instance's existing entry, minus tokens lost to other instances. An outer delegate may override it. */
  readonly found: Place | undefined
  /** Adds new tokens until the configured count is reached. */
  readonly fillUp: (tokens: Uint32Array) => Uint32Array
}

/** Hooks that customize a lifecycler. */
export interface LifecyclerDelegate {
  /** Returns the state and tokens to register with. May be called more than once per registration. */
  register(moment: Registering): Place
  /** Makes additional changes to the ring with each heartbeat. May be called more than once per heartbeat. */
  readonly heartbeat?: (ring: RingDesc, wallNow: UnixMs) => RingDesc
  /** The state to advertise while leaving. Default: the current state. */
  readonly stoppingState?: number
}

/** The innermost delegate. Registers with `state` and any existing tokens, and generates the missing ones. */
export const instanceRegister = (state: number): LifecyclerDelegate => ({
  register: ({ found, fillUp }) => ({ state, tokens: fillUp(found?.tokens ?? noTokens) }),
})

/** A delegate that keeps at most `count` tokens if the previous run had more. dskit keeps them all. */
export const atMostTokens = (count: number, next: LifecyclerDelegate): LifecyclerDelegate => ({
  ...next,
  register: (moment) => {
    const { state, tokens } = next.register(moment)
    return { state, tokens: someTokens(tokens, count) }
  },
})

/** At most so many of these tokens, from all around the ring. */
export const someTokens = (tokens: Uint32Array, count: number): Uint32Array =>
  tokens.length <= count
    ? tokens
    : Uint32Array.from({ length: count }, (_, index) => tokens[Math.floor((index * tokens.length) / count)]!)

/** A delegate that advertises LEAVING while the instance leaves. */
export const leaveOnStopping = (next: LifecyclerDelegate): LifecyclerDelegate => ({
  ...next,
  stoppingState: InstanceState.LEAVING,
})

/**
 * A delegate that registers with `state` and the previous run's tokens if the ring has none for this instance. Save the
 * tokens on each `written` effect.
 */
export const tokensPersistency = (saved: Uint32Array, state: number, next: LifecyclerDelegate): LifecyclerDelegate => ({
  ...next,
  register: (moment) => {
    const isKnown = moment.found !== undefined && moment.found.tokens.length > 0
    return next.register(isKnown || saved.length === 0 ? moment : { ...moment, found: { state, tokens: saved } })
  },
})

/**
 * A delegate that, on each heartbeat, removes instances whose last heartbeat is older than `periodMs`. If every
 * instance except this one (`id`) is silent, this process may have been suspended or partitioned, so none is removed
 * until that has lasted for half of the period.
 *
 * @param witness A second check that does not depend on the wall clock. It returns the instances that have been silent
 * for longer than a given time, and only those are removed. Default: only the wall clock is used.
 */
export const autoForget = (
  id: string,
  periodMs: number,
  next: LifecyclerDelegate,
  witness?: { silentFor(durationMs: number, ring: RingDesc, wallNow: UnixMs): ReadonlySet<string> },
): LifecyclerDelegate => {
  /** Since when all others are silent, and when we last looked. */
  let aloneSince: number | undefined
  let lookedAt = Number.NEGATIVE_INFINITY
  const heartbeat = (ring: RingDesc, wallNow: UnixMs): RingDesc => {
    const silence = [...ring].flatMap(([name, entry]) =>
      name === id || entry.isTombstone ? [] : [{ name, ms: wallNow - Number(entry.timestamp) * 1000 }],
    )
    const isAlone = silence.every(({ ms }) => ms > periodMs / 2)
    const wasSuspended = wallNow - lookedAt > periodMs / 2
    lookedAt = wallNow
    if (!isAlone) aloneSince = undefined
    else if (aloneSince === undefined || wasSuspended) aloneSince = wallNow
    const isUncertain = aloneSince !== undefined && wallNow - aloneSince < periodMs / 2
    // Half of the period, since the witness sees a heartbeat only with our next one.
    const confirmed = witness?.silentFor(periodMs / 2, ring, wallNow)
    const forgotten = isUncertain
      ? []
      : silence.filter(({ name, ms }) => ms > periodMs && (confirmed?.has(name) ?? true))
    const remaining = ring.with(forgotten.map(({ name }) => [name, undefined]))
    return next.heartbeat?.(remaining, wallNow) ?? remaining
  }
  return { ...next, heartbeat }
}
