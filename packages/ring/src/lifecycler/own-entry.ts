/** The local instance's entry in a ring: builds registrations and heartbeats, and checks what the store kept. */
import { equalBytes } from '@hearsay/encoding/internal'
import type { UnixMs } from '@hearsay/kv/contract'
import { encodeInstance } from '../instances/encode.ts'
import { isPausing, pauseFor, pauseOf, withPause } from '../instances/heartbeat-pause.ts'
import {
  InstanceDesc,
  InstanceState,
  sameTokens,
  stateName,
  stateNumber,
  tokenList,
} from '../instances/instance-desc.ts'
import { hasNoData, isNew, withKept, withNew } from '../instances/marks.ts'
import { isPlausible, nextSecond } from '../instances/merge-and-tombstones.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import { holdsData } from '../instances/stated-settings.ts'
import { winsTokenConflict } from '../lookup/topology.ts'
import type { RingInstanceOptions } from '../options/ring-options.ts'
import { TokenSet } from '../tokens/token-set.ts'
import type { TokenGenerator } from '../tokens/tokens.ts'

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
  /** @internal Whether heartbeats may pause now. Default: never. */
  readonly allowsPause?: (() => boolean) | undefined
  /** @internal Returns how far ahead the store accepts timestamps. Default: `MAX_SKEW_MS`. */
  readonly maxSkewMs?: (() => number | undefined) | undefined
  /** The items and the tokens of an instance with `handover`, which its moves change. */
  readonly moves?:
    | { readonly marks: readonly (readonly [bigint, bigint])[]; readonly tokens: Uint32Array | undefined }
    | undefined
}

/** The local instance's entry in the store after an edit. */
export interface WrittenEntry {
  readonly entry: InstanceDesc
  /** Whether the store accepted and kept the written entry. */
  readonly isAsWritten: boolean
  readonly hasSameTokens: boolean
  /** Number of tokens lost, whether or not another instance now holds them. */
  readonly lostCount: number
  /** The invalid fields that the write repaired. */
  readonly repairs: readonly Repair[]
  /** The token takeovers attempted in the write. */
  readonly claims: readonly Claim[]
  /** The address that another instance with the same id had put in the entry before the write. */
  readonly otherAddress: string | undefined
}

/** What was invalid in the instance's entry: a registration time in the future, or an unknown state. */
export type Repair = 'registered-timestamp' | 'state'

/** A request to take over another instance's tokens. It is granted if that instance was LEAVING. */
interface Claim {
  readonly from: string
  readonly isGranted: boolean
}

const noTokens = new Uint32Array(0)

/** The local instance's entry. The last version is remembered, because another instance may remove it from the ring. */
export class OwnEntry {
  /** The `InstanceState` value to write. */
  state = 0
  /** Whether the entry stays in the ring after the instance has left. */
  isKept = false
  readonly #options: OwnEntryOptions
  // Invariant: each renewal supersedes the stored entry and has the last requested read-only flag, even if earlier
  // edits were discarded. It drops the tokens that others have won, unless the entry is missing: that restores those of
  // `#last`.
  /** The last version of the entry seen in the ring. */
  #last: InstanceDesc | undefined
  /** Whether the stored entry has had this instance's address since the start. */
  #hasWritten = false
  /** The pending read-only flag, cleared once the ring has it. */
  #readOnly: boolean | undefined
  /** Instances whose tokens the next write takes over. */
  readonly #predecessors = new Set<string>()
  /** The entry that the edit in flight wrote. If the store runs the edit several times, the last run counts. */
  #attempt:
    | (Pick<WrittenEntry, 'repairs' | 'claims' | 'otherAddress'> & { readonly entry: InstanceDesc | undefined })
    | undefined
  /**
   * Cache of other instances' token arrays that do not overlap `tokens`. The arrays rarely change between heartbeats.
   */
  #compared: { readonly tokens: Uint32Array; readonly without: WeakSet<Uint32Array> } = {
    tokens: noTokens,
    without: new WeakSet(),
  }

  constructor(options: OwnEntryOptions) {
    this.#options = options
  }

  /** Whether the entry has been seen in the ring since the start. */
  get isKnown(): boolean {
    return this.#last !== undefined
  }

  /**
   * Sets the read-only flag and returns whether a write is needed. Before the entry is first read, a write is always
   * needed.
   */
  setReadOnly(readOnly: boolean): boolean {
    if (readOnly === (this.#readOnly ?? this.#last?.readOnly)) return false
    this.#readOnly = readOnly
    return true
  }

  claimTokensOf(id: string): void {
    this.#predecessors.add(id)
  }

  /** Returns the ring with the entry registered as `register` specifies. `attempt` counts from 1. */
  registered(ring: RingDesc, register: LifecyclerDelegate['register'], attempt: number, wallNow: UnixMs): RingDesc {
    const known = liveEntry(ring, this.#options.instance.id)
    const isFirst = known === undefined && this.#last === undefined
    const found = isFirst ? undefined : { state: known?.state ?? this.state, tokens: this.#held(ring) }
    const { tokenCount } = this.#options
    const place = register({ ring, found, fillUp: (tokens) => this.#filledUp(ring, tokens, tokenCount) })
    // A store without `entry` may hide a tombstone with a future timestamp. The timestamp offset doubles per attempt to
    // exceed it.
    return this.#written(ring, place, 2 ** (attempt - 1) - 1, wallNow)
  }

  /**
   * Returns the ring with the next heartbeat. If `replacesTokens` is set, tokens lost to other instances are replaced.
   */
  renewed(ring: RingDesc, replacesTokens: boolean, wallNow: UnixMs): RingDesc {
    const held = this.#held(ring)
    const kept = replacesTokens ? this.#filledUp(ring, held, this.#last?.tokens.length ?? 0) : held
    const claims = Array.from(this.#predecessors, (from) => {
      const isGranted = liveEntry(ring, from)?.state === InstanceState.LEAVING
      return { from, isGranted }
    })
    // Adding the tokens is enough, because a LEAVING instance loses every token conflict.
    const claimed = claims.flatMap(({ from, isGranted }) => (isGranted ? [...ring.get(from)!.tokens] : []))
    const tokens = claimed.length === 0 ? kept : tokenList([...kept, ...claimed])
    return this.#written(ring, { state: this.state, tokens }, 0, wallNow, claims)
  }

  /** Records the stored entry after an edit. Returns `undefined` if the ring has no live entry for this instance. */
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
   * Returns the ring with the entry written. An existing entry keeps its registered timestamp, even 0. A missing one
   * gets the current time, because shuffle shard readers must know that other instances served its keys meanwhile.
   * `aheadSeconds` is added to the timestamp of a missing entry.
   */
  #written(ring: RingDesc, place: Place, aheadSeconds: number, wallNow: UnixMs, claims: readonly Claim[] = []) {
    const { instance, heartbeatPeriodMs, moves, allowsPause } = this.#options
    const { id, address, zone = '', versions: given = new Map() } = instance
    const versions = moves ? new Map([...given, ...moves.marks]) : given
    const existing = ring.get(id)
    const known = liveEntry(ring, id)
    const now = Math.floor(wallNow / 1000)
    // An entry from before the clock was set back returns once peers accept its date. It lacks the changes since.
    const hasReturned = known && this.#last && known.timestamp > Math.max(now, Number(this.#last.timestamp) + 1)
    const before = hasReturned ? this.#last : (known ?? this.#last)
    const maxSkewMs = this.#options.maxSkewMs?.()
    // Use the smallest timestamp that supersedes the stored entry, because a future timestamp keeps a crashed instance
    // healthy.
    const timestamp =
      existing === undefined
        ? Math.max(now + aheadSeconds, nextSecond(this.#last?.timestamp ?? 0, wallNow, maxSkewMs))
        : nextSecond(existing.timestamp, wallNow, maxSkewMs)
    const isNewFlag = this.#readOnly !== undefined && this.#readOnly !== (before?.readOnly ?? false)
    const isRegistered = known !== undefined && isPlausible(known.registeredTimestamp, wallNow, maxSkewMs)
    const stated = withKept(versions, this.isKept, place.state === InstanceState.LEAVING)
    const wasNew = before
      ? isNew(before.versions)
      : holdsData({ versions: stated, state: place.state }) || hasNoData(stated)
    const staysNew = wasNew && place.state !== InstanceState.ACTIVE
    const pause = place.state === InstanceState.ACTIVE ? pauseFor(ring.size) : 0
    const isPaused = pause > 0 && allowsPause?.() === true
    const entry = new InstanceDesc({
      ...before?.fields(),
      ...(isNewFlag ? { readOnly: this.#readOnly!, readOnlyUpdatedTimestamp: now } : {}),
      ...place,
      tokens: moves?.tokens ?? place.tokens,
      addr: address,
      timestamp,
      zone,
      // Other instances have served a new one's keys until it becomes ACTIVE.
      registeredTimestamp: isRegistered && staysNew === wasNew ? known.registeredTimestamp : now,
      id,
      versions: staysNew ? withNew(stated) : isPaused ? withPause(stated, pause) : stated,
    })
    // Each heartbeat adds at least a second, so sub-second heartbeats are skipped to keep the timestamp from outrunning
    // the clock.
    const isAhead =
      heartbeatPeriodMs < 1000 && known !== undefined && known.timestamp > now && differsOnlyInTimestamp(known, entry)
    // A pause of another length is no reason to write, since all instances would do so at once.
    const isSkipped =
      isPaused &&
      known !== undefined &&
      isPausing(known, wallNow) &&
      differsOnlyInTimestamp(known, entry.with({ versions: withPause(stated, pauseOf(known)) }))
    const isCurrent = (isAhead || isSkipped) && isPlausible(known!.timestamp, wallNow, maxSkewMs)
    const next = isCurrent ? ring : ring.with([[id, entry]])
    const repairs: Repair[] = []
    if (known !== undefined && !isRegistered) repairs.push('registered-timestamp')
    if (known !== undefined && stateNumber(stateName(known.state)) === undefined) repairs.push('state')
    // An entry found before the first write belongs to a previous run, so it is not an id conflict.
    const otherAddress = this.#hasWritten && known !== undefined && known.addr !== address ? known.addr : undefined
    this.#attempt = { entry: next.get(id), repairs, claims, otherAddress }
    return next
  }

  /**
   * Returns this instance's tokens minus those won by other instances, or the remembered tokens if its entry is
   * missing.
   */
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
      else if (winsTokenConflict([name, entry], [id, own])) for (const token of common) lost.add(token)
    })
    return lost.size === 0 ? own.tokens : own.tokens.filter((token) => !lost.has(token))
  }

  /** Returns `held` plus enough new tokens to reach `count`. The new tokens are unused in the ring. */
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
export function liveEntry(ring: RingDesc, id: string): InstanceDesc | undefined {
  const entry = ring.get(id)
  return entry?.isTombstone ? undefined : entry
}

/** Whether two versions of an entry differ only in their timestamp. */
const differsOnlyInTimestamp = (a: InstanceDesc, b: InstanceDesc): boolean =>
  equalBytes(encodeInstance(a), encodeInstance(b.with({ timestamp: a.timestamp })))

/*
 * Delegates of a `BasicLifecycler` choose what to register, what else a heartbeat changes, and how to leave. They are
 * plain objects that wrap one another, and the outermost is called first.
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

/** Returns at most `count` of these tokens, sampled evenly around the ring. */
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
  /**
   * When the heartbeats of all other instances were first seen to be overdue. `lookedAt` is the time of the previous
   * check.
   */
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
    // The second check uses half of the period, because it samples other instances' heartbeats only at each local
    // heartbeat.
    const confirmed = witness?.silentFor(periodMs / 2, ring, wallNow)
    const forgotten = isUncertain
      ? []
      : silence.filter(({ name, ms }) => ms > periodMs && (confirmed?.has(name) ?? true))
    const remaining = ring.with(forgotten.map(({ name }) => [name, undefined]))
    return next.heartbeat?.(remaining, wallNow) ?? remaining
  }
  return { ...next, heartbeat }
}
