// Goal: under the profile mimir, a member begins a stream byte for byte as dskit's transport does, and announces the
// same address. Method: a node joins a bare server, which answers as a member would.
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { encodeStreamMessage, type NodeState, parseAddress, StreamReader } from '@hearsay/wire'
import { afterEach, describe, expect, it } from 'vitest'
import type { NodeOptions } from '../src/options.ts'
import { soon, start, statuses } from './nodes.ts'

const servers: Server[] = []
afterEach(() => {
  for (const server of servers.splice(0)) server.close()
})

const versions = {
  protocolMin: 1,
  protocolMax: 5,
  protocolCurrent: 2,
  delegateMin: 0,
  delegateMax: 0,
  delegateCurrent: 0,
} as const

/** Joins a stub server. Returns the first bytes of the stream and the node's own entry in it. */
async function joining(options: NodeOptions) {
  const label = options.label ?? ''
  const opened: Uint8Array[] = []
  let listed: NodeState | undefined
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    const reader = new StreamReader({ role: 'acceptor', label, labelMode: 'strict' })
    let isBegun = false
    socket.on('error', () => {})
    socket.on('data', (chunk: Buffer) => {
      if (!isBegun && chunk[0] !== 2) return void socket.destroy()
      if (!isBegun) opened.push(chunk)
      reader.push(isBegun ? chunk : chunk.subarray(1))
      isBegun = true
      const result = reader.next()
      if (result.kind !== 'message' || result.message.type !== 'push-pull') return
      listed ??= [...result.message.nodes].find(({ name }) => name === options.name)
      const { ip, port } = parseAddress(`127.0.0.1:${socket.localPort}`)!
      const self = { name: 'server', address: ip, port, meta: new Uint8Array(0), incarnation: 1, state: 0, versions }
      const answer = { type: 'push-pull', join: false, nodes: [self], userState: new Uint8Array(0) } as const
      socket.end(encodeStreamMessage(answer, { compression: 'none' }))
    })
  })
  servers.push(server)
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const seed = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const node = await start({ profile: 'mimir', bindPort: 0, join: [seed], compression: 'none', ...options })
  await soon(() => expect(statuses(node)).toHaveProperty('server'))
  return { node, opened, listed: listed! }
}

it('under the mimir profile, a stream starts with its type and the label, and a reply without them is accepted', async () => {
  const { opened } = await joining({ name: 'a', bindAddress: '127.0.0.1', label: 'prod' })
  expect(Buffer.from(opened[0]!).subarray(0, 7).toString('hex')).toBe('02f40470726f64')
})

describe('the mimir profile advertises', () => {
  it('the bound port, and the address in 16 bytes, when it listens on all addresses', async () => {
    const { node, listed } = await joining({ name: 'a', bindAddress: '0.0.0.0' })
    expect(node.address).toMatch(new RegExp(`:${listed.port}$`))
    expect(listed.address).toHaveLength(16)
  })

  it('advertiseAddress and advertisePort', async () => {
    const given = { bindAddress: '127.0.0.1', advertiseAddress: '127.0.0.1', advertisePort: 17_946 }
    const { listed } = await joining({ name: 'a', ...given })
    expect([listed.port, Buffer.from(listed.address!).toString('hex')]).toEqual([
      17_946,
      '00000000000000000000ffff7f000001',
    ])
  })

  it('the address in 4 bytes when it is bound to that address only', async () => {
    const { listed } = await joining({ name: 'a', bindAddress: '127.0.0.1' })
    expect([...listed.address!]).toEqual([127, 0, 0, 1])
  })
})
