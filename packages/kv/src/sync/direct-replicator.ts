/**
 * Replication over persistent connections. Composes the links, dissemination and anti-entropy of one store, and
 * dispatches messages from other stores. Members without such connections, such as Go memberlist members, are reached
 * by gossip and push/pull.
 */
import type { Disarm } from '@hearsay/runtime'
import { Driver, droppable } from '@hearsay/runtime/internal'
import {
  AntiEntropy,
  type ComparedStore,
  type ComparisonEffect,
  type ComparisonInput,
  LOG_CODEC,
} from '../anti-entropy/anti-entropy.ts'
import { Repairs } from '../anti-entropy/repairs.ts'
import type { Packable } from '../connections/batches.ts'
import {
  decodeStoreMessage,
  encodeStoreMessage,
  FIRST_SYNC_ID,
  LEAVE_NOTICE,
  type LogBucketsMessage,
  MAX_PAIR_BYTES,
  MAX_QUESTION_BYTES,
  type PairsMessage,
  receiptOffsetAt,
  SAVED_NOTICE,
  type StoreMessage,
  type SyncRequestOrReply,
  type TotalsMessage,
} from '../connections/messages.ts'
import { PeerLinks } from '../connections/peer-links.ts'
import { totalOf } from '../replica/digests.ts'
import type { Counters } from '../telemetry/metrics.ts'
import { Dissemination, type DisseminationOptions } from '../tree/dissemination.ts'
import type { KvBroadcast, KvPeers } from '../types/delegate.ts'
import type { WriteLog } from './write-log.ts'

/** Polling interval while an anti-entropy comparison waits for the state transfer of a join to finish. */
const STATE_POLL_MS = 250

/** Minimum size of a message that counts as part of a bulk transfer. Backlogs and repairs are sent in batches. */
const BULK_MESSAGE_BYTES = 16 * 1024

/** The parts of a store that a {@link DirectReplicator} depends on. */
export interface DirectReplicatorOptions
  extends Omit<DisseminationOptions, 'links' | 'receiptOffset' | 'scheduleAntiEntropy'> {
  readonly peers: KvPeers
  readonly sliceMs: number
  readonly counters: Counters
  readonly store: ComparedStore
  readonly log: WriteLog
  /** Merges pairs received from a member. The callee may keep the bytes. */
  readonly merge: (message: PairsMessage, member: string, onMerged: (refused: readonly number[]) => void) => void
  /** Merges part of a member's deletion log, which is borrowed. */
  readonly mergeLog: (log: Uint8Array) => void
  /** Resolves when everything that was received so far is merged. */
  readonly idle: () => Promise<void>
  readonly onLeaveNotice: (member: string, isSaved: boolean) => void
}

export class DirectReplicator {
  // Invariants: each member of `#behind` has a link, and no repair outlives `close`.
  readonly dissemination: Dissemination
  /** The offset of this process's request ids. */
  readonly receiptOffset: number
  /** The total size of the large messages that members have acknowledged. It grows while a transfer makes progress. */
  bulkBytes = 0
  onSyncMessage: ((member: string, message: SyncRequestOrReply) => void) | undefined
  /** Called when a member that was asked for its deletion log has acknowledged the records that it lacked. */
  onLogSent: ((member: string) => void) | undefined
  isLeaving = false
  readonly links: PeerLinks
  readonly #options: DirectReplicatorOptions
  readonly #comparisons: AntiEntropy
  readonly #comparisonDriver: Driver<ComparisonInput, ComparisonEffect>
  readonly #repairs: Repairs
  /** Members for which changes were dropped, until a comparison finds no difference. */
  readonly #behind = new Set<string>()
  /** The messages that await their acknowledgement, oldest first. */
  readonly #unacknowledged = new Set<{ readonly member: string; readonly sentAtMs: number }>()
  /** The count of the write log when the latest comparison started. */
  #comparedWrites = 0
  #isWorking = false
  #cancelPoll: Disarm | undefined
  #isClosed = false

  constructor(options: DirectReplicatorOptions) {
    this.#options = options
    const { system, store, counters } = options
    const receiptOffset = receiptOffsetAt(system.wallNow())
    this.receiptOffset = receiptOffset
    this.#comparisons = new AntiEntropy(store, system.random)
    this.#comparisonDriver = new Driver<ComparisonInput, ComparisonEffect>(
      {
        handle: (input, now) => this.#comparisons.handle(input, now, system.wallNow()),
        nextDeadline: () => this.#comparisons.nextDeadline(),
      },
      { perform: (effect) => this.#performComparison(effect), afterEffects: () => this.#work() },
      system,
    )
    this.#repairs = new Repairs({
      counters,
      send: (member, payload) => this.send(member, payload),
      onFailed: (member) => this.#comparisonDriver.input({ kind: 'lost', member }),
      onOversized: options.syncKey,
    })
    this.links = new PeerLinks({
      ...options,
      transmit: (member, payload) => this.send(member, payload),
      onConnected: (added) => this.#connected(added),
      onOverflow: (member) => {
        counters.peerChangesForgotten++
        this.#behind.add(member)
        this.#comparisonDriver.input({ kind: 'lost', member })
      },
    })
    this.dissemination = new Dissemination({
      ...options,
      links: this.links,
      receiptOffset,
      scheduleAntiEntropy: () => this.compareSoon(),
    })
  }

  /** Tells the connected members, and those that connect later, not to rely on this member's copy of the store. */
  announceLeave(isSaved: Promise<boolean>): void {
    const members = this.links.connected()
    this.isLeaving = true
    for (const member of members) this.#post(member, LEAVE_NOTICE)
    void isSaved.then((saved) => {
      if (saved) for (const member of members) this.#post(member, SAVED_NOTICE)
    })
  }

  /** Starts anti-entropy soon, because this store has data that no batch carries. */
  compareSoon(): void {
    this.#comparisonDriver.input({ kind: 'learned' })
  }

  /** Fetches the values that this store has rejected, or has expired too early, because of its clock. */
  clockStepped(): void {
    this.#comparisonDriver.input({ kind: 'clock-stepped' })
  }

  /** Must be called after a rejection was added to the store's `unapplied` pairs. */
  valueRejected(): void {
    this.#comparisonDriver.input({ kind: 'rejected' })
  }

  /** Whether a member is expected to get every change over connections, from this member or through relays. */
  isReplicatedDirectly(member: string): boolean {
    return !this.dissemination.needsFullStates && this.isConnectable(member)
  }

  /** Whether a connection to a member's store works, or has not failed yet and is likely to work. */
  isConnectable(member: string): boolean {
    const links = this.links
    return links.overlay.has(member) && (links.find(member)?.isUsable ?? !links.hasGossipOnlyMember)
  }

  /** Sends a pair, and resolves with whether the member has accepted it. Rejects if no receipt arrives. */
  confirm(member: string, { key, payload }: Packable): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.dissemination.needsFullStates ||= payload.length > MAX_PAIR_BYTES
      if (payload.length > MAX_PAIR_BYTES) return resolve(false)
      const onSettled = (isAccepted: boolean | undefined): void =>
        isAccepted === undefined ? reject(new Error(`${member} has sent no receipt`)) : resolve(isAccepted)
      this.dissemination.requestConfirmation({ member, key, payload, onSettled })
    })
  }

  /** Sends a message outside the send window, and resolves when it is acknowledged. */
  async send(member: string, payload: Uint8Array): Promise<void> {
    const { counters, peers, system } = this.#options
    if (this.#isClosed) throw new Error('the store was closed')
    counters.peerMessagesSent++
    counters.peerMessagesSentBytes += payload.length
    const message = { member, sentAtMs: system.now() }
    this.#unacknowledged.add(message)
    try {
      await peers.send(member, payload)
    } finally {
      this.#unacknowledged.delete(message)
    }
    this.progressed(payload.length)
  }

  /** Whether a member is connected, and has acknowledged every message that is at least `ageMs` old. */
  isAcknowledging(member: string, ageMs: number): boolean {
    const untilMs = this.#options.system.now() - ageMs
    const isLate = this.#unacknowledged.values().some((each) => each.member === member && each.sentAtMs <= untilMs)
    return !isLate && this.connectionId(member) !== undefined
  }

  /** Like {@link send}, but after the local changes so far, so that a comparison does not find them missing. */
  async sendAfterChanges(member: string, payload: Uint8Array): Promise<void> {
    await this.dissemination.drain(member)
    return this.send(member, payload)
  }

  progressed(sizeBytes: number): void {
    if (sizeBytes >= BULK_MESSAGE_BYTES) this.bulkBytes += sizeBytes
  }

  /** Whether the host identifies its connections. */
  get hasConnectionIds(): boolean {
    return this.#options.peers.connectionId !== undefined
  }

  /** Identifies the open connection to a member, if there is one. */
  connectionId(member: string): number | undefined {
    return this.#options.peers.connectionId?.(member)
  }

  /** Handles a message from a member. `payload` is borrowed. */
  received(payload: Uint8Array, member: string): void {
    const { counters } = this.#options
    counters.peerMessagesReceived++
    counters.peerMessagesReceivedBytes += payload.length
    let message: StoreMessage | undefined
    try {
      message = decodeStoreMessage(payload)
    } catch {
      counters.peerMessagesInvalid++
      return
    }
    if (message === undefined) counters.peerMessagesInvalid++
    else if (message.kind === 'pairs') this.#takePairs({ ...message, pairs: new Uint8Array(message.pairs) }, member)
    else if (message.kind === 'leaving') this.#options.onLeaveNotice(member, message.isSaved)
    else if ('receipt' in message) {
      this.links.receiptArrived(member, message)
      if (message.receipt >= FIRST_SYNC_ID) this.onSyncMessage?.(member, message)
    } else if ('id' in message) this.onSyncMessage?.(member, message)
    else if (message.kind === 'log-records') this.#options.mergeLog(message.records)
    else if (message.kind === 'log-buckets') this.#sendLog(member, message).catch(() => {})
    else {
      if (message.kind === 'totals') this.#compareLogs(member, message)
      this.#comparisonDriver.input({ kind: 'message', member, message })
    }
  }

  /**
   * Sends tombstones to a member that sent deleted data. If the sender is unknown and all members have direct
   * connections, this is left to anti-entropy, so that a returning member does not make the whole cluster gossip every
   * deletion that it missed.
   */
  correct(member: string | undefined, codecId: string, item: KvBroadcast): void {
    if (member !== undefined && this.isReplicatedDirectly(member)) {
      if (this.#options.maySend(codecId)) this.confirm(member, item).catch(() => {})
    } else if (member !== undefined || this.links.hasGossipOnlyMember) this.#options.gossip(item)
  }

  /**
   * Waits until the local changes so far are no longer queued or in flight, or the signal aborts. Resolves to true if
   * all were sent.
   */
  async flushed(signal?: AbortSignal): Promise<boolean> {
    return (await this.dissemination.sent(signal)) && this.#behind.size === 0
  }

  /** Number of keys on which this store cannot converge with a peer. */
  get disagreementCount(): number {
    return this.#comparisons.disagreementCount
  }

  close(): void {
    this.#isClosed = true
    this.#cancelPoll?.()
    this.links.close()
    this.dissemination.close()
    this.#comparisonDriver.stop()
    this.#repairs.retain([])
  }

  #compareLogs(member: string, { totals }: TotalsMessage): void {
    const { store, idle } = this.#options
    const total = totals.get(LOG_CODEC)
    if (total === undefined) return
    // Wait for pending merges, because a partly merged log would differ and be sent again.
    void idle().then(() => {
      const sums = store.log.sums()
      if (totalOf(sums) !== total)
        this.#post(member, encodeStoreMessage({ kind: 'log-buckets', isAnswer: false, sums }))
    })
  }

  /**
   * Sends the log records that a member may lack, one message per event loop turn, and then asks for those that this
   * member may lack. The next comparison makes up for a lost message.
   */
  async #sendLog(member: string, { sums, isAnswer }: LogBucketsMessage): Promise<void> {
    const { store, system, idle } = this.#options
    const sent: Promise<void>[] = []
    await idle()
    // One byte is reserved for the message kind.
    for (const records of store.log.encodeUnlike(sums, MAX_QUESTION_BYTES - 1)) {
      sent.push(droppable(this.send(member, encodeStoreMessage({ kind: 'log-records', records }))))
      await new Promise<void>((resolve) => system.afterIo(resolve))
    }
    if (isAnswer) await Promise.all(sent).then(() => this.onLogSent?.(member))
    else this.#post(member, encodeStoreMessage({ kind: 'log-buckets', isAnswer: true, sums: store.log.sums() }))
  }

  #greetedBy(member: string): void {
    this.links.greetedBy(member)
    this.#comparisonDriver.input({ kind: 'greeted', member })
  }

  #connected(added: string | undefined): void {
    for (const member of this.#behind) if (!this.links.find(member)) this.#behind.delete(member)
    const names = this.links.connected()
    this.#repairs.retain(names)
    this.#comparisonDriver.input({ kind: 'members', names })
    if (added === undefined) return
    if (this.isLeaving) this.#post(added, LEAVE_NOTICE)
    this.dissemination.connected(added)
  }

  /**
   * Forwards the pairs first, so that merging them here does not delay other members. The receipt is sent when both are
   * done.
   */
  #takePairs(message: PairsMessage, member: string): void {
    const { pairs, range, receipt } = message
    if (pairs.length === 0 && range !== undefined) this.#greetedBy(member)
    const afterMerge: (() => void)[] = []
    let refused: readonly number[] | undefined
    const whenMerged = (run: () => void): void => void (refused ? run() : afterMerge.push(run))
    const answer = (kind: 'receipt' | 'relayed'): void =>
      whenMerged(() => {
        if (receipt > 0) this.#post(member, encodeStoreMessage({ kind, receipt, refused: refused! }))
      })
    if (!this.dissemination.relay(message, member, whenMerged, () => answer('relayed'))) answer('receipt')
    this.#options.merge(message, member, (positions) => {
      refused = positions
      for (const run of afterMerge) run()
    })
  }

  /** Sends a message whose loss a later one makes up for. */
  #post(member: string, payload: Uint8Array): void {
    this.send(member, payload).catch(() => {})
  }

  #performComparison(effect: ComparisonEffect): void {
    const { counters, log } = this.#options
    switch (effect.kind) {
      case 'send':
        return void this.send(effect.member, effect.payload).catch(() =>
          this.#comparisonDriver.input({ kind: 'send-failed', member: effect.member }),
        )
      case 'compared':
        counters.comparisons++
        counters.comparedDifferences += effect.differences
        if (effect.differences === 0) this.#behind.delete(effect.member)
        else if (this.#behind.has(effect.member)) this.#comparisonDriver.input({ kind: 'lost', member: effect.member })
        return
      case 'started':
        this.#comparedWrites = log.count
        return
      case 'repair':
        return this.#repairs.add(effect.member, effect.entries)
      case 'agreed':
        return log.delivered(effect.member, 0, this.#comparedWrites)
    }
  }

  /** Runs pending anti-entropy work in slices, after all received input has been merged. */
  #work(): void {
    if (this.#isWorking || !this.#comparisons.isWorking) return
    this.#isWorking = true
    this.#sliceWhenMerged()
  }

  #sliceWhenMerged(): void {
    const { host, system, idle } = this.#options
    // During a join, a comparison would find the incoming state missing and transfer it a second time over the same
    // link.
    if (host.isReceivingState?.()) this.#cancelPoll = system.arm(STATE_POLL_MS, () => this.#sliceWhenMerged())
    else void idle().then(() => this.#slice())
  }

  #slice(): void {
    if (this.#isClosed) return
    const { system, sliceMs } = this.#options
    const until = system.now() + sliceMs
    do this.#comparisonDriver.input({ kind: 'work' })
    while (this.#comparisons.isWorking && system.now() < until)
    if (this.#comparisons.isWorking) return system.afterIo(() => this.#slice())
    this.#isWorking = false
  }
}
