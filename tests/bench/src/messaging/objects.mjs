// Objects between two processes: one-way messages, requests and round trips, beside NATS, Moleculer and HTTP.

import { median } from '../statistics.mjs'
import { startProcess } from './build.mjs'
import { compare, takeTurns, withPairs } from './contest.mjs'

const ROUND_MS = 200
const WARM_UP_ROUNDS = 3
/** Duration of a probe measurement, enough for about 300 pings. */
const PROBED_MS = 750
const FLOOD_MS = 100
const IN_FLIGHT = 64
/**
 * Sequential requests that each system answers before round trips are measured. V8 optimizes a function after a number
 * of calls, so a warm-up of fixed duration leaves a slow or busy machine still compiling.
 */
const WARM_UP_ROUND_TRIPS = 30_000
const WARM_UP_TURN = 1000

const peerNames = { nats: 'NATS', moleculer: 'Moleculer, TCP', undici: 'undici, keep-alive' }
/** The peers of the rows with `encryptionKeys`. */
const encryptedPeerNames = {
  'nats-tls': 'NATS, TLS',
  nats: 'NATS, no TLS',
  moleculer: 'Moleculer, no TLS',
  hearsay: 'the same without',
}

const requestSystems = ['hearsay', 'encrypted', 'nats-tls', ...Object.keys(peerNames)]

/** The workloads. Each resolves with its figures and with `count`, the number of operations in one round. */
const workloads = {
  async messages({ a, b }, ms) {
    const [startedAt, count, total] = (await a.ask(`send ${ms}`)).split(' ')
    const endedAt = await b.ask(`received ${total}`)
    return { count: Number(count), rate: (count * 1e9) / Number(BigInt(endedAt) - BigInt(startedAt)) }
  },
  async requests({ a }, ms) {
    const [count, ns] = numbersOf(await a.ask(`pipeline ${ms} ${IN_FLIGHT}`))
    return { count, rate: (count * 1e9) / ns }
  },
  async roundTrips({ a }, ms) {
    const [count, middle, p99] = numbersOf(await a.ask(`request ${ms}`))
    return { count, middle, p99 }
  },
}

const numbersOf = (line) => line.split(' ').map(Number)

/** The parts of this measurement, which `--only` can name. */
const parts = {
  'object-messages': messageRows,
  'object-requests': requestRows,
  'object-round-trips': roundTripRows,
  'object-probes': probeRows,
}
export const objectParts = Object.keys(parts)

/**
 * The rows of all parts, or of those in `only`. With `ours` no other system runs, and rows of processor time are added.
 */
export function objects({ rounds, quick, ours, only, profile }) {
  const brokers = { nats: 'nats-server', 'nats-tls': 'nats-server' }
  const peers = ours ? {} : { ...brokers, moleculer: undefined, undici: undefined, tcp: undefined }
  const start = (system, name, env) =>
    startProcess('objects', { profile: profile && `${profile}/${system}-${name}`, env })
  const isWanted = (part) => !only || only.includes('objects') || only.includes(part)
  const use = async (pairs) => {
    const run = { pairs, rounds, quick, ours }
    const rows = []
    for (const part of objectParts.filter(isWanted)) rows.push(...(await parts[part](run)))
    return rows
  }
  return withPairs({ hearsay: undefined, encrypted: undefined, ...peers }, use, start)
}

async function messageRows(run) {
  const what = 'objects, one way'
  const found = await measure(run, workloads.messages, ['hearsay', 'encrypted', 'nats', 'nats-tls'])
  return [
    ...besidePeers({ what, unit: '/s' }, found, 'rate', { least: 1.6 }),
    ...encryptedRows({ what: `${what}, with encryptionKeys`, unit: '/s' }, found, 'rate'),
    ...cpuRows(run, what, found.hearsay),
  ]
}

async function requestRows(run) {
  const what = `requests with objects, ${IN_FLIGHT} in flight`
  const found = await measure(run, workloads.requests, requestSystems)
  return [
    ...besidePeers({ what, unit: '/s' }, found, 'rate', { least: 2.2 }),
    ...encryptedRows({ what: `${what}, with encryptionKeys`, unit: '/s' }, found, 'rate'),
    ...cpuRows(run, what, found.hearsay),
  ]
}

async function roundTripRows(run) {
  const what = 'round trip of an object'
  const encrypted = `${what} with encryptionKeys`
  const baseline = { what: `${what}, median`, other: 'plain TCP of Node', unit: 'ns' }
  // The systems take turns, because V8 discards optimized code in a process that is idle for some seconds.
  for (let count = 0; !run.quick && count < WARM_UP_ROUND_TRIPS; count += WARM_UP_TURN)
    await takeTurns(run.pairs, 1, async (pair) => {
      for (let done = 0; done < WARM_UP_TURN;) done += (await workloads.roundTrips(pair, ROUND_MS / 10)).count
    })
  const found = await measure(run, workloads.roundTrips, [...requestSystems, 'tcp'])
  return [
    ...besidePeers({ what: `${what}, median`, unit: 'ns' }, found, 'middle', { most: 1.3 }),
    ...(found.tcp ? [compare(baseline, column(found.hearsay, 'middle'), column(found.tcp, 'middle'))] : []),
    ...besidePeers({ what: `${what}, 99 of 100`, unit: 'ns' }, found, 'p99'),
    ...encryptedRows({ what: `${encrypted}, median`, unit: 'ns' }, found, 'middle'),
    ...cpuRows(run, what, found.hearsay),
    ...cpuRows(run, encrypted, found.encrypted),
  ]
}

async function probeRows({ pairs, rounds, quick }) {
  const { a, address } = pairs.hearsay
  const prober = startProcess('prober')
  try {
    const idle = async () => numbersOf(await prober.ask(`ping ${address} b ${quick ? PROBED_MS / 5 : PROBED_MS}`))[1]
    const flooded = async () => {
      let isOver = false
      const pinged = idle().finally(() => (isOver = true))
      while (!isOver) await a.ask(`send ${FLOOD_MS}`)
      return pinged
    }
    await flooded()
    const found = await takeTurns({ flooded, idle }, rounds, (probe) => probe())
    const what = 'answer to a ping under a flood of objects, 99 of 100'
    return [compare({ what, other: 'the same at rest', unit: 'ns' }, found.flooded, found.idle)]
  } finally {
    prober.stop()
  }
}

/** The rounds of those `systems` that are running, by system. `cpuOfA` and `cpuOfB` are for one operation. */
async function measure({ pairs, rounds, quick }, workload, systems) {
  const running = Object.fromEntries(Object.entries(pairs).filter(([system]) => systems.includes(system)))
  const cpuOf = async ({ a, b }) => [Number(await a.ask('cpu')), Number(await b.ask('cpu'))]
  const round = async (pair) => {
    const before = await cpuOf(pair)
    const result = await workload(pair, quick ? ROUND_MS / 5 : ROUND_MS)
    const [cpuOfA, cpuOfB] = (await cpuOf(pair)).map((ns, at) => (ns - before[at]) / result.count)
    return { ...result, cpuOfA, cpuOfB }
  }
  await takeTurns(running, quick ? 1 : WARM_UP_ROUNDS, round)
  return takeTurns(running, rounds, round)
}

const column = (rounds, figure) => rounds.map((round) => round[figure])

/** A row for each peer that ran, or one row without a peer. The best peer's row has the `aim`. */
function besidePeers(row, found, figure, aim) {
  const ours = column(found.hearsay, figure)
  const rows = besideEach(peerNames, row, ours, found, figure)
  if (rows.length === 0) return [{ ...row, ours: median(ours) }]
  const bestFirst = row.unit === 'ns' ? 1 : -1
  const [best, ...others] = rows.sort((x, y) => bestFirst * (x.theirs - y.theirs))
  return [{ ...best, aim }, ...others]
}

const encryptedRows = (row, found, figure) =>
  besideEach(encryptedPeerNames, row, column(found.encrypted, figure), found, figure)

const besideEach = (names, row, ours, found, figure) =>
  Object.entries(names)
    .filter(([system]) => system in found)
    .map(([system, other]) => compare({ ...row, other }, ours, column(found[system], figure)))

function cpuRows({ ours }, what, rounds) {
  if (!ours) return []
  return [
    { what: `${what}: CPU of the sender`, unit: 'ns', ours: median(column(rounds, 'cpuOfA')) },
    { what: `${what}: CPU of the receiver`, unit: 'ns', ours: median(column(rounds, 'cpuOfB')) },
  ]
}
