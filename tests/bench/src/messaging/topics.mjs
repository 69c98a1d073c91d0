// Objects from one publishing process to one and to four subscribing processes, beside NATS.

import { median } from '../statistics.mjs'
import { startProcess } from './build.mjs'
import { compare, takeTurns } from './contest.mjs'
import { startServer } from './servers.mjs'

const ROUND_MS = 200
const WARM_UP_ROUNDS = 3

/** With `ours` NATS does not run, and rows of processor time are added. */
export async function topics(options) {
  const rows = []
  for (const count of [1, 4]) rows.push(...(await measure(count, options)))
  return rows
}

/**
 * Starts and connects a publisher and `count` subscribers, and returns them in that order. Each is also added to
 * `started`, so that the caller can stop them after a failure.
 */
export async function startGroup(system, count, { server, profile, started }) {
  const group = []
  let address = server?.address ?? 'none'
  for (const name of ['publisher', ...Array.from({ length: count }, (_, index) => `subscriber-${index}`)]) {
    const label = `${system}${server?.clientEnv ? '-tls' : ''}-${count}-${name}`
    const child = startProcess('objects', { profile: profile && `${profile}/${label}`, env: server?.clientEnv })
    started.push(child)
    group.push(child)
    address = await child.ask(`connect ${system} ${address} ${name}`)
  }
  return group
}

async function measure(count, { rounds, quick, ours, profile }) {
  const server = ours ? undefined : await startServer('nats-server')
  const started = []
  try {
    const groups = { hearsay: await startGroup('hearsay-topics', count, { profile, started }) }
    if (server) groups.nats = await startGroup('nats-topics', count, { server, profile, started })
    const round = (group) => publishFor(group, quick ? ROUND_MS / 5 : ROUND_MS)
    await takeTurns(groups, quick ? 1 : WARM_UP_ROUNDS, round)
    const found = await takeTurns(groups, rounds, round)
    const column = (system, figure) => found[system].map((each) => each[figure])
    const what = `deliveries of objects by topic, ${count} subscribing ${count === 1 ? 'process' : 'processes'}`
    if (server) {
      const row = { what, other: 'NATS', unit: '/s', aim: { least: count === 1 ? 1.7 : 1.3 } }
      return [compare(row, column('hearsay', 'rate'), column('nats', 'rate'))]
    }
    return [
      { what, unit: '/s', ours: median(column('hearsay', 'rate')) },
      { what: `${what}: CPU of the publisher`, unit: 'ns', ours: median(column('hearsay', 'publisherCpu')) },
      { what: `${what}: CPU of a subscriber`, unit: 'ns', ours: median(column('hearsay', 'subscriberCpu')) },
    ]
  } finally {
    await Promise.all(started.map((child) => child.stop()))
    await server?.stop()
  }
}

/**
 * One round, from the first message published to the last one decoded by the slowest subscriber. Processor times are
 * for one message.
 */
async function publishFor([publisher, ...subscribers], ms) {
  const cpu = () => Promise.all([publisher, subscribers[0]].map(async (child) => Number(await child.ask('cpu'))))
  const before = await cpu()
  const [startedAt, count, total] = (await publisher.ask(`send ${ms}`)).split(' ')
  const ends = await Promise.all(subscribers.map((child) => child.ask(`received ${total}`)))
  const ns = Math.max(...ends.map((endedAt) => Number(BigInt(endedAt) - BigInt(startedAt))))
  const [publisherCpu, subscriberCpu] = (await cpu()).map((used, at) => (used - before[at]) / count)
  return { rate: (subscribers.length * count * 1e9) / ns, publisherCpu, subscriberCpu }
}
