/** The steps of a replicated store in its member's leave: hands the store over, and reports what has become of it. */
import type { Memberlist } from '@hearsay/membership'
import { pause, type TimeLimit } from '@hearsay/runtime/internal'
import type { KvStore } from '../store/kv-store.ts'
import type { Peer } from '../sync/departures.ts'
import type { ExpectedMembers } from './expected-members.ts'
import { Handover } from './handover.ts'
import { type LeaveFacts, reportLeave } from './leave-outcome.ts'
import type { WriteSafety } from './write-safety.ts'

/** How long a leave that would otherwise reject waits for a listed member that has not taken the store. */
const LAST_CHANCE_MS = 10_000
const POLL_MS = 10

/** @internal Kept out of the declarations, because this package does not depend on membership. */
export class StoreLeave {
  readonly #store: KvStore
  readonly #memberlist: Memberlist
  readonly #expected: ExpectedMembers
  readonly #safety: WriteSafety
  // Invariant: the steps run in the order of these methods, but a close may skip those before `close`.
  #limit!: TimeLimit
  #isNameInUse = false
  #handover: Handover | undefined
  #facts: LeaveFacts | undefined

  constructor(store: KvStore, memberlist: Memberlist, expected: ExpectedMembers, safety: WriteSafety) {
    this.#store = store
    this.#memberlist = memberlist
    this.#expected = expected
    this.#safety = safety
  }

  seedRetry(): 'never' | 'if-lost' | 'if-lost-or-unjoined' {
    const { isAttached, link, closing } = this.#store
    if (!isAttached || closing.aborted || link.data().next().done) return 'never'
    return this.#expected.isUnjoinedJob && link.writes.keysAfter(0).length > 0 ? 'if-lost-or-unjoined' : 'if-lost'
  }

  async startHandover(limit: TimeLimit, isNameInUse: boolean): Promise<void> {
    const store = this.#store
    this.#limit = limit
    this.#isNameInUse = isNameInUse
    // Peers reject a member whose name is in use, so there is nobody to hand the store to.
    if (isNameInUse || store.closing.aborted || !store.link.peers) return
    // The grace period of restored hints ends with this member. One that has no peer's values to compare them with keeps them.
    if (!this.#expected.isUnjoinedJob) store.useRestoredHints()
    this.#handover = new Handover(store, this.#memberlist, limit)
    await this.#handover.wait()
  }

  async awaitHandover(): Promise<void> {
    await this.#handover?.wait()
    await this.#tryLastChances()
  }

  async finishHandover(): Promise<void> {
    const handover = this.#handover
    const limit = this.#limit
    await handover?.finish()
    while (this.#store.isAttached && !this.#safety.unconfirmed(handover).isFinal && limit.atMost(POLL_MS) > 0)
      await pause(limit.timers, POLL_MS, limit.signal)
    this.#facts ??= this.#gatherFacts(!handover || handover.isHeld || handover.wasHeld)
  }

  close(): void {
    // The caller has chosen to stop without a handover, so only a loss of writes is reported.
    this.#facts ??= this.#gatherFacts(true)
    this.#store.close()
  }

  async closeFiles(): Promise<void> {
    const saveError = await this.#store.files?.close()
    reportLeave(this.#facts!, saveError, this.#store)
  }

  /**
   * Keeps trying while a write is unconfirmed. A member that has refused may accept again, as after the restart of a
   * proxy. One that is leaving too may still save the write.
   */
  async #tryLastChances(): Promise<void> {
    const handover = this.#handover
    if (handover === undefined || this.#store.isSaved) return
    const limit = this.#limit.part(LAST_CHANCE_MS)
    const mayConfirm = ({ member, hasLeft }: Peer): boolean =>
      hasLeft
        ? !handover.hasAnswered(member) &&
          !handover.hasFailed(member) &&
          this.#store.link.peers!.connectionId(member) !== undefined
        : handover.mayRecover(member)
    while (limit.atMost(POLL_MS) > 0 && !this.#store.closing.aborted) {
      const chances = this.#expected.listed().filter(mayConfirm)
      if (chances.length === 0 || this.#safety.unconfirmed(handover).keys.length === 0) return
      for (const { member, hasLeft } of chances) if (hasLeft) handover.askLeaving(member)
      await pause(limit.timers, POLL_MS, limit.signal)
      if (chances.some(({ hasLeft }) => !hasLeft)) await handover.wait()
    }
  }

  #gatherFacts(isHeld: boolean): LeaveFacts {
    const { isSaved, isAttached, link } = this.#store
    const { writes } = link
    // Peers have rejected such a member, whatever it has learned of them.
    const isNameInUse = this.#isNameInUse && isAttached
    const unconfirmedKeys = isNameInUse
      ? writes.keysAfter(0)
      : isAttached || isSaved
        ? this.#safety.unconfirmed(this.#handover).keys
        : []
    return {
      isSaved,
      isNameInUse,
      isUnjoinedJob: this.#expected.isUnjoinedJob,
      unconfirmedKeys,
      unmergedKeys: unconfirmedKeys.length > 0 ? writes.unmergedKeys() : [],
      ineffectiveKeys: isAttached ? writes.ineffectiveKeys() : [],
      hasLocalWrite: writes.hasLocalWrite,
      isHeld,
      peers: this.#safety.peers(this.#handover),
    }
  }
}
