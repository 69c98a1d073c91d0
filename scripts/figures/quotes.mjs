// The source of every figure that the tables of the README and of docs/performance.md quote.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../lock.mjs'
import { readCell } from './tables.mjs'

/** @type {(page: string, section?: string) => (column: string, ...row: string[]) => string} */
function source(page, section) {
  const text = readFileSync(join(root, 'tests', 'measurements', `${page}.md`), 'utf8')
  return (column, ...row) => readCell(text, { section, row, column })
}

const DEFAULT_PROFILE = 'hearsay, default profile'
const YJS = 'Yjs 13.6.33'
const ENCRYPTED_WRITE = 'register with encryptionKeys: CPU of a write and its remote merge'
const PUBLISH = 'CPU to publish one object at a time to 3 subscribers'

/** The text of a peer's figure, by the name in the column "beside". `%` stands for the figure. */
const peerTexts = {
  [YJS]: 'Yjs %',
  [`${YJS}, unencrypted`]: 'unencrypted Yjs %',
  Map: '`Map` %',
  'Moleculer, no TLS': 'unencrypted Moleculer %',
  'Moleculer, TCP': 'Moleculer %',
  'NATS, TLS': 'NATS with TLS %',
  'sorting their tokens': '% to sort its tokens',
  'the same without': '% without',
  'the same at rest': '% when idle',
}

/** @type {(page: string) => (what: string, ...peers: string[]) => string[]} */
const besidePeers =
  (page) =>
  (what, ...peers) => {
    const cell = source(page)
    const theirs = peers.map((peer) => (peerTexts[peer] ?? `${peer} %`).replace('%', cell('theirs', what, peer)))
    return [cell('hearsay', what, ...peers.slice(0, 1)), theirs.join(', ')]
  }

/** The quoted cluster sizes, each with its section of the page. */
const SIZES = [
  ['Cost per member', '30'],
  ['Cost per member', '100'],
  ['Cost per member', '300'],
  ['Without a topic', '1,000'],
]

/** @type {(column: string, phase: string) => string[]} */
const bySize = (column, phase) =>
  SIZES.map(([section, size]) => source('sizing', section)(column, `${size} members, ${phase}`))

const cost = besidePeers('cost')
const messages = besidePeers('messaging-speed')

/** @type {(section: string) => (what: string, prefix?: string) => string[]} */
const besideDskit =
  (section) =>
  (what, prefix = '') => {
    const cell = source('propagation', section)
    return [cell('hearsay, encrypted', what), prefix + cell('dskit', what)]
  }
const registrations = besideDskit('Registrations')
const heartbeats = besideDskit('Heartbeats')
const propagation = source('propagation')
const speed = source('speed')

/** @param {string} what */
const besideBareNode = (what) => ['hearsay', 'theirs', 'ratio'].map((column) => source('start')(column, what))

/** @param {string[]} row */
const besideGo = (...row) => [speed('hearsay', ...row), speed('Go', ...row)]

/** @param {(policy: string) => string} figureOf */
const secondsByPolicy = (figureOf) => ['faithful', 'improved'].map((policy) => `${figureOf(policy)} s`)

const zoneDeaths = source('experiments/broken-zones', 'False deaths')
const falsePositives = source('experiments/false-positives', 'False positives with the default settings')

/** @param {string} variant */
function recovery(variant) {
  const seconds = source('experiments/partition-recovery')('all, mean (s)', '50/50', '600 s', variant)
  return seconds === '–' ? 'never' : `${seconds} s`
}

/**
 * The cells between a row's title and its link, by file and title. Omitted cells are empty.
 *
 * @type {Record<string, Record<string, string[]>>}
 */
export const quotes = {
  'README.md': {
    'A ring change reaches the last of 24 processes, encrypted, median': registrations(
      'median to the last member',
      'dskit ',
    ),
    'False deaths when a link between zones fails (simulated)': [
      zoneDeaths('hearsay', '30/30/1'),
      `memberlist ${zoneDeaths('memberlist', '30/30/1')}`,
    ],
    'Throughput of one-way messages, 120-byte objects': messages('objects, one way, with encryptionKeys', 'NATS, TLS'),
    'Memory per process': registrations('RSS per process', 'dskit '),
    'CPU time to write a value and merge it on another member': cost(ENCRYPTED_WRITE, `${YJS}, unencrypted`),
    'CPU time of a single publish to 3 subscribers': messages(`${PUBLISH}, with encryptionKeys`, 'NATS, TLS'),
  },
  'docs/performance.md': {
    'Registration, median': registrations('median to the last member'),
    'Registration, p99': registrations('p99 to the last member'),
    'Registration, p99 in the worst run': registrations('p99 in the worst run'),
    'Heartbeat of an instance with 512 tokens, p99': heartbeats('p99 to the last member'),
    'Total CPU time for 96 registrations': registrations('CPU during the workload'),
    'Total CPU time, including startup': registrations('CPU including start-up'),
    'Bytes sent': registrations('bytes sent'),
    'Memory (RSS) per process': registrations('RSS per process'),
    'p99 with 60 members in one process and a write every 30 ms': [propagation('60 members', 'p99 to the last member')],
    'p99 with 100 members, which saturate the process': [propagation('100 members', 'p99 to the last member')],
    'Store writes that reach 3 members within 100 ms': [
      propagation(DEFAULT_PROFILE, 'changes of the store, at all 3 members within 100 ms'),
    ],

    'CPU time of a register write and its remote merge': cost('register: CPU of a write and its remote merge', YJS),
    'CPU time of that write with `encryptionKeys`': cost(ENCRYPTED_WRITE, `${YJS}, unencrypted`),
    'Memory per register': cost('register: memory per key', YJS, 'Map'),
    'Memory per map with one entry': cost('map with one entry: memory per key', YJS),
    'CPU time of a join with 100,000 registers': cost('register: CPU of a join with 100,000 keys', YJS),
    'Writes that reach 50 members in three processes within 500 ms': cost(
      'writes that all 50 members have within 500 ms',
    ),
    'Longest event-loop turn when joining a ring of 3,000 instances': cost(
      'longest event-loop turn when joining 3,000 instances',
      'sorting their tokens',
    ),
    '10,000 replica lookups in that ring': cost('10,000 lookups, 3,000 instances × 512 tokens', 'dskit'),
    'Memory of that ring': cost('memory of 3,000 instances × 512 tokens', 'dskit'),

    'Time for gossip to reach the last member, mean': secondsByPolicy((policy) =>
      source('experiments/gossip-spread')(`${policy} last`, '1000', '0 %'),
    ),
    'Convergence after all members join at once': secondsByPolicy((policy) =>
      source('experiments/mass-join')('complete', '1000', '0.5 s', policy),
    ),
    'Recovery of 100 members from a ten-minute partition': [
      `${recovery('faithful')}; with Serf's reconnect ${recovery('faithful, Serf reconnect')}`,
      recovery('improved'),
    ],
    'Time until a crashed member is first probed, p99': secondsByPolicy((policy) =>
      source('experiments/crash-detection')(`${policy} p99`, '1000'),
    ),
    'Healthy members declared dead while 16 of 128 stall repeatedly, in 48 runs': [
      falsePositives('FP', 'faithful'),
      falsePositives('FP', 'improved'),
    ],
    'Time to accept a crashed member at a new address, 100 members': secondsByPolicy((policy) =>
      source('experiments/address-change')('all know: median (s)', '100', policy, policy, 'crashes', '1.00'),
    ),

    'One-way messages between two processes, 120-byte objects': messages('objects, one way', 'NATS'),
    'One-way messages with `encryptionKeys`': messages('objects, one way, with encryptionKeys', 'NATS, TLS'),
    'Requests with the same objects, 64 in flight': messages(
      'requests with objects, 64 in flight',
      'Moleculer, TCP',
      'NATS',
    ),
    'Requests with `encryptionKeys`, 64 in flight': messages(
      'requests with objects, 64 in flight, with encryptionKeys',
      'NATS, TLS',
      'Moleculer, no TLS',
    ),
    'Topic deliveries, 1 subscribing process': messages(
      'deliveries of objects by topic, 1 subscribing process',
      'NATS',
    ),
    'Topic deliveries, 4 subscribing processes': messages(
      'deliveries of objects by topic, 4 subscribing processes',
      'NATS',
    ),
    'Round trip, median': messages('round trip of an object, median', 'Moleculer, TCP', 'NATS'),
    'Round trip, p99': messages('round trip of an object, 99 of 100', 'Moleculer, TCP', 'NATS'),
    'Round trip with `encryptionKeys`, median': messages(
      'round trip of an object with encryptionKeys, median',
      'the same without',
    ),
    'CPU of all processes for one publish to 3 subscribers': messages(PUBLISH, 'NATS'),
    'The same with `encryptionKeys`': messages(`${PUBLISH}, with encryptionKeys`, 'NATS, TLS'),
    'Socket.IO broadcasts to clients of two servers': messages(
      'broadcast of Socket.IO to clients of 2 servers',
      'Redis adapter',
    ),
    'Probe latency during a message flood, p99': messages(
      'answer to a ping under a flood of objects, 99 of 100',
      'the same at rest',
    ),

    'CPU per member in a cluster of 100': [
      source('many-members')('measured', 'CPU per member').replace(' of one core', ''),
    ],
    'Memory per known member': besideGo('memory', 'memory of a member, 10,000 to 50,000'),
    'Handling a 1.4 kB packet, at 3,000 per second': besideGo(
      'whole-nodes',
      'packet of 1.4 kB by a whole node, at 3,000 a second',
    ),
    'Replica lookup for 1,000 keys, 99 instances': besideGo('key-lookups', '1000 keys, 99 instances in 3 zones'),

    'Import `@hearsay/node` and join a member': besideBareNode('import and join'),
    'The same with a compile cache': besideBareNode('import and join, with a compile cache'),
    '`hearsay kv get`': besideBareNode('hearsay kv get'),

    'Sent in 15 idle seconds, kB': bySize('sent, kB', 'idle'),
    'Sent in the 30 s of a cold start, kB': bySize('sent, kB', 'cold start'),
    'Sent in 15 s that replace three members, kB': bySize('sent, kB', 'deploy'),
    'Sent in the 30 s after ten members crash, kB': bySize('sent, kB', 'crash'),
    'Time until all have declared the ten dead, ms': bySize('agreed after, ms', 'crash'),
    'Open connections': bySize('open connections', 'idle'),
    'Heap and buffers, MB': bySize('memory, MB', 'idle'),
  },
}
