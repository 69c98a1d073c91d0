/** The expiring entries that one call of an update function has iterated over. */
import { KvError } from '../types/errors.ts'

export class IteratedEntries {
  /** The names of the latest iteration. Few functions ask for one, and a list fills several times faster than a set. */
  readonly #latest: string[] = []
  readonly #earlier = new Set<string>()

  /** Moves the list into the set, so that repeated iterations take no more memory. */
  index(): void {
    for (const name of this.#latest) this.#earlier.add(name)
    this.#latest.length = 0
  }

  add(name: string): void {
    this.#latest.push(name)
  }

  has(name: string): boolean {
    this.index()
    return this.#earlier.has(name)
  }
}

/** Prepares the call of an update function for an iteration, and returns the record to which that adds its entries. */
export function beginIteration(call: { iterated: IteratedEntries | undefined }): IteratedEntries {
  call.iterated ??= new IteratedEntries()
  call.iterated.index()
  return call.iterated
}

/**
 * The error for a write without `ttlMs` of an expiring entry that was only iterated over. The function may have used the
 * entry's value, or merely counted it.
 */
export const unstatedDeadline = (write: string, toKeep: string, toClear: string): KvError =>
  new KvError(
    'VALUE_INVALID',
    `${write} expires, and the update function has only iterated over it, so it must say what becomes of the deadline. To keep it, ${toKeep}. To remove it, write ${toClear}. For a new one, pass { ttlMs }.`,
  )
