/**
 * Consistency checker for a cluster's stores: no confirmed write may be lost, and no removed entry may be resurrected.
 * It receives all operations and store snapshots, and reads no clock.
 *
 * A snapshot is checked against the previous snapshot of the same process, and against the operations that the process
 * performed or confirmed. Final snapshots are also checked against all confirmed operations. A write that was
 * superseded by a newer entry or a later removal does not count as lost.
 */

import { isOwnKey } from './keys.ts'
import type { Intent, Operation } from './operation.ts'
import type { EntryView, Holds, KeyView, View } from './view.ts'

/** Retention periods of the stores. */
export interface Memory {
  /** Retention of tombstones, in milliseconds: `left-ingesters-timeout`. */
  readonly tombstonesMs: number
  /** Minimum retention of deleted keys and of the tombstones of hearsay's types: `obsolete-entries-timeout`. */
  readonly deletedKeysMs: number
}

/** A consistency violation. */
export interface Problem {
  readonly kind: 'lost' | 'resurrected'
  /** The member whose store shows the violation. */
  readonly where: string
  readonly what: string
  /** The operation that was undone, or undefined if no response reported its timestamp. */
  readonly operation: Operation | undefined
}

/** An operation that a process must reflect from `sinceMs` on. */
interface Duty {
  readonly operation: Operation
  readonly sinceMs: number
}

/** State of one process, from its start to its exit. */
interface Life {
  readonly startedMs: number
  readonly duties: Map<string, Duty>
  /** Keys that have appeared in the process's snapshots, live or deleted. */
  readonly known: Set<string>
  last: View | undefined
  /** The entries of `last` that were marked as old. */
  remembered?: ReadonlySet<string>
}

/** Tolerance for timestamps rounded to seconds, and for stores that purge tombstones at different times. */
const SLACK_MS = 2500

/** The consistency checker of one run. */
export class Judge {
  readonly operations: Operation[] = []
  /** Violations found during the run. */
  readonly problems: Problem[] = []
  /** Number of times a snapshot was checked against a required operation. */
  checks = 0
  /**
   * Deletions that a member confirmed by not having the key, after which it received the live key for the first time. A
   * peer ignores the deletion of an unknown key. Nothing was resurrected on that member, so this alone is not a
   * violation.
   */
  readonly absences: Operation[] = []
  /**
   * Entries that a hearsay member marked as old and then discarded, because the Go members within its reach lacked
   * them. The final check still requires them.
   */
  discards = 0
  readonly #memory: Memory
  readonly #holds: Holds
  readonly #lives = new Map<string, Life>()
  /** Operations by key and entry name. Key deletions have an empty name. */
  readonly #byPlace = new Map<string, Operation[]>()

  /** `holds` selects the keys that a member can store. Default: all. */
  constructor(memory: Memory, holds: Holds = () => true) {
    this.#memory = memory
    this.#holds = holds
  }

  /** Records a process start. The new process need not have the data of its predecessor. */
  started(member: string, atMs: number): void {
    this.#lives.set(member, { startedMs: atMs, duties: new Map(), known: new Set(), last: undefined })
  }

  /** Records that an operation was sent to a member. */
  began(intent: Intent): Operation {
    const fresh = { outcome: 'pending', endedMs: undefined, timestamp: 0, confirmed: undefined } as const
    const operation: Operation = { ...intent, ...fresh, id: this.operations.length + 1 }
    this.operations.push(operation)
    const place = placeOf(operation)
    const there = this.#byPlace.get(place)
    if (there) there.push(operation)
    else this.#byPlace.set(place, [operation])
    return operation
  }

  /** Records that the member applied the operation. `timestamp` is in Unix seconds. */
  done(operation: Operation, timestamp: number, atMs: number): void {
    Object.assign(operation, { outcome: 'done', timestamp, endedMs: atMs })
    this.#owes(operation.by, operation, atMs)
  }

  /** Records that the operation was a no-op, or that its outcome is unknown. */
  ended(operation: Operation, outcome: 'nothing' | 'unknown', atMs: number): void {
    Object.assign(operation, { outcome, endedMs: atMs })
  }

  /** Records that the members in `proven` confirmed the operation. */
  confirmed(operation: Operation, proven: readonly string[], atMs: number): void {
    operation.confirmed = true
    for (const member of proven) this.#owes(member, operation, atMs)
  }

  /** Records that the wait ended with too few confirmations. */
  unconfirmed(operation: Operation): void {
    operation.confirmed = false
  }

  /** Checks a store snapshot that was requested at `askedMs` and received at `atMs`. */
  saw(member: string, view: View, askedMs: number, atMs: number, remembered: readonly Place[] = []): void {
    const life = this.#lives.get(member)
    if (life === undefined || life.startedMs > askedMs) return
    this.problems.push(...this.#setbacks(member, life, view, atMs))
    life.remembered = new Set(remembered.map(placeOf))
    life.last = view
    for (const [place, { operation, sinceMs }] of life.duties) {
      if (sinceMs > askedMs) continue
      this.checks++
      const kind = this.#undone(operation, view, atMs)
      if (kind === undefined) continue
      if (operation.kind === 'delete' && !life.known.has(operation.key)) this.absences.push(operation)
      else this.problems.push(problem(kind, member, operation, view))
      life.duties.delete(place)
    }
    for (const key of view.keys()) life.known.add(key)
  }

  /** Checks the final snapshot of every member, and returns all violations of the run. */
  conclude(views: ReadonlyMap<string, View>, atMs: number): Problem[] {
    const found = [...this.problems]
    for (const operation of this.operations)
      if (operation.confirmed)
        for (const [member, view] of views) {
          if (!this.#holds(member, operation.key)) continue
          const kind = this.#undone(operation, view, atMs)
          if (kind) found.push(problem(kind, member, operation, view))
        }
    return found
  }

  /**
   * Requires a member to reflect an operation. Replaces the previous requirement for the entry, unless that has a newer
   * timestamp.
   */
  #owes(member: string, operation: Operation, atMs: number): void {
    const life = this.#lives.get(member)
    if (life === undefined || life.startedMs > operation.startedMs) return
    const place = placeOf(operation)
    const before = life.duties.get(place)
    if (before === undefined || before.operation.timestamp <= operation.timestamp)
      life.duties.set(place, { operation, sinceMs: atMs })
  }

  /** Returns the kind of violation if the snapshot fails to reflect the operation. */
  #undone(operation: Operation, view: View, atMs: number): Problem['kind'] | undefined {
    const key = view.get(operation.key)
    if (operation.kind === 'delete') {
      const isLive = key !== undefined && key.deletedAtMs === undefined
      const isRemembered = atMs < operation.startedMs + this.#memory.deletedKeysMs
      return isLive && isRemembered && !this.#isWrittenAfter(operation) ? 'resurrected' : undefined
    }
    const entry = key?.entries.get(operation.name)
    if (operation.kind === 'remove') {
      const isBack = entry !== undefined && !entry.isTombstone && entry.timestamp <= operation.timestamp
      return isBack && this.#remembers(operation.key, operation.timestamp, atMs) ? 'resurrected' : undefined
    }
    if (entry === undefined) return this.#mayBeGone(operation, atMs) ? undefined : 'lost'
    if (entry.timestamp < operation.timestamp) return 'lost'
    return entry.isTombstone && !this.#isRemoved(operation) ? 'lost' : undefined
  }

  /** Finds regressions between two consecutive snapshots of one process. */
  #setbacks(where: string, life: Life, after: View, atMs: number): Problem[] {
    const found: Problem[] = []
    for (const [key, was] of life.last ?? []) {
      const is = after.get(key)
      if (this.#isRevived(key, was, is, atMs))
        found.push({ kind: 'resurrected', where, what: `${key} was deleted`, operation: this.#at(key, '').at(-1) })
      for (const [name, entry] of was.entries) {
        const kind = this.#setback(key, entry, is?.entries.get(name), atMs)
        if (kind === undefined) continue
        const place = placeOf({ key, name })
        if (!is?.entries.has(name) && life.remembered?.has(place)) {
          this.discards++
          life.duties.delete(place)
          continue
        }
        const what = `${key} ${name} was ${told(entry)}, then ${told(is?.entries.get(name))}`
        const operation = this.#at(key, name).find(({ timestamp }) => timestamp === entry.timestamp)
        found.push({ kind, where, what, operation })
      }
    }
    return found
  }

  #setback(key: string, was: EntryView, is: EntryView | undefined, atMs: number): Problem['kind'] | undefined {
    if (is === undefined) {
      // Deleting a key removes all its entries at once. Otherwise only an expired tombstone may disappear.
      if (this.#at(key, '').length > 0) return undefined
      const isForgotten = was.isTombstone && !this.#remembers(key, was.timestamp, atMs + SLACK_MS)
      return isForgotten ? undefined : 'lost'
    }
    if (was.isTombstone && !is.isTombstone && is.timestamp <= was.timestamp)
      return this.#remembers(key, was.timestamp, atMs) ? 'resurrected' : undefined
    return is.timestamp < was.timestamp ? 'lost' : undefined
  }

  #isRevived(key: string, was: KeyView, is: KeyView | undefined, atMs: number): boolean {
    if (was.deletedAtMs === undefined || is === undefined || is.deletedAtMs !== undefined) return false
    const deletedAtMs = was.deletedAtMs
    const isWritten = this.#allOf(key).some(({ kind, startedMs }) => kind === 'write' && startedMs >= deletedAtMs)
    return atMs < deletedAtMs + this.#memory.deletedKeysMs && !isWritten
  }

  #remembers(key: string, timestamp: number, atMs: number): boolean {
    return atMs < timestamp * 1000 + (isOwnKey(key) ? this.#memory.deletedKeysMs : this.#memory.tombstonesMs)
  }

  /** Whether the entry has a removal that is at least as recent as the write, or whose time is unknown. */
  #isRemoved({ key, name, timestamp }: Operation): boolean {
    return this.#at(key, name).some((other) => other.kind === 'remove' && latestOf(other) >= timestamp)
  }

  /** Whether the entry may be absent, because its tombstone expired or its key was deleted. */
  #mayBeGone({ key, name, timestamp }: Operation, atMs: number): boolean {
    if (this.#at(key, '').some(({ outcome }) => outcome !== 'nothing')) return true
    return this.#at(key, name).some(
      (other) =>
        other.kind === 'remove' &&
        latestOf(other) >= timestamp &&
        !this.#remembers(key, Math.floor(other.startedMs / 1000), atMs + SLACK_MS),
    )
  }

  #isWrittenAfter({ key, startedMs }: Operation): boolean {
    return this.#allOf(key).some((other) => other.kind === 'write' && (other.endedMs ?? Infinity) >= startedMs)
  }

  #at(key: string, name: string): readonly Operation[] {
    return this.#byPlace.get(placeOf({ key, name })) ?? []
  }

  #allOf(key: string): Operation[] {
    return this.operations.filter((operation) => operation.key === key)
  }
}

type Place = Pick<Operation, 'key' | 'name'>

const placeOf = ({ key, name }: Place): string => `${key}\0${name}`

/** Upper bound of a removal's timestamp, in Unix seconds. `Infinity` while the response is pending. */
function latestOf({ outcome, timestamp, endedMs }: Operation): number {
  if (outcome === 'nothing') return -1
  return endedMs === undefined ? Infinity : Math.max(timestamp, endedMs / 1000)
}

const told = (entry: EntryView | undefined): string =>
  entry === undefined ? 'gone' : `${entry.isTombstone ? 'removed' : 'there'} at ${entry.timestamp}`

function problem(kind: Problem['kind'], where: string, operation: Operation, view: View): Problem {
  const { key, name, timestamp, by, id } = operation
  const is = name === '' ? 'live' : told(view.get(key)?.entries.get(name))
  const what = `${operation.kind} ${id} of ${`${key} ${name}`.trim()} at ${timestamp} by ${by}: it is ${is}`
  return { kind, where, what, operation }
}
