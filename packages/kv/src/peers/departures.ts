/** Remembers the members that are leaving, and those that vanished without leaving and may still be running. */
import type { KvHost } from '../contract/delegate.ts'
import { MAX_MISSING_MEMBERS } from './messages.ts'

export class Departures {
  /** The members that failed and have not returned. No amount of time proves that they are not just cut off. */
  readonly missing: Set<string> = new Set()
  /** The incarnations of the live members that are leaving. */
  readonly #leaving = new Map<string, number | undefined>()
  readonly #host: KvHost

  constructor(host: KvHost) {
    this.#host = host
  }

  memberChanged(type: 'join' | 'fail' | 'leave', member: string): void {
    if (type === 'fail') this.#addMissing(member)
    else this.missing.delete(member)
    if (type !== 'join') this.#leaving.delete(member)
  }

  /** Handles a leave notice. Inherits the sender's missing members, except those that membership still tracks. */
  noticeArrived(member: string, missing: readonly string[]): void {
    const host = this.#host
    if (host.memberNames?.().includes(member)) this.#leaving.set(member, host.incarnationOf?.(member))
    for (const name of missing) if (host.incarnationOf?.(name) === undefined) this.#addMissing(name)
  }

  isLeaving(member: string): boolean {
    // A new incarnation may be a new process.
    return this.#leaving.has(member) && this.#leaving.get(member) === this.#host.incarnationOf?.(member)
  }

  #addMissing(member: string): void {
    if (this.missing.size < MAX_MISSING_MEMBERS) this.missing.add(member)
  }
}
