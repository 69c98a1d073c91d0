/**
 * Delivers a store's events to watchers, listeners and the logger. Events are emitted only after an input has been
 * handled completely, so a listener may read and write the store.
 */

import { EventEmitter } from 'node:events'
import { EventStream } from '@hearsay/runtime'
import { Fifo, guarded, shown } from '@hearsay/runtime/internal'
import type { KvEffect, KvImplausible, KvOutcome, KvTypeFailure, PairChannel } from '../replica/inputs-effects.ts'
import { isAccepted } from '../replica/inputs-effects.ts'
import type { KvMachine } from '../replica/machine.ts'
import { type ChangeNote, type ChangeOrigin, PendingChanges } from '../replica/pending-changes.ts'
import { rulesOf } from '../rules/resolve.ts'
import { KvError } from '../types/errors.ts'
import type { KvSystem } from '../types/system.ts'
import { WatcherIndex } from './watcher-index.ts'

/** Prefixes whose overflowed watches are counted individually. Further ones are counted under `_OTHER`. */
export const MAX_COUNTED_PREFIXES = 100

/**
 * Unread changes that a watcher may hold beyond one for each key in the store. Only changes of purged keys can exceed
 * that number, and the watch then fails with WATCH_OVERFLOW.
 */
export const MAX_UNREAD_PURGED_KEYS = 262_144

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

/** The names in {@link KvStoreEvents}. */
export const EVENT_NAMES: readonly string[] = Object.keys({
  change: true,
  rejected: true,
  implausible: true,
  purged: true,
  'type-failed': true,
  fault: true,
} satisfies Record<keyof KvStoreEvents, true>)

/** Throws KEY_EMPTY if the key or prefix to watch is not a string, which is possible in plain JavaScript. */
export function assertValidName(name: unknown): void {
  if (typeof name === 'string') return
  const remedy = "Use kv.watch('') for all keys, or kv.key(definition).watch() for the result of defineKey()."
  throw new KvError('KEY_EMPTY', `the key or prefix to watch must be a string, not ${shown(name)}. ${remedy}`)
}

/** Returns whether a listener needs a change. It must not throw. */
export type ChangeFilter = (change: Pick<ChangeNote, 'key' | 'type'>) => boolean

/** The watchers and listeners of a store. */
export class Subscribers {
  // Invariant: `#filters` has only registered `change` listeners.
  readonly #machine: Pick<KvMachine, 'entry' | 'read' | 'size'>
  readonly #system: Pick<KvSystem, 'wallNow'>
  readonly #watchers = new WatcherIndex<EventStream<KvChange, ChangeNote>>()
  readonly #listeners = new EventEmitter<KvStoreEvents>()
  /** The filters of those `change` listeners that have one. */
  readonly #filters = new Map<unknown, ChangeFilter>()
  /** Pending notifications, in the order in which their events occurred. */
  readonly #waiting = new Fifo<() => void>()
  #isFlushing = false
  /** Changes that were discarded because their watch overflowed, by prefix. */
  readonly dropped = new Map<string, number>()
  /** Receives the errors that no `fault` listener has handled. */
  onUnhandledFault: ((error: unknown) => void) | undefined
  /** Called for each change. Unlike a listener, it runs in the current async context, which is cheaper. */
  onChange: ((note: ChangeNote) => void) | undefined
  listenerErrors = 0
  typeErrors = 0

  constructor(machine: Pick<KvMachine, 'entry' | 'read' | 'size'>, system: Pick<KvSystem, 'wallNow'>) {
    this.#machine = machine
    this.#system = system
  }

  get watcherCount(): number {
    return this.#watchers.all.size
  }

  /** Watches a key, or all keys with a prefix. For a slow reader, changes are coalesced into one per key. */
  watch(name: string, prefix: boolean, signal?: AbortSignal): AsyncIterableIterator<KvChange> {
    let remove: (() => void) | undefined
    let pending = new PendingChanges()
    const stream: EventStream<KvChange, ChangeNote> = new EventStream({
      signal,
      keepsWaiting: false,
      buffer: {
        push: (note) => {
          pending.add(note, this.#system.wallNow())
          if (pending.size <= this.#machine.size + MAX_UNREAD_PURGED_KEYS) return true
          const counted = this.dropped.has(name) || this.dropped.size < MAX_COUNTED_PREFIXES ? name : '_OTHER'
          this.dropped.set(counted, (this.dropped.get(counted) ?? 0) + pending.size)
          pending = new PendingChanges()
          const message = `the watch of ${shown(name)} has more than ${MAX_UNREAD_PURGED_KEYS} unread changes of purged keys. Watch again, and reread the keys.`
          stream.fail(new KvError('WATCH_OVERFLOW', message))
          return false
        },
        shift: () => {
          for (let note = pending.shift(); note !== undefined; note = pending.shift()) {
            const change = this.#read(note)
            if (change !== undefined) return change
          }
          return undefined
        },
      },
      onEnd: () => remove?.(),
    })
    if (!signal?.aborted) remove = this.#watchers.add(name, prefix, stream)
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
      case 'received': {
        if (isAccepted(effect.outcome)) return
        const { key, codecId, channel, outcome, cause } = effect
        return this.#waiting.push(() => this.#emit('rejected', { key, codecId, channel, outcome, cause }))
      }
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
    for (const stream of [...this.#watchers.all]) stream.end()
  }

  #publish(note: ChangeNote): void {
    if (this.watcherCount > 0) for (const stream of this.#watchers.of(note.key)) stream.push(note)
    try {
      this.onChange?.(note)
    } catch (error) {
      this.#listenerFailed(error)
    }
    const listeners = this.#listeners.listeners('change').filter((each) => this.#filters.get(each)?.(note) ?? true)
    // A custom type is read even without listeners, so that its errors are reported.
    const change = (listeners.length > 0 || (this.onChange && !rulesOf(note.type).isPackable)) && this.#read(note)
    if (change) for (const listener of listeners) guarded(() => listener(change), this.#listenerFailed)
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

  /** Builds a change event with the key's latest value. Returns `undefined` if its type threw. */
  #read(note: ChangeNote): KvChange | undefined {
    const { key, type, change, origin } = note
    const stored = this.#machine.entry(key)
    // A key that was purged or has another type by now is reported as empty, so that its removal is not missed.
    const entry = stored?.type === type ? stored : undefined
    const { version, deleted } = entry ?? note
    const { codecId } = type
    try {
      const value = entry === undefined ? (rulesOf(type).absent ?? type.empty()) : this.#machine.read(entry)
      return { key, codecId, value, change, version, deleted, origin }
    } catch (cause) {
      this.#typeFailed({ key, codecId, cause })
      return undefined
    }
  }
}
