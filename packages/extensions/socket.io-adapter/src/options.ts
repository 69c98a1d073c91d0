/** The options of adapters and emitters, and their checks. */
import type { Logger } from '@hearsay/runtime'
import {
  type Checks,
  checkOptions,
  configError,
  count,
  flag,
  hasMethods,
  loggerWith,
  OptionProblems,
  text,
  throwIfAny,
} from '@hearsay/runtime/internal'

/** Options of {@link createAdapter}. */
export interface AdapterOptions {
  /** Servers with the same key form one group, so several applications can share a cluster. Default: `default`. */
  readonly key?: string | undefined
  /**
   * Receives a warning when messages between servers are lost; `false` disables warnings. Default:
   * the node's logger.
   */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
  /**
   * Whether to close client connections when this server has missed broadcasts, so that clients reconnect and can
   * reload their state. With `false`, only a warning is logged. Default: `true`.
   */
  readonly reconnectClientsOnGap?: boolean | undefined
  /** Number of recent events that are kept for `connectionStateRecovery`. Default: 10,000. */
  readonly maxRecoveryEvents?: number | undefined
  /**
   * Memory limit for the events kept for `connectionStateRecovery`. Sessions of disconnected clients have a separate
   * limit of the same size. Default: 32 MiB.
   */
  readonly maxRecoveryBytes?: number | undefined
}

/** Options of an {@link Emitter}. */
export interface EmitterOptions {
  /** The `key` of the servers that receive the events. Default: `default`. */
  readonly key?: string | undefined
  /** Receives a warning when a server is unreachable; `false` disables warnings. Default: the node's logger. */
  readonly logger?: Pick<Logger, 'warn'> | false | undefined
}

/** Maximum length of the `key` option, in bytes. @limit */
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
