/**
 * A representation of a key's contents that fits every value type: its writes (marks) and its known removals.
 * It is read directly from the state, and shares no code with the merge functions.
 */
import type { AnyValueType, Counter, KvEntry, LastWriterMap, OrSet, Register, Written } from '@hearsay/kv'
import type { RingDesc } from '@hearsay/ring'

/** A write. Of two marks with the same name and line, the one with the higher rank is later. */
export interface Mark {
  readonly name: string
  /** Identifies an independently ordered sequence of writes to a name. A set has one line per writer. */
  readonly line: string
  readonly rank: number
  /** Expiry time, if the write has a TTL. */
  readonly expiresAtMs?: number | undefined
}

/** A removal of all writes on a line up to a rank. */
export interface Removal extends Mark {
  /** Wall-clock time of the removal, on the store that made it. */
  readonly buriedAtMs: number
}

/** One writer's totals in a counter. */
export interface Tally {
  readonly added: number
  readonly subtracted: number
}

/** A state, decomposed into writes and removals. */
export interface Contents {
  readonly marks: readonly Mark[]
  readonly removals: readonly Removal[]
  /** For a counter, the totals of each writer. */
  readonly tallies?: ReadonlyMap<string, Tally> | undefined
  /** For a counter, its visible value. */
  readonly value?: number | undefined
}

/** The contents and metadata of a key in one store. */
export interface Reading extends Contents {
  readonly version: number
  /** Deletion time, or `undefined` if the key is not deleted. */
  readonly deletedAtMs: number | undefined
  /** The visible value as canonical text, for equality comparisons. */
  readonly shown: string
}

/** A store entry that is decoded on access. */
export class EntryReading implements Reading {
  readonly version: number
  readonly deletedAtMs: number | undefined
  readonly #entry: KvEntry
  #contents: Contents | undefined
  #shown: string | undefined

  constructor(entry: KvEntry) {
    this.#entry = entry
    this.version = entry.version
    this.deletedAtMs = entry.deletedAt
  }

  get marks(): readonly Mark[] {
    return this.#read().marks
  }

  get removals(): readonly Removal[] {
    return this.#read().removals
  }

  get tallies(): ReadonlyMap<string, Tally> | undefined {
    return this.#read().tallies
  }

  get value(): number | undefined {
    return this.#read().value
  }

  get shown(): string {
    const { type, state } = this.#entry
    this.#shown ??= sorted(type.toJson(type.dropTombstones(state, undefined).state))
    return this.#shown
  }

  #read(): Contents {
    this.#contents ??= readState(this.#entry.type, this.#entry.state)
    return this.#contents
  }
}

/** Decomposes a state of one of the value types that the runs use. */
export function readState(type: AnyValueType, state: unknown): Contents {
  switch (type.codecId) {
    case 'hearsay.lastWriterMap':
      return written([...(state as LastWriterMap<unknown>).written.entries()])
    case 'hearsay.register': {
      const { written: only } = state as Register<unknown>
      return written(only ? [['value', only]] : [])
    }
    case 'hearsay.orSet':
      return set(state as OrSet<unknown>)
    case 'ringDesc':
      return ring(state as RingDesc)
    case 'hearsay.counter':
      return counter(state as Counter)
    default:
      throw new Error(`a ${type.codecId} cannot be read`)
  }
}

/** Whether the contents include the mark, or a later write on the same line. */
export const holds = ({ marks }: Contents, { name, line, rank }: Mark): boolean =>
  marks.some((each) => each.name === name && each.line === line && each.rank >= rank)

/** Returns a string that identifies a line of a key. */
export const lineOf = (key: string, { name, line }: Mark): string => `${key}\u0000${name}\u0000${line}`

function written(entries: readonly [string, Written<unknown>][]): Contents {
  const marks: Mark[] = []
  const removals: Removal[] = []
  for (const [name, { timestampMs: rank, isTombstone, buriedAtMs, expiresAtMs }] of entries)
    if (isTombstone) removals.push({ name, line: '', rank, buriedAtMs })
    else marks.push({ name, line: '', rank, expiresAtMs })
  return { marks, removals }
}

/** Decomposes a ring, whose entry timestamps are in seconds. */
function ring(state: RingDesc): Contents {
  const marks: Mark[] = []
  const removals: Removal[] = []
  for (const [name, { timestamp, isTombstone }] of state) {
    const rank = Number(timestamp)
    if (isTombstone) removals.push({ name, line: '', rank, buriedAtMs: rank * 1000 })
    else marks.push({ name, line: '', rank })
  }
  return { marks, removals }
}

function set({ elements }: OrSet<unknown>): Contents {
  const marks: Mark[] = []
  const removals: Removal[] = []
  for (const [name, { additions }] of elements.entries())
    for (const [line, { addedAtMs, removedUpToMs, buriedAtMs, expiresAtMs }] of additions) {
      if (addedAtMs > removedUpToMs)
        marks.push({ name, line, rank: addedAtMs, expiresAtMs: expiresAtMs === 0 ? undefined : expiresAtMs })
      if (removedUpToMs > 0) removals.push({ name, line, rank: removedUpToMs, buriedAtMs })
    }
  return { marks, removals }
}

function counter({ counts, value }: Counter): Contents {
  const marks: Mark[] = []
  const tallies = new Map<string, Tally>()
  for (const [name, { added, subtracted }] of counts) {
    marks.push({ name, line: '', rank: added + subtracted })
    tallies.set(name, { added, subtracted })
  }
  return { marks, removals: [], tallies, value }
}

/** Serializes a value as JSON with sorted keys. */
const sorted = (value: unknown): string =>
  JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'object' && each !== null && !Array.isArray(each)
      ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1)))
      : each,
  )
