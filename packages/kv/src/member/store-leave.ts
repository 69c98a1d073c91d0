/** The steps of a replicated store in its member's leave: hands the store over, and reports what has become of it. */
import type { Memberlist } from '@hearsay/membership'
import { pause, type TimeLimit } from '@hearsay/runtime/internal'
import type { KvStore } from '../store/kv-store.ts'
import type { Peer } from '../sync/departures.ts'
import type { ExpectedMembers } from './expected-members.ts'
import { Handover } from './handover.ts'
import { type LeaveFacts, reportLeave } from './leave-outcome.ts'

/** How long a leave that would otherwise reject waits until the members whose ports refuse are declared dead. */
const VERDICT_TIMEOUT_MS = 10_000
const POLL_MS = 10

/** @internal Kept out of the declarations, because this package does not depend on membership. */
export class StoreLeave {
  readonly #store: KvStore
  readonly #memberlist: Memberlist
  readonly #expected: ExpectedMembers
  // Invariant: the steps run in the order of these methods, and each sets the fields that the later ones read.
  #limit!: TimeLimit
  #isNameInUse = false
  #handover: Handover | undefined
  #outcome: LeaveFacts | undefined

  constructor(store: KvStore, memberlist: Memberlist, expected: ExpectedMembers) {
    this.#store = store
    this.#memberlist = memberlist
    this.#expected = expected
  }

  seedRetry(): 'never' | 'if-lost' | 'if-lost-or-unjoined' {
    const { isAttached, link } = this.#store
    if (!isAttached || link.data().next().done) return 'never'
    return this.#expected.isUnjoined && link.ownKeys().length > 0 ? 'if-lost-or-unjoined' : 'if-lost'
  }

  async startHandover(limit: TimeLimit, isNameInUse: boolean): Promise<void> {
    this.#limit = limit
    this.#isNameInUse = isNameInUse
    // Peers reject a member whose name is in use, so there is nobody to hand the store to.
    if (!isNameInUse && this.#store.link.peers) this.#handover = new Handover(this.#store, this.#memberlist, limit)
    await this.#handover?.wait()
  }

  async awaitHandover(): Promise<void> {
    await this.#handover?.wait()
    await this.#awaitVerdicts(this.#limit.part(VERDICT_TIMEOUT_MS))
  }

  async finishHandover(): Promise<void> {
    const limit = this.#limit
    await this.#handover?.finish()
    while (this.#haveExited(this.#lacking(), false) === undefined && limit.atMost(POLL_MS) > 0)
      await pause(limit.timers, POLL_MS, limit.signal)
    if (!this.#store.closing.aborted) this.#outcome = this.#facts(this.#isNameInUse)
  }

  async closeFiles(): Promise<void> {
    const saveError = await this.#store.files?.close()
    if (this.#outcome) reportLeave(this.#outcome, saveError, this.#store)
  }

  #facts(isNameInUse: boolean): LeaveFacts {
    const { isSaved, isAttached, link } = this.#store
    const handover = this.#handover
    const lacking = this.#lacking()
    const isUnconfirmed = (key: string): boolean => !isSaved || link.log.latestOf(key) > link.departures.savedWrites
    return {
      isSaved,
      isNameInUse: isNameInUse && isAttached,
      isUnjoined: this.#expected.isUnjoined && isAttached,
      hasUnconfirmedWrite: this.#unheldKeys().some(isUnconfirmed) || (isSaved && link.hasUnsentWrite),
      isWriteAwaited: this.#haveExited(lacking, false) !== true,
      isHeld: lacking.length === 0 && (handover === undefined || handover.isHeld || handover.wasHeld),
      peers: this.#peers().map(({ member }) => member),
    }
  }

  /** A member that has just exited is still listed, and only a running member can find out that it is dead. */
  async #awaitVerdicts(limit: TimeLimit): Promise<void> {
    for (let lacking = this.#lacking(); limit.atMost(POLL_MS) > 0; lacking = this.#lacking()) {
      if (!lacking.some(({ member }) => this.#isLive(member)) || this.#haveExited(lacking, true) === false) return
      await pause(limit.timers, POLL_MS, limit.signal)
      // A member that accepts connections again, as after the restart of a proxy, can still take the store.
      await this.#handover!.wait()
    }
  }

  /** See {@link ExpectedMembers.haveExited}. A live member counts only if `mayBeLive`, and its sync has failed. */
  #haveExited(peers: readonly Peer[], mayBeLive: boolean): boolean | undefined {
    const isRunning = ({ member }: Peer): boolean =>
      this.#isLive(member) && !(mayBeLive && this.#handover!.hasFailed(member))
    return !peers.some(isRunning) && this.#expected.haveExited(peers)
  }

  #isLive(member: string): boolean {
    const status = this.#memberlist.member(member)?.status
    return status === 'alive' || status === 'suspect'
  }

  /** Returns the members that stay, or may still be running. */
  #peers(): Peer[] {
    const handover = this.#handover
    if (handover === undefined) return []
    const staying = handover
      .staying()
      .filter((member) => !handover.isConnectable(member) || !this.#expected.isReplaced(member))
      .map((member) => {
        const { address } = this.#memberlist.member(member)!
        return { member, address, isHearsay: handover.runsHearsay(member) }
      })
    return [...staying, ...this.#expected.missing()]
  }

  /** Returns the peers for which an unheld write is meant. A saved write needs none. */
  #lacking(): Peer[] {
    const { link, isSaved, closing } = this.#store
    const keys = isSaved || closing.aborted ? [] : this.#unheldKeys()
    const isForGo = keys.some((key) => !link.isOnlyForHearsay(link.codecIdOf(key)))
    return keys.length === 0 ? [] : this.#peers().filter(({ isHearsay }) => isHearsay || isForGo)
  }

  /** Returns the keys of the writes that no peer is known to have. */
  #unheldKeys(): string[] {
    const { link } = this.#store
    const holders = this.#peers().map((peer) => ({ ...peer, count: link.log.countOf(peer.member) }))
    holders.sort((a, b) => b.count - a.count)
    const holds = ({ member, isHearsay, count }: (typeof holders)[number], key: string): boolean =>
      count >= link.log.latestOf(key) &&
      !this.#handover!.hasRejected(member, key) &&
      (isHearsay || !link.isOnlyForHearsay(link.codecIdOf(key)))
    return link.ownKeys().filter((key) => !holders.some((holder) => holds(holder, key)))
  }
}
