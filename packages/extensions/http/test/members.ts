/** Members in one process, each with a routed server on loopback. */
import { once } from 'node:events'
import type { Server } from 'node:http'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { createNode, type HearsayNode, memoryNetwork, type Ring } from '@hearsay/node'
import { vi } from 'vitest'
import { type RouteOptions, routeToOwner } from '../src/index.ts'

export interface Member {
  readonly name: string
  readonly node: HearsayNode
  readonly ring: Ring
  readonly server: Server
  readonly port: number
}

export const soon = <Result>(check: () => Result): Promise<Result> =>
  vi.waitFor(check, { timeout: 20_000, interval: 5 })

/** The ROOM of /rooms/ROOM. */
export const roomKey: RouteOptions['key'] = (_, { pathname }) =>
  pathname.startsWith('/rooms/') ? decodeURIComponent(pathname.split('/')[2]!) : undefined

export async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

export class Members implements AsyncDisposable {
  readonly all: Member[] = []
  /** The message and the fields of each warning. */
  readonly warnings: unknown[][] = []
  readonly #transport = memoryNetwork()
  readonly #serverOf: (name: string) => Server | Promise<Server>

  constructor(serverOf: (name: string) => Server | Promise<Server>) {
    this.#serverOf = serverOf
  }

  async add(
    name: string,
    { joins = true, listens = true, key = roomKey, flushTimeoutMs = 10_000 } = {},
  ): Promise<Member> {
    const warn = (...line: unknown[]): void => void this.warnings.push(line)
    const logger = { debug() {}, info() {}, warn, error: warn }
    const join = this.all.slice(0, 1).map(({ node }) => node.address)
    const node = await createNode({ name, transport: this.#transport, join, logger, flushTimeoutMs })
    const ring = node.ring('rooms')
    const server = await this.#serverOf(name)
    routeToOwner(server, { node, ring, key })
    if (joins) await ring.join()
    this.all.push({ name, node, ring, server, port: listens ? await listen(server) : 0 })
    return this.all.at(-1)!
  }

  /** Starts an owner of every key, and a member that owns none. */
  async pair(): Promise<{ owner: Member; entry: Member }> {
    return { owner: await this.add('owner'), entry: await this.add('entry', { joins: false }) }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { server, node } of this.all) {
      server.close().closeAllConnections()
      await node.close()
    }
  }
}

export function roomOf({ ring }: Member): string {
  for (let index = 0; ; index++) if (ring.owns(`room-${index}`)) return `room-${index}`
}

/** A client that sends and receives bytes as Latin-1. */
export class RawClient {
  readonly socket: Socket
  /** Resolves with the error's code, if there is one. */
  readonly closed: Promise<string | undefined>
  received = ''

  constructor(port: number, first = '') {
    let code: string | undefined
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true }).setEncoding('latin1')
    this.socket.on('data', (text) => (this.received += text))
    this.socket.on('error', (error: NodeJS.ErrnoException) => (code = error.code))
    this.closed = new Promise((resolve) => this.socket.on('close', () => resolve(code)))
    this.send(first)
  }

  send(text: string): void {
    this.socket.write(text, 'latin1')
  }

  async sees(text: string): Promise<void> {
    while (!this.received.includes(text)) {
      if (this.socket.destroyed) throw new Error(`${text} is not in ${JSON.stringify(this.received.slice(0, 500))}`)
      await Promise.race([once(this.socket, 'data').catch(() => {}), this.closed])
    }
  }

  async all(): Promise<string> {
    await this.closed
    return this.received
  }
}

export const get = (path: string, fields = ''): string => `GET ${path} HTTP/1.1\r\nHost: test\r\n${fields}\r\n`
export const CLOSE = 'Connection: close\r\n'
