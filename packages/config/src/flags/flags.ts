/** All flags of hearsayd: those of the program, the HTTP server and the hash ring are here. */
import { isIP } from 'node:net'
import type { Profile } from '@hearsay/node'
import { type FlagValues, flagGroup } from './flag.ts'
import { bool, duration, integer, list, oneOf, port, text } from './kinds.ts'
import { kvstoreFlags } from './kvstore.ts'
import { addressProblem, fileProblem, memberlistFlags, zeroProblem } from './memberlist.ts'

/** The profiles that can be chosen, in the order of the help. */
export const profileNames = [
  'lan',
  'wan',
  'local',
  'mimir',
  'serf',
  'alertmanager',
] as const satisfies readonly Profile[]

const profiles = oneOf<Profile>(...profileNames)
const profileKind: typeof profiles = {
  ...profiles,
  read: (given) =>
    /^(loki|tempo)$/i.test(given) ? { problem: 'must be mimir for Loki and Tempo, too' } : profiles.read(given),
}

const general = flagGroup('General', {
  profile: {
    kind: profileKind,
    help: 'Preset beneath all other flags: a cluster of our own or of memberlist (lan, wan, local), of Mimir, Loki or Tempo (mimir), of Serf agents, or of Alertmanagers',
  },
  version: { kind: bool, isCommand: true, help: 'Print the version and exit' },
  help: { kind: bool, isCommand: true, help: 'Print this help and exit' },
  'data-dir': {
    kind: text,
    option: 'dataDir',
    defaultText: 'nothing is kept',
    help: 'Directory for what must survive a restart: the incarnation, the store, the tokens in a ring; created if it does not exist, and used by one member only',
  },
  'log.format': {
    kind: oneOf('logfmt', 'json', 'pretty'),
    yaml: 'server.log_format',
    help: 'Format of the log on stderr, one event a line',
  },
  'log.level': {
    kind: oneOf('debug', 'info', 'warn', 'error'),
    default: 'info',
    yaml: 'server.log_level',
    help: 'The least important events that are logged',
  },
})

const configuration = flagGroup('Configuration', {
  'config.file': {
    kind: text,
    yaml: false,
    defaultText: 'none',
    help: "YAML file with settings, in the structure of Mimir's and Loki's own; flags and environment variables win over it",
    check: fileProblem,
  },
  'config.expand-env': {
    kind: bool,
    yaml: false,
    help: `Replace \${NAME} and \${NAME:default} in the file by environment variables`,
  },
  'config.check': { kind: bool, isCommand: true, help: 'Check the configuration, print what would be used, and exit' },
})

const server = flagGroup('HTTP server', {
  'server.http-listen-address': {
    kind: text,
    default: '127.0.0.1',
    help: 'IP address to serve HTTP on; empty for all',
    check: (value) =>
      value !== '' && value !== 'localhost' && isIP(value) === 0
        ? `must be an IP address, localhost or empty, not ${JSON.stringify(value)}`
        : undefined,
  },
  'server.http-listen-port': { kind: port, default: 8080, help: 'Port to serve HTTP on; 0 picks a free one' },
  'server.api-token-file': {
    kind: text,
    isGuard: true,
    help: 'File whose content is the bearer token that changes need; without one, changes are accepted from loopback only',
    check: fileProblem,
  },
  'server.allowed-hosts': {
    kind: list,
    help: 'Names, besides localhost and IP addresses, that requests may address the server by; repeatable',
    check: (hosts) => {
      const wrong = hosts.find((host) => !/^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$/.test(host))
      const problem = 'must be host names without scheme and port, not'
      return wrong === undefined ? undefined : `${problem} ${JSON.stringify(wrong)}`
    },
  },
  'server.metrics-of': {
    kind: oneOf('none', 'mimir', 'loki', 'tempo'),
    default: 'none',
    help: 'Tell metrics also under the names of this program, so that its dashboards and alerts show this member',
  },
  'server.ready-requires-join': { kind: bool, help: '/ready answers 503 until this member has joined another one' },
})

/** Mimir's `-ingester.ring.` flags with its defaults, and the key of the ring. */
const ring = flagGroup('Hash ring', {
  'ring.key': {
    kind: text,
    defaultText: 'none',
    help: 'Take part in this ring of the key-value store, such as collectors/ring, as ingesters do; reading a ring does not need it',
  },
  'ring.instance-id': {
    kind: text,
    defaultText: '-memberlist.nodename, or the host name',
    help: 'ID of this member in the ring',
  },
  'ring.instance-addr': {
    kind: text,
    defaultText: 'the address that other members use',
    help: 'IP address of this instance in the ring',
    check: addressProblem,
  },
  'ring.instance-port': {
    kind: port,
    defaultText: 'the port that other members use',
    help: 'Port of this instance in the ring',
  },
  'ring.instance-availability-zone': {
    kind: text,
    defaultText: 'none',
    help: 'Zone of this instance; in a zone-aware ring the replicas of a key are in different zones',
  },
  'ring.num-tokens': {
    kind: integer(0, 65_536),
    default: 128,
    help: 'Number of tokens; an instance with twice as many holds twice the keys',
  },
  'ring.tokens-file-path': {
    kind: text,
    defaultText: 'one in -data-dir, if that is set',
    help: 'File that keeps the tokens over restarts',
  },
  'ring.token-generation-strategy': {
    kind: oneOf('random', 'spread-minimizing'),
    help: 'How tokens are chosen; spread-minimizing ones follow from the number at the end of the instance ID, and from the zone',
  },
  'ring.spread-minimizing-zones': {
    kind: list,
    help: 'All zones of the ring, at most eight, for spread-minimizing tokens',
  },
  'ring.spread-minimizing-join-ring-in-order': {
    kind: bool,
    help: 'With those: wait, for five minutes at most, until the instance with the number before has joined',
  },
  'ring.heartbeat-period': {
    kind: duration,
    default: 15_000,
    help: 'How often to send a heartbeat',
    check: zeroProblem,
  },
  'ring.heartbeat-timeout': {
    kind: duration,
    default: 60_000,
    help: 'An instance whose last heartbeat is older gets no keys',
    check: zeroProblem,
  },
  'ring.replication-factor': { kind: integer(1, 65_536), default: 3, help: 'Replicas of each key' },
  'ring.zone-awareness-enabled': { kind: bool, help: 'Put the replicas of a key into different zones' },
  'ring.excluded-zones': { kind: list, help: 'Ignore the instances in these zones' },
  'ring.join-after': { kind: duration, help: 'How long to stay PENDING before taking tokens' },
  'ring.observe-period': { kind: duration, help: 'How long to stay JOINING, to see whether the tokens are kept' },
  'ring.min-ready-duration': {
    kind: duration,
    default: (profile) => (profile === 'mimir' ? 15_000 : 0),
    help: 'How long the instance must be healthy until /ready answers 200',
  },
  'ring.readiness-check-ring-health': { kind: bool, help: 'All other instances must be healthy, too' },
  'ring.final-sleep': { kind: duration, help: 'How long to stay LEAVING before the end' },
  'ring.unregister-on-shutdown': {
    kind: bool,
    default: true,
    help: 'Remove the instance from the ring when leaving; otherwise it stays, LEAVING, and a restart takes it over',
  },
  'ring.auto-forget-unhealthy-periods': {
    kind: integer(0, 1_000_000),
    default: (profile) => (profile === 'mimir' ? 0 : 10),
    help: 'Remove instances without a heartbeat for this many heartbeat timeouts; 0: never',
  },
  'ring.store': {
    kind: oneOf('memberlist', 'consul', 'etcd', 'multi'),
    yaml: 'ring.kvstore.store',
    help: 'Where the rings are stored; without this flag, the kvstore blocks in a file of Mimir or Loki decide',
  },
  'ring.instance-interface-names': { kind: list, help: 'Has no effect: see -ring.instance-addr', isIgnored: true },
})

/** All flags, in the order of the help. */
export const flags = { ...general, ...configuration, ...memberlistFlags, ...ring, ...kvstoreFlags, ...server }

/** The values of all flags. */
export type Values = FlagValues<typeof flags>
