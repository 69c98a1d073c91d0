/** Changes of the store for the live page: field by field, and how long they took to arrive. */
import type { KvChange } from '@hearsay/kv'
import type { AdminKv } from '../admin-node.ts'

/** Largest value that the overview reads at startup. Larger values are tracked only through their changes. */
const MAX_READ_BYTES = 64 * 1024
/** Maximum number of fields shown for one change in the overview. */
export const MAX_SHOWN_FIELDS = 20
/** Maximum number of changes in the overview. */
export const MAX_SHOWN_CHANGES = 60
/** Maximum number of fields that the overview caches across all keys. The least recently changed keys are evicted first. */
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
  /** In ISO 8601. */
  readonly at: string
  readonly origin: string
  readonly deleted: boolean
  /** Only timestamps have changed, as with a heartbeat. */
  readonly routine: boolean
  readonly fields: readonly FieldJson[]
  /** Number of further fields that changed. */
  readonly more: number
}

/** The last changes. */
export class Changes {
  readonly #memory = new FieldMemory()
  #count = 0
  #latest: readonly ChangeJson[] = []

  /** Oldest first. Of the routine changes of a key there is only the last one. */
  get latest(): readonly ChangeJson[] {
    return this.#latest
  }

  /** Remembers the present values. */
  begin(kv: AdminKv): void {
    for (const { key, sizeBytes } of kv.entries()) {
      const entry = sizeBytes <= MAX_READ_BYTES && this.#memory.hasRoom ? kv.entry(key) : undefined
      if (entry) this.#memory.learn(key, entry.type.toJson(entry.state))
      else this.#memory.skip(key)
    }
  }

  /** Adds a change. Returns `undefined` when no field is different. */
  add(kv: AdminKv, { key, codecId, change, origin, deleted }: KvChange, at: number): ChangeJson | undefined {
    const type = kv.type(codecId)
    const changed = type ? this.#memory.learn(key, type.toJson(change)) : []
    const fields = codecId === 'ringDesc' ? changed.filter(({ path }) => !isVersion(path)) : changed
    if (kv.get(key) === undefined) this.#memory.delete(key)
    if (fields.length === 0 && !deleted) return undefined
    const added: ChangeJson = {
      id: String(++this.#count),
      key,
      at: new Date(at).toISOString(),
      origin,
      deleted,
      routine: !deleted && fields.every(({ path, before }) => before !== undefined && isTimestamp(path)),
      fields: fields.slice(0, MAX_SHOWN_FIELDS),
      more: Math.max(0, fields.length - MAX_SHOWN_FIELDS),
    }
    const others = added.routine ? this.#latest.filter((each) => !(each.routine && each.key === key)) : this.#latest
    this.#latest = [...others.slice(1 - MAX_SHOWN_CHANGES), added]
    return added
  }
}

/** The `versions` of a ring's entry hold opaque numbers, such as the mark of its member. */
const isVersion = (path: string): boolean => /\.versions\.\d+$/.test(path)

const isTimestamp = (path: string): boolean => /(^|\.)(timestamp|timestampMs|published_at)$/.test(path)

interface KnownKey {
  readonly fields: Map<string, string>
  /** For a key whose value was never read as a whole: the entries that were seen in changes. */
  readonly entries: Set<string> | undefined
}

/** The last known fields of each key, so that a change can show what was there before. */
export class FieldMemory {
  readonly #keys = new Map<string, KnownKey>()
  #size = 0

  /** Whether another value can be read without forgetting one. */
  get hasRoom(): boolean {
    return this.#size < MAX_REMEMBERED_FIELDS
  }

  /** Notes a value that is not read. When one of its entries is seen for the first time, it is not known whether the entry is new. */
  skip(key: string): void {
    this.#keys.set(key, { fields: new Map(), entries: new Set() })
  }

  /** Forgets a key that no longer exists. */
  delete(key: string): void {
    this.#size -= this.#keys.get(key)?.fields.size ?? 0
    this.#keys.delete(key)
  }

  /** Remembers a value, or a part of it. Returns the fields that are new or different. */
  learn(key: string, json: unknown): readonly FieldJson[] {
    const known = this.#keys.get(key) ?? { fields: new Map(), entries: undefined }
    const { fields, entries } = known
    // The map is in the order of the last change.
    this.#keys.delete(key)
    this.#keys.set(key, known)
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
    for (const key of this.#keys.keys()) {
      if (this.#keys.size <= MAX_REMEMBERED_KEYS) break
      this.delete(key)
    }
    if (this.#size <= MAX_REMEMBERED_FIELDS) return
    for (const [key, { fields }] of [...this.#keys]) {
      if (this.#size <= MAX_REMEMBERED_FIELDS) return
      this.#size -= fields.size
      this.#keys.delete(key)
      this.skip(key)
    }
  }
}

/** Calls back with the path and the text of each field. */
function eachField(json: unknown, callback: (path: string, text: string) => void, path = ''): void {
  if (Array.isArray(json)) return callback(path, json.length > MAX_ITEMS ? digest(json) : JSON.stringify(json))
  if (typeof json === 'object' && json !== null) {
    for (const [name, value] of Object.entries(json)) eachField(value, callback, path === '' ? name : `${path}.${name}`)
    return
  }
  const text = String(json)
  callback(path, text.length > MAX_TEXT_LENGTH ? `${text.slice(0, MAX_TEXT_LENGTH)}…` : text)
}

/** A text that almost certainly differs for different items. */
function digest(items: readonly unknown[]): string {
  let hash = 0
  for (const character of JSON.stringify(items)) hash = (Math.imul(hash, 31) + character.charCodeAt(0)) | 0
  return `${items.length} items (${(hash >>> 0).toString(16).padStart(8, '0')})`
}

/** Propagation delay of recent changes from other members. */
export interface SpreadJson {
  /** Number of timestamped changes in the sample. */
  readonly count: number
  /** Whether the timestamps have millisecond precision. Ring timestamps are in seconds, so the true delays may be shorter. */
  readonly exact: boolean
  /** Median delay. */
  readonly medianMs: number
  /** 95th percentile of the delay. */
  readonly p95Ms: number
}

/** Measures delays by the timestamps in changes, which is as exact as the clocks of the members. */
export class Delays {
  readonly #exact: number[] = []
  readonly #coarse: number[] = []

  /** Looks at a change that arrived at `now`. */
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
