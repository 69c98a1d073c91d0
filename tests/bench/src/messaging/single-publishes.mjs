// Processor time of all processes, the broker included, to publish one object at a time to three subscribers.

import { readdirSync, readFileSync } from 'node:fs'
import { median } from '../statistics.mjs'
import { compare, takeTurns } from './contest.mjs'
import { startServer } from './servers.mjs'
import { startGroup } from './topics.mjs'

const SUBSCRIBERS = 3
const MESSAGES_PER_ROUND = 400
/** Enough for V8 to optimize the code, as it has in a service that has run for a minute. */
const WARM_UP_TURNS = 20
const MESSAGES_PER_WARM_UP_TURN = 1000

const what = `CPU to publish one object at a time to ${SUBSCRIBERS} subscribers`

/** With `ours` NATS does not run, and the time is split by role. */
export async function singlePublishes({ rounds, quick, ours, profile }) {
  const started = []
  const start = async (system, serverOptions) => {
    const server = serverOptions && (await startServer('nats-server', serverOptions))
    if (server) started.push(server)
    return { server, children: await startGroup(system, SUBSCRIBERS, { server, profile, started }) }
  }
  try {
    const groups = { plain: await start('hearsay-topics'), encrypted: await start('encrypted-topics') }
    if (!ours) {
      groups.bare = await start('bare-topics')
      groups.bareEncrypted = await start('bare-encrypted-topics')
      groups.nats = await start('nats-topics', {})
      groups.tls = await start('nats-topics', { tls: true })
    }
    // The systems take turns, because V8 discards optimized code in a process that is idle for some seconds.
    const warmUp = (group) => publish(group, `publish-in-turn ${MESSAGES_PER_WARM_UP_TURN}`)
    await takeTurns(groups, quick ? 0 : WARM_UP_TURNS, warmUp)
    const round = (group) => publish(group, `publish-each-ms ${quick ? 20 : MESSAGES_PER_ROUND}`)
    await takeTurns(groups, quick ? 1 : 3, round)
    const found = await takeTurns(groups, rounds, round)
    return ours ? ownRows(found) : comparedRows(found)
  } finally {
    await Promise.all(started.map((each) => each.stop()))
  }
}

function comparedRows(found) {
  const row = (fields, ours, theirs) => compare({ ...fields, unit: 'ns' }, ours.map(sum), theirs.map(sum))
  const encrypted = `${what}, with encryptionKeys`
  return [
    row({ what, other: 'NATS', aim: { most: 1, guard: 2 } }, found.plain, found.nats),
    row({ what: encrypted, other: 'NATS, TLS', aim: { most: 1, guard: 2.5 } }, found.encrypted, found.tls),
    row({ what: encrypted, other: 'NATS, no TLS', aim: { most: 1.9 } }, found.encrypted, found.nats),
    row({ what, other: 'bare sockets' }, found.plain, found.bare),
    row({ what: encrypted, other: 'bare sockets, encrypted' }, found.encrypted, found.bareEncrypted),
  ]
}

const ownRows = (found) =>
  Object.entries(found).flatMap(([system, rounds]) => [
    { what: `${what}, ${system}`, unit: 'ns', ours: median(rounds.map(sum)) },
    { what: `${what}, ${system}: the publisher`, unit: 'ns', ours: median(rounds.map(([publisher]) => publisher)) },
    { what: `${what}, ${system}: a subscriber`, unit: 'ns', ours: median(rounds.map(([, subscriber]) => subscriber)) },
  ])

/** Runs a command of the publisher, and returns the time of each process per message, the publisher's first. */
async function publish({ server, children }, command) {
  const [publisher, ...subscribers] = children
  const cpu = () => [...children, ...(server ? [server] : [])].map(({ pid }) => cpuOf(pid))
  const before = cpu()
  const [count, total] = (await publisher.ask(command)).split(' ')
  await Promise.all(subscribers.map((child) => child.ask(`poll-received ${total}`)))
  return cpu().map((ns, at) => (ns - before[at]) / count)
}

/** Nanoseconds that the threads of a process have run. `/proc/PID/stat` counts only hundredths of a second. */
const cpuOf = (pid) =>
  sum(
    readdirSync(`/proc/${pid}/task`).map((id) =>
      Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`), 10),
    ),
  )

const sum = (values) => values.reduce((total, value) => total + value, 0)
