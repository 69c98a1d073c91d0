/** Caches a node's rings, with one `Ring` per key and set of options. */
import { InstanceSlots } from './instance-slots.ts'
import type { Ring } from './ring.ts'

/** Left out of the cache key, so that a default id and an equal explicit one select the same ring. */
const ORIGIN_OF_ID = ['hasDefaultId', 'hasHostId']

const givenIn = (options: object): [string, unknown][] =>
  Object.entries(options).filter(([name, value]) => value !== undefined && !ORIGIN_OF_ID.includes(name))

export class RingCache {
  // Invariant: `#rings` and `#byKey` hold the same rings, each once.
  /** The rings by key and options. */
  readonly #rings = new Map<string, Ring>()
  /** The rings of each key, oldest first. */
  readonly #byKey = new Map<string, readonly Ring[]>()
  readonly #slots = new Map<string, InstanceSlots>()

  /** Returns the ring for a key and options. */
  get(key: string, options: object, create: () => Ring): Ring {
    const id = JSON.stringify([key, givenIn(options).sort(([a], [b]) => (a < b ? -1 : 1))])
    const known = this.#rings.get(id)
    if (known) return known
    const ring = create()
    this.#rings.set(id, ring)
    this.#byKey.set(key, [...(this.#byKey.get(key) ?? []), ring])
    return ring
  }

  /** Returns the registrations that the rings of a key share. */
  slotsOf(key: string): InstanceSlots {
    const slots = this.#slots.get(key) ?? new InstanceSlots()
    this.#slots.set(key, slots)
    return slots
  }

  all(): readonly Ring[] {
    return [...this.#rings.values()]
  }

  /** If no option is given, returns the key's joined ring, or else its newest one. */
  usual(key: string, options: object): Ring | undefined {
    if (givenIn(options).length > 0) return undefined
    const rings = this.#byKey.get(key) ?? []
    const latest = rings.at(-1)
    if (latest === undefined || latest.isJoiner) return latest
    return rings.find((ring) => ring.isJoiner) ?? latest
  }
}
