/** Remembers the members that are leaving, and those that have recently failed and may still be running. */

import type { Absence } from '../replica/unknown-deletions.ts'
import type { KvSystem } from '../types/system.ts'

/** Maximum number of failed members that a store remembers. The oldest is forgotten first. */
export const MAX_MISSING_MEMBERS = 256
/** How long a store remembers a failed member. */
const MISSING_MS = 600_000

/** A member that was declared dead. */
export interface Failure {
  readonly member: string
  readonly address: string
  readonly isHearsay: boolean
  readonly atMs: number
  readonly startedAtMs: number
  /** Whether another member has joined since. */
  isReplaced: boolean
}

export class Departures {
  // Invariant: `#failed` is in the order of the failures, and has at most MAX_MISSING_MEMBERS.
  /** Called when a member that was declared dead joins again. */
  onReturn: ((absence: Absence) => void) | undefined
  /** When another member last left, or said that it would. */
  lastLeaveAtMs = Number.NEGATIVE_INFINITY
  readonly #failed = new Map<string, Failure>()
  /** The incarnations of the live members that are leaving. */
  readonly #leaving = new Map<string, number | undefined>()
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
    if (type === 'leave') this.lastLeaveAtMs = atMs
    if (failed.size > MAX_MISSING_MEMBERS) failed.delete(failed.keys().next().value!)
    if (type !== 'join') this.#leaving.delete(member)
    else if (failure)
      this.onReturn?.({ absentMs: atMs - failure.atMs, oldStartMs: failure.startedAtMs, newStartMs: startedAtMs })
  }

  /** Returns the members that have failed recently, unless they have returned or another member has joined since. */
  missing(): Failure[] {
    const sinceMs = this.#system.now() - MISSING_MS
    return [...this.#failed.values()].filter(({ atMs, isReplaced }) => atMs > sinceMs && !isReplaced)
  }

  /** Handles the leave notice of a live member. */
  noticeArrived(member: string): void {
    this.#leaving.set(member, this.#incarnationOf(member))
    this.lastLeaveAtMs = this.#system.now()
  }

  isLeaving(member: string): boolean {
    // A new incarnation may be a new process.
    return this.#leaving.has(member) && this.#leaving.get(member) === this.#incarnationOf(member)
  }
}
