// The quick cases of the transport contract, on loopback sockets and in memory.
import { describe, expect, it } from 'vitest'
import { transportContract } from '../src/contract.ts'
import { eventually, streamPair, withPair } from '../src/contract-kit.ts'
import { memoryNetwork } from '../src/memory-network.ts'
import { tcpTransport } from '../src/sockets/dskit-tcp.ts'
import { udpTcpTransport } from '../src/sockets/udp-tcp.ts'
import { authority } from './certificates.ts'
import { quickCases } from './contract-split.ts'

const ca = await authority('Test authority')
const tls = { ...(await ca.issue({ name: 'member' })), ca: ca.cert, clientAuth: 'require' } as const
const loopback = { bindAddress: '127.0.0.1', bindPort: 0 }
const network = memoryNetwork()

describe.concurrent.each([
  ['in-memory', () => network.transport()],
  ['UDP and TCP', () => udpTcpTransport(loopback)],
  ['TCP with dskit framing', () => tcpTransport(loopback)],
  ['mutual TLS', () => tcpTransport({ ...loopback, tls })],
])('%s', (_title, make) => {
  const pair = async () => ({ a: make(), b: make(), cleanup: async () => {} })
  transportContract(pair, quickCases)

  it('the side that dialled can still write after its peer has ended', () =>
    withPair(pair, async (a, b) => {
      const [near, far] = await streamPair(a, b)
      far.stream.end()
      await eventually('the end arrives', () => near.ends === 1)
      near.stream.write(Uint8Array.of(1, 2))
      near.stream.end()
      await eventually('both are closed', () => near.closes.length + far.closes.length === 2)
      expect([far.receivedBytes, near.closes, far.closes]).toEqual([2, [undefined], [undefined]])
    }))
})
