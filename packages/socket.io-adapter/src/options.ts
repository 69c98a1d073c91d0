/** The options of adapters and emitters, and their checks. */
import { type Logger, OptionProblems } from '@hearsay/runtime'
import {
  type Checks,
  checkOptions,
  configError,
  count,
  flag,
  hasMethods,
  loggerWith,
  text,
  throwIfAny,
} from '@hearsay/runtime/internal'

/** Options of {@link createAdapter}. */
export interface AdapterOptions {
  /** Socket.IO servers of one cluster belong together when they have the same key. Default: `default`. */
  readonly key?: string | undefined
  /** Gets a warning when messages between servers are lost. Default: warnings of the process; `false`: none. */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
  /**
   * When this server has missed broadcasts, close the connections of its clients, so that they reconnect and can reload their state. With
   * `false` there is only a warning. Default: `true`.
   */
  readonly reconnectClientsOnGap?: boolean | undefined
  /** Number of recent events that are kept for `connectionStateRecovery`. Default: 10,000. */
  readonly maxRecoveryEvents?: number | undefined
  /** Memory for recent events under `connectionStateRecovery`. Sessions of disconnected clients may take as much again. Default: 32 MiB. */
  readonly maxRecoveryBytes?: number | undefined
}

/** Options of an {@link Emitter}. */
export interface EmitterOptions {
  /** The `key` of the servers that get the events. Default: `default`. */
  readonly key?: string | undefined
  /** Gets a warning when a server cannot be reached. Default: warnings of the process; `false`: none. */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
}

/** The longest `key`. */
export const MAX_KEY_BYTES = 200

export const DEFAULT_KEY = 'default'

const emitterChecks: Checks<EmitterOptions> = { key: text(1, MAX_KEY_BYTES), logger: loggerWith('warn') }

const adapterChecks: Checks<AdapterOptions> = {
  ...emitterChecks,
  reconnectClientsOnGap: flag,
  maxRecoveryEvents: count(1),
  maxRecoveryBytes: count(1),
}

export const assertAdapterArguments = (node: unknown, options: AdapterOptions): void =>
  assertArguments('createAdapter', node, options, adapterChecks)

export const assertEmitterArguments = (node: unknown, options: EmitterOptions): void =>
  assertArguments('new Emitter', node, options, emitterChecks)

function assertArguments<Options>(callee: string, node: unknown, options: Options, checks: Checks<Options>): void {
  const problems = new OptionProblems()
  const isNode = hasMethods(node, 'handle', 'watchPublished')
  problems.require(isNode, 'the first argument', `must be a node: ${callee}(await createNode(…))`)
  if (problems.group(options, 'the second argument')) checkOptions(problems, options, checks)
  throwIfAny(problems, configError(callee))
}
