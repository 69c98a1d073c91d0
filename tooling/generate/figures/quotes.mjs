// The source of every figure that the tables of the README and of docs/performance.md quote.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../bootstrap/checkout.mjs'
import { readCell } from './tables.mjs'

/** @type {(page: string, section?: string) => (column: string, ...row: string[]) => string} */
function source(page, section) {
  const text = readFileSync(join(root, 'tests', 'measurements', `${page}.md`), 'utf8')
  return (column, ...row) => readCell(text, { section, row, column })
}

const YJS = 'Yjs 13.6.33'
const ENCRYPTED_WRITE = 'register with encryptionKeys: CPU of a write and its remote merge'
const PUBLISH = 'CPU to publish one object at a time to 3 subscribers'
const REDIS_READS = 'Redis, pipelined `GET`'
const REDIS_WRITES = 'Redis, one `WAIT 1` for many'

/** The text of a peer's figure, by the name in the column "beside". `%` stands for the figure. */
const peerTexts = {
  [`${YJS}, unencrypted`]: 'unencrypted Yjs %',
  'NATS, TLS': 'NATS with TLS %',
  [REDIS_READS]: 'Redis %',
  [REDIS_WRITES]: 'Redis with two replicas %',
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
const map = besidePeers('map-speed')

/** @type {(section: string) => (what: string, prefix?: string) => string[]} */
const besideDskit =
  (section) =>
  (what, prefix = '') => {
    const cell = source('propagation', section)
    return [cell('hearsay, encrypted', what), prefix + cell('dskit', what)]
  }
const registrations = besideDskit('Registrations')

const zoneDeaths = source('experiments/broken-zones', 'False deaths')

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
    'Reads of a replicated map, 64 in flight': map('`get`, 64 in flight', REDIS_READS),
    'Writes of a replicated map, 64 in flight': map('`set`, 64 in flight', REDIS_WRITES),
    'Requests to three Express replicas with sessions': map('Express, requests that read a session', 'connect-redis'),
  },
  'docs/performance.md': {
    'Sent in 15 idle seconds, kB': bySize('sent, kB', 'idle'),
    'Sent in the 30 s of a cold start, kB': bySize('sent, kB', 'cold start'),
    'Sent in 15 s that replace three members, kB': bySize('sent, kB', 'deploy'),
    'Sent in the 30 s after ten members crash, kB': bySize('sent, kB', 'crash'),
    'Time until all have declared the ten dead, ms': bySize('agreed after, ms', 'crash'),
    'Open connections': bySize('open connections', 'idle'),
    'Heap and buffers, MB': bySize('memory, MB', 'idle'),
  },
}
