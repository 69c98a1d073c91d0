// Broadcasts of Socket.IO to the clients of two servers, with our adapter and with Redis's.

import { startProcess } from './build.mjs'
import { compare, takeTurns } from './contest.mjs'
import { startServer } from './servers.mjs'

const ROUND_MS = 1000
const FIRST_COUNT = 2000

/**
 * Measures broadcasts per second to one client on each of two servers. Also measures the CPU time of a broadcast
 * without clients, which isolates the cost of the link between the servers.
 */
export async function socketIo({ rounds, quick }) {
  const redis = await startServer('redis-server')
  const children = []
  try {
    const sides = {}
    for (const [system, address] of Object.entries({ hearsay: 'none', redis: redis.address })) {
      const [first, second, clients] = Array.from({ length: 3 }, () => startProcess('socket-io'))
      children.push(first, second, clients)
      const [port, own] = (await first.ask(`serve ${system} ${address}`)).split(' ')
      const [secondPort] = (await second.ask(`serve ${system} ${own}`)).split(' ')
      sides[system] = { first, second, clients, ports: `${port} ${secondPort}`, clientCount: 0, expected: 0 }
    }
    const measure = async (by, way = '') => {
      const counts = {}
      for (const [system, side] of Object.entries(sides)) {
        await emit(side, FIRST_COUNT, way)
        const { rate } = await emit(side, FIRST_COUNT, way)
        counts[system] = Math.ceil((rate * ROUND_MS) / (quick ? 10_000 : 1000))
      }
      return takeTurns(sides, rounds, async (side, system) => (await emit(side, counts[system], way))[by])
    }
    const between = await measure('costNs')
    for (const side of Object.values(sides)) {
      await side.clients.ask(`clients 1 ${side.ports}`)
      side.clientCount = 2
    }
    const inBursts = await measure('rate')
    const singly = await measure('rate', 'singly')
    const other = 'Redis adapter'
    return [
      compare(
        { what: 'broadcast of Socket.IO to clients of 2 servers', other, unit: '/s', aim: { least: 2, guard: 2 } },
        inBursts.hearsay,
        inBursts.redis,
      ),
      compare(
        { what: 'the same, one in each turn of the event loop', other, unit: '/s' },
        singly.hearsay,
        singly.redis,
      ),
      compare(
        { what: 'the same in bursts without clients: processor time of both servers', other, unit: 'ns' },
        between.hearsay,
        between.redis,
      ),
    ]
  } finally {
    for (const child of children) child.stop()
    await redis.stop()
  }
}

/** Returns the broadcasts per second, and the CPU time of both servers per broadcast. */
async function emit(side, count, way) {
  const spentUs = async () => Number(await side.first.ask('cpu')) + Number(await side.second.ask('cpu'))
  const before = await spentUs()
  const tookNs = Number(await side.first.ask(`emit ${count} ${way}`))
  const costNs = (1000 * ((await spentUs()) - before)) / count
  side.expected += side.clientCount * count
  const counted = Number(await side.clients.ask('counted'))
  if (counted !== side.expected) throw new Error(`clients got ${counted} broadcasts instead of ${side.expected}`)
  return { rate: (count * 1e9) / tookNs, costNs }
}
