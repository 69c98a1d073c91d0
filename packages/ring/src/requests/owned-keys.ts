/** Decides whether a member owns the key of a request that it has received. */
import type { UnixMs } from '@hearsay/kv/contract'
import { DEFAULT_HEARTBEAT_TIMEOUT_MS, fnv1a32, type InstanceView, type RingViewOptions } from '../lookup/ring-view.ts'
import type { Ring } from '../ring.ts'
import type { DeathWatch } from '../ring-changes.ts'
import { nodeSystem } from '../system.ts'

/** Hashes a ring's key into the fixed-size id that identifies the ring in a request. */
const ringIdOf = (key: string): number => fnv1a32(key)

/** The ring options that decide who owns a key. The others affect only its further replicas, or the own entry. */
interface OwnerRules {
  readonly heartbeatTimeoutMs: number
  /** The hashes of the zones' names. */
  readonly excludedZones: readonly number[]
}

const rulesOf = ({ heartbeatTimeoutMs, excludedZones }: RingViewOptions): OwnerRules => ({
  heartbeatTimeoutMs: heartbeatTimeoutMs ?? DEFAULT_HEARTBEAT_TIMEOUT_MS,
  // The option is not validated, and lookups tolerate a single name or an unset variable in the list.
  excludedZones: [excludedZones].flat().flatMap((zone) => (typeof zone === 'string' ? [fnv1a32(zone)] : [])),
})
const DEFAULT_RULES = rulesOf({})

/** The data that a request carries for the ownership check. */
interface RequestKey {
  readonly ring: number
  readonly token: number
  /** The caller's rules, unless its release does not send them. */
  readonly rules?: OwnerRules | undefined
  /** Whether the key has another owner under the default rules. */
  readonly needsRules?: boolean | undefined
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
  /** Creates a ring that is only used for lookups. */
  createReader(key: string): Ring
}

export class OwnedKeys {
  readonly #host: OwnedKeysHost
  /** The rings that the application has opened, by id. One key may have several, with different options. */
  readonly #opened = new Map<number, readonly Ring[]>()
  /** Lookup-only rings for stored rings that the application has not opened, at most one per id. */
  readonly #readers = new Map<number, readonly Ring[]>()
  readonly #rules = new Map<Ring, OwnerRules>()

  constructor(host: OwnedKeysHost) {
    this.#host = host
  }

  add(ring: Ring, options: RingViewOptions): Ring {
    this.#rules.set(ring, rulesOf(options))
    const id = ringIdOf(ring.key)
    this.#opened.set(id, [...(this.#opened.get(id) ?? []), ring])
    this.#readers.delete(id)
    return ring
  }

  /** Returns the key of a request that an added ring sends to the token's `owner`. */
  requestKey(ring: Ring, token: number, owner: InstanceView): RequestKey {
    const rules = this.#rules.get(ring)!
    const isDefault = rules.excludedZones.length === 0 && rules.heartbeatTimeoutMs === DEFAULT_HEARTBEAT_TIMEOUT_MS
    const needsRules = !isDefault && this.#owner(ring, token, DEFAULT_RULES)?.id !== owner.id
    return { ring: ringIdOf(ring.key), token, rules, needsRules }
  }

  /**
   * Whether this member owns a token in its own copy of the ring, under the caller's rules. Without those, the rules
   * of joined rings take precedence over those of lookup-only rings.
   */
  owns({ ring: ringId, token, rules }: RequestKey): boolean {
    const rings = this.#opened.get(ringId) ?? this.#readerOf(ringId)
    // Accept the request if the ring is unknown: the application keeps it in a separate store, so ownership cannot be
    // checked.
    if (rings === undefined) return true
    const hasJoined = rings.some(isJoined)
    for (const ring of rings) {
      if (hasJoined && !ring.isJoined) continue
      const owner = rules ? this.#owner(ring, token, rules) : ring.ownerOfToken(token)
      if (owner && this.#isLocal(owner, rings, hasJoined)) return true
    }
    return false
  }

  #owner(ring: Ring, token: number, { heartbeatTimeoutMs, excludedZones }: OwnerRules): InstanceView | undefined {
    const { deaths, system = nodeSystem } = this.#host
    const isIgnored = (instance: InstanceView): boolean =>
      excludedZones.includes(fnv1a32(instance.zone)) || deaths.isDead(instance)
    return ring.view().roster.ownerFor(token, system.wallNow() as UnixMs, heartbeatTimeoutMs, isIgnored)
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

const isJoined = (ring: Ring): boolean => ring.isJoined
