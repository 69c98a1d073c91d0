// Goal: a receiver gets all that was written or an error, however the sender closes. Method: loopback sockets, and a
// memory network.
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { memoryNetwork, type Transport, type TransportStream, tcpTransport, udpTcpTransport } from '../src/index.ts'
import { MAX_STREAM_QUEUE_BYTES } from '../src/transport.ts'
import { authority } from './certificates.ts'
import { Recorder } from './recorder.ts'

const ca = await authority('Test authority')
const tls = { ...(await ca.issue({ name: 'member' })), ca: ca.cert }
const loopback = { bindAddress: '127.0.0.1', bindPort: 0 }
const network = memoryNetwork()
/** More than the buffers of the operating system hold. */
const large = new Uint8Array(20_000_000)

/** Reads a stream. `outcome` resolves at its end, or with `error` if it closes without one. */
function read(stream: TransportStream) {
  const outcome = Promise.withResolvers<number | 'error'>()
  let sizeBytes = 0
  stream.receive({
    onData(chunk) {
      sizeBytes += chunk.length
    },
    onEnd: () => outcome.resolve(sizeBytes),
    onClose: () => outcome.resolve('error'),
  })
  return { stream, outcome: outcome.promise }
}

describe.each<[string, () => Transport]>([
  ['UDP and TCP', () => udpTcpTransport(loopback)],
  ['dskit framing', () => tcpTransport(loopback)],
  ['TLS', () => tcpTransport({ ...loopback, tls })],
  ['a memory network', () => network.transport()],
])('over %s', (_, make) => {
  describe.each(['dialled', 'accepted'])('the peer of a stream that was %s', (role) => {
    async function connect() {
      const [a, b] = [make(), make()]
      onTestFinished(async () => void (await Promise.all([a.close(), b.close()])))
      const accepted = Promise.withResolvers<ReturnType<typeof read>>()
      await a.listen(new Recorder())
      const { bound } = await b.listen({ onPacket() {}, onDrop() {}, onStream: (each) => accepted.resolve(read(each)) })
      const near = read(await a.dial(bound, { timeoutMs: 20_000 }))
      const far = await accepted.promise
      return role === 'dialled'
        ? { transport: a, sender: near, receiver: far }
        : { transport: b, sender: far, receiver: near }
    }

    it.each(['end, close', 'close', 'end, destroy', 'destroy'])(
      'gets all or an error after write, %s',
      async (calls) => {
        const { transport, sender, receiver } = await connect()
        sender.stream.write(large)
        if (calls.startsWith('end')) sender.stream.end()
        if (calls.endsWith('close')) await transport.close()
        else sender.stream.destroy()
        expect(await receiver.outcome).toBeOneOf([large.length, 'error'])
      },
    )

    it('gets an error if a write exceeds the queue', async () => {
      const { sender, receiver } = await connect()
      receiver.stream.end()
      await sender.outcome
      sender.stream.write(new Uint8Array(MAX_STREAM_QUEUE_BYTES + 1))
      expect(await receiver.outcome).toBe('error')
    })

    // Go members log a reset.
    it.each(['close', 'destroy'])('gets a short message and no reset after write, end, %s', async (call) => {
      const { transport, sender, receiver } = await connect()
      for (const sizeBytes of [100, 20]) sender.stream.write(new Uint8Array(sizeBytes))
      sender.stream.end()
      if (call === 'close') await transport.close()
      else sender.stream.destroy()
      expect(await receiver.outcome).toBe(120)
    })
  })
})

it('resets a stream with unsent data that is evicted for a new connection', async () => {
  const [a, b] = [udpTcpTransport(loopback), udpTcpTransport({ ...loopback, maxInboundConnections: 1 })]
  onTestFinished(async () => void (await Promise.all([a.close(), b.close()])))
  const evicted = Promise.withResolvers<void>()
  await a.listen(new Recorder())
  const onStream = (stream: TransportStream) => read(stream).stream.write(large)
  const { bound } = await b.listen({ onPacket() {}, onDrop: () => evicted.resolve(), onStream })
  const first = await a.dial(bound, { timeoutMs: 20_000 })
  await a.dial(bound, { timeoutMs: 20_000 })
  await evicted.promise
  expect(await read(first).outcome).toBe('error')
})

it('closes although a peer does not read, and reports the loss to both ends', async () => {
  const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const transport = udpTcpTransport(loopback)
  await transport.listen(new Recorder())
  const accepted = once(server, 'connection')
  const sender = read(
    await transport.dial(`127.0.0.1:${(server.address() as AddressInfo).port}`, { timeoutMs: 20_000 }),
  )
  sender.stream.write(large)
  sender.stream.end()
  await transport.close()
  expect(await sender.outcome).toBe('error')
  const [socket] = await accepted
  await expect(once(socket.resume(), 'end')).rejects.toMatchObject({ code: 'ECONNRESET' })
})
