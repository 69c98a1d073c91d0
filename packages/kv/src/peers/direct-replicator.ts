/**
 * Replication over persistent connections. Composes the links, dissemination and anti-entropy of one store, and
 * dispatches messages from other stores. Members without such connections, such as Go memberlist members, are reached
 * by gossip and push/pull.
 */
import { Driver, whenAborted } from '@hearsay/runtime'
import type { KvBroadcast, KvHost, KvPeers } from '../contract/delegate.ts'
import type { Disarm, KvSystem } from '../contract/system.ts'
import { FullStateReader, MAX_STATE_PAIRS } from '../replication/codec.ts'
import { digestOf } from '../replication/digests.ts'
import type { Counters } from '../telemetry/metrics.ts'
import { AntiEntropy, type ComparedStore, type ComparisonEffect, type ComparisonInput } from './anti-entropy.ts'
import { Departures } from './departures.ts'
import { Dissemination, type OnSettled } from './dissemination.ts'
import { answerLogBuckets, answerLogTotal, LOG_CODEC } from './log-sync.ts'
import {
  type BucketsMessage,
  decodeStoreMessage,
  encodeStoreMessage,
  FIRST_REPAIR_RECEIPT,
  type LogBucketsMessage,
  MAX_PAIR_BYTES,
  type PairsMessage,
  receiptOffsetAt,
  type StoreMessage,
  type TotalsMessage,
} from './messages.ts'
import { PeerLinks } from './peer-links.ts'

/** Polling interval while an anti-entropy comparison waits for the state transfer of a join to finish. */
const STATE_POLL_MS = 250

/** Minimum size of a message that counts as part of a bulk transfer. Backlogs and repairs are sent in batches. */
const BULK_MESSAGE_BYTES = 16 * 1024

/** A connected member that has sent no store message for this long has no store (`kvTraffic: false`). */
const NO_STORE_AFTER_MS = 2000

/** Number of replies after which a member is known to lack a type. The first may answer an earlier comparison. */
const REPLIES_WITHOUT_TYPE = 3

/** Number of incomplete repairs after which a leave gives up on a member. The first may be due to a full queue. */
const INCOMPLETE_REPAIRS = 2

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
  readonly maySend: (codecId: string) => boolean
  /** Merges pairs received from a member. The callee may keep the bytes. */
  readonly merge: (message: PairsMessage, member: string, onMerged: (refused: readonly number[]) => void) => void
  /**
   * Merges part of a member's deletion log, which is borrowed. `log` is `undefined` if the member's release keeps no
   * log.
   */
  readonly mergeLog: (log: Uint8Array | undefined) => void
  /** Resolves when everything that was received so far is merged. */
  readonly idle: () => Promise<void>
  /** Queues a change for gossip. */
  readonly gossip: (change: KvBroadcast) => void
  readonly isGossipSaturated: () => boolean
}

/** The state of a leave. */
interface Handover {
  /** The members that the latest message could not be sent to. */
  readonly refusing: Set<string>
  /** The members that have confirmed the whole store during the leave, each with the local edit count at that time. */
  readonly confirmed: Map<string, number>
  /** The number of consecutive repairs after which each member still lacked a value. */
  readonly incomplete: Map<string, number>
  /** The members that have rejected the deletion of data that they still have. */
  readonly stale: Set<string>
  /** The members that received the whole store before the leave, and have not been asked to confirm it yet. */
  readonly unasked: Set<string>
  /** The number of comparisons that each member has answered. */
  readonly replies: Map<string, number>
  /** For each member, the codec ids in its latest answer to a push/pull. */
  readonly shownCodecIds: Map<string, ReadonlySet<string>>
  /** The digests of the codec ids in use. */
  codecs: readonly number[]
}

/** What a leaving member knows about the copies of its store. The lists omit members that are leaving too. */
export interface StoreCopies {
  /** Whether each local change is known to have reached another member. */
  readonly isDelivered: boolean
  /** The alive or suspect members that have sent no leave notice. */
  readonly staying: readonly string[]
  /** The live members that have confirmed the store during the leave, and have every local change. */
  readonly holders: readonly string[]
  /** The live members that cannot compare stores, such as Go members. */
  readonly gossipOnly: readonly string[]
  /** The peers that could be given the store, and have not confirmed during the leave that they have it. */
  readonly lacking: readonly string[]
  /** The peers that have confirmed the store, but not its latest local changes. */
  readonly trailing: readonly string[]
  /** The peers that have rejected a part of the store. */
  readonly rejecting: readonly string[]
  /** The peers whose connection has failed. */
  readonly refusing: readonly string[]
}

export class DirectReplicator {
  readonly dissemination: Dissemination
  readonly departures: Departures
  /** The total size of the large messages that members have acknowledged. It grows while a backlog or repair drains. */
  bulkBytes = 0
  readonly #options: DirectReplicatorOptions
  readonly #links: PeerLinks
  readonly #comparisons: AntiEntropy
  readonly #comparisonDriver: Driver<ComparisonInput, ComparisonEffect>
  /** Members for which changes were dropped, until a comparison finds no difference. */
  readonly #behind = new Set<string>()
  /** The members that are known to have received the whole store, with their incarnation at that time. */
  readonly #holders = new Map<string, number | undefined>()
  /** For each member, the number of local edits at the start of its oldest unfinished comparison. */
  readonly #comparedEdits = new Map<string, number>()
  /** The transfers of the deletion log that have not been acknowledged in full. */
  readonly #logTransfers = new Set<{ readonly member: string }>()
  #handover: Handover | undefined
  readonly #whenSent = new Set<() => void>()
  #isWorking = false
  #cancelPoll: Disarm | undefined
  #isClosed = false

  constructor(options: DirectReplicatorOptions) {
    this.#options = options
    const { system, store, counters } = options
    this.departures = new Departures(options.host, system)
    const receiptOffset = receiptOffsetAt(system.wallNow())
    this.#comparisons = new AntiEntropy({ store, random: system.random, receiptOffset })
    this.#comparisonDriver = new Driver<ComparisonInput, ComparisonEffect>(
      {
        handle: (input, now) => this.#comparisons.handle(input, now, system.wallNow()),
        nextDeadline: () => this.#comparisons.nextDeadline(),
      },
      { perform: (effect) => this.#performComparison(effect), afterEffects: () => this.#work() },
      system,
    )
    this.#links = new PeerLinks({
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
      links: this.#links,
      receiptOffset,
      scheduleAntiEntropy: () => this.#comparisonDriver.input({ kind: 'learned' }),
      onProgress: () => {
        this.#checkSent()
        this.#askHolders()
      },
      onMissed: (member) => this.#holders.delete(member),
    })
  }

  /** Called when the result of `KvPeers.names` has changed. */
  membersChanged(): void {
    this.#links.membersChanged()
    if (this.#holders.size + this.#comparedEdits.size === 0) return
    const names = new Set(this.#options.peers.names())
    for (const table of [this.#holders, this.#comparedEdits])
      for (const member of table.keys()) if (!names.has(member)) table.delete(member)
  }

  /** Called with a member's answer to a push/pull. `state` is borrowed. */
  pushPullAnswered(member: string, state: Uint8Array): void {
    this.#holdsStore(member)
    if (this.#handover === undefined) return
    const codecIds = new Set<string>()
    const reader = new FullStateReader(state, MAX_STATE_PAIRS)
    for (let pair = reader.next(); pair; pair = reader.next()) codecIds.add(pair.codecId)
    this.#handover.shownCodecIds.set(member, codecIds)
  }

  /** Whether a member has answered a push/pull during the leave with a value of each of these types. */
  hasShownTypes(member: string, codecIds: readonly string[]): boolean {
    const shown = this.#handover?.shownCodecIds.get(member)
    return codecIds.every((codecId) => shown?.has(codecId))
  }

  /** Records that a member has received the whole store, which does not prove that it has accepted it. */
  #holdsStore(member: string): void {
    if (!this.#hadStore(member)) this.#handover?.confirmed.delete(member)
    this.#holders.set(member, this.#options.host.incarnationOf?.(member))
    this.dissemination.markDelivered()
  }

  #hadStore(member: string): boolean {
    // A new incarnation may be a new process.
    return this.#holders.has(member) && this.#holders.get(member) === this.#options.host.incarnationOf?.(member)
  }

  /** Records the result of a comparison of the whole store. Nothing else confirms a handover. */
  #storeCompared(member: string, isInSync: boolean): void {
    const editCount = this.#comparedEdits.get(member) ?? -1
    const { confirmed, incomplete } = this.#handover ?? {}
    this.#comparedEdits.delete(member)
    if (isInSync) {
      this.#holdsStore(member)
      confirmed?.set(member, Math.max(editCount, confirmed.get(member) ?? -1))
      incomplete?.delete(member)
    } else {
      confirmed?.delete(member)
      incomplete?.set(member, (incomplete.get(member) ?? 0) + 1)
    }
  }

  /**
   * Sends the leave notice, and asks the holders to confirm again, because they may have crashed, or missed the changes
   * of other members. The notice precedes every later confirmation, so two leaving members never rely on each other.
   */
  beginHandover(codecIds: readonly string[]): void {
    const unasked = new Set(this.#holders.keys())
    this.#handover = {
      unasked,
      refusing: new Set(),
      confirmed: new Map(),
      incomplete: new Map(),
      stale: new Set(),
      replies: new Map(),
      shownCodecIds: new Map(),
      codecs: [],
    }
    this.requireTypes(codecIds)
    for (const member of this.#links.connected()) this.#post(member, LEAVE_NOTICE)
    // Put anti-entropy into its leaving mode, which skips no differences, even if there is nobody to compare with yet.
    this.compareNow([])
    this.#askHolders()
  }

  get isHandingOver(): boolean {
    return this.#handover !== undefined
  }

  /** Asks the peers whose confirmation predates a local edit to confirm again, because they may have rejected it. */
  confirmLatestEdits(): void {
    for (const member of this.copies().trailing) this.#handover?.unasked.add(member)
    this.#askHolders()
  }

  /** Compares stores with each member in `unasked` once its backlog has drained, to avoid sending the backlog twice. */
  #askHolders(): void {
    const unasked = this.#handover?.unasked
    if (unasked === undefined || this.#isClosed) return
    const ready = [...unasked].filter((name) => !this.#isSendingTo(name))
    for (const name of ready) unasked.delete(name)
    if (ready.length > 0) this.compareNow(ready)
  }

  /** Sets the value types that the holders must have declared. */
  requireTypes(codecIds: readonly string[]): void {
    const handover = this.#handover!
    const codecs = codecIds.map(digestOf)
    if (codecs.some((codec) => !handover.codecs.includes(codec))) handover.replies.clear()
    handover.codecs = codecs
  }

  /** Whether each required type is known to be declared by one of these members. */
  haveTypes(members: readonly string[]): boolean {
    const isDeclared = (codec: number) => members.some((name) => this.#links.find(name)?.codecs.includes(codec))
    return members.length > 0 && !!this.#handover?.codecs.every(isDeclared)
  }

  copies(): StoreCopies {
    const { host, system } = this.#options
    const { overlay, hasGossipOnlyMember } = this.#links
    const { refusing, confirmed, incomplete, stale, replies } = this.#handover ?? {}
    const isDelivered = this.dissemination.hasDelivered(this.dissemination.localCount)
    const isRejecting = (name: string): boolean =>
      stale?.has(name) || (incomplete?.get(name) ?? 0) >= INCOMPLETE_REPAIRS
    const hasConfirmed = (name: string): boolean =>
      this.#hadStore(name) && !!confirmed?.has(name) && !isRejecting(name) && !this.#isSendingLogTo(name)
    const isHolder = (name: string): boolean =>
      hasConfirmed(name) && confirmed?.get(name) === this.dissemination.editCount
    const mayHaveStore = (name: string): boolean => {
      const link = this.#links.find(name)
      return link?.firstUpAt === undefined || link.hasStore || system.now() - link.firstUpAt < NO_STORE_AFTER_MS
    }
    const isGossipOnly = (name: string): boolean => {
      const link = this.#links.find(name)
      // Among Go members, one that was never reached is probably a Go member too, which never compares stores.
      const mayBeGo = link?.status === 'down' && link.firstUpAt === undefined && hasGossipOnlyMember
      return !overlay.has(name) || link?.status === 'unsupported' || mayBeGo
    }
    const isRefusing = (name: string): boolean => this.#links.find(name)?.status === 'down' || !!refusing?.has(name)
    const areTypesKnown = (name: string): boolean =>
      this.haveTypes([name]) || (replies?.get(name) ?? 0) >= REPLIES_WITHOUT_TYPE
    const isStaying = (name: string): boolean => !this.departures.isLeaving(name)
    const staying = (host.memberNames?.() ?? overlay.members).filter(isStaying)
    const peers = overlay
      .peerNames()
      .filter((name) => isStaying(name) && mayHaveStore(name) && !isGossipOnly(name) && !isRejecting(name))
    const lacking = peers.filter((name) => !hasConfirmed(name) || !areTypesKnown(name))
    return {
      isDelivered,
      staying,
      holders: staying.filter(isHolder),
      gossipOnly: staying.filter(isGossipOnly),
      lacking,
      trailing: peers.filter((name) => !lacking.includes(name) && !isHolder(name)),
      rejecting: staying.filter(isRejecting),
      refusing: peers.filter(isRefusing),
    }
  }

  /** Starts comparisons, which repair the other stores and show that they are complete. */
  compareNow(names: readonly string[]): void {
    // A comparison would send the deletion log a second time.
    const members = names.filter((name) => !this.#isSendingLogTo(name))
    this.#comparisonDriver.input({ kind: 'urgent', members, codecs: this.#handover?.codecs ?? [] })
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
    const links = this.#links
    if (this.dissemination.hasOversizedValue || !links.overlay.has(member)) return false
    return links.find(member)?.isUsable ?? !links.hasGossipOnlyMember
  }

  /** Requests confirmation from members that they have merged a pair. One that is too large is left to push/pulls. */
  requestConfirmation(members: readonly string[], pair: PairToConfirm, onSettled: OnSettled): void {
    if (!this.#options.maySend(pair.codecId)) return
    if (pair.payload.length > MAX_PAIR_BYTES) this.dissemination.hasOversizedValue = true
    else this.dissemination.requestConfirmation(members, pair, onSettled)
  }

  /** Handles a message from a member. `payload` is borrowed. */
  received(payload: Uint8Array, member: string): void {
    const { counters } = this.#options
    // Older releases, which do not relay, send an empty message as their handshake.
    if (payload.length === 0) return this.#greetedBy(member, false)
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
    else if ('receipt' in message) {
      this.#links.receiptArrived(member, message)
      if (this.#handover && message.receipt >= FIRST_REPAIR_RECEIPT)
        this.#comparisonDriver.input({ kind: 'receipt', member, message })
      this.#askHolders()
    } else if (message.kind === 'log-records') this.#options.mergeLog(message.records)
    else if (message.kind === 'log-buckets') this.#sendLog(member, message)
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
        if (isAccepted === false) this.#handover?.stale.add(member)
      })
    else if (member !== undefined || this.#links.hasGossipOnlyMember) this.#options.gossip(item)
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
    this.#links.close()
    this.dissemination.close()
    this.#comparisonDriver.stop()
    this.#checkSent()
  }

  /** Whether local changes may still be on their way to a member. */
  #isSendingTo(member: string): boolean {
    const { dissemination } = this
    const count = dissemination.localCount
    if (!dissemination.hasDelivered(count)) return true
    return !dissemination.hasSent(count) && (this.#links.find(member)?.isBusy ?? true)
  }

  #isSendingLogTo(member: string): boolean {
    return [...this.#logTransfers].some((transfer) => transfer.member === member)
  }

  #recordTypes(member: string, message: TotalsMessage | BucketsMessage): void {
    const link = this.#links.find(member)
    if (link === undefined) return
    if (message.kind === 'totals') link.codecs = [...message.totals.keys()]
    else if (this.#handover) {
      const { replies } = this.#handover
      link.codecs = [...message.types.keys()]
      replies.set(member, (replies.get(member) ?? 0) + 1)
    }
  }

  #compareLogs(member: string, { totals }: TotalsMessage): void {
    const { store, mergeLog, idle } = this.#options
    const total = totals.get(LOG_CODEC)
    if (total === undefined) return mergeLog(undefined)
    // Wait for pending merges, because a partly merged log would differ and be sent again.
    void idle().then(() => {
      const answer = store.log && answerLogTotal(store.log, total)
      if (answer) this.#post(member, encodeStoreMessage(answer))
    })
  }

  /**
   * Sends the differing log records, one message per event loop turn. The next comparison makes up for a lost message.
   */
  #sendLog(member: string, message: LogBucketsMessage): void {
    const { store, system, idle } = this.#options
    if (store.log === undefined) return
    const answers = answerLogBuckets(store.log, message)
    const transfer = { member }
    const sent: Promise<'confirmed' | 'failed'>[] = []
    const finish = async (): Promise<void> => {
      if ((await Promise.all(sent)).includes('failed')) this.#holders.delete(member)
      this.#logTransfers.delete(transfer)
    }
    if (this.#handover) this.#logTransfers.add(transfer)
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

  #greetedBy(member: string, canRelay: boolean): void {
    this.#links.greetedBy(member, canRelay)
    this.#comparisonDriver.input({ kind: 'greeted', member })
  }

  #connected(added: string | undefined): void {
    for (const member of this.#behind) if (!this.#links.find(member)) this.#behind.delete(member)
    this.#comparisonDriver.input({ kind: 'members', names: this.#links.connected() })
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
    if (pairs.length === 0 && range !== undefined) this.#greetedBy(member, true)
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
          this.#handover?.refusing.delete(member)
        },
        () => this.#handover?.refusing.add(member),
      )
    return sent
  }

  /** Sends a message outside the send window, and reports the outcome to `onEnd`. */
  #post(member: string, payload: Uint8Array, onEnd?: (kind: 'confirmed' | 'failed') => void): void {
    if (this.#isClosed) return
    this.#transmit(member, payload).then(
      () => onEnd?.('confirmed'),
      () => onEnd?.('failed'),
    )
  }

  #performComparison(effect: ComparisonEffect): void {
    const { counters } = this.#options
    switch (effect.kind) {
      case 'send': {
        const { member, payload } = effect
        return this.#post(member, payload, (kind) => this.#comparisonDriver.input({ kind, member, payload }))
      }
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
      case 'in-sync':
      case 'incomplete':
        return this.#storeCompared(effect.member, effect.kind === 'in-sync')
      case 'repaired':
        counters.repairedPairs += effect.count
        return
      case 'too-large':
        this.dissemination.hasOversizedValue = true
        return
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
