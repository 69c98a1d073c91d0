/** The table of all hearsayd flags. The general, HTTP server and hash ring flags are defined in this file. */
import { isIP } from 'node:net'
import type { Profile } from '@hearsay/node'
import { type FlagValues, flagGroup, type Given } from './flag.ts'
import { bool, duration, integer, list, oneOf, port, text } from './kinds.ts'
import { kvstoreFlags } from './kvstore.ts'
import { fileProblem, HOST_NAME, hostProblem, memberlistFlags, zeroProblem } from './memberlist.ts'
import { profileNames } from './profile-names.ts'

const profiles = oneOf<Profile>(...profileNames)
const profileKind: typeof profiles = {
  ...profiles,
  read: (given) =>
    /^(loki|tempo)$/i.test(given)
      ? { problem: 'must be mimir, which also covers Loki and Tempo' }
      : profiles.read(given),
}

const general = flagGroup('General', {
  profile: {
    kind: profileKind,
    help: 'Preset that supplies the defaults: lan, wan or local for a hearsay or memberlist cluster, mimir for Mimir, Loki or Tempo, or the presets for Serf and Alertmanager',
  },
  version: { kind: bool, isCommand: true, help: 'Print the version and exit' },
  help: { kind: bool, isCommand: true, help: 'Print this help and exit' },
  'data-dir': {
    kind: text,
    option: 'dataDir',
    defaultText: 'nothing is persisted',
    help: 'Directory for state that survives a restart: the incarnation, the store and ring tokens; created if missing, and must not be shared between members',
  },
  'log.format': {
    kind: oneOf('logfmt', 'json', 'pretty'),
    yaml: 'server.log_format',
    help: 'Format of the log on stderr, with one event per line',
  },
  'log.level': {
    kind: oneOf('debug', 'info', 'warn', 'error'),
    default: 'info',
    yaml: 'server.log_level',
    help: 'Minimum severity to log',
  },
})

const configuration = flagGroup('Configuration', {
  'config.file': {
    kind: text,
    yaml: false,
    defaultText: 'none',
    help: 'YAML configuration file, structured like those of Mimir and Loki; flags and environment variables take precedence',
    check: fileProblem,
  },
  'config.expand-env': {
    kind: bool,
    yaml: false,
    help: `Expand \${NAME} and \${NAME:default} in the file from environment variables; a Mimir, Loki or Tempo file follows that program's rules`,
  },
  'config.check': {
    kind: bool,
    isCommand: true,
    help: 'Validate the configuration, print the effective settings, and exit',
  },
})

const server = flagGroup('HTTP server', {
  'server.http-listen-address': {
    kind: text,
    default: '127.0.0.1',
    help: 'IP address or host name to serve HTTP on; empty for all interfaces',
    check: (value) =>
      value !== '' && !HOST_NAME.test(value) && isIP(value) === 0
        ? `must be an IP address, a host name or empty, without a port, not ${JSON.stringify(value)}`
        : undefined,
  },
  'server.http-listen-port': { kind: port, default: 8080, help: 'Port to serve HTTP on; 0 picks a free one' },
  'server.api-token-file': {
    kind: text,
    isGuard: true,
    help: 'File containing the token of the HTTP API; without one, each start generates a token in a private file',
    check: fileProblem,
  },
  'server.allowed-hosts': {
    kind: list,
    help: 'Restrict the Host header to these names, localhost and IP addresses; repeatable',
    check: (hosts) => {
      const wrong = hosts.find((host) => !/^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$/.test(host))
      const problem = 'must be host names without scheme and port, not'
      return wrong === undefined ? undefined : `${problem} ${JSON.stringify(wrong)}`
    },
  },
  'server.metrics-of': {
    kind: oneOf('none', 'mimir', 'loki', 'tempo'),
    default: 'none',
    help: "Also export metrics under this program's metric names, so that its dashboards and alerts include this member",
  },
  'server.ready-requires-join': { kind: bool, help: 'Make /ready return 503 until this member has joined another one' },
})

/** The ring flags: Mimir's `-ingester.ring.` flags with its defaults, plus the key of the ring. */
const ring = flagGroup('Hash ring', {
  'ring.key': {
    kind: text,
    defaultText: 'none',
    help: 'Key of a ring to join as an ingester does, such as collectors/ring; not needed to read a ring',
  },
  'ring.instance-id': {
    kind: text,
    defaultText: '-memberlist.nodename, or the host name, with the bound port if it comes from a range',
    help: 'ID of this member in the ring',
  },
  'ring.instance-addr': {
    kind: text,
    defaultText: 'the advertised address',
    help: 'IP address or host name of this instance in the ring',
    check: hostProblem,
  },
  'ring.instance-port': {
    kind: port,
    defaultText: 'the advertised port',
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
    help: "Number of tokens; an instance's share of the keys is proportional to it",
  },
  'ring.tokens-file-path': {
    kind: text,
    defaultText: 'one in -data-dir, if that is set',
    help: 'File that persists the tokens across restarts',
  },
  'ring.token-generation-strategy': {
    kind: oneOf('random', 'spread-minimizing'),
    help: 'How tokens are generated; spread-minimizing derives them from the zone and the numeric suffix of the instance ID',
  },
  'ring.spread-minimizing-zones': {
    kind: list,
    help: 'All zones of the ring, at most eight, for spread-minimizing tokens',
  },
  'ring.spread-minimizing-join-ring-in-order': {
    kind: bool,
    help: 'With spread-minimizing tokens, wait up to five minutes for the instance with the previous number to join',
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
    help: 'An instance whose last heartbeat is older than this is unhealthy and receives no keys',
    check: zeroProblem,
  },
  'ring.replication-factor': { kind: integer(1, 65_536), default: 3, help: 'Replicas of each key' },
  'ring.zone-awareness-enabled': {
    kind: bool,
    help: 'Put the replicas of a key into different zones; required with a zone and replicas',
  },
  'ring.excluded-zones': { kind: list, help: 'Ignore the instances in these zones' },
  'ring.join-after': { kind: duration, help: 'How long to stay PENDING before taking tokens' },
  'ring.observe-period': { kind: duration, help: 'How long to stay JOINING to check for token conflicts' },
  'ring.min-ready-duration': {
    kind: duration,
    default: (profile) => (profile === 'mimir' ? 15_000 : 0),
    help: 'How long the instance must be healthy before /ready returns 200',
  },
  'ring.readiness-check-ring-health': {
    kind: bool,
    help: 'Also require all other instances to be healthy before /ready returns 200',
  },
  'ring.final-sleep': { kind: duration, help: 'How long to stay LEAVING before exiting' },
  'ring.unregister-on-shutdown': {
    kind: bool,
    default: true,
    help: 'Remove the instance from the ring on shutdown; otherwise it stays LEAVING until a restart reclaims it',
  },
  'ring.auto-forget-unhealthy-periods': {
    kind: integer(0, 1_000_000),
    default: (profile) => (profile === 'mimir' ? 0 : 10),
    help: 'Remove instances without a heartbeat for this many heartbeat timeouts; 0: never. Those of other programs are removed only if this is set',
  },
  'ring.store': {
    kind: oneOf('memberlist', 'consul', 'etcd', 'multi'),
    yaml: 'ring.kvstore.store',
    help: 'Backend that stores the rings; by default, the kvstore blocks of a Mimir or Loki configuration file select it',
  },
  'ring.instance-interface-names': { kind: list, help: 'Has no effect: see -ring.instance-addr', isIgnored: true },
})

/** All flags, in the order of the help. */
export const flags = { ...general, ...configuration, ...memberlistFlags, ...ring, ...kvstoreFlags, ...server }

/** The values of all flags. */
export type Values = FlagValues<typeof flags>

/** Whether the value of a flag comes from the configuration file. */
export const isFromFile = (
  { values, given }: { readonly values: Values; readonly given: Given },
  name: keyof Values,
): boolean => given.get(name)?.startsWith(`${values['config.file']}:`) ?? false
