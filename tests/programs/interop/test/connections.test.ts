// Goal: Go members ack a ping that requests a persistent connection like any other ping, without warnings. Method: a
// hearsay member sends many such pings to three memberlist releases and to dskit's transport.
import { Memberlist, mimir } from '@hearsay/membership'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { tcpTransport, udpTcpTransport } from '@hearsay/transport'
import { Keyring } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { MemberlistPeer } from '../src/memberlist-peer.ts'

const bind = { bindAddress: '127.0.0.1', bindPort: 0 }
const hello = new Uint8Array(64).fill(0xc1)
const TIMES = 20

async function ask(member: Memberlist, name: string): Promise<void> {
  for (let time = 0; time < TIMES; time++) expect(await member.dialMember(name, hello)).toBeUndefined()
  const many = await Promise.all(Array.from({ length: TIMES }, () => member.dialMember(name, hello)))
  expect(many).toEqual(Array(TIMES).fill(undefined))
  const abort = new AbortController()
  const calledOff = member.dialMember(name, hello, { signal: abort.signal })
  abort.abort()
  await expect(calledOff).rejects.toMatchObject({ code: 'ABORTED' })
  expect(await member.dialMember(name, hello)).toBeUndefined()
}

describe('a Go member answers a connection request with an ordinary ack, and logs no warning', () => {
  const key = new Uint8Array(32).fill(7)
  it.each([
    ['v0.7.0', 'without keys', {}, {}],
    [
      'v0.7.0',
      'with a label and keys',
      { label: 'prod', secretKeys: [key] },
      { label: 'prod', encryption: { keyring: new Keyring([key]) } },
    ],
    ['v0.5.0', 'without keys', {}, {}],
    ['grafana', 'without keys', {}, {}],
  ] as const)('%s, %s', async (version, _keys, theirs, ours) => {
    await using go = await MemberlistPeer.start({ name: 'go-1', version, ...theirs })
    await using member = new Memberlist({ name: 'ts-1', transport: udpTcpTransport(bind), logger: false, ...ours })
    await member.start()
    await member.join([go.address])
    await waitFor('both know each other', async () => (await go.names()).length === 2)
    await ask(member, 'go-1')
    expect([...go.complaints(), ...go.doubts()]).toEqual([])
    expect(await go.health()).toBe(0)
  })

  it("dskit's transport", async () => {
    await using go = await DskitPeer.start('go-1', { 'bind-addr': '127.0.0.1' })
    const transport = tcpTransport(bind)
    await using member = new Memberlist({ name: 'ts-1', transport, tuning: mimir, logger: false })
    await member.start()
    await member.join([go.address])
    await waitFor('both know each other', () => member.members().length === 2)
    await ask(member, 'go-1')
    expect(go.complaints()).toEqual([])
  })
})
