/** Decides which other members are meant to have this member's writes, whether or not they are listed. */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import type { Messaging } from '@hearsay/messaging'
import { runsHearsay } from '@hearsay/runtime/internal'
import { type Departures, type Failure, MAX_MISSING_MEMBERS } from '../sync/departures.ts'

type Connections = Pick<ReturnType<Messaging['connectStore']>, 'isReplaced' | 'closedAtMs'>

/** @internal Kept out of the declarations, because this package does not depend on membership and messaging. */
export class ExpectedMembers {
  // Invariants: `#isHearsayByPeer` never has this member, and is empty unless `#hasHadPeer`. `#probed` has at most
  // MAX_MISSING_MEMBERS names.
  readonly #memberlist: Memberlist
  readonly #departures: Departures
  readonly #connections: Connections | undefined
  /** The other live members according to the events so far, which lag behind the member list, with their kind. */
  readonly #isHearsayByPeer = new Map<string, boolean>()
  /** Without connections, a failed member counts as replaced unless it has answered a probe since the latest join. */
  readonly #probed = new Set<string>()
  /** Whether the port of a failed member refuses connections. `undefined` while it is being dialled. */
  readonly #refuses = new WeakMap<Failure, boolean | undefined>()
  #hasHadPeer = false

  constructor(memberlist: Memberlist, departures: Departures, connections: Connections | undefined) {
    this.#memberlist = memberlist
    this.#departures = departures
    this.#connections = connections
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
    return !this.#hasHadPeer && this.#memberlist.hasOnlyOtherSeeds && this.#isAlone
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
  missing(): Failure[] {
    return this.#departures.missing().filter(({ member }) => !this.isReplaced(member))
  }

  isReplaced(member: string): boolean {
    return this.#connections?.isReplaced(member) ?? !this.#probed.has(member)
  }

  /**
   * Whether none of these members is waited for, because their ports refuse connections. A member that is merely silent
   * may be behind a partition. Returns `undefined` until a port has been tried.
   */
  haveExited(failures: readonly Failure[]): boolean | undefined {
    // A member that is not one of its seeds wrote for their cluster, unless that cluster is stopping.
    const isStopping = ({ member, atMs }: Failure): boolean =>
      this.#departures.lastLeaveAtMs >= (this.#connections?.closedAtMs(member) ?? atMs)
    if (failures.length > 0 && this.#memberlist.hasOnlyOtherSeeds && !failures.some(isStopping)) return false
    const other = failures.find((failure) => this.#refuses.get(failure) !== true)
    if (other === undefined || !other.isHearsay) return other === undefined
    if (!this.#refuses.has(other)) {
      this.#refuses.set(other, undefined)
      void this.#memberlist.refuses(other.address).then((refuses) => this.#refuses.set(other, refuses))
    }
    return this.#refuses.get(other)
  }

  get #isAlone(): boolean {
    return this.#memberlist.members().every(({ isSelf, status }) => isSelf || status === 'dead' || status === 'left')
  }
}
