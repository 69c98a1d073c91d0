// The quick cases of the transport contract, on loopback sockets and in memory.
import { describe } from 'vitest'
import { transportContract } from '../src/contract.ts'
import { memoryNetwork } from '../src/memory-network.ts'
import { tcpTransport } from '../src/node/dskit-tcp.ts'
import { udpTcpTransport } from '../src/node/udp-tcp.ts'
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
  transportContract(async () => ({ a: make(), b: make(), cleanup: async () => {} }), quickCases)
})
