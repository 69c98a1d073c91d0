/** The measurement of one ring change: when each member stored it, and by which route it came. */
import type { EntryVersion, Notice, Route } from './messages.ts'

type RingStored = Extract<Notice, { type: 'ring-stored' }>

/** The outcome for one member. */
export type Arrival = { readonly member: string } & (
  | { readonly route: Route | 'local'; readonly afterMs: number }
  | { readonly route: 'waiting' | 'killed' | 'lost' }
)

/** What can make a measurement incomparable with others. */
export type Fault = 'a partition' | 'a stall' | 'a kill'

/** A change that inverts the read-only flag of the writer's instance. */
export class Spread {
  readonly writer: string
  readonly readOnly: boolean
  /** The faults that were present while the change spread. */
  readonly faults: Set<Fault> = new Set()
  readonly #previousTimestamp: number
  readonly #requestedAt: number
  /** The living members whose copy of the ring has the change. Like `faults`, it is final once none is waiting. */
  readonly #holders = new Set<string>()
  // Invariant: an outcome other than 'waiting' is final.
  readonly #outcomes: Map<string, RingStored | 'waiting' | 'killed'>

  /** `previous` is the writer's own entry before the change. `members` includes the writer. */
  constructor(writer: string, previous: EntryVersion, members: readonly string[], requestedAt: number) {
    this.writer = writer
    this.readOnly = !previous.readOnly
    this.#previousTimestamp = previous.timestamp
    this.#requestedAt = requestedAt
    this.#outcomes = new Map(members.map((member) => [member, 'waiting']))
  }

  /**
   * When the writer stored the change, or was asked to if it was killed before it reported that. Another member's
   * report may arrive before the writer's.
   */
  get writtenAt(): number | undefined {
    const outcome = this.#outcomes.get(this.writer)
    if (outcome === 'killed') return this.#requestedAt
    return typeof outcome === 'object' ? outcome.at : undefined
  }

  get isComplete(): boolean {
    return ![...this.#outcomes.values()].includes('waiting')
  }

  /** Whether no living member has the change. A report that was still on its way can end this state. */
  get isLost(): boolean {
    return this.writtenAt !== undefined && this.#holders.size === 0
  }

  /** Time until the last member stored the change, once none is waiting. */
  get lastAfterMs(): number | undefined {
    if (!this.isComplete || this.isLost) return undefined
    return Math.max(...this.arrivals.map((arrival) => ('afterMs' in arrival ? arrival.afterMs : 0)))
  }

  get arrivals(): readonly Arrival[] {
    const { writtenAt } = this
    return Array.from(this.#outcomes, ([member, outcome]): Arrival => {
      if (outcome === 'waiting' && this.isLost) return { member, route: 'lost' }
      if (typeof outcome === 'string') return { member, route: outcome }
      if (writtenAt === undefined) return { member, route: 'waiting' }
      return { member, route: outcome.route, afterMs: Math.max(0, outcome.at - writtenAt) }
    })
  }

  /** Records a member's new copy of the ring. An entry from before the change may have the same flag. */
  stored(member: string, notice: RingStored): void {
    if (this.isComplete) return
    const entry = notice.entries[this.writer]
    const hasChange = entry?.readOnly === this.readOnly && entry.timestamp > this.#previousTimestamp
    if (!hasChange) return void this.#holders.delete(member)
    this.#holders.add(member)
    this.#settle(member, notice)
  }

  killed(member: string): void {
    if (this.isComplete) return
    this.disturb('a kill')
    this.#holders.delete(member)
    this.#settle(member, 'killed')
  }

  disturb(fault: Fault): void {
    if (!this.isComplete) this.faults.add(fault)
  }

  #settle(member: string, outcome: RingStored | 'killed'): void {
    if (this.#outcomes.get(member) === 'waiting') this.#outcomes.set(member, outcome)
  }
}
