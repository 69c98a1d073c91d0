/** Objects as JSON over HTTP/1.1: undici's pool of keep-alive connections, and the server of Node.js. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Pool } from 'undici'
import { type Connect, HOST, type Order } from './link.ts'

/** A keep-alive timeout longer than a run, so that no round pays for new connections. */
const KEEP_ALIVE_MS = 600_000
const headers = { 'content-type': 'application/json' }

function echo(request: IncomingMessage, response: ServerResponse): void {
  const chunks: Buffer[] = []
  request.on('data', (chunk: Buffer) => chunks.push(chunk))
  request.on('end', () => {
    const body = JSON.stringify(JSON.parse((chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks)).toString()))
    response.writeHead(200, { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) })
    response.end(body)
  })
}

export const connect: Connect = async (address) => {
  const server = createServer({ keepAliveTimeout: KEEP_ALIVE_MS }, echo).listen(0, HOST)
  await once(server, 'listening')
  const own = `${HOST}:${(server.address() as AddressInfo).port}`
  const pool = new Pool(`http://${address === 'none' ? own : address}`)
  return {
    address: own,
    request: async (order) => {
      const { body } = await pool.request({ path: '/echo', method: 'POST', headers, body: JSON.stringify(order) })
      return (await body.json()) as Order
    },
  }
}
