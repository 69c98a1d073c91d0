/** Tracks the application's writes on this member, so that a leave can tell whether they end with the process. */
import { MAX_MISSING_MEMBERS } from '../direct/departures.ts'
import { reserveOf } from '../replica/reserves.ts'

/** Maximum number of keys whose confirmations are tracked. Further keys count as unconfirmed. */
export const MAX_TRACKED_KEYS = 1024

/** Whether a key is the application's. Ring entries, published state and delay beacons describe a running member. */
export const isApplicationData = (key: string, codecId: string): boolean =>
  reserveOf(key, codecId) === undefined && codecId !== 'propagationDelayTracker'

export class OwnWrites {
  // Invariants: `#unconfirmed` and `#confirmed` are disjoint, and have at most MAX_TRACKED_KEYS + 1 keys together.
  // `#lacking` and `#failed` are disjoint, and `#failed` has at most MAX_MISSING_MEMBERS.
  /** The number of writes so far. */
  count = 0
  /** The number of local changes that dissemination had seen after the latest write. */
  localCount = 0
  readonly codecIds: Set<string> = new Set()
  /** The keys that no `whenPropagated` has confirmed, each with the number of its latest write. */
  readonly #unconfirmed = new Map<string, number>()
  /** The keys that another member has confirmed. */
  readonly #confirmed = new Set<string>()
  #hasUntracked = false
  /** The members that have joined after a write or missed one, and have not received the whole store since. */
  readonly #lacking = new Set<string>()
  /** The failed members, each with the number of writes at its failure, or -1 if it lacked some. */
  readonly #failed = new Map<string, number>()

  written(key: string, codecId: string, localCount: number): void {
    if (!isApplicationData(key, codecId)) return
    this.count++
    this.localCount = localCount
    this.codecIds.add(codecId)
    if (this.#hasUntracked) return
    this.#confirmed.delete(key)
    this.#unconfirmed.set(key, this.count)
    this.#hasUntracked = this.#unconfirmed.size + this.#confirmed.size > MAX_TRACKED_KEYS
  }

  /** Records that another member has confirmed the value that a key had after `count` writes. */
  confirmed(key: string, count: number): void {
    if ((this.#unconfirmed.get(key) ?? Number.POSITIVE_INFINITY) > count) return
    this.#unconfirmed.delete(key)
    this.#confirmed.add(key)
  }

  get unconfirmedKeys(): Iterable<string> {
    return this.#unconfirmed.keys()
  }

  /** Whether another member has confirmed every write. */
  get areConfirmed(): boolean {
    return !this.#hasUntracked && this.#unconfirmed.size === 0
  }

  /** Whether any written key still exists, as a value or as a deletion. */
  hasAny(exists: (key: string) => boolean): boolean {
    return this.#hasUntracked || [...this.#unconfirmed.keys(), ...this.#confirmed].some(exists)
  }

  memberChanged(type: 'join' | 'fail' | 'leave', member: string): void {
    this.#failed.delete(member)
    if (type === 'join') this.missedBy(member)
    else if (type === 'leave') this.#lacking.delete(member)
    else this.#failed.set(member, this.#lacking.delete(member) ? -1 : this.count)
    if (this.#failed.size > MAX_MISSING_MEMBERS) this.#failed.delete(this.#failed.keys().next().value!)
  }

  missedBy(member: string): void {
    if (this.count > 0 && !this.#failed.has(member)) this.#lacking.add(member)
  }

  /** Records that a member has received the whole store. */
  receivedBy(member: string): void {
    this.#lacking.delete(member)
  }

  /** Whether a member may lack writes, even if they were delivered to another. */
  mayLack(member: string): boolean {
    return this.#lacking.has(member) || (this.#failed.get(member) ?? this.count) < this.count
  }
}
