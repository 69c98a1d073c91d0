/** The links that an entry has opened to owners. */
import type { HearsayNode, Ring } from '@hearsay/node'
import { backgroundClock, type StreamDefinition } from '@hearsay/runtime/internal'
import { Link } from './link.ts'
import type { Greeting } from './opening.ts'

/** The idle streams that a member keeps for forwarding the requests of one server. @limit */
export const MAX_IDLE_HTTP_STREAMS = 512
/** A link is closed when it has been idle for one or two of these intervals. */
const SWEEP_MS = 5000

export class PooledLink extends Link {
  owner: Greeting | undefined
  hasOutlastedSweep = false
}

export class Pool {
  readonly #node: HearsayNode
  readonly #ring: Ring
  readonly #definition: StreamDefinition
  /** By the id of the owner's instance, most recently used last. */
  readonly #idle = new Map<string, PooledLink[]>()
  // Invariant: the number of links in `#idle`.
  #count = 0
  #stopSweep: (() => void) | undefined
  #isClosed = false

  constructor(node: HearsayNode, ring: Ring, definition: StreamDefinition) {
    this.#node = node
    this.#ring = ring
    this.#definition = definition
  }

  /** Returns an idle link to the key's owner. */
  take(key: string): PooledLink | undefined {
    const id = this.#ring.owner(key, { replicationFactor: 1 })?.instance.id
    const link = id === undefined ? undefined : this.#idle.get(id)?.at(-1)
    // The connection to a crashed host stays open, and a request sent on it could not go to the next owner.
    if (!link?.isOpen || this.#node.member(link.owner!.member)?.status !== 'alive') return undefined
    this.#remove(link)
    return link
  }

  async open(key: string, timeoutMs: number): Promise<PooledLink> {
    // Only the opening is repeated. The request is sent afterwards.
    return new PooledLink(await this.#ring.stream(this.#definition).open(key, { timeoutMs, repeatable: true }))
  }

  release(link: PooledLink): void {
    if (this.#isClosed || !link.owner || this.#count >= MAX_IDLE_HTTP_STREAMS) return link.destroy()
    const drop = (): void => this.#drop(link)
    link.listener = { frame: drop, lost: drop, drained() {} }
    link.hasOutlastedSweep = false
    link.resume()
    this.#idle.getOrInsert(link.owner.instance, []).push(link)
    this.#count++
    this.#stopSweep ??= backgroundClock.arm(SWEEP_MS, this.#sweep)
  }

  /** Closes the idle links, and from now on each link after its exchange. */
  close(): void {
    this.#isClosed = true
    this.#stopSweep?.()
    for (const link of this.#links()) this.#drop(link)
  }

  readonly #sweep = (): void => {
    for (const link of this.#links())
      if (link.hasOutlastedSweep) this.#drop(link)
      else link.hasOutlastedSweep = true
    for (const [id, links] of this.#idle) if (links.length === 0) this.#idle.delete(id)
    this.#stopSweep = this.#count > 0 ? backgroundClock.arm(SWEEP_MS, this.#sweep) : undefined
  }

  #links(): PooledLink[] {
    return [...this.#idle.values()].flat()
  }

  #drop(link: PooledLink): void {
    this.#remove(link)
    link.destroy()
  }

  #remove(link: PooledLink): void {
    const links = this.#idle.get(link.owner!.instance)!
    links.splice(links.lastIndexOf(link), 1)
    this.#count--
  }
}
