/**
 * A server of Socket.IO, or clients of two servers. It answers lines:
 *
 *   serve redis|hearsay ADDRESS   a server beside others; its port, and the address that the next one joins
 *   clients COUNT PORT PORT       connects COUNT clients to each server
 *   emit COUNT [singly]           the server sends COUNT broadcasts to the clients of all servers, each in a turn of
 *                                 the event loop of its own if they go singly; how long it took, in nanoseconds
 *   counted                       messages that all clients have received
 *   cpu                           processor time of this process so far, in microseconds
 */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createNode } from '@hearsay/node'
import { createAdapter } from '@hearsay/socket.io-adapter'
import { createAdapter as createRedisAdapter } from '@socket.io/redis-adapter'
import { Redis } from 'ioredis'
import { Server } from 'socket.io'
import { WebSocket } from 'ws'
import { answerLines } from '../../processes/lines.ts'

const host = '127.0.0.1'
const text = 'm'.repeat(100)
/**
 * Number of broadcasts between two that all clients must acknowledge. At most `OPEN_CHUNKS` of those may be
 * outstanding.
 */
const CHUNK = 250
const OPEN_CHUNKS = 4
const CONFIRM_MS = 60_000

let server: Server
let received = 0

async function serve(system: string, address: string): Promise<string> {
  const http = createServer()
  let own = address
  if (system === 'hearsay') {
    const join = address === 'none' ? [] : [address]
    const node = await createNode({ join, requireJoin: join.length > 0, bindAddress: host, bindPort: 0 })
    own = node.address
    server = new Server(http, { adapter: createAdapter(node) })
  } else {
    const redis = new Redis(`redis://${address}`)
    server = new Server(http, { adapter: createRedisAdapter(redis, redis.duplicate()) })
  }
  await new Promise<void>((resolve) => http.listen(0, host, resolve))
  return `${(http.address() as AddressInfo).port} ${own}`
}

async function clients(count: number, ports: readonly string[]): Promise<string> {
  const addresses = ports.flatMap((port) => Array.from({ length: count }, () => `ws://${host}:${port}`))
  await Promise.all(addresses.map(connect))
  return 'connected'
}

/**
 * Connects a minimal client that only counts messages, so that the servers dominate the cost. Real clients run on other
 * machines.
 */
function connect(address: string): Promise<void> {
  const socket = new WebSocket(`${address}/socket.io/?EIO=4&transport=websocket`)
  return new Promise((resolve) => {
    socket.on('message', (data: Buffer) => {
      const packet = data.toString('latin1')
      const confirmed = /^42(\d+)\["confirm"\]$/.exec(packet)
      if (packet.startsWith('42["message"')) received++
      else if (confirmed) socket.send(`43${confirmed[1]}[]`)
      else if (packet.startsWith('0')) socket.send('40')
      else if (packet.startsWith('40')) resolve()
      else if (packet === '2') socket.send('3')
    })
  })
}

async function emit(count: number, singly: boolean): Promise<string> {
  const startedAt = process.hrtime.bigint()
  const open: Promise<unknown>[] = []
  for (let sent = 0; sent < count;) {
    for (const until = Math.min(count, sent + CHUNK); sent < until; sent++) {
      server.emit('message', text)
      if (singly) await nextTurn()
    }
    if (open.push(server.timeout(CONFIRM_MS).emitWithAck('confirm')) >= OPEN_CHUNKS) await open.shift()
  }
  await Promise.all(open)
  return String(process.hrtime.bigint() - startedAt)
}

answerLines({
  serve: ([system, address]) => serve(system!, address!),
  clients: ([count, ...ports]) => clients(Number(count), ports),
  emit: ([count, way]) => emit(Number(count), way === 'singly'),
  counted: () => String(received),
  cpu: () => {
    const { user, system } = process.cpuUsage()
    return String(user + system)
  },
})
