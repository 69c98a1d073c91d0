/** The steps of a replicated store in its member's leave: hands the store over, and reports what has become of it. */
import type { Memberlist } from '@hearsay/membership'
import { type MemberPart, pause, type TimeLimit } from '@hearsay/runtime/internal'
import type { KvStore } from '../store/kv-store.ts'
import type { ExpectedMembers } from './expected-members.ts'
import { Handover } from './handover.ts'
import { type LeaveFacts, reportLeave } from './leave-outcome.ts'

/** How long a leave that would otherwise reject waits until the members whose ports refuse are declared dead. */
const VERDICT_TIMEOUT_MS = 10_000
const POLL_MS = 50

interface Peer {
  readonly member: string
  readonly isHearsay: boolean
}

/** @internal Kept out of the declarations, because this package does not depend on membership. */
export class StoreLeave {
  readonly #store: KvStore
  readonly #memberlist: Memberlist
  readonly #expected: ExpectedMembers
  #handover: Handover | undefined

  constructor(store: KvStore, memberlist: Memberlist, expected: ExpectedMembers) {
    this.#store = store
    this.#memberlist = memberlist
    this.#expected = expected
  }

  /** `flushTimeoutMs` limits the handover if it is set, and not 0. */
  steps(flushTimeoutMs: number | undefined): MemberPart {
    const store = this.#store
    let limit: TimeLimit
    let facts: LeaveFacts | undefined
    return {
      prepare: (leave) => {
        if (!store.isAttached || store.link.data().next().done) return
        const hasWrites = store.link.log.unconfirmed().some(([key]) => store.link.isOwnData(key))
        leave.seedRetry = this.#expected.isUnjoined && hasWrites ? 'if-lost-or-unjoined' : 'if-lost'
      },
      startHandover: (leave) => {
        limit = leave.limit.part(flushTimeoutMs || Number.POSITIVE_INFINITY)
        // Peers reject a member whose name is in use, so there is nobody to hand the store to.
        if (leave.isNameInUse || !store.link.peers) return
        this.#handover = new Handover(store, this.#memberlist, limit)
        leave.stored = this.#handover.wait()
      },
      awaitHandover: async ({ stored }) => {
        await stored
        // This covers what handlers and listeners have written during the drain.
        await this.#handover?.wait()
        await this.#awaitVerdicts(limit.part(VERDICT_TIMEOUT_MS))
      },
      finishHandover: async ({ isNameInUse }) => {
        await this.#handover?.finish()
        while (this.#isWriteAwaited() === undefined && limit.atMost(POLL_MS) > 0) await this.#pause(limit)
        if (!store.closing.aborted) facts = this.#facts(isNameInUse)
      },
      closeStore: () => store.close(),
      closeFiles: async () => {
        const saveError = await store.closeFiles?.()
        if (facts) reportLeave(facts, saveError, store)
      },
    }
  }

  #facts(isNameInUse: boolean): LeaveFacts {
    const { isSaved, isAttached, link } = this.#store
    const peers = this.#peers()
    const hasUnconfirmedWrite = this.#unconfirmedKeys(peers).length > 0
    const isHeld = this.#handover === undefined || this.#handover.isHeld || this.#handover.wasHeld
    return {
      isSaved,
      isNameInUse: isNameInUse && isAttached,
      isUnjoined: this.#expected.isUnjoined && isAttached,
      hasUnconfirmedWrite: hasUnconfirmedWrite || (isSaved && link.hasUnsentWrite),
      isWriteAwaited: this.#isWriteAwaited() !== false,
      isHeld: isHeld && this.#lacking(peers).length === 0,
      peers: peers.map(({ member }) => member),
    }
  }

  /** A member that has just exited is still listed, and only a running member can find out that it is dead. */
  async #awaitVerdicts(limit: TimeLimit): Promise<void> {
    const memberlist = this.#memberlist
    const refusing = new Set<string>()
    while (this.#isWriteAwaited() && limit.atMost(POLL_MS) > 0) {
      const staying = this.#handover!.staying().filter((member) => this.#lackingMembers().has(member))
      const next = staying.find((member) => !refusing.has(member))
      if (staying.length === 0 || (next !== undefined && !this.#handover!.mayHaveExited(next))) return
      // A member that accepts connections again, as after the restart of a proxy, can still take the store.
      if (next === undefined) await this.#pause(limit).then(() => this.#handover!.wait())
      else {
        const dial = memberlist.refuses(memberlist.member(next)!.address)
        if (!(await limit.allows(dial)) || !(await dial)) return
        refusing.add(next)
      }
    }
  }

  #lackingMembers(): Set<string> {
    return new Set(this.#lacking(this.#peers()).map(({ member }) => member))
  }

  /** See {@link LeaveFacts.isWriteAwaited}. Returns `undefined` while the port of a dead member is being tried. */
  #isWriteAwaited(): boolean | undefined {
    if (this.#store.isSaved || this.#store.closing.aborted) return false
    const lacking = this.#lackingMembers()
    const failures = this.#expected.missing().filter(({ member }) => lacking.has(member))
    const haveExited = failures.length === lacking.size && this.#expected.haveExited(failures)
    return haveExited === undefined ? undefined : !haveExited
  }

  /** Returns the members that stay, or may still be running. */
  #peers(): Peer[] {
    const handover = this.#handover
    if (handover === undefined) return []
    const staying = handover
      .staying()
      .filter((name) => !handover.isConnectable(name) || !this.#expected.isReplaced(name))
    return [
      ...staying.map((member) => ({ member, isHearsay: handover.runsHearsay(member) })),
      ...this.#expected.missing(),
    ]
  }

  /** Returns those of `peers` for which an unconfirmed write is meant. */
  #lacking(peers: readonly Peer[]): readonly Peer[] {
    const { link } = this.#store
    const keys = this.#unconfirmedKeys(peers)
    if (keys.some((key) => !link.isOnlyForHearsay(link.codecIdOf(key)))) return peers
    return keys.length > 0 ? peers.filter(({ isHearsay }) => isHearsay) : []
  }

  /**
   * Returns the keys of the writes that none of `peers` is known to have, and that `whenPropagated` has not confirmed.
   */
  #unconfirmedKeys(peers: readonly Peer[]): string[] {
    const { link } = this.#store
    const holders = peers.map((peer) => ({ ...peer, count: link.log.countOf(peer.member) }))
    holders.sort((a, b) => b.count - a.count)
    const isHeld = (key: string, write: number): boolean =>
      holders.some(
        ({ member, isHearsay, count }) =>
          count >= write &&
          !this.#handover!.hasRejected(member, key) &&
          (isHearsay || !link.isOnlyForHearsay(link.codecIdOf(key))),
      )
    return link.log.unconfirmed().flatMap(([key, write]) => (link.isOwnData(key) && !isHeld(key, write) ? [key] : []))
  }

  #pause({ timers, signal }: TimeLimit): Promise<void> {
    return pause(timers, POLL_MS, signal)
  }
}
