/**
 * Makes a replica's memory follow the live keys. An expired entry becomes a marker. A marker is sent to every replica,
 * which **settles** it, and is removed after a delay, when no older entry can still be on its way.
 */
import type { ReplicaRpc, Ring } from '@hearsay/ring'
import { pause } from '@hearsay/runtime/internal'
import type { Register } from '../calls/register.ts'
import { markerOf, type Version } from '../entry.ts'
import { EXPIRY_GRACE_MS, MARKER_DELAY_MS, type Protocol } from '../protocol.ts'
import { type Due, PAGE_ROWS, type Table } from '../storage/table.ts'
import type { MapSystem } from '../system.ts'

const TICK_MS = 5000
/** Delay before a row is tried again, after a replica of its key has failed. */
const RETRY_MS = 30_000
/** Maximum number of calls that a sweep runs at a time. */
const MAX_CALLS = 32
/**
 * A sweep whose rows are overdue by this long takes larger pages. On a member that is overloaded, every request is slow,
 * so it has to end more keys with each than all running calls can write.
 */
const BACKLOG_MS = 3 * TICK_MS
const BACKLOG_PAGE_ROWS = 8 * PAGE_ROWS

const keyOf = ({ key }: Version): string => key

export class Sweeper {
  readonly #ring: Ring
  readonly #table: Table
  readonly #register: Register
  readonly #system: MapSystem
  readonly #merge: ReplicaRpc<Protocol['merge']>
  readonly #inspect: ReplicaRpc<Protocol['inspect']>
  readonly #settle: ReplicaRpc<Protocol['settle']>
  readonly #stopped = new AbortController()
  /** The delay is counted in ticks, so that a process that was paused first handles the requests that waited for it. */
  #tick = 0

  constructor(ring: Ring, protocol: Protocol, table: Table, register: Register, system: MapSystem) {
    this.#ring = ring
    this.#table = table
    this.#register = register
    this.#system = system
    this.#merge = ring.rpc(protocol.merge)
    this.#inspect = ring.rpc(protocol.inspect)
    this.#settle = ring.rpc(protocol.settle)
  }

  start(): void {
    void this.#repeat(() => this.#removeSettled())
    void this.#repeat(() => this.#sweepDue())
  }

  stop(): void {
    this.#stopped.abort()
  }

  /** Called for the markers that all replicas have. */
  settled(markers: readonly Version[]): void {
    for (const marker of markers) this.#table.settle(marker, this.#tick)
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    const { signal } = this.#stopped
    // The replicas of a key take turns, and the first does the work for all.
    await pause(this.#system, TICK_MS * this.#system.random(), signal, false)
    while (!signal.aborted) {
      // A failing disk fails the calls too, which report it. The rows stay for the next tick.
      await step().catch(() => {})
      await pause(this.#system, TICK_MS, signal, false)
    }
  }

  async #removeSettled(): Promise<void> {
    const { signal } = this.#stopped
    this.#tick++
    const settledBy = this.#tick - 1 - MARKER_DELAY_MS / TICK_MS // mutant: map-marker-delay
    while (!signal.aborted && this.#table.removeSettled(settledBy) === PAGE_ROWS)
      await pause(this.#system, 0, signal, false)
  }

  /** Ends with the first page that is not full, or of which nothing succeeds. */
  async #sweepDue(): Promise<void> {
    const { signal } = this.#stopped
    for (let goesOn = true; goesOn && !signal.aborted; await pause(this.#system, 0, signal, false)) {
      const wallMs = Math.floor(this.#system.wallNow())
      const limit = this.#table.due(wallMs - BACKLOG_MS, 1).length > 0 ? BACKLOG_PAGE_ROWS : PAGE_ROWS
      const due = this.#table.due(wallMs, limit)
      const ended = await this.#endTogether(due.filter(({ isMarker }) => !isMarker)).catch(() => new Set())
      let hasSucceeded = ended.size > 0
      // The member's own replica may have failed to store their markers.
      for (const row of signal.aborted ? [] : due)
        if (ended.has(row)) this.#table.postpone(row, wallMs, wallMs + TICK_MS)
      const tasks = this.#tasksOf(due.filter((row) => !ended.has(row))).values()
      const work = async (): Promise<void> => {
        for (const rows of tasks) {
          const waitMs = await this.#sweep(rows).catch(() => undefined)
          hasSucceeded ||= waitMs !== undefined
          // Most have changed by now, and are not affected.
          const dueMs = wallMs + Math.ceil(Number.isFinite(waitMs) ? Math.max(waitMs!, 1) : RETRY_MS)
          for (const row of signal.aborted ? [] : rows) this.#table.postpone(row, wallMs, dueMs)
        }
      }
      await Promise.all(Array.from({ length: Math.min(MAX_CALLS, due.length) }, work))
      goesOn = hasSucceeded && due.length === limit
    }
  }

  /**
   * Replaces expired entries with markers in two requests, since a call for each would not keep up with the writes.
   * Resolves with those, and leaves out the ones about which the replicas or their clocks disagree.
   */
  async #endTogether(rows: readonly Due[]): Promise<ReadonlySet<unknown>> {
    if (rows.length === 0) return new Set()
    const responses = await this.#inspect.all(rows, { withInstance: true })
    const extended = new Set(responses.flatMap(({ answer }) => answer.extended)) // mutant: map-inspects-quorum
    const endedByMs = this.#register.timeOf(responses).earliestMs - EXPIRY_GRACE_MS
    const ended = rows.filter(({ deadlineMs }, at) => !extended.has(at) && deadlineMs! <= endedByMs)
    if (ended.length > 0) await this.#merge.batch(ended.map(markerOf), { key: keyOf })
    return new Set(ended)
  }

  /** Markers with the same replicas share their requests, so that a stopped member holds up only its own. */
  #tasksOf(due: readonly Due[]): (readonly Due[])[] {
    const replicasOf = ({ key }: Due): string =>
      String(
        this.#ring
          .view()
          .preferred(key)
          .map(({ id }) => id)
          .sort(),
      )
    const markers = due.filter(({ isMarker }) => isMarker)
    return [...Map.groupBy(markers, replicasOf).values(), ...due.flatMap((row) => (row.isMarker ? [] : [[row]]))]
  }

  /** Resolves with how long the rows have to wait, if they are still there. This member's clock may be ahead. */
  async #sweep(rows: readonly Due[]): Promise<number> {
    if (!rows[0]!.isMarker) return this.#register.sweep(rows[0]!.key) // mutant: map-sweep-asks-quorum
    const markers = rows.map(markerOf)
    await this.#merge.batch(markers, { key: keyOf, everyReplica: true }) // mutant: map-all-confirm
    await this.#settle.batch(markers, { key: keyOf })
    return RETRY_MS
  }
}
