/**
 * Replication over persistent connections. Composes the links, dissemination and anti-entropy of one store, and
 * dispatches messages from other stores. Members without such connections, such as Go memberlist members, are reached
 * by gossip and push/pull.
 */
import type { Disarm } from '@hearsay/runtime'
import { Driver, whenAborted } from '@hearsay/runtime/internal'
import type { KvBroadcast, KvHost, KvPeers } from '../contract/delegate.ts'
import type { KvSystem } from '../contract/system.ts'
import type { Counters } from '../telemetry/metrics.ts'
import {
  AntiEntropy,
  type ComparedStore,
  type ComparisonEffect,
  type ComparisonInput,
  type Passes,
} from './anti-entropy.ts'
import { Departures } from './departures.ts'
import { Dissemination, type OnSettled } from './dissemination.ts'
import { answerLogBuckets, answerLogTotal, LOG_CODEC } from './log-sync.ts'
import {
  type BucketsMessage,
  CANNOT_COMPARE,
  decodeStoreMessage,
  encodeStoreMessage,
  type LogBucketsMessage,
  MAX_PAIR_BYTES,
  type PairsMessage,
  receiptOffsetAt,
  type StoreMessage,
  type TotalsMessage,
} from './messages.ts'
import { PeerLinks } from './peer-links.ts'
import { Repairs } from './repairs.ts'
import { ValueComparisons, type ValueComparisonsOptions } from './value-comparisons.ts'
import type { Wanted } from './wanted.ts'

/** Polling interval while an anti-entropy comparison waits for the state transfer of a join to finish. */
const STATE_POLL_MS = 250

/** Minimum size of a message that counts as part of a bulk transfer. Backlogs and repairs are sent in batches. */
const BULK_MESSAGE_BYTES = 16 * 1024

const LEAVE_NOTICE = encodeStoreMessage({ kind: 'leaving' })

/** An encoded key-value pair that members are asked to merge and acknowledge. */
export interface PairToConfirm {
  readonly key: string
  readonly codecId: string
  readonly payload: Uint8Array
}

/** The parts of a store that a {@link DirectReplicator} depends on. */
export interface DirectReplicatorOptions {
  readonly host: KvHost
  readonly peers: KvPeers
  readonly system: KvSystem
  readonly sliceMs: number
  readonly counters: Counters
  readonly store: ComparedStore
  readonly confirmableValue: ValueComparisonsOptions['confirmableValue']
  readonly maySend: (codecId: string) => boolean
  /** Merges pairs received from a member. The callee may keep the bytes. */
  readonly merge: (message: PairsMessage, member: string, onMerged: (refused: readonly number[]) => void) => void
  /** Merges part of a member's deletion log, which is borrowed. */
  readonly mergeLog: (log: Uint8Array) => void
  /** Resolves when everything that was received so far is merged. */
  readonly idle: () => Promise<void>
  /** Queues a change for gossip. */
  readonly gossip: (change: KvBroadcast) => void
  readonly isGossipSaturated: () => boolean
  /** Called when a member has received the whole store. */
  readonly onHolder?: (member: string) => void
  /** Called when a member may have missed a batch. */
  readonly onMissed?: (member: string) => void
}

/**
 * - `acknowledged`, `refused`: a message to the member has arrived, or could not be sent.
 * - `replied`: it has answered a comparison.
 * - `value-missed`, `repair-failed`: a repair has left out a value, or was abandoned.
 * - `value-oversized`: the member lacks a value that only a full state can carry.
 * - `log-started`, `log-ended`: a transfer of the deletion log to it.
 * - `deletion-rejected`: it has rejected the deletion of data that it still has.
 */
export type HandoverEvent =
  | 'acknowledged'
  | 'refused'
  | 'replied'
  | 'value-missed'
  | 'value-oversized'
  | 'repair-failed'
  | 'log-started'
  | 'log-ended'
  | 'deletion-rejected'

/** Receives what the replicator learns during a leave. `handover/confirmations.ts` implements it. */
export interface HandoverObserver extends Passes {
  observe(member: string, event: HandoverEvent): void
  /** The set of connected members has changed. */
  connected(members: readonly string[]): void
  /** A pass that began after `editCount` local edits has ended. Returns whether it has left nothing out. */
  passEnded(member: string, editCount: number): boolean
  /** `state` is borrowed. */
  pushPullAnswered(member: string, state: Uint8Array): void
  /** A backlog of local changes may have drained. */
  progressed(): void
}

export class DirectReplicator {
  // Invariants: `dissemination.isFlushing` is true exactly while `#whenSent` has a caller. Each member of `#behind` has
  // a link, and no repair outlives `close`.
  readonly dissemination: Dissemination
  readonly departures: Departures
  readonly system: KvSystem
  /** The total size of the large messages that members have acknowledged. It grows while a backlog or repair drains. */
  bulkBytes = 0
  readonly links: PeerLinks
  readonly #options: DirectReplicatorOptions
  readonly #comparisons: AntiEntropy
  readonly #comparisonDriver: Driver<ComparisonInput, ComparisonEffect>
  readonly #repairs: Repairs
  readonly #values: ValueComparisons
  /** Members for which changes were dropped, until a comparison finds no difference. */
  readonly #behind = new Set<string>()
  /** The members that are known to have received the whole store, with their incarnation at that time. */
  readonly #holders = new Map<string, number | undefined>()
  /** For each member, the number of local edits at the start of its oldest unfinished comparison. */
  readonly #comparedEdits = new Map<string, number>()
  #handover: HandoverObserver | undefined
  readonly #whenSent = new Set<() => void>()
  #isWorking = false
  #cancelPoll: Disarm | undefined
  #isClosed = false

  constructor(options: DirectReplicatorOptions) {
    this.#options = options
    const { system, store, counters } = options
    this.system = system
    this.departures = new Departures(options.host, system)
    const receiptOffset = receiptOffsetAt(system.wallNow())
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
      system,
      counters,
      receiptOffset,
      post: (member, payload, onEnd) => this.#post(member, payload, onEnd),
      onComplete: (member) => this.#storeCompared(member),
      onMissed: (member) => this.#handover?.observe(member, 'value-missed'),
      onFailed: (member) => {
        this.#handover?.observe(member, 'repair-failed')
        this.#comparisonDriver.input({ kind: 'repair-failed', member })
      },
      onLateFailure: (member) => this.#comparisonDriver.input({ kind: 'send-failed', member }),
      onOversized: (member) => {
        this.dissemination.hasOversizedValue = true
        this.#handover?.observe(member, 'value-oversized')
      },
    })
    this.#values = new ValueComparisons({
      ...options,
      firstId: receiptOffset,
      connectionId: (member) => this.connectionId(member),
      post: (member, payload, onEnd) => this.#post(member, payload, onEnd),
      confirm: (member, { key, type }, payload, onSettled) =>
        this.requestConfirmation([member], { key, codecId: type.codecId, payload }, onSettled),
    })
    this.links = new PeerLinks({
      ...options,
      transmit: (member, payload) => this.#transmit(member, payload),
      onConnected: (added) => this.#connected(added),
      onOverflow: (member) => {
        counters.peerChangesForgotten++
        this.#behind.add(member)
        this.#holders.delete(member)
        this.#comparisonDriver.input({ kind: 'lost', member })
      },
    })
    this.dissemination = new Dissemination({
      ...options,
      links: this.links,
      receiptOffset,
      scheduleAntiEntropy: () => this.#comparisonDriver.input({ kind: 'learned' }),
      onProgress: () => {
        this.#checkSent()
        this.#handover?.progressed()
      },
      onMissed: (member) => {
        this.#holders.delete(member)
        options.onMissed?.(member)
      },
    })
  }

  /** Called when the result of `KvPeers.names` has changed. */
  membersChanged(isJoin: boolean): void {
    this.links.membersChanged()
    if (isJoin || this.#holders.size + this.#comparedEdits.size === 0) return
    const names = new Set(this.#options.peers.names())
    for (const table of [this.#holders, this.#comparedEdits])
      for (const member of table.keys()) if (!names.has(member)) table.delete(member)
  }

  /** Called with a member's answer to a push/pull. `state` is borrowed. */
  pushPullAnswered(member: string, state: Uint8Array): void {
    this.#handover?.pushPullAnswered(member, state)
    this.#holdsStore(member)
  }

  /** Records that a member has received the whole store, which does not prove that it has accepted it. */
  #holdsStore(member: string): void {
    this.#holders.set(member, this.#options.host.incarnationOf?.(member))
    this.dissemination.markDelivered()
    this.#options.onHolder?.(member)
  }

  /** Returns the other members that are alive or suspect. */
  memberNames(): readonly string[] {
    return this.#options.host.memberNames?.() ?? this.links.overlay.members
  }

  /** Returns the members that have received the whole store, although they may have restarted since. */
  holders(): Iterable<string> {
    return this.#holders.keys()
  }

  /** Whether the current process of a member has received the whole store, and has missed no change since. */
  hadStore(member: string): boolean {
    // A new incarnation may be a new process.
    return this.#holders.has(member) && this.#holders.get(member) === this.#options.host.incarnationOf?.(member)
  }

  /** Records the result of a comparison of the whole store. Nothing else confirms a handover. */
  #storeCompared(member: string): void {
    const editCount = this.#comparedEdits.get(member) ?? -1
    this.#comparedEdits.delete(member)
    if (this.#handover?.passEnded(member, editCount) ?? true) this.#holdsStore(member)
  }

  /** Sends the leave notice. It precedes every later confirmation, so two leaving members never rely on each other. */
  beginHandover(observer: HandoverObserver): void {
    this.#handover = observer
    for (const member of this.links.connected()) this.#post(member, LEAVE_NOTICE)
    // A comparison from before the leave may have skipped differences, so its repairs cannot confirm the handover.
    this.#repairs.requireReceipts()
    this.#comparisonDriver.input({ kind: 'passes', passes: observer })
  }

  get isHandingOver(): boolean {
    return this.#handover !== undefined
  }

  /** Starts a comparison with each of these members at once. Call it after {@link beginHandover}. */
  compareNow(members: readonly string[]): void {
    for (const member of members) this.#repairs.expire(member)
    // A comparison during a repair would find the same differences again.
    this.#comparisonDriver.input({ kind: 'urgent', members: members.filter((name) => !this.#repairs.has(name)) })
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
    const links = this.links
    if (this.dissemination.hasOversizedValue || !links.overlay.has(member)) return false
    return links.find(member)?.isUsable ?? !links.hasGossipOnlyMember
  }

  /**
   * Requests confirmation from members that they have merged a pair. One that is too large is left to push/pulls.
   * Returns false if the pair cannot be sent.
   */
  requestConfirmation(members: readonly string[], pair: PairToConfirm, onSettled: OnSettled): boolean {
    if (!this.#options.maySend(pair.codecId)) return false
    const isOversized = pair.payload.length > MAX_PAIR_BYTES
    if (isOversized) this.dissemination.hasOversizedValue = true
    else this.dissemination.requestConfirmation(members, pair, onSettled)
    return !isOversized
  }

  /** Like {@link requestConfirmation}, but sends each member only the entries of a large value that it may lack. */
  requestComparison(members: readonly string[], wanted: Wanted, onSettled: OnSettled): boolean {
    if (!this.#options.maySend(wanted.type.codecId)) return false
    this.#values.request(members, wanted, onSettled)
    return true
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
    else if (message.kind === 'leaving') this.departures.noticeArrived(member)
    else if (message.kind === 'probe') return
    else if ('receipt' in message) {
      if (message.receipt === CANNOT_COMPARE) this.#values.declined(member)
      this.links.receiptArrived(member, message)
      this.#repairs.receiptArrived(member, message)
      this.#handover?.progressed()
    } else if (message.kind === 'log-records') this.#options.mergeLog(message.records)
    else if (message.kind === 'log-buckets') this.#sendLog(member, message)
    else if (message.kind === 'value-buckets') this.#values.asked(member, message)
    else if (message.kind === 'value-differences') this.#values.answered(member, message)
    else {
      if (message.kind === 'totals' || message.kind === 'buckets') this.#recordTypes(member, message)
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
    if (member !== undefined && this.isReplicatedDirectly(member))
      this.requestConfirmation([member], { key: item.key, codecId, payload: item.payload }, (_, isAccepted) => {
        if (isAccepted === false) this.#handover?.observe(member, 'deletion-rejected')
      })
    else if (member !== undefined || this.links.hasGossipOnlyMember) this.#options.gossip(item)
  }

  /**
   * Waits until the local changes so far are no longer queued or in flight, or the signal aborts. Resolves to true if
   * all were sent.
   */
  async flushed(signal?: AbortSignal): Promise<boolean> {
    const { dissemination } = this
    const count = dissemination.localCount
    if (!dissemination.hasSent(count) && !signal?.aborted && !this.#isClosed)
      await new Promise<void>((resolve) => {
        const end = (): void => {
          this.#whenSent.delete(check)
          dissemination.isFlushing = this.#whenSent.size > 0
          stopListening?.()
          resolve()
        }
        const check = (): void => {
          if (dissemination.hasSent(count) || this.#isClosed) end()
        }
        const stopListening = signal && whenAborted(signal, end)
        this.#whenSent.add(check)
        dissemination.isFlushing = true
      })
    return dissemination.hasSent(count) && this.#behind.size === 0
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
    this.#values.close()
    this.#comparisonDriver.stop()
    this.#repairs.retain([])
    this.#checkSent()
  }

  /** Whether local changes may still be on their way to a member. */
  isSendingTo(member: string): boolean {
    const { dissemination } = this
    const count = dissemination.localCount
    if (!dissemination.hasDelivered(count)) return true
    return !dissemination.hasSent(count) && (this.links.find(member)?.isBusy ?? true)
  }

  #recordTypes(member: string, message: TotalsMessage | BucketsMessage): void {
    const link = this.links.find(member)
    if (link === undefined) return
    if (message.kind === 'totals') link.codecs = [...message.totals.keys()]
    else if (this.#handover) {
      link.codecs = [...message.types.keys()]
      this.#handover.observe(member, 'replied')
    }
  }

  #compareLogs(member: string, { totals }: TotalsMessage): void {
    const { store, idle } = this.#options
    const total = totals.get(LOG_CODEC)
    if (total === undefined) return
    // Wait for pending merges, because a partly merged log would differ and be sent again.
    void idle().then(() => {
      const answer = answerLogTotal(store.log, total)
      if (answer) this.#post(member, encodeStoreMessage(answer))
    })
  }

  /**
   * Sends the differing log records, one message per event loop turn. The next comparison makes up for a lost message.
   */
  #sendLog(member: string, message: LogBucketsMessage): void {
    const { store, system, idle } = this.#options
    const answers = answerLogBuckets(store.log, message)
    // A handover that begins later does not track this transfer.
    const handover = this.#handover
    const sent: Promise<boolean>[] = []
    const finish = async (): Promise<void> => {
      if ((await Promise.all(sent)).includes(false)) this.#holders.delete(member)
      handover?.observe(member, 'log-ended')
    }
    handover?.observe(member, 'log-started')
    const sendNext = (): void => {
      const answer = answers.next().value
      if (!answer || this.#isClosed) return void finish()
      sent.push(new Promise((resolve) => this.#post(member, encodeStoreMessage(answer), resolve)))
      system.afterIo(sendNext)
    }
    void idle().then(sendNext)
  }

  #checkSent(): void {
    for (const check of this.#whenSent) check()
  }

  #greetedBy(member: string): void {
    this.links.greetedBy(member)
    this.#comparisonDriver.input({ kind: 'greeted', member })
  }

  #connected(added: string | undefined): void {
    for (const member of this.#behind) if (!this.links.find(member)) this.#behind.delete(member)
    const names = this.links.connected()
    this.#repairs.retain(names)
    this.#handover?.connected(names)
    this.#comparisonDriver.input({ kind: 'members', names })
    if (added === undefined) return
    if (this.#handover) this.#post(added, LEAVE_NOTICE)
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

  #transmit(member: string, payload: Uint8Array): Promise<void> {
    const { counters, peers } = this.#options
    counters.peerMessagesSent++
    counters.peerMessagesSentBytes += payload.length
    const { length } = payload
    const sent = peers.send(member, payload)
    if (length >= BULK_MESSAGE_BYTES || this.#handover)
      sent.then(
        () => {
          if (length >= BULK_MESSAGE_BYTES) this.bulkBytes += length
          this.#handover?.observe(member, 'acknowledged')
        },
        () => this.#handover?.observe(member, 'refused'),
      )
    return sent
  }

  /** Sends a message outside the send window, and reports the outcome to `onEnd`. */
  #post(member: string, payload: Uint8Array, onEnd?: (isAcknowledged: boolean) => void): void {
    if (this.#isClosed) return
    this.#transmit(member, payload).then(
      () => onEnd?.(true),
      () => onEnd?.(false),
    )
  }

  #performComparison(effect: ComparisonEffect): void {
    const { counters } = this.#options
    switch (effect.kind) {
      case 'send':
        return this.#post(effect.member, effect.payload, (isAcknowledged) => {
          if (!isAcknowledged) this.#comparisonDriver.input({ kind: 'send-failed', member: effect.member })
        })
      case 'compared':
        counters.comparisons++
        counters.comparedDifferences += effect.differences
        if (effect.differences === 0) this.#behind.delete(effect.member)
        else if (this.#behind.has(effect.member)) this.#comparisonDriver.input({ kind: 'lost', member: effect.member })
        return
      case 'started':
        if (!this.#comparedEdits.has(effect.member))
          this.#comparedEdits.set(effect.member, this.dissemination.editCount)
        return
      case 'repair':
        return this.#repairs.add(effect.member, effect.entries)
      case 'covered':
        return this.#repairs.complete(effect.member)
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
