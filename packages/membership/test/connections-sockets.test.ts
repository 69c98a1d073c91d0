// Connections over real sockets: both transports, with TLS, and in a cluster with a label and keys.
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { type TcpOptions, type Transport, tcpTransport, udpTcpTransport } from '@hearsay/transport'
import { authority } from '@hearsay/transport/test/certificates.ts'
import { Keyring } from '@hearsay/wire'
import { afterEach, describe, expect, it } from 'vitest'
import { Memberlist } from '../src/api/memberlist.ts'
import type { MemberConnection } from '../src/io/connections.ts'
import type { MemberlistOptions } from '../src/options/options.ts'

const bind = { bindAddress: '127.0.0.1', bindPort: 0 }
const hello = Uint8Array.of(1, 2, 3)
const members: Memberlist[] = []
afterEach(async () => {
  await Promise.all(members.splice(0).map((member) => member.close()))
})

async function start(
  name: string,
  transport: Transport,
  options: Partial<MemberlistOptions> = {},
): Promise<Memberlist> {
  const member = new Memberlist({ name, transport, logger: false, ...options })
  members.push(member)
  await member.start()
  return member
}

/** Makes a member accept every connection and echo its data. */
function echo(member: Memberlist): MemberConnection[] {
  const opened: MemberConnection[] = []
  member.acceptMembers({
    answer: (_member, theirs) => theirs,
    opened: (connection) => {
      const { stream } = connection
      opened.push(connection)
      stream.receive({ onData: (chunk) => stream.write(chunk), onEnd: () => stream.end(), onClose: () => {} })
    },
  })
  return opened
}

/** Writes bytes, ends the stream, and resolves with the complete response. */
const exchange = ({ stream }: MemberConnection, bytes: Uint8Array): Promise<Buffer> =>
  new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = []
    stream.receive({
      onData: (chunk) => chunks.push(chunk),
      onEnd: () => {},
      onClose: (error) => (error ? reject(error) : resolve(Buffer.concat(chunks))),
    })
    stream.write(bytes)
    stream.end()
  })

const tls = async (): Promise<TcpOptions> => {
  const ca = await authority('members')
  return { tls: { ...(await ca.issue({ name: 'member' })), ca: ca.cert } }
}

const key = new Uint8Array(32).fill(5)
const sealed = { label: 'prod', encryption: { keyring: new Keyring([key]) } }

describe.each<readonly [string, () => Promise<() => Transport>, Partial<MemberlistOptions>]>([
  ['UDP and TCP', async () => () => udpTcpTransport(bind), {}],
  ['UDP and TCP with label and keys', async () => () => udpTcpTransport(bind), sealed],
  ["dskit's transport", async () => () => tcpTransport(bind), { streamCompression: 'always' }],
  [
    "dskit's transport with TLS, label and keys",
    async () => {
      const options = await tls()
      return () => tcpTransport({ ...bind, ...options })
    },
    sealed,
  ],
])('a connection over %s', (_name, prepare, options) => {
  it('carries bytes in both directions until both sides have finished', async () => {
    const make = await prepare()
    const [a, b] = [await start('a', make(), options), await start('b', make(), options)]
    await b.join([a.address])
    echo(a)
    const connection = await b.dialMember('a', hello)
    expect(connection).toMatchObject({ member: 'a', hello })
    const bytes = Uint8Array.from({ length: 300_000 }, (_, index) => (index * 7919) >> 8)
    expect((await exchange(connection!, bytes)).equals(bytes)).toBe(true)
  })
})

it.each([
  ['UDP and TCP', () => udpTcpTransport(bind)],
  ["dskit's transport", () => tcpTransport(bind)],
])('1,100 member connections from one host stay open while foreign peers open as many: %s', async (_name, make) => {
  const [a, b] = [await start('a', make()), await start('b', make())]
  await b.join([a.address])
  const opened = echo(a)
  const connections: MemberConnection[] = []
  while (connections.length < 1100) {
    const some = await Promise.all(Array.from({ length: 100 }, () => b.dialMember('a', hello)))
    connections.push(...some.map((connection) => connection!))
  }
  const port = Number(a.address.split(':')[1])
  const strangers: Socket[] = []
  // One at a time, because the accept queue of macOS holds only 128 connections.
  while (strangers.length < 1100) {
    const socket = connect({ host: '127.0.0.1', port }).on('error', () => {})
    strangers.push(socket.resume())
    await once(socket, 'connect')
  }
  // The oldest foreign connection is evicted.
  await expect.poll(() => strangers[0]!.closed).toBe(true)
  const answers = await Promise.all(connections.map((connection, index) => exchange(connection, Uint8Array.of(index))))
  expect(answers.map(([byte]) => byte)).toEqual(connections.map((_, index) => index & 255))
  expect(opened).toHaveLength(1100)
  for (const socket of strangers) socket.destroy()
})
