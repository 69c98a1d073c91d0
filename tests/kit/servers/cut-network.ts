/** A TCP proxy between a client and a server that can be cut, so that connections stay open but deliver nothing. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { HOST } from '../processes/programs.ts'

export interface CutNetwork {
  /** Connections to this port go to the server. */
  readonly port: number
  /** Total number of connections so far. */
  readonly connections: number
  /** Cuts the existing connections. New ones work. */
  cut(): void
  /** Cuts existing and new connections until `heal`. With `closed`, they are closed instead of going silent. */
  fail(how: 'silent' | 'closed'): void
  heal(): void
  /** New connections go to the server at this port, as after a failover. */
  moveTo(port: number): void
  close(): void
}

export async function startNetwork(firstPort: number): Promise<CutNetwork> {
  let serverPort = firstPort
  const links = new Set<readonly [from: Socket, to: Socket]>()
  let failure: 'silent' | 'closed' | undefined
  const cut = (): void => {
    for (const [from] of links) from.unpipe().pause()
  }
  const closeAll = (): void => {
    for (const [from] of links) from.destroy()
  }
  let connections = 0
  const server = createServer((client) => {
    connections++
    if (failure === 'closed') return client.destroy()
    const upstream = connect(serverPort, HOST)
    for (const link of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      const [from, to] = link
      links.add(link)
      if (!failure) from.pipe(to)
      from
        .on('error', () => to.destroy())
        .on('close', () => {
          links.delete(link)
          to.destroy()
        })
    }
  })
  await once(server.listen(0, HOST), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    get connections() {
      return connections
    },
    cut,
    fail: (how) => {
      failure = how
      if (how === 'silent') cut()
      else closeAll()
    },
    heal: () => {
      // Data that was in flight arrives now, as with TCP retransmission.
      if (failure === 'silent') for (const [from, to] of links) from.pipe(to)
      failure = undefined
    },
    moveTo: (port) => {
      serverPort = port
    },
    close: () => {
      server.close()
      closeAll()
    },
  }
}
