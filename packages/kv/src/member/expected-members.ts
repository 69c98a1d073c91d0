/** Decides which other members are meant to have this member's writes, whether or not they are listed. */
import type { Member, MemberEvent, Memberlist } from '@hearsay/membership'
import { runsHearsay } from '@hearsay/runtime/internal'
import type { ClusterLink } from '../store/cluster-link.ts'
import { MAX_MISSING_MEMBERS, type Peer } from '../sync/departures.ts'
import type { StoreConnections } from './messaging-port.ts'

/** How long the result of a dial is used. */
const DIAL_VALID_MS = 2000

type Connections = Pick<StoreConnections, 'isReplaced'>

/** @internal Kept out of the declarations, because this package does not depend on membership. */
export class ExpectedMembers {
  // Invariants: `#isHearsayByPeer` never has this member, and is empty unless `#hasHadPeer`. `#probed` has at most
  // MAX_MISSING_MEMBERS names.
  /** Set at the start if the member has messaging. */
  connections: Connections | undefined
  readonly #memberlist: Memberlist
  readonly #link: ClusterLink
  /** The other live members according to the events so far, which lag behind the member list, with their kind. */
  readonly #isHearsayByPeer = new Map<string, boolean>()
  /** Without connections, a failed member counts as replaced unless it has answered a probe since the latest join. */
  readonly #probed = new Set<string>()
  /** The latest dial of each address. One that is in flight has no result, and does not expire. */
  readonly #dials = new Map<string, { readonly isRefused?: boolean; readonly untilMs: number }>()
  #hasHadPeer = false

  constructor(memberlist: Memberlist, link: ClusterLink) {
    this.#memberlist = memberlist
    this.#link = link
  }

  memberChanged({ type, member }: MemberEvent): void {
    this.#isHearsayByPeer.delete(member.name)
    // The last live peer has no replacement, and this member may be cut off.
    if (type === 'fail' && this.#isAlone) this.probeAnswered(member.name)
    if (type !== 'join') return
    this.#hasHadPeer = true
    this.#isHearsayByPeer.set(member.name, runsHearsay(member.incarnation))
    this.#probed.clear()
  }

  probeAnswered(member: string): void {
    if (this.#probed.size < MAX_MISSING_MEMBERS) this.#probed.add(member)
  }

  /** Whether this member has seeds, is not one of them, and has never been in a cluster. */
  get isUnjoined(): boolean {
    return !this.#hasHadPeer && this.#memberlist.seeds.areAllOthers && this.#isAlone
  }

  /**
   * Whether a write has to wait for another member: for seeds that were never reached, or a peer that may be running.
   */
  expectsOthers(isOnlyForHearsay: boolean): boolean {
    for (const isHearsay of this.#isHearsayByPeer.values()) if (isHearsay || !isOnlyForHearsay) return true
    const missing = this.missing().filter(({ isHearsay }) => isHearsay || !isOnlyForHearsay)
    return this.isUnjoined || this.haveExited(missing) !== true
  }

  /** Returns the members that were declared dead recently, and have neither returned nor been replaced. */
  missing(): Peer[] {
    return this.#link.departures.missing().filter(({ member }) => !this.isReplaced(member))
  }

  isReplaced(member: string): boolean {
    return this.connections?.isReplaced(member) ?? !this.#probed.has(member)
  }

  /**
   * Whether none of these members is waited for, because their ports refuse connections. A member that is merely silent
   * may be behind a partition. Returns `undefined` while the ports are being tried.
   */
  haveExited(peers: readonly Peer[]): boolean | undefined {
    const { writeCount, writesAtLastLeave } = this.#link
    // A member that is not one of its seeds wrote for others. If one of them has left since, the cluster is stopping,
    // unless its seeds have crashed: then that was just another job.
    const isJob = this.#memberlist.seeds.areAllOthers && (writesAtLastLeave !== writeCount || this.#areLastSeeds(peers))
    if (peers.some(({ isHearsay }) => isJob || !isHearsay)) return false
    const results = peers.map(({ address }) => this.#refuses(address))
    return results.includes(false) ? false : results.includes(undefined) ? undefined : true
  }

  #areLastSeeds(peers: readonly Peer[]): boolean {
    const isSeed = ({ address }: { readonly address: string }): boolean => this.#memberlist.seeds.includes(address)
    const isOtherSeed = (member: Member): boolean =>
      member.status !== 'dead' && isSeed(member) && !peers.some((peer) => peer.member === member.name)
    return peers.some(isSeed) && !this.#memberlist.members().some(isOtherSeed)
  }

  #refuses(address: string): boolean | undefined {
    const { system } = this.#memberlist.storeSupport()
    for (const [each, { untilMs }] of this.#dials) if (untilMs <= system.now()) this.#dials.delete(each)
    if (this.#dials.has(address)) return this.#dials.get(address)!.isRefused
    this.#dials.set(address, { untilMs: Number.POSITIVE_INFINITY })
    void this.#memberlist
      .refuses(address)
      .then((isRefused) => this.#dials.set(address, { isRefused, untilMs: system.now() + DIAL_VALID_MS }))
    return undefined
  }

  get #isAlone(): boolean {
    return this.#memberlist.members().every(({ isSelf, status }) => isSelf || status === 'dead' || status === 'left')
  }
}
