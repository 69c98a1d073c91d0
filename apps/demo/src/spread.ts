/** The measurement of one ring change: when each member stored it, and by which route it came. */
import type { EntryVersion, Notice, Route } from './messages.ts'

type RingStored = Extract<Notice, { type: 'ring-stored' }>

/** The outcome for one member. */
export type Arrival = { readonly member: string } & (
  | { readonly route: Route | 'local'; readonly afterMs: number }
  | { readonly route: 'waiting' | 'killed' }
)

/** A change that inverts the read-only flag of the writer's instance. */
export class Spread {
  readonly writer: string
  readonly readOnly: boolean
  readonly #previousTimestamp: number
  // Invariant: an outcome other than 'waiting' is final.
  readonly #outcomes: Map<string, RingStored | 'waiting' | 'killed'>

  /** `previous` is the writer's own entry before the change. `members` includes the writer. */
  constructor(writer: string, previous: EntryVersion, members: readonly string[]) {
    this.writer = writer
    this.readOnly = !previous.readOnly
    this.#previousTimestamp = previous.timestamp
    this.#outcomes = new Map(members.map((member) => [member, 'waiting']))
  }

  /** When the writer stored the change. Another member's report of it may arrive before the writer's. */
  get writtenAt(): number | undefined {
    const outcome = this.#outcomes.get(this.writer)
    return typeof outcome === 'object' ? outcome.at : undefined
  }

  get isComplete(): boolean {
    return ![...this.#outcomes.values()].includes('waiting')
  }

  /** Time until the last member stored the change, once none is waiting. */
  get lastAfterMs(): number | undefined {
    if (!this.isComplete || this.writtenAt === undefined) return undefined
    return Math.max(...this.arrivals.map((arrival) => ('afterMs' in arrival ? arrival.afterMs : 0)))
  }

  get arrivals(): readonly Arrival[] {
    const { writtenAt } = this
    return Array.from(this.#outcomes, ([member, outcome]): Arrival => {
      if (typeof outcome === 'string') return { member, route: outcome }
      if (writtenAt === undefined) return { member, route: 'waiting' }
      return { member, route: outcome.route, afterMs: Math.max(0, outcome.at - writtenAt) }
    })
  }

  /** Records a member's new copy of the ring. An entry from before the change may have the same flag. */
  stored(member: string, notice: RingStored): void {
    const entry = notice.entries[this.writer]
    const hasChange = entry?.readOnly === this.readOnly && entry.timestamp > this.#previousTimestamp
    if (hasChange) this.#settle(member, notice)
  }

  killed(member: string): void {
    this.#settle(member, 'killed')
  }

  #settle(member: string, outcome: RingStored | 'killed'): void {
    if (this.#outcomes.get(member) === 'waiting') this.#outcomes.set(member, outcome)
  }
}
