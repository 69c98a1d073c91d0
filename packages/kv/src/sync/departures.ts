/** Remembers the members that are leaving, and those that have recently gone but are still meant to have new writes. */

import type { Absence } from '../replica/unknown-deletions.ts'
import type { KvSystem } from '../types/system.ts'

/** Maximum number of missing members that a store remembers. The oldest is forgotten first. */
export const MAX_MISSING_MEMBERS = 256
/** How long a store remembers a missing member. */
export const MISSING_MS = 600_000

/** Another member, which need not be listed any more. */
export interface Peer {
  readonly member: string
  readonly address: string
  readonly isHearsay: boolean
  /** Set if it has announced its leave and has a `dataDir`, with which it may return. */
  readonly hasLeft?: boolean | undefined
}

interface Departure extends Peer {
  readonly atMs: number
  readonly startedAtMs: number
  /** Whether it was declared dead. That can also follow a leave notice. */
  readonly hasFailed: boolean
  /** Whether another member has joined since. */
  isReplaced: boolean
}

interface Notice {
  readonly incarnation: number | undefined
  /** How many of this member's writes it had at its first notice. */
  readonly writeCount: number
  isSaved: boolean
}

export class Departures {
  // Invariant: `#gone` is in the order of the departures, and has at most MAX_MISSING_MEMBERS.
  /** Called when a member that was declared dead joins again. */
  onReturn: ((absence: Absence) => void) | undefined
  /** Called when a member with a `dataDir` has left. */
  onSaverLeft: (() => void) | undefined
  /** The number up to which a leaving member has said that it has saved this member's writes. */
  savedWrites = 0
  readonly #gone = new Map<string, Departure>()
  readonly #leaving = new Map<string, Notice>()
  /** The latest member that has gone, because its announcement may overtake the notice of its save. */
  #last: { readonly departure: Departure; readonly writeCount: number } | undefined
  readonly #system: KvSystem
  readonly #incarnationOf: (member: string) => number | undefined

  constructor(system: KvSystem, incarnationOf: (member: string) => number | undefined) {
    this.#system = system
    this.#incarnationOf = incarnationOf
  }

  /** `startedAtMs` is the start time that the member announces, if any. `savesStore` is what it advertises. */
  memberChanged(
    type: 'join' | 'fail' | 'leave',
    member: string,
    address: string,
    startedAtMs = 0,
    savesStore = false,
  ): void {
    const gone = this.#gone
    const before = gone.get(member)
    const atMs = this.#system.now()
    gone.delete(member)
    if (type === 'join') {
      if (before?.isReplaced !== false) for (const each of gone.values()) each.isReplaced = true
      if (before?.hasFailed)
        this.onReturn?.({ absentMs: atMs - before.atMs, oldStartMs: before.startedAtMs, newStartMs: startedAtMs })
      return
    }
    const notice = this.#leaving.get(member)
    const hasFailed = type === 'fail'
    const hasLeft = !hasFailed || this.isLeaving(member)
    const isSaver = hasLeft && (savesStore || notice?.isSaved === true)
    this.#leaving.delete(member)
    const isHearsay = startedAtMs > 0
    const departure = { member, address, isHearsay, hasLeft, atMs, startedAtMs, hasFailed, isReplaced: false }
    this.#last = { departure, writeCount: notice?.writeCount ?? 0 }
    if (isSaver || !hasLeft) this.#remember(departure)
    if (isSaver) this.onSaverLeft?.()
  }

  /** Returns the members that have recently failed, or left with a `dataDir`, unless another has joined since. */
  missing(): Peer[] {
    const sinceMs = this.#system.now() - MISSING_MS
    return [...this.#gone.values()].filter(({ atMs, isReplaced }) => atMs > sinceMs && !isReplaced)
  }

  /** Handles the leave notice of a live member. */
  noticeArrived(member: string, writeCount = 0): void {
    if (!this.isLeaving(member))
      this.#leaving.set(member, { incarnation: this.#incarnationOf(member), writeCount, isSaved: false })
  }

  /** Handles the notice that a leaving member has saved its store. */
  saved(member: string): void {
    const notice = this.#leaving.get(member)
    const last = notice === undefined && this.#last?.departure.member === member ? this.#last : undefined
    this.savedWrites = Math.max(this.savedWrites, (notice ?? last)?.writeCount ?? 0)
    if (notice) notice.isSaved = true
    if (last === undefined || this.#gone.has(member)) return
    this.#remember(last.departure)
    this.onSaverLeft?.()
  }

  isLeaving(member: string): boolean {
    // A new incarnation may be a new process.
    return this.#leaving.has(member) && this.#leaving.get(member)!.incarnation === this.#incarnationOf(member)
  }

  /** Whether a leaving member has said that it has saved its store. */
  hasSaved(member: string): boolean {
    return this.#leaving.get(member)?.isSaved === true
  }

  #remember(departure: Departure): void {
    this.#gone.set(departure.member, departure)
    if (this.#gone.size > MAX_MISSING_MEMBERS) this.#gone.delete(this.#gone.keys().next().value!)
  }
}
