/** Flags of the member: dskit's `-memberlist.` flags with its names and defaults, and a few of our own. */
import { cidrProblem, ipProblem, seedProblem, toldIpProblem } from '@hearsay/node'
import { keysProblem } from '../secrets.ts'
import { flagGroup } from './flag.ts'
import {
  bool,
  delegateProtocol,
  duration,
  integer,
  type Kind,
  list,
  oneOf,
  port,
  portRange,
  secrets,
  tags,
  text,
} from './kinds.ts'

const MAX_LABEL_BYTES = 255
/** A name has at most 255 bytes, and `-memberlist.randomize-node-name` adds a dash and eight digits. */
const MAX_NAME_BYTES = 255 - 9
const MAX_COUNT = 1_000_000

const sizeProblem = (value: string, maxBytes: number): string | undefined => {
  const bytes = Buffer.byteLength(value)
  return bytes > maxBytes ? `must be at most ${maxBytes} bytes, not ${bytes}` : undefined
}
export const addressProblem = (address = ''): string | undefined =>
  address === '' ? undefined : toldIpProblem(address)
const seedsProblem = (seeds: readonly string[]): string | undefined =>
  seeds.flatMap((seed) => seedProblem(seed) ?? []).join('; ') || undefined

/** What is wrong with a duration of 0 where 0 does not mean "off". */
export const zeroProblem = (value: number): string | undefined => (value === 0 ? 'must be more than 0' : undefined)

/** What is wrong with an empty name of a file: most likely a variable that is not set. */
export const fileProblem = (value: string): string | undefined =>
  value === '' ? 'is empty; leave the flag out if there is no file' : undefined

const networks: Kind<readonly string[]> = {
  ...list,
  placeholder: 'network',
  read(given) {
    const reading = list.read(given)
    const problems = 'value' in reading ? reading.value.flatMap((network) => cidrProblem(network) ?? []) : []
    return problems.length > 0 ? { problem: problems.join('; ') } : reading
  },
}

/** One of some words, or an empty text. */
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
    help: 'Add a random suffix to the name',
  },
  'memberlist.bind-addr': {
    kind: list,
    option: 'bindAddress',
    default: ['0.0.0.0'],
    help: 'IP addresses to listen on, all on one port; :: is both families; repeatable',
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
    help: 'Instead of one port: listen on the first free one of these, and join the members on all of them, on this host and on those of the seeds',
  },
  'memberlist.advertise-addr': {
    kind: text,
    option: 'advertiseAddress',
    defaultText: 'the bound one, or the one from which the seeds are reached',
    help: 'IP address that other members use',
    check: addressProblem,
  },
  'memberlist.advertise-port': {
    kind: integer(1, 65_535),
    option: 'advertisePort',
    default: 7946,
    defaultText: 'the bound one',
    help: 'Port that other members use',
  },
  'memberlist.packet-size': {
    kind: integer(512, 65_507),
    option: 'packetSizeBytes',
    defaultText: '1232 with the transport udp, which fits an MTU of 1280',
    help: 'Bytes up to which packets are filled with gossip',
  },
  'memberlist.transport': {
    kind: oneOf('tcp', 'udp'),
    option: 'transport',
    help: 'udp: packets by UDP and streams by TCP, as memberlist does; tcp: everything by TCP, as Mimir, Loki and Tempo do',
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
    help: 'Accept any label or none: for changing the label of a running cluster',
  },
  'memberlist.delegate-protocol': {
    kind: delegateProtocol,
    option: 'delegateProtocol',
    help: "Versions of the application's own protocol, which every member checks",
  },
})

const serf = flagGroup('Serf', {
  'serf.tag': {
    kind: tags,
    option: 'tags',
    help: 'With -profile=serf: a tag that serf members shows of this member; repeatable',
  },
})

const joining = flagGroup('Joining and leaving', {
  'memberlist.join': {
    kind: list,
    option: 'join',
    yaml: 'memberlist.join_members',
    help: 'Members to join through (seeds): host (at the own port), host:port, dns+host:port, dnssrv+name, dnssrvnoa+name; repeatable',
    check: seedsProblem,
  },
  'memberlist.abort-if-fast-join-fails': {
    kind: bool,
    option: 'requireJoin',
    yaml: 'memberlist.abort_if_cluster_fast_join_fails',
    help: 'End with status 1 when the first attempt joins too few members',
  },
  'memberlist.abort-if-fast-join-fails-min-nodes': {
    kind: integer(1, MAX_COUNT),
    option: 'joinMinNodes',
    yaml: 'memberlist.abort_if_cluster_fast_join_fails_min_nodes',
    help: 'How many members the first attempt must join then; this one counts if it is a seed',
  },
  'memberlist.min-join-backoff': {
    kind: duration,
    option: 'joinRetry.minBackoffMs',
    default: 1000,
    help: 'Pause after a first attempt that joined no member; it doubles with each further one',
  },
  'memberlist.max-join-backoff': {
    kind: duration,
    option: 'joinRetry.maxBackoffMs',
    default: (profile) => (profile === 'mimir' ? 60_000 : 10_000),
    help: 'The longest pause between attempts',
  },
  'memberlist.max-join-retries': {
    kind: integer(0, MAX_COUNT),
    option: 'joinRetry.maxRetries',
    default: 10,
    help: 'Attempts without success until joining has failed, which the log reports; 0: never',
  },
  'memberlist.abort-if-join-fails': {
    kind: bool,
    yaml: 'memberlist.abort_if_cluster_join_fails',
    help: 'End with status 1 when joining has failed; otherwise there is another attempt every ten seconds',
  },
  'memberlist.rejoin-interval': {
    kind: duration,
    option: 'rejoinEveryMs',
    help: 'Exchange states with the members of -memberlist.join this often; 0: only while no other member is known',
  },
  'memberlist.rejoin-seed-nodes': {
    kind: list,
    option: 'rejoinSeeds',
    help: 'Use these members for that instead; repeatable',
    check: seedsProblem,
  },
  'memberlist.leave-timeout': {
    kind: duration,
    option: 'goodbyeTimeoutMs',
    default: 20_000,
    help: 'How long to wait until other members know that this one leaves',
  },
  'memberlist.broadcast-timeout-for-local-updates-on-shutdown': {
    kind: duration,
    option: 'flushTimeoutMs',
    default: 10_000,
    help: 'How long to wait, before that, until changes made here are sent; 0: without limit',
  },
  'memberlist.dead-node-reclaim-time': {
    kind: duration,
    option: 'tuning.deadNodeReclaimMs',
    help: 'After this long another address may take the name of a dead member; 0: only when the member was forgotten',
  },
})

const gossip = flagGroup('Gossip', {
  'memberlist.gossip-interval': { kind: duration, option: 'tuning.gossip.intervalMs', help: 'How often to gossip' },
  'memberlist.gossip-nodes': {
    kind: integer(0, 1000),
    option: 'tuning.gossip.nodes',
    help: 'How many members to gossip to each time',
  },
  'memberlist.gossip-to-dead-nodes-time': {
    kind: duration,
    option: 'tuning.gossip.toTheDeadMs',
    help: 'How long to gossip to dead members, and then to remember them',
  },
  'memberlist.retransmit-factor': {
    kind: integer(1, 1000),
    option: 'tuning.gossip.retransmitMultiplier',
    help: 'How often to send each change, times the logarithm of the cluster size',
  },
  'memberlist.pullpush-interval': {
    kind: duration,
    option: 'tuning.pushPull.intervalMs',
    yaml: 'memberlist.pull_push_interval',
    help: 'How often to exchange full states with one other member; 0: never',
  },
  'memberlist.stream-timeout': {
    kind: duration,
    option: 'tuning.streamTimeoutMs',
    help: 'How long a connection, and each phase of a stream, may take',
    check: zeroProblem,
  },
  'memberlist.compression-enabled': { kind: bool, default: true, help: 'Compress what is sent' },
  'memberlist.compression-algorithm': {
    kind: optional(oneOf('lzw', 'snappy'), 'lzw'),
    option: 'compression',
    help: 'How to compress; snappy only when all members know it',
  },
})

const transport = flagGroup('Transport', {
  'memberlist.packet-dial-timeout': {
    kind: duration,
    option: 'tcp.packetDialTimeoutMs',
    help: 'With the transport tcp: how long connecting for a packet may take',
    check: zeroProblem,
  },
  'memberlist.packet-write-timeout': {
    kind: duration,
    option: 'tcp.packetWriteTimeoutMs',
    help: 'With the transport tcp: how long writing a packet may take; 0: without limit',
  },
  'memberlist.max-concurrent-writes': {
    kind: integer(1, 10_000),
    option: 'tcp.maxConcurrentWrites',
    help: 'With the transport tcp: how many packets of gossip are written at once; probes have their own writers',
  },
  'memberlist.acquire-writer-timeout': {
    kind: duration,
    option: 'tcp.acquireWriterTimeoutMs',
    help: 'With the transport tcp: how long a packet waits for a writer before it is dropped',
  },
  'memberlist.received-messages-queue-size': {
    kind: integer(1, MAX_COUNT),
    option: 'waitingPackets',
    help: 'Packets that may wait to be handled; further ones are dropped and counted',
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
    help: 'Key of 16, 24 or 32 bytes in base64 (hearsay keygen makes one); repeatable: the first encrypts, all decrypt. Other users of the machine may see a command line: prefer a file',
    check: keysProblem,
  },
  'memberlist.encryption-key-file': {
    kind: text,
    isGuard: true,
    help: 'File of keys in base64, one a line, after those of -memberlist.encryption-key; read again when it changes and on SIGHUP',
    check: fileProblem,
  },
  'memberlist.gossip-verify-incoming': {
    kind: bool,
    option: 'gossipVerifyIncoming',
    default: true,
    help: 'With keys, refuse messages that are not encrypted; false only while a running cluster moves to encryption',
  },
  'memberlist.gossip-verify-outgoing': {
    kind: bool,
    option: 'gossipVerifyOutgoing',
    default: true,
    help: 'With keys, encrypt what is sent; false only while a running cluster moves to encryption',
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
    defaultText: 'any',
    help: 'Networks, such as 10.0.0.0/8, that members must be in; others are refused; repeatable',
    check: (value) => (value.length === 0 ? 'is empty; leave the flag out to allow any' : undefined),
  },
})

/** Go's names of TLS versions, and those of Node.js. */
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
    help: 'Use TLS between members, either all of them or none; needs -memberlist.transport=tcp. Without it the other TLS flags have no effect',
  },
  'memberlist.tls-cert-path': {
    kind: text,
    option: 'tls.certPath',
    help: 'File of the certificate; certificate, key and authorities are read again when they change',
  },
  'memberlist.tls-key-path': { kind: text, option: 'tls.keyPath', help: 'File of its private key' },
  'memberlist.tls-ca-path': {
    kind: text,
    option: 'tls.caPath',
    defaultText: 'the roots that Node.js trusts',
    help: 'File of the authorities that other members are verified against',
  },
  'memberlist.tls-server-name': {
    kind: text,
    option: 'tls.serverName',
    defaultText: 'the IP address that is dialled',
    help: "Name that other members' certificates must have",
  },
  'memberlist.tls-insecure-skip-verify': {
    kind: bool,
    option: 'tls.insecureSkipVerify',
    help: 'Accept any certificate of a member that is dialled: then any program can pose as a member',
  },
  'memberlist.tls-cipher-suites': {
    kind: list,
    option: 'tls.cipherSuites',
    defaultText: "Node.js's",
    help: 'Cipher suites of TLS 1.2 and before by their Go names, such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  },
  'memberlist.tls-min-version': {
    kind: optional<keyof typeof tlsVersions | ''>(tlsVersion as Kind<keyof typeof tlsVersions | ''>, ''),
    option: 'tls.minVersion',
    defaultText: 'VersionTLS12',
    help: 'The lowest version that is accepted',
  },
  'memberlist.tls-client-auth': {
    kind: oneOf('none', 'require'),
    option: 'tls.clientAuth',
    help: 'require: a member that dials must show a certificate of an authority in -memberlist.tls-ca-path. Mimir has no such flag: any program can dial its members',
  },
})

const zones = flagGroup('Zones', {
  'memberlist.zone-aware-routing.enabled': {
    kind: bool,
    option: 'zoneAwareRouting',
    help: 'Gossip within the own zone; bridges also gossip with the bridges of other zones',
  },
  'memberlist.zone-aware-routing.instance-availability-zone': {
    kind: text,
    option: 'zoneAwareRouting.zone',
    help: 'The zone of this member, at most 16 bytes',
  },
  'memberlist.zone-aware-routing.role': {
    kind: oneOf('member', 'bridge'),
    option: 'zoneAwareRouting.role',
    help: 'member, or bridge: a few bridges for each zone are enough',
  },
})

const delays = flagGroup('Propagation delay', {
  'memberlist.propagation-delay-tracker.enabled': {
    kind: bool,
    option: 'propagationDelayTracker',
    help: 'Measure how long changes take to arrive; members without this flag log an error for each beacon',
  },
  'memberlist.propagation-delay-tracker.beacon-interval': {
    kind: duration,
    option: 'propagationDelayTracker.beaconIntervalMs',
    default: 60_000,
    help: 'How often, on average, one member of the cluster publishes a beacon',
    check: zeroProblem,
  },
  'memberlist.propagation-delay-tracker.beacon-lifetime': {
    kind: duration,
    option: 'propagationDelayTracker.beaconLifetimeMs',
    default: 600_000,
    help: 'How long until a beacon is deleted',
    check: zeroProblem,
  },
  'memberlist.propagation-delay-tracker.log-beacons-latency-longer-than': {
    kind: duration,
    option: 'propagationDelayTracker.logLongerThanMs',
    help: 'Warn of beacons that took longer than this; 0: never',
  },
})

const store = flagGroup('Key-value store', {
  'memberlist.left-ingesters-timeout': {
    kind: duration,
    option: 'leftIngestersTimeoutMs',
    default: 300_000,
    help: 'How long to remember a removed entry of a value; 0: for ever',
  },
  'memberlist.obsolete-entries-timeout': {
    kind: duration,
    option: 'obsoleteEntriesTimeoutMs',
    help: 'How long to remember a deleted key; 0: for ever',
  },
  'memberlist.notify-interval': {
    kind: duration,
    option: 'notifyIntervalMs',
    help: 'How long to collect changes before watchers are notified; 0: not at all',
  },
  'memberlist.processed-messages-queue-size': {
    kind: integer(1, MAX_COUNT),
    option: 'inboxPairsPerKey',
    default: 1024,
    help: 'Messages of one key that may wait to be merged; further ones are dropped and counted',
  },
  'memberlist.watch-prefix-buffer-size': {
    kind: integer(1, MAX_COUNT),
    option: 'watchPrefixBufferSize',
    default: 128,
    help: 'Keys that may wait for one watcher of a prefix',
  },
  'memberlist.message-history-buffer-bytes': {
    kind: integer(0, 2 ** 30),
    option: 'messageHistoryBytes',
    help: 'How many bytes of sent messages, and of received ones, to keep for /memberlist; 0: none',
  },
  'kv.allow-foreign-codecs': {
    kind: bool,
    option: 'allowForeignCodecs',
    help: "Send values of codecs that Mimir, Loki and Tempo do not know; each is an error in every Go member's log",
  },
})

/** In the order of the help. */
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
