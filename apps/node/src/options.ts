/** The options of `createNode`: defaults, profiles, validation, and the mapping to `Memberlist` options. */
import type { SeedOptions } from '@hearsay/discovery'
import { seedChecks, seedDefaults } from '@hearsay/discovery/internal'
import type { AnyValueType, KvStoreOptions } from '@hearsay/kv'
import { leaveChecks, valueTypeProblems } from '@hearsay/kv/internal'
import {
  encodeZoneMeta,
  lan,
  local,
  Memberlist,
  MemberlistConfigError,
  type MemberlistOptions,
  mimir,
  type NodeSystem,
  wan,
  ZoneRouting,
} from '@hearsay/membership'
import {
  Admission,
  checkTags,
  checkZone,
  DEFAULT_GOODBYE_TIMEOUT_MS,
  defaultName,
  ownMeta,
  refusedSeeds,
  type TuningOverrides,
  tune,
  withMoves,
  zonePlace,
} from '@hearsay/membership/internal'
import type { PersistenceSystem } from '@hearsay/persistence'
import type { RingStore } from '@hearsay/ring'
import { type DelayTrackerOptions, delayTrackerChecks } from '@hearsay/ring/internal'
import type { Given, OptionProblem, ProblemLogger } from '@hearsay/runtime'
import {
  abortSignal,
  type Check,
  type Checks,
  checkedLater,
  checkOptions,
  count,
  flag,
  group,
  loggerOf,
  must,
  number,
  OptionProblems,
  pick,
  withLoopbackIp,
} from '@hearsay/runtime/internal'
import { encodeTags, SerfError } from '@hearsay/serf'
import {
  type BindOptions,
  memoryNetwork,
  type TcpOptions,
  type TlsOptions,
  type Transport,
  tlsProblems,
} from '@hearsay/transport'
import {
  advertiseAddressProblem,
  defaultPort,
  exposureOf,
  ipProblem,
  portRangeProblems,
} from '@hearsay/transport/internal'
import { checkEncryptionKeys, encryptionOf } from '@hearsay/wire/internal'
import { type NodeError, throwIfInvalid } from './errors.ts'

/** A preset that selects the transport and the defaults for timing and limits. */
export type Profile = 'lan' | 'wan' | 'local' | 'mimir' | 'serf' | 'alertmanager'

/** A transport factory, such as `memoryNetwork()`. */
export interface TransportSource {
  transport(options?: { readonly address?: string }): Transport
}

/** The options of `createNode` that control joining. */
export interface JoinOptions extends SeedOptions {
  /**
   * Called once with a `JOIN_FAILED` `NodeError` if no seed was joined after `joinRetry.maxRetries` rounds. The node
   * keeps running and retries every `rejoinIntervalMs`. Default: the failure is only logged.
   */
  readonly onJoinFailed?: ((error: NodeError) => void) | undefined
}

/** A node's clock, timers, random source and name resolution, plus the disk and process access for `dataDir`. */
export type HostSystem = NodeSystem & Partial<Pick<PersistenceSystem, 'disk' | 'processes'>>

/** Options of {@link createNode}. */
export interface NodeOptions
  extends JoinOptions,
    Pick<BindOptions, 'bindAddress' | 'bindPort' | 'bindPortRange' | 'advertiseAddress' | 'advertisePort'>,
    Pick<MemberlistOptions, 'packetSizeBytes'>,
    Pick<
      MemberlistOptions,
      'label' | 'labelMode' | 'protocolVersion' | 'allowedCidrs' | 'compression' | 'waitingPackets' | 'logger'
    >,
    Pick<KvStoreOptions, 'leftIngestersTimeoutMs' | 'notifyIntervalMs' | 'inboxPairsPerKey' | 'messageHistoryBytes'> {
  /**
   * The member name, 1 to 255 bytes. Must be unique in the cluster. Default: the host name plus eight random hex
   * digits, prefixed with `~hearsay-` under `alertmanager`.
   */
  readonly name?: string | undefined
  /** Aborts startup while `createNode` is pending. It has no effect afterwards. */
  readonly signal?: AbortSignal | undefined
  /**
   * A preset for the transport and timing. Choose `lan`, `wan` or `local` to match the network, or `mimir`, `serf` or
   * `alertmanager` to join a cluster of that program. Default `lan`.
   */
  readonly profile?: Profile | undefined
  /**
   * `udp` sends packets over UDP and streams over TCP, like memberlist. `tcp` sends everything over TCP, like dskit. A
   * custom transport or a memory network is also accepted. Default: set by the profile.
   */
  readonly transport?: 'udp' | 'tcp' | Transport | TransportSource | undefined
  /** TLS between members. Requires the `tcp` transport, and must be enabled on all members or none. Default: none. */
  readonly tls?: TlsOptions | undefined
  /**
   * Timeouts and concurrency limits of the `tcp` transport. Default: dskit's values, or those of Mimir 2.17 and later
   * under `mimir`.
   */
  readonly tcp?:
    | Pick<
        TcpOptions,
        | 'packetDialTimeoutMs'
        | 'packetWriteTimeoutMs'
        | 'maxConcurrentWrites'
        | 'acquireWriterTimeoutMs'
        | 'maxAcceptsPerTurn'
      >
    | undefined
  /**
   * The cluster's encryption keys, each 16, 24 or 32 bytes, as base64 text or bytes. Text may list several keys,
   * separated by commas, and an unset or empty variable counts as no key. The first key encrypts, and all keys can
   * decrypt. Use `node.keyring` to change them at runtime. Default: none, so the node listens only on loopback
   * unless it has mutual TLS, or `allowedCidrs` and a `label`.
   */
  readonly encryptionKeys?: string | readonly (string | Uint8Array | undefined)[] | undefined
  /**
   * Rejects incoming messages that are not encrypted with one of the keys. Disable it only while migrating a running
   * cluster to encryption, which needs `allowedCidrs` and a `label` meanwhile. Default true.
   */
  readonly gossipVerifyIncoming?: boolean | undefined
  /**
   * Encrypts outgoing messages if there is a key. Disable it only while migrating a running cluster to encryption.
   * Default true.
   */
  readonly gossipVerifyOutgoing?: boolean | undefined
  /** Opaque metadata that is visible to other members, at most 512 bytes. Default empty. */
  readonly meta?: Uint8Array | undefined
  /**
   * Plain data that other members read as `member.tags`, such as a role or an HTTP port. Tags are sent in place of
   * `meta` and are limited to 512 bytes when encoded. Under the `serf` profile they are the tags shown by
   * `serf members`, and must be strings. Default: none.
   */
  // biome-ignore lint/suspicious/noExplicitAny: only `any` admits interface types; values are checked at start
  readonly tags?: Readonly<Record<string, any>> | undefined
  /**
   * Enables dskit's zone-aware gossip: members gossip within their zone, and a few members with the `bridge` role
   * gossip across zones. Messages and direct replication ignore it. The zone (at most 16 bytes) and the role are
   * prepended to `meta`. Default: none.
   */
  readonly zoneAwareRouting?: { readonly zone: string; readonly role?: 'member' | 'bridge' | undefined } | undefined
  /**
   * Measures how long store changes take to reach this member, using dskit's beacons. Members that do not enable it log
   * an error for each beacon. Default: off.
   */
  readonly propagationDelayTracker?: DelayTrackerOptions | undefined
  /**
   * The minimum, maximum and current version of the application protocol, which every member checks for compatibility.
   * Default 2, 5, 5 under `serf`, otherwise 0, 0, 0.
   */
  readonly delegateProtocol?: { readonly min: number; readonly max: number; readonly current: number } | undefined
  /** Overrides individual protocol settings of the profile. */
  readonly tuning?: TuningOverrides | undefined
  /**
   * The initial incarnation number, or its lower bound if `dataDir` is set. Default: seconds since 2020, so that it
   * increases across restarts.
   */
  readonly initialIncarnation?: number | undefined
  /**
   * A directory for state that survives restarts: the incarnation (which then never decreases, even if the clock does),
   * the store (see `KvStore.restore`), and ring tokens by instance ID. It is created if missing. Startup fails with
   * `DATA_DIR_IN_USE` if another node is using it. Default: nothing is persisted.
   */
  readonly dataDir?: string | undefined
  /**
   * Interval between snapshots of the store in `dataDir`. A snapshot is written only if the store has changed. Default
   * 5000.
   */
  readonly snapshotIntervalMs?: number | undefined
  /** Whether the store is replicated to other members. Default true; always false under `serf` and `alertmanager`. */
  readonly kvTraffic?: boolean | undefined
  /**
   * How changes to the store and the rings spread. `direct` sends them at once over persistent connections. `gossip`
   * uses only gossip rounds and push/pulls, like dskit, as set by `tuning.gossip` and `tuning.pushPull`. Members of one
   * cluster may differ. Sharded state needs `direct`. Default `direct`.
   */
  readonly replication?: 'direct' | 'gossip' | undefined
  /**
   * Custom value types to register with the store. The ring types and the types of `@hearsay/kv` are always registered.
   */
  readonly values?: readonly AnyValueType[] | undefined
  /**
   * Keeps rings in another store, such as one from `@hearsay/ring-stores`. If it is a function, it is called with
   * `node.kv`. The node does not close this store.
   */
  readonly ringStore?: RingStore | ((gossip: RingStore) => RingStore) | undefined
  /**
   * Whether Go members, too, are sent the value types that dskit does not know, and ring entries carry hearsay's mark.
   * Hearsay members always receive all types. Default: false under `mimir`, otherwise true.
   */
  readonly allowForeignCodecs?: boolean | undefined
  /**
   * How long the tombstones of deleted keys, map and set entries, and per-writer counts are retained. Keep it well
   * above the push/pull interval. Default 30 000 under `mimir`, as in dskit, otherwise 300 000.
   */
  readonly obsoleteEntriesTimeoutMs?: number | undefined
  /**
   * How long `leave` waits for pending store changes, messages, requests and handlers to finish, in milliseconds; 0
   * means no limit. Default: 10 000, and no limit for a transfer of the store that is making progress.
   */
  readonly flushTimeoutMs?: number | undefined
  /** How long `leave` waits for the leave announcement to propagate, in milliseconds. Default 20 000. */
  readonly goodbyeTimeoutMs?: number | undefined
  /**
   * Replaces the clock, timers, random source, name resolution and disk, for example with those of
   * `@hearsay/simulator`. Default: those of Node.js.
   */
  readonly system?: HostSystem | undefined
}

/** The defaults that a profile provides. Explicit options override them. */
export interface ProfileSettings
  extends Required<
      Given<
        Pick<NodeOptions, 'allowForeignCodecs' | 'obsoleteEntriesTimeoutMs' | 'delegateProtocol' | 'waitingPackets'>
      >
    >,
    Required<Given<Pick<MemberlistOptions, 'tuning' | 'streamCompression' | 'maxDecompressedBytes'>>> {
  readonly transport: 'udp' | 'tcp'
  readonly tcp: Required<Given<Omit<NonNullable<NodeOptions['tcp']>, 'maxAcceptsPerTurn'>>>
  /** The prefix of the default member name. */
  readonly namePrefix: string
}

const MIB = 1024 * 1024
const memberlist = {
  transport: 'udp',
  // The `tcp` values are dskit's defaults.
  tcp: { packetDialTimeoutMs: 2000, packetWriteTimeoutMs: 5000, maxConcurrentWrites: 3, acquireWriterTimeoutMs: 250 },
  waitingPackets: 4096,
  streamCompression: 'if-smaller',
  allowForeignCodecs: true,
  obsoleteEntriesTimeoutMs: 300_000,
  delegateProtocol: { min: 0, max: 0, current: 0 },
  namePrefix: '',
  maxDecompressedBytes: 40 * MIB,
} as const

/** The presets by name. */
export const profiles: Readonly<Record<Profile, ProfileSettings>> = {
  lan: { ...memberlist, tuning: withMoves(lan) },
  wan: { ...memberlist, tuning: withMoves(wan) },
  local: { ...memberlist, tuning: withMoves(local) },
  mimir: {
    ...memberlist,
    tuning: mimir,
    transport: 'tcp',
    // The TCP defaults of Mimir 2.17 and later. Loki and Tempo use dskit's, with which a dead member blocks outgoing
    // packets for longer.
    tcp: { packetDialTimeoutMs: 500, packetWriteTimeoutMs: 500, maxConcurrentWrites: 5, acquireWriterTimeoutMs: 1000 },
    waitingPackets: 1024,
    allowForeignCodecs: false,
    obsoleteEntriesTimeoutMs: 30_000,
    maxDecompressedBytes: 21 * MIB,
  },
  // Serf agents reject members without Serf's protocol version, and Alertmanagers reject members with it. Alertmanagers
  // send notifications in name order, so a member that sends none must sort last: `~` sorts after all letters and
  // digits.
  serf: { ...memberlist, tuning: lan, delegateProtocol: { min: 2, max: 5, current: 5 } },
  alertmanager: { ...memberlist, tuning: lan, namePrefix: '~hearsay-' },
}

/** Defaults that are the same under every profile. */
const defaults = {
  ...seedDefaults,
  gossipVerifyIncoming: true,
  gossipVerifyOutgoing: true,
  snapshotIntervalMs: 5000,
  goodbyeTimeoutMs: DEFAULT_GOODBYE_TIMEOUT_MS,
} satisfies NodeOptions

/** The options of a node with the defaults filled in. `kvTraffic` is false where the profile does not allow it. */
export type Settings = Omit<NodeOptions, 'logger'> & { readonly logger: ProblemLogger } & Required<
    Given<
      Pick<NodeOptions, keyof typeof defaults | 'name' | 'profile' | 'transport' | 'kvTraffic' | 'allowForeignCodecs'>
    >
  > &
  Pick<ProfileSettings, 'tuning' | 'streamCompression' | 'maxDecompressedBytes' | 'delegateProtocol'> & {
    /** Whether `name` is the default, which differs on every start. */
    readonly hasRandomName: boolean
  }

const ipAddress: Check = (problems, value, path) => {
  const problem = value === '' ? undefined : ipProblem(String(value))
  problems.require(problem === undefined, path, problem ?? '')
}
const isSystem = (value: unknown): value is HostSystem =>
  ['now', 'wallNow', 'random', 'arm', 'afterIo'].every((name) => typeof Object(value)[name] === 'function')
const milliseconds = number(0)
const port = count(0, 65_535)

const checks: Checks<NodeOptions> = {
  ...seedChecks,
  onJoinFailed: (problems, value, path) => problems.callable(value, path, 'a function'),
  system: must('a system from @hearsay/simulator, or a compatible object', isSystem),
  name: checkedLater,
  signal: abortSignal,
  profile: (problems, value, path) => problems.choice(value, path, Object.keys(profiles)),
  bindAddress: (problems, value, path) => {
    for (const address of [value].flat()) ipAddress(problems, withLoopbackIp(address), path)
  },
  bindPort: port,
  bindPortRange: checkedLater,
  advertiseAddress: (problems, value, path) => {
    // The transport rejects a wildcard address, with its own error code.
    const address = withLoopbackIp(String(value))
    const problem = value === '' ? undefined : ipProblem(address) && advertiseAddressProblem(address)
    problems.require(problem === undefined, path, problem ?? '')
  },
  advertisePort: port,
  transport: must(
    'udp, tcp, a transport or a transport factory',
    (value) => value === 'udp' || value === 'tcp' || (typeof value === 'object' && value !== null),
  ),
  tls: checkedLater,
  tcp: group({
    packetDialTimeoutMs: number(1),
    packetWriteTimeoutMs: milliseconds,
    maxConcurrentWrites: number(1),
    acquireWriterTimeoutMs: milliseconds,
    maxAcceptsPerTurn: count(1),
  }),
  label: checkedLater,
  labelMode: checkedLater,
  encryptionKeys: checkEncryptionKeys,
  gossipVerifyIncoming: flag,
  gossipVerifyOutgoing: flag,
  protocolVersion: checkedLater,
  allowedCidrs: checkedLater,
  compression: checkedLater,
  packetSizeBytes: checkedLater,
  waitingPackets: checkedLater,
  meta: checkedLater,
  tags: checkedLater,
  zoneAwareRouting: checkZone,
  propagationDelayTracker: group(delayTrackerChecks),
  delegateProtocol: checkedLater,
  tuning: checkedLater,
  initialIncarnation: checkedLater,
  dataDir: must('the path of a directory', (value) => typeof value === 'string' && value !== ''),
  snapshotIntervalMs: milliseconds,
  kvTraffic: flag,
  replication: (problems, value, path) => problems.choice(value, path, ['direct', 'gossip']),
  values: (problems, value, path) => {
    if (!problems.require(Array.isArray(value), path, 'must be a list of value types')) return
    for (const [index, type] of (value as unknown[]).entries())
      for (const message of valueTypeProblems(type)) problems.require(false, `${path}[${index}]`, message)
  },
  ringStore: must('a ring store or a function', (value) => typeof (Object(value).update ?? value) === 'function'),
  allowForeignCodecs: flag,
  leftIngestersTimeoutMs: milliseconds,
  obsoleteEntriesTimeoutMs: milliseconds,
  flushTimeoutMs: milliseconds,
  goodbyeTimeoutMs: milliseconds,
  notifyIntervalMs: milliseconds,
  inboxPairsPerKey: count(1),
  messageHistoryBytes: count(0),
  logger: checkedLater,
}

/** Options for which `null` selects the default, for callers in plain JavaScript. */
const nullable: ReadonlySet<string> = new Set(['name', 'label', 'labelMode', 'protocolVersion', 'compression'])

/** Fills in the defaults. Throws a `CONFIG_INVALID` {@link NodeError} that lists every invalid option. */
export function resolveOptions(options: NodeOptions): Settings {
  const problems = new OptionProblems()
  checkOptions(problems, options, checks)
  if (typeof options !== 'object' || options === null) throwIfInvalid(problems.all)
  const names = Object.keys(checks) as (keyof NodeOptions)[]
  const given = pick(options, ...names.filter((name) => options[name] !== null || !nullable.has(name)))
  checkProgram(problems, given)
  const profile = Object.hasOwn(profiles, given.profile ?? 'lan') ? (given.profile ?? 'lan') : 'lan'
  const { namePrefix, ...usual } = profiles[profile]
  const { bindAddress, advertiseAddress } = given
  const settings: Settings = {
    ...defaults,
    ...usual,
    name: `${namePrefix}${defaultName(isSystem(given.system) ? given.system : undefined)}`,
    ...given,
    ...(bindAddress && {
      bindAddress: Array.isArray(bindAddress) ? bindAddress.map(withLoopbackIp) : withLoopbackIp(bindAddress),
    }),
    ...(advertiseAddress && { advertiseAddress: withLoopbackIp(advertiseAddress) }),
    hasRandomName: given.name === undefined,
    profile,
    logger: loggerOf(given.logger),
    tuning: tune(usual.tuning, given.tuning),
    tcp: {
      ...usual.tcp,
      ...pick(given.tcp ?? {}, 'maxAcceptsPerTurn', ...(Object.keys(usual.tcp) as (keyof typeof usual.tcp)[])),
    },
    kvTraffic: otherProgram(given) === undefined && given.kvTraffic !== false,
  }
  throwIfInvalid([
    ...problems.all,
    ...portRangeProblems(given),
    ...tlsOptionProblems(given.tls, settings.transport),
    ...memberlistProblems(withoutInvalid(settings, problems)),
  ])
  throwIfInvalid(admissionProblems(settings))
  return settings
}

/**
 * Reports the addresses and seeds that the `Memberlist` would refuse, before anything is opened. The options must be
 * valid otherwise.
 */
export function admissionProblems(options: Omit<NodeOptions, 'logger' | 'tuning'>): readonly OptionProblem[] {
  if (typeof options.transport === 'object') return []
  const admission = new Admission(
    { ...pick(options, 'allowedCidrs', 'label'), ...admissionOptions(options) },
    exposureOf(options),
  )
  const seedProblems = (name: 'join' | 'rejoinSeeds'): readonly OptionProblem[] =>
    refusedSeeds(admission, name, options[name]?.filter((seed) => typeof seed === 'string') ?? [])
  // One is enough, because all have the same remedy.
  return [...admission.addressProblems(), ...seedProblems('join'), ...seedProblems('rejoinSeeds')].slice(0, 1)
}

const admissionOptions = (options: Omit<NodeOptions, 'logger' | 'tuning'>) => ({
  isPartOfNode: true,
  encryption: encryptionOf(options),
  trustsPrivateNetworks: options.profile === 'mimir',
})

/** Validates the `tls` option and the files it names. `transport` is the one selected by the options or the profile. */
export function tlsOptionProblems(tls: unknown, transport: NodeOptions['transport']): readonly OptionProblem[] {
  if (tls === undefined) return []
  if (typeof tls !== 'object' || tls === null) return [{ path: 'tls', message: 'must be an object of TLS options' }]
  const problems = tlsProblems(tls).map(({ path, message }) => ({ path: `tls.${path}`, message }))
  const { cert, certPath, key, keyPath }: TlsOptions = tls
  // dskit also refuses to start without a certificate. If only a key is set, the missing certificate is already
  // reported.
  if (!(cert || certPath || key || keyPath))
    problems.push({
      path: 'tls.certPath',
      message: 'is missing: other members verify this certificate when they connect',
    })
  if (transport === 'tcp') return problems
  const message =
    'requires the tcp transport, which sends all packets and streams over TLS; with udp, use encryption keys instead'
  return [{ path: 'tls', message }, ...problems]
}

/** Validates the options of `node.leave`. Throws `CONFIG_INVALID` if any is invalid. */
export function checkLeaveOptions(options: object): void {
  const problems = new OptionProblems()
  checkOptions(problems, options, leaveChecks)
  throwIfInvalid(problems.all)
}

/** Removes the options already known to be invalid, so that the remaining ones can be validated too. */
function withoutInvalid(settings: Settings, problems: OptionProblems): Settings {
  const wrong = new Set(problems.all.map(({ path }) => path.split(/[.[]/)[0]))
  return Object.fromEntries(Object.entries(settings).filter(([name]) => !wrong.has(name))) as unknown as Settings
}

/** Number of push/pull peers of a bridge: one in its own zone and one in another, as in dskit. */
const BRIDGE_PUSH_PULL_NODES = 2

/** Options for the `Memberlist` of a node. */
export function memberlistOptions(settings: Settings, transport: Transport, routing?: ZoneRouting): MemberlistOptions {
  const { tuning, zoneAwareRouting } = settings
  const isBridge = zoneAwareRouting?.role === 'bridge'
  const meta =
    otherProgram(settings) === 'serf' ? encodeTags(settings.tags ?? {}) : withZone(settings, ownMeta(settings))
  return {
    ...pick(
      settings,
      'name',
      'label',
      'labelMode',
      'protocolVersion',
      'allowedCidrs',
      'compression',
      'streamCompression',
      'maxDecompressedBytes',
      'delegateProtocol',
      'initialIncarnation',
      'packetSizeBytes',
      'waitingPackets',
      'logger',
    ),
    ...admissionOptions(settings),
    transport,
    tuning: isBridge ? { ...tuning, pushPull: { ...tuning.pushPull, nodes: BRIDGE_PUSH_PULL_NODES } } : tuning,
    mapsAddress: mapsAddress(settings),
    ...(settings.replication === 'gossip' && { policy: { pacedGossip: true } }),
    ...(meta && { meta }),
    // With an ephemeral bind port, seeds without a port use the default port, because peers do not share ours.
    ...(typeof settings.transport === 'string' && settings.bindPort === 0 && { seedPort: defaultPort }),
    ...(routing && { routing }),
  }
}

/** Validates the membership options by constructing a `Memberlist` that is never started. */
export function memberlistProblems(settings: Settings): readonly OptionProblem[] {
  try {
    new Memberlist(memberlistOptions(settings, memoryNetwork().transport()))
    return []
  } catch (error) {
    if (error instanceof MemberlistConfigError) return error.problems
    throw error
  }
}

/**
 * Whether dskit would advertise an IPv4 address in its 16-byte form. It always does, unless it advertises an explicit
 * bind address.
 */
function mapsAddress({ transport, bindAddress = '', advertiseAddress }: Settings): boolean {
  const [first = ''] = [bindAddress].flat()
  return transport === 'tcp' && (advertiseAddress !== undefined || ['', '0.0.0.0', '::'].includes(first))
}

/** Prepends the node's zone, if it has one, to its metadata. */
export const withZone = ({ zoneAwareRouting }: NodeOptions, meta: Uint8Array | undefined): Uint8Array | undefined =>
  zoneAwareRouting ? encodeZoneMeta(zonePlace(zoneAwareRouting), meta) : meta

/** Selects gossip peers for a node that has a zone. */
export const zoneRouting = ({ zoneAwareRouting }: NodeOptions): ZoneRouting | undefined =>
  zoneAwareRouting && new ZoneRouting(zonePlace(zoneAwareRouting))

/**
 * Returns the third-party program whose cluster the node joins, if any. Its members parse all messages and state as
 * their own.
 */
export const otherProgram = ({ profile }: NodeOptions): 'serf' | 'alertmanager' | undefined =>
  profile === 'serf' || profile === 'alertmanager' ? profile : undefined

/** Reports the options that are incompatible with the members of a Serf or Alertmanager cluster. */
export function checkProgram(problems: OptionProblems, options: NodeOptions): void {
  const { tags, meta, zoneAwareRouting, kvTraffic } = options
  const program = otherProgram(options)
  problems.require(
    program === undefined || kvTraffic !== true,
    'kvTraffic',
    `must not be true under the ${program} profile, whose members would parse the store as their own state`,
  )
  if (program !== 'serf') {
    checkTags(problems, options)
    return
  }
  problems.require(meta === undefined, 'meta', 'is reserved for tags under the serf profile; set tags instead')
  problems.require(
    zoneAwareRouting === undefined,
    'zoneAwareRouting',
    'is not supported by Serf, which uses the metadata for tags',
  )
  if (tags === undefined || !problems.group(tags, 'tags')) return
  try {
    encodeTags(tags)
  } catch (error) {
    if (!(error instanceof SerfError)) throw error
    problems.require(false, 'tags', error.message)
  }
}
