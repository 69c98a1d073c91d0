/**
 * Keeps a leaving member until its store is safe: transfers have finished, and its peers are known to have the data.
 * One holder is not enough, because it may be leaving too. It waits for as long as there is progress.
 */
import type { ProblemLogger } from '@hearsay/runtime'
import { pause, type TimeLimit } from '@hearsay/runtime/internal'
import type { FailedMembers } from './failed-members.ts'
import type { KvStore } from './kv-store.ts'

/** Time without progress after which the handover is abandoned. */
const STALL_MS = 10_000
/** Time after which a silent transfer or a failed connection is not awaited, if another member has the store. */
const QUIET_MS = 2000
/** Minimum time for a comparison of stores, even if the flush before it has already waited without progress. */
const MIN_COMPARISON_MS = 1000
/** How many times the size of the store may be sent before further messages no longer count as progress. */
const MAX_STATE_COPIES = 4
const POLL_MS = 10
/** Interval between requests to compare stores. */
const COMPARE_EVERY_MS = 250
/** Maximum number of peers in one log line. */
const MAX_LOGGED_PEERS = 10

/** A push/pull with a large state. Matches the type in `@hearsay/membership`, on which this package does not depend. */
interface Transfer {
  readonly peer: string
  readonly startedAtMs: number
  readonly isSending: boolean
  readonly progressAtMs: number
  readonly isStalled: boolean
}

/** The parts of a memberlist that the handover reads. */
interface HandoverMembers {
  stateTransfers(): readonly Transfer[]
  member(name: string): { readonly status: string; readonly address: string } | undefined
}

export class StoreHandover {
  readonly #store: KvStore
  readonly #members: HandoverMembers
  readonly #failed: FailedMembers
  readonly #limit: TimeLimit
  readonly #startedAtMs: number
  /** The peers of the transfers that were abandoned. */
  readonly #abandoned = new Set<string>()
  #bulkBytes: number
  /** The time until which data counts as still flowing to a peer. */
  #flowsUntilMs = Number.NEGATIVE_INFINITY

  /** Create it when the leave begins. `limit` holds the timeouts that the user has set. */
  constructor(store: KvStore, members: HandoverMembers, failed: FailedMembers, limit: TimeLimit) {
    this.#store = store
    this.#members = members
    this.#failed = failed
    this.#limit = limit
    this.#startedAtMs = limit.timers.now()
    store.replicator?.beginHandover()
    this.#bulkBytes = store.replicator?.bulkBytes ?? 0
  }

  /** Waits, before the leave is announced, until transfers have finished and the peers have the store. */
  finish(): Promise<void> {
    return this.#handOver(false)
  }

  /**
   * Rejects further writes and delivers the last ones. Checks again, because members may have joined meanwhile, and the
   * holders may have left.
   */
  finishAfterAnnouncement(): Promise<void> {
    this.#store.rejectWrites()
    return this.#handOver(true)
  }

  /** Warns unless a live member has confirmed the store, or every other member has left gracefully. */
  report(logger: Pick<ProblemLogger, 'warn'>): void {
    const { replicator, closing } = this.#store
    if (replicator === undefined || closing.aborted) return
    const { isDelivered, holders, gossipOnly, lacking, live } = replicator.copies()
    const keys = this.#store.keys().length
    if (isDelivered && keys === 0) return
    const sending = this.#members.stateTransfers().flatMap(({ peer, isSending }) => (isSending ? [peer] : []))
    const unfinished = [...new Set([...this.#abandoned, ...sending])]
    // Go members cannot confirm anything, so gossip is trusted to have reached them.
    const isGossiped = unfinished.length === 0 && gossipOnly.some((name) => this.#isAlive(name))
    // If a limit has interrupted a transfer, there was no time to find out whether the holders are leaving too.
    const isInterrupted =
      this.#limit.atMost(POLL_MS) === 0 && this.#limit.timers.now() < this.#flowsUntilMs && lacking.length > 0
    if ((holders.length > 0 || isGossiped) && !isInterrupted) return
    const peers = [lacking, unfinished, live, this.#failed.names()].find(({ length }) => length > 0)
    if (peers === undefined) return
    logger.warn(
      'this member is leaving before its store has been transferred, so keys that only it has are lost; allow leave() more time, check the link, or use dataDir',
      { peers: peers.slice(0, MAX_LOGGED_PEERS).join(', '), keys, code: 'HEARSAY_STORE_NOT_TRANSFERRED' },
    )
  }

  async #handOver(isAnnounced: boolean): Promise<void> {
    const { timers } = this.#limit
    const { replicator, stateBytes } = this.#store
    if (replicator === undefined) return
    const isEmpty = this.#store.keys().length === 0
    const startedAtMs = timers.now()
    let dueAtMs = Math.max(isAnnounced ? 0 : this.#startedAtMs + STALL_MS, startedAtMs + MIN_COMPARISON_MS)
    // The first comparison waits too, because a joiner may be about to request the state, which would travel twice.
    let comparedAtMs = startedAtMs
    // Keys that keep changing are sent again and again, which is no progress.
    const maxBulkBytes = replicator.bulkBytes + MAX_STATE_COPIES * stateBytes
    await this.#while(() => {
      const now = timers.now()
      const { isDelivered, holders, lacking, trailing, unreachable } = replicator.copies()
      const hasNothing = isEmpty && isDelivered
      // Until writes are rejected, some may always be in flight.
      const [having, missing] = isAnnounced
        ? [holders, [...lacking, ...trailing]]
        : [[...holders, ...trailing], lacking]
      const isHeld = hasNothing || having.some((name) => this.#isAlive(name))
      const transfers = this.#transfers(startedAtMs)
      const isMoving = transfers.some(({ progressAtMs }) => now - progressAtMs < QUIET_MS)
      const isTransferring = isMoving || (!isHeld && transfers.length > 0)
      const bulkBytes = Math.min(replicator.bulkBytes, maxBulkBytes)
      const isSending = bulkBytes > this.#bulkBytes
      this.#bulkBytes = bulkBytes
      if (isTransferring || isSending) dueAtMs = now + STALL_MS
      // At first, the acknowledged bytes are those of the flush.
      if (isMoving || (isSending && now - startedAtMs >= POLL_MS)) this.#flowsUntilMs = now + QUIET_MS
      // A comparison during a transfer would send the same data again.
      if (isMoving) comparedAtMs = now
      const isResponsive = (name: string): boolean =>
        this.#isAlive(name) && (now - startedAtMs < QUIET_MS || !unreachable.includes(name))
      const awaited = hasNothing ? [] : missing.filter((name) => !isHeld || isResponsive(name))
      // What is still in flight then is most likely a repeated push/pull.
      if (isAnnounced && isHeld && awaited.length === 0) return false
      if (now - comparedAtMs >= COMPARE_EVERY_MS) {
        comparedAtMs = now
        const uploads = new Set(transfers.map(({ peer }) => peer))
        replicator.compareNow(awaited.filter((name) => !uploads.has(this.#members.member(name)?.address ?? '')))
      }
      return isTransferring || (awaited.length > 0 && now < dueAtMs)
    })
  }

  /**
   * Returns the transfers that have not stalled. Ignores those that began long after `sinceMs`, so that a steady stream
   * of them cannot prolong the wait.
   */
  #transfers(sinceMs: number): Transfer[] {
    const transfers = this.#members.stateTransfers().filter(({ startedAtMs }) => startedAtMs < sinceMs + STALL_MS)
    for (const { peer, isSending, isStalled } of transfers) if (isSending && isStalled) this.#abandoned.add(peer)
    return transfers.filter(({ isStalled }) => !isStalled)
  }

  #isAlive(name: string): boolean {
    return this.#members.member(name)?.status === 'alive'
  }

  async #while(isPending: () => boolean): Promise<void> {
    const { timers, signal } = this.#limit
    // mutant: hand-over-store
    while (!this.#store.closing.aborted && isPending() && this.#limit.atMost(POLL_MS) > 0)
      await pause(timers, this.#limit.atMost(POLL_MS), signal)
  }
}
