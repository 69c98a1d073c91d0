/** Numbers this member's writes, and records which of them other members have confirmed. */

import { invariant, runsHearsay, sumOf } from '@hearsay/runtime/internal'
import { reserveOf } from '../replica/reserves.ts'
import type { KvBroadcast } from '../types/delegate.ts'
import { isPeriodic } from '../types/dskit-codecs.ts'

/** Maximum memory for the latest writes. Older writes are known only by their keys. */
export const MAX_LOGGED_BYTES = 1024 * 1024
/** Age at which a later write discards a logged one. Otherwise the log of a slow writer would grow for days. */
export const MAX_LOGGED_AGE_MS = 600_000
/** Number of recent writes whose keys are remembered even after the store has purged them. */
export const MAX_PURGED_WRITES = 4096
/** Maximum number of members whose progress is remembered. The one that was updated longest ago is forgotten first. */
export const MAX_TRACKED_MEMBERS = 1024
/** Memory overhead of a logged write and of each of its names, in addition to its payload. */
const WRITE_OVERHEAD_BYTES = 192
const NAME_OVERHEAD_BYTES = 32

/** The age from which gossip has normally carried a write to every member that was running. */
const SPREAD_MS = 1000

export interface LoggedWrite extends Pick<KvBroadcast, 'key' | 'names' | 'payload'> {
  readonly atMs: number
}

/** Whether a key's writes are numbered. Rings and delay beacons are rewritten on timers, and would slow calls. */
export const isOrdered = (codecId: string): boolean => !isPeriodic(codecId)

/** Whether a key is the application's. Ring entries, published state and delay beacons describe a running member. */
export const isApplicationData = (key: string, codecId: string): boolean =>
  isOrdered(codecId) && reserveOf(key, codecId) === undefined

const sizeOf = ({ payload, names }: LoggedWrite): number =>
  payload.length + WRITE_OVERHEAD_BYTES + NAME_OVERHEAD_BYTES * names.length

interface LoggedStore {
  readonly size: number
  entry(key: string): unknown
}

export class WriteLog {
  /** The number of writes so far, which is also the number of the latest. */
  count = 0
  /** The number of local changes so far, including those that are not numbered. */
  editCount = 0
  /** The number of the latest write that was in no batch. The delivery of a later batch says nothing about it. */
  lastUnbatched = 0
  /** The number up to which some member has confirmed each write, whatever has become of that member since. */
  readonly reach = { anyMember: 0, hearsayMember: 0 }
  /** The keys that a write has left without a value. Unlike a value that has expired, that matters to other members. */
  readonly removals: Set<string> = new Set()
  readonly #store: LoggedStore
  readonly #incarnationOf: (member: string) => number | undefined
  /** The latest writes. Those before `#start` have been discarded. */
  #writes: (LoggedWrite | undefined)[] = []
  #start = 0
  #keepsWrites = false
  /** The latest period of SPREAD_MS that began with a write, and the counts before it and before the previous one. */
  #period = { startMs: Number.NEGATIVE_INFINITY, before: 0, beforePrevious: 0 }
  #bytes = 0
  /** The number of the latest write to each key. */
  readonly #latest = new Map<string, number>()
  /** The keys whose latest write a member has confirmed apart from the other writes. */
  readonly #confirmed = new Set<string>()
  /** The keys whose latest write was in the state of another member, which may be unknown. */
  readonly #echoed = new Set<string>()
  /** For each member, the number up to which it has every write. A new incarnation may be a new process. */
  readonly #progress = new Map<string, { readonly incarnation: number | undefined; count: number }>()

  constructor(store: LoggedStore, incarnationOf: (member: string) => number | undefined) {
    this.#store = store
    this.#incarnationOf = incarnationOf
  }

  /** @internal */
  assertInvariants(): void {
    const kept = this.#writes.slice(this.#start) as LoggedWrite[]
    invariant(this.#bytes === sumOf(kept, sizeOf), 'the byte count is the size of the kept writes')
    invariant(this.#bytes <= MAX_LOGGED_BYTES, 'the kept writes fit into their limit')
    invariant(2 * this.#start <= this.#writes.length, 'at most half of the array is discarded')
    invariant(this.#progress.size <= MAX_TRACKED_MEMBERS, 'the progress of few enough members is remembered')
    const numbers = [...this.#latest.values(), ...this.#progress.values().map(({ count }) => count), kept.length]
    invariant(
      [...numbers, this.reach.anyMember].every((each) => each <= this.count),
      'no number exceeds the count',
    )
    const written = [this.#confirmed, this.#echoed, this.removals].every((keys) => keys.isSubsetOf(this.#latest))
    invariant(written, 'only written keys are confirmed, echoed or removed')
  }

  /** Makes {@link writesAfter} work for later writes, which costs memory. */
  keepWrites(): void {
    this.#keepsWrites = true
  }

  /** `isRemoval` says that the key has no visible value after the write. */
  add({ key, names, payload }: KvBroadcast, codecId: string, atMs: number, isRemoval = false): void {
    this.editCount++
    if (!isOrdered(codecId)) return
    this.#noteTime(atMs)
    this.#number(key, isRemoval)
    if (this.#keepsWrites) this.#keep({ key, names, payload, atMs })
  }

  /** Adds a write that has no broadcast, such as a restored value. Only a comparison can deliver it. */
  addUnsent(key: string, isRemoval: boolean, atMs: number): void {
    this.editCount++
    this.#noteTime(atMs)
    this.#number(key, isRemoval)
    this.lastUnbatched = this.count
    this.#writes = []
    this.#start = this.#bytes = 0
  }

  #noteTime(atMs: number): void {
    if (atMs >= this.#period.startMs + SPREAD_MS)
      this.#period = { startMs: atMs, before: this.count, beforePrevious: this.#period.before }
  }

  /** Returns a number up to which every write has had the time to spread. It may leave out a second of those. */
  spreadCount(now: number): number {
    const { startMs, before, beforePrevious } = this.#period
    return now >= startMs + 2 * SPREAD_MS ? this.count : now >= startMs + SPREAD_MS ? before : beforePrevious
  }

  #number(key: string, isRemoval: boolean): void {
    this.#latest.set(key, ++this.count) // mutant: write-logged
    if (this.#confirmed.size > 0) this.#confirmed.delete(key)
    if (this.#echoed.size > 0) this.#echoed.delete(key)
    if (isRemoval) this.removals.add(key)
    if (this.#latest.size > this.#store.size + 2 * MAX_PURGED_WRITES) this.#forgetPurgedKeys()
  }

  /** Returns all writes after the first `count`, or `undefined` if some have been discarded. */
  writesAfter(count: number): readonly LoggedWrite[] | undefined {
    const start = this.#writes.length - (this.count - count)
    return start < this.#start ? undefined : (this.#writes.slice(start) as LoggedWrite[])
  }

  /** Returns the keys of all writes after the first `count`. */
  keysAfter(count: number): string[] {
    const keys: string[] = []
    if (count >= this.count) return keys
    for (const [key, latest] of this.#latest) if (latest > count) keys.push(key)
    return keys
  }

  /** Records that a member has received the writes after the first `from`, up to the number `to`. */
  delivered(member: string, from: number, to: number): void {
    const { reach } = this
    if (from <= reach.anyMember) reach.anyMember = Math.max(reach.anyMember, to)
    if (from <= reach.hearsayMember && runsHearsay(this.#incarnationOf(member) ?? 0))
      reach.hearsayMember = Math.max(reach.hearsayMember, to)
    const known = this.countOf(member)
    if (known < from || known >= to) return
    this.#progress.delete(member)
    this.#progress.set(member, { incarnation: this.#incarnationOf(member), count: to })
    if (this.#progress.size > MAX_TRACKED_MEMBERS) this.#progress.delete(this.#progress.keys().next().value!)
  }

  /** Records that a member has confirmed the value that a key had after `count` writes. */
  confirmed(key: string, count: number): void {
    if ((this.#latest.get(key) ?? Number.POSITIVE_INFINITY) <= count) this.#confirmed.add(key)
  }

  /** Whether a member's state could confirm a write to this key that nothing else has confirmed. */
  awaitsEcho(key: string): boolean {
    return this.reach.hearsayMember < this.latestOf(key) && !this.#echoed.has(key)
  }

  /** Records that another member has sent a key's value as it is now. */
  echoed(key: string): void {
    this.#echoed.add(key)
  }

  isEchoed(key: string): boolean {
    return this.#echoed.has(key)
  }

  /** Makes the echoes so far count like {@link confirmed}, because a member has saved its state. */
  keepEchoes(): void {
    for (const key of this.#echoed) this.#confirmed.add(key)
  }

  /** Whether {@link confirmed} has covered the latest write to a key. */
  isConfirmed(key: string): boolean {
    return this.#confirmed.has(key)
  }

  /** Returns the number of the latest write to a key. */
  latestOf(key: string): number {
    return this.#latest.get(key) ?? 0
  }

  /** Returns the number up to which the member's current process has merged or rejected every write. */
  countOf(member: string): number {
    const { incarnation, count = 0 } = this.#progress.get(member) ?? {}
    return (this.#incarnationOf(member) ?? incarnation) === incarnation ? count : 0
  }

  #keep(write: LoggedWrite): void {
    this.#writes.push(write)
    this.#bytes += sizeOf(write)
    const oldMs = write.atMs - MAX_LOGGED_AGE_MS
    for (let first = this.#writes[this.#start]; first; first = this.#writes[++this.#start]) {
      if (this.#bytes <= MAX_LOGGED_BYTES && first.atMs > oldMs) break
      this.#bytes -= sizeOf(first)
      this.#writes[this.#start] = undefined
    }
    if (2 * this.#start <= this.#writes.length) return
    this.#writes = this.#writes.slice(this.#start)
    this.#start = 0
  }

  #forgetPurgedKeys(): void {
    for (const [key, latest] of this.#latest)
      if (latest <= this.count - MAX_PURGED_WRITES && this.#store.entry(key) === undefined)
        for (const table of [this.#latest, this.#confirmed, this.#echoed, this.removals]) table.delete(key)
  }
}
