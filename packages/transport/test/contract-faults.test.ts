// Tests that the contract fails a transport that breaks it.
import { expect, it, vi } from 'vitest'
import { transportContract } from '../src/contract.ts'
import { withPair } from '../src/contract-kit.ts'
import { memoryNetwork } from '../src/memory-network.ts'
import type { Transport, TransportStats } from '../src/transport.ts'

type Fault = (transport: Transport) => void

function pair(fault: Fault = () => {}) {
  const network = memoryNetwork()
  const [a, b] = [network.transport(), network.transport()]
  for (const transport of [a, b]) fault(transport)
  return { a, b, cleanup: vi.fn(async () => {}) }
}

const sends =
  (change: (packet: Uint8Array) => Uint8Array): Fault =>
  (transport) => {
    const send = transport.send.bind(transport)
    transport.send = (to, packet, lane) => send(to, change(packet), lane)
  }
const reports =
  (wrong: Partial<TransportStats>): Fault =>
  (transport) => {
    const stats = transport.stats.bind(transport)
    transport.stats = () => ({ ...stats(), ...wrong })
  }
const ignoresSignals: Fault = (transport) => {
  const dial = transport.dial.bind(transport)
  transport.dial = (to, { timeoutMs }) => dial(to, { timeoutMs })
}

it.each<[string, string, Fault]>([
  ['pads packets', 'one byte', sends((packet) => Uint8Array.of(...packet, 0))],
  ['clears the high bit', 'every byte value', sends((packet) => packet.map((byte) => byte & 127))],
  ['reverses packets', 'the budget allows', sends((packet) => packet.toReversed())],
  ['counts no sent packets', 'payload bytes', reports({ packetsSent: 0, packetBytesSent: 0 })],
  ['counts no sent bytes', 'payload bytes', reports({ packetBytesSent: 0 })],
  ['counts no received packets', 'payload bytes', reports({ packetsReceived: 0 })],
  ['counts no received bytes', 'payload bytes', reports({ packetBytesReceived: 0 })],
  ['counts no opened streams', 'are counted', reports({ streamsOpened: 0 })],
  ['counts no accepted streams', 'are counted', reports({ streamsAccepted: 0 })],
  ['counts no oversized packets', 'counted and reported', reports({ drops: {} })],
  ['counts no drops after closing', 'does not throw', reports({ drops: {} })],
  ['ignores an aborted signal', 'before they begin are rejected', ignoresSignals],
  ['ignores a later abort', 'in flight are rejected', ignoresSignals],
  ['shows no activity', 'something arrives', (transport) => Object.assign(transport, { activity: () => 0 })],
])('the contract fails a transport that %s', async (_fault, titleEnd, fault) => {
  const bodies: (() => Promise<void>)[] = []
  transportContract(async () => pair(fault), {
    describe: (_title, body) => body(),
    it: (title, body) => title.endsWith(titleEnd) && bodies.push(body),
  })
  await expect(bodies[0]!()).rejects.toMatchObject({ code: 'ERR_ASSERTION' })
})

it.each([0, 1])('a case fails and cleans up if transport %i calls a handler from inside a method', async (index) => {
  const made = pair()
  const closes = [vi.spyOn(made.a, 'close'), vi.spyOn(made.b, 'close')]
  const outcome = withPair(
    async () => made,
    async (...sides) => {
      const { guard } = sides[index]!
      guard.during('send', () => guard.called('onDrop'))
    },
  )
  await expect(outcome).rejects.toThrow('onDrop was called from inside send')
  for (const each of [...closes, made.cleanup]) expect(each).toHaveBeenCalledOnce()
})
