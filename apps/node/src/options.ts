/** The options of `createNode`: their defaults, the profiles, what is wrong with them, and what the memberlist of a node gets of them. */
import { hostname } from 'node:os'
import type { SeedOptions } from '@hearsay/discovery'
import { seedChecks, seedDefaults } from '@hearsay/discovery/internal'
import type { AnyValueType, KvStoreOptions, KvSystem } from '@hearsay/kv'
import { valueTypeProblems } from '@hearsay/kv/internal'
import {
  encodeZoneMeta,
  lan,
  local,
  Memberlist,
  MemberlistConfigError,
  type MemberlistOptions,
  mimir,
  type NodeSystem,
  nodeSystem,
  wan,
  ZoneRouting,
} from '@hearsay/membership'
import {
  checkEncryptionKeys,
  checkTags,
  checkZone,
  encryptionOf,
  ownMeta,
  type TuningOverrides,
  tune,
  withMoves,
  zonePlace,
} from '@hearsay/membership/internal'
import type { PersistenceSystem } from '@hearsay/persistence'
import type { RingStore } from '@hearsay/ring'
import { type DelayTrackerOptions, delayTrackerChecks } from '@hearsay/ring/internal'
import { type Given, loggerOf, type OptionProblem, OptionProblems, type ProblemLogger } from '@hearsay/runtime'
import {
  abortSignal,
  type Check,
  type Checks,
  checkedLater,
  checkOptions,
  count,
  flag,
  group,
  hexDigits,
  must,
  number,
  pick,
} from '@hearsay/runtime/internal'
import { encodeTags, SerfError } from '@hearsay/serf'
import {
  type BindOptions,
  defaultPort,
  ipProblem,
  memoryNetwork,
  portRangeProblems,
  type TcpOptions,
  type TlsOptions,
  type Transport,
} from '@hearsay/transport'
import { type NodeError, throwIfInvalid } from './errors.ts'
import { tlsOptionProblems } from './transport.ts'

/** A preset: the transport, and all numbers that no option sets. */
export type Profile = 'lan' | 'wan' | 'local' | 'mimir' | 'serf' | 'alertmanager'

/** An object that makes transports, such as `memoryNetwork()`. */
export interface TransportSource {
  transport(options?: { readonly address?: string }): Transport
}

/** Options of `createNode` about joining. */
export interface JoinOptions extends SeedOptions {
  /**
   * Called once when `joinRetry.maxRetries` rounds have joined no seed, with a `NodeError` `JOIN_FAILED`. The node keeps running and keeps
   * trying every `rejoinIntervalMs`. Default: only the log has it.
   */
  readonly onJoinFailed?: ((error: NodeError) => void) | undefined
}

/** The clock, timers, random numbers and name resolution of a node, and the disk and processes for its `dataDir`. */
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
    Pick<
      KvStoreOptions,
      | 'leftIngestersTimeoutMs'
      | 'notifyIntervalMs'
      | 'inboxPairsPerKey'
      | 'watchPrefixBufferSize'
      | 'messageHistoryBytes'
    > {
  /** Unique in the cluster, 1 to 255 bytes. Default: the host name and eight random hex digits, after `~hearsay-` under `alertmanager`. */
  readonly name?: string | undefined
  /** Aborts the start while `createNode` is pending. It has no effect afterwards. */
  readonly signal?: AbortSignal | undefined
  /** A preset: `mimir`, `serf` and `alertmanager` for clusters of these programs, the others by network. Default `lan`. */
  readonly profile?: Profile | undefined
  /**
   * `udp`: packets by UDP and streams by TCP, as memberlist. `tcp`: everything by TCP, as dskit. Or a transport of your own, or a memory
   * network. Default: that of the profile.
   */
  readonly transport?: 'udp' | 'tcp' | Transport | TransportSource | undefined
  /** TLS between members, for all of them or none; only with the transport `tcp`. Default: none. */
  readonly tls?: TlsOptions | undefined
  /** How the transport `tcp` writes and accepts packets. Defaults: those of dskit, and under `mimir` those of Mimir since 2.17. */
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
   * Encryption keys of the cluster, 16, 24 or 32 bytes each. The first encrypts, all decrypt. Default: none, and nothing is encrypted.
   * `node.keyring` changes them later.
   */
  readonly encryptionKeys?: readonly Uint8Array[] | undefined
  /** Refuse messages that are not encrypted with one of the keys. Off only while a running cluster moves to encryption. Default true. */
  readonly gossipVerifyIncoming?: boolean | undefined
  /** Encrypt what is sent, once there is a key. Off only while a running cluster moves to encryption. Default true. */
  readonly gossipVerifyOutgoing?: boolean | undefined
  /** Metadata that other members see, at most 512 bytes. Default empty. */
  readonly meta?: Uint8Array | undefined
  /**
   * Plain data that other members read as `member.tags`, such as a role or an HTTP port. Tags are sent in place of `meta`, and may take 512
   * bytes when encoded. Under the profile `serf` they are the tags that `serf members` shows, and must be strings. Default: none.
   */
  // biome-ignore lint/suspicious/noExplicitAny: only `any` admits objects typed by an interface; the values are checked at start
  readonly tags?: Readonly<Record<string, any>> | undefined
  /**
   * Zone-aware gossip, as in dskit: members gossip within their zone, and a few `bridge`s gossip with other zones. The zone and the role
   * come before `meta`. A zone has at most 16 bytes. Default: none.
   */
  readonly zoneAwareRouting?: { readonly zone: string; readonly role?: 'member' | 'bridge' | undefined } | undefined
  /** Measures how long changes take to reach this member, as dskit does. Members without it log an error for each beacon. Default: off. */
  readonly propagationDelayTracker?: DelayTrackerOptions | undefined
  /** Versions of the application's protocol, which every member checks. Default 2, 5, 5 under `serf`, else 0, 0, 0. */
  readonly delegateProtocol?: { readonly min: number; readonly max: number; readonly current: number } | undefined
  /** Single numbers of the profile, changed. */
  readonly tuning?: TuningOverrides | undefined
  /** The first incarnation; with `dataDir` the lowest. Default: seconds since 2020, so that it is higher after a restart. */
  readonly initialIncarnation?: number | undefined
  /**
   * A directory that only this node uses, for what outlives a restart: its incarnation, which never goes backwards whatever the clock does;
   * the store (see `KvStore.restore`); and its tokens in rings, by instance id. It is made if it does not exist, and refused with
   * DATA_DIR_IN_USE while another node has it. Default: nothing is kept.
   */
  readonly dataDir?: string | undefined
  /** How often a changed store is written to `dataDir`. Default 5000. */
  readonly snapshotIntervalMs?: number | undefined
  /** Whether the store gossips. Default true; never under `serf` and `alertmanager`. */
  readonly kvTraffic?: boolean | undefined
  /** Value types of the application. Those of rings and of `@hearsay/kv` are always there. */
  readonly values?: readonly AnyValueType[] | undefined
  /** Keeps the rings in another store, such as one of `@hearsay/ring-stores`. A function gets `node.kv`. The node does not close it. */
  readonly ringStore?: RingStore | ((gossip: RingStore) => RingStore) | undefined
  /** Send values that dskit's members do not know. Default: false under `mimir`, else true. */
  readonly allowForeignCodecs?: boolean | undefined
  /** How long tombstones of keys, entries and counts are kept. Default 30 000 under `mimir`, as in dskit, else 300 000: well above the push/pull interval. */
  readonly obsoleteEntriesTimeoutMs?: number | undefined
  /** How long `leave` waits until local changes are sent, in milliseconds; 0: without limit. Default 10 000. */
  readonly flushTimeoutMs?: number | undefined
  /** How long `leave` waits until others know that this member leaves, in milliseconds. Default 20 000. */
  readonly goodbyeTimeoutMs?: number | undefined
  /** Clock, timers, random numbers, name resolution and disk, as `@hearsay/simulator` provides them. Default: those of Node.js. */
  readonly system?: HostSystem | undefined
}

/** What a profile sets unless an option says otherwise. */
export interface ProfileSettings
  extends Required<
      Given<
        Pick<NodeOptions, 'allowForeignCodecs' | 'obsoleteEntriesTimeoutMs' | 'delegateProtocol' | 'waitingPackets'>
      >
    >,
    Required<Given<Pick<MemberlistOptions, 'tuning' | 'streamCompression' | 'maxDecompressedBytes'>>> {
  readonly transport: 'udp' | 'tcp'
  readonly tcp: Required<Given<Omit<NonNullable<NodeOptions['tcp']>, 'maxAcceptsPerTurn'>>>
  /** The beginning of a default name. */
  readonly namePrefix: string
}

const MIB = 1024 * 1024
const memberlist = {
  transport: 'udp',
  // dskit's.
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
    // Mimir's own since 2.17. Loki and Tempo have dskit's, with which a dead member holds up the few writers for longer.
    tcp: { packetDialTimeoutMs: 500, packetWriteTimeoutMs: 500, maxConcurrentWrites: 5, acquireWriterTimeoutMs: 1000 },
    waitingPackets: 1024,
    allowForeignCodecs: false,
    obsoleteEntriesTimeoutMs: 30_000,
    maxDecompressedBytes: 21 * MIB,
  },
  // An agent refuses members that do not speak Serf's own protocol, and an Alertmanager those that do. Alertmanagers notify one
  // after the other in the order of their names, so that a member that does not notify has to come last: `~` is behind all letters and digits.
  serf: { ...memberlist, tuning: lan, delegateProtocol: { min: 2, max: 5, current: 5 } },
  alertmanager: { ...memberlist, tuning: lan, namePrefix: '~hearsay-' },
}

/** Defaults that are the same under every profile. */
const defaults = {
  ...seedDefaults,
  gossipVerifyIncoming: true,
  gossipVerifyOutgoing: true,
  snapshotIntervalMs: 5000,
  flushTimeoutMs: 10_000,
  goodbyeTimeoutMs: 20_000,
} satisfies NodeOptions

/** The option `system` as the store and rings take it: they give wall-clock time a type of its own. */
export const withUnixTime = ({
  system,
}: Pick<NodeOptions, 'system'>): (Omit<HostSystem, 'wallNow'> & KvSystem) | undefined =>
  system as (Omit<HostSystem, 'wallNow'> & KvSystem) | undefined

/** The options of a node with the defaults filled in. `kvTraffic` is false where the profile does not allow it. */
export type Settings = Omit<NodeOptions, 'logger'> & { readonly logger: ProblemLogger } & Required<
    Given<
      Pick<NodeOptions, keyof typeof defaults | 'name' | 'profile' | 'transport' | 'kvTraffic' | 'allowForeignCodecs'>
    >
  > &
  Pick<ProfileSettings, 'tuning' | 'streamCompression' | 'maxDecompressedBytes' | 'delegateProtocol'>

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
  system: must('a system of @hearsay/simulator, or one like it', isSystem),
  name: checkedLater,
  signal: abortSignal,
  profile: (problems, value, path) => problems.choice(value, path, Object.keys(profiles)),
  bindAddress: (problems, value, path) => {
    for (const address of [value].flat()) ipAddress(problems, address, path)
  },
  bindPort: port,
  bindPortRange: checkedLater,
  advertiseAddress: ipAddress,
  advertisePort: port,
  transport: must(
    'udp, tcp, a transport or an object that makes one',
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
  watchPrefixBufferSize: count(1),
  messageHistoryBytes: count(0),
  logger: checkedLater,
}

/** In plain JavaScript, `null` means the default of these options. */
const nullable: ReadonlySet<string> = new Set(['name', 'label', 'labelMode', 'protocolVersion', 'compression'])

/** Fills in the defaults. Throws a {@link NodeError} `CONFIG_INVALID` with everything that is wrong. */
export function resolveOptions(options: NodeOptions): Settings {
  const problems = new OptionProblems()
  checkOptions(problems, options, checks)
  if (typeof options !== 'object' || options === null) throwIfInvalid(problems.all)
  const names = Object.keys(checks) as (keyof NodeOptions)[]
  const given = pick(options, ...names.filter((name) => options[name] !== null || !nullable.has(name)))
  checkProgram(problems, given)
  const profile = Object.hasOwn(profiles, given.profile ?? 'lan') ? (given.profile ?? 'lan') : 'lan'
  const { namePrefix, ...usual } = profiles[profile]
  const settings: Settings = {
    ...defaults,
    ...usual,
    // As dskit names its members.
    name: `${namePrefix}${hostname()}-${hexDigits(isSystem(given.system) ? given.system : nodeSystem(), 8)}`,
    ...given,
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
    ...memberlistProblems(withoutWrong(settings, problems)),
  ])
  return settings
}

/** The rest of the options, so that they can be checked as well. */
function withoutWrong(settings: Settings, problems: OptionProblems): Settings {
  const wrong = new Set(problems.all.map(({ path }) => path.split(/[.[]/)[0]))
  return Object.fromEntries(Object.entries(settings).filter(([name]) => !wrong.has(name))) as unknown as Settings
}

/** A bridge exchanges states with one member of its zone and one of another, as in dskit. */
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
    transport,
    tuning: isBridge ? { ...tuning, pushPull: { ...tuning.pushPull, nodes: BRIDGE_PUSH_PULL_NODES } } : tuning,
    encryption: encryptionOf(settings),
    mapsAddress: mapsAddress(settings),
    ...(meta && { meta }),
    // A free port that the system chose is not that of the others.
    ...(typeof settings.transport === 'string' && settings.bindPort === 0 && { seedPort: defaultPort }),
    ...(routing && { routing }),
  }
}

/** What the memberlist refuses: one is made, and never started. */
export function memberlistProblems(settings: Settings): readonly OptionProblem[] {
  try {
    new Memberlist(memberlistOptions(settings, memoryNetwork().transport()))
    return []
  } catch (error) {
    if (error instanceof MemberlistConfigError) return error.problems
    throw error
  }
}

/** Whether dskit would announce an IPv4 address in 16 bytes: always, except the one that it was told to listen on. */
function mapsAddress({ transport, bindAddress = '', advertiseAddress }: Settings): boolean {
  const [first = ''] = [bindAddress].flat()
  return transport === 'tcp' && (advertiseAddress !== undefined || ['', '0.0.0.0', '::'].includes(first))
}

/** A node's metadata: its zone, if it has one, and then its own. */
export const withZone = ({ zoneAwareRouting }: NodeOptions, meta: Uint8Array | undefined): Uint8Array | undefined =>
  zoneAwareRouting ? encodeZoneMeta(zonePlace(zoneAwareRouting), meta) : meta

/** Which members a node with a zone gossips with. */
export const zoneRouting = ({ zoneAwareRouting }: NodeOptions): ZoneRouting | undefined =>
  zoneAwareRouting && new ZoneRouting(zonePlace(zoneAwareRouting))

/** The other program whose cluster a node joins. Its members take every message and state for one of their own. */
export const otherProgram = ({ profile }: NodeOptions): 'serf' | 'alertmanager' | undefined =>
  profile === 'serf' || profile === 'alertmanager' ? profile : undefined

/** Notes the options that the members of another program would misunderstand. */
export function checkProgram(problems: OptionProblems, options: NodeOptions): void {
  const { tags, meta, zoneAwareRouting, kvTraffic } = options
  const program = otherProgram(options)
  problems.require(
    program === undefined || kvTraffic !== true,
    'kvTraffic',
    `must not be true under the profile ${program}, whose members would take the store for their own state`,
  )
  if (program !== 'serf') {
    checkTags(problems, options)
    return
  }
  problems.require(meta === undefined, 'meta', 'is made of tags under the profile serf: use tags')
  problems.require(zoneAwareRouting === undefined, 'zoneAwareRouting', 'is not known to Serf, whose metadata are tags')
  if (tags === undefined || !problems.group(tags, 'tags')) return
  try {
    encodeTags(tags)
  } catch (error) {
    if (!(error instanceof SerfError)) throw error
    problems.require(false, 'tags', error.message)
  }
}
