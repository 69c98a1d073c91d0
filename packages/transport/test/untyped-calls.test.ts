// Tests calls that plain JavaScript allows, and what a printed transport shows.
import { inspect } from 'node:util'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { type MemoryNetwork, memoryNetwork, tcpTransport } from '../src/index.ts'
import { encodePacketFrame } from '../src/sockets/dskit-packets.ts'
import { authority } from './certificates.ts'
import { Recorder } from './recorder.ts'

const untyped = (value: unknown) => value as never

afterEach(() => void vi.restoreAllMocks())

it('does not print the private key of a transport', async () => {
  const { cert, key } = await authority('own')
  const transport = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0, tls: { cert, key, ca: cert } })
  onTestFinished(() => transport.close())
  await transport.listen(new Recorder())
  expect(inspect(transport, { depth: null })).not.toContain('PRIVATE KEY')
  expect(JSON.stringify(transport)).not.toContain('PRIVATE KEY')
})

it.each(['hello', '12', 12, new DataView(new ArrayBuffer(4))])(
  'refuses %s instead of sending other bytes',
  async (data) => {
    const network = memoryNetwork()
    const [one, other] = [network.transport(), network.transport()]
    const tcp = tcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
    onTestFinished(async () => void (await Promise.all([one.close(), other.close(), tcp.close()])))
    await one.listen(new Recorder())
    const { bound } = await other.listen(new Recorder())
    const own = await tcp.listen(new Recorder())
    const stream = await one.dial(bound, { timeoutMs: 60_000 })
    for (const send of [
      () => one.send(bound, untyped(data), 'gossip'),
      () => stream.write(untyped(data)),
      () => tcp.send(own.bound, untyped(data), 'gossip'),
      () => encodePacketFrame(bound, untyped(data)),
    ])
      expect(send).toThrow('must be a Uint8Array')
  },
)

it.each<[string, (network: MemoryNetwork) => void]>([
  ['network.cut() takes two addresses', (network) => network.cut(untyped({}), untyped({}))],
  ["network.cut() takes 'one' or 'both'", (network) => network.cut('a:1', 'b:1', untyped(true))],
  ['network.heal() takes two addresses', (network) => network.heal('a:1')],
  ['network.link() takes two addresses', (network) => network.link(untyped({}), 'b:1', { loss: 1 })],
])('throws: %s', (message, call) => {
  const network = memoryNetwork()
  network.cut('a:1', 'b:1', 'both')
  network.heal()
  expect(() => call(network)).toThrow(
    expect.objectContaining({ code: 'OPTION_INVALID', message: expect.stringContaining(message) }),
  )
})
