/**
 * The local copy of the watched keys. Orders the results of watches and writes, and keeps the last valid ring of each
 * key.
 */
import { equalBytes } from '@hearsay/encoding/internal'
import { covers, type KeyState, type Scope, type Snapshot } from './backend.ts'
import { RingStoreError } from './errors.ts'
import { decodeValue, emptyValue, type RingValue } from './values.ts'

/** Maximum number of rings that one store discovers under its prefix, and keys that it follows by name. @limit */
export const MAX_FOLLOWED_KEYS = 1024
/** Maximum number of other keys under a prefix whose revision is remembered, so that they are decoded only once. */
const MAX_SKIPPED_KEYS = 100_000

export interface ReplicaEntry {
  readonly state: KeyState
  /** The decoded value of `state`, or the decoding error. */
  readonly current: RingValue | RingStoreError
  /**
   * The last ring that could be decoded. It outlives a deletion, as in dskit, so that lookups survive a store that lost
   * its data.
   */
  readonly lastGood: RingValue | undefined
}

export interface ReplicaListener {
  onChange(key: string): void
  onDeleted(key: string): void
  onInvalid(key: string, error: RingStoreError): void
  /** Called when a ring is skipped because of {@link MAX_FOLLOWED_KEYS}. */
  onFull(): void
}

export class Replica {
  readonly #entries = new Map<string, ReplicaEntry>()
  readonly #requested = new Set<string>()
  /** The revisions of watched keys whose values were not kept. Most of them hold the values of other programs. */
  readonly #skipped = new Map<string, number>()
  readonly #listener: ReplicaListener

  constructor(listener: ReplicaListener) {
    this.#listener = listener
  }

  get entries(): ReadonlyMap<string, ReplicaEntry> {
    return this.#entries
  }

  get requested(): ReadonlySet<string> {
    return this.#requested
  }

  /**
   * Marks a key that is expected to hold a ring. It is never skipped from now on, and any other value in it is
   * reported.
   */
  request(key: string): void {
    if (this.#requested.size < MAX_FOLLOWED_KEYS) this.#requested.add(key)
  }

  /** Whether a watch may have delivered a value for the key that was not kept. */
  mayHaveSkipped(key: string): boolean {
    return !this.#entries.has(key) && (this.#skipped.has(key) || this.#skipped.size >= MAX_SKIPPED_KEYS)
  }

  applySnapshot(scope: Scope, { states, revision }: Snapshot, isRewound: boolean): void {
    const existing = new Set(states.map(({ key }) => key))
    const missing = [...this.#entries.keys(), ...this.#skipped.keys()].filter(
      (key) => covers(scope, key) && !existing.has(key),
    )
    for (const key of missing) this.applyWatched({ key, bytes: undefined, revision }, isRewound)
    for (const state of states) this.applyWatched(state, isRewound)
  }

  /**
   * Applies a watch event. A watch can lag behind a local write, so an older revision is ignored unless the store was
   * restored.
   */
  applyWatched(state: KeyState, isRewound = false): void {
    const known = this.#entries.get(state.key)
    if (known) {
      if (isRewound || state.revision >= known.state.revision) this.#set(this.#entryOf(state))
    } else if (state.bytes === undefined) this.#skipped.delete(state.key)
    else if (this.#requested.has(state.key)) this.#set(this.#entryOf(state))
    else if (isRewound || this.#skipped.get(state.key) !== state.revision) this.#discover(state)
  }

  /**
   * Adds a key found by a prefix watch, but only if it holds a ring. Loki, Mimir and Tempo store other values next to
   * their rings.
   */
  #discover(state: KeyState): void {
    const entry = this.#entryOf(state)
    if (entry.lastGood && this.#entries.size < MAX_FOLLOWED_KEYS) this.#set(entry)
    else {
      if (entry.lastGood) this.#listener.onFull()
      if (this.#skipped.size < MAX_SKIPPED_KEYS) this.#skipped.set(state.key, state.revision)
    }
  }

  /**
   * Applies the response to a read or a write, and returns its entry.
   *
   * @param before The key's entry when the request was sent. If it is unchanged, the response is applied regardless of
   * its revision.
   * @param written The value that was encoded into `state`, which saves decoding it.
   */
  applyResponse(state: KeyState, before: ReplicaEntry | undefined, written?: RingValue): ReplicaEntry {
    const known = this.#entries.get(state.key)
    const entry = this.#entryOf(state, written)
    const isSuperseded = known && known !== before && this.#supersedes(known.state, state)
    if (!isSuperseded) this.#set(entry)
    return entry
  }

  /** Drops the last good ring of a key that no longer exists. */
  forgetIfDeleted(key: string): void {
    const known = this.#entries.get(key)
    if (known?.lastGood && known.state.bytes === undefined) this.#set({ ...known, lastGood: undefined })
  }

  /**
   * Whether `known` is at least as new as a response. A missing key has the whole store's revision, so it cannot
   * supersede a write whose revision is unknown.
   */
  #supersedes(known: KeyState, response: KeyState): boolean {
    return known.revision >= response.revision && !(response.isLowerBound && known.bytes === undefined)
  }

  #entryOf(state: KeyState, written?: RingValue): ReplicaEntry {
    const known = this.#entries.get(state.key)
    if (state.bytes === undefined) return { state, current: emptyValue, lastGood: known?.lastGood }
    if (known?.state.bytes && equalBytes(known.state.bytes, state.bytes)) return { ...known, state }
    const current = written ?? decodeValue(state.key, state.bytes, known?.lastGood)
    return { state, current, lastGood: current instanceof RingStoreError ? known?.lastGood : current }
  }

  #set(entry: ReplicaEntry): void {
    const { state, current, lastGood } = entry
    const known = this.#entries.get(state.key)
    this.#entries.set(state.key, entry)
    this.#skipped.delete(state.key)
    if (current instanceof RingStoreError && !(known?.current instanceof RingStoreError))
      this.#listener.onInvalid(state.key, current)
    if (state.bytes === undefined && lastGood && known?.state.bytes && !known.state.isLowerBound)
      this.#listener.onDeleted(state.key)
    if (lastGood !== known?.lastGood) this.#listener.onChange(state.key)
  }
}
