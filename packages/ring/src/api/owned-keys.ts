/** Decides whether a member owns the key, or runs the instance, of a request that it has received. */
import type { UnixMs } from '@hearsay/kv/contract'
import type { InstanceView } from '../lookup/instance-view.ts'
import type { DeathWatch } from '../lookup/ring-changes.ts'
import { fnv1a32 } from '../lookup/ring-view.ts'
import { DEFAULT_HEARTBEAT_TIMEOUT_MS, type RingViewOptions } from '../lookup/view-options.ts'
import type { Holder } from '../moves/holder.ts'
import { nodeSystem } from '../system.ts'
import type { Ring } from './ring.ts'

/** Hashes a ring's key into the fixed-size id that identifies the ring in a request. */
const ringIdOf = (key: string): number => fnv1a32(key)

/** The ring options that decide who owns a key. The others affect only its further replicas, or the own entry. */
interface OwnerRules {
  readonly heartbeatTimeoutMs: number
  /** The hashes of the zones' names. */
  readonly excludedZones: readonly number[]
}

/**
 * Returns the hashes of the zones that a ring leaves out. Its view decides, because the option's array may have
 * changed. The option only adds zones that the view does not know yet.
 */
function excludedZonesOf(ring: Ring, { excludedZones }: RingViewOptions): number[] {
  const { whole, topology } = ring.view().roster
  if (whole === undefined) return []
  const isExcluded = (zone: string): boolean => typeof zone === 'string' && !topology.zones.includes(zone)
  return [...new Set(whole.topology.zones.concat(excludedZones ?? []))].filter(isExcluded).map((zone) => fnv1a32(zone))
}

/** The data that a request carries for the receiver's check. */
export type RequestKey = OwnerKey | InstanceKey

interface InstanceKey {
  readonly ring: number
  readonly instance: string
  readonly terms?: string | undefined
}

export interface OwnerKey {
  readonly ring: number
  readonly token: number
  readonly rules: OwnerRules
}

export interface OwnedKeysHost {
  readonly deaths: DeathWatch
  readonly system: { wallNow(): number } | undefined
  /** The member's own `host:port`. */
  address(): string
  /** Whether callers send the requests for an instance to this member. */
  receivesFor(instance: InstanceView): boolean
  /** The keys of the rings in the member's store. */
  storedKeys(): readonly string[]
  holderOf(key: string, instance: string): Holder | undefined
  /** Creates a ring that is only used for lookups. */
  createReader(key: string): Ring
}

export class OwnedKeys {
  readonly #host: OwnedKeysHost
  // Invariant: `#options` has every ring of `#opened`, and no id is also in `#readers`.
  /** The rings that the application has opened, by id. One key may have several, with different options. */
  readonly #opened = new Map<number, readonly Ring[]>()
  /** Lookup-only rings for stored rings that the application has not opened, at most one per id. */
  readonly #readers = new Map<number, readonly Ring[]>()
  readonly #options = new WeakMap<Ring, RingViewOptions>()

  constructor(host: OwnedKeysHost) {
    this.#host = host
  }

  add(ring: Ring, options: RingViewOptions): Ring {
    this.#options.set(ring, options)
    const id = ringIdOf(ring.key)
    this.#opened.set(id, [...(this.#opened.get(id) ?? []), ring])
    this.#readers.delete(id)
    return ring
  }

  /** Removes an added ring that another one has replaced. */
  remove(ring: Ring): void {
    const id = ringIdOf(ring.key)
    const others = this.#opened.get(id)!.filter((each) => each !== ring)
    this.#opened.set(id, others)
  }

  /** Returns the key of a request that an added ring sends. */
  requestKey(ring: Ring, token: number): RequestKey {
    const excludedZones = excludedZonesOf(ring, this.#options.get(ring)!)
    const heartbeatTimeoutMs = this.#timeoutOf(ring)
    return { ring: ringIdOf(ring.key), token, rules: { heartbeatTimeoutMs, excludedZones } }
  }

  /** Returns the key of a request to a replica. */
  instanceKey(ring: Ring, { id }: Pick<InstanceView, 'id'>, terms?: string): RequestKey {
    return { ring: ringIdOf(ring.key), instance: id, terms }
  }

  /** Returns the data of the instance that a request is for, if this member runs it with `handover`. */
  holderOf({ ring, instance }: InstanceKey): Holder | undefined {
    const key = this.#opened.get(ring)?.[0]?.key
    return key === undefined ? undefined : this.#host.holderOf(key, instance)
  }

  /** Returns an open ring whose changes show when a key of it moves, or `undefined` if there is none. */
  ringOf({ ring: id }: OwnerKey): Ring | undefined {
    const rings = (this.#opened.get(id) ?? this.#readerOf(id))?.filter((ring) => !ring.isClosed)
    return rings?.find(isJoiner) ?? rings?.[0]
  }

  /** Whether this member runs the instance, or owns the token in its own copy of the ring under the caller's rules. */
  owns(key: RequestKey): boolean {
    const holder = 'instance' in key && this.holderOf(key)
    if (holder) return holder.admits(key.terms)
    if ('instance' in key)
      return this.#opened.get(key.ring)?.some((ring) => ring.runs(key.instance, key.terms)) ?? false
    const { ring: ringId, token, rules } = key
    const rings = this.#opened.get(ringId) ?? this.#readerOf(ringId)
    // Accept the request if the ring is unknown: the application keeps it in a separate store, so ownership cannot be
    // checked.
    if (rings === undefined) return true
    const hasJoined = rings.some(isJoiner)
    const isLocal = (instance: InstanceView): boolean => this.#isLocal(instance, rings, hasJoined)
    for (const ring of rings) {
      if (hasJoined && !ring.isJoiner) continue
      const owner = this.#ownerForCaller(ring, token, rules, isLocal)
      if (owner && isLocal(owner)) return true
    }
    return false
  }

  /**
   * Returns a token's owner under the caller's rules. Of the caller's and the local heartbeat timeout, it applies the
   * one that favours this member, because a disagreement may be due to clock skew rather than a stale view.
   */
  #ownerForCaller(
    ring: Ring,
    token: number,
    rules: OwnerRules,
    isLocal: (instance: InstanceView) => boolean,
  ): InstanceView | undefined {
    const timeoutOf = (instance: InstanceView): number =>
      (isLocal(instance) ? Math.max : Math.min)(rules.heartbeatTimeoutMs, this.#timeoutOf(ring))
    const { deaths, system = nodeSystem } = this.#host
    const isIgnored = (instance: InstanceView): boolean =>
      rules.excludedZones.includes(fnv1a32(instance.zone)) || deaths.isDead(instance)
    return ring.view().roster.ownerFor(token, system.wallNow() as UnixMs, timeoutOf, isIgnored)
  }

  #timeoutOf(ring: Ring): number {
    return this.#options.get(ring)?.heartbeatTimeoutMs ?? DEFAULT_HEARTBEAT_TIMEOUT_MS
  }

  #isLocal(owner: InstanceView, rings: readonly Ring[], hasJoined: boolean): boolean {
    for (const { instance } of rings) if (instance.id === owner.id) return true
    // The owner may be a standalone `Ring`. Unless its entry identifies its member, it could belong to any member on
    // its host.
    const isCertain = owner.memberMark !== undefined || owner.address === this.#host.address()
    return (isCertain || !hasJoined) && this.#host.receivesFor(owner)
  }

  #readerOf(ringId: number): readonly Ring[] | undefined {
    if (!this.#readers.has(ringId)) {
      const key = this.#host.storedKeys().find((each) => ringIdOf(each) === ringId)
      if (key !== undefined) this.#readers.set(ringId, [this.#host.createReader(key)])
    }
    return this.#readers.get(ringId)
  }
}

const isJoiner = (ring: Ring): boolean => ring.isJoiner
