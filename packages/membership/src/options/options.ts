/** Options of a `Memberlist`, with their defaults and validation. */

import type { Logger, OptionProblem, Some } from '@hearsay/runtime'
import {
  brandError,
  type Checks,
  callable,
  checkOptions as checkEachOption,
  checkedLater,
  count,
  each,
  flag,
  given,
  group,
  internal,
  loggerOf,
  loggerWith,
  mustWithoutValue,
  OptionProblems,
  objectWith,
  oneOf,
  pick,
  required,
  shown,
  text,
  throwIfAny,
} from '@hearsay/runtime/internal'
import type { Transport } from '@hearsay/transport'
import { type Encryption, Keyring, type MemberTags } from '@hearsay/wire'
import { cidrProblem, MAX_LABEL_BYTES } from '@hearsay/wire/internal'
import type { Routing } from '../dissemination/peer-selection.ts'
import type { IncarnationStore } from '../types/incarnation-store.ts'
import { improved, type Policy } from '../types/policy.ts'
import {
  checkTuning,
  lan,
  MAX_INCARNATION,
  MAX_META_BYTES,
  MAX_NAME_BYTES,
  MAX_PACKET_SIZE_BYTES,
  MIN_PACKET_BUDGET_BYTES,
  type Tuning,
  WAITING_PACKETS_LIMIT,
} from '../types/tuning.ts'
import { completeTuning, type WithTuningOverrides } from '../types/tuning-overrides.ts'
import { checkTags, hasTags, ownMeta, tagsInMeta } from './member-tags.ts'
import { defaultName, type NodeSystem, nodeSystem } from './system.ts'

/** Options of a `Memberlist` in full. The constructor also accepts the short forms of {@link MemberlistInit}. */
export interface MemberlistOptions {
  /** The member's name, unique in the cluster: 1 to 255 bytes, without `/`. */
  readonly name: string
  /** The transport for packets and streams. */
  readonly transport: Transport
  /** Intervals, timeouts and limits of the protocol. Default {@link lan}. */
  readonly tuning?: Tuning | undefined
  /** Cluster label, at most 255 bytes. `''` states that the cluster has none. Default none. */
  readonly label?: string | undefined
  /**
   * Which labels inbound traffic may carry. `strict`: only this member's label. `ignore`: any label or none (dskit's
   * migration mode). `stripped-by-proxy`: no label. Default `strict`.
   */
  readonly labelMode?: 'strict' | 'stripped-by-proxy' | 'ignore' | undefined
  /**
   * The keyring, and whether encryption is enforced for inbound and outbound traffic. Read for every message. Default:
   * an empty keyring with both enforced, so that nothing is encrypted until a key is added to
   * {@link Memberlist.keyring}.
   */
  readonly encryption?: Omit<Encryption, 'version'> | undefined
  /**
   * The memberlist protocol version, 1 to 5. Version 1 pads encrypted messages and assumes that every member uses the
   * local port. Default 2.
   */
  readonly protocolVersion?: number | undefined
  /**
   * The trusted networks, such as `10.0.0.0/8`. Traffic and members from other addresses are refused. Together with a
   * `label`, they let a member without a key or mutual TLS listen beyond loopback. Default: any address, or the private
   * networks for such a node under the `mimir` profile.
   */
  readonly allowedCidrs?: readonly string[] | undefined
  /** Compression for packets and streams. Default `lzw`, which every member can decode. */
  readonly compression?: 'lzw' | 'snappy' | 'none' | undefined
  /** `always` compresses a stream message even if that makes it larger. Default `if-smaller`. */
  readonly streamCompression?: 'always' | 'if-smaller' | undefined
  /** The member's metadata, at most 512 bytes. A delegate's `meta` takes precedence. Default empty. */
  readonly meta?: Uint8Array | undefined
  /**
   * Plain data that other members read as `member.tags`, such as a role or an HTTP port. Tags are sent in place of
   * `meta`, and are limited to 512 bytes when encoded. Default none.
   */
  readonly tags?: MemberTags | undefined
  /** @internal Reads the tags in metadata. Serf has a format of its own. */
  readonly decodeTags?: ((meta: Uint8Array) => MemberTags) | undefined
  /**
   * Minimum, maximum and current version of the application's protocol. Members check them for compatibility. Default
   * 0, 0, 0.
   */
  readonly delegateProtocol?: { readonly min: number; readonly max: number; readonly current: number } | undefined
  /** The initial incarnation. Default: whole seconds since 2020-01-01 UTC, so that it increases across restarts. */
  readonly initialIncarnation?: number | undefined
  /** Persists the incarnation, so that it never decreases across restarts even if the clock does. Default none. */
  readonly incarnationStore?: IncarnationStore | undefined
  /** Maximum size of decompressed data. Default 40 MiB. */
  readonly maxDecompressedBytes?: number | undefined
  /**
   * Announces an IPv4 address in its 16-byte form instead of 4 bytes, as dskit usually does. dskit compares addresses
   * bytewise, so a member that switches form appears as a name conflict. Default false.
   */
  readonly mapsAddress?: boolean | undefined
  /** Port for seeds that do not specify one. Default: the port that this member listens on, as in memberlist. */
  readonly seedPort?: number | undefined
  /**
   * Size to which packets are filled with gossip, including label and encryption overhead: 512 to 65,507 bytes, and at
   * most the transport's budget. Larger broadcasts are sent over a stream. Default 1232 for UDP, which fits an MTU of
   * 1280, or the transport's budget if that exceeds 1400.
   */
  readonly packetSizeBytes?: number | undefined
  /** Size of the inbound packet queue. Further packets are dropped and counted. Default 4096. */
  readonly waitingPackets?: number | undefined
  /** Deviations from memberlist's behaviour, each of which can be disabled. Default: all are enabled. */
  readonly policy?: Some<Policy> | undefined
  /**
   * Selects the targets of gossip and periodic push/pulls, for example a `ZoneRouting`. Default: all members are
   * eligible.
   */
  readonly routing?: Routing | undefined
  /**
   * Receives log messages; pino is also supported. `false` disables logging. Default: warnings and errors are emitted
   * as process warnings, unless `system` is set.
   */
  readonly logger?: Logger | false | undefined
  /** Clock, timers, random source and DNS resolver. Default: those of this process. */
  readonly system?: NodeSystem | undefined
  /** @internal Set by `createNode`, so that messages name the options and methods of a node. */
  readonly isPartOfNode?: boolean | undefined
  /** @internal Whether the application supplied the clock of `system`. Default: whether `system` is set. */
  readonly hasInjectedSystem?: boolean | undefined
  /** @internal Admits the private networks if no other option says who may join, as dskit's servers need. */
  readonly trustsPrivateNetworks?: boolean | undefined
}

/**
 * The argument of `new Memberlist`: {@link MemberlistOptions}, with the short forms of `transport` and `tuning` that
 * `createNode` accepts.
 */
export interface MemberlistInit extends Omit<WithTuningOverrides<MemberlistOptions>, 'name' | 'transport'> {
  /**
   * The member's name, unique in the cluster: 1 to 255 bytes, without `/`. Default: the host name and eight random
   * hexadecimal digits.
   */
  readonly name?: string | undefined
  /** The transport for packets and streams, or a factory such as `memoryNetwork()`. */
  readonly transport: Transport | { transport(): Transport }
}

/** One or more options are invalid; `problems` lists them all. Fix: correct each listed option. */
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

/** Returns whether a value is a valid member name, and records a problem if it is not. */
export const checkMemberName = (problems: OptionProblems, value: unknown, path: string): boolean =>
  problems.text(value, path, 1, MAX_NAME_BYTES) && problems.require(!value.includes('/'), path, 'must not contain a /')

const checkEncryption = group<Omit<Encryption, 'version'>>({
  keyring: required(mustWithoutValue('a Keyring', (value) => value instanceof Keyring)),
  verifyIncoming: flag,
  verifyOutgoing: flag,
  nonce: callable,
})

/** The validator for each option. The simulator reuses them for the options that it shares. */
export const memberlistChecks: Checks<MemberlistOptions> = {
  name: required(checkMemberName),
  transport: required((problems, value, path) => {
    const transport = value as Partial<Transport> | null | undefined
    // A transport given by name needs socket options such as bindPort, which only the transport factories and
    // createNode accept.
    if (value === 'udp' || value === 'tcp') {
      const factory = value === 'udp' ? 'udpTcpTransport' : 'tcpTransport'
      problems.require(
        false,
        path,
        `must be a Transport: for '${value}', pass ${factory}({ bindPort }) from @hearsay/transport`,
      )
    } else if (typeof value === 'function') {
      problems.require(false, path, 'must be a Transport, not a function: call it, as in tcpTransport({ bindPort })')
    } else if (
      problems.require(typeof transport?.listen === 'function', path, `must be a Transport, not ${shown(value)}`)
    )
      problems.count(transport?.packetBudgetBytes, `${path}.packetBudgetBytes`, MIN_PACKET_BUDGET_BYTES)
  }),
  tuning: (problems, value) => checkTuning(value, problems),
  label: text(0, MAX_LABEL_BYTES),
  labelMode: oneOf('strict', 'stripped-by-proxy', 'ignore'),
  // A string may be a key, so the error must not repeat it.
  encryption: (problems, value, path) =>
    typeof value === 'string'
      ? problems.require(false, path, 'must be an object, such as { keyring }, not a string')
      : checkEncryption(problems, value, path),
  protocolVersion: oneOf(1, 2, 3, 4, 5),
  allowedCidrs(problems, value, path) {
    if (!problems.require(Array.isArray(value), path, 'must be an array of networks')) return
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
  tags: checkedLater,
  decodeTags: internal(callable),
  delegateProtocol: group<NonNullable<MemberlistOptions['delegateProtocol']>>(
    each(['min', 'max', 'current'], required(count(0, 255))),
    (problems, { min, max, current }, path) => {
      if (min === undefined || max === undefined || current === undefined) return
      const wanted = `current (${current}) must lie between min (${min}) and max (${max})`
      problems.require(min <= current && current <= max, path, wanted)
    },
  ),
  initialIncarnation: count(1, MAX_INCARNATION - 1),
  incarnationStore: objectWith('load', 'save'),
  maxDecompressedBytes: count(1),
  mapsAddress: flag,
  isPartOfNode: internal(flag),
  hasInjectedSystem: internal(flag),
  trustsPrivateNetworks: internal(flag),
  seedPort: count(1, 65_535),
  packetSizeBytes: count(MIN_PACKET_BUDGET_BYTES, MAX_PACKET_SIZE_BYTES),
  waitingPackets: count(1),
  policy: group({ ...each(Object.keys(improved), flag), pacedGossip: internal(flag) }),
  routing: objectWith('choose'),
  logger: loggerWith('debug', 'info', 'warn', 'error'),
  system(problems, value, path) {
    objectWith('now', 'wallNow', 'random', 'arm', 'afterIo')(problems, value, path)
    const resolver = (value as Partial<NodeSystem> | null)?.resolver
    if (typeof value === 'object' && value !== null && !Array.isArray(value))
      problems.group(resolver, `${path}.resolver`)
  },
}

/** The minimum IPv6 MTU, which is common in tunnels and overlay networks, minus the IPv6 and UDP headers. */
const SAFE_PACKET_BYTES = 1280 - 40 - 8
/**
 * memberlist's UDP packet budget. A transport with a larger budget does not use datagrams, or was configured for its
 * network.
 */
const USUAL_UDP_BUDGET_BYTES = 1400

function packetSizeOf({ packetSizeBytes, transport: { packetBudgetBytes } }: MemberlistOptions): number {
  const usualBytes = packetBudgetBytes > USUAL_UDP_BUDGET_BYTES ? packetBudgetBytes : SAFE_PACKET_BYTES
  return Math.min(packetSizeBytes ?? usualBytes, packetBudgetBytes)
}

/** The validated options with all defaults applied. */
export type MemberlistSettings = ReturnType<typeof checkOptions>

/** Expands the short forms. Invalid options are kept, for validation to report. */
function expand(init: MemberlistInit): MemberlistOptions {
  const source = init?.transport as { transport?(): Transport; listen?: unknown } | undefined
  const isFactory = typeof source?.transport === 'function' && source.listen === undefined
  const withTransport = isFactory ? { ...init, transport: source.transport!() } : init
  const hasNoName = typeof init === 'object' && init !== null && !Array.isArray(init) && init.name === undefined
  const options = hasNoName ? { ...withTransport, name: defaultName(init.system) } : withTransport
  return completeTuning(options as WithTuningOverrides<MemberlistOptions>, lan)
}

/** Checks options and fills in defaults. Throws {@link MemberlistConfigError}. */
export function checkOptions(init: MemberlistInit) {
  const options = expand(init)
  const problems = new OptionProblems()
  checkEachOption(problems, options, memberlistChecks)
  checkTags(problems, Object(options))
  throwIfAny(problems, (_message, all) => new MemberlistConfigError(all))
  const { name, transport, logger, routing, incarnationStore, initialIncarnation } = options
  const { tuning = lan, encryption = { keyring: new Keyring() }, protocolVersion = 2 } = options
  // A member may run without a key on loopback, and its start rejects where it needs one.
  encryption.keyring.makeKeyOptional()
  const { delegateProtocol = { min: 0, max: 0, current: 0 } } = options
  const policy: Policy = { ...improved, ...given(options.policy ?? {}) }
  return {
    name,
    transport,
    // A member with a custom `system`, as in simulations, emits no process warnings by default.
    logger: loggerOf(logger ?? (options.system ? false : undefined)),
    routing,
    incarnationStore,
    initialIncarnation,
    tuning,
    policy,
    system: options.system ?? nodeSystem(),
    hasInjectedSystem: options.hasInjectedSystem ?? options.system !== undefined,
    label: options.label ?? '',
    labelMode: options.labelMode ?? 'strict',
    // Protocol version 1 uses encryption version 0. A proxy keeps the other properties live, since they can change at
    // runtime.
    encryption:
      protocolVersion === 1
        ? new Proxy<Encryption>(encryption, { get: (it, key) => (key === 'version' ? 0 : Reflect.get(it, key)) })
        : encryption,
    admission: { ...pick(options, 'allowedCidrs', 'label', 'trustsPrivateNetworks', 'isPartOfNode'), encryption },
    compression: options.compression ?? 'lzw',
    streamCompression: options.streamCompression ?? 'if-smaller',
    maxDecompressedBytes: options.maxDecompressedBytes ?? 40 * 1024 * 1024,
    meta: ownMeta(options)?.slice() ?? new Uint8Array(0),
    hasTags: hasTags(options),
    decodeTags: options.decodeTags ?? tagsInMeta,
    hasRandomName: init.name === undefined,
    versions: {
      protocolMin: 1,
      protocolMax: 5,
      protocolCurrent: protocolVersion,
      delegateMin: delegateProtocol.min,
      delegateMax: delegateProtocol.max,
      delegateCurrent: delegateProtocol.current,
    },
    isPartOfNode: options.isPartOfNode ?? false,
    mapsAddress: options.mapsAddress ?? false,
    seedPort: options.seedPort,
    packetSizeBytes: packetSizeOf(options),
    waitingPackets: options.waitingPackets ?? WAITING_PACKETS_LIMIT,
  }
}
