/** Caches a node's rings, with one `Ring` per key and set of options. */
import { InstanceSlots } from './instance-slots.ts'
import type { Ring } from './ring.ts'

/** Left out of the cache key, so that a default id and an equal explicit one select the same ring. */
const ORIGIN_OF_ID = ['hasDefaultId', 'hasHostId']

const givenIn = (options: object): [string, unknown][] =>
  Object.entries(options).filter(([name, value]) => value !== undefined && !ORIGIN_OF_ID.includes(name))

interface Cached {
  ring: Ring
  readonly create: () => Ring
}

export class RingCache {
  // Invariant: `#rings` and `#byKey` hold the same rings, each once.
  /** The rings by key and options. */
  readonly #rings = new Map<string, Cached>()
  /** The rings of each key, oldest first. */
  readonly #byKey = new Map<string, readonly Cached[]>()
  readonly #slots = new Map<string, InstanceSlots>()
  readonly #onReplaced: (ring: Ring) => void
  #isClosed = false

  /** `onReplaced` receives a closed ring once a new one has taken its place. */
  constructor(onReplaced: (ring: Ring) => void) {
    this.#onReplaced = onReplaced
  }

  /** Returns the ring for a key and options. */
  get(key: string, options: object, create: () => Ring): Ring {
    const id = JSON.stringify([key, givenIn(options).sort(([a], [b]) => (a < b ? -1 : 1))])
    const known = this.#rings.get(id)
    if (known) return this.#reopened(known)
    const cached = { ring: create(), create }
    this.#rings.set(id, cached)
    this.#byKey.set(key, [...(this.#byKey.get(key) ?? []), cached])
    return cached.ring
  }

  /** Returns the registrations that the rings of a key share. */
  slotsOf(key: string): InstanceSlots {
    return this.#slots.getOrInsertComputed(key, () => new InstanceSlots())
  }

  all(): readonly Ring[] {
    return Array.from(this.#rings.values(), ({ ring }) => ring)
  }

  /** If no option is given, returns the key's joined ring, or else its newest one. */
  usual(key: string, options: object): Ring | undefined {
    if (givenIn(options).length > 0) return undefined
    const rings = this.#byKey.get(key) ?? []
    const latest = rings.at(-1)
    if (latest === undefined || latest.ring.isJoiner) return latest?.ring
    return this.#reopened(rings.find(({ ring }) => ring.isJoiner) ?? latest)
  }

  /** Closes every ring. They are not replaced afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const ring of this.all()) await ring.close()
  }

  /** Returns a cached ring, or a new one with the same options if the application has closed it. */
  #reopened(cached: Cached): Ring {
    const { ring } = cached
    if (!ring.isClosed || this.#isClosed) return ring
    cached.ring = cached.create()
    this.#onReplaced(ring)
    return cached.ring
  }
}
