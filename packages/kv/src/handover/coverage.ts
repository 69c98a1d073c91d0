/** Tracks the passes of a handover. A pass is a series of comparisons with one member that covers the whole store. */
import type { HandoverCoverage } from '../peers/anti-entropy.ts'
import { MAX_COMPARED_TYPES } from '../peers/messages.ts'

export class Coverage implements HandoverCoverage {
  probedCodecs: readonly number[] = []
  /** The buckets that the current pass with each member has compared. */
  readonly #buckets = new Map<string, Set<string>>()
  /** The members that lack a value despite the repairs of the current pass. */
  readonly #incomplete = new Set<string>()

  has(member: string, bucket: string): boolean {
    return this.#buckets.get(member)?.has(bucket) ?? false
  }

  add(member: string, buckets: readonly string[]): void {
    this.#buckets.set(member, new Set([...(this.#buckets.get(member) ?? []), ...buckets]))
  }

  clear(member: string): void {
    this.#buckets.delete(member)
  }

  markIncomplete(member: string): void {
    this.#incomplete.add(member)
  }

  endPass(member: string): 'in-sync' | 'incomplete' {
    // Types beyond the limit of one comparison have not been checked.
    return this.#incomplete.delete(member) || this.probedCodecs.length >= MAX_COMPARED_TYPES ? 'incomplete' : 'in-sync'
  }

  retain(members: ReadonlySet<string>): void {
    for (const table of [this.#buckets, this.#incomplete])
      for (const member of table.keys()) if (!members.has(member)) table.delete(member)
  }
}
