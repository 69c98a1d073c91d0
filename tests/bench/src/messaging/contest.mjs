// Measures messages and requests between two processes, alternating between hearsay and third-party brokers.

import { median, medianInterval } from '../statistics.mjs'
import { startProcess } from './build.mjs'
import { startServer } from './servers.mjs'

/** Duration of one round of messages, including warm-up rounds. */
const ROUND_MS = 500
const FIRST_COUNT = 1000
const REQUESTS = 3000

const oneWay = '100-byte messages, one way'
/** The baseline, which shows the cost of Node.js itself. */
const plain = 'plain TCP of Node'
const roundTrip = 'request and answer of 100 bytes'

/** Measures messages per second, compared with NATS, Redis and plain TCP. */
export const messages = ({ rounds, quick }) =>
  withPairs(
    { hearsay: undefined, plain: undefined, nats: 'nats-server', 'redis-publish': 'redis-server' },
    async (pairs) => {
      const counts = {}
      for (const [system, pair] of Object.entries(pairs)) {
        let rate = 0
        let count = FIRST_COUNT
        // Warms up, and calibrates the message count to fill one round.
        for (let spentMs = 0; spentMs < (quick ? 1 : 3) * ROUND_MS; count = Math.ceil((rate * ROUND_MS) / 1000)) {
          rate = await sendAll(pair, count)
          spentMs += (1000 * count) / rate
        }
        counts[system] = count
      }
      const found = await takeTurns(pairs, rounds, (pair, system) => sendAll(pair, counts[system]))
      return [
        compare({ what: oneWay, other: 'NATS', unit: '/s' }, found.hearsay, found.nats),
        compare({ what: oneWay, other: 'Redis, publish', unit: '/s' }, found.hearsay, found['redis-publish']),
        compare({ what: oneWay, other: plain, unit: '/s' }, found.hearsay, found.plain),
      ]
    },
  )

/**
 * Measures the median and p99 latency of sequential requests, compared with NATS, plain TCP and the faster of two Redis
 * patterns.
 */
export const requests = ({ rounds, quick }) =>
  withPairs(
    {
      hearsay: undefined,
      plain: undefined,
      nats: 'nats-server',
      'redis-publish': 'redis-server',
      'redis-lists': 'redis-server',
    },
    async (pairs) => {
      const ask = async ({ a }) => (await a.ask(`request ${quick ? REQUESTS / 10 : REQUESTS}`)).split(' ').map(Number)
      for (const { b } of Object.values(pairs)) await b.ask('answer')
      // The first round is for warming up.
      await takeTurns(pairs, quick ? 1 : 3, ask)
      const found = await takeTurns(pairs, rounds, ask)
      const [lists, publish] = ['redis-lists', 'redis-publish'].map((way) =>
        median(found[way].map(([middle]) => middle)),
      )
      const redis =
        lists < publish ? ['Redis, lists', found['redis-lists']] : ['Redis, publish', found['redis-publish']]
      const rows = []
      for (const [other, theirs] of [redis, ['NATS', found.nats], [plain, found.plain]])
        for (const [at, which] of ['median', '99 of 100'].entries()) {
          const column = (all) => all.map((each) => each[at])
          rows.push(
            compare({ what: `${roundTrip}, ${which}`, other, unit: 'ns' }, column(found.hearsay), column(theirs)),
          )
        }
      return rows
    },
  )

/** Returns messages per second, timed on the shared monotonic clock from the first send to the last receipt. */
async function sendAll({ a, b }, count) {
  await b.ask(`receive ${count}`)
  const startedAt = await a.ask(`send ${count}`)
  const endedAt = await b.ask('received')
  return (count * 1e9) / Number(BigInt(endedAt) - BigInt(startedAt))
}

/** Interleaves the rounds of all systems, so that a temporary slowdown of the machine affects all of them. */
export async function takeTurns(all, rounds, measure) {
  const found = Object.fromEntries(Object.keys(all).map((name) => [name, []]))
  for (let round = 0; round < rounds; round++)
    for (const [name, each] of Object.entries(all)) found[name].push(await measure(each, name))
  return found
}

/** A row: medians of both sides, and the ratio of ours to theirs with an interval. */
export function compare(row, ours, theirs) {
  const ratios = ours.map((value, round) => value / theirs[round])
  return { ...row, ours: median(ours), theirs: median(theirs), ratio: median(ratios), interval: medianInterval(ratios) }
}

/**
 * Starts the servers and two connected processes `a` and `b` per system, calls `use`, and then stops them all. A
 * system whose name ends in `-tls` gets a server of its own, with TLS.
 */
export async function withPairs(systems, use, start = () => startProcess('messenger')) {
  const servers = {}
  const children = []
  try {
    const pairs = {}
    for (const [system, program] of Object.entries(systems)) {
      const tls = system.endsWith('-tls')
      const name = tls ? system : program
      if (program) servers[name] ??= await startServer(program, { tls })
      const [a, b] = ['a', 'b'].map((role) => start(system, role, servers[name]?.clientEnv))
      children.push(a, b)
      const address = await b.ask(`connect ${system} ${servers[name]?.address ?? 'none'} b`)
      await a.ask(`connect ${system} ${address} a`)
      pairs[system] = { a, b, address }
    }
    return await use(pairs)
  } finally {
    await Promise.all(children.map((child) => child.stop()))
    for (const server of Object.values(servers)) await server.stop()
  }
}
