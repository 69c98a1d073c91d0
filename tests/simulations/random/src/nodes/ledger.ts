/** Records the writes, sends and deliveries of the applications in a run, outside the nodes. */
import { Journal } from '../harness/journal.ts'

/** Time within which a store change must reach all members. */
const SPREAD_MS = 5000

/** A numbered message of a process. */
export type Letter = { readonly from: number; readonly number: number }

export class Ledger extends Journal {
  readonly deleted = new Set<string>()
  readonly #writes = new Map<string, { readonly writer: number; readonly atMs: number }>()
  /** Received messages, keyed by sending process, message number and receiver name. */
  readonly #received = new Set<string>()
  #acknowledged: string[] = []
  /** The last message number received, by sending and receiving process. */
  readonly #lastNumbers = new Map<string, number>()
  #deliveryProblem: string | undefined

  wrote(writer: number, key: string): void {
    this.count('store writes')
    this.#writes.set(key, { writer, atMs: this.now })
  }

  /** Records a crash, in which the last writes of the process may be lost. */
  crashed(process: number): void {
    for (const [key, { writer, atMs }] of this.#writes)
      if (writer === process && atMs > this.now - SPREAD_MS) this.#writes.delete(key)
  }

  /** Keys that every member must have by now. */
  dueWrites(): string[] {
    return [...this.#writes].filter(([, { atMs }]) => atMs <= this.now - SPREAD_MS).map(([key]) => key)
  }

  removed(key: string): void {
    this.#writes.delete(key)
    this.deleted.add(key)
  }

  received({ from, number }: Letter, process: number, name: string): void {
    const id = `message ${number} of process ${from} to ${name}`
    const pair = `${from}>${process}`
    const last = this.#lastNumbers.get(pair) ?? 0
    if (this.#received.has(id)) this.#deliveryProblem ??= `${id} arrived twice`
    else if (number < last) this.#deliveryProblem ??= `${id} arrived after message ${last}`
    this.#received.add(id)
    this.#lastNumbers.set(pair, number)
    this.trace(id, true)
  }

  acknowledged({ from, number }: Letter, name: string): void {
    this.count('acknowledged messages')
    this.#acknowledged.push(`message ${number} of process ${from} to ${name}`)
  }

  /**
   * Returns the first message since the last call that was duplicated, reordered, or lost despite being acknowledged.
   */
  takeDeliveryProblem(): string | undefined {
    const lost = this.#acknowledged.find((id) => !this.#received.has(id))
    const problem = this.#deliveryProblem ?? (lost && `${lost} was acknowledged, but did not arrive`)
    this.#acknowledged = []
    this.#deliveryProblem = undefined
    return problem
  }
}
