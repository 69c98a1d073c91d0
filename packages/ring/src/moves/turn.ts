/**
 * Decides who moves next. All instances that wait to leave go in one move, ahead of those that wait to join, which go in
 * one move too. The one with the smallest id runs it. These rules only save time: the votes keep any order safe.
 */
import { handoverIn, NO_DATA } from '../instances/marks.ts'
import { type Layout, MAX_SEATS, type MoveKind, type Seat, seatOf } from './layout.ts'
import type { RingLink } from './link.ts'
import { Placement } from './placement.ts'
import type { Wish } from './protocol.ts'

/** How long an instance waits for the others to say what they wait for. */
const WISH_WAIT_MS = 500
/** How long it leaves the turn to one with a smaller id. */
const DEFER_MS = 1500
/** How long it leaves the turn to a leave that does not begin. */
const YIELD_MS = 5000
/** How long a leave waits for a join that would keep the number of copies. */
const JOIN_WAIT_MS = 10_000

export interface MoveRequest {
  readonly kind: MoveKind
  readonly id: string
  /** The place of an instance that joins or refills. */
  readonly seat?: Omit<Seat, 'since' | 'isLacking'> | undefined
  readonly acceptsLoss?: boolean | undefined
  /** Whether an instance asks for its own join or leave, which can then share a turn with those of others. */
  readonly isOwn?: boolean | undefined
  /** Whether the move is still needed in a layout. It ends without an error when it is not. */
  isNeeded(layout: Layout): boolean
  /** Called when the move has the turn. */
  onTurn?(): void
  /** How long the move may go without progress, its own or that of the move ahead of it. */
  readonly stallMs: number
  /** How long it waits for instances that it lacks. Default: `stallMs`. */
  readonly blockedMs?: number | undefined
  readonly signal?: AbortSignal | undefined
}

export class Turn {
  /** A move that has lacked instances neither joins nor delays others, which may be what it lacks. */
  wasBlocked = false
  readonly #link: RingLink
  readonly #request: MoveRequest
  readonly #run: number
  readonly #startMs: number
  /** The companions of the latest attempt, and those that move by themselves because an attempt has failed. */
  #companions: readonly string[] = []
  readonly #dismissed = new Set<string>()
  #free: { readonly layout: Layout; readonly sinceMs: number } | undefined

  constructor(link: RingLink, request: MoveRequest, run: number) {
    this.#link = link
    this.#request = request
    this.#run = run
    this.#startMs = link.host.system.now()
  }

  get wish(): Wish | null {
    const { kind, id, seat = null, isOwn, isNeeded } = this.#request
    const { layout } = this.#link
    const isWaiting = isOwn && !this.wasBlocked && layout !== undefined && isNeeded(layout)
    return isWaiting && (kind === 'join' || kind === 'leave') ? { kind, id, run: this.#run, seat } : null
  }

  /** Whether this is a leave that ends the layout's join. Without a spare instance, it first gives the join some time. */
  interrupts(layout: Layout): boolean {
    const move = layout.move!
    if (this.wish?.kind !== 'leave' || move.kind !== 'join' || !this.#link.host.knowsCompanions()) return false
    const count = layout.seats.length - 1 - (move.companions?.length ?? 0)
    const hasWaited = this.#link.host.system.now() - this.#startMs >= JOIN_WAIT_MS
    return count > layout.replicationFactor || (count > 1 && hasWaited)
  }

  /** Resolves with those that move with this instance, or with `undefined` if the turn is another's. */
  async companionsIn(layout: Layout): Promise<readonly Wish[] | undefined> {
    const link = this.#link
    const { kind, id, seat } = this.#request
    this.#companions = []
    // The removal of a stopped instance restores copies, so it waits for nobody.
    if (!(this.wish || (seat && !this.wasBlocked)) || !link.host.knowsCompanions()) return []
    if (this.#free?.layout !== layout) this.#free = { layout, sinceMs: link.host.system.now() }
    const freeForMs = link.host.system.now() - this.#free.sinceMs
    const joiners = kind === 'join' ? this.#joinersIn(layout) : []
    // Hundreds of instances may be waiting to join, so only the first asks the others.
    if (freeForMs < DEFER_MS && joiners.some((other) => other < id)) return undefined
    const asked = [...Placement.of(layout).seats.keys(), ...joiners].filter((other) => other !== id)
    const answers = await link.poll(asked, { asksWish: true }, WISH_WAIT_MS)
    const wishes = [...answers.values()].flatMap(({ wish }) => wish ?? []).sort((a, b) => (a.id < b.id ? -1 : 1))
    if (kind !== 'leave' && freeForMs < YIELD_MS && wishes.some((each) => each.kind === 'leave')) return undefined // mutant: leaves-first
    const alike = wishes.filter((each) => each.kind === kind && !this.#dismissed.has(each.id))
    if (freeForMs < DEFER_MS && alike.some((each) => each.id < id)) return undefined
    // One instance has to stay for the data.
    const room = kind === 'leave' ? layout.seats.length - 2 : MAX_SEATS - layout.seats.length - 1
    const companions = alike.slice(0, Math.max(0, room)) // mutant: move-together
    this.#companions = companions.map((each) => each.id)
    return companions
  }

  /**
   * Called when an attempt has lacked these instances. Returns whether the next one goes without companions that it
   * had: without those among the missing, or else without all.
   */
  dismissCompanions(missing: readonly string[]): boolean {
    const culprits = this.#companions.filter((id) => missing.includes(id))
    const dismissed = culprits.length > 0 ? culprits : this.#companions
    for (const id of dismissed) this.#dismissed.add(id)
    this.#companions = []
    return dismissed.length > 0
  }

  #joinersIn(layout: Layout): string[] {
    const link = this.#link
    const empty = link.host.view().instances.filter(({ versions }) => handoverIn(versions) === NO_DATA)
    return empty.flatMap(({ id }) => (seatOf(layout, id) || !link.routeTo(id) || this.#dismissed.has(id) ? [] : id))
  }
}
