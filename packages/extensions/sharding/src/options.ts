/** The options of `shardedState`, with their checks and defaults. */
import { isAsyncFunction } from 'node:util/types'
import { type Logger, type ProblemLogger, ThrottledLogger } from '@hearsay/runtime'
import {
  type Checks,
  callable,
  checkedLater,
  checkOptions,
  count,
  each,
  flag,
  given,
  hasMethods,
  loggerOf,
  loggerOfNode,
  loggerWith,
  must,
  type NodeInternals,
  nodeClock,
  OptionProblems,
  required,
  shown,
  throwIfAny,
} from '@hearsay/runtime/internal'
import { ShardingError } from './errors.ts'
import { DELETE } from './protocol.ts'
import { isReadyMade } from './row-versions.ts'
import type { ShardingSystem } from './system.ts'

/** Functions that take a key's state, which they may change in place, and then the caller's arguments. */
export type Methods<State> = Readonly<Record<string, (state: State, ...args: never[]) => unknown>>

/** Options of {@link shardedState}. */
export interface ShardedStateOptions<
  State extends object,
  M extends Methods<State> = Methods<State>,
  Snapshot = unknown,
> {
  /**
   * Returns the state of a key that no member has in memory. With `save`, it must read the current row into a new
   * object, and throw if the database is unavailable.
   */
  readonly load: (key: string) => State | Promise<State>
  /**
   * Stores a changed state if the row still has its `version`, and gives both a new one. Return `true`, or `false` if
   * nothing was written. Calls resolve only afterwards. Default: none, so state exists only in memory.
   */
  readonly save?: ((key: string, state: State) => boolean | PromiseLike<boolean>) | undefined
  /**
   * The property of the state that has the version of its row, which `save` compares and renews. Required with a `save`
   * of your own.
   */
  readonly version?: string | undefined
  /** Removes the row of a key, for `delete(key)`. Default: none, so with `save`, keys cannot be deleted. */
  readonly delete?: ((key: string) => unknown) | undefined
  /** With `true`, `save` is required. `false` is invalid, since a state with `save` is always durable. */
  readonly durable?: boolean | undefined
  /** The methods that callers can invoke on a key. Arguments and results are plain data. */
  readonly methods: M
  /**
   * The methods that change nothing. With `save`, they may be answered from memory, while every other call is saved or
   * checked against the row. Default: none.
   */
  readonly reads?: readonly string[] | undefined
  /** Converts the state to plain data or bytes for a handover. Default: the state is plain data. */
  readonly snapshot?: ((state: State) => Snapshot) | undefined
  /**
   * Rebuilds the state from a snapshot, which an older version of the application may have taken. Default: the snapshot
   * is the state.
   */
  readonly restore?: ((snapshot: Snapshot, key: string) => State) | undefined
  /**
   * Called when a copy with changes loses to another, as after a partition without `save`. Change `kept` to merge
   * `discarded` into it. Default: a warning is logged.
   */
  readonly onConflict?: ((key: string, kept: State, discarded: State) => unknown) | undefined
  /** Whether this member holds keys. With `false`, it only makes calls. Default: `true`. */
  readonly host?: boolean | undefined
  /**
   * Methods run only while this many hosts are alive. Set it to a majority to stop the small side of a partition.
   * Default: 1.
   */
  readonly minMembers?: number | undefined
  /** A key without calls is unloaded after this time. Default: 5 minutes with `save`, and otherwise never. */
  readonly idleMs?: number | undefined
  /**
   * Maximum live keys on one member. With `save`, the least recently used are unloaded before the limit is reached.
   * Default: 100,000.
   */
  readonly maxKeys?: number | undefined
  /** Maximum calls queued for one key, at the holder and at each caller. Default: 10,000. */
  readonly maxQueuedCalls?: number | undefined
  /** With `save`, a state with a larger snapshot is moved through the database. At most 16 MiB. Default: 4 MiB. */
  readonly maxSnapshotBytes?: number | undefined
  /** Timeout for one method, `load`, `save` or `onConflict`. Default: 10 s. */
  readonly methodTimeoutMs?: number | undefined
  /** Timeout for a call, including its wait for the key. Default: 30 s. */
  readonly callTimeoutMs?: number | undefined
  /** Receives warnings; `false` disables them. Default: the node's logger. */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
  /** Timers and random numbers, for simulations. Default: those of the node. */
  readonly system?: ShardingSystem | undefined
}

/** Options of {@link shardedState} for a member that only makes calls. */
export interface ShardedClientOptions
  extends Pick<ShardedStateOptions<object>, 'maxQueuedCalls' | 'callTimeoutMs' | 'logger' | 'system'> {
  /** The member holds no keys, so it needs no callbacks. */
  readonly host: false
}

type AnyOptions = ShardedStateOptions<object, Methods<object>, unknown>

export interface Settings
  extends Readonly<typeof defaults>,
    Pick<AnyOptions, 'load' | 'save' | 'delete' | 'snapshot' | 'restore' | 'onConflict' | 'reads' | 'version'> {
  readonly name: string
  readonly methods: ReadonlyMap<string, (state: object, ...args: unknown[]) => unknown>
  readonly idleMs: number
  readonly logger: Pick<ProblemLogger, 'warn'>
  readonly log: ThrottledLogger
  readonly system: ShardingSystem
}

/** Largest `maxSnapshotBytes`. @limit */
export const MAX_SNAPSHOT_BYTES = 16 * 1024 * 1024
export const DEFAULT_CALL_TIMEOUT_MS = 30_000

const defaults = {
  host: true,
  minMembers: 1,
  maxKeys: 100_000,
  maxQueuedCalls: 10_000,
  maxSnapshotBytes: 4 * 1024 * 1024,
  methodTimeoutMs: 10_000,
  callTimeoutMs: DEFAULT_CALL_TIMEOUT_MS,
}

const isMethods = (value: unknown): boolean => {
  const entries = typeof value === 'object' && value !== null ? Object.entries(value) : []
  // An object with a `then` method would be treated as a promise.
  return (
    entries.length > 0 &&
    entries.every(([name, method]) => typeof method === 'function' && name !== 'then' && name !== DELETE)
  )
}

const NO_BACKGROUND_SAVES =
  'With save, a call resolves once it is saved. To answer from memory instead, omit save and store the state from a method'
const VERSION_REMEDY =
  "is required with save. Name the property that save compares with the row and renews, as in version: 'version'. save must return true, or false if it wrote nothing. If you wrap the ready-made storage, spread it instead, as in { ...storage, load, save }"

const clientChecks: Checks<AnyOptions> = {
  load: callable,
  methods: must("an object of functions, none of them named 'then'", isMethods),
  reads: must('an array of method names', Array.isArray),
  ...each(['save', 'delete', 'onConflict'], callable),
  ...each(
    ['snapshot', 'restore'],
    must('a function that is not async', (value) => typeof value === 'function' && !isAsyncFunction(value)),
  ),
  host: flag,
  durable: must(`true, or omitted. ${NO_BACKGROUND_SAVES}`, (value) => value === true),
  version: must('the name of a property', (value) => typeof value === 'string' && value !== ''),
  ...each(['minMembers', 'maxKeys', 'maxQueuedCalls'], count(1)),
  maxSnapshotBytes: count(1, MAX_SNAPSHOT_BYTES),
  ...each(
    ['idleMs', 'methodTimeoutMs', 'callTimeoutMs'],
    must('a positive number of milliseconds', (value) => typeof value === 'number' && value > 0),
  ),
  logger: loggerWith('warn'),
  system: checkedLater,
}
const hostChecks: Checks<AnyOptions> = {
  ...clientChecks,
  load: required(callable),
  methods: required(clientChecks.methods),
}

function checkReads(problems: OptionProblems, { reads = [], methods }: AnyOptions): void {
  const names = Object.keys(methods ?? {})
  for (const name of reads)
    problems.require(names.includes(name), 'reads', `lists ${shown(name)}, which is not in methods`)
}

const versionOf = ({ version, save }: AnyOptions): string | undefined =>
  version ?? (isReadyMade(save) ? '_etag' : undefined)

/** Throws CONFIG_INVALID, listing every problem. */
export function settingsOf(node: unknown, name: string, options: AnyOptions): Settings {
  const problems = new OptionProblems()
  problems.require(
    hasMethods(node, 'handle', 'ring'),
    'the first argument',
    'must be a node from createNode(), or a Memberlist',
  )
  const isName = typeof name === 'string' && /^[\w.-]{1,100}$/.test(name)
  problems.require(isName, 'the name', 'must have 1 to 100 letters, digits, dots, dashes or underscores')
  if (problems.group(options, 'the third argument')) {
    const { saveIntervalMs, ...known } = options as { saveIntervalMs?: unknown }
    const isHost = options.host !== false
    problems.require(saveIntervalMs === undefined, 'saveIntervalMs', `must be removed. ${NO_BACKGROUND_SAVES}`)
    checkOptions(problems, 'saveIntervalMs' in options ? known : options, isHost ? hostChecks : clientChecks)
    problems.require(!isHost || !options.durable || options.save !== undefined, 'save', 'is required with durable')
    problems.require(!isHost || !options.save || versionOf(options) !== undefined, 'version', VERSION_REMEDY)
    problems.require(!options.snapshot || options.restore !== undefined, 'restore', 'is required with snapshot')
    if (Array.isArray(options.reads) && isHost) checkReads(problems, options)
  }
  throwIfAny(problems, (message) => new ShardingError('CONFIG_INVALID', `shardedState: ${message}`))
  const { logger = loggerOfNode(node), methods = {}, ...rest } = options
  const system = options.system ?? (node as NodeInternals).sharedSystem ?? nodeClock
  return {
    ...defaults,
    idleMs: options.save ? 300_000 : Number.POSITIVE_INFINITY,
    ...given(rest),
    name,
    version: versionOf(options),
    methods: new Map(Object.entries(methods as Record<string, never>)),
    logger: loggerOf<'warn'>(logger),
    log: new ThrottledLogger(system, loggerOf<'warn'>(logger)),
    system,
  }
}
