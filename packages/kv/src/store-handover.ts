/**
 * Keeps a leaving member until its store is safe: large transfers have finished, and another member is known to have
 * the data. It waits for as long as there is progress.
 */
import type { ProblemLogger } from '@hearsay/runtime'
import { pause, type TimeLimit } from '@hearsay/runtime/internal'
import type { KvStore } from './kv-store.ts'

/** Time without progress after which the handover is abandoned. */
const STALL_MS = 10_000
/** Minimum time for a comparison of stores, even if the flush before it has already waited without progress. */
const MIN_COMPARISON_MS = 1000
/** How many times the size of the store may be sent before further messages no longer count as progress. */
const MAX_STATE_COPIES = 4
const POLL_MS = 10
/** Interval between requests for a comparison of stores. */
const COMPARE_EVERY_MS = 250
/** Maximum number of peers in one log line. */
const MAX_LOGGED_PEERS = 10

/** A push/pull with a large state. Matches the type in `@hearsay/membership`, on which this package does not depend. */
interface Transfer {
  readonly peer: string
  readonly startedAtMs: number
  readonly isSending: boolean
  readonly isStalled: boolean
}

/** The parts of a memberlist that the handover reads. */
interface HandoverMembers {
  stateTransfers(): readonly Transfer[]
  member(name: string): { readonly status: string } | undefined
}

export class StoreHandover {
  readonly #store: KvStore
  readonly #members: HandoverMembers
  readonly #limit: TimeLimit
  readonly #startedAtMs: number
  /** The members that may lack the store, or `undefined` if nothing can be lost because a member has it. */
  #lacking: readonly string[] | undefined
  /** The peers of the transfers that were abandoned. */
  readonly #abandoned = new Set<string>()
  #bulkBytes: number

  /** Create it when the leave begins. `limit` holds the timeouts that the user has set. */
  constructor(store: KvStore, members: HandoverMembers, limit: TimeLimit) {
    this.#store = store
    this.#members = members
    this.#limit = limit
    this.#startedAtMs = limit.timers.now()
    this.#lacking = store.replicator?.membersLackingStore()
    this.#bulkBytes = store.replicator?.bulkBytes ?? 0
  }

  /** Waits, before the leave is announced, until transfers have finished and another member has the store. */
  async finish(): Promise<void> {
    const { timers } = this.#limit
    const { replicator, stateBytes } = this.#store
    if (replicator === undefined) return
    if (!(await this.#store.flushed(AbortSignal.abort()))) replicator.forgetHolders()
    const isEmpty = this.#store.keys().length === 0
    const startedAtMs = timers.now()
    let dueAtMs = Math.max(this.#startedAtMs + STALL_MS, startedAtMs + MIN_COMPARISON_MS)
    // The first comparison waits too, because a joiner may be about to request the state, which would travel twice.
    let comparedAtMs = startedAtMs
    // Keys that keep changing are sent again and again, which is no progress.
    const maxBulkBytes = replicator.bulkBytes + MAX_STATE_COPIES * stateBytes
    await this.#while(() => {
      const now = timers.now()
      const isTransferring = this.#isTransferring(startedAtMs)
      const bulkBytes = Math.min(replicator.bulkBytes, maxBulkBytes)
      const isSending = bulkBytes > this.#bulkBytes
      this.#bulkBytes = bulkBytes
      this.#updateLacking(isEmpty ? undefined : replicator.membersLackingStore())
      if (isTransferring || isSending) dueAtMs = now + STALL_MS
      // A comparison during a transfer would send the same data again.
      if (isTransferring || isSending) comparedAtMs = now
      if (isTransferring) return true
      if (!this.#lacking?.some((name) => !this.#isDead(name)) || now >= dueAtMs) return false
      if (now - comparedAtMs < COMPARE_EVERY_MS) return true
      comparedAtMs = now
      replicator.compareNow()
      return true
    })
  }

  /** Waits for the transfer to a member that began to join during the leave, unless another member has the store. */
  finishTransfers(): Promise<void> {
    const startedAtMs = this.#limit.timers.now()
    return this.#while(() => this.#lacking !== undefined && this.#isTransferring(startedAtMs))
  }

  /** Warns if closing now may lose data. */
  report(logger: Pick<ProblemLogger, 'warn'>): void {
    if (this.#lacking === undefined || this.#store.closing.aborted) return
    const sending = this.#members.stateTransfers().flatMap(({ peer, isSending }) => (isSending ? [peer] : []))
    const peers = this.#lacking.length > 0 ? this.#lacking : [...new Set([...this.#abandoned, ...sending])]
    if (peers.length === 0) return
    logger.warn(
      'this member is leaving before its store has been transferred, so keys that only it has are lost; allow leave() more time, check the link, or use dataDir',
      {
        peers: peers.slice(0, MAX_LOGGED_PEERS).join(', '),
        keys: this.#store.keys().length,
        code: 'HEARSAY_STORE_NOT_TRANSFERRED',
      },
    )
  }

  /** Ignores transfers that began long after `sinceMs`, so that a steady stream of them cannot prolong the wait. */
  #isTransferring(sinceMs: number): boolean {
    const transfers = this.#members.stateTransfers().filter(({ startedAtMs }) => startedAtMs < sinceMs + STALL_MS)
    for (const { peer, isSending, isStalled } of transfers) if (isSending && isStalled) this.#abandoned.add(peer)
    return transfers.some(({ isStalled }) => !isStalled)
  }

  /**
   * `lacking` is `undefined` if a member has the store. One that dies before it has received the store stays listed.
   */
  #updateLacking(lacking: readonly string[] | undefined): void {
    const dead = this.#lacking?.filter((name) => this.#isDead(name)) ?? []
    this.#lacking = lacking && [...new Set([...lacking, ...dead])]
  }

  #isDead(name: string): boolean {
    return this.#members.member(name)?.status === 'dead'
  }

  async #while(isPending: () => boolean): Promise<void> {
    const { timers, signal } = this.#limit
    // mutant: hand-over-store
    while (!this.#store.closing.aborted && isPending() && this.#limit.atMost(POLL_MS) > 0)
      await pause(timers, this.#limit.atMost(POLL_MS), signal)
  }
}
