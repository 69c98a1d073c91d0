/** The rings of a node: one ring object for each key and options. */
import type { Ring } from './ring.ts'

export class RingCache {
  /** By key and options. */
  readonly #rings = new Map<string, Ring>()
  /** The newest ring of each key. */
  readonly #latest = new Map<string, Ring>()

  /** Without options, the ring of that key in which we take part, or else the newest one. */
  get(key: string, options: object, create: () => Ring): Ring {
    const given = Object.entries(options).filter(([, value]) => value !== undefined)
    const usual = given.length === 0 ? this.#usual(key) : undefined
    if (usual) return usual
    const id = JSON.stringify([key, given.sort(([a], [b]) => (a < b ? -1 : 1))])
    const known = this.#rings.get(id)
    if (known) return known
    const ring = create()
    this.#rings.set(id, ring)
    this.#latest.set(key, ring)
    return ring
  }

  all(): readonly Ring[] {
    return [...this.#rings.values()]
  }

  #usual(key: string): Ring | undefined {
    const latest = this.#latest.get(key)
    if (latest === undefined || latest.isJoined) return latest
    return this.all().find((ring) => ring.key === key && ring.isJoined) ?? latest
  }
}
