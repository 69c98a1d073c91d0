/**
 * Asks the other members to confirm the store of a leaving member, and records what is known about their copies. A
 * connected member confirms through a pass: comparisons that together cover every key, with a receipt for each repair.
 */
import type { HandoverEvent, HandoverObserver } from '../direct/direct-replicator.ts'
import { MAX_COMPARED_TYPES } from '../direct/messages.ts'
import type { PeerLinks } from '../direct/peer-links.ts'
import { FullStateReader, MAX_STATE_PAIRS } from '../replica/codec.ts'
import { digestOf } from '../replica/digests.ts'
import { judgeCopy, judgeRoute } from './decisions.ts'

/** Number of replies after which a member is known to lack a type. The first may answer an earlier comparison. */
const REPLIES_WITHOUT_TYPE = 3

/** The parts of `DirectReplicator` that {@link Confirmations} uses. */
export interface HandoverPeers {
  readonly system: { now(): number }
  readonly links: Pick<PeerLinks, 'overlay' | 'hasGossipOnlyMember' | 'find'>
  readonly departures: { isLeaving(member: string): boolean }
  readonly dissemination: { readonly editCount: number }
  memberNames(): readonly string[]
  holders(): Iterable<string>
  hadStore(member: string): boolean
  isSendingTo(member: string): boolean
  beginHandover(observer: HandoverObserver): void
  compareNow(members: readonly string[]): void
}

/** What a member has done during the leave. {@link judgeCopy} describes the fields that it reads. */
class MemberRecord {
  // Invariants: `incompleteRepairs` is 0 while `confirmedEdits` is set, and `logTransfers` is never negative.
  // `shownCodecIds` is empty exactly if `shownKeys` is.
  confirmedEdits: number | undefined
  incompleteRepairs = 0
  hasRejectedDeletion = false
  logTransfers = 0
  /** Whether the latest message could not be sent to it. */
  isRefusing = false
  /** The number of comparisons that it has answered since the latest new type came into use. */
  replies = 0
  /** The codec ids and the keys in its latest answer to a push/pull. */
  readonly shownCodecIds = new Set<string>()
  readonly shownKeys = new Set<string>()
  /** The buckets that the current pass has compared. */
  readonly coveredBuckets = new Set<string>()
  /** Whether it lacks a value despite the repairs of the current pass. */
  hasMissedValue = false
  /** Whether the current pass has found that it lacks a value which no repair can carry. That is no rejection. */
  lacksOversizedValue = false
}

/** The members that stay. A peer is one that the store has selected, can compare with, and that is not rejecting. */
export interface StoreCopies {
  /** The alive or suspect members that have sent no leave notice. */
  readonly staying: readonly string[]
  readonly current: readonly string[]
  readonly rejecting: readonly string[]
  /** The members that can confirm only by a push/pull, such as Go members. */
  readonly gossipOnly: readonly string[]
  /** The peers whose copy is trailing, and whose types are known. */
  readonly trailing: readonly string[]
  /** The trailing peers, after those whose copy is unconfirmed or whose types are not known yet. */
  readonly awaited: readonly string[]
  /** Whether the connection of an awaited peer works, or has not failed yet. */
  readonly isAnyReachable: boolean
}

export class Confirmations implements HandoverObserver {
  // Invariant: no member has confirmed more edits than this member has made.
  /**
   * The types in use at the latest request. A reply omits both equal and undeclared types, so only a reported
   * difference proves that the member has declared a type.
   */
  probedCodecs: readonly number[]
  readonly #replicator: HandoverPeers
  readonly #records = new Map<string, MemberRecord>()
  /** The members that have received the whole store, and will be asked to confirm it once their backlog has drained. */
  readonly #unasked: Set<string>
  /** The digests of the codec ids in use. */
  #codecs: readonly number[]

  /** Asks the members that had the store to confirm it, because they may have crashed, or missed others' changes. */
  constructor(replicator: HandoverPeers, codecIds: readonly string[]) {
    this.#replicator = replicator
    this.#codecs = codecIds.map(digestOf)
    this.probedCodecs = this.#codecs
    this.#unasked = new Set(replicator.holders())
    replicator.beginHandover(this)
    this.progressed()
  }

  /** Sets the types in use, and asks the trailing peers again, because they may have rejected the latest edits. */
  renew(codecIds: readonly string[]): void {
    const codecs = codecIds.map(digestOf)
    if (codecs.some((codec) => !this.#codecs.includes(codec)))
      for (const each of this.#records.values()) each.replies = 0
    this.#codecs = codecs
    for (const member of this.copies().trailing) this.#unasked.add(member)
    this.progressed()
  }

  /** Starts comparisons, which repair the other stores and show that they are complete. */
  request(members: readonly string[]): void {
    this.probedCodecs = this.#codecs
    // A comparison would send the deletion log a second time.
    this.#replicator.compareNow(members.filter((name) => this.#recordOf(name).logTransfers === 0))
  }

  progressed(): void {
    // A comparison would send a backlog a second time.
    const ready = [...this.#unasked].filter((name) => !this.#replicator.isSendingTo(name))
    for (const name of ready) this.#unasked.delete(name)
    if (ready.length > 0) this.request(ready)
  }

  observe(member: string, event: HandoverEvent): void {
    const record = this.#recordOf(member)
    if (event === 'acknowledged' || event === 'refused') record.isRefusing = event === 'refused'
    else if (event === 'replied') record.replies++
    else if (event === 'value-missed') record.hasMissedValue = true
    else if (event === 'value-oversized') record.lacksOversizedValue = true
    else if (event === 'repair-failed') record.coveredBuckets.clear()
    else if (event === 'log-started') record.logTransfers++
    else if (event === 'log-ended') record.logTransfers--
    else if (event === 'deletion-rejected') record.hasRejectedDeletion = true
  }

  connected(members: readonly string[]): void {
    for (const [member, record] of this.#records) {
      if (members.includes(member)) continue
      record.coveredBuckets.clear()
      record.hasMissedValue = record.lacksOversizedValue = false
    }
  }

  hasCovered(member: string, bucket: string): boolean {
    return this.#records.get(member)?.coveredBuckets.has(bucket) ?? false
  }

  roundEnded(member: string, isCut: boolean, buckets: readonly string[]): void {
    const { coveredBuckets } = this.#recordOf(member)
    if (isCut) for (const bucket of buckets) coveredBuckets.add(bucket)
    else coveredBuckets.clear()
  }

  passEnded(member: string, editCount: number): boolean {
    const record = this.#renewedRecordOf(member)
    // Types beyond the limit of one comparison have not been checked.
    const isRepaired = !record.hasMissedValue && this.probedCodecs.length < MAX_COMPARED_TYPES
    const isInSync = isRepaired && !record.lacksOversizedValue
    record.confirmedEdits = isInSync ? Math.max(editCount, record.confirmedEdits ?? -1) : undefined
    record.incompleteRepairs = isRepaired ? 0 : record.incompleteRepairs + 1
    record.hasMissedValue = record.lacksOversizedValue = false
    return isInSync
  }

  pushPullAnswered(member: string, state: Uint8Array): void {
    const { shownCodecIds, shownKeys } = this.#renewedRecordOf(member)
    shownCodecIds.clear()
    shownKeys.clear()
    const reader = new FullStateReader(state, MAX_STATE_PAIRS)
    for (let pair = reader.next(); pair; pair = reader.next()) {
      shownCodecIds.add(pair.codecId)
      shownKeys.add(pair.key)
    }
  }

  hasShownKey(member: string, key: string): boolean {
    return this.#recordOf(member).shownKeys.has(key)
  }

  /** Whether a member has answered a push/pull during the leave with a value of each of these types. */
  hasShownTypes(member: string, codecIds: readonly string[]): boolean {
    return codecIds.every((codecId) => this.#recordOf(member).shownCodecIds.has(codecId))
  }

  /** Whether each type in use is known to be declared by one of these members. */
  haveTypes(members: readonly string[]): boolean {
    const { links } = this.#replicator
    const isDeclared = (codec: number) => members.some((name) => links.find(name)?.codecs.includes(codec))
    return members.length > 0 && this.#codecs.every(isDeclared)
  }

  copies(): StoreCopies {
    const { links, departures, system } = this.#replicator
    const { overlay, hasGossipOnlyMember } = links
    const now = system.now()
    const routeTo = (name: string) =>
      judgeRoute({ isInOverlay: overlay.has(name), link: links.find(name), hasGossipOnlyMember, now })
    const areTypesKnown = (name: string): boolean =>
      this.haveTypes([name]) || this.#recordOf(name).replies >= REPLIES_WITHOUT_TYPE
    const staying = this.#replicator.memberNames().filter((name) => !departures.isLeaving(name))
    const peers = overlay
      .peerNames()
      .filter(
        (name) => !departures.isLeaving(name) && routeTo(name) === 'comparison' && this.#copyOf(name) !== 'rejecting',
      )
    const lacking = peers.filter((name) => this.#copyOf(name) === 'unconfirmed' || !areTypesKnown(name))
    const trailing = peers.filter((name) => this.#copyOf(name) === 'trailing' && areTypesKnown(name))
    const awaited = [...lacking, ...trailing]
    const isRefusing = (name: string): boolean => links.find(name)?.status === 'down' || this.#recordOf(name).isRefusing
    return {
      staying,
      current: staying.filter((name) => this.#copyOf(name) === 'current'),
      rejecting: staying.filter((name) => this.#copyOf(name) === 'rejecting'),
      gossipOnly: staying.filter((name) => routeTo(name) === 'push-pull'),
      trailing,
      awaited,
      isAnyReachable: !awaited.every(isRefusing),
    }
  }

  #copyOf(member: string): ReturnType<typeof judgeCopy> {
    const { editCount } = this.#replicator.dissemination
    return judgeCopy({ ...this.#recordOf(member), hadStore: this.#replicator.hadStore(member), editCount })
  }

  /** A member that receives the store again after a restart or a missed change loses its earlier confirmation. */
  #renewedRecordOf(member: string): MemberRecord {
    const record = this.#recordOf(member)
    if (!this.#replicator.hadStore(member)) record.confirmedEdits = undefined
    return record
  }

  #recordOf(member: string): MemberRecord {
    if (!this.#records.has(member)) this.#records.set(member, new MemberRecord())
    return this.#records.get(member)!
  }
}
