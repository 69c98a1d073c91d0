/** The options of a ring and their validation: store, local instance, lookups, joining and leaving. */

import { textSize } from '@hearsay/encoding/internal'
import type { ValueType } from '@hearsay/kv/contract'
import type { ProblemLogger } from '@hearsay/runtime'
import {
  assertOptions,
  type Checks,
  callable,
  checkedLater,
  checkOptions,
  count,
  each,
  flag,
  hasMethods,
  internal,
  loggerOf,
  loggerWith,
  type MemberShutdown,
  must,
  mustWithoutValue,
  nonEmptyString,
  OptionProblems,
  oneOf,
  required,
  shortened,
  throwIfAny,
} from '@hearsay/runtime/internal'
import { assertKnownOptions, assertValues, invalidCall } from '../arguments.ts'
import { invalidOptions } from '../errors.ts'
import { MAX_INSTANCE_TEXT_BYTES } from '../instances/entry-size.ts'
import { HEARTBEAT_PERIOD_MS } from '../instances/heartbeat-pause.ts'
import { asksForReplicas } from '../instances/stated-settings.ts'
import type { DeathWatch } from '../lookup/ring-changes.ts'
import {
  aboveZero,
  DEFAULT_HEARTBEAT_TIMEOUT_MS,
  type RingViewOptions,
  viewChecks,
  ZONE_AWARENESS_REQUIRED,
} from '../lookup/view-options.ts'
import type { RingSystem } from '../system.ts'
import type { TokenGenerator, TokenStore } from '../tokens/tokens.ts'
import type { AskInstance, CaptureBody } from './ask-instance.ts'
import type { Handover } from './handover.ts'

/** The store interface that a ring requires. `KvStore` from `@hearsay/kv` implements it. */
export interface RingStore {
  /**
   * Returns a key's value, with or without tombstones, or `undefined` if there is none. Returns the same object until
   * the value changes.
   */
  get<State>(key: string, type: ValueType<State>): State | undefined
  /**
   * Replaces a key's value with the result of `fn`, which receives the current value or the type's empty value, and may
   * be called more than once. The ring retries a rejected update unless the error's `code` is STOPPED, which means that
   * the store was closed.
   */
  update<State>(
    key: string,
    type: ValueType<State>,
    fn: (state: State) => State,
  ): Promise<{ readonly changed: boolean }>
  /** Yields an arbitrary value for each subsequent change to the key. Ends when the signal aborts. */
  watch(key: string, options: { readonly signal: AbortSignal }): AsyncIterable<unknown>
  /**
   * Returns a key's value including tombstones. A store that hides tombstones from `update` needs this, so that an
   * instance can date its entry after a tombstone that is ahead of its clock.
   */
  entry?(key: string): { readonly codecId: string; readonly state: unknown; readonly deleted?: boolean } | undefined
  /** Registers a value type with the store. */
  declare?(type: ValueType<unknown>): void
  /** The keys that are known to hold a ring with this codec id. Default: rings of instances, for `node.rings()`. */
  ringKeys?(codecId?: 'ringDesc' | 'partitionRingDesc'): readonly string[]
  /** @internal Set by a `DataDir`. */
  readonly files?: { save(): Promise<boolean>; tokenStore(key: string, instanceId: string): object } | undefined
  /** @internal The shutdown of the member that replicates this store. */
  readonly shutdown?: MemberShutdown | undefined
  /**
   * @internal Resolves when the live members have this member's edits of the key so far, after 3 s, or on an abort.
   * Absent from stores that cannot tell, such as etcd.
   */
  whenDelivered?(key: string, signal: AbortSignal): Promise<void> | undefined
  /** @internal The entries of other programs that may be outdated, and so justify no automatic edit. */
  remembered?(key: string): readonly string[]
  /** @internal How far ahead of the clock the store accepts a ring's timestamps. Default: `MAX_SKEW_MS`. */
  maxRingSkewMs?(key: string): number | undefined
  /** @internal The value in the member's snapshot, if some of its entries were not restored. */
  saved?<State>(key: string, type: ValueType<State>): State | undefined
  /** @internal Records that an entry is this member's own, although it had no need to write it. */
  adopt?(key: string, name: string, claim?: { hasForeignOwners: boolean | undefined }): void
}

/** Receives warnings. Any logger with a compatible `warn` method works. */
export interface RingLogger {
  warn(message: string, fields?: object): void
}

/**
 * Resolves the logger of a ring, a partition owner or a pool. With a custom `system`, the default is to emit no process
 * warnings.
 */
export const ringLoggerOf = ({
  system,
  logger = system ? false : undefined,
}: {
  readonly system?: object | undefined
  readonly logger?: RingLogger | false | undefined
}): Pick<ProblemLogger, 'warn'> => loggerOf<'warn'>(logger)

/** The identity and location of an instance. */
export interface RingInstanceOptions {
  /** The instance id, which must be unique in the ring. */
  readonly id: string
  /** `host:port` that peers connect to. */
  readonly address: string
  /** The availability zone. An instance needs one to join a zone-aware ring. Default: none. */
  readonly zone?: string | undefined
  /** Application component id to version. Default: none. */
  readonly versions?: ReadonlyMap<bigint, bigint> | undefined
}

/** Options of a ring. Times are in milliseconds. */
export interface RingOptions extends RingViewOptions {
  /** The ring's key in the store, such as `collectors/ring`. */
  readonly key: string
  /** The store that holds the ring. */
  readonly store: RingStore
  /** This instance. Nothing is registered before `Ring.join`. */
  readonly instance: RingInstanceOptions
  /**
   * Interval between this instance's heartbeats. Must not exceed the heartbeat timeout. Default: a quarter of the
   * heartbeat timeout, and no more than 15,000. With a period below 15,000, heartbeats never pause.
   */
  readonly heartbeatPeriodMs?: number | undefined
  /**
   * While joined, remove other instances whose last heartbeat is older than this. Default: never.
   */
  readonly autoForgetAfterMs?: number | undefined
  /** Limit `autoForgetAfterMs` to entries that a hearsay node is known to have written. Default false. */
  readonly autoForgetOnlyHearsay?: boolean | undefined
  /** Persists this instance's tokens, so that it keeps its keys across restarts. Default: new tokens on every start. */
  readonly tokenStore?: TokenStore | undefined
  /**
   * Detects dead instances before their heartbeats time out, so that `owner`, `owns` and `changes` skip them.
   * `replicas` does not skip them, in order to match dskit's clients. Use the result of `watchDeaths`. Default: none.
   */
  readonly deaths?: DeathWatch | undefined
  /** The transport for {@link Ring.request}. Set for a node's rings. Default: requests are rejected. */
  readonly ask?: AskInstance | undefined
  /** Receives warnings; `false` disables them. Default: process warnings, unless `system` is given. */
  readonly logger?: RingLogger | false | undefined
  /** Clocks, timers and random numbers. Default: those of Node.js. */
  readonly system?: RingSystem | undefined
  /** @internal Set by `createNode`, so that messages name the options and methods of a node. */
  readonly isPartOfNode?: boolean | undefined
  /** @internal Limits `autoForgetAfterMs` to entries that are not kept and whose program has not asked for replicas. */
  readonly autoForgetSparesData?: boolean | undefined
  /** @internal Whether the ring is lost in a full stop unless the members save their stores. */
  readonly needsSavedStore?: boolean | undefined
  /** @internal Returns what `ask` is given in place of a body, so that a retry does not see later changes to it. */
  readonly captureBody?: CaptureBody | undefined
  /** @internal Set if the instance has a default id. Returns whether other programs may have entries in the ring. */
  readonly sharesRing?: (() => boolean) | undefined
  /** @internal Whether the id is the member's random name. The instance then replaces its predecessors' entries. */
  readonly hasRandomId?: boolean | undefined
  /** @internal Whether the id defaults to the host name. The instance then takes over tokens saved under another id. */
  readonly isNamedAfterHost?: boolean | undefined
  /** @internal Whether the settings come from `defineRing`. */
  readonly isDefined?: boolean | undefined
  /** @internal Whether the instance may join a zone-aware ring without a zone, as in dskit. */
  readonly isZoneOptional?: boolean | undefined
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
  deaths: mustWithoutValue('the result of watchDeaths()', (value) => hasMethods(value, 'isDead')),
  autoForgetOnlyHearsay: flag,
  autoForgetSparesData: internal(flag),
  needsSavedStore: internal(flag),
  captureBody: internal(callable),
  isPartOfNode: internal(flag),
  hasRandomId: internal(flag),
  isNamedAfterHost: internal(flag),
  isDefined: internal(flag),
  isZoneOptional: internal(flag),
  sharesRing: internal(checkedLater),
  ...each(['heartbeatPeriodMs', 'autoForgetAfterMs', 'tokenStore', 'ask', 'system'], checkedLater),
}

/**
 * Options of `node.ring`. Readers that differ in replication factor, zone awareness or excluded zones place keys
 * differently.
 */
export interface NodeRingOptions
  extends Pick<
    RingOptions,
    'replicationFactor' | 'zoneAwareness' | 'excludedZones' | 'heartbeatPeriodMs' | 'heartbeatTimeoutMs'
  > {
  /**
   * The instance, as passed to `new Ring`. `instanceId`, `address` and `zone` override its fields. Default: this node.
   */
  readonly instance?: RingInstanceOptions | undefined
  /** The instance id in the ring. Default: the node's name. */
  readonly instanceId?: string | undefined
  /** The `host:port` advertised in the ring. Default: the node's address. */
  readonly address?: string | undefined
  /** The availability zone. An instance needs one to join a zone-aware ring. Default: none. */
  readonly zone?: string | undefined
  /**
   * While this node is in the ring, remove instances whose last heartbeat is older than this; `Infinity` disables
   * removal. If set, it applies to every instance without `handover`. Default ten times the heartbeat timeout, for
   * hearsay's instances that are not kept with `keepOnLeave` and, in a ring that asks for replicas, have no
   * `onLeaving`; never with the `mimir` profile.
   */
  readonly autoForgetAfterMs?: number | undefined
  /**
   * The file that persists this instance's tokens across restarts, in dskit's format. Default: one in `dataDir`, if
   * that is set.
   */
  readonly tokensFile?: string | undefined
  /** @internal Whether `instanceId` is a computed default, which must not take over another program's entry. */
  readonly hasDefaultId?: boolean | undefined
  /** @internal Whether `instanceId` defaults to the host name, which is new in every container. */
  readonly hasHostId?: boolean | undefined
  /** @internal Whether the instance may join a zone-aware ring without a zone, as in dskit. */
  readonly isZoneOptional?: boolean | undefined
}

type InternalOption = 'hasDefaultId' | 'hasHostId' | 'isZoneOptional'

/** The names that an error suggests in place of an unknown option of `node.ring`. */
const nodeRingOptionNames: Readonly<Record<Exclude<keyof NodeRingOptions, InternalOption>, true>> = {
  instanceId: true,
  address: true,
  zone: true,
  replicationFactor: true,
  zoneAwareness: true,
  excludedZones: true,
  heartbeatPeriodMs: true,
  heartbeatTimeoutMs: true,
  autoForgetAfterMs: true,
  tokensFile: true,
  instance: true,
}

/** Reports problems under the names of `node.ring`, which builds `instance` from `instanceId`, `address` and `zone`. */
function checkOptionsOfNodeRing(problems: OptionProblems, options: RingOptions): void {
  const entries = Object.entries(options)
  const isKnown = ([name]: [string, unknown]): boolean => Object.hasOwn(ringChecks, name)
  for (const [name, value] of entries.filter((entry) => !isKnown(entry)))
    if (Object.hasOwn(joinChecks, name)) problems.require(false, name, 'no such option; pass it to ring.join()')
    else problems.names({ [name]: value }, nodeRingOptionNames)
  nonEmptyString(problems, options.instance.id, 'instanceId')
  checkOptions(problems, Object.fromEntries(entries.filter(isKnown)), { ...ringChecks, instance: checkedLater })
}

/** The resolution of heartbeat timestamps. With a shorter timeout, instances would be healthy only intermittently. */
export const MIN_HEARTBEAT_TIMEOUT_MS = 1000
/** Heartbeats per timeout when the timeout is shorter than usual, so that a few can be lost safely. */
const HEARTBEATS_PER_TIMEOUT = 4

/** Returns the local instance's heartbeat period in milliseconds. */
export const heartbeatPeriodOf = ({
  heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS,
  heartbeatPeriodMs = Math.min(HEARTBEAT_PERIOD_MS, heartbeatTimeoutMs / HEARTBEATS_PER_TIMEOUT),
}: RingOptions): number => heartbeatPeriodMs

/**
 * Throws {@link RingError} OPTION_INVALID if the options or their store are missing, since nothing else can be
 * validated then.
 */
export function assertStore(options: { readonly store: RingStore }): void {
  const problems = new OptionProblems()
  if (problems.group(options, 'options')) checkStore(problems, options.store, 'store')
  throwIfAny(problems, invalidOptions())
}

const string = must('a string', (value) => typeof value === 'string')

/** Throws {@link RingError} OPTION_INVALID with every problem in its message. */
export function checkRingOptions(options: RingOptions): void {
  assertStore(options)
  const { key, instance, heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS, autoForgetAfterMs = 1 } = options
  const periodMs = heartbeatPeriodOf(options)
  const problems = new OptionProblems()
  if (options.isPartOfNode) checkOptionsOfNodeRing(problems, options)
  else checkOptions(problems, options, ringChecks)
  problems.require(
    periodMs > 0 && periodMs <= heartbeatTimeoutMs,
    'heartbeatPeriodMs',
    `must be greater than 0 and at most the heartbeat timeout of ${heartbeatTimeoutMs} ms, not ${periodMs}`,
  )
  problems.require(
    !(heartbeatTimeoutMs > 0 && heartbeatTimeoutMs < MIN_HEARTBEAT_TIMEOUT_MS),
    'heartbeatTimeoutMs',
    `must be at least ${MIN_HEARTBEAT_TIMEOUT_MS} milliseconds (one minute is 60000), not ${heartbeatTimeoutMs}`,
  )
  aboveZero(problems, autoForgetAfterMs, 'autoForgetAfterMs')
  for (const field of ['id', 'address', 'zone'] as const) {
    const text = instance?.[field]
    problems.require(
      typeof text !== 'string' || textSize(text) <= MAX_INSTANCE_TEXT_BYTES,
      options.isPartOfNode ? field.replace('id', 'instanceId') : `instance.${field}`,
      `must have at most ${MAX_INSTANCE_TEXT_BYTES} bytes (MAX_INSTANCE_TEXT_BYTES)`,
    )
  }
  problems.require(
    options.zoneAwareness !== undefined || !instance?.zone || !asksForReplicas(options),
    'zoneAwareness',
    ZONE_AWARENESS_REQUIRED,
  )
  throwIfAny(
    problems,
    invalidOptions(
      instance instanceof Object ? ` (instance ${shortened(String(instance.id))} of the ring ${key})` : '',
    ),
  )
  const call = options.isPartOfNode ? 'node.ring()' : 'new Ring()'
  assertValues(call, options, { zoneAwareness: flag, excludedZones: must('a list of zones', Array.isArray) })
  assertValues(call, options.instance, { address: string, zone: string })
}

/** Options of `Ring.join`. Times are in milliseconds. */
export interface JoinOptions {
  /**
   * Number of tokens to hold. An instance's share of the keys is proportional to it, and more tokens spread the keys
   * more evenly. With 0, the instance is in the ring but owns no keys. Default 128.
   */
  readonly tokens?: number | undefined
  /**
   * The state to register with. An ACTIVE instance receives keys immediately; a JOINING one receives them after
   * `setState('ACTIVE')`. Default ACTIVE.
   */
  readonly state?: 'ACTIVE' | 'JOINING' | 'PENDING' | undefined
  /** How long the tokens must remain free of conflicts before the join resolves. Default 0. */
  readonly observePeriodMs?: number | undefined
  /**
   * Cancels the join, which then rejects with NOT_JOINED. If the instance has joined, and the call only waits for other
   * members to learn that, it resolves instead.
   */
  readonly signal?: AbortSignal | undefined
  /** @internal Resolves without waiting for other members, for a caller that must act as soon as it owns keys. */
  readonly skipsDelivery?: boolean | undefined
  /**
   * Generates the tokens. Only the `classic` lifecycler waits for the instance returned by `waitsFor`. Default: random
   * tokens.
   */
  readonly generator?: TokenGenerator | undefined
  /**
   * Runs first when the instance leaves, while it still owns its keys. Use it to finish work in flight and stop
   * accepting new work. `signal` aborts when time runs out.
   */
  readonly onDrain?: ((signal: AbortSignal) => Promise<void> | void) | undefined
  /** Runs once the entry is LEAVING and other instances own the keys. Use it to hand over data. */
  readonly onLeaving?: ((signal: AbortSignal) => Promise<void> | void) | undefined
  /**
   * Runs next if `onLeaving` is missing or has failed. Use it to persist data, like a dskit ingester's flush. Default:
   * none.
   */
  readonly onFlush?: ((signal: AbortSignal) => Promise<void> | void) | undefined
  /**
   * Moves the program's data with its replicas. `join`, `leave` and `forget` then resolve when the data is where the
   * ring says, while calls continue. Every instance of the ring needs it. Default: data stays where it was written.
   */
  // biome-ignore lint/suspicious/noExplicitAny: the program's hooks determine the type of an item
  readonly handover?: Handover<any> | undefined
  /**
   * With `handover`, whether this instance may start an empty ring if it finds none. With `keepOnLeave` and seeds, it
   * must be true on one instance, and false on the others. Default: an instance without a disk may, once its seeds show
   * that it knows all others.
   */
  readonly mayFound?: boolean | undefined
  /** How long the entry remains LEAVING after the hooks have run. Default 0. */
  readonly finalSleepMs?: number | undefined
  /**
   * Keep the entry in the ring as LEAVING, for the next start to take over. It is then forgotten only on request.
   * A ring from `defineRing` accepts true only with a fixed id, and requires this option if it asks for replicas.
   * With replicas, true also needs a `dataDir`, unless the ring is in etcd or Consul. Default false.
   */
  readonly keepOnLeave?: boolean | undefined
  /**
   * `basic` registers the tokens and state in one step. `classic` follows dskit's ingesters: PENDING without tokens,
   * JOINING while the tokens are observed, then ACTIVE. Default `basic`.
   */
  readonly lifecycler?: 'basic' | 'classic' | undefined
  /** With `classic`, how long the instance stays PENDING. Default 0. */
  readonly joinAfterMs?: number | undefined
}

/** Default number of tokens per instance. */
export const DEFAULT_TOKENS = 128
const MAX_TOKENS = 65_536

const milliseconds = must('a number of milliseconds', (value) => ((value ?? 0) as number) >= 0)

const joinChecks: Checks<JoinOptions> = {
  tokens: count(0, MAX_TOKENS),
  handover: mustWithoutValue('an object with the functions read, write and drop', (value) =>
    hasMethods(value, 'read', 'write', 'drop'),
  ),
  state: oneOf('ACTIVE', 'JOINING', 'PENDING'),
  ...each(['observePeriodMs', 'finalSleepMs', 'joinAfterMs'], milliseconds),
  ...each(['signal', 'generator', 'onDrain', 'onLeaving', 'onFlush', 'keepOnLeave', 'lifecycler'], checkedLater),
  mayFound: flag,
  skipsDelivery: internal(flag),
}

/** Throws {@link RingError} OPTION_INVALID with every problem in its message. */
export function checkJoinOptions(options: JoinOptions, instanceId: string): void {
  assertOptions(options, joinChecks, invalidOptions(` (instance ${instanceId})`))
  assertValues('ring.join()', options, {
    lifecycler: oneOf('basic', 'classic'),
    keepOnLeave: flag,
    ...each(['onDrain', 'onLeaving', 'onFlush'], callable),
  })
  const { lifecycler, state = 'ACTIVE', joinAfterMs, handover, tokens } = options
  if (handover && (lifecycler === 'classic' || state !== 'ACTIVE' || tokens === 0))
    throw invalidCall(
      'ring.join()',
      "with handover needs tokens, and takes no state and no lifecycler: 'classic'. It is ACTIVE once it has its data",
    )
  if (options.mayFound !== undefined && !handover) throw invalidCall('ring.join()', 'takes mayFound only with handover')
  if (lifecycler === 'classic' && state !== 'ACTIVE')
    throw invalidCall('ring.join()', "takes no state with lifecycler: 'classic', which ends ACTIVE: remove one of them")
  if (lifecycler !== 'classic' && joinAfterMs)
    throw invalidCall('ring.join()', "takes joinAfterMs only with lifecycler: 'classic'")
}

/** Throws {@link RingError} OPTION_INVALID if reads could miss the data of an instance that joins in this way. */
export function assertCanJoin(ring: RingOptions, { keepOnLeave }: JoinOptions): void {
  const { key, instance, isPartOfNode } = ring
  const problems = new OptionProblems()
  problems.require(
    !ring.zoneAwareness || Boolean(instance.zone) || ring.isZoneOptional === true,
    isPartOfNode ? 'zone' : 'instance.zone',
    `is required to join a zone-aware ring. Pass the instance's zone to ${isPartOfNode ? 'node.ring() or MemberRings.get()' : 'new Ring()'}`,
  )
  problems.require(
    keepOnLeave !== undefined || !ring.isDefined || !asksForReplicas(ring),
    'keepOnLeave',
    'is required to join a ring with replicas. Pass true if the instance has data and returns under the same id, so that it keeps its keys while it is stopped. Pass false if it has no data, or hands it over when it leaves',
  )
  problems.require(
    !keepOnLeave || !ring.isDefined || !ring.hasRandomId,
    'keepOnLeave',
    "needs an id that stays the same across restarts, but this one is the member's random name. Set the member's name or instanceId",
  )
  problems.require(
    !keepOnLeave || !ring.isDefined || !asksForReplicas(ring) || !ring.needsSavedStore || Boolean(ring.store.files),
    'keepOnLeave',
    'needs a store that is saved, or the entry would be lost when all members stop, and reads would miss its data. Pass dataDir to createNode(), or give the store a DataDir. Pass false if the instance has no data',
  )
  throwIfAny(problems, invalidOptions(` (instance ${instance.id} of the ring ${key})`))
}

/** Throws {@link RingError} OPTION_INVALID. */
export function checkLeaveOptions(options: LeaveOptions): void {
  assertKnownOptions('ring.leave()', options, ['signal', 'keepEntry', 'forgetTokens'])
  assertValues('ring.leave()', options, { keepEntry: flag, forgetTokens: flag })
}

/** Options of `Ring.leave`. */
export interface LeaveOptions {
  /** Stops waiting for the shutdown hooks when it aborts. */
  readonly signal?: AbortSignal | undefined
  /**
   * Keep the entry in the ring as LEAVING, for the next start to take over. Default: the `keepOnLeave` option of the
   * join.
   */
  readonly keepEntry?: boolean | undefined
  /** Also delete the saved tokens, so that the next start generates new ones. Default false. */
  readonly forgetTokens?: boolean | undefined
}
