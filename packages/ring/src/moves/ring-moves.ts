/** One member's part in one ring with `handover`: as a caller, as a witness of its founding, and for its instances. */

import { shown, stringOf } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { handoverIn, isKept, lineageIn, NO_DATA } from '../instances/marks.ts'
import {
  DEFAULT_HEARTBEAT_TIMEOUT_MS,
  DEFAULT_REPLICATION_FACTOR,
  FORGET_AFTER_TIMEOUTS,
} from '../instances/stated-settings.ts'
import type { RingView } from '../lookup/ring-view.ts'
import type { JoinOptions, RingOptions } from '../options/ring-options.ts'
import type { FanOut } from '../requests/fan-out.ts'
import type { ReplicaCall } from '../requests/replica-call.ts'
import { Witness } from './founding.ts'
import { Holder } from './holder.ts'
import type { MovesHost } from './host.ts'
import { MovingInstance } from './instance.ts'
import { type MoveKind, moversOf, seatOf } from './layout.ts'
import { type MoveCounters, RingLink } from './link.ts'
import { runMove, SECOND_RING, unsupported } from './mover.ts'
import { type AskPlaced, PlacedFanOut } from './placed-fan-out.ts'
import type { InstanceRequest, MemberCalls, MemberRequest } from './protocol.ts'
import { type InstanceRecord, newRecord, parseRecord } from './record.ts'
import { FORGET_STALL_MS } from './removals.ts'
import type { RingProblem } from './waits.ts'

/** The result of `Ring.moveStatus`. */
export interface MoveStatus {
  /** The move that has the turn, if any. */
  readonly move?: {
    /**
     * `refill` copies the keys of an instance that has lost its data, and `spread` the data of one from a second founding.
     */
    readonly kind: MoveKind
    readonly instance: string
    /** That instance, and those that join or leave with it. */
    readonly instances: readonly string[]
    /** The member that runs the move. */
    readonly member: string
    /**
     * What has been copied so far, or `undefined` if that member does not respond. `share` estimates the fraction that
     * is done, from 0 to 1.
     */
    readonly progress: { readonly items: number; readonly bytes: number; readonly share?: number } | undefined
  }
  /** The running instances that wait for their turn to join or to refill. */
  readonly waiting: readonly string[]
  /** The instances that have keys, and are stopped or lack their data. */
  readonly unavailable: readonly string[]
  /** The running instances that may lack acknowledged writes, until they have repaired their keys. */
  readonly behind: readonly string[]
  /** The number of replicas that each key has in the layout, and the most that it has had for a minute. */
  readonly copies: { readonly count: number; readonly most: number }
}

/** The result of `Ring.moveMetrics`. */
export interface MoveMetrics extends Readonly<MoveCounters> {
  /**
   * The status as this member knows it, with progress only for a move that it runs. `undefined` unless it runs an
   * instance or a move.
   */
  readonly status: MoveStatus | undefined
}

export class RingMoves {
  readonly #link: RingLink
  readonly #witness = new Witness()
  readonly #holders = new Map<string, Holder>()
  /** For each instance that has left, when its last call of `drop` ends. */
  readonly #drops = new Map<string, Promise<unknown>>()
  readonly #placedViews = new WeakMap<RingView, boolean>()

  constructor(key: string, host: MovesHost) {
    this.#link = new RingLink(key, host, this.#holders)
  }

  get counters(): Readonly<MoveCounters> {
    return this.#link.counters
  }

  /** Returns the data of an instance that this member runs with `handover`. */
  holder(id: string): Holder | undefined {
    return this.#holders.get(id)
  }

  /** Whether a layout places the ring's keys. In a ring without hooks, the entries do. */
  isPlaced(view: RingView): boolean {
    if (!this.#placedViews.has(view)) {
      const entries = view.instances.filter(({ tokens }) => tokens.length > 0)
      const isNew = entries.length > 0 && entries.every(({ versions }) => handoverIn(versions) === NO_DATA)
      this.#placedViews.set(view, isNew || entries.some(({ versions }) => lineageIn(versions) !== undefined))
    }
    return this.#placedViews.get(view)!
  }

  fanOut(call: ReplicaCall, ask: AskPlaced): FanOut {
    return new PlacedFanOut(call, this.#link, ask)
  }

  /** Reads the record of an instance's previous process. A damaged one counts as a new volume. */
  async load({ tokenStore, instance }: RingOptions): Promise<InstanceRecord | undefined> {
    const text = await tokenStore?.record?.load()
    try {
      return text === undefined ? undefined : parseRecord(text)
    } catch (error) {
      const fields = { ring: this.#link.key, instance: instance.id, why: stringOf(error) }
      this.#link.host.logger.warn("the instance's record is corrupt, so it copies its data again", {
        ...fields,
        code: 'HEARSAY_RING_RECORD_DAMAGED',
      })
      return undefined
    }
  }

  /** Creates the instance, which answers requests from now on. Its registration joins and closes it. */
  open(
    options: RingOptions,
    { handover, keepOnLeave = false, mayFound }: JoinOptions,
    saved: InstanceRecord | undefined,
  ) {
    const { instance, tokenStore, hasRandomId, heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS } = options
    const { replicationFactor = DEFAULT_REPLICATION_FACTOR, zoneAwareness = false } = options
    const { id, zone = '' } = instance
    const link = this.#link
    const file = hasRandomId ? undefined : tokenStore?.record
    const record = (file && saved) ?? newRecord()
    const seat = record.layout ? seatOf(record.layout, id) : undefined
    if (seat && seat.zone !== zone && keepOnLeave && record.isKept && record.filled)
      throw new RingError(
        'OPTION_INVALID',
        `zone: ${shown(id)} has its keys in the zone ${shown(seat.zone)} of the ring ${link.key}. Join with that zone, and leave with keepEntry: false first`,
      )
    // The only instance of a ring has whatever is left of its data.
    const isSole = seat?.zone === zone && record.layout!.seats.length === 1
    if (!(keepOnLeave && record.isKept) && !isSole) record.filled = null // mutant: empty-unless-kept
    if (handover!.isNew && !isSole) record.filled = null // mutant: new-storage
    this.#assertHasHooks(id)
    record.isKept = keepOnLeave
    const earlierDrop = this.#drops.get(id)
    const holder: Holder = new Holder(link, id, handover!, record, file, () => {
      this.#holders.delete(id)
      const dropped = Promise.all([earlierDrop, holder.dropped])
      this.#drops.set(id, dropped)
      void dropped.then(() => this.#drops.get(id) === dropped && this.#drops.delete(id))
    })
    this.#holders.set(id, holder)
    holder.start()
    const forgetAfterMs = options.autoForgetSparesData ? undefined : options.autoForgetAfterMs
    return new MovingInstance(link, holder, {
      replicationFactor,
      zoneAwareness,
      zone,
      mayFound,
      earlierDrop,
      forgetAfterMs: forgetAfterMs ?? FORGET_AFTER_TIMEOUTS * heartbeatTimeoutMs,
    })
  }

  /** Refuses a join before it has changed an entry, if the ring's data lies where its entries have put it. */
  #assertHasHooks(id: string): void {
    const { host, key } = this.#link
    const without = host
      .view()
      .instances.filter(({ tokens, versions }) => tokens.length > 0 && handoverIn(versions) === undefined)
    const other = without.find((entry) => entry.id !== id)
    if (other) throw unsupported(key, other.id)
    // mutant: no-upgrade-in-place
    if (without.some(({ versions, state }) => isKept(versions, state === 'LEAVING')))
      throw new RingError(
        'MOVE_UNSUPPORTED',
        `${shown(id)} has its data in the ring ${key} from a time without handover. ${SECOND_RING}`,
      )
  }

  /** Resolves with whether an instance answers a request. */
  async answers(id: string): Promise<boolean> {
    return (await this.#link.greet(id)) !== undefined
  }

  problems(): RingProblem[] {
    return this.#link.waits.problems()
  }

  reportMisses(): Promise<unknown>[] {
    return this.#link.missed.flush()
  }

  close(): void {
    this.#link.missed.close()
  }

  /** Moves the keys of a stopped instance to others. Resolves with whether it had any. */
  async forget(id: string, acceptsLoss: boolean): Promise<boolean> {
    const link = this.#link
    await link.refresh()
    const isNeeded = (): boolean => link.layout !== undefined && seatOf(link.layout, id) !== undefined
    const entry = link.host.view().instance(id)
    const lineage = entry && lineageIn(entry.versions)
    if (lineage !== undefined && link.layout === undefined && !acceptsLoss)
      throw new RingError(
        'MOVE_BLOCKED',
        `${shown(id)} was not forgotten, because no instance of the ring ${link.key} is running that could take its keys. Start them, or give up its data with acceptLoss: true`,
      )
    if (!isNeeded()) return false
    await runMove(link, { kind: 'leave', id, acceptsLoss, isNeeded, stallMs: FORGET_STALL_MS })
    return true
  }

  async status(): Promise<MoveStatus> {
    const link = this.#link
    await link.refresh()
    const answers = await link.poll(link.placement?.seats.keys() ?? [])
    const behind = [...answers].flatMap(([id, { isBehind }]) => (isBehind ? id : []))
    const [status, move] = [this.#knownStatus(behind), link.layout?.move]
    if (!move) return status
    const progress = await link.callMember(move.driver, 'driving', { run: move.run }).catch(() => null)
    return { ...status, move: { ...status.move!, progress: progress ?? undefined } }
  }

  /** The status without a request, or `undefined` on a member that is not notified of changes to the layout. */
  get localStatus(): MoveStatus | undefined {
    return this.#holders.size > 0 || this.#link.driving.size > 0 ? this.#knownStatus() : undefined
  }

  #knownStatus(reported: readonly string[] = []): MoveStatus {
    const link = this.#link
    const { move, seats = [], copies } = link.layout ?? {}
    const instances = move ? moversOf(move) : []
    const isWaiting = (id: string): boolean => !instances.includes(id) && link.routeTo(id) !== undefined
    const entries = link.host.view().instances
    const empty = new Set(entries.filter(({ versions }) => handoverIn(versions) === NO_DATA).map(({ id }) => id))
    const unavailable = seats.filter(({ id, isLacking }) => isLacking || empty.has(id) || !link.routeTo(id))
    const own = [...this.#holders].flatMap(([id, { isBehind }]) => (isBehind ? id : []))
    const behind = new Set([...reported, ...own, ...link.missed.ids])
    const count = link.placement?.copyCount ?? 0
    const status = {
      waiting: [...empty].filter(isWaiting),
      unavailable: unavailable.map(({ id }) => id).filter((id) => move?.kind !== 'join' || !instances.includes(id)),
      behind: seats.flatMap((seat) => (behind.has(seat.id) && !unavailable.includes(seat) ? seat.id : [])).sort(),
      copies: { count, most: Math.max(count, copies?.most ?? 0) },
    }
    if (!move) return status
    const progress = link.driving.get(move.run)
    return { ...status, move: { kind: move.kind, instance: move.id, instances, member: move.driver, progress } }
  }

  /** Answers a request of `MOVES_REQUEST`. */
  answer(request: InstanceRequest | MemberRequest): unknown {
    const link = this.#link
    if ('to' in request) return this.#holders.get(request.to)?.answer(request) ?? { kind: 'absent' }
    if (request.op === 'found') return this.#witness.answer(link, request.args as MemberCalls['found'][0])
    return link.driving.get((request.args as MemberCalls['driving'][0]).run) ?? null
  }
}
