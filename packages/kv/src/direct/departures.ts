/** Remembers the members that are leaving, and those that have recently failed and may still be running. */
import type { KvHost } from '../contract/delegate.ts'
import type { KvSystem } from '../contract/system.ts'
import type { Absence } from '../replica/unknown-deletions.ts'

/** Maximum number of failed members that a store remembers. The oldest is forgotten first. */
export const MAX_MISSING_MEMBERS = 256
/** How long a store remembers a failed member. */
const MISSING_MS = 600_000

export class Departures {
  // Invariant: `#failed` is in the order of the failures, and has at most MAX_MISSING_MEMBERS.
  /** Called when a member that was declared dead joins again. */
  onReturn: ((absence: Absence) => void) | undefined
  /** When each member failed. A member that joins afterwards counts as its replacement. */
  readonly #failed = new Map<string, { readonly atMs: number; readonly startedAtMs: number; isReplaced: boolean }>()
  /** The incarnations of the live members that are leaving. */
  readonly #leaving = new Map<string, number | undefined>()
  readonly #host: KvHost
  readonly #system: KvSystem

  constructor(host: KvHost, system: KvSystem) {
    this.#host = host
    this.#system = system
  }

  /** `startedAtMs` is the start time that the member announces, if any. */
  memberChanged(type: 'join' | 'fail' | 'leave', member: string, startedAtMs = 0): void {
    const failed = this.#failed
    const failure = failed.get(member)
    failed.delete(member)
    if (type === 'join' && failure?.isReplaced !== false) for (const each of failed.values()) each.isReplaced = true
    if (type === 'fail') failed.set(member, { atMs: this.#system.now(), startedAtMs, isReplaced: false })
    if (failed.size > MAX_MISSING_MEMBERS) failed.delete(failed.keys().next().value!)
    if (type !== 'join') this.#leaving.delete(member)
    else if (failure)
      this.onReturn?.({
        absentMs: this.#system.now() - failure.atMs,
        oldStartMs: failure.startedAtMs,
        newStartMs: startedAtMs,
      })
  }

  /** Returns the members that have failed recently, and have neither returned nor been replaced. */
  missing(isHearsayOnly = false): string[] {
    const sinceMs = this.#system.now() - MISSING_MS
    return Array.from(this.#failed).flatMap(([member, { atMs, startedAtMs, isReplaced }]) =>
      atMs > sinceMs && !isReplaced && (!isHearsayOnly || startedAtMs > 0) ? [member] : [],
    )
  }

  /** Handles a leave notice. */
  noticeArrived(member: string): void {
    const host = this.#host
    if (host.memberNames?.().includes(member)) this.#leaving.set(member, host.incarnationOf?.(member))
  }

  isLeaving(member: string): boolean {
    // A new incarnation may be a new process.
    return this.#leaving.has(member) && this.#leaving.get(member) === this.#host.incarnationOf?.(member)
  }
}
