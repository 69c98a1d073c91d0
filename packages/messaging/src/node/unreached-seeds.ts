/**
 * A seed that has never been reached may belong to another part of the cluster, which can get a gap only while a member
 * of this part runs. So members share such seeds, and each sender and the last member report them when they stop.
 */
import type { Memberlist } from '@hearsay/membership'
import { type DepartureNotice, decodeNames } from './departures.ts'

/** Up to this number of members, a cluster may be a group of new replicas that has missed the running ones. */
const MAX_SHARING_MEMBERS = 16
/** Maximum number of unreached seeds that are sent, or accepted from other members. One is enough for a warning. */
const MAX_SHARED_SEEDS = 8

/** The seeds that this member was configured with. */
export interface OwnSeeds {
  has(seed: string): boolean
  /** Returns the addresses that have never led to a member, each with its seed. */
  unreached(): ReadonlyMap<string, string>
}

export interface UnreachedSeedsHost {
  readonly memberlist: Memberlist
  readonly seeds: OwnSeeds
  tell(member: string, notice: DepartureNotice, signal: AbortSignal): Promise<boolean>
}

export class UnreachedSeeds {
  /** Whether a member of this part of the cluster is known to have broadcast or published. */
  hasSender = false
  readonly #host: UnreachedSeedsHost
  /** The unreached addresses of seeds that only other members have, each with its seed. */
  readonly #inherited = new Map<string, string>()
  readonly #closed = new AbortController()
  /** During the first join, every seed is unreached. */
  #hasStarted = false

  constructor(host: UnreachedSeedsHost) {
    this.#host = host
    host.memberlist.on('member', ({ type, member }) => {
      if (type !== 'join') return
      this.#inherited.delete(member.address)
      this.#share(member.name)
    })
  }

  /** The addresses that this member knows of. */
  get addresses(): string[] {
    return [...new Set([...this.own, ...this.#inherited.keys()])]
  }

  /** The addresses of this member's own seeds. */
  get own(): string[] {
    return Array.from(this.#host.seeds.unreached().keys())
  }

  started(): void {
    this.#hasStarted = true
    this.#share()
  }

  /** Called for this member's first broadcast or topic message. */
  sent(): void {
    this.hasSender = true
    this.#share()
  }

  receive({ unreached, hasSender }: DepartureNotice): void {
    if (!Array.isArray(unreached)) return
    const { memberlist, seeds } = this.#host
    const known = new Set(memberlist.members().map(({ address }) => address))
    const { size } = this.#inherited
    for (const [address, seed] of unreached.slice(0, MAX_SHARED_SEEDS).map(decodeNames))
      if (address && seed && !seeds.has(seed) && !known.has(address) && this.#inherited.size < MAX_SHARED_SEEDS)
        this.#inherited.set(address, seed)
    // The other member may not know that this one has sent.
    const mustReply = this.hasSender && hasSender !== true && this.#inherited.size > size
    this.hasSender ||= hasSender === true
    if (mustReply) this.#share()
  }

  close(): void {
    this.#closed.abort()
  }

  /** Tells one member, or all. */
  #share(member?: string): void {
    const { memberlist, tell } = this.#host
    const { signal } = this.#closed
    if (!this.#hasStarted || signal.aborted) return
    // Inherited seeds are not passed on, or a stale one would outlive every deploy.
    const unreached = Array.from(this.#host.seeds.unreached()).slice(0, MAX_SHARED_SEEDS)
    if (unreached.length + this.#inherited.size === 0) return
    const live = memberlist.members().filter(({ status }) => status === 'alive' || status === 'suspect')
    if (live.length > MAX_SHARING_MEMBERS) return
    for (const { name, isSelf } of live)
      if (!isSelf && name === (member ?? name)) void tell(name, { unreached, hasSender: this.hasSender }, signal)
  }
}
