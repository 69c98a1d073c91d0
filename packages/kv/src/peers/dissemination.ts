/**
 * Decides where a change goes. A local change is broadcast over connections, and gossip is the fallback: it starts as soon as any member
 * finds that another one may not be reached, and is then as strong as it would be without connections.
 */
import type { KvHost } from '../delegate.ts'
import { FullStateReader, MAX_STATE_PAIRS } from '../replication/codec.ts'
import type { ChangeSource, KvBroadcast } from '../replication/inputs-effects.ts'
import type { Disarm, KvSystem } from '../system.ts'
import { type Packable, packBatches } from './batches.ts'
import { type Batch, BroadcastTree, MAX_LEAVES } from './broadcast-tree.ts'
import { MAX_PAIR_BYTES, type PairsMessage, type ReceiptMessage } from './messages.ts'
import type { PeerLinks } from './peer-links.ts'
import { RecentChanges } from './recent-changes.ts'

/** Delay between batches, per receiving peer. Under load, many small messages cost more than a short wait. */
const PACE_MS_PER_PEER = 1
/**
 * Maximum number of pairs in a hedged batch, which after a timeout is gossiped immediately and sent to the late member
 * as packets. Larger batches indicate heavy load, where most timeouts are spurious and gossiping each batch would cause
 * more.
 */
export const MAX_HEDGED_PAIRS = 8
/** A larger batch is gossiped if the link is still stalled after this time. */
const STALL_CONFIRMATION_MS = 2000
/** A large repair is over after this time without a further key. */
const REPAIR_GAP_MS = 500

/** Gets whether a member has merged a change; `undefined`: that is not known. */
export type OnSettled = (member: string, isTaken: boolean | undefined) => void

/** A pair that members are asked to confirm. */
interface Question extends Packable {
  readonly members: readonly string[]
  readonly onSettled: OnSettled
}

/** A local change that waits for the next batch. */
interface Outgoing extends Packable {
  readonly change: KvBroadcast
  readonly questions: Question[]
}

export interface DisseminationOptions {
  readonly host: KvHost
  readonly system: KvSystem
  readonly links: PeerLinks
  /** Whether pairs of a codec may leave this member. */
  readonly maySend: (codecId: string) => boolean
  /** Queues a change for gossip. */
  readonly gossip: (change: KvBroadcast) => void
  /** Whether more changes wait for gossip than it can carry now. */
  readonly isGossipSaturated: () => boolean
  /** Asks anti-entropy for a comparison soon. */
  readonly scheduleAntiEntropy: () => void
  /** Local changes that were queued or in flight have ended. */
  readonly onProgress: () => void
}

export class Dissemination {
  readonly #options: DisseminationOptions
  readonly #links: PeerLinks
  readonly #tree: BroadcastTree
  readonly #recent = new RecentChanges()
  #outgoing: Outgoing[] = []
  /** The last change of each key in `#outgoing`. */
  readonly #lastOutgoing = new Map<string, Outgoing>()
  #unrouted: KvBroadcast[] = []
  #questions: Question[] = []
  /** Local changes so far, and how many of them were put into batches. */
  #localCount = 0
  #batchedCount = 0
  /** For each batch in flight, the number of local changes before it. In ascending order. */
  readonly #inFlight = new Set<number>()
  #flushedAt = Number.NEGATIVE_INFINITY
  #largeRepairEndsAt = Number.NEGATIVE_INFINITY
  #cancelFlush: Disarm | undefined
  #isClosed = false
  /** Local batches stay in flight until they are merged, since somebody waits for that. */
  isFlushing = false
  /** Some value does not fit into a message, so that members also need push/pulls. */
  hasOversizedValue = false

  constructor(options: DisseminationOptions) {
    this.#options = options
    this.#links = options.links
    this.#tree = new BroadcastTree(options.links, options.host.name !== undefined)
  }

  /** Sends on a change that was new to this store. */
  disseminate(change: KvBroadcast, source: ChangeSource): void {
    const { gossip, scheduleAntiEntropy, system } = this.#options
    const isOversized = change.payload.length > MAX_PAIR_BYTES
    this.hasOversizedValue ||= isOversized
    if (source === 'repair') {
      // Our peers may have missed it too. Anti-entropy finds out without sending the whole value to each of them.
      scheduleAntiEntropy()
      if (isOversized || !(this.#isLeftToAntiEntropy() || this.#isConnectedToAll)) gossip(change)
    } else if (isOversized) gossip(change)
    else if (source === 'unrouted') {
      // Nobody is responsible for the other members. Passing it around the circle reaches those that gossip misses.
      gossip(change) // mutant: retransmit-gossip
      this.#unrouted.push(change)
      this.#flushSoon()
    } else {
      if (source === 'local') this.#broadcast(change)
      // mutant: also-gossip
      if (this.#links.hasGossipOnlyMember) gossip(change)
      else this.#recent.add(change, system.now())
    }
  }

  /**
   * A pair arrived by gossip. If it came over a connection before, it is retransmitted now as if it were new. Otherwise the members that
   * already have a change would smother the epidemic that is meant for the others.
   */
  heardByGossip(payload: Uint8Array): void {
    // A backlog of changes that nearly everybody has would keep gossip busy long after the fault is over.
    if (!this.#options.isGossipSaturated()) this.#gossipRecent(payload) // mutant: join-epidemic
  }

  /**
   * Forwards a received batch to the members that its sender has named. `whenMerged` defers work until the batch is merged here. `onRouted` is called
   * when each of those members has it or the fallback has begun. False: this member declines the range.
   */
  relay(
    { pairs, range, passTo }: PairsMessage,
    sender: string,
    whenMerged: (run: () => void) => void,
    onRouted: () => void,
  ): boolean {
    if (passTo.length > 0 && this.#maySendAll(pairs)) this.#tree.sendTo({ pairs, isRouted: true }, passTo)
    if (range === undefined || this.#options.host.name === undefined) return false
    const spans = this.#links.overlay.spans(range)
    if (spans.length === 0) {
      onRouted()
      return true
    }
    if (!this.#maySendAll(pairs)) return false
    // Only a merged change is known well enough to be gossiped.
    const gossip = (): void =>
      whenMerged(() => {
        for (const payload of payloadsOf(pairs, MAX_STATE_PAIRS)) this.#gossipRecent(payload)
      })
    // A range without its receiver is a detour. It is not detoured again, and its sender does not wait for it.
    const isDetour = !this.#links.overlay.includesSelf(range)
    if (isDetour) onRouted()
    const onUnreached = this.#fallback(pairs, gossip)
    const batch = {
      pairs,
      isRouted: true,
      mayDetour: !isDetour,
      sender,
      onUnreached,
      onRouted: isDetour ? undefined : onRouted,
    }
    this.#tree.broadcast(batch, spans) // mutant: relay-range
    return true
  }

  /** A link is up. A member that has just joined missed what was broadcast before its predecessor knew of it. */
  connected(member: string): void {
    if (!this.#successors().includes(member)) return
    this.#sendUnrouted(this.#recent.all(this.#options.system.now()), [member]) // mutant: catch-up
  }

  /** Asks members to confirm that they have merged a pair, which is sent to them unless the next batch has it anyway. */
  ask(members: readonly string[], pair: Packable, onSettled: OnSettled): void {
    const question = { key: pair.key, payload: pair.payload, members, onSettled }
    const outgoing = this.#lastOutgoing.get(pair.key)
    const isOutgoing = outgoing !== undefined && Buffer.compare(outgoing.payload, pair.payload) === 0
    ;(isOutgoing ? outgoing.questions : this.#questions).push(question)
    this.#flushSoon()
  }

  /** The number of local changes so far; see {@link hasSent}. */
  get localCount(): number {
    return this.#localCount
  }

  /** Whether none of the first `count` local changes is queued or in flight. */
  hasSent(count: number): boolean {
    const [sentCount = this.#batchedCount] = this.#inFlight
    return sentCount >= count
  }

  close(): void {
    this.#isClosed = true
    this.#cancelFlush?.()
  }

  /** Whether a repair is too large for gossip. Otherwise a new member would gossip the whole store, which everybody has, for minutes. */
  #isLeftToAntiEntropy(): boolean {
    if (this.#links.hasGossipOnlyMember) return false
    const now = this.#options.system.now()
    const isLarge = now < this.#largeRepairEndsAt || this.#options.isGossipSaturated()
    if (isLarge) this.#largeRepairEndsAt = now + REPAIR_GAP_MS
    return isLarge
  }

  get #isConnectedToAll(): boolean {
    const links = this.#links
    const isUp = (member: string): boolean => links.find(member)?.status === 'up'
    return !this.hasOversizedValue && !links.hasGossipOnlyMember && links.overlay.members.every(isUp)
  }

  #broadcast(change: KvBroadcast): void {
    const { key, payload, part } = change
    const outgoing = { key, payload, part, change, questions: [] }
    this.#localCount++
    this.#outgoing.push(outgoing)
    this.#lastOutgoing.set(key, outgoing)
    this.#flushSoon()
  }

  #flushSoon(): void {
    if (this.#cancelFlush || this.#isClosed) return
    const { system } = this.#options
    const delayMs = this.#flushedAt + PACE_MS_PER_PEER * this.#links.overlay.peers.length - system.now()
    if (delayMs > 0) {
      this.#cancelFlush = system.arm(delayMs, () => this.#flush())
      return
    }
    // With a timer the process would sleep first, and on a busy machine wait for its turn.
    this.#cancelFlush = () => {}
    system.afterIo(() => this.#isClosed || this.#flush())
  }

  #flush(): void {
    const [outgoing, unrouted, questions] = [this.#outgoing, this.#unrouted, this.#questions]
    this.#outgoing = []
    this.#unrouted = []
    this.#questions = []
    this.#lastOutgoing.clear()
    this.#cancelFlush = undefined
    this.#flushedAt = this.#options.system.now()
    this.#sendLocal(outgoing, questions)
    if (unrouted.length > 0) this.#sendUnrouted(unrouted, this.#successors())
    this.#sendQuestions(questions)
  }

  /** Adds to `unasked` the questions for members that get their changes through a relay. */
  #sendLocal(outgoing: readonly Outgoing[], unasked: Question[]): void {
    const { system, gossip, onProgress } = this.#options
    for (const { changes, pairs, positions } of packBatches(outgoing, system.wallNow())) {
      const before = this.#batchedCount
      this.#inFlight.add(before)
      this.#batchedCount += changes.length
      const questions = changes.map((each) => each.questions)
      const isAwaited = this.isFlushing || questions.some(({ length }) => length > 0)
      const isGossiped = this.#links.hasGossipOnlyMember
      const batch: Batch = {
        pairs,
        isRouted: true,
        mayDetour: true,
        onReceipt: isAwaited ? settling(questions, positions) : undefined,
        onUnreached: this.#fallback(pairs, () => {
          for (const { change, payload } of changes)
            if (this.#recent.take(payload, system.now()) || !isGossiped) gossip(change)
        }),
        onEnd: () => {
          this.#inFlight.delete(before)
          onProgress()
        },
      }
      const recipients = this.#tree.broadcast(batch, [this.#links.overlay.everyone])
      for (const question of questions.flat())
        unasked.push({ ...question, members: question.members.filter((member) => !recipients.has(member)) })
    }
  }

  #sendUnrouted(changes: readonly KvBroadcast[], members: readonly string[]): void {
    if (members.length === 0) return
    // Not merged by key: the receiver gossips them, and others recognise a change by its bytes.
    const separate = changes.map(({ key, payload }) => ({ key, payload }))
    for (const { pairs } of packBatches(separate, this.#options.system.wallNow()))
      this.#tree.sendTo({ pairs, isRouted: false, onUnreached: this.#fallback(pairs) }, members)
  }

  #sendQuestions(questions: readonly Question[]): void {
    const byMember = new Map<string, Question[]>()
    for (const question of questions)
      for (const member of question.members) if (!byMember.get(member)?.push(question)) byMember.set(member, [question])
    for (const [member, own] of byMember)
      for (const { changes, pairs, positions } of packBatches(own, this.#options.system.wallNow())) {
        const onReceipt = settling(
          changes.map((question) => [question]),
          positions,
        )
        if (this.#tree.sendTo({ pairs, isRouted: true, onReceipt }, [member]).size === 0) onReceipt(member, undefined)
      }
  }

  /** The successors up to the first working relay, which passes an unrouted change on in turn. Members of older releases do not. */
  #successors(): string[] {
    const links = this.#links
    const successors: string[] = []
    for (const member of links.overlay.members.slice(0, MAX_LEAVES)) {
      const link = links.find(member)
      // Among members that only gossip, dialling unknown ones would mostly fail.
      if (link ? link.status === 'unsupported' : links.hasGossipOnlyMember) continue
      successors.push(member)
      if (link?.canRelay && link.isHealthy) break
    }
    return successors
  }

  /** What to do when a member may not get a batch: start the epidemic, once, and send the member the pairs as packets. */
  #fallback(pairs: Uint8Array, gossip?: () => void): NonNullable<Batch['onUnreached']> {
    const { host, system } = this.#options
    let isGossiped = false
    const gossipOnce = (): void => {
      if (!isGossiped && !this.#isClosed) gossip?.() // mutant: start-gossip
      isGossiped = true
    }
    return (member) => {
      const link = member === undefined ? undefined : this.#links.find(member)
      // Members that only gossip get nothing else, as among Go members, where zone-aware routing decides who talks to whom.
      if (link === undefined || link.status === 'unsupported') return gossipOnce()
      const payloads = payloadsOf(pairs, MAX_HEDGED_PAIRS + 1)
      const isHedged = payloads.length <= MAX_HEDGED_PAIRS
      if (isHedged || !link.isUsable) gossipOnce()
      else system.arm(STALL_CONFIRMATION_MS, () => link.isHealthy || gossipOnce())
      for (const payload of isHedged ? payloads : []) host.sendPacket?.(link.member, payload) // mutant: fallback-packet
    }
  }

  #gossipRecent(payload: Uint8Array): void {
    const change = this.#recent.take(payload, this.#options.system.now())
    if (change) this.#options.gossip(change)
  }

  #maySendAll(pairs: Uint8Array): boolean {
    const reader = new FullStateReader(pairs, MAX_STATE_PAIRS)
    for (let pair = reader.next(); pair; pair = reader.next()) if (!this.#options.maySend(pair.codecId)) return false
    return reader.fault === undefined
  }
}

/** The first encoded pairs of a batch, as views. */
function payloadsOf(pairs: Uint8Array, maxCount: number): Uint8Array[] {
  const reader = new FullStateReader(pairs, maxCount)
  const payloads: Uint8Array[] = []
  while (reader.next()) payloads.push(reader.message)
  return payloads
}

/** Passes a receipt on to the questions about each change of a batch. `positions` has the position of each change's pair. */
const settling =
  (questions: readonly (readonly Question[])[], positions: readonly number[]) =>
  (member: string, receipt: ReceiptMessage | undefined): void => {
    const refused = new Set(receipt?.refused)
    for (const [index, own] of questions.entries())
      for (const { onSettled } of own) onSettled(member, receipt && !refused.has(positions[index]!))
  }
