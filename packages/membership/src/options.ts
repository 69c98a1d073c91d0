/** Options of a `Memberlist`, checked all at once. */

import { given, type Logger, loggerOf, type OptionProblem, OptionProblems, type Some } from '@hearsay/runtime'
import { brandError } from '@hearsay/runtime/internal'
import type { Transport } from '@hearsay/transport'
import { CidrList, cidrProblem, type Encryption, Keyring, MAX_LABEL_BYTES } from '@hearsay/wire'
import type { IncarnationStore } from './incarnation.ts'
import { WAITING_PACKETS_LIMIT } from './io/driver.ts'
import { type NodeSystem, nodeSystem } from './io/system.ts'
import type { Routing } from './protocol/gossip.ts'
import { improved, type Policy } from './protocol/policy.ts'
import {
  checkTuning,
  lan,
  MAX_INCARNATION,
  MAX_META_BYTES,
  MAX_NAME_BYTES,
  MIN_PACKET_BUDGET_BYTES,
  type Tuning,
  tuningWarnings,
} from './protocol/tuning.ts'

/** Options of a `Memberlist`. */
export interface MemberlistOptions {
  /** Unique in the cluster: 1 to 255 bytes, without `/`. */
  readonly name: string
  /** Carries packets and streams. */
  readonly transport: Transport
  /** Intervals, timeouts and limits of the protocol. Default {@link lan}. */
  readonly tuning?: Tuning | undefined
  /** Cluster label, at most 255 bytes. Default none. */
  readonly label?: string | undefined
  /** `strict`: only our label. `ignore`: any label or none (dskit's migration mode). `stripped-by-proxy`: none. Default `strict`. */
  readonly labelMode?: 'strict' | 'stripped-by-proxy' | 'ignore' | undefined
  /**
   * Keys and two switches, read for each message. Default: an empty keyring and both switches on, so that nothing is encrypted until
   * a key is added to {@link Memberlist.keyring}.
   */
  readonly encryption?: Omit<Encryption, 'version'> | undefined
  /** 1 to 5, as memberlist's. 1 encrypts with padding, and takes every member's port for its own. Default 2. */
  readonly protocolVersion?: number | undefined
  /** Networks, such as `10.0.0.0/8`, that members may be in. Default: any. */
  readonly allowedCidrs?: readonly string[] | undefined
  /** How packets and streams are compressed. Default `lzw`, which every member reads. */
  readonly compression?: 'lzw' | 'snappy' | 'none' | undefined
  /** Whether a compressed stream message is used even if it is larger. Default `if-smaller`. */
  readonly streamCompression?: 'always' | 'if-smaller' | undefined
  /** At most 512 bytes. A delegate's `meta` comes before it. Default empty. */
  readonly meta?: Uint8Array | undefined
  /** Versions of the application's protocol, which every member checks. Default 0, 0, 0. */
  readonly delegateProtocol?: { readonly min: number; readonly max: number; readonly current: number } | undefined
  /** The first incarnation. Default: whole seconds since 2020-01-01 UTC, so that it is higher after a restart. */
  readonly initialIncarnation?: number | undefined
  /** Keeps the incarnation over restarts, so that it never goes back, whatever the clock does. Default none. */
  readonly incarnationStore?: IncarnationStore | undefined
  /** Bound on what compressed data may expand to. Default 40 MiB. */
  readonly maxDecompressedBytes?: number | undefined
  /**
   * Announce an IPv4 address in 16 bytes instead of 4, as dskit mostly does. Its members compare bytes: a member that changes the form
   * looks like another one of the same name. Default false.
   */
  readonly mapsAddress?: boolean | undefined
  /** Port of seeds that name none. Default: the port that this member listens on, as in memberlist. */
  readonly seedPort?: number | undefined
  /** Packets that may wait to be handled; further ones are dropped and counted. Default 4096. */
  readonly waitingPackets?: number | undefined
  /** Differences from memberlist, each of which can be switched off. Default: all are on. */
  readonly policy?: Some<Policy> | undefined
  /** Chooses members for gossip and periodic push/pulls, such as a `ZoneRouting`. Default: all members are possible. */
  readonly routing?: Routing | undefined
  /** Default: warnings and errors become warnings of the process, unless `system` is given. `false`: silence. Pino fits, too. */
  readonly logger?: Logger | false | undefined
  /** Clock, timers, random numbers and DNS. Default: those of this process. */
  readonly system?: NodeSystem | undefined
}

/** Options are invalid; `problems` has all of them. Fix: correct each. */
export class MemberlistConfigError extends Error {
  static {
    brandError(MemberlistConfigError, 'MemberlistConfigError')
  }

  readonly code = 'CONFIG_INVALID'
  readonly problems: readonly OptionProblem[]

  constructor(problems: readonly OptionProblem[]) {
    super(`invalid options: ${problems.map(({ path, message }) => `${path}: ${message}`).join('; ')}`)
    this.name = 'MemberlistConfigError'
    this.problems = problems
  }
}

type Check = (problems: OptionProblems, value: unknown, path: string) => void

const oneOf =
  (...allowed: readonly unknown[]): Check =>
  (problems, value, path) =>
    problems.choice(value, path, allowed)

const wholeNumber =
  (least: number, most?: number): Check =>
  (problems, value, path) =>
    problems.count(value, path, least, most)

const objectWith =
  (...methods: readonly string[]): Check =>
  (problems, value, path) => {
    const object = problems.group(value, path)
    if (object) for (const name of methods) problems.callable(object[name], `${path}.${name}`, 'a function')
  }

/** How each option is checked, if it is given. */
const checks: { readonly [Name in keyof MemberlistOptions]-?: Check } = {
  name(problems, value, path) {
    if (problems.text(value, path, 1, MAX_NAME_BYTES))
      problems.require(!value.includes('/'), path, 'must not contain a /')
  },
  transport(problems, value, path) {
    const transport = value as Partial<Transport> | null | undefined
    if (problems.callable(transport?.listen, path, 'a Transport'))
      problems.count(transport?.packetBudgetBytes, `${path}.packetBudgetBytes`, MIN_PACKET_BUDGET_BYTES)
  },
  tuning: (problems, value) => checkTuning(value as Tuning, problems),
  label: (problems, value, path) => problems.text(value, path, 0, MAX_LABEL_BYTES),
  labelMode: oneOf('strict', 'stripped-by-proxy', 'ignore'),
  encryption(problems, value, path) {
    const encryption = problems.group(value, path)
    if (!encryption) return
    const { keyring, verifyIncoming, verifyOutgoing, nonce } = encryption
    problems.names(encryption, { keyring, verifyIncoming, verifyOutgoing, nonce }, `${path}.`)
    problems.require(keyring instanceof Keyring, `${path}.keyring`, 'must be a Keyring')
    if (verifyIncoming !== undefined) problems.flag(verifyIncoming, `${path}.verifyIncoming`)
    if (verifyOutgoing !== undefined) problems.flag(verifyOutgoing, `${path}.verifyOutgoing`)
    if (nonce !== undefined) problems.callable(nonce, `${path}.nonce`, 'a function')
  },
  protocolVersion: oneOf(1, 2, 3, 4, 5),
  allowedCidrs(problems, value, path) {
    if (!problems.require(Array.isArray(value), path, 'must be a list of networks')) return
    for (const [index, network] of (value as readonly unknown[]).entries()) {
      const problem = typeof network === 'string' ? cidrProblem(network) : 'must be a string such as 10.0.0.0/8'
      problems.require(problem === undefined, `${path}[${index}]`, problem ?? '')
    }
  },
  compression: oneOf('lzw', 'snappy', 'none'),
  streamCompression: oneOf('always', 'if-smaller'),
  meta(problems, value, path) {
    const size = value instanceof Uint8Array ? value.length : undefined
    if (problems.require(size !== undefined, path, 'must be a Uint8Array'))
      problems.require(size! <= MAX_META_BYTES, path, `must have at most ${MAX_META_BYTES} bytes, not ${size}`)
  },
  delegateProtocol(problems, value, path) {
    const versions = problems.group(value, path)
    if (!versions) return
    const { min, max, current } = versions as { min: number; max: number; current: number }
    problems.names(versions, { min, max, current }, `${path}.`)
    const areVersions = Object.entries({ min, max, current }).map(([name, version]) =>
      problems.count(version, `${path}.${name}`, 0, 255),
    )
    if (areVersions.every(Boolean))
      problems.require(
        min <= current && current <= max,
        path,
        `current (${current}) must lie between min (${min}) and max (${max})`,
      )
  },
  initialIncarnation: wholeNumber(1, MAX_INCARNATION - 1),
  incarnationStore: objectWith('load', 'save'),
  maxDecompressedBytes: wholeNumber(1),
  mapsAddress: (problems, value, path) => problems.flag(value, path),
  seedPort: wholeNumber(1, 65_535),
  waitingPackets: wholeNumber(1),
  policy(problems, value, path) {
    for (const [name, isOn] of Object.entries(problems.group(value, path) ?? {}))
      if (problems.require(Object.hasOwn(improved, name), `${path}.${name}`, 'no such switch'))
        if (isOn !== undefined) problems.flag(isOn, `${path}.${name}`)
  },
  routing: objectWith('choose'),
  logger: (problems, value, path) => problems.logger(value, path, 'debug', 'info', 'warn', 'error'),
  system(problems, value, path) {
    objectWith('now', 'wallNow', 'random', 'arm', 'afterIo')(problems, value, path)
    const resolver = (value as Partial<NodeSystem> | null)?.resolver
    if (typeof value === 'object' && value !== null && !Array.isArray(value))
      problems.group(resolver, `${path}.resolver`)
  },
}

/** The options with all defaults, as every part of a member reads them. */
export type MemberlistSettings = ReturnType<typeof checkOptions>

/** Checks options and fills in defaults. Throws {@link MemberlistConfigError}. */
export function checkOptions(options: MemberlistOptions) {
  const problems = new OptionProblems()
  if (!problems.group(options, 'options')) throw new MemberlistConfigError(problems.all)
  problems.names(options, checks)
  for (const [name, check] of Object.entries(checks)) {
    const value = options[name as keyof MemberlistOptions]
    if (value !== undefined || name === 'name' || name === 'transport') check(problems, value, name)
  }
  if (problems.all.length > 0) throw new MemberlistConfigError(problems.all)
  const { name, transport, logger, routing, incarnationStore, initialIncarnation } = options
  const { tuning = lan, encryption = { keyring: new Keyring() }, protocolVersion = 2 } = options
  const { delegateProtocol = { min: 0, max: 0, current: 0 } } = options
  const policy: Policy = { ...improved, ...given(options.policy ?? {}) }
  return {
    name,
    transport,
    // A simulated member does not speak for the process.
    logger: loggerOf(logger ?? (options.system ? false : undefined)),
    routing,
    incarnationStore,
    initialIncarnation,
    tuning,
    policy,
    system: options.system ?? nodeSystem(),
    label: options.label ?? '',
    labelMode: options.labelMode ?? 'strict',
    // Members of protocol version 1 encrypt in another way. The rest is read when it is needed, since it may change.
    encryption:
      protocolVersion === 1
        ? new Proxy<Encryption>(encryption, { get: (it, key) => (key === 'version' ? 0 : Reflect.get(it, key)) })
        : encryption,
    allowed: new CidrList(options.allowedCidrs ?? []),
    compression: options.compression ?? 'lzw',
    streamCompression: options.streamCompression ?? 'if-smaller',
    maxDecompressedBytes: options.maxDecompressedBytes ?? 40 * 1024 * 1024,
    meta: options.meta?.slice() ?? new Uint8Array(0),
    versions: {
      protocolMin: 1,
      protocolMax: 5,
      protocolCurrent: protocolVersion,
      delegateMin: delegateProtocol.min,
      delegateMax: delegateProtocol.max,
      delegateCurrent: delegateProtocol.current,
    },
    mapsAddress: options.mapsAddress ?? false,
    seedPort: options.seedPort,
    waitingPackets: options.waitingPackets ?? WAITING_PACKETS_LIMIT,
    /** Sentences about numbers that are allowed, and hardly do what they are for. */
    warnings: tuningWarnings(tuning, policy),
  }
}
