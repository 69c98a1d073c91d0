/** The options of a store, and validation of options and value types. */
import type { Logger } from '@hearsay/runtime'
import {
  argumentChecks,
  assertOptions,
  type Checks,
  checkedLater,
  type ErrorFactory,
  each,
  flag,
  internal,
  loggerWith,
  must,
  number,
} from '@hearsay/runtime/internal'
import { KvError } from './errors.ts'
import type { KvSystem } from './system.ts'
import type { AnyValueType } from './value-type.ts'

/** Options of the store's state machine. Times are in milliseconds. */
export interface KvMachineOptions {
  /**
   * Tombstone retention for rings and other dskit values; 0 keeps tombstones forever. If set above its default, it is
   * also the minimum retention for registers, maps, sets and counters. Default 5 minutes.
   */
  readonly leftIngestersTimeoutMs?: number | undefined
  /**
   * Retention for deleted keys and for tombstones in registers, maps, sets and counters; 0 keeps them forever. It must
   * be well above the push/pull interval. Default 5 minutes.
   */
  readonly obsoleteEntriesTimeoutMs?: number | undefined
  /** Interval over which changes are batched before watchers are notified; 0 notifies immediately. Default 0. */
  readonly notifyIntervalMs?: number | undefined
  /** Maximum number of keys. Values received for additional keys are dropped and counted. Default 262,144. */
  readonly maxKeys?: number | undefined
  /**
   * Maximum encoded size of the full state sent to a new member. An edit that would exceed it is rejected. Members
   * accept 64 MiB, or 20 MiB if streams are encrypted. Default 64 MiB, which `replicate` lowers for encryption.
   */
  readonly maxStateBytes?: number | undefined
  /**
   * How long to wait for a peer's copy of a ring, or of another value not covered by the deletion log, before using the
   * copy from a stale snapshot. Default 60 s.
   */
  readonly hintGraceMs?: number | undefined
  /** The writer name stamped on local edits. It must be unique across stores and across restarts. Default: random. */
  readonly writer?: string | undefined
  /** @internal The number after which versions start. A store derives it from `writer`. */
  readonly versionBase?: number | undefined
  /** Decides which codecs this node may send, by gossip or in a full state. Default: all. */
  readonly maySend?: ((codecId: string) => boolean) | undefined
}

/** Options of a store. */
export interface KvStoreOptions extends KvMachineOptions {
  /** Value types to declare in addition to `register`, `lastWriterMap`, `orSet` and `counter`. */
  readonly types?: readonly AnyValueType[] | undefined
  /**
   * Maximum number of broadcasts per key waiting to be merged. Additional ones are dropped and counted. Default 1024.
   */
  readonly inboxPairsPerKey?: number | undefined
  /**
   * Milliseconds spent merging before yielding to the event loop. The slice grows up to tenfold while the event loop is
   * busy with other work. Default 4.
   */
  readonly mergeSliceMs?: number | undefined
  /** Bytes of messages kept in `history` for each direction; 0 disables the history. Default 0. */
  readonly messageHistoryBytes?: number | undefined
  /**
   * Maximum bytes of changes in the gossip queue, typically a few packets' worth. The rest wait in a backlog that is
   * sent newest first, so that thousands of old changes do not delay a new one. Default: one gossip round with
   * `replicate`, otherwise no limit.
   */
  readonly maxGossipedBytes?: number | undefined
  /**
   * Receives warnings about data rejected from peers, and about errors thrown by listeners. `false` disables warnings.
   * Default: process warnings, unless `system` is given.
   */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
  /** Clocks and timers. Default: Node's. */
  readonly system?: KvSystem | undefined
  /** @internal The only codecs that Go members are sent. Hearsay members are sent all. Default: no restriction. */
  readonly goCodecIds?: readonly string[] | undefined
  /** @internal Set by `createNode`, so that messages name the options and methods of a node. */
  readonly isPartOfNode?: boolean | undefined
}

const storeChecks: Checks<KvStoreOptions> = {
  leftIngestersTimeoutMs: number(0),
  obsoleteEntriesTimeoutMs: number(0),
  notifyIntervalMs: number(0),
  maxKeys: number(1),
  maxStateBytes: number(1),
  hintGraceMs: number(0),
  inboxPairsPerKey: number(1),
  mergeSliceMs: number(0),
  messageHistoryBytes: number(0),
  maxGossipedBytes: number(1),
  logger: loggerWith('warn'),
  isPartOfNode: internal(flag),
  versionBase: internal(checkedLater),
  goCodecIds: internal(checkedLater),
  ...each(['writer', 'maySend', 'types', 'system'], checkedLater),
}

export const invalidOptions: ErrorFactory = (message) => new KvError('OPTION_INVALID', message)

/** Throws OPTION_INVALID, with every problem in its message. */
export const checkStoreOptions = (options: KvStoreOptions): void => assertOptions(options, storeChecks, invalidOptions)

export const { invalidCall, assertOptionsObject, assertKnownOptions, assertNoSurplus } = argumentChecks(
  (message) => new KvError('OPTION_INVALID', message),
)

/** The default options of a write, which need no check. */
export const NO_OPTIONS = Object.freeze({})

/** Throws OPTION_INVALID if the options of a call are invalid. Returns immediately in the common case of no options. */
export function checkCallOptions<Options extends object>(options: Options, checks: Checks<NoInfer<Options>>): void {
  if (options === null || Object.keys(options).length > 0) assertOptions(options, checks, invalidOptions)
}

/** Like {@link checkCallOptions}, and shows `usage` if something else is in the place of the options. */
export function checkOptionsOf<Options extends object>(
  call: string,
  options: Options,
  checks: Checks<NoInfer<Options>>,
  usage: string,
): void {
  if (options === NO_OPTIONS) return
  assertOptionsObject(call, options, usage)
  checkCallOptions(options, checks)
}

/** Accepts any stand-in for a signal, but not a controller, which has none of a signal's methods. */
const signal = must('an AbortSignal, such as controller.signal', (value) => !(value instanceof AbortController))

/** The option names that each method accepts. Most values are validated where they are used. */
export const callChecks = {
  update: { attempts: checkedLater, signal },
  cas: { ...each(['attempts', 'expectVersion', 'noChangeRetryMs'], checkedLater), signal },
  watch: { signal, prefix: checkedLater },
  whenPropagated: { ...each(['fraction', 'minMembers', 'change', 'exchange'], checkedLater), signal },
  defineKey: each(['value', 'type', 'default'], checkedLater),
  keyUpdate: { ...each(['ttlMs', 'attempts'], checkedLater), signal },
  keyWatch: { signal },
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

/** Returns one message for each member of the `ValueType` interface that a value lacks. */
export function valueTypeProblems(type: unknown): string[] {
  const given = Object(type) as Partial<AnyValueType>
  const problems = methods.filter((name) => typeof given[name] !== 'function').map((name) => `${name}() is missing`)
  return typeof given.codecId === 'string' && given.codecId !== '' ? problems : ['codecId is missing', ...problems]
}
