/** One member's part of a map: its responses to calls, and its hooks for the ring. */
import type { Handover, KeyRanges } from '@hearsay/ring'
import { pause } from '@hearsay/runtime/internal'
import { type Entry, isNewer, type Lifetime, sizeOf } from '../entry.ts'
import { MapError } from '../errors.ts'
import { type Clocks, EXPIRY_GRACE_MS, type Item } from '../protocol.ts'
import { PAGE_ROWS, sizeOfEntry, type Table } from '../storage/table.ts'
import type { MapSystem } from '../system.ts'

/**
 * The multiple of `maxBytes` up to which a replica takes entries that others have accepted. It must not refuse those of
 * a member that leaves just because it is full.
 */
const HARD_LIMIT_FACTOR = 2
/** A replica is also full when its pages take this much more than `maxBytes`, as a factor and as a constant. */
const PAGES_FACTOR = 1.25
const SPARE_PAGE_BYTES = 1024 * 1024

/** Each replica delays the sweep of a row by a random part of this, so that they divide a backlog instead of repeating it. */
const SWEEP_SPREAD_MS = 5000

export class Replica {
  readonly table: Table
  readonly maxBytes: number
  readonly handover: Handover<Item>
  readonly #system: MapSystem

  constructor(table: Table, maxBytes: number, system: MapSystem) {
    this.table = table
    this.maxBytes = maxBytes
    this.#system = system
    this.handover = {
      read: (ranges) => this.#items(ranges),
      write: (items) => this.merge(items),
      drop: (ranges) => this.#drop(ranges),
      removesMarkers: true, // mutant: map-drops-stale-data
      isNew: table.isNew,
    }
  }

  /** A caller counts the response as a stored copy, so it waits until the entry is one. */
  read(key: string): Promise<Clocks & { entry: Entry | null }> | (Clocks & { entry: Entry | null }) {
    const { table } = this
    const response = { counter: table.counter, wallMs: this.#system.wallNow(), entry: table.get(key) }
    return table.committed?.then(() => response) ?? response // mutant: map-read-is-durable
  }

  prepare(key: string, valueBytes: number): Clocks & { maxBytes: number | null } {
    const { table, maxBytes } = this
    const size = sizeOf(key, valueBytes)
    const { bytes } = table.totals
    const pageExcess = 2 * bytes < maxBytes ? 0 : table.pageBytes + size - PAGES_FACTOR * maxBytes - SPARE_PAGE_BYTES
    const excess = Math.max(bytes + size - maxBytes, pageExcess)
    const isFull = excess > 0 && table.sizeOf(key) < Math.min(size, excess)
    const counter = table.counter // mutant: map-counter-outlasts-markers
    return { counter, wallMs: this.#system.wallNow(), maxBytes: isFull ? maxBytes : null }
  }

  inspect(entries: readonly Lifetime[]): Clocks & { extended: number[] } {
    const { table } = this
    const extended = entries.flatMap((entry, at) => (table.hasOtherDeadline(entry) ? at : []))
    return { counter: table.counter, wallMs: this.#system.wallNow(), extended }
  }

  /** Resolves when the items are durable. */
  merge(items: readonly Item[]): Promise<void> | undefined {
    const { table } = this
    for (const item of items)
      if (typeof item === 'number')
        table.raiseCounter(item) // mutant: map-counter-moves
      else this.#mergeEntry(item)
    return table.committed // mutant: map-write-is-durable
  }

  #mergeEntry(entry: Entry): void {
    const { table } = this
    const old = table.get(entry.key)
    if (!isNewer(entry, old)) return
    const growth = sizeOfEntry(entry) - sizeOfEntry(old)
    if (entry.value !== null && growth > 0 && table.totals.bytes + growth > HARD_LIMIT_FACTOR * this.maxBytes)
      throw new MapError(
        'MAP_FULL',
        `this member has ${HARD_LIMIT_FACTOR} times its maxBytes of ${this.maxBytes}. Raise it, delete keys, or add members`,
      )
    const expiryMs = entry.deadlineMs === null ? null : entry.deadlineMs + EXPIRY_GRACE_MS
    const dueMs = entry.value === null ? this.#system.wallNow() : expiryMs
    table.put(entry, old, dueMs === null ? null : Math.floor(dueMs + SWEEP_SPREAD_MS * this.#system.random()))
  }

  /** The counter stands for the markers that are gone: later writes must outrank those that other replicas still have. */
  *#items(ranges: KeyRanges): Generator<Item> {
    yield this.table.counter
    for (const range of ranges) yield* this.table.scan(range)
  }

  async #drop(ranges: KeyRanges): Promise<void> {
    const { table } = this
    let count = 0
    for (const range of ranges)
      for (let removed = PAGE_ROWS; removed === PAGE_ROWS;) {
        removed = table.removeRange(range)
        count += removed
        if (count < PAGE_ROWS) continue
        count = 0
        await Promise.all([table.committed, pause(this.#system, 0)])
      }
    await table.committed
  }
}
