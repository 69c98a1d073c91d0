/** The options of a store, and the checks of options and value types. */
import type { Logger } from '@hearsay/runtime'
import {
  assertOptions,
  type Checks,
  checkedLater,
  type ErrorFactory,
  each,
  loggerWith,
  number,
} from '@hearsay/runtime/internal'
import type { AnyValueType } from './contract.ts'
import { KvError } from './errors.ts'
import type { KvSystem } from './system.ts'

/** Options of the store's state machine. Times are in milliseconds. */
export interface KvMachineOptions {
  /**
   * Age at which tombstones inside rings and other values of dskit are dropped; 0 keeps them. When it is above its default, it is also the
   * minimum for tombstones inside registers, maps, sets and counters. Default 5 minutes.
   */
  readonly leftIngestersTimeoutMs?: number | undefined
  /**
   * Age at which deleted keys, and tombstones inside registers, maps, sets and counters, are purged; 0: never. It must be well above the
   * push/pull interval. Default 5 minutes.
   */
  readonly obsoleteEntriesTimeoutMs?: number | undefined
  /** Collect changes for this long before watchers get them. Default 0: they get them at once. */
  readonly notifyIntervalMs?: number | undefined
  /** The most keys that are stored; pairs of further keys are dropped and counted. Default 262,144. */
  readonly maxKeys?: number | undefined
  /**
   * The most bytes of all values together, encoded, that are sent to a new member. An edit that would exceed it is refused. Default 64 MiB,
   * which is what members accept; they accept 20 MiB where streams are encrypted.
   */
  readonly maxStateBytes?: number | undefined
  /** How long peers have to send a ring, or another value that the deletion log does not cover, before an old snapshot of it is used. Default 60 s. */
  readonly hintGraceMs?: number | undefined
  /** The name of the writer in local edits. No other store may have it, nor this one after a restart. Default: random. */
  readonly writer?: string | undefined
  /** Which codecs may leave this node, by gossip or in full state. Default: all. */
  readonly maySend?: ((codecId: string) => boolean) | undefined
}

/** Options of a store. */
export interface KvStoreOptions extends KvMachineOptions {
  /** Value types to declare, besides `register`, `lastWriterMap`, `orSet` and `counter`. */
  readonly types?: readonly AnyValueType[] | undefined
  /** Broadcasts of one key that may wait to be merged; further ones are dropped and counted. Default 1024. */
  readonly inboxPairsPerKey?: number | undefined
  /** Keys whose changes may wait for one prefix watcher; those of further ones are dropped and counted. Default 262 144. */
  readonly watchPrefixBufferSize?: number | undefined
  /** Merge for this long, in milliseconds, before other input is handled; up to ten times as long while other work fills the event loop. Default 4. */
  readonly mergeSliceMs?: number | undefined
  /** Bytes of sent messages, and as many of received ones, that are kept in `history`. Default 0: none. */
  readonly messageHistoryBytes?: number | undefined
  /**
   * Bytes of changes that are in the gossip queue at the same time: some times what a packet holds. Further ones wait here, and the newest go
   * first, so that a change is not delayed by thousands of older ones. Default: all are in the queue.
   */
  readonly maxGossipedBytes?: number | undefined
  /**
   * Gets warnings of what peers send and the store refuses, and of listeners that throw, which is an uncaught exception otherwise. Default:
   * warnings become warnings of the process, unless `system` is given. `false`: silence.
   */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
  /** Clocks and timers. Default: Node's. */
  readonly system?: KvSystem | undefined
}

const storeChecks: Checks<KvStoreOptions> = {
  leftIngestersTimeoutMs: number(0),
  obsoleteEntriesTimeoutMs: number(0),
  notifyIntervalMs: number(0),
  maxKeys: number(1),
  maxStateBytes: number(1),
  hintGraceMs: number(0),
  inboxPairsPerKey: number(1),
  watchPrefixBufferSize: number(1),
  mergeSliceMs: number(0),
  messageHistoryBytes: number(0),
  maxGossipedBytes: number(1),
  logger: loggerWith('warn'),
  ...each(['writer', 'maySend', 'types', 'system'], checkedLater),
}

export const invalidOptions: ErrorFactory = (message) => new KvError('OPTION_INVALID', message)

/** Throws OPTION_INVALID, with every problem in its message. */
export const checkStoreOptions = (options: KvStoreOptions): void => assertOptions(options, storeChecks, invalidOptions)

/** Throws OPTION_INVALID for the options of a call. Most calls have none, and return at once. */
export function checkCallOptions<Options extends object>(options: Options, checks: Checks<NoInfer<Options>>): void {
  if (Object.keys(options).length > 0) assertOptions(options, checks, invalidOptions)
}

/** The options of each call. Their values are checked where they are used. */
export const callChecks = {
  update: each(['attempts', 'signal'], checkedLater),
  cas: each(['attempts', 'expectVersion', 'noChangeRetryMs', 'signal'], checkedLater),
  watch: each(['signal', 'prefix'], checkedLater),
  whenPropagated: each(['fraction', 'change', 'exchange', 'signal'], checkedLater),
  write: each(['ttlMs'], checkedLater),
  add: each(['ttlMs', 'windowMs'], checkedLater),
}

const methods = [
  'empty',
  'encode',
  'decode',
  'merge',
  'replace',
  'names',
  'dropTombstones',
  'toJson',
  'fromJson',
] as const

/** What a value lacks to be a value type, a sentence for each. */
export function valueTypeProblems(type: unknown): string[] {
  const given = Object(type) as Partial<AnyValueType>
  const problems = methods.filter((name) => typeof given[name] !== 'function').map((name) => `${name}() is missing`)
  return typeof given.codecId === 'string' && given.codecId !== '' ? problems : ['codecId is missing', ...problems]
}
