/** Counts the requests that reach a server, and the writes that succeed. */
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { RingServer } from '@hearsay/test-kit/servers/ring-servers.ts'

export interface RequestCounter {
  /** The address that clients must use. */
  readonly address: string
  read(): Promise<{ readonly requests: number; readonly writes: number }>
  close(): void
}

/** Counts requests with etcd's own metrics. */
export function countInEtcd({ address }: RingServer): RequestCounter {
  return {
    address,
    async read() {
      const metrics = await (await fetch(`http://${address}/metrics`)).text()
      const sum = (name: string): number =>
        [...metrics.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'gm'))].reduce(
          (total, [, value]) => total + Number(value),
          0,
        )
      return { requests: sum('grpc_server_started_total'), writes: sum('etcd_mvcc_put_total') }
    },
    close() {},
  }
}

/** Counts requests to Consul with a proxy. Blocking queries are included. */
export async function countInConsul({ address }: RingServer): Promise<RequestCounter> {
  const counts = { requests: 0, writes: 0 }
  const proxy = createServer((incoming, outgoing) => {
    counts.requests++
    const { method } = incoming
    // Disables compression, so that the proxy can read the response to a write.
    const headers = { ...incoming.headers, 'accept-encoding': 'identity' }
    const forwarded = request(`http://${address}${incoming.url}`, { method, headers }, (response) => {
      if (method === 'PUT')
        response.once('data', (chunk) => (counts.writes += Number(String(chunk).startsWith('true'))))
      response.pipe(outgoing.writeHead(response.statusCode!, response.headers))
    })
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  return {
    address: `127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    read: async () => ({ ...counts }),
    close: () => proxy.close().closeAllConnections(),
  }
}
