/** One member's part of a map: its responses to calls, and its hooks for the ring. */
import type { Handover, KeyRanges } from '@hearsay/ring'
import { pause } from '@hearsay/runtime/internal'
import { type Entry, isNewer, type Lifetime, sizeOf } from '../entry.ts'
import { MapError } from '../errors.ts'
import { type Clocks, EXPIRY_GRACE_MS, type Intent, type Item, type Prepared, type Read } from '../protocol.ts'
import { PAGE_ROWS, sizeOfStored, type Table } from '../storage/table.ts'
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
  read(keys: readonly string[], maxValueBytes: number = Number.POSITIVE_INFINITY): Promise<Read> | Read {
    const { table } = this
    const states = keys.map((key) => table.stateOf(key, maxValueBytes))
    const response = { counter: table.counter, wallMs: this.#system.wallNow(), states }
    return table.committed?.then(() => response) ?? response // mutant: map-read-is-durable
  }

  prepare(intents: readonly Intent[]): Prepared {
    const { table, maxBytes } = this
    const { bytes } = table.totals
    const freePages = 2 * bytes < maxBytes ? maxBytes : PAGES_FACTOR * maxBytes + SPARE_PAGE_BYTES - table.pageBytes
    const full = this.#excessOf(intents, Math.min(maxBytes - bytes, freePages))
    const counter = table.counter // mutant: map-counter-outlasts-markers
    return { counter, wallMs: this.#system.wallNow(), full, maxBytes }
  }

  /** Returns the indexes of the values that do not fit after those before them. One that does not grow always fits. */
  #excessOf(intents: readonly Intent[], freeBytes: number): number[] {
    const sizes = intents.map(([key, valueBytes]) => sizeOf(key, valueBytes))
    if (sizes.reduce((sum, size) => sum + size, 0) <= freeBytes) return []
    let leftBytes = freeBytes
    return intents.flatMap(([key], at) => {
      const growth = Math.max(0, sizes[at]! - sizeOfStored(key, this.table.find(key)))
      if (growth > 0 && growth > leftBytes) return at
      leftBytes -= growth
      return []
    })
  }

  inspect(entries: readonly Lifetime[]): Clocks & { extended: number[] } {
    const { table } = this
    const extended = entries.flatMap((entry, at) => (table.hasOtherDeadline(entry) ? at : []))
    return { counter: table.counter, wallMs: this.#system.wallNow(), extended }
  }

  /** Resolves when the items are durable. If some do not fit, it merges the others and throws. */
  merge(items: readonly Item[]): Promise<void> | undefined {
    const { table } = this
    let isFull = false
    for (const item of items)
      if (typeof item === 'number')
        table.raiseCounter(item) // mutant: map-counter-moves
      else if (!this.#mergeEntry(item)) isFull = true
    if (isFull)
      throw new MapError(
        'MAP_FULL',
        `this member has ${HARD_LIMIT_FACTOR} times its maxBytes of ${this.maxBytes}. Raise it, delete keys, or add members`,
      )
    return table.committed // mutant: map-write-is-durable
  }

  /** Returns false if the entry does not fit. */
  #mergeEntry(entry: Entry): boolean {
    const { table } = this
    const { key, value } = entry
    const old = table.find(key)
    if (!isNewer(entry, old)) return true
    const growth = value === null ? 0 : old ? value.length - (old.value ?? 0) : sizeOf(key, value.length)
    if (growth > 0 && table.totals.bytes + growth > HARD_LIMIT_FACTOR * this.maxBytes) return false
    const expiryMs = entry.deadlineMs === null ? null : entry.deadlineMs + EXPIRY_GRACE_MS
    const dueMs = value === null ? this.#system.wallNow() : expiryMs
    table.put(entry, old, dueMs === null ? null : Math.floor(dueMs + SWEEP_SPREAD_MS * this.#system.random()))
    return true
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
