// Nodes on a memory network, and Socket.IO servers on them.
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createNode, type HearsayNode, type Logger, memoryNetwork } from '@hearsay/node'
import { Server, type ServerOptions, type Socket as ServerSocket } from 'socket.io'
import { type Socket as ClientSocket, io as connect } from 'socket.io-client'
import { expect, onTestFinished, vi } from 'vitest'
import { type AdapterOptions, type ClusterNode, createAdapter } from '../src/index.ts'

const WAIT = { timeout: 20_000, interval: 5 }

/** Shortens failure detection and partition recovery. */
const tuning = { probe: { intervalMs: 200, timeoutMs: 100 }, pushPull: { intervalMs: 1000 } }

/** Members without Socket.IO, in one cluster. */
export class Nodes {
  readonly all: HearsayNode[] = []
  readonly network = memoryNetwork()
  #count = 0

  async add(logger: Logger | false = false): Promise<HearsayNode> {
    const join = this.all.slice(0, 1).map(({ address }) => address)
    const node = await createNode({
      name: `server-${++this.#count}`,
      transport: this.network,
      join,
      tuning,
      logger,
    })
    this.all.push(node)
    return node
  }

  /** Stops a node without leaving the cluster, as in a crash. */
  async kill(node: HearsayNode): Promise<void> {
    this.all.splice(this.all.indexOf(node), 1)
    await node.close()
  }

  async close(): Promise<void> {
    await Promise.all(this.all.map((node) => node.close()))
  }
}

/** Creates a cluster that is closed when the test finishes. */
export function cluster(): Nodes {
  const nodes = new Nodes()
  onTestFinished(() => nodes.close())
  return nodes
}

/** A listening server with one client. */
export interface Site {
  readonly io: Server
  readonly url: string
  readonly client: ClientSocket
  /** The server's side of `client`. */
  readonly socket: ServerSocket
  /** The codes of the adapter's warnings. */
  readonly warnings: readonly unknown[]
}

/** Starts a server with one client. Both are closed when the test finishes. */
export async function site(
  node: ClusterNode,
  options: AdapterOptions = {},
  serverOptions: Partial<ServerOptions> = {},
): Promise<Site> {
  const warnings: unknown[] = []
  const logger = { warn: (_text: string, fields?: Record<string, unknown>) => warnings.push(fields?.code) }
  const httpServer = createServer()
  const io = new Server(httpServer, { ...serverOptions, adapter: createAdapter(node, { logger, ...options }) })
  await once(httpServer.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(httpServer.address() as AddressInfo).port}`
  const client = connect(url, { forceNew: true, transports: ['websocket'], reconnectionDelay: 10 })
  onTestFinished(async () => {
    client.disconnect()
    await io.close()
  })
  await once(client, 'connect')
  return { io, url, client, socket: io.sockets.sockets.get(client.id!)!, warnings }
}

/** Creates three nodes, each with a server and a client. */
export const threeSites = async (nodes: Nodes): Promise<[Site, Site, Site]> => [
  await site(await nodes.add()),
  await site(await nodes.add()),
  await site(await nodes.add()),
]

/** Waits until every server's `serverCount()` equals `count`. */
export async function settled(servers: readonly Server[], count = servers.length): Promise<void> {
  for (const server of servers)
    await vi.waitFor(async () => expect(await server.of('/').adapter.serverCount()).toBe(count), WAIT)
}

/** The arguments of the next event. */
export const once = (
  emitter: { once(event: string, listener: (...args: unknown[]) => void): unknown },
  event: string,
) => new Promise<unknown[]>((resolve) => emitter.once(event, (...args) => resolve(args)))
