/**
 * The Socket.IO servers of a cluster that share a key. A member publishes its servers in the store. Because replication
 * takes time, it also notifies other members directly with a `hello`, which overrides the store until the store has
 * caught up.
 */

import { codeOf, nodeClock } from '@hearsay/runtime/internal'
import { type ClusterNode, notifyRetained } from './cluster-node.ts'
import { type Listing, type LocalServer, type Peer, parseListing, publishedForm } from './listing.ts'

/** How long a `hello` takes precedence over the store. It is longer than the store's anti-entropy interval. */
const HELLO_VALID_MS = 60_000

/**
 * How long the servers of a member that was declared dead remain broadcast targets. The node normally rejects messages
 * to them sooner.
 */
const MAX_AWAY_MS = 90_000

/** How long a new server or emitter waits for other members before it starts without them. */
export const MAX_START_MS = 5000

interface Expiring {
  readonly listing: Listing
  readonly disarm: () => void
}

export class Directory {
  /** Servers that are expected to answer, including those of this member. Replaced on every change. */
  live: readonly Peer[] = []
  /** {@link live} and the servers of members that were declared dead and may return. Replaced on every change. */
  all: readonly Peer[] = []
  isNodeClosed = false

  readonly #node: ClusterNode
  readonly #key: string
  readonly #epoch: string
  readonly #local = new Map<number, LocalServer>()
  #revision = 0
  /** The listings from which {@link live} is derived, by member. */
  #listings = new Map<string, Listing>()
  readonly #hellos = new Map<string, Expiring>()
  readonly #away = new Map<string, Expiring>()
  readonly #listeners = new Set<() => void>()

  /** @param epoch Identifies this process, so that revisions from before a restart are not compared with later ones. */
  constructor(node: ClusterNode, key: string, epoch: string) {
    this.#node = node
    this.#key = key
    this.#epoch = epoch
    node.handle(`${key}/hello`, (body, { from }) => {
      this.#onHello(from, body)
      return this.#ownListing()
    })
    node.on('member', ({ type, member }) => this.#onMember(type, member.name))
    node.on('rejoin', () => void this.introduce())
    this.#update()
    void this.#follow()
  }

  /** Returns the request handler name of a server. */
  handlerOf(number: number): string {
    return `${this.#key}/${number}`
  }

  /** Calls `listener` after each directory change. Returns a function that removes the listener. */
  watch(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Publishes a local server in the directory. Rejects if the store write fails. */
  add(server: LocalServer): Promise<void> {
    this.#local.set(server.number, server)
    return this.#publish()
  }

  remove(number: number): Promise<void> {
    if (!this.#local.delete(number)) return Promise.resolve()
    const published = this.#publish()
    const others = this.all.filter(({ member }) => member !== this.#node.name)
    // A member that misses this notification sees the removal in the store.
    for (const member of new Set(others.map(({ member }) => member)))
      notifyRetained(this.#node, member, `${this.#key}/hello`, this.#ownListing()).catch(() => {})
    return published
  }

  /** Exchanges server listings with every live member. Resolves with the members that did not respond in time. */
  async introduce(): Promise<readonly string[]> {
    const members = this.#node.members().filter(({ status }) => status === 'alive' || status === 'suspect')
    const others = members.map(({ name }) => name).filter((name) => name !== this.#node.name)
    const answered = await Promise.all(others.map((name) => this.#sendHello(name, MAX_START_MS)))
    this.#update()
    return others.filter((_, index) => !answered[index])
  }

  /** Stops sending to a member that was declared dead, once the node no longer retains anything for it. */
  forget(member: string): void {
    if (remove(this.#away, member)) this.#update()
  }

  /**
   * Sends the local server listing to a member. Resolves with false if the member may have a server and did not
   * respond.
   */
  async #sendHello(member: string, timeoutMs: number): Promise<boolean> {
    try {
      this.#onHello(member, await this.#node.request(member, `${this.#key}/hello`, this.#ownListing(), { timeoutMs }))
      return true
    } catch (error) {
      const code = codeOf(error)
      if (code === 'NO_HANDLER') this.forget(member)
      return code !== 'TIMEOUT' && code !== 'CONNECTION_LOST' && !(code === 'UNREACHABLE' && this.#listings.has(member))
    }
  }

  #onHello(member: string, body: unknown): void {
    const listing = parseListing(member, body)
    const known = this.#hellos.get(member)?.listing
    if (member === this.#node.name || (known && isAtLeast(known, listing))) return
    // The sender is an emitter, or a member whose last server has already been removed from the store.
    if (listing.servers.length === 0 && !this.#listings.has(member)) return this.forget(member)
    this.#keep(this.#hellos, member, listing, HELLO_VALID_MS)
    this.#update()
  }

  #onMember(type: string, member: string): void {
    if (type === 'leave' || type === 'fail') {
      if (!this.#listings.has(member) && !this.#away.has(member)) return
      remove(this.#hellos, member)
      this.#update()
      if (type === 'leave') this.forget(member)
    } else if ((type === 'join' || type === 'alive') && this.#away.has(member))
      void this.#sendHello(member, MAX_START_MS)
  }

  #ownListing(): ReturnType<typeof publishedForm> {
    return publishedForm(this.#epoch, this.#revision, [...this.#local.values()])
  }

  #publish(): Promise<void> {
    this.#revision++
    this.#update()
    return this.#local.size > 0 ? this.#node.publish(this.#key, this.#ownListing()) : this.#node.unpublish(this.#key)
  }

  async #follow(): Promise<void> {
    for await (const _change of this.#node.watchPublished(this.#key)) this.#update()
    this.isNodeClosed = true
    for (const table of [this.#hellos, this.#away]) for (const member of table.keys()) remove(table, member)
    for (const listener of [...this.#listeners]) listener()
  }

  #update(): void {
    if (this.isNodeClosed) return
    const published = this.#node.published(this.#key)
    const listings = new Map([...published].map(([member, value]) => [member, parseListing(member, value)]))
    for (const [member, { listing }] of this.#hellos) {
      const stored = listings.get(member)
      if (stored && isAtLeast(stored, listing)) remove(this.#hellos, member)
      else listings.set(member, listing)
    }
    listings.set(this.#node.name, parseListing(this.#node.name, this.#ownListing()))
    const vanished = [...this.#listings].filter(
      ([member, { epoch, servers }]) => !listings.has(member) && epoch !== undefined && servers.length > 0,
    )
    this.#listings = listings
    for (const member of listings.keys()) remove(this.#away, member)
    for (const [member, listing] of vanished) {
      this.#keep(this.#away, member, listing, MAX_AWAY_MS)
      // A listing also disappears when its last server closes. Only a hello to the member can distinguish that from
      // its death.
      void this.#sendHello(member, MAX_START_MS)
    }
    this.live = [...listings.values()].flatMap(({ servers }) => servers)
    this.all = [...this.live, ...[...this.#away.values()].flatMap(({ listing }) => listing.servers)]
    for (const listener of [...this.#listeners]) listener()
  }

  #keep(table: Map<string, Expiring>, member: string, listing: Listing, durationMs: number): void {
    remove(table, member)
    const expire = (): void => {
      table.delete(member)
      this.#update()
    }
    table.set(member, { listing, disarm: nodeClock.arm(durationMs, expire, false) })
  }
}

const isAtLeast = (a: Listing, b: Listing): boolean => a.epoch === b.epoch && a.revision >= b.revision

function remove(table: Map<string, Expiring>, member: string): boolean {
  table.get(member)?.disarm()
  return table.delete(member)
}
