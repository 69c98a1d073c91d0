/** Tracks store changes for the live page, with field-level differences and propagation delays. */
import type { KvChange, KvEntry } from '@hearsay/kv'
import { OrderedMap } from '@hearsay/runtime/internal'
import type { AdminKv } from '../admin-node.ts'
import { changedEntries, type Entry, entriesOf, isCustom, type TimeUnit } from './entries.ts'

/** Largest value that the overview reads at startup. Larger values are tracked only through their changes. */
const MAX_READ_BYTES = 64 * 1024
/**
 * Maximum number of entries in a change, or in a value of a custom type, that the overview compares field by field. It
 * only counts a larger change.
 */
export const MAX_COMPARED_ENTRIES = 1000
/** Maximum number of fields shown for one change in the overview. */
export const MAX_SHOWN_FIELDS = 20
/** Maximum number of changes in the overview. */
export const MAX_SHOWN_CHANGES = 60
/**
 * Maximum number of fields that the overview caches across all keys. The least recently changed keys are evicted first.
 */
export const MAX_REMEMBERED_FIELDS = 100_000
/** Maximum number of keys that the overview tracks. Without it, short-lived keys would accumulate forever. */
export const MAX_REMEMBERED_KEYS = 100_000
/** Number of recent propagation delays used to compute the median. */
const MAX_DELAYS = 100

/** One field of a change. */
export interface FieldJson {
  /** Dot-separated path of the field. */
  readonly path: string
  /** The entry that contains the field. Empty if the value has no named entries. */
  readonly entry: string
  /** The field's path within the entry. Empty if the entry is a scalar. */
  readonly name: string
  /** The previous value. Absent when the field is new. */
  readonly before?: string
  /** Empty if the field was removed. */
  readonly after: string
  readonly removed?: true
  /** Set if the entry was written again unchanged. The values are then the times of the two writes. */
  readonly renewed?: true
  /** Set if the values are Unix times. */
  readonly unit?: TimeUnit
  /** The member that wrote the entry, if its type records that. */
  readonly writer?: string
}

/** A change of a key. */
export interface ChangeJson {
  readonly id: string
  readonly key: string
  readonly codec: string
  /** When this node observed the change, in ISO 8601. */
  readonly at: string
  readonly origin: string
  readonly deleted: boolean
  /** Whether the change only renewed entries, as a heartbeat does. */
  readonly routine: boolean
  readonly fields: readonly FieldJson[]
  /** Number of changed fields that are omitted from `fields`, or of entries if there were too many to compare. */
  readonly more: number
}

/** The most recent changes of the store. */
export class Changes {
  readonly #memory = new FieldMemory()
  readonly #delays = new Delays()
  #count = 0
  #latest: readonly ChangeJson[] = []

  /** The recent changes, oldest first. Only the latest routine change of each key is kept. */
  get latest(): readonly ChangeJson[] {
    return this.#latest
  }

  get spread(): SpreadJson {
    return this.#delays.summary
  }

  /** Caches a key's value as the baseline for later changes. */
  begin({ key, deleted, sizeBytes, type, state }: KvEntry): void {
    if (deleted) return
    if (sizeBytes <= MAX_READ_BYTES && this.#memory.hasRoom) this.#memory.learn(key, entriesOf(type, state))
    else this.#memory.skip(key)
  }

  /** Records a change, unless it changed no field and is not a deletion. */
  add(kv: AdminKv, event: KvChange, at: number): void {
    const { key, codecId, change, value, origin, deleted } = event
    const type = kv.type(codecId)
    const entryCount = type?.names(change).length ?? 0
    const isTooLarge = (type && isCustom(type) ? type.names(value).length : entryCount) > MAX_COMPARED_ENTRIES
    const uncompared = isTooLarge ? entryCount : 0
    if (isTooLarge) this.#memory.skip(key)
    const entries = type && !isTooLarge ? changedEntries(type, event) : []
    const changed = entries.length > 0 ? this.#memory.learn(key, entries) : []
    const routine = !deleted && changed.length > 0 && changed.every(({ renewed }) => renewed)
    const fields = routine ? changed : changed.filter(({ renewed }) => !renewed)
    if (kv.get(key) === undefined) this.#memory.delete(key)
    if (fields.length + uncompared === 0 && !deleted) return
    if (origin === 'remote') this.#delays.add(entries, at)
    const added: ChangeJson = {
      id: String(++this.#count),
      key,
      codec: codecId,
      at: new Date(at).toISOString(),
      origin,
      deleted,
      routine,
      fields: fields.slice(0, MAX_SHOWN_FIELDS),
      more: uncompared + Math.max(0, fields.length - MAX_SHOWN_FIELDS),
    }
    const others = added.routine ? this.#latest.filter((each) => !(each.routine && each.key === key)) : this.#latest
    this.#latest = [...others.slice(1 - MAX_SHOWN_CHANGES), added]
  }
}

interface KnownKey {
  /** The latest version of each entry, by path. */
  readonly entries: Map<string, Entry>
  /** The sum of {@link sizeOf} over `entries`. */
  size: number
  /** Whether only the entries seen in changes are cached, and not the full value. */
  readonly isPartial: boolean
}

const sizeOf = (entry: Entry | undefined): number => (entry ? Math.max(1, entry.fields.size) : 0)

/** Caches the last known fields of each key, so that a change can show their previous values. */
export class FieldMemory {
  // Invariant: a key is in at most one of these, and each is ordered from the least to the most recently changed.
  readonly #cached = new OrderedMap<string, KnownKey>()
  readonly #skipped = new OrderedMap<string, true>()
  #size = 0

  /** Whether the cache is below its field limit. */
  get hasRoom(): boolean {
    return this.#size < MAX_REMEMBERED_FIELDS
  }

  /**
   * Records a key without caching its value. An entry of that key is not reported as new when it is first seen, as it
   * may be old.
   */
  skip(key: string): void {
    this.delete(key)
    this.#skipped.set(key, true)
    this.#forget()
  }

  /** Forgets a key that no longer exists. */
  delete(key: string): void {
    this.#size -= this.#cached.get(key)?.size ?? 0
    this.#cached.delete(key)
    this.#skipped.delete(key)
  }

  /** Caches some or all entries of a value. Returns the fields that are new, changed or removed. */
  learn(key: string, entries: readonly Entry[]): readonly FieldJson[] {
    const known = this.#cached.get(key) ?? { entries: new Map(), size: 0, isPartial: this.#skipped.delete(key) }
    this.#cached.set(key, known)
    const different = entries.flatMap((entry) => {
      const old = known.entries.get(entry.path)
      // In a partial cache, a missing entry is unknown, so a removed one must stay.
      const kept = entry.fields.size > 0 || known.isPartial ? entry : undefined
      if (kept) known.entries.set(entry.path, kept)
      else known.entries.delete(entry.path)
      known.size += sizeOf(kept) - sizeOf(old)
      this.#size += sizeOf(kept) - sizeOf(old)
      return old || !known.isPartial ? differences(old, entry) : []
    })
    this.#forget()
    return different
  }

  #forget(): void {
    while (this.#size > MAX_REMEMBERED_FIELDS) {
      const [key] = this.#cached.oldest!
      this.delete(key)
      this.#skipped.set(key, true)
    }
    while (this.#cached.size + this.#skipped.size > MAX_REMEMBERED_KEYS)
      this.delete((this.#skipped.oldest ?? this.#cached.oldest!)[0])
  }
}

/** Returns the fields in which two versions of an entry differ, or else the time of the write if that differs. */
function differences(old: Entry | undefined, entry: Entry): FieldJson[] {
  const { path, name: entryName, fields, units, writer, written } = entry
  const about = { entry: entryName, ...(writer !== undefined && { writer }) }
  const changed: FieldJson[] = []
  for (const name of new Set([...fields.keys(), ...(old?.fields.keys() ?? [])])) {
    const [before, after, unit] = [old?.fields.get(name), fields.get(name), units?.get(name)]
    if (before === after) continue
    changed.push({
      path: [path, name].filter((part) => part !== '').join('.'),
      ...about,
      name,
      ...(before !== undefined && { before }),
      ...(after === undefined ? { after: '', removed: true } : { after }),
      ...(unit && { unit }),
    })
  }
  if (changed.length > 0 || !written || !old?.written || written.time === old.written.time) return changed
  const [before, after] = [String(old.written.time), String(written.time)]
  return [{ path: written.path, ...about, name: '', before, after, unit: written.unit, renewed: true }]
}

/** Propagation delay of recent changes from other members. */
export interface SpreadJson {
  /** Number of timestamped changes in the sample. */
  readonly count: number
  /**
   * Whether the timestamps have millisecond precision. Ring timestamps are in seconds, so the true delays may be
   * shorter.
   */
  readonly exact: boolean
  /** Median delay. */
  readonly medianMs: number
  /** 95th percentile of the delay. */
  readonly p95Ms: number
}

/** Measures propagation delay from the timestamps in changes. Its accuracy depends on the members' clocks. */
class Delays {
  readonly #exact: number[] = []
  readonly #coarse: number[] = []

  /** Records the delay of the newest write among the entries of a remote change that arrived at `now`. */
  add(entries: readonly Entry[], now: number): void {
    const newest = entries.flatMap(({ written }) => written ?? []).sort((a, b) => b.time - a.time)[0]
    if (!newest?.time) return
    const delays = newest.unit === 'ms' ? this.#exact : this.#coarse
    delays.push(Math.max(0, now - newest.time * (newest.unit === 'ms' ? 1 : 1000)))
    if (delays.length > MAX_DELAYS) delays.shift()
  }

  get summary(): SpreadJson {
    const exact = this.#exact.length > 0
    const delays = [...(exact ? this.#exact : this.#coarse)].sort((a, b) => a - b)
    const at = (share: number) => Math.round(delays[Math.ceil(share * delays.length) - 1] ?? 0)
    return { count: delays.length, exact, medianMs: at(0.5), p95Ms: at(0.95) }
  }
}
