// Three Socket.IO servers, each on a node of its own, with a client each. After `test/util.ts` of the tests that Socket.IO has for all
// adapters: https://github.com/socketio/socket.io-redis-adapter, copyright (c) 2016 Guillermo Rauch (@rauchg), MIT licence.
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createNode, type HearsayNode, memoryNetwork } from '@hearsay/node'
import { Server, type ServerOptions, type Socket as ServerSocket } from 'socket.io'
import { io as connect } from 'socket.io-client'
import { expect, vi } from 'vitest'
import { createAdapter } from '../src/index.ts'

const SERVER_COUNT = 3
const WAIT = { timeout: 20_000, interval: 5 }

/** Deaths, and the end of a cut, are known sooner than by default. */
const tuning = { probe: { intervalMs: 200, timeoutMs: 100 }, pushPull: { intervalMs: 1000 } }

/** Members without Socket.IO, in one cluster. */
export class Nodes {
  readonly all: HearsayNode[] = []
  readonly network = memoryNetwork()
  #count = 0

  async add(): Promise<HearsayNode> {
    const join = this.all.slice(0, 1).map(({ address }) => address)
    const node = await createNode({
      name: `server-${++this.#count}`,
      transport: this.network,
      join,
      tuning,
      logger: false,
    })
    this.all.push(node)
    return node
  }

  /** Ends it without a goodbye. */
  async kill(node: HearsayNode): Promise<void> {
    this.all.splice(this.all.indexOf(node), 1)
    await node.close()
  }

  async close(): Promise<void> {
    await Promise.all(this.all.map((node) => node.close()))
  }
}

/** A server and a client on each of the first three nodes. */
export async function startServers(nodes: Nodes) {
  while (nodes.all.length < SERVER_COUNT) await nodes.add()
  const started = await Promise.all(nodes.all.slice(0, SERVER_COUNT).map((node) => startServer(node)))
  const servers = started.map(({ server }) => server)
  await settled(servers)
  return {
    servers,
    serverSockets: started.map(({ serverSocket }) => serverSocket),
    clientSockets: started.map(({ clientSocket }) => clientSocket),
    /** Ends when all nodes know it, so that the servers of the next test are not taken for these. */
    async close() {
      await Promise.all(started.map((each) => each.close()))
      for (const node of nodes.all)
        await vi.waitFor(() => expect(node.published('socket.io/default').size).toBe(0), WAIT)
    },
  }
}

export async function startServer(node: HearsayNode, options = {}, serverOptions: Partial<ServerOptions> = {}) {
  const httpServer = createServer()
  const adapter = createAdapter(node, { logger: false, ...options })
  const server = new Server(httpServer, { ...serverOptions, adapter })
  const serverSocket = new Promise<ServerSocket>((resolve) => server.once('connection', resolve))
  await new Promise<void>((resolve) => httpServer.listen(0, '127.0.0.1', resolve))
  const url = `http://127.0.0.1:${(httpServer.address() as AddressInfo).port}`
  const clientSocket = connect(url, { forceNew: true })
  return {
    server,
    url,
    clientSocket,
    serverSocket: await serverSocket,
    async close() {
      clientSocket.disconnect()
      await server.close()
    },
  }
}

/** Waits until each server counts all of them. */
export async function settled(servers: readonly Server[], count = servers.length): Promise<void> {
  for (const server of servers)
    await vi.waitFor(async () => expect(await server.of('/').adapter.serverCount()).toBe(count), WAIT)
}

type Done = (error?: unknown) => void

/** A test that ends when it calls back. What its listeners throw fails it as well, since vitest reports uncaught errors. */
export const calledBack = (test: (done: Done) => void) => () =>
  new Promise<void>((resolve, reject) => test((error) => (error ? reject(error) : resolve())))

export const times = (count: number, done: Done) => {
  let calls = 0
  return () => {
    calls++
    if (calls === count) done()
    else if (calls > count) throw new Error(`too many calls: ${calls} instead of ${count}`)
  }
}

export const shouldNotHappen = (done: Done) => () => done(new Error('should not happen'))

/** The arguments of the next event. */
export const once = (
  emitter: { once(event: string, listener: (...args: unknown[]) => void): unknown },
  event: string,
) => new Promise<unknown[]>((resolve) => emitter.once(event, (...args) => resolve(args)))
