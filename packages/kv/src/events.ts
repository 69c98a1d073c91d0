/**
 * Delivers a store's events to watchers, listeners and the logger. Events are emitted only after an input has been
 * handled completely, so a listener may read and write the store.
 */

import { EventEmitter } from 'node:events'
import { EventStream, Fifo, MAX_COMPARED_PEERS, OwnClock, type ProblemLogger, ThrottledLogger } from '@hearsay/runtime'
import { guarded, messageOf, stackOf } from '@hearsay/runtime/internal'
import type { AnyValueType, ImplausibleEntry } from './contract.ts'
import { KvError } from './errors.ts'
import type { Remedies } from './remedies.ts'
import type { Entry } from './replication/entry.ts'
import type { KvEffect, KvOutcome, PairChannel } from './replication/inputs-effects.ts'
import type { UnknownDeletions } from './replication/stale-data.ts'
import { asUnixMs, type KvSystem, MAX_CLOCK_SKEW_MS, type UnixMs } from './system.ts'

/**
 * Default number of keys with pending changes buffered for a prefix watcher. It equals the store's default key limit:
 * with dskit's 128, even a fast reader would miss most changes from one full state.
 */
export const DEFAULT_WATCH_PREFIX_BUFFER_SIZE = 262_144

/** A change as delivered to watchers and listeners. */
export interface KvChange<State = unknown> {
  readonly key: string
  readonly codecId: string
  /** The latest value at the time of delivery, without tombstones. */
  readonly value: State
  /** The delta since the last delivered change. Removed entries appear as tombstones. */
  readonly change: State
  readonly version: number
  /**
   * Whether the key was deleted. If so, `change` holds tombstones for its entries. Values of dskit types stay readable
   * until the key is purged.
   */
  readonly deleted: boolean
  /** The origin of the newest change. */
  readonly origin: ChangeOrigin
}

/** The cause of a change: a local edit, a peer, an expiry or a restored snapshot. */
export type ChangeOrigin = 'local' | 'remote' | 'expiry' | 'snapshot'

/** Options of `KvStore.watch`. */
export interface WatchOptions {
  /** Ends the watch. */
  readonly signal?: AbortSignal | undefined
  /** Watch every key that starts with the name. Default: true if the name is empty or ends in a slash. */
  readonly prefix?: boolean | undefined
}

/** A key-value pair from a peer that the store rejected. */
export interface KvRejection {
  readonly key: string
  readonly codecId: string
  readonly channel: PairChannel
  readonly outcome: KvOutcome
  readonly cause: unknown
}

/** Entries from a peer whose timestamps are implausibly far in the future. */
export interface KvImplausible {
  readonly key: string
  readonly codecId: string
  readonly entries: readonly ImplausibleEntry[]
}

/** An error thrown by a value type while expiring a value or reading it for a watcher. */
export interface KvTypeFailure {
  readonly key: string
  readonly codecId: string
  readonly cause: unknown
}

/** The events that a store emits. */
export interface KvStoreEvents {
  /** Every change of every key. */
  change: [change: KvChange]
  /** A key-value pair from a peer was rejected. */
  rejected: [rejection: KvRejection]
  /** A peer sent entries with timestamps far in the future. Emitted each time they arrive. */
  implausible: [found: KvImplausible]
  /** A deleted, emptied or expired key was removed from memory. Watchers are not notified again. */
  purged: [key: string]
  /** A value type threw an error. The value is unchanged. */
  'type-failed': [failure: KvTypeFailure]
  /**
   * A listener threw or returned a rejected promise. If this event has no listener and the `logger` option is not set,
   * the error becomes a process warning.
   */
  fault: [error: unknown]
}

/** Throws KEY_EMPTY if the key or prefix to watch is not a string, which is possible in plain JavaScript. */
export function assertValidName(name: unknown): void {
  if (typeof name !== 'string')
    throw new KvError('KEY_EMPTY', `the key or prefix to watch must be a string, not ${name}`)
}

/** Returns whether a listener needs a change. It must not throw. */
export type ChangeFilter = (change: KvChange) => boolean

/** The watchers and listeners of a store. */
export class Subscribers {
  readonly #entry: (key: string) => Entry | undefined
  readonly #system: Pick<KvSystem, 'wallNow'>
  readonly #watchers = new Map<{ readonly name: string; readonly prefix: boolean }, EventStream<KvChange, ChangeNote>>()
  readonly #listeners = new EventEmitter<KvStoreEvents>()
  /** The filters of those `change` listeners that have one. */
  readonly #filters = new Map<unknown, ChangeFilter>()
  /** Pending notifications, in the order in which their events occurred. */
  readonly #waiting = new Fifo<() => void>()
  #isFlushing = false
  /** Changes that did not fit into the buffer of a prefix watcher, by prefix. */
  readonly dropped = new Map<string, number>()
  /** Receives the errors that no `fault` listener has handled. */
  onUnhandledFault: ((error: unknown) => void) | undefined
  /** Called for each change. Unlike a listener, it runs in the current async context, which is cheaper. */
  onChange: ((note: ChangeNote) => void) | undefined
  listenerErrors = 0
  typeErrors = 0

  constructor(entry: (key: string) => Entry | undefined, system: Pick<KvSystem, 'wallNow'>) {
    this.#entry = entry
    this.#system = system
  }

  get watcherCount(): number {
    return this.#watchers.size
  }

  /** Watches a key, or all keys with a prefix. For a slow reader, changes are coalesced into one per key. */
  watch(name: string, prefix: boolean, maxKeys: number, signal?: AbortSignal): AsyncIterableIterator<KvChange> {
    const watched = { name, prefix }
    const pending = new PendingChanges(maxKeys)
    const stream = new EventStream<KvChange, ChangeNote>({
      signal,
      keepsWaiting: false,
      buffer: {
        push: (note) => pending.add(note, this.#system.wallNow()),
        shift: () => {
          for (let note = pending.shift(); note !== undefined; note = pending.shift()) {
            const change = this.#read(note)
            if (change !== undefined) return change
          }
          return undefined
        },
      },
      onLost: () => this.dropped.set(name, (this.dropped.get(name) ?? 0) + 1),
      onEnd: () => this.#watchers.delete(watched),
    })
    if (!signal?.aborted) this.#watchers.set(watched, stream)
    return stream.reader()
  }

  on<Name extends keyof KvStoreEvents>(
    name: Name,
    listener: (...args: KvStoreEvents[Name]) => void,
    filter?: ChangeFilter,
  ): void {
    this.#listeners.on(name, listener as never)
    if (typeof filter === 'function') this.#filters.set(listener, filter)
  }

  off<Name extends keyof KvStoreEvents>(name: Name, listener: (...args: KvStoreEvents[Name]) => void): void {
    this.#listeners.off(name, listener as never)
    this.#filters.delete(listener)
  }

  /** Queues the notification for an effect. {@link flush} delivers it. */
  note(effect: KvEffect): void {
    switch (effect.kind) {
      case 'notify':
        return this.#waiting.push(() => this.#publish(effect.note))
      case 'purged':
        return this.#waiting.push(() => this.#emit('purged', effect.key))
      case 'type-failed':
        return this.#waiting.push(() => this.#typeFailed(effect.failure))
      case 'implausible': {
        const { key, codecId, entries } = effect
        return this.#waiting.push(() => this.#emit('implausible', { key, codecId, entries }))
      }
      case 'received':
        if (effect.outcome === 'stored' || effect.outcome === 'shrunk' || effect.outcome === 'unchanged') return
        return this.#waiting.push(() => this.#emit('rejected', rejectionOf(effect)))
    }
  }

  /** Emits `rejected` for peer input that could not be decoded into a pair. */
  reject(rejection: KvRejection): void {
    this.#waiting.push(() => this.#emit('rejected', rejection))
    this.flush()
  }

  /** Delivers all queued notifications. Events caused by a listener are delivered after those already queued. */
  flush(): void {
    if (this.#isFlushing) return
    this.#isFlushing = true
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) next()
    this.#isFlushing = false
  }

  /** Ends all watches. */
  close(): void {
    for (const stream of [...this.#watchers.values()]) stream.end()
  }

  #publish(note: ChangeNote): void {
    for (const [{ name, prefix }, stream] of this.#watchers)
      if (prefix ? note.key.startsWith(name) : note.key === name) stream.push(note)
    const listeners = this.#listeners.listeners('change')
    const change = listeners.length > 0 || this.onChange ? this.#read(note) : undefined
    if (change === undefined) return
    try {
      this.onChange?.(note)
    } catch (error) {
      this.#listenerFailed(error)
    }
    for (const listener of listeners)
      if (this.#filters.get(listener)?.(change) ?? true) guarded(() => listener(change), this.#listenerFailed)
  }

  /** Calls every listener, even if an earlier one throws. */
  #emit<Name extends keyof KvStoreEvents>(name: Name, ...args: KvStoreEvents[Name]): void {
    for (const listener of this.#listeners.listeners(name) as ((...args: KvStoreEvents[Name]) => unknown)[])
      guarded(() => listener(...args), this.#listenerFailed)
  }

  readonly #listenerFailed = (error: unknown): void => {
    this.listenerErrors++
    const listeners = this.#listeners.listeners('fault') as ((error: unknown) => unknown)[]
    if (listeners.length === 0) this.onUnhandledFault?.(error)
    for (const listener of listeners) guarded(() => listener(error), this.onUnhandledFault)
  }

  #typeFailed(failure: KvTypeFailure): void {
    this.typeErrors++
    this.#emit('type-failed', failure)
  }

  /**
   * Builds a change event with the key's latest value. Returns `undefined` if the key was deleted and purged, or its
   * type threw.
   */
  #read(note: ChangeNote): KvChange | undefined {
    const { key, type, change, origin } = note
    const entry = this.#entry(key)
    // Deliver the change of a key that was emptied and then purged, so that a slow watcher does not miss the removal.
    if (entry ? entry.type !== type : note.deleted || type.writtenAfter === undefined) return undefined
    const { version, deleted } = entry ?? note
    const { codecId } = type
    try {
      const value = entry === undefined ? type.empty() : entry.visible
      return { key, codecId, value, change, version, deleted, origin }
    } catch (cause) {
      this.#typeFailed({ key, codecId, cause })
      return undefined
    }
  }
}

/** Converts a `received` effect to the payload of the `rejected` event. */
export function rejectionOf(effect: Extract<KvEffect, { readonly kind: 'received' }>): KvRejection {
  const { key, codecId, channel, outcome, cause } = effect
  return { key, codecId, channel, outcome, cause }
}

/** A changed key and its delta. The value is read only when the change is delivered. */
export interface ChangeNote {
  readonly key: string
  readonly type: AnyValueType
  /** The delta, including tombstones. */
  readonly change: unknown
  readonly version: number
  readonly deleted: boolean
  readonly origin: ChangeOrigin
}

/** A queue of undelivered changes, coalesced into one per key and ordered by each key's first change. */
export class PendingChanges {
  readonly #maxKeys: number
  readonly #keys = new Fifo<string>()
  readonly #notes = new Map<string, ChangeNote>()

  constructor(maxKeys: number) {
    this.#maxKeys = maxKeys
  }

  get size(): number {
    return this.#notes.size
  }

  /**
   * Adds a change, or coalesces it with the pending change to its key. Returns false if the key limit has been reached.
   */
  add(note: ChangeNote, wallNow: UnixMs): boolean {
    const older = this.#notes.get(note.key)
    if (older === undefined) {
      if (this.#notes.size >= this.#maxKeys) return false
      this.#keys.push(note.key)
    }
    this.#notes.set(note.key, older === undefined ? note : joinChanges(older, note, wallNow))
    return true
  }

  shift(): ChangeNote | undefined {
    const key = this.#keys.shift()
    if (key === undefined) return undefined
    const note = this.#notes.get(key)
    this.#notes.delete(key)
    return note
  }
}

/**
 * Coalesces two changes to one key. If they cannot be merged, returns the newer one, which still signals that the key
 * changed.
 */
export function joinChanges(older: ChangeNote, newer: ChangeNote, wallNow: UnixMs): ChangeNote {
  // A key that was purged and created again may have another type.
  if (older.type !== newer.type) return newer
  try {
    return { ...newer, change: newer.type.merge(older.change, newer.change, wallNow).state }
  } catch {
    return newer
  }
}

/** The advice to log for a rejected value, by rejection reason. */
const rejectionAdvice = ({ declareType }: Remedies): Partial<Record<KvOutcome, string>> => ({
  'unknown-codec': `declare its type on this member too, ${declareType}`,
  'type-mismatch':
    'the key has a different type on this member. Use one value type per key, and delete this key to start over',
  'store-full': 'the store is full. Delete keys or store less data',
})

/** Logs the problems of a store: one line a minute for each reason and codec. */
export function logStoreProblems(
  store: Subscribers,
  logger: Pick<ProblemLogger, 'warn'>,
  clock: Pick<KvSystem, 'now' | 'wallNow'>,
  remedies: Remedies,
): void {
  const adviceByReason = rejectionAdvice(remedies)
  const log = new ThrottledLogger(clock, logger)
  const clocks = new PeerClocks()
  const ownClock = new OwnClock(clock, logger)
  /** Compares an entry's timestamp with the local clock. Returns true if the local clock appears to be wrong. */
  const compare = (key: string, { name, writer, timestampMs }: ImplausibleEntry): boolean => {
    if (writer === '') return false
    const aheadMs = clocks.aheadOf(writer, timestampMs, clock.now(), clock.wallNow())
    return aheadMs !== undefined && ownClock.isWrong(writer, aheadMs, { key, entry: name })
  }
  store.onChange = ({ key, type, change, origin }) => {
    if (origin !== 'remote') return
    // With the Unix epoch as the current time, `implausible` lists the timestamp of every entry.
    for (const entry of type.implausible?.(change, asUnixMs(0)) ?? []) compare(key, entry)
  }
  store.on('rejected', ({ key, codecId: codec, channel, outcome: reason, cause }) => {
    const error = cause === undefined ? {} : { error: messageOf(cause) }
    const fields = { reason, key, codec, channel, ...error, code: 'HEARSAY_VALUE_REFUSED' } as const
    const advice = adviceByReason[reason]
    log.warn(`${reason} ${codec}`, `rejected a value from a peer${advice ? `: ${advice}` : ''}`, fields)
  })
  store.on('implausible', ({ key, codecId, entries }) => {
    const [first] = entries
    if (!first || entries.some((entry) => compare(key, entry))) return
    const { name: entry, writer, timestampMs } = first
    const time = Number.isFinite(new Date(timestampMs).getTime()) ? new Date(timestampMs).toISOString() : timestampMs
    log.warn(
      `implausible ${codecId}`,
      "rejected a value from a peer: its timestamp is far in the future. Check the writer's clock and this machine's clock",
      { key, entry, writer, time, entries: entries.length, code: 'HEARSAY_VALUE_FROM_FUTURE' },
    )
  })
  store.on('type-failed', ({ key, codecId: codec, cause }) => {
    log.warn(`type-failed ${codec}`, 'a value type threw an error; the value is unchanged', {
      key,
      codec,
      error: stackOf(cause),
      code: 'HEARSAY_VALUE_TYPE_FAILED',
    })
  })
}

/** Returns a function that logs an update whose function discarded an edit: one line a minute. */
export function logUnusedEdits(logger: Pick<ProblemLogger, 'warn'>, clock: { now(): number }): (key: string) => void {
  const log = new ThrottledLogger(clock, logger)
  return (key) =>
    log.warn(
      'unused edit',
      'an update discarded the result of set, add, delete or clear, so that edit was not written. Values are immutable: return the result',
      { key, code: 'HEARSAY_EDIT_DISCARDED' },
    )
}

const unknownDeletionMessages: Readonly<Record<UnknownDeletions, string>> = {
  'log-overflow':
    'the deletion log is full, so a member that has been offline since before `logBeginsAt` can resurrect deleted data. Empty its data directory or discard its snapshot, and restart it before it rejoins, and use ttlMs for short-lived data',
  'snapshot-older-than-log':
    "the saved store is older than the cluster's deletion log, so data deleted before `logBeginsAt` may have reappeared. Delete it again",
  'member-without-log':
    'the saved store is stale and a member runs a release without a deletion log, so data deleted since the save may have reappeared. Delete it again, and upgrade all members',
}

/** Logs a warning that deleted data may reappear. */
export function logUnknownDeletions(
  logger: Pick<ProblemLogger, 'warn'> | undefined,
  { reason, horizonMs }: Extract<KvEffect, { readonly kind: 'deletions-unknown' }>,
): void {
  const horizon = horizonMs > 0 ? { logBeginsAt: new Date(horizonMs).toISOString() } : {}
  logger?.warn(unknownDeletionMessages[reason], { reason, ...horizon, code: 'HEARSAY_DELETIONS_UNKNOWN' })
}

/** Warns if the wall clock is so far behind an earlier reading that stored data can look implausible. */
export function logClockSetBack(logger: Pick<ProblemLogger, 'warn'> | undefined, byMs: number): void {
  if (byMs <= MAX_CLOCK_SKEW_MS) return
  logger?.warn(
    "this machine's clock was set back by more than an hour. If it was ahead, other members may have rejected its writes and deletions: repeat them. If it is behind now, synchronize it",
    { setBackSeconds: Math.round(byMs / 1000), code: 'HEARSAY_CLOCK_SET_BACK' },
  )
}

/** Returns a function that logs errors thrown by store listeners. */
export function logFaults(logger: Pick<ProblemLogger, 'warn'>, clock: { now(): number }): (error: unknown) => void {
  const log = new ThrottledLogger(clock, logger)
  return (error) =>
    log.warn(`fault ${messageOf(error)}`, 'a store listener threw an error', {
      error: stackOf(error),
      code: 'HEARSAY_STORE_LISTENER_FAILED',
    })
}

/** Minimum interval between two writes of a peer for them to count as a sample of its clock. */
const MIN_STEP_MS = 1000
/** Tolerance when comparing clock progress. Ring timestamps have one-second resolution, and gossip adds latency. */
const STEP_ERROR_MS = 2000

/** Tracks the last write of each peer, to distinguish new writes from old ones that arrive late. */
export class PeerClocks {
  readonly #peers = new Map<string, { readonly timestampMs: number; readonly at: number }>()

  /**
   * Records the timestamp of a write received at monotonic time `now`. Returns how far the local clock is ahead of the
   * peer's (negative if behind), or `undefined` if the write may be an old one.
   */
  aheadOf(writer: string, timestampMs: number, now: number, wallNow: UnixMs): number | undefined {
    const last = this.#peers.get(writer)
    const passedMs = last ? now - last.at : 0
    if (last && (timestampMs <= last.timestampMs || passedMs < MIN_STEP_MS)) return undefined
    this.#peers.delete(writer)
    this.#peers.set(writer, { timestampMs, at: now })
    if (this.#peers.size > MAX_COMPARED_PEERS) this.#peers.delete(this.#peers.keys().next().value!)
    const aheadMs = wallNow - timestampMs
    // An old value may arrive late. A write counts as new if the peer's timestamps advance at the rate of the local
    // clock.
    const isNew =
      aheadMs <= MAX_CLOCK_SKEW_MS ||
      (last !== undefined && Math.abs(timestampMs - last.timestampMs - passedMs) <= STEP_ERROR_MS + passedMs / 2)
    return isNew ? aheadMs : undefined
  }
}
