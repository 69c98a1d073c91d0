/**
 * Anti-entropy (Demers et al., 1987) as a state machine without I/O: finds the keys on which two stores differ, so
 * that `repairs.ts` can send each what it lacks. The stores compare digests of all values, then of the buckets that
 * differ, then of the keys in those buckets. Each message is answered from the current contents of the store, so the
 * responder is stateless, and leads only to a message of the next kind.
 */

import {
  type BucketKeys,
  type BucketsMessage,
  type DifferencesMessage,
  encodeStoreMessage,
  type KeysMessage,
  MAX_COMPARED_TYPES,
  type TotalsMessage,
} from '../connections/messages.ts'
import type { DeletionLog } from '../replica/deletion-log.ts'
import { type BucketDigests, type BucketSums, bucketOf, digestOf, selectEntries, totalOf } from '../replica/digests.ts'
import type { Entry } from '../replica/entry.ts'
import { asUnixMs, randomBelow, type UnixMs } from '../types/system.ts'
import type { AnyValueType } from '../types/value-type.ts'
import { addDigests } from '../values/common.ts'
import type { UnappliedPairs } from './unapplied-pairs.ts'

/** The id of the deletion log in `totals`. It cannot collide with a value type, because a codec id is never empty. */
export const LOG_CODEC: number = digestOf('')

/** Interval between comparisons with a random member, unless a loss or a repair triggers one earlier. */
export const COMPARE_INTERVAL_MS = 30_000
/** Initial delay of an anti-entropy comparison after a lost change or a repair. It doubles until two stores agree. */
const FIRST_GAP_MS = 1000
/** Timeout for one comparison. */
const ROUND_TIMEOUT_MS = 60_000
/**
 * Maximum number of new members queued for an anti-entropy comparison. A comparison that finds a difference triggers
 * more.
 */
const MAX_NEW_MEMBERS = 2
/** Maximum number of anti-entropy messages waiting for a reply. */
const MAX_QUESTIONS = 4096
/** Maximum number of keys compared in one round. The next round continues with the rest. */
export const MAX_COMPARED_KEYS = 16_384
/** A value that changed within this time may differ only because the change is still in flight. */
const SETTLED_AFTER_MS = 2000
/** Minimum interval between follow-up comparisons for recently changed keys. */
const SETTLE_EVERY_MS = 10_000
/**
 * Maximum number of comparisons for which the repair of a recently changed key is postponed. Some values never stop
 * changing.
 */
const MAX_POSTPONED = 5
/**
 * Maximum number of repairs of a key that keeps differing in the same way. After that it counts as a disagreement,
 * unless expiry explains the difference.
 */
const MAX_ATTEMPTS = 3
/** Maximum number of disagreements remembered. */
export const MAX_DISAGREEMENTS = 65_536
/** Interval after which the repair of a disagreement is attempted again. */
const RETRY_DISAGREEMENT_MS = 3_600_000
/** Interval at which a store checks whether it would now accept the values that it has rejected. */
const REVIEW_INTERVAL_MS = 10_000

/** The parts of a store that anti-entropy reads. */
export interface ComparedStore {
  entries(): Iterable<Entry>
  readonly digests: Pick<BucketDigests, 'update' | 'of'>
  /** Types whose values may be sent. */
  types(): readonly AnyValueType[]
  /** The deletion log. This module sends only its digest; `DirectReplicator` exchanges the records. */
  readonly log: DeletionLog
  readonly unapplied: UnappliedPairs
  /** The number of new keys that the store would accept. */
  freeKeys(): number
}

type ComparisonMessage = TotalsMessage | BucketsMessage | KeysMessage | DifferencesMessage

export type ComparisonInput =
  /** The set of reachable members has changed. */
  | { readonly kind: 'members'; readonly names: readonly string[] }
  /** A change or a repair may not have reached a member, which may have counted the attempt. */
  | { readonly kind: 'lost'; readonly member: string }
  /** A repair delivered data that other members may lack too. */
  | { readonly kind: 'learned' }
  /** A member has connected again, so earlier repairs may have been lost with its connection or its process. */
  | { readonly kind: 'greeted'; readonly member: string }
  /** This store has rejected a value. */
  | { readonly kind: 'rejected' }
  /** The clock has stepped, so values that were rejected earlier may be accepted now. */
  | { readonly kind: 'clock-stepped' }
  | { readonly kind: 'message'; readonly member: string; readonly message: ComparisonMessage }
  | { readonly kind: 'send-failed'; readonly member: string }
  /** Performs one step of the pending work; see {@link AntiEntropy.isWorking}. */
  | { readonly kind: 'work' }
  | { readonly kind: 'deadline' }

export type ComparisonEffect =
  | { readonly kind: 'send'; readonly member: string; readonly payload: Uint8Array }
  /**
   * A locally started comparison has finished. `differences` counts the keys that differed, excluding disagreements.
   */
  | { readonly kind: 'compared'; readonly member: string; readonly differences: number }
  /** A comparison has started locally. It covers at least the changes so far. */
  | { readonly kind: 'started'; readonly member: string }
  /** Whole values must be sent to a member. */
  | { readonly kind: 'repair'; readonly member: string; readonly entries: readonly Entry[] }
  /** A locally started comparison has found no difference at all. */
  | { readonly kind: 'agreed'; readonly member: string }

/** A comparison started by this store. */
interface Round {
  readonly member: string
  readonly endsAt: number
  /** Whether some differing buckets were deferred to the next comparison. */
  isCut: boolean
}

/** Whether a value expires or awaits its purge, which each member does by its own clock. */
const isEnding = ({ expiresAt, deleted }: Entry): boolean => expiresAt !== undefined || deleted

/** Deletes a member's entries from a table whose keys begin with the name of a member and a space. */
function deleteEntriesOf(member: string, table: Map<string, unknown>): void {
  for (const name of table.keys()) if (name.startsWith(`${member} `)) table.delete(name)
}

export class AntiEntropy {
  // Invariants: while `#names` has a member, a round is running or `#nextAt` is set. `#disagreements` has only those
  // members. `#attempts` and `#postponed` have at most MAX_DISAGREEMENTS entries, and `#requests` at most
  // MAX_QUESTIONS.
  readonly #store: ComparedStore
  readonly #random: (() => number) | undefined
  #names: readonly string[] = []
  /** Members that have priority for the next anti-entropy comparison. */
  readonly #due = new Set<string>()
  /** Members for which changes were lost. */
  readonly #lossy = new Set<string>()
  #round: Round | undefined
  #nextAt: number | undefined
  #gapMs = FIRST_GAP_MS
  /**
   * Messages waiting for a reply. Each member has at most two: one for a local comparison, and one for a comparison
   * that it started.
   */
  readonly #requests = new Map<string, { readonly member: string; readonly request: ComparisonMessage | undefined }>()
  #work: Iterator<void, void> | undefined
  /** Number of repair attempts and time of the last one, keyed by member, key hash and the two differing digests. */
  readonly #attempts = new Map<string, { readonly count: number; readonly at: number }>()
  /** For each member, the number of keys that still differ after their values were exchanged. */
  readonly #disagreements = new Map<string, number>()
  /** How often each key was deferred to the next comparison with a member. */
  readonly #postponed = new Map<string, number>()
  #typeTurn = 0
  #settlesAgainAt = 0
  #reviewAt = Number.POSITIVE_INFINITY
  #reviewCount = 0
  #now = 0
  #wallNow = asUnixMs(0)
  #effects: ComparisonEffect[] = []

  /** `random` returns a uniform random number in [0, 1). Default: `Math.random`. */
  constructor(store: ComparedStore, random?: () => number) {
    this.#store = store
    this.#random = random
  }

  handle(input: ComparisonInput, now: number, wallNow: UnixMs): readonly ComparisonEffect[] {
    this.#now = now
    this.#wallNow = wallNow
    const effects: ComparisonEffect[] = []
    this.#effects = effects
    switch (input.kind) {
      case 'members':
        this.#setMembers(input.names)
        break
      case 'lost':
        if (this.#names.includes(input.member)) {
          this.#due.add(input.member)
          this.#lossy.add(input.member)
        }
        this.#compareSoon()
        break
      case 'learned':
        this.#compareSoon()
        break
      case 'greeted':
        deleteEntriesOf(input.member, this.#attempts)
        break
      case 'rejected':
        this.#reviewAt = Math.min(this.#reviewAt, now + REVIEW_INTERVAL_MS)
        break
      case 'clock-stepped':
        this.#startOver()
        break
      case 'message':
        this.#enqueue(input.member, input.message)
        break
      case 'send-failed':
        if (this.#round?.member === input.member) this.#failRound()
        break
      case 'work':
        this.#doWork()
        break
      case 'deadline':
        this.#reachDeadline()
        break
    }
    return effects
  }

  nextDeadline(): { readonly at: number } | undefined {
    const at = this.#round?.endsAt ?? Math.min(this.#nextAt ?? this.#reviewAt, this.#reviewAt)
    return at === Number.POSITIVE_INFINITY ? undefined : { at }
  }

  /** Number of keys on which this store cannot converge with a peer: the maximum over all peers. */
  get disagreementCount(): number {
    return Math.max(0, ...this.#disagreements.values())
  }

  /** Whether work is pending. Each `work` input performs about a millisecond of it. */
  get isWorking(): boolean {
    return this.#work !== undefined || this.#requests.size > 0
  }

  #setMembers(names: readonly string[]): void {
    const before = new Set(this.#names)
    const now = new Set(names)
    this.#names = names
    for (const table of [this.#due, this.#lossy])
      for (const name of table.keys()) if (!now.has(name)) table.delete(name)
    for (const name of before) if (!now.has(name)) this.#forgetDifferences(name)
    if (this.#round && !now.has(this.#round.member)) this.#endRound()
    const added = names.filter((name) => !before.has(name))
    this.#makeSomeDue(added)
    if (names.length === 0) this.#nextAt = undefined
    else if (this.#due.size > 0) this.#compareSoon()
    else this.#nextAt ??= this.#now + this.#vary(COMPARE_INTERVAL_MS)
  }

  /** Moves random members from `candidates` to the priority set, until it has {@link MAX_NEW_MEMBERS} members. */
  #makeSomeDue(candidates: string[]): void {
    while (candidates.length > 0 && this.#due.size < MAX_NEW_MEMBERS)
      this.#due.add(candidates.splice(randomBelow(candidates.length, this.#random), 1)[0]!)
  }

  #startOver(): void {
    this.#attempts.clear()
    for (const name of this.#names) this.#lossy.add(name)
    this.#makeSomeDue([...this.#names])
    this.#gapMs = FIRST_GAP_MS
    this.#compareSoon()
  }

  #forgetDifferences(member: string): void {
    this.#disagreements.delete(member)
    deleteEntriesOf(member, this.#attempts)
    deleteEntriesOf(member, this.#postponed)
  }

  /** Handles a comparison of `typeCount` types that has found no difference. */
  #agreed(member: string, typeCount: number): void {
    // If the types take turns, an omitted one may still differ, and its repairs must keep backing off.
    if (typeCount >= MAX_COMPARED_TYPES - 1) this.#disagreements.delete(member)
    else this.#forgetDifferences(member)
  }

  /** Schedules comparisons with the members whose rejected values this store would now accept. */
  #reviewRejections(): void {
    const { unapplied } = this.#store
    unapplied.review(this.#store.freeKeys())
    this.#reviewCount++
    this.#reviewAt = unapplied.hasRejections ? this.#now + REVIEW_INTERVAL_MS : Number.POSITIVE_INFINITY
    if (unapplied.wanted.size === 0) return
    const senders = new Set(Array.from(unapplied.wanted.values(), ({ member }) => member))
    for (const name of this.#names) if (senders.has(name)) this.#due.add(name)
    this.#gapMs = FIRST_GAP_MS
    this.#compareSoon()
  }

  /** Adds jitter, so that members that were repaired at the same time do not compare at the same time. */
  #vary(ms: number): number {
    return 0.75 * ms + randomBelow(ms / 2, this.#random)
  }

  #compareSoon(): void {
    if (this.#names.length === 0) return
    const at = this.#now + this.#vary(this.#gapMs)
    this.#nextAt = Math.min(this.#nextAt ?? at, at)
  }

  #reachDeadline(): void {
    if (this.#round) {
      if (this.#round.endsAt <= this.#now) this.#failRound()
      return
    }
    if (this.#reviewAt <= this.#now) this.#reviewRejections()
    if (this.#nextAt === undefined || this.#nextAt > this.#now) return
    this.#nextAt = undefined
    const member = this.#nextMember()
    if (member !== undefined) this.#startRound(member) // mutant: start-comparison
  }

  #startRound(member: string): void {
    this.#due.delete(member)
    this.#round = { member, endsAt: this.#now + ROUND_TIMEOUT_MS, isCut: false }
    this.#enqueue(member, undefined)
  }

  #nextMember(): string | undefined {
    const [due] = this.#due
    if (due !== undefined) return due
    // Prefer members with lost changes only half of the time, so that an unreachable one cannot starve the others.
    const names = this.#lossy.size > 0 && randomBelow(2, this.#random) === 0 ? [...this.#lossy] : this.#names
    return names[randomBelow(names.length, this.#random)]
  }

  /** Queues a message to be answered or, without a message, the start of a comparison. */
  #enqueue(member: string, request: ComparisonMessage | undefined): void {
    const isTheirs = request?.kind === 'totals' || request?.kind === 'keys'
    if (this.#requests.size < MAX_QUESTIONS) this.#requests.set(`${isTheirs} ${member}`, { member, request })
  }

  #endRound(): void {
    this.#round = undefined
    if (this.#due.size > 0) this.#compareSoon()
    else this.#nextAt ??= this.#now + this.#vary(COMPARE_INTERVAL_MS)
  }

  #failRound(): void {
    this.#gapMs = Math.min(2 * this.#gapMs, COMPARE_INTERVAL_MS)
    this.#compareSoon()
    this.#endRound()
  }

  /**
   * Finishes a comparison. If it found differences, another one follows soon, because other members may lack the same
   * data.
   */
  #compared(member: string, differences: number): void {
    if (this.#round?.member !== member) return
    const { isCut } = this.#round
    this.#effects.push({ kind: 'compared', member, differences })
    const { unapplied } = this.#store
    const wantedCount = unapplied.wanted.size
    // If the sender of a rejected value has gone, a comparison with any member counts as the request for it.
    if (!isCut) unapplied.requested((sender) => sender === member || !this.#names.includes(sender))
    // The member has none of the requested values, so the next ones need not wait for the review interval.
    if (differences === 0 && unapplied.wanted.size < wantedCount) this.#reviewAt = this.#now
    if (differences === 0 && !isCut) this.#gapMs = FIRST_GAP_MS
    else {
      if (isCut) this.#due.add(member)
      this.#compareSoon()
      this.#gapMs = Math.min(2 * this.#gapMs, COMPARE_INTERVAL_MS)
    }
    this.#endRound()
  }

  #doWork(): void {
    if (this.#work === undefined) {
      const [first] = this.#requests
      if (first === undefined) return
      const [name, { member, request }] = first
      this.#requests.delete(name)
      this.#work = this.#answer(member, request)
    }
    if (this.#work.next().done) this.#work = undefined
  }

  /** Answers a member's message, or starts a comparison with the member. */
  *#answer(member: string, request: ComparisonMessage | undefined): Generator<void, void> {
    switch (request?.kind) {
      case undefined: {
        this.#effects.push({ kind: 'started', member })
        const totals = new Map<number, number>()
        for (const [codec, sums] of this.#nextTypes(yield* this.#sums())) totals.set(codec, totalOf(sums))
        totals.set(LOG_CODEC, totalOf(this.#store.log.sums()))
        return this.#send(member, { kind: 'totals', totals })
      }
      case 'totals': {
        const types = new Map<number, BucketSums>()
        // Types that one side lacks are not compared.
        for (const [codec, sums] of yield* this.#sums()) {
          const total = request.totals.get(codec)
          if (total !== undefined && total !== totalOf(sums)) types.set(codec, sums) // mutant: types-differ
        }
        if (types.size === 0) this.#agreed(member, request.totals.size)
        return this.#send(member, { kind: 'buckets', types })
      }
      case 'buckets':
        return yield* this.#answerBuckets(member, request)
      case 'keys':
        return yield* this.#answerKeys(member, request)
      case 'differences': {
        const selected = yield* selectEntries(this.#store.entries(), (_, place) => request.places.has(place))
        this.#repair(member, selected)
        return this.#compared(member, request.places.size)
      }
    }
  }

  /** Returns the bucket sums of each value type, keyed by the digest of its codec id. */
  *#sums(): Generator<void, ReadonlyMap<number, BucketSums>> {
    const { digests } = this.#store
    yield* digests.update()
    return new Map(this.#store.types().map(({ codecId }) => [digestOf(codecId), digests.of(codecId)]))
  }

  /** Selects the types of one comparison. If they do not all fit, they take turns. */
  #nextTypes(sums: ReadonlyMap<number, BucketSums>): (readonly [number, BucketSums])[] {
    // One slot is reserved for the deletion log.
    const count = MAX_COMPARED_TYPES - 1
    const all = [...sums]
    if (all.length <= count) return all
    const first = (count * this.#typeTurn++) % all.length
    return [...all.slice(first), ...all.slice(0, first)].slice(0, count)
  }

  *#answerBuckets(member: string, { types }: BucketsMessage): Generator<void, void> {
    if (types.size === 0) {
      this.#agreed(member, this.#store.types().length)
      if (this.#round?.member === member) this.#effects.push({ kind: 'agreed', member })
      return this.#compared(member, 0)
    }
    const own = yield* this.#sums()
    const wanted: (BucketKeys & { readonly digests: Map<number, number> })[] = []
    for (const [codec, theirs] of types)
      for (const [bucket, sum] of (own.get(codec) ?? []).entries())
        if (sum !== theirs[bucket]) wanted.push({ codec, bucket, digests: new Map() })
    if (wanted.length === 0) return this.#compared(member, 0)
    const bucketFor = this.#bucketFinder(wanted)
    const selected = yield* selectEntries(this.#store.entries(), (codecId, place) => !!bucketFor(codecId, place))
    for (const { entry, place, digest } of selected) {
      const { digests } = bucketFor(entry.type.codecId, place)!
      if (digest > 0) digests.set(place, addDigests(digests.get(place) ?? 0, digest))
    }
    // Alter the digests of the values to fetch again: a sender that has given up retries when the digest changes.
    for (const [place, { codecId }] of this.#store.unapplied.wanted) {
      const digests = bucketFor(codecId, place)?.digests
      digests?.set(place, addDigests(digests.get(place) ?? 0, this.#reviewCount))
    }
    const buckets: BucketKeys[] = []
    let keyCount = 0
    // Start at a random bucket, so that the key limit does not always exclude the same ones.
    const first = randomBelow(wanted.length, this.#random)
    for (const each of [...wanted.slice(first), ...wanted.slice(0, first)]) {
      if (buckets.length > 0 && keyCount + each.digests.size > MAX_COMPARED_KEYS) break
      keyCount += each.digests.size
      buckets.push(each)
    }
    if (this.#round?.member === member) this.#round.isCut = buckets.length < wanted.length
    this.#send(member, { kind: 'keys', isLossy: this.#lossy.delete(member), buckets })
  }

  *#answerKeys(member: string, { isLossy, buckets }: KeysMessage): Generator<void, void> {
    const theirs = [...new Map(buckets.map((each) => [`${each.codec} ${each.bucket}`, each])).values()]
    const bucketFor = this.#bucketFinder(theirs)
    const selected = yield* selectEntries(this.#store.entries(), (codecId, place) => !!bucketFor(codecId, place))
    const own = new Map<ReadonlyMap<number, number>, Map<number, number>>()
    for (const { digests } of theirs) own.set(digests, new Map())
    for (const { entry, place, digest } of selected) {
      const digests = own.get(bucketFor(entry.type.codecId, place)!.digests)!
      digests.set(place, addDigests(digests.get(place) ?? 0, digest))
    }
    const places = new Set<number>()
    const isFresh = ({ updatedAt }: Entry): boolean => this.#wallNow - updatedAt < SETTLED_AFTER_MS
    const fresh = new Set(isLossy ? [] : selected.filter(({ entry }) => isFresh(entry)).map(({ place }) => place))
    const ending = new Set(selected.filter(({ entry }) => isEnding(entry)).map(({ place }) => place))
    const disagreements = new Set<number>()
    for (const [digests, ours] of own)
      for (const place of new Set([...digests.keys(), ...ours.keys()])) {
        const [a, b] = [digests.get(place) ?? 0, ours.get(place) ?? 0]
        if (a === b || (fresh.has(place) && this.#postpone(member, place))) continue
        if (this.#mayAgree(member, place, a, b) || isLossy) places.add(place)
        else if (!this.#store.unapplied.differsByTime(place, ending.has(place))) disagreements.add(place)
      }
    this.#disagreements.set(member, disagreements.size)
    // The member may have departed while its request was queued.
    if (!this.#names.includes(member)) this.#forgetDifferences(member)
    this.#send(member, { kind: 'differences', places })
    this.#repair(
      member,
      selected.filter(({ place }) => places.has(place)),
    )
  }

  /** Defers a key to the next comparison with this member. Returns false if it has been deferred too often. */
  #postpone(member: string, place: number): boolean {
    if (this.#postponed.size >= MAX_DISAGREEMENTS) this.#postponed.clear()
    const name = `${member} ${place}`
    const count = this.#postponed.get(name) ?? 0
    if (count >= MAX_POSTPONED) return !this.#postponed.delete(name)
    this.#postponed.set(name, count + 1)
    this.#due.add(member)
    this.#compareWhenSettled()
    return true
  }

  /**
   * Schedules a follow-up comparison after in-flight changes have had time to arrive. It is rate-limited, because under
   * load some changes are always in flight.
   */
  #compareWhenSettled(): void {
    if (this.#now < this.#settlesAgainAt) return
    this.#settlesAgainAt = this.#now + SETTLE_EVERY_MS
    const at = this.#now + SETTLED_AFTER_MS + this.#vary(FIRST_GAP_MS / 2)
    this.#nextAt = Math.min(this.#nextAt ?? at, at)
  }

  /**
   * Records an attempt to repair a key. Returns false if earlier attempts have repeatedly failed to change either
   * digest.
   */
  #mayAgree(member: string, place: number, a: number, b: number): boolean {
    if (this.#attempts.size >= MAX_DISAGREEMENTS) this.#attempts.clear()
    const name = `${member} ${place} ${Math.min(a, b)} ${Math.max(a, b)}`
    const { count, at } = this.#attempts.get(name) ?? { count: 0, at: 0 }
    if (count >= MAX_ATTEMPTS && this.#now - at < RETRY_DISAGREEMENT_MS) return false
    this.#attempts.set(name, { count: count + 1, at: this.#now })
    return true
  }

  /**
   * Returns a function that finds the bucket of a key among `buckets`. It runs for every key, so it allocates nothing.
   */
  #bucketFinder<Bucket extends BucketKeys>(
    buckets: readonly Bucket[],
  ): (codecId: string, place: number) => Bucket | undefined {
    const byCodecId = new Map<string, Map<number, Bucket>>()
    for (const { codecId } of this.#store.types()) {
      const codec = digestOf(codecId)
      byCodecId.set(codecId, new Map(buckets.flatMap((each) => (each.codec === codec ? [[each.bucket, each]] : []))))
    }
    return (codecId, place) => byCodecId.get(codecId)?.get(bucketOf(place))
  }

  #repair(member: string, selected: readonly { readonly entry: Entry }[]): void {
    const codecs = new Set(this.#store.types().map(({ codecId }) => codecId))
    const entries = selected.map(({ entry }) => entry).filter(({ type }) => codecs.has(type.codecId))
    if (entries.length > 0) this.#effects.push({ kind: 'repair', member, entries })
  }

  #send(member: string, message: ComparisonMessage): void {
    this.#effects.push({ kind: 'send', member, payload: encodeStoreMessage(message) })
  }
}
