/** Tracks store changes for the live page, with field-level differences and propagation delays. */
import type { KvChange, KvEntry } from '@hearsay/kv'
import { OrderedMap } from '@hearsay/runtime/internal'
import type { AdminKv } from '../admin-node.ts'

/** Largest value that the overview reads at startup. Larger values are tracked only through their changes. */
const MAX_READ_BYTES = 64 * 1024
/** Maximum number of entries in a change that the overview compares field by field. It only counts a larger one. */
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
/** Strings in the overview are truncated to this length. */
const MAX_TEXT_LENGTH = 120
/** Longest array that the overview shows in full. Longer arrays are shown as a length and a digest. */
const MAX_ITEMS = 8
/** Number of recent propagation delays used to compute the median. */
const MAX_DELAYS = 100

/** One field of a change. */
export interface FieldJson {
  /** Dot-separated path of the field. */
  readonly path: string
  /** The previous value. Absent when the field is new. */
  readonly before?: string
  readonly after: string
}

/** A change of a key. */
export interface ChangeJson {
  readonly id: string
  readonly key: string
  /** When this node observed the change, in ISO 8601. */
  readonly at: string
  readonly origin: string
  readonly deleted: boolean
  /** Whether only timestamps changed, as in a heartbeat. */
  readonly routine: boolean
  readonly fields: readonly FieldJson[]
  /** Number of changed fields that are omitted from `fields`, or of entries if there were too many to compare. */
  readonly more: number
}

/** The most recent changes of the store. */
export class Changes {
  readonly #memory = new FieldMemory()
  #count = 0
  #latest: readonly ChangeJson[] = []

  /** The recent changes, oldest first. Only the latest routine change of each key is kept. */
  get latest(): readonly ChangeJson[] {
    return this.#latest
  }

  /** Caches a key's value as the baseline for later changes. */
  begin({ key, deleted, sizeBytes, type, state }: KvEntry): void {
    if (deleted) return
    if (sizeBytes <= MAX_READ_BYTES && this.#memory.hasRoom) this.#memory.learn(key, type.toJson(state))
    else this.#memory.skip(key)
  }

  /** Records a change. Returns `undefined` if it changed no field and is not a deletion. */
  add(kv: AdminKv, { key, codecId, change, origin, deleted }: KvChange, at: number): ChangeJson | undefined {
    const type = kv.type(codecId)
    const entryCount = type?.names(change).length ?? 0
    const uncompared = entryCount > MAX_COMPARED_ENTRIES ? entryCount : 0
    if (uncompared > 0) this.#memory.skip(key)
    const changed = type && uncompared === 0 ? this.#memory.learn(key, type.toJson(change)) : []
    const fields = codecId === 'ringDesc' ? changed.filter(({ path }) => !isVersion(path)) : changed
    if (kv.get(key) === undefined) this.#memory.delete(key)
    if (fields.length + uncompared === 0 && !deleted) return undefined
    const added: ChangeJson = {
      id: String(++this.#count),
      key,
      at: new Date(at).toISOString(),
      origin,
      deleted,
      routine:
        !deleted && uncompared === 0 && fields.every(({ path, before }) => before !== undefined && isTimestamp(path)),
      fields: fields.slice(0, MAX_SHOWN_FIELDS),
      more: uncompared + Math.max(0, fields.length - MAX_SHOWN_FIELDS),
    }
    const others = added.routine ? this.#latest.filter((each) => !(each.routine && each.key === key)) : this.#latest
    this.#latest = [...others.slice(1 - MAX_SHOWN_CHANGES), added]
    return added
  }
}

/** Whether a field belongs to a ring entry's `versions`, which hold opaque numbers such as the member's marker. */
const isVersion = (path: string): boolean => /\.versions\.\d+$/.test(path)

const isTimestamp = (path: string): boolean => /(^|\.)(timestamp|timestampMs|published_at)$/.test(path)

interface KnownKey {
  readonly fields: Map<string, string>
  /** The entries seen in changes so far. Set only for a key whose full value is not cached. */
  readonly entries: Set<string> | undefined
}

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
    this.#size -= this.#cached.get(key)?.fields.size ?? 0
    this.#cached.delete(key)
    this.#skipped.delete(key)
  }

  /** Caches a full or partial value. Returns the fields that are new or changed. */
  learn(key: string, json: unknown): readonly FieldJson[] {
    const wasSkipped = this.#skipped.delete(key)
    const known = this.#cached.get(key) ?? { fields: new Map(), entries: wasSkipped ? new Set<string>() : undefined }
    const { fields, entries } = known
    this.#cached.set(key, known)
    const different: FieldJson[] = []
    const seen = new Set<string>()
    eachField(json, (path, after) => {
      const before = fields.get(path)
      const entry = path.slice(0, path.lastIndexOf('.'))
      seen.add(entry)
      if (before === after) return
      if (before === undefined) this.#size++
      fields.set(path, after)
      if (before !== undefined) different.push({ path, before, after })
      else if (entries?.has(entry) ?? true) different.push({ path, after })
    })
    for (const entry of seen) entries?.add(entry)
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

/** Calls `callback` with the path and display text of each leaf field. */
function eachField(json: unknown, callback: (path: string, text: string) => void, path = ''): void {
  if (Array.isArray(json)) return callback(path, json.length > MAX_ITEMS ? digest(json) : JSON.stringify(json))
  if (typeof json === 'object' && json !== null) {
    for (const [name, value] of Object.entries(json)) eachField(value, callback, path === '' ? name : `${path}.${name}`)
    return
  }
  const text = String(json)
  callback(path, text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}…` : text)
}

/** Summarizes an array as its length and a 32-bit hash. */
function digest(items: readonly unknown[]): string {
  let hash = 0
  for (const character of JSON.stringify(items)) hash = (Math.imul(hash, 31) + character.charCodeAt(0)) | 0
  return `${items.length} items (${(hash >>> 0).toString(16).padStart(8, '0')})`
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
export class Delays {
  readonly #exact: number[] = []
  readonly #coarse: number[] = []

  /** Records the delay of a remote change that arrived at `now`. */
  add({ fields, origin }: ChangeJson, now: number): void {
    if (origin !== 'remote') return
    const newest = (name: RegExp): number =>
      Math.max(0, ...fields.map(({ path, after }) => (name.test(path) && /^\d+$/.test(after) ? Number(after) : 0)))
    const exact = newest(/(^|\.)(timestampMs|published_at)$/)
    const coarse = newest(/(^|\.)timestamp$/) * 1000
    if (exact === 0 && coarse === 0) return
    const delays = exact > 0 ? this.#exact : this.#coarse
    delays.push(Math.max(0, now - (exact || coarse)))
    if (delays.length > MAX_DELAYS) delays.shift()
  }

  get summary(): SpreadJson {
    const exact = this.#exact.length > 0
    const delays = [...(exact ? this.#exact : this.#coarse)].sort((a, b) => a - b)
    const at = (share: number) => Math.round(delays[Math.ceil(share * delays.length) - 1] ?? 0)
    return { count: delays.length, exact, medianMs: at(0.5), p95Ms: at(0.95) }
  }
}
