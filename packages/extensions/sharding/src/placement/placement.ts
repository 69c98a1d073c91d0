/**
 * The owner of each shard according to this member's view of the ring. The actual holder differs until the owner has
 * acquired the shard.
 */
import type { HearsayNode, Ring } from '@hearsay/node'
import { SHARD_COUNT } from '../protocol.ts'

const TOKENS_PER_SHARD = 2 ** 32 / SHARD_COUNT

export class Placement {
  readonly #node: HearsayNode
  readonly #ring: Ring
  readonly #minMembers: number
  #owners: (string | undefined)[] = []
  #callable = new Set<string>()
  /**
   * Whether this member has joined. False while no seed has responded and no peer is known, as the cluster may be
   * running elsewhere.
   */
  hasJoined = false
  /**
   * Whether this member has joined and at least `minMembers` hosts are alive, counting those that are still handing
   * over.
   */
  hasQuorum = false
  /** Whether any host accepts shards. */
  hasOwners = false
  /** The live members in the ring, including those that are leaving. */
  hosts: readonly string[] = []
  hasSuspects = false
  /** Whether the ring lists a host that has not left and that this member has no contact with. */
  hasAbsentHosts = false
  /** Whether this member has ever seen another one. */
  hasHadPeers = false
  /** Whether the ring listed this member before it joined, because its previous process did not leave. */
  readonly followsCrash: boolean

  constructor(node: HearsayNode, ring: Ring, minMembers: number) {
    this.#node = node
    this.#ring = ring
    this.#minMembers = minMembers
    this.refresh()
    this.followsCrash = this.isInRing(node.name)
  }

  /** Recomputes the placement. Call it after every ring or membership change. */
  refresh(): void {
    const hosts = this.#ring.instances().filter(({ id }) => this.isLive(id))
    // Suspect hosts are excluded: a call sent to a crashed host would have an unknown outcome instead of going to the
    // next holder.
    this.#callable = new Set(hosts.flatMap(({ id }) => (this.#node.member(id)?.status === 'alive' ? [id] : [])))
    this.#owners = new Array(SHARD_COUNT)
    this.hosts = hosts.map(({ id }) => id)
    this.hasSuspects = this.#callable.size < hosts.length
    this.hasAbsentHosts = this.#ring
      .instances()
      .some(({ id }) => !this.isLive(id) && this.#node.member(id)?.status !== 'left')
    this.hasHadPeers ||= this.liveMembers().length > 1
    this.hasJoined ||= this.#node.joined || this.hasHadPeers
    this.hasQuorum = this.hasJoined && hosts.length >= this.#minMembers // mutant: require-quorum
    this.hasOwners = this.#ring.working().length > 0
  }

  owner(shard: number): string | undefined {
    this.#owners[shard] ??= this.#ring.owner({ token: (shard + 0.5) * TOKENS_PER_SHARD })?.instance.id
    return this.#owners[shard]
  }

  isOwner(shard: number): boolean {
    return this.owner(shard) === this.#node.name
  }

  /** Returns the hosts, including those that have failed. */
  ringMembers(): string[] {
    return this.#ring.instances().map(({ id }) => id)
  }

  isInRing(member: string): boolean {
    return this.hosts.includes(member) || this.ringMembers().includes(member)
  }

  /** Whether a member is in the ring and not suspected. */
  isCallable(member: string): boolean {
    return this.#callable.has(member)
  }

  isLive(member: string): boolean {
    const status = this.#node.member(member)?.status
    return status === 'alive' || status === 'suspect'
  }

  /** Returns the alive and suspect members, including this member and members that are not hosts. */
  liveMembers(): string[] {
    return this.#node
      .members()
      .flatMap(({ name, status }) => (status === 'alive' || status === 'suspect' ? [name] : []))
  }
}
