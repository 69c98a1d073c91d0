// Goal: an operator can inspect a cluster of Go members without leaving a trace. Method: `hearsay observe` queries real
// memberlist, dskit and Serf members, whose tables and logs are compared before and after.

import { EventEmitter } from 'node:events'
import { command } from '@hearsay/daemon/src/command.ts'
import { observe } from '@hearsay/node'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { afterAll, describe, expect, it } from 'vitest'
import { SerfAgent } from '../src/agents/serf-agent.ts'
import { authorities, member, nameless } from '../src/certificates.ts'
import { MemberlistPeer, type MemberlistVersion } from '../src/memberlist-peer.ts'

/** Runs the command and returns its output. Throws with its error output on failure. */
async function hearsay(...argv: string[]): Promise<string> {
  const out: string[] = []
  const err: string[] = []
  const status = await command(argv, {
    stdout: (text) => void out.push(text),
    stderr: (text) => void err.push(text),
    signals: new EventEmitter(),
    exit: () => {},
  })
  if (status !== 0) throw new Error(`status ${status}: ${err.join('')}`)
  return out.join('')
}

describe.each<MemberlistVersion>(['v0.5.0', 'v0.7.0'])('members of memberlist %s', (version) => {
  const secret = new Uint8Array(32).fill(7)

  it.each([
    { title: 'plain', theirs: {}, ours: [] },
    {
      title: 'labelled, encrypted',
      theirs: { label: 'prod', secretKeys: [secret] },
      ours: ['--label', 'prod', '--key', Buffer.from(secret).toString('base64')],
    },
  ])('$title, are listed with their states by hearsay observe, and do not remember it', async ({ theirs, ours }) => {
    await using first = await MemberlistPeer.start({ name: 'go-1', meta: 'hello', version, ...theirs })
    await using second = await MemberlistPeer.start({ name: 'go-2', version, ...theirs })
    await using third = await MemberlistPeer.start({ name: 'go-3', version, ...theirs })
    await second.join(first.address)
    await third.join(first.address)
    await third.leave()
    await waitFor('one has left', async () => (await first.states()).some(({ status }) => status === 'left'))
    const before = await first.states()
    const seen = JSON.parse(await hearsay('observe', first.address, '--json', ...ours))
    expect(seen).toMatchObject({ address: first.address, transport: 'udp', keys: [], rings: [] })
    const members = seen.members.map(({ name, state, incarnation }: Record<string, unknown>) => ({
      name,
      state,
      incarnation,
    }))
    expect(members).toEqual(
      before
        .map(({ name, status, incarnation }) => ({ name, state: status, incarnation }))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    )
    expect(await first.states()).toEqual(before)
    expect(await second.names()).toEqual(['go-1', 'go-2'])
    expect([...first.complaints(), ...second.complaints()]).toEqual([])
  })
})

it('hearsay observe reports a label mismatch, and the queried member logs an error', async () => {
  await using go = await MemberlistPeer.start({ name: 'go-1', label: 'prod' })
  await expect(hearsay('observe', go.address)).rejects.toThrow(
    /status 1: .* closed the connection without replying; it may use a different cluster label/,
  )
  expect(go.complaints().join('\n')).toMatch(/label/)
})

const [ca] = await authorities()
const withTls = await member(ca)
const bare = nameless(ca)
afterAll(() => {
  for (const files of [withTls, bare]) files[Symbol.dispose]()
})

describe('hearsay observe in a dskit cluster', () => {
  it('detects the transport and shows the ring as dskit does', async () => {
    await using first = await DskitPeer.start('go-1')
    await using second = await DskitPeer.start('go-2')
    await second.join(first.address)
    await first.register('collectors/ring', 'ingester-1', [1, 2, 3], { zone: 'a' })
    await second.register('collectors/ring', 'ingester-2', [2 ** 31], { zone: 'b', state: 'LEAVING' })
    await waitFor(
      'both are registered',
      async () => Object.keys((await first.ring('collectors/ring')) ?? {}).length === 2,
    )
    const before = await first.metric('cluster_members_count')
    const seen = JSON.parse(await hearsay('observe', first.address, '--json'))
    expect(seen.transport).toBe('tcp')
    expect(seen.members.map(({ name }: { name: string }) => name)).toEqual(['go-1', 'go-2'])
    expect(seen.keys).toMatchObject([{ key: 'collectors/ring', codec: 'ringDesc' }])
    const theirs = Object.entries((await first.ring('collectors/ring'))!).map(([id, { state, zone, tokens }]) => ({
      id,
      state,
      zone,
      tokens,
    }))
    expect(
      seen.rings[0].instances.map(({ id, state, zone, tokens }: Record<string, unknown>) => ({
        id,
        state,
        zone,
        tokens,
      })),
    ).toEqual(theirs)
    const text = await hearsay('observe', first.address)
    expect(text).toMatch(/^ingester-2 .* LEAVING /m)
    expect(await first.metric('cluster_members_count')).toBe(before)
    expect([...first.complaints(), ...second.complaints()]).toEqual([])
  })

  it('needs the certificate authority when the cluster has TLS', async () => {
    await using go = await DskitPeer.start('go-1', withTls.flags)
    const seen = await observe([go.address], { tls: bare.tls })
    expect(seen.members().map(({ name }) => name)).toEqual(['go-1'])
    await expect(observe([go.address], { transport: 'tcp' })).rejects.toThrow(/go-1|127\.0\.0\.1/)
    expect(await go.metric('cluster_members_count')).toBe(1)
  })
})

it('hearsay observe shows Serf agents with their tags and recent events', async () => {
  await using agent = await SerfAgent.start('serf-1', { tags: { role: 'web' } })
  await agent.event('deploy', 'v1')
  const text = await hearsay('observe', agent.address)
  expect(text).toMatch(/^serf-1 .* alive .* role=web$/m)
  expect(text).toMatch(/^deploy +1 +v1$/m)
  expect(await agent.members()).toHaveLength(1)
  expect(agent.complaints()).toEqual([])
})
