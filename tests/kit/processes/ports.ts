/** Ports on loopback for tests. */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import type { PortRange } from '@hearsay/node'

/** Holds a port and never answers. Resolves with the function that frees it; rejects if the port is in use. */
export async function occupy(protocol: 'tcp' | 'udp', port: number): Promise<() => Promise<unknown>> {
  const connections: Socket[] = []
  const holder =
    protocol === 'udp'
      ? createSocket('udp4').bind(port, '127.0.0.1')
      : createServer((socket) => connections.push(socket.on('error', () => {}))).listen(port, '127.0.0.1')
  await once(holder, 'listening').catch((error: unknown) => {
    holder.close()
    throw error
  })
  return () => {
    for (const socket of connections) socket.destroy()
    return once(holder.close(), 'close')
  }
}

/** Consecutive ports that are free for TCP and UDP, below those that systems hand out for outgoing connections. */
export async function freeRange(size: number): Promise<PortRange> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const first = randomInt(20_000, 32_000 - size)
    const ports = Array.from({ length: size }, (_, index) => first + index)
    const held = await Promise.allSettled(ports.flatMap((port) => [occupy('tcp', port), occupy('udp', port)]))
    await Promise.all(held.map((result) => result.status === 'fulfilled' && result.value()))
    if (held.every(({ status }) => status === 'fulfilled')) return { first, last: first + size - 1 }
  }
  throw new Error(`no ${size} consecutive ports are free`)
}
