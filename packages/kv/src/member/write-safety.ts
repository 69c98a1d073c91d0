/**
 * The rule for this member's writes, which `leave()` and `whenPropagated` share. A write is safe once another member
 * has confirmed it, or a save that includes it has succeeded. An unsafe write is an error unless nobody was meant to
 * have it.
 */
import type { Memberlist } from '@hearsay/membership'
import type { KvStore } from '../store/kv-store.ts'
import type { Peer } from '../sync/departures.ts'
import type { Wanted } from '../sync/wanted.ts'
import type { WithoutHolder } from '../sync/when-propagated.ts'
import { isApplicationData, type WriteLog } from '../sync/write-log.ts'
import type { ExpectedMembers } from './expected-members.ts'
import type { Handover } from './handover.ts'
import { Refusals } from './refusals.ts'

/** The number up to which each write is confirmed by any member, and by one that can keep hearsay's own types. */
type Reach = WriteLog['reach']

/** @internal Kept out of the declarations, because this package does not depend on membership. */
export class WriteSafety implements WithoutHolder {
  readonly refusals: Refusals
  readonly #store: KvStore
  readonly #expected: ExpectedMembers
  /** The number up to which the writes were in time for the last member with a `dataDir` that has left. */
  #writesBeforeSaver = 0

  constructor(store: KvStore, memberlist: Memberlist, expected: ExpectedMembers) {
    this.#store = store
    this.#expected = expected
    this.refusals = new Refusals(memberlist)
    const { departures, log } = store.link
    departures.onSaverLeft = () => {
      // A write that was made during that leave counts only if it is confirmed by now.
      this.#writesBeforeSaver = Math.max(
        log.reach.hearsayMember,
        log.spreadCount(memberlist.storeSupport().system.now()),
      )
      if (!store.isSaved) log.keepEchoes()
    }
  }

  /** Returns the peers that are meant to have this member's writes. */
  peers(handover: Handover | undefined): Peer[] {
    const expected = this.#expected
    // A member that has crashed is still listed for a while, but a connection shows at once that it has a successor.
    const isReplaced = ({ member }: Peer): boolean => !!handover?.isConnectable(member) && expected.isReplaced(member)
    return [...expected.listed().filter((peer) => !isReplaced(peer)), ...expected.missing()]
  }

  /**
   * Returns the keys of the writes that no member has confirmed, although a member or a disk was meant to have them.
   * `isFinal` is false while dials are in flight that may still clear them.
   */
  unconfirmed(handover: Handover | undefined): { readonly keys: string[]; readonly isFinal: boolean } {
    const { link, isSaved } = this.#store
    const { log, departures } = link
    const peers = this.peers(handover)
    if (!isSaved && !this.#expected.isOwedToSeeds && peers.length === 0) return { keys: [], isFinal: true }
    const reachOf = (holders: readonly Peer[]): number =>
      Math.max(
        departures.savedWrites,
        ...holders.map(({ member, hasLeft }) => (hasLeft && isSaved ? 0 : log.countOf(member))),
      )
    const held = { anyMember: reachOf(peers), hearsayMember: reachOf(peers.filter(({ isHearsay }) => isHearsay)) }
    const keys = this.#beyond(held, peers, handover)
    // A member that has left without saving has taken its copy with it. If this member's disk has failed, so may theirs.
    if (isSaved || keys.length === 0) return { keys, isFinal: true }
    const neverConfirmed = new Set(this.#beyond(log.reach, peers, handover).filter((key) => !log.isEchoed(key)))
    const unsaved = keys.filter((key) => neverConfirmed.has(key) || log.latestOf(key) > this.#writesBeforeSaver)
    // Such a copy is no loss in a full stop, when no disk is waiting for the write, and no peer can still be running.
    const ofFullStop = unsaved.filter((key) => neverConfirmed.has(key))
    if (this.#expected.awaitsSaver || ofFullStop.length === unsaved.length) return { keys: unsaved, isFinal: true }
    const running = peers.filter(({ hasLeft }) => !hasLeft)
    const isFullStop =
      running.every(({ isHearsay }) => isHearsay) && this.refusals.areAllRefusing(running.map(({ address }) => address))
    return { keys: isFullStop ? ofFullStop : unsaved, isFinal: isFullStop !== undefined }
  }

  /** Returns the keys of the writes that are later than `reach`, or that the members have rejected. */
  #beyond(reach: Reach, peers: readonly Peer[], handover: Handover | undefined): string[] {
    const { link, isSaved } = this.#store
    const isOwedToHearsay = isSaved || this.#expected.isOwedToSeeds || peers.some(({ isHearsay }) => isHearsay)
    const isBeyond = (key: string): boolean => {
      const isOnlyForHearsay = link.isOnlyForHearsay(link.codecIdOf(key))
      if (isOnlyForHearsay && !isOwedToHearsay) return false
      const count = isOnlyForHearsay ? reach.hearsayMember : reach.anyMember
      return link.log.latestOf(key) > count || !!handover?.isRejected(key, isOnlyForHearsay)
    }
    const written = link.writes.keysAfter(handover?.hasRejections ? 0 : reach.hearsayMember)
    return [...written.filter(isBeyond), ...link.writes.unmergedKeys()]
  }

  confirmation(isOnlyForHearsay: boolean, mayDialListed: boolean): 'possible' | 'refused' | 'needless' {
    const { isSaved, link } = this.#store
    const counts = ({ isHearsay }: Peer): boolean => isHearsay || !isOnlyForHearsay
    const listed = this.#expected.listed().filter(counts)
    // A member that can save the value need not wait for the return of one that has left.
    const missing = this.#expected.missing().filter((peer) => counts(peer) && !(isSaved && peer.hasLeft))
    // A Go member would log the dial.
    const mayRefuse = ({ member, isHearsay }: Peer): boolean =>
      mayDialListed && !isSaved && isHearsay && link.peers?.connectionId(member) === undefined
    if (this.#expected.isUnjoinedJob || !listed.every(mayRefuse)) return 'possible'
    const addresses = [...listed, ...missing].map(({ address }) => address)
    if (addresses.length === 0) return this.#expected.isOwedToSeeds && !isSaved ? 'possible' : 'needless'
    return this.refusals.areAllRefusing(addresses) ? 'refused' : 'possible'
  }

  save({ key, type }: Wanted): Promise<boolean> | undefined {
    return isApplicationData(key, type.codecId) ? this.#store.files?.save() : undefined
  }
}
