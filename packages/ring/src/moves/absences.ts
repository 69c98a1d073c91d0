/** Has a replica repaired when it returns from an absence, since the callers that missed it may have ended. */
import { KeyRanges } from '../lookup/range-set.ts'
import type { Holder } from './holder.ts'
import type { RingLink } from './link.ts'

export class Absences {
  readonly #link: RingLink
  readonly #holder: Holder
  #absent: ReadonlySet<string> = new Set()
  /** Whether most instances have been absent at once, which means that this one was. */
  #wasCutOff = false

  constructor(link: RingLink, holder: Holder) {
    this.#link = link
    this.#holder = holder
  }

  get hasAny(): boolean {
    return this.#absent.size > 0
  }

  observe(): void {
    const link = this.#link
    const ids = [...(link.placement?.seats.keys() ?? [])]
    const absent = new Set(ids.filter((id) => link.routeTo(id) === undefined))
    const returned = ids.filter((id) => this.#absent.has(id) && !absent.has(id))
    if (this.#wasCutOff && returned.length > 0) this.#holder.repair.add(KeyRanges.all)
    for (const id of this.#wasCutOff ? [] : returned) link.missed.note(id) // mutant: absence-repairs
    this.#wasCutOff = absent.size > 0 && (this.#wasCutOff || 2 * absent.size > ids.length)
    this.#absent = absent
  }
}
