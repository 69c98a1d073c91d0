/**
 * Objects over bare sockets, with only what the protocol requires: hearsay's codec, its cipher, and an acknowledgement
 * of each batch. Without sessions, limits, timeouts and metrics, it shows the most that optimizing those could gain.
 */
import { once } from 'node:events'
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net'
import { decodeDataRange, encodePooledData } from '@hearsay/encoding/plain-data'
import { BodyOpener, BodySealer } from '@hearsay/wire'
import { type Connect, HOST, noRequests, type Order } from './link.ts'

const context = new Uint8Array(41)
const ACK = new Uint8Array(5)
const invalid = (message: string): Error => new Error(message)

type OnBatch = (bytes: Uint8Array) => void

/** Returns a function that writes a batch, of at most 255 bytes, and calls `onBatch` with each received one. */
function channel(socket: Socket, key: Uint8Array | undefined, onBatch: OnBatch): OnBatch {
  const sealer = new BodySealer()
  const opener = new BodyOpener()
  // Loopback does not split writes this small.
  socket.on('data', (chunk: Buffer) => {
    for (let at = 0; at < chunk.length; at += 1 + chunk[at]!) {
      const body = chunk.subarray(at + 1, at + 1 + chunk[at]!)
      onBatch(key ? opener.open(body, [key], context)! : body)
    }
  })
  return (bytes: Uint8Array): void => {
    const batch = key ? sealer.seal(bytes, key, context, 1) : Buffer.allocUnsafe(1 + bytes.length)
    if (!key) batch.set(bytes, 1)
    batch[0] = batch.length - 1
    socket.write(batch)
  }
}

/** The process `publisher` sends to all others. */
export const connectTopicsWith =
  (key: Uint8Array | undefined): Connect =>
  async (address, name, onMessage) => {
    if (name !== 'publisher') {
      const socket = createConnection({ host: HOST, port: Number(address.split(':')[1]), noDelay: true })
      const write = channel(socket, key, (bytes) => {
        onMessage(decodeDataRange(bytes, 0, bytes.length, invalid) as unknown as Order)
        write(ACK)
      })
      await once(socket, 'connect')
      return { address, request: noRequests }
    }
    const subscribers: OnBatch[] = []
    let inFlight = 0
    let onDrained = (): void => {}
    const onAck = (): void => {
      if (--inFlight === 0) onDrained()
    }
    const server = createServer({ noDelay: true }, (socket) => subscribers.push(channel(socket, key, onAck)))
    await once(server.listen(0, HOST), 'listening')
    return {
      address: `${HOST}:${(server.address() as AddressInfo).port}`,
      request: noRequests,
      oneWay: {
        send: (order) => {
          const bytes = encodePooledData(order, 'order', invalid)
          inFlight += subscribers.length
          for (const write of subscribers) write(bytes)
        },
        flush: async () => inFlight > 0 && new Promise<void>((resolve) => (onDrained = resolve)),
      },
    }
  }
