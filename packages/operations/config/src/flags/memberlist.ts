/**
 * The membership flags: dskit's `-memberlist.` flags with the same names and defaults, plus a few that are specific to
 * hearsay.
 */
import { isIP } from 'node:net'
import { advertiseAddressProblem, cidrProblem, ipProblem, seedProblem, toldIpProblem } from '@hearsay/node/internal'
import { withLoopbackIp } from '@hearsay/runtime/internal'
import { keysProblem } from '../secrets.ts'
import { flagGroup } from './flag.ts'
import {
  bool,
  delegateProtocol,
  duration,
  integer,
  type Kind,
  list,
  mapped,
  oneOf,
  port,
  portRange,
  secrets,
  tags,
  text,
} from './kinds.ts'

const MAX_LABEL_BYTES = 255
/**
 * Maximum length of `-memberlist.nodename`. Names are limited to 255 bytes, and `-memberlist.randomize-node-name` adds
 * nine.
 * @limit
 */
const MAX_NAME_BYTES = 255 - 9
const MAX_COUNT = 1_000_000

const sizeProblem = (value: string, maxBytes: number): string | undefined => {
  const bytes = Buffer.byteLength(value)
  return bytes > maxBytes ? `must be at most ${maxBytes} bytes, not ${bytes}` : undefined
}
/** The last label is not a number, so that a mistyped IPv4 address does not pass as a name. */
export const HOST_NAME = /^(?=.{1,254}$)([\w-]{1,63}\.)*(?!\d+\.?$)[\w-]{1,63}\.?$/

export function hostProblem(host = ''): string | undefined {
  if (host === '' || HOST_NAME.test(host)) return undefined
  if (isIP(host.replace(/^\[(.*)\]$/, '$1'))) return toldIpProblem(host)
  return 'must be an IP address or a host name, without a port'
}

const advertisedProblem = (address = ''): string | undefined =>
  address === '' ? undefined : advertiseAddressProblem(address)
const seedsProblem = (seeds: readonly string[]): string | undefined =>
  seeds.flatMap((seed) => seedProblem(seed) ?? []).join('; ') || undefined

/** Rejects a duration of 0, for flags where 0 does not mean "disabled". */
export const zeroProblem = (value: number): string | undefined => (value === 0 ? 'must be more than 0' : undefined)

/** Rejects an empty file name, which usually comes from an unset variable. */
export const fileProblem = (value: string): string | undefined =>
  value === '' ? 'is empty; omit the flag if there is no file' : undefined

const networks: Kind<readonly string[]> = {
  ...list,
  placeholder: 'network',
  read(given) {
    const reading = list.read(given)
    const problems = 'value' in reading ? reading.value.flatMap((network) => cidrProblem(network) ?? []) : []
    return problems.length > 0 ? { problem: problems.join('; ') } : reading
  },
}

/** Extends a flag type to accept the empty string, which selects `empty`. */
const optional = <T extends string>(kind: Kind<T>, empty: T): Kind<T> => ({
  ...kind,
  empty,
  read: (given) => (given === '' ? { value: empty } : kind.read(given)),
})

const identity = flagGroup('Identity and addresses', {
  'memberlist.nodename': {
    kind: text,
    option: 'name',
    yaml: 'memberlist.node_name',
    defaultText: 'the host name',
    help: 'Name of this member, unique in the cluster',
    check: (name) =>
      sizeProblem(name, MAX_NAME_BYTES) ??
      (name.includes('/') ? `must not contain a /, as ${JSON.stringify(name)} does` : undefined),
  },
  'memberlist.randomize-node-name': {
    kind: bool,
    default: (profile) => profile === 'mimir',
    help: 'Add a random suffix to the name; under alertmanager or with -memberlist.bind-port-range, the default name has one unless this is set to false',
  },
  'memberlist.bind-addr': {
    kind: mapped(list, (addresses) => addresses.map(withLoopbackIp)),
    option: 'bindAddress',
    default: ['0.0.0.0'],
    defaultText:
      '0.0.0.0 with a key, mutual TLS, allowed networks and a label, or the mimir profile; otherwise 127.0.0.1',
    help: 'IP addresses or localhost to listen on, all with the same port; :: covers IPv4 and IPv6; repeatable',
    check: (addresses) => {
      const wrong = addresses.find((address) => ipProblem(address) !== undefined)
      return wrong === undefined ? undefined : ipProblem(wrong)
    },
  },
  'memberlist.bind-port': {
    kind: port,
    option: 'bindPort',
    default: 7946,
    help: 'Port to listen on; 0 picks a free one',
  },
  'memberlist.bind-port-range': {
    kind: portRange,
    option: 'bindPortRange',
    defaultText: 'none',
    help: 'Listen on the first free port in this range, and join members on every port in it, on this host and on the seed hosts',
  },
  'memberlist.advertise-addr': {
    kind: mapped(text, withLoopbackIp),
    option: 'advertiseAddress',
    defaultText: 'the bound address, or the local address used to reach the seeds',
    help: 'IP address advertised to other members, or an interface (eth1) or network (10.0.1.0/24) that selects it',
    check: advertisedProblem,
  },
  'memberlist.advertise-port': {
    kind: integer(1, 65_535),
    option: 'advertisePort',
    default: 7946,
    defaultText: 'the bound port',
    help: 'Port advertised to other members',
  },
  'memberlist.packet-size': {
    kind: integer(512, 65_507),
    option: 'packetSizeBytes',
    defaultText: '1232 with the transport udp, which fits an MTU of 1280',
    help: 'Maximum size in bytes to which packets are filled with gossip',
  },
  'memberlist.transport': {
    kind: oneOf('tcp', 'udp'),
    option: 'transport',
    help: 'udp: packets over UDP and streams over TCP, like memberlist; tcp: everything over TCP, like Mimir, Loki and Tempo',
  },
  'memberlist.cluster-label': {
    kind: text,
    option: 'label',
    help: 'Members accept messages only from members with the same label',
    check: (label) => sizeProblem(label, MAX_LABEL_BYTES),
  },
  'memberlist.cluster-label-verification-disabled': {
    kind: bool,
    option: 'labelMode',
    help: 'Accept messages with any label or none; use this while changing the label of a running cluster',
  },
  'memberlist.delegate-protocol': {
    kind: delegateProtocol,
    option: 'delegateProtocol',
    help: 'Application protocol versions, which every member checks for compatibility',
  },
})

const serf = flagGroup('Serf', {
  'serf.tag': {
    kind: tags,
    option: 'tags',
    help: 'With -profile=serf, a tag of this member, as shown by serf members; repeatable',
  },
})

const joining = flagGroup('Joining and leaving', {
  'memberlist.join': {
    kind: list,
    option: 'join',
    yaml: 'memberlist.join_members',
    help: "Seeds to join through: host (with this member's port; among Mimir, Loki or Tempo, 7946), host:port, dns+host:port, dnssrv+name, dnssrvnoa+name; repeatable",
    check: seedsProblem,
  },
  'memberlist.abort-if-fast-join-fails': {
    kind: bool,
    option: 'requireJoin',
    yaml: 'memberlist.abort_if_cluster_fast_join_fails',
    help: 'Exit with status 1 if the first attempt joins too few members',
  },
  'memberlist.abort-if-fast-join-fails-min-nodes': {
    kind: integer(1, MAX_COUNT),
    option: 'joinMinNodes',
    yaml: 'memberlist.abort_if_cluster_fast_join_fails_min_nodes',
    help: 'Minimum number of members that the first attempt must join; this member counts if it is a seed',
  },
  'memberlist.min-join-backoff': {
    kind: duration,
    option: 'joinRetry.minBackoffMs',
    default: 1000,
    help: 'Initial backoff after a failed join attempt; it doubles with each retry',
  },
  'memberlist.max-join-backoff': {
    kind: duration,
    option: 'joinRetry.maxBackoffMs',
    default: (profile) => (profile === 'mimir' ? 60_000 : 10_000),
    help: 'Maximum backoff between join attempts',
  },
  'memberlist.max-join-retries': {
    kind: integer(0, MAX_COUNT),
    option: 'joinRetry.maxRetries',
    default: 10,
    help: 'Number of failed attempts after which joining is logged as failed; 0: no limit',
  },
  'memberlist.abort-if-join-fails': {
    kind: bool,
    yaml: 'memberlist.abort_if_cluster_join_fails',
    help: 'Exit with status 1 when joining has failed; otherwise keep retrying every ten seconds',
  },
  'memberlist.rejoin-interval': {
    kind: duration,
    option: 'rejoinEveryMs',
    help: 'How often to push/pull with the seeds in -memberlist.join; 0: only while no other member is known',
  },
  'memberlist.rejoin-seed-nodes': {
    kind: list,
    option: 'rejoinSeeds',
    help: 'Seeds to use for rejoining instead of those in -memberlist.join; repeatable',
    check: seedsProblem,
  },
  'memberlist.leave-timeout': {
    kind: duration,
    option: 'goodbyeTimeoutMs',
    default: 20_000,
    help: 'How long to wait for the leave message to reach other members',
  },
  'memberlist.broadcast-timeout-for-local-updates-on-shutdown': {
    kind: duration,
    option: 'flushTimeoutMs',
    default: 10_000,
    help: 'How long to wait for local changes to be sent before leaving; 0: no limit',
  },
  'memberlist.dead-node-reclaim-time': {
    kind: duration,
    option: 'tuning.deadNodeReclaimMs',
    help: "Time after which another address may reuse a dead member's name; 0: only after the member has been reaped",
  },
})

const GOSSIP_SCOPE =
  'governs the store and the rings with -memberlist.replication=gossip, and otherwise only towards members without direct replication, such as Go members'

const gossip = flagGroup('Gossip', {
  'memberlist.replication': {
    kind: oneOf('direct', 'gossip'),
    option: 'replication',
    default: 'direct',
    help: 'How changes to the store and the rings spread: direct sends them at once over persistent connections; gossip uses only gossip rounds and push/pulls, like Mimir',
  },
  'memberlist.gossip-interval': {
    kind: duration,
    option: 'tuning.gossip.intervalMs',
    help: `How often to gossip; 0: never; ${GOSSIP_SCOPE}`,
  },
  'memberlist.gossip-nodes': {
    kind: integer(0, 1000),
    option: 'tuning.gossip.nodes',
    help: `Number of members to gossip to in each round; ${GOSSIP_SCOPE}`,
  },
  'memberlist.gossip-to-dead-nodes-time': {
    kind: duration,
    option: 'tuning.gossip.toTheDeadMs',
    help: 'How long to keep gossiping to dead members, and to keep them in the member list',
  },
  'memberlist.retransmit-factor': {
    kind: integer(1, 1000),
    option: 'tuning.gossip.retransmitMultiplier',
    help: 'Each change is retransmitted this many times the logarithm of the cluster size',
  },
  'memberlist.pullpush-interval': {
    kind: duration,
    option: 'tuning.pushPull.intervalMs',
    yaml: 'memberlist.pull_push_interval',
    help: `How often to exchange full states with one other member; 0: never; ${GOSSIP_SCOPE}`,
  },
  'memberlist.stream-timeout': {
    kind: duration,
    option: 'tuning.streamTimeoutMs',
    help: 'Timeout for connecting and for each phase of a stream',
    check: zeroProblem,
  },
  'memberlist.compression-enabled': { kind: bool, default: true, help: 'Compress outgoing messages' },
  'memberlist.compression-algorithm': {
    kind: optional(oneOf('lzw', 'snappy'), 'lzw'),
    option: 'compression',
    help: 'Compression algorithm; use snappy only if all members support it',
  },
})

const transport = flagGroup('Transport', {
  'memberlist.packet-dial-timeout': {
    kind: duration,
    option: 'tcp.packetDialTimeoutMs',
    help: 'With the tcp transport, timeout for connecting to send a packet',
    check: zeroProblem,
  },
  'memberlist.packet-write-timeout': {
    kind: duration,
    option: 'tcp.packetWriteTimeoutMs',
    help: 'With the tcp transport, timeout for writing a packet; 0: no limit',
  },
  'memberlist.max-concurrent-writes': {
    kind: integer(1, 10_000),
    option: 'tcp.maxConcurrentWrites',
    help: 'With the tcp transport, maximum number of concurrent gossip writes; probes have their own writers',
  },
  'memberlist.acquire-writer-timeout': {
    kind: duration,
    option: 'tcp.acquireWriterTimeoutMs',
    help: 'With the tcp transport, how long a packet waits for a writer before it is dropped',
  },
  'memberlist.received-messages-queue-size': {
    kind: integer(1, MAX_COUNT),
    option: 'waitingPackets',
    help: 'Maximum number of received packets queued for processing; the excess is dropped and counted',
  },
  'memberlist.transport-debug': {
    kind: bool,
    yaml: false,
    help: 'Has no effect: -log.level=debug shows what the transport drops',
    isIgnored: true,
  },
})

const encryption = flagGroup('Encryption', {
  'memberlist.encryption-key': {
    kind: secrets,
    option: 'encryptionKeys',
    isGuard: true,
    help: 'Base64 key of 16, 24 or 32 bytes (generate one with hearsay keygen); repeatable: the first encrypts and all decrypt. Prefer a key file, because other users can see the command line',
    check: keysProblem,
  },
  'memberlist.encryption-key-file': {
    kind: text,
    isGuard: true,
    help: 'File with one base64 key per line, used after the keys of -memberlist.encryption-key; reloaded when it changes and on SIGHUP, and rewritten by hearsay keys',
    check: fileProblem,
  },
  'memberlist.gossip-verify-incoming': {
    kind: bool,
    option: 'gossipVerifyIncoming',
    default: true,
    help: 'With keys, reject unencrypted messages; set to false only while enabling encryption on a running cluster',
  },
  'memberlist.gossip-verify-outgoing': {
    kind: bool,
    option: 'gossipVerifyOutgoing',
    default: true,
    help: 'With keys, encrypt outgoing messages; set to false only while enabling encryption on a running cluster',
  },
})

const protocol = flagGroup('Identity and addresses', {
  'memberlist.protocol-version': {
    kind: integer(1, 5),
    option: 'protocolVersion',
    default: 2,
    help: "memberlist's protocol version",
  },
  'memberlist.allowed-cidr': {
    kind: networks,
    option: 'allowedCidrs',
    isGuard: true,
    defaultText: 'any; the private networks under the mimir profile without a key or mutual TLS',
    help: 'Accept traffic and members only from these networks, such as 10.0.0.0/8; repeatable. With -memberlist.cluster-label, lets a member without a key listen beyond loopback',
    check: (value) => (value.length === 0 ? 'is empty; list the trusted networks, or omit the flag' : undefined),
  },
})

/** Maps Go's TLS version names to those of Node.js. */
export const tlsVersions = {
  VersionTLS10: 'TLSv1',
  VersionTLS11: 'TLSv1.1',
  VersionTLS12: 'TLSv1.2',
  VersionTLS13: 'TLSv1.3',
} as const
const tlsVersion = oneOf('VersionTLS10', 'VersionTLS11', 'VersionTLS12', 'VersionTLS13')

const tls = flagGroup('TLS', {
  'memberlist.tls-enabled': {
    kind: bool,
    option: 'tls',
    help: 'Use TLS between members; must be the same on all members and requires -memberlist.transport=tcp. Without it the other TLS flags have no effect',
  },
  'memberlist.tls-cert-path': {
    kind: text,
    option: 'tls.certPath',
    help: 'Certificate file; the certificate, key and CA files are reloaded when they change',
  },
  'memberlist.tls-key-path': { kind: text, option: 'tls.keyPath', help: 'Private key file for the certificate' },
  'memberlist.tls-ca-path': {
    kind: text,
    option: 'tls.caPath',
    defaultText: 'the roots that Node.js trusts',
    help: 'CA certificate file used to verify other members',
  },
  'memberlist.tls-server-name': {
    kind: text,
    option: 'tls.serverName',
    defaultText: 'the IP address that is dialled',
    help: "Server name expected in other members' certificates",
  },
  'memberlist.tls-insecure-skip-verify': {
    kind: bool,
    option: 'tls.insecureSkipVerify',
    help: 'Skip certificate verification when connecting, which lets any program impersonate a member',
  },
  'memberlist.tls-cipher-suites': {
    kind: mapped(list, (names) => names.map((name) => name.toUpperCase())),
    option: 'tls.cipherSuites',
    defaultText: "Node.js's",
    help: 'Cipher suites for TLS 1.2 and earlier, by their Go names, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  },
  'memberlist.tls-min-version': {
    kind: optional<keyof typeof tlsVersions | ''>(tlsVersion as Kind<keyof typeof tlsVersions | ''>, ''),
    option: 'tls.minVersion',
    defaultText: 'VersionTLS12',
    help: 'Minimum TLS version',
  },
  'memberlist.tls-client-auth': {
    kind: oneOf('none', 'require'),
    option: 'tls.clientAuth',
    defaultText: 'require with -memberlist.tls-ca-path, otherwise none',
    help: 'require: a connecting member must present a certificate signed by a CA in -memberlist.tls-ca-path. Mimir has no such flag and accepts connections from any program',
  },
})

const zones = flagGroup('Zones', {
  'memberlist.zone-aware-routing.enabled': {
    kind: bool,
    option: 'zoneAwareRouting',
    help: "Gossip only within this member's zone; bridges also gossip with the bridges of other zones",
  },
  'memberlist.zone-aware-routing.instance-availability-zone': {
    kind: text,
    option: 'zoneAwareRouting.zone',
    help: 'The zone of this member, at most 16 bytes',
  },
  'memberlist.zone-aware-routing.role': {
    kind: oneOf('member', 'bridge'),
    option: 'zoneAwareRouting.role',
    help: 'member or bridge; a few bridges per zone are enough',
  },
})

const delays = flagGroup('Propagation delay', {
  'memberlist.propagation-delay-tracker.enabled': {
    kind: bool,
    option: 'propagationDelayTracker',
    help: 'Measure propagation delay; members without this flag log an error for each beacon',
  },
  'memberlist.propagation-delay-tracker.beacon-interval': {
    kind: duration,
    option: 'propagationDelayTracker.beaconIntervalMs',
    default: 60_000,
    help: 'Average interval between beacons across the whole cluster',
    check: zeroProblem,
  },
  'memberlist.propagation-delay-tracker.beacon-lifetime': {
    kind: duration,
    option: 'propagationDelayTracker.beaconLifetimeMs',
    default: 600_000,
    help: 'How long a beacon is kept before it is deleted',
    check: zeroProblem,
  },
  'memberlist.propagation-delay-tracker.log-beacons-latency-longer-than': {
    kind: duration,
    option: 'propagationDelayTracker.logLongerThanMs',
    help: 'Log a warning for beacons that take longer than this to arrive; 0: never',
  },
})

const store = flagGroup('Key-value store', {
  'memberlist.left-ingesters-timeout': {
    kind: duration,
    option: 'leftIngestersTimeoutMs',
    default: 300_000,
    help: 'How long to keep the tombstone of a removed entry in a value; 0: forever',
  },
  'memberlist.obsolete-entries-timeout': {
    kind: duration,
    option: 'obsoleteEntriesTimeoutMs',
    help: 'How long to keep the tombstone of a deleted key; 0: forever',
  },
  'memberlist.notify-interval': {
    kind: duration,
    option: 'notifyIntervalMs',
    help: 'How long to batch changes before notifying watchers; 0: notify immediately',
  },
  'memberlist.processed-messages-queue-size': {
    kind: integer(1, MAX_COUNT),
    option: 'inboxPairsPerKey',
    default: 1024,
    help: 'Maximum number of messages queued for merging per key; the excess is dropped and counted',
  },
  'memberlist.watch-prefix-buffer-size': {
    kind: integer(1, MAX_COUNT),
    default: 128,
    help: 'Has no effect: a prefix watcher keeps the latest change of every key',
    isIgnored: true,
  },
  'memberlist.message-history-buffer-bytes': {
    kind: integer(0, 2 ** 30),
    option: 'messageHistoryBytes',
    help: 'Bytes of sent messages, and of received messages, to keep for the /memberlist page; 0: none',
  },
  'kv.allow-foreign-codecs': {
    kind: bool,
    option: 'allowForeignCodecs',
    help: 'Also send Go members the values whose codecs Mimir, Loki and Tempo do not know; they log an error for each one',
  },
})

/** All membership flags, in the order in which the help lists them. */
export const memberlistFlags = {
  ...identity,
  ...serf,
  ...joining,
  ...gossip,
  ...transport,
  ...encryption,
  ...protocol,
  ...tls,
  ...zones,
  ...delays,
  ...store,
}
