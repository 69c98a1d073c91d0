/** Proxies between the members of an etcd cluster, which can cut one member off in both directions. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { HOST } from '../processes/programs.ts'

export interface PeerNetwork {
  /** The peer URL that each member must advertise. */
  readonly urls: readonly string[]
  isolate(index: number): void
  close(): void
}

/** `ports`: where the members listen for their peers. */
export async function startPeerNetwork(ports: readonly number[]): Promise<PeerNetwork> {
  /** The indexes of the members at the two ends of each connection. */
  const links = new Map<Socket, readonly number[]>()
  let isolated: number | undefined
  const servers = ports.map((port, target) =>
    createServer({ noDelay: true }, (socket) => {
      links.set(socket, [target])
      socket.on('error', () => {}).on('close', () => links.delete(socket))
      socket.once('data', (head) => {
        // A request of Raft has the peer URL of its sender in a header.
        const ends = [target, urls.indexOf(/^x-peerurls: (\S+)/im.exec(head.toString('latin1'))?.[1] ?? '')]
        if (isolated !== undefined && ends.includes(isolated)) return void socket.destroy()
        links.set(socket, ends)
        const upstream = connect({ port, host: HOST, noDelay: true }).on('error', () => socket.destroy())
        socket.on('close', () => upstream.destroy())
        upstream.write(head)
        socket.pipe(upstream).pipe(socket)
      })
    }),
  )
  await Promise.all(servers.map((server) => once(server.listen(0, HOST), 'listening')))
  const urls: string[] = servers.map((server) => `http://${HOST}:${(server.address() as AddressInfo).port}`)
  return {
    urls,
    isolate(index) {
      isolated = index
      for (const [socket, ends] of links) if (ends.includes(index)) socket.destroy()
    },
    close() {
      for (const server of servers) server.close()
      for (const socket of links.keys()) socket.destroy()
    },
  }
}
