/** The options of a map, and the arguments of its calls. */
import {
  abortSignal,
  assertOptions,
  type Checks,
  count,
  flag,
  hasMethods,
  isStandardSchema,
  must,
  type StandardSchema,
  shown,
} from '@hearsay/runtime/internal'
import { MapError } from '../errors.ts'
import type { MapStorage } from '../storage/storage.ts'
import { memoryLimit } from '../system.ts'

/** Maximum length of a key of a replicated map, in characters. @limit */
export const MAX_MAP_KEY_LENGTH = 1024
const DEFAULT_MEMORY_BYTES = 512 * 2 ** 20
/** The rest is for SQLite's overhead, for the heap, and for the keys of members that leave. */
const CONTAINER_SHARE = 0.4
const DEFAULT_FILE_BYTES = 16 * 2 ** 30

/** Options of {@link replicatedMap}. */
export interface MapOptions<Value = unknown, Input = Value> {
  /**
   * A schema of Zod, Valibot or another library that implements Standard Schema. `set` stores only what it accepts, and
   * `get` returns its output. Default: none.
   */
  readonly schema?: StandardSchema<Input, Value> | undefined
  /** Where this member keeps its entries: `sqliteFile()` is a file in its `dataDir`. Default: in memory. */
  readonly storage?: MapStorage | undefined
  /**
   * Whether this member may start an empty map if it finds none. With `storage` and seeds, it must be true on one member,
   * and false on the others. Default: a member without `storage` may, once its seeds show that it knows all others.
   */
  readonly mayFound?: boolean | undefined
  /**
   * The size from which this member refuses to grow: the bytes of its keys and encoded values, and 64 for each. Values
   * that fill SQLite's pages poorly, such as those of 2 kB, reach it up to a third sooner. Default
   * 512 MiB in memory, or 40% of a container's limit if that is less, and 16 GiB with `storage`.
   */
  readonly maxBytes?: number | undefined
  /** With false, this member calls the map without holding any of it, as a job should. Default true. */
  readonly holdsData?: boolean | undefined
  /** Cancels the start, which then rejects. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** Options of a call of a {@link ReplicatedMap}. */
export interface MapCallOptions {
  /** Rejects the call with its reason. A write may still take effect. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/** Options of {@link ReplicatedMap.set}. */
export interface MapSetOptions extends MapCallOptions {
  /** The time until the key expires. Default: it never does, even if its previous value had a deadline. */
  readonly ttlMs?: number | undefined
}

const isTtl = (value: unknown): boolean => typeof value === 'number' && value >= 0
const TTL = 'a number of milliseconds that is not negative'

const mapChecks: Checks<MapOptions> = {
  schema: must('a Standard Schema, such as one of Zod', isStandardSchema),
  storage: must('the result of sqliteFile()', (value) => hasMethods(value, 'open')),
  mayFound: flag,
  maxBytes: count(1),
  holdsData: flag,
  signal: abortSignal,
}
const callChecks: Checks<MapCallOptions> = { signal: abortSignal }
const setChecks: Checks<MapSetOptions> = { ttlMs: must(TTL, isTtl), signal: abortSignal }

export const invalidConfig = (message: string): MapError => new MapError('CONFIG_INVALID', `replicatedMap: ${message}`)
export const invalidArgument = (message: string): MapError => new MapError('INVALID_ARGUMENT', message)

export function assertValidMap(node: unknown, name: unknown, options: MapOptions): void {
  if (!hasMethods(node, 'ring', 'rpc'))
    throw invalidConfig('the first argument must be a node, as from await createNode(), or a memberlist')
  if (typeof name !== 'string' || !/^[\w.-]{1,100}$/.test(name))
    throw invalidConfig(`the name must have 1 to 100 letters, digits, dots, dashes or underscores, not ${shown(name)}`)
  assertOptions(options, mapChecks, invalidConfig)
}

export const maxBytesOf = ({ maxBytes, storage }: MapOptions): number =>
  maxBytes ??
  (storage ? DEFAULT_FILE_BYTES : Math.min(DEFAULT_MEMORY_BYTES, Math.floor(CONTAINER_SHARE * memoryLimit())))

/** A lone surrogate would be replaced in transit, so that different keys would share an entry. */
export function assertValidKey(key: unknown): void {
  if (typeof key === 'string' && key.length > 0 && key.length <= MAX_MAP_KEY_LENGTH && key.isWellFormed()) return
  const remedy = typeof key === 'string' && key.length > MAX_MAP_KEY_LENGTH ? '. Use a hash of a longer one' : ''
  throw invalidArgument(
    `the key must be a well-formed string of 1 to ${MAX_MAP_KEY_LENGTH} characters, not ${shown(key)}${remedy}`,
  )
}

export function assertValidTtl(ttlMs: unknown): void {
  if (!isTtl(ttlMs)) throw invalidArgument(`ttlMs must be ${TTL}, not ${shown(ttlMs)}`)
}

export function signalOf(options: MapCallOptions | undefined): AbortSignal | undefined {
  if (options !== undefined) assertOptions(options, callChecks, invalidArgument)
  return options?.signal
}

export function assertValidSet(options: MapSetOptions | undefined): void {
  if (typeof options === 'number') throw invalidArgument(`set() takes a TTL as { ttlMs: ${options} }`)
  if (options !== undefined) assertOptions(options, setChecks, invalidArgument)
}
