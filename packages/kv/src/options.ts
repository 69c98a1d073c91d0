/** The options of a store, and the checks of options and value types. */
import { type Logger, OptionProblems, unknownOptions } from '@hearsay/runtime'
import type { AnyValueType } from './contract.ts'
import { KvError } from './errors.ts'
import type { KvSystem } from './system.ts'

/** Options of the store's state machine. Times are in milliseconds. */
export interface KvMachineOptions {
  /** Age at which tombstones inside values are dropped; 0 keeps them. Default 5 minutes. */
  readonly leftIngestersTimeoutMs?: number | undefined
  /** Age at which deleted keys are purged; 0: never. It must be well above the push/pull interval. Default 5 minutes. */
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
  /** How long peers have to send a key before an old snapshot of it is used. Default 60 s. */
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

/** Every option, with the least value of those that are numbers. */
type OptionRules<Options> = { readonly [Name in keyof Options]-?: number | 'any' }

const storeOptions: OptionRules<KvStoreOptions> = {
  leftIngestersTimeoutMs: 0,
  obsoleteEntriesTimeoutMs: 0,
  notifyIntervalMs: 0,
  maxKeys: 1,
  maxStateBytes: 1,
  hintGraceMs: 0,
  writer: 'any',
  maySend: 'any',
  types: 'any',
  inboxPairsPerKey: 1,
  watchPrefixBufferSize: 1,
  mergeSliceMs: 0,
  messageHistoryBytes: 0,
  maxGossipedBytes: 1,
  logger: 'any',
  system: 'any',
}

export function checkStoreOptions(options: KvStoreOptions): void {
  checkOptions(options, storeOptions)
  const problems = new OptionProblems()
  if (options.logger !== undefined) problems.logger(options.logger, 'logger', 'warn')
  demandNone(problems)
}

/** Throws OPTION_INVALID, with every problem in its message. */
export function checkOptions<Options extends object>(options: Options, rules: OptionRules<Options>): void {
  const given = Object.entries(options)
  if (given.length === 0) return
  const problems = new OptionProblems()
  for (const [name, value] of given) {
    const least = rules[name as keyof Options]
    if (typeof least === 'number' && value !== undefined) problems.number(value, name, least)
  }
  demandNone(problems, unknownOptions(options, rules))
}

/** Throws OPTION_INVALID if there are any problems. */
export function demandNone(problems: OptionProblems, others: readonly string[] = []): void {
  const all = [...problems.all.map(({ path, message }) => `${path}: ${message}`), ...others]
  if (all.length > 0) throw new KvError('OPTION_INVALID', all.join('; '))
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
