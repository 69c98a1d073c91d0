/** Decides which other members are meant to have this member's writes, whether or not they are listed. */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import { advertises, runsHearsay } from '@hearsay/runtime/internal'
import type { ClusterLink } from '../store/cluster-link.ts'
import { MAX_MISSING_MEMBERS, MISSING_MS, type Peer } from '../sync/departures.ts'
import type { StoreConnections } from './messaging-port.ts'

/** @internal Kept out of the declarations, because this package does not depend on membership. */
export class ExpectedMembers {
  // Invariants: `#live` never has this member. `#probed` has at most MAX_MISSING_MEMBERS names.
  /** Set at the start if the member has messaging. */
  connections: StoreConnections | undefined
  readonly #memberlist: Memberlist
  readonly #link: ClusterLink
  /** The other live members according to the events so far. Like the departures, they lag behind the member list. */
  readonly #live = new Map<string, Peer & { readonly savesStore: boolean }>()
  /** Without connections, a failed member counts as replaced unless it has answered a probe since the latest join. */
  readonly #probed = new Set<string>()
  #hasListedPeer = false
  #hasListedSaver = false
  readonly #createdAtMs: number

  constructor(memberlist: Memberlist, link: ClusterLink) {
    this.#memberlist = memberlist
    this.#link = link
    this.#createdAtMs = this.#now
  }

  memberChanged({ type, member }: MemberEvent): void {
    const { name, address, incarnation } = member
    this.#live.delete(name)
    // The last live peer has no replacement, and this member may be cut off.
    if (type === 'fail' && this.#isAlone) this.probeAnswered(name)
    if (type !== 'join') return
    const savesStore = advertises(member, 'savesStore')
    this.#hasListedPeer = true
    this.#hasListedSaver ||= savesStore
    this.#live.set(name, { member: name, address, isHearsay: runsHearsay(incarnation), savesStore })
    this.#probed.clear()
    // The newest process has no replacement. An older one may have crashed before this member listed it.
    const own = this.#memberlist.member(this.#memberlist.name)
    if (own && incarnation > own.incarnation) this.probeAnswered(name)
  }

  probeAnswered(member: string): void {
    if (this.#probed.size < MAX_MISSING_MEMBERS) this.#probed.add(member)
  }

  /** Whether this member has seeds, is none of them, and has never joined. */
  get isUnjoinedJob(): boolean {
    const { seeds } = this.#memberlist
    return seeds.areAllOthers && !seeds.joined
  }

  /**
   * Whether this member's writes are meant for its seeds, whatever it lists. A job that joins a seed at the end of that
   * seed's leave gets the store, but never lists the seed.
   */
  get isOwedToSeeds(): boolean {
    const { seeds } = this.#memberlist
    return seeds.areAllOthers && (!seeds.joined || !this.#hasListedPeer || this.#awaitsUnlistedSaver)
  }

  /** Whether a member with a `dataDir` has left, and its disk is still meant to get this member's writes. */
  get awaitsSaver(): boolean {
    return this.#awaitsUnlistedSaver || this.missing().some(({ hasLeft }) => hasLeft)
  }

  /** Returns the live members, except those that are leaving without a `dataDir`. */
  listed(): Peer[] {
    const { departures } = this.#link
    return [...this.#live.values()].flatMap((peer) => {
      const address = this.#memberlist.member(peer.member)?.address ?? peer.address
      if (!departures.isLeaving(peer.member)) return { ...peer, address }
      return peer.savesStore || departures.hasSaved(peer.member) ? { ...peer, address, hasLeft: true } : []
    })
  }

  /** Returns the members that have recently failed or left with a `dataDir`, and have not been replaced. */
  missing(): Peer[] {
    return this.#link.departures.missing().filter(({ member, hasLeft }) => hasLeft || !this.isReplaced(member))
  }

  /** Whether a new process has arrived since contact with a member was lost. */
  isReplaced(member: string): boolean {
    return this.connections?.isReplaced(member) ?? !this.#probed.has(member)
  }

  get #awaitsUnlistedSaver(): boolean {
    const { seeds, hasMissedSaver } = this.#memberlist
    return seeds.areAllOthers && hasMissedSaver && !this.#hasListedSaver && this.#now < this.#createdAtMs + MISSING_MS
  }

  get #now(): number {
    return this.#memberlist.storeSupport().system.now()
  }

  get #isAlone(): boolean {
    return this.#memberlist.members().every(({ isSelf, status }) => isSelf || status === 'dead' || status === 'left')
  }
}
