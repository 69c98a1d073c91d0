/** Remembers the members that are leaving, and those that have recently failed and may still be running. */

import type { Absence } from '../replica/unknown-deletions.ts'
import type { KvSystem } from '../types/system.ts'

/** Maximum number of failed members that a store remembers. The oldest is forgotten first. */
export const MAX_MISSING_MEMBERS = 256
/** How long a store remembers a failed member. */
const MISSING_MS = 600_000

/** Another member, which need not be listed any more. */
export interface Peer {
  readonly member: string
  readonly address: string
  readonly isHearsay: boolean
}

interface Failure extends Peer {
  readonly atMs: number
  readonly startedAtMs: number
  /** Whether another member has joined since. */
  isReplaced: boolean
}

export class Departures {
  // Invariant: `#failed` is in the order of the failures, and has at most MAX_MISSING_MEMBERS.
  /** Called when a member that was declared dead joins again. */
  onReturn: ((absence: Absence) => void) | undefined
  /** Called when another member says that it is leaving, and when it has left. */
  onLeave: (() => void) | undefined
  /** The number up to which a leaving member has saved this member's writes. */
  savedWrites = 0
  readonly #failed = new Map<string, Failure>()
  /** The members that are leaving, each with how many of this member's writes it had at its first notice. */
  readonly #leaving = new Map<string, { readonly incarnation: number | undefined; readonly writeCount: number }>()
  #lastLeft: { readonly member: string; readonly writeCount: number } | undefined
  readonly #system: KvSystem
  readonly #incarnationOf: (member: string) => number | undefined

  constructor(system: KvSystem, incarnationOf: (member: string) => number | undefined) {
    this.#system = system
    this.#incarnationOf = incarnationOf
  }

  /** `startedAtMs` is the start time that the member announces, if any. */
  memberChanged(type: 'join' | 'fail' | 'leave', member: string, address: string, startedAtMs = 0): void {
    const failed = this.#failed
    const failure = failed.get(member)
    const atMs = this.#system.now()
    failed.delete(member)
    if (type === 'join' && failure?.isReplaced !== false) for (const each of failed.values()) each.isReplaced = true
    if (type === 'fail')
      failed.set(member, { member, address, isHearsay: startedAtMs > 0, atMs, startedAtMs, isReplaced: false })
    if (type === 'leave') this.onLeave?.()
    if (failed.size > MAX_MISSING_MEMBERS) failed.delete(failed.keys().next().value!)
    if (type !== 'join') this.#lastLeft = { member, writeCount: this.#leaving.get(member)?.writeCount ?? 0 }
    if (type !== 'join') this.#leaving.delete(member)
    else if (failure)
      this.onReturn?.({ absentMs: atMs - failure.atMs, oldStartMs: failure.startedAtMs, newStartMs: startedAtMs })
  }

  /** Returns the members that have failed recently, unless they have returned or another member has joined since. */
  missing(): Peer[] {
    const sinceMs = this.#system.now() - MISSING_MS
    return [...this.#failed.values()].filter(({ atMs, isReplaced }) => atMs > sinceMs && !isReplaced)
  }

  /** Handles the leave notice of a live member. */
  noticeArrived(member: string, writeCount = 0): void {
    if (!this.isLeaving(member)) this.#leaving.set(member, { incarnation: this.#incarnationOf(member), writeCount })
    this.onLeave?.()
  }

  saved(member: string): void {
    // The announcement may have overtaken the save.
    const record = this.#leaving.get(member) ?? (this.#lastLeft?.member === member ? this.#lastLeft : undefined)
    this.savedWrites = Math.max(this.savedWrites, record?.writeCount ?? 0)
  }

  isLeaving(member: string): boolean {
    // A new incarnation may be a new process.
    return this.#leaving.has(member) && this.#leaving.get(member)!.incarnation === this.#incarnationOf(member)
  }
}
