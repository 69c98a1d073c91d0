/** What a ring is told: where it is, who we are in it, how to read it, how to join and how to leave. */
import type { ValueType } from '@hearsay/kv/contract'
import { loggerOf, OptionProblems, type ProblemLogger } from '@hearsay/runtime'
import {
  assertOptions,
  type Checks,
  checkedLater,
  checkOptions,
  count,
  each,
  hasMethods,
  loggerWith,
  must,
  nonEmptyString,
  oneOf,
  required,
  throwIfAny,
} from '@hearsay/runtime/internal'
import { invalidOptions } from './errors.ts'
import { aboveZero, DEFAULT_HEARTBEAT_TIMEOUT_MS, type RingViewOptions, viewChecks } from './lookup/ring-view.ts'
import type { AskInstance } from './requests/owner-request.ts'
import type { DeathWatch } from './ring-changes.ts'
import type { RingSystem } from './system.ts'
import type { TokenGenerator, TokenStore } from './tokens.ts'

/** What a ring needs of the store that holds it; the store of `@hearsay/kv` has it. */
export interface RingStore {
  /** The value of a key, with or without tombstones; `undefined` when there is none. The same object until it changes. */
  get<State>(key: string, type: ValueType<State>): State | undefined
  /**
   * Replaces the value of a key by the result of `fn`, which is given the value, or the type's empty one, and may be called several
   * times. A rejected update is tried again, unless the `code` of its error is STOPPED: the store was closed.
   */
  update<State>(
    key: string,
    type: ValueType<State>,
    fn: (state: State) => State,
  ): Promise<{ readonly changed: boolean }>
  /** Something for each change of the key from this call on; ends with the signal. */
  watch(key: string, options: { readonly signal: AbortSignal }): AsyncIterable<unknown>
  /** Makes a type of value known to the store. */
  declare?(type: ValueType<unknown>): void
  /** The keys that are known to hold a ring of instances, for `node.rings()`. */
  ringKeys?(): readonly string[]
}

/** Receives warnings. Any logger of the usual shape will do. */
export interface RingLogger {
  warn(message: string, fields?: object): void
}

/** The logger that the options of a ring, an owner or a pool stand for. One that is simulated does not speak for the process. */
export const ringLoggerOf = ({
  system,
  logger = system ? false : undefined,
}: {
  readonly system?: object | undefined
  readonly logger?: RingLogger | false | undefined
}): Pick<ProblemLogger, 'warn'> => loggerOf<'warn'>(logger)

/** Names and places an instance. */
export interface RingInstanceOptions {
  /** Its name in the ring; unique there. */
  readonly id: string
  /** `host:port` that peers connect to. */
  readonly address: string
  /** Where it runs: replicas are in different zones. Default: none. */
  readonly zone?: string | undefined
  /** Application component id to version. Default: none. */
  readonly versions?: ReadonlyMap<bigint, bigint> | undefined
}

/** Options of a ring. Times in milliseconds. */
export interface RingOptions extends RingViewOptions {
  /** The store's key, such as `collectors/ring`. */
  readonly key: string
  /** Holds the ring. */
  readonly store: RingStore
  /** This instance. Nothing is registered before `Ring.join`. */
  readonly instance: RingInstanceOptions
  /** Between our heartbeats, at most the heartbeat timeout. Default: a quarter of the heartbeat timeout, and no more than 15,000. */
  readonly heartbeatPeriodMs?: number | undefined
  /**
   * While we have joined: remove other instances whose last heartbeat is longer ago than this, unless all others are silent. Default:
   * never.
   */
  readonly autoForgetAfterMs?: number | undefined
  /** Saves our tokens over restarts, so that we keep our keys. Default: every start takes new ones. */
  readonly tokenStore?: TokenStore | undefined
  /**
   * Knows of dead instances before their heartbeats time out: `owner`, `owns` and `changes` pass those over. `replicas` does not, as
   * dskit's clients cannot. Default: none.
   */
  readonly deaths?: DeathWatch | undefined
  /** Sends what {@link Ring.request} is given. The rings of a node have it. Default: requests are refused. */
  readonly ask?: AskInstance | undefined
  /** Default: warnings become warnings of the process, unless `system` is given. `false`: silence. */
  readonly logger?: RingLogger | false | undefined
  /** Clocks, timers and random numbers. Default: those of Node. */
  readonly system?: RingSystem | undefined
}

const checkStore = must('a store, such as new KvStore()', (value) => hasMethods(value, 'get'))

const ringChecks: Checks<RingOptions> = {
  ...viewChecks,
  ...each(['zoneAwareness', 'excludedZones', 'strategy'], checkedLater),
  key: required(nonEmptyString),
  store: checkStore,
  instance: required((problems, value, path) => {
    const instance = problems.group(value, path)
    if (instance) nonEmptyString(problems, instance.id, `${path}.id`)
  }),
  logger: loggerWith('warn'),
  ...each(['heartbeatPeriodMs', 'autoForgetAfterMs', 'tokenStore', 'deaths', 'ask', 'system'], checkedLater),
}

/** dskit's default. */
const HEARTBEAT_PERIOD_MS = 15_000
/** Heartbeats that fit the timeout when it is shorter than usual: some may get lost. */
const HEARTBEATS_PER_TIMEOUT = 4

/** Our heartbeat period in milliseconds. */
export const heartbeatPeriodOf = ({
  heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS,
  heartbeatPeriodMs = Math.min(HEARTBEAT_PERIOD_MS, heartbeatTimeoutMs / HEARTBEATS_PER_TIMEOUT),
}: RingOptions): number => heartbeatPeriodMs

/** Throws {@link RingError} OPTION_INVALID when there are no options, or no store in them: nothing else can be checked then. */
export function demandStore(options: { readonly store: RingStore }): void {
  const problems = new OptionProblems()
  if (problems.group(options, 'options')) checkStore(problems, options.store, 'store')
  throwIfAny(problems, invalidOptions())
}

/** Throws {@link RingError} OPTION_INVALID with every problem in its message. */
export function checkRingOptions(options: RingOptions): void {
  demandStore(options)
  const { key, instance, heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS, autoForgetAfterMs = 1 } = options
  const periodMs = heartbeatPeriodOf(options)
  const problems = new OptionProblems()
  checkOptions(problems, options, ringChecks)
  problems.require(
    periodMs > 0 && periodMs <= heartbeatTimeoutMs,
    'heartbeatPeriodMs',
    `must be above 0 and at most the heartbeat timeout of ${heartbeatTimeoutMs} ms, not ${periodMs}`,
  )
  aboveZero(problems, autoForgetAfterMs, 'autoForgetAfterMs')
  throwIfAny(
    problems,
    invalidOptions(instance instanceof Object ? ` (instance ${instance.id} of the ring ${key})` : ''),
  )
}

/** How to join a ring. Times in milliseconds. */
export interface JoinOptions {
  /**
   * Tokens to hold: an instance with twice as many gets twice as many keys, and more of them spread the keys more evenly. 0: in the
   * ring, but without keys. Default 128.
   */
  readonly tokens?: number | undefined
  /** The state to register with. Default ACTIVE: keys come at once. With JOINING they come with `setState('ACTIVE')`. */
  readonly state?: 'ACTIVE' | 'JOINING' | 'PENDING' | undefined
  /** Resolve only after no other instance took any of the tokens for so long. Default 0. */
  readonly observePeriodMs?: number | undefined
  /** Cancels the join while it is pending, which then rejects with NOT_JOINED. */
  readonly signal?: AbortSignal | undefined
  /** Makes the tokens. Default: random ones. Only `classic` waits for the instance that `waitsFor` names. */
  readonly generator?: TokenGenerator | undefined
  /**
   * Runs first when the instance leaves, while it still owns its keys: finish work, start nothing new. `signal` aborts when there is no
   * more time.
   */
  readonly onDrain?: ((signal: AbortSignal) => Promise<void> | void) | undefined
  /** Runs when other instances own the keys and our entry is LEAVING: hand the data over. */
  readonly onLeaving?: ((signal: AbortSignal) => Promise<void> | void) | undefined
  /** Runs after that if `onLeaving` is missing or failed: save the data, as dskit's ingesters flush. Default: nothing. */
  readonly onFlush?: ((signal: AbortSignal) => Promise<void> | void) | undefined
  /** After that the entry stays, LEAVING, for so long. Default 0. */
  readonly finalSleepMs?: number | undefined
  /** Leave the entry in the ring, LEAVING, for the next start to take over. Default false. */
  readonly keepOnLeave?: boolean | undefined
  /**
   * `classic`: as dskit's ingesters, first PENDING without tokens, then JOINING while the tokens are observed, then ACTIVE.
   * Default `basic`: with tokens and state at once.
   */
  readonly lifecycler?: 'basic' | 'classic' | undefined
  /** With `classic`: stay PENDING for so long. Default 0. */
  readonly joinAfterMs?: number | undefined
}

/** Tokens of an instance, unless `JoinOptions` say otherwise. */
export const DEFAULT_TOKENS = 128
const MAX_TOKENS = 65_536

const milliseconds = must('a number of milliseconds', (value) => ((value ?? 0) as number) >= 0)

const joinChecks: Checks<JoinOptions> = {
  tokens: count(0, MAX_TOKENS),
  state: oneOf('ACTIVE', 'JOINING', 'PENDING'),
  ...each(['observePeriodMs', 'finalSleepMs', 'joinAfterMs'], milliseconds),
  ...each(['signal', 'generator', 'onDrain', 'onLeaving', 'onFlush', 'keepOnLeave', 'lifecycler'], checkedLater),
}

/** Throws {@link RingError} OPTION_INVALID with every problem in its message. */
export const checkJoinOptions = (options: JoinOptions, instanceId: string): void =>
  assertOptions(options, joinChecks, invalidOptions(` (instance ${instanceId})`))

/** How to leave. */
export interface LeaveOptions {
  /** When it aborts, hooks are not waited for any longer. */
  readonly signal?: AbortSignal | undefined
  /** Whether our entry stays, LEAVING, for the next start to take over. Default: `keepOnLeave` of the join. */
  readonly keepEntry?: boolean | undefined
  /** Also delete the saved tokens, so that the next start takes new ones. Default false. */
  readonly forgetTokens?: boolean | undefined
}
