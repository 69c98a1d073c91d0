/** Records the writes, sends and deliveries of the applications in a run, outside the nodes. */
import type { World } from '@hearsay/simulator'
import { Journal } from '../harness/journal.ts'
import { WriteLedger, type Writer } from '../harness/write-ledger.ts'

/** Time within which a store change must reach all members. */
const SPREAD_MS = 5000

/** A numbered message of a process. */
export type Letter = { readonly from: number; readonly number: number }

export class Ledger extends Journal {
  readonly writes: WriteLedger
  /** Received messages, keyed by sending process, message number and receiver name. */
  readonly #received = new Set<string>()
  #acknowledged: string[] = []
  /** The last message number received, by sending and receiving process. */
  readonly #lastNumbers = new Map<string, number>()
  #deliveryProblem: string | undefined

  constructor(world: World) {
    super(world)
    this.writes = new WriteLedger(world, this)
  }

  /** The keys that no member may have. */
  get deleted(): string[] {
    return [...this.writes.latest.values()].filter(({ isDeletion }) => isDeletion).map(({ key }) => key)
  }

  /** Records a crash, in which the last writes of the process may be lost. Deletions are given time to spread. */
  crashed(process: Writer): void {
    this.writes.ended(process, 'exited')
    for (const { key, writer, atMs, isDeletion } of this.writes.latest.values())
      if (writer === process && !isDeletion && atMs > this.now - SPREAD_MS) this.writes.latest.delete(key)
  }

  /** Keys that every member must have by now. */
  dueWrites(): string[] {
    return [...this.writes.latest.values()]
      .filter(({ isDeletion, atMs }) => !isDeletion && atMs <= this.now - SPREAD_MS)
      .map(({ key }) => key)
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
