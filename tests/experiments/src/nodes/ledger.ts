/** Records the writes, sends and deliveries of the applications in a run, outside the nodes. */
import { createHash } from 'node:crypto'
import type { World } from '@hearsay/simulator'

/** Time within which a store change must reach all members. */
const SPREAD_MS = 5000

/** A numbered message of a process. */
export type Letter = { readonly from: number; readonly number: number }

export class Ledger {
  readonly deleted = new Set<string>()
  acknowledgedCount = 0
  writeCount = 0
  readonly #world: World
  readonly #hash = createHash('sha256')
  readonly #writes = new Map<string, { readonly writer: number; readonly atMs: number }>()
  /** Received messages, keyed by sending process, message number and receiver name. */
  readonly #received = new Set<string>()
  #acknowledged: string[] = []
  /** The last message number received, by sending and receiving process. */
  readonly #lastNumbers = new Map<string, number>()
  #deliveryProblem: string | undefined

  constructor(world: World) {
    this.#world = world
  }

  /** Adds an event and its time to the digest. */
  trace(event: string): void {
    this.#hash.update(`${this.#world.now} ${event}\n`)
  }

  digest(): string {
    return this.#hash.copy().digest('hex').slice(0, 16)
  }

  wrote(writer: number, key: string): void {
    this.writeCount++
    this.#writes.set(key, { writer, atMs: this.#world.now })
  }

  /** Records a crash, in which the last writes of the process may be lost. */
  crashed(process: number): void {
    for (const [key, { writer, atMs }] of this.#writes)
      if (writer === process && atMs > this.#world.now - SPREAD_MS) this.#writes.delete(key)
  }

  /** Keys that every member must have by now. */
  dueWrites(): string[] {
    return [...this.#writes].filter(([, { atMs }]) => atMs <= this.#world.now - SPREAD_MS).map(([key]) => key)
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
    this.trace(id)
  }

  acknowledged({ from, number }: Letter, name: string): void {
    this.acknowledgedCount++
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
