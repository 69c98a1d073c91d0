/** Decides whether a member owns the key of a request that it has received. */
import { fnv1a32, type InstanceView } from '../lookup/ring-view.ts'
import type { Ring } from '../ring.ts'

/** Hashes a ring's key into the fixed-size id that identifies the ring in a request. */
export const ringIdOf = (key: string): number => fnv1a32(key)

export interface OwnedKeysHost {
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

  constructor(host: OwnedKeysHost) {
    this.#host = host
  }

  add(ring: Ring): Ring {
    const id = ringIdOf(ring.key)
    this.#opened.set(id, [...(this.#opened.get(id) ?? []), ring])
    this.#readers.delete(id)
    return ring
  }

  /** Whether this member owns a token. Joined rings take precedence, because a lookup-only ring may have different options. */
  owns(ringId: number, token: number): boolean {
    const rings = this.#opened.get(ringId) ?? this.#readerOf(ringId)
    // Accept the request if the ring is unknown: the application keeps it in a separate store, so ownership cannot be checked.
    if (rings === undefined) return true
    const hasJoined = rings.some(isJoined)
    for (const ring of rings) {
      const owner = hasJoined && !ring.isJoined ? undefined : ring.ownerOfToken(token)
      if (owner && this.#isLocal(owner, rings, hasJoined)) return true
    }
    return false
  }

  #isLocal(owner: InstanceView, rings: readonly Ring[], hasJoined: boolean): boolean {
    for (const { instance } of rings) if (instance.id === owner.id) return true
    // The owner may be a standalone `Ring`. Unless its entry identifies its member, it could belong to any member on its host.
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
