// Goal: a hearsay member works in a cluster of Serf agents. Method: Debian's agents on loopback, checked through the
// output of `serf`. No agent may log a warning.

import { encodeText } from '@hearsay/encoding'
import type { NodeOptions } from '@hearsay/node'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { describe, expect, it } from 'vitest'
import { SerfAgent } from '../src/agents/serf-agent.ts'
import { ourNode, statusOf } from '../src/our-node.ts'

const options = (join: readonly string[]): NodeOptions => ({ profile: 'serf', join, tags: { role: 'web', dc: 'eu' } })
const text = (payload: Uint8Array): string => new TextDecoder().decode(payload)

describe('a member among Serf agents', () => {
  it('is listed with its tags by all agents, and as left after it leaves', async () => {
    await using first = await SerfAgent.start('serf-1', { tags: { role: 'db' } })
    const node = await ourNode('ours', options([first.address]))
    await using second = await SerfAgent.start('serf-2', { join: node.address })
    for (const agent of [first, second])
      expect(await waitFor('the agent lists us', () => agent.member('ours'))).toMatchObject({
        status: 'alive',
        tags: { role: 'web', dc: 'eu' },
      })
    const seen = node.members().find(({ name }) => name === 'serf-1')!
    expect(node.serf?.tagsOf(seen)).toEqual({ role: 'db' })
    await node.serf?.updateTags({ role: 'cache' })
    await waitFor('new tags', async () => (await second.member('ours'))?.tags.role === 'cache')
    await node.leave()
    for (const agent of [first, second])
      await waitFor('we have left', async () => (await agent.member('ours'))?.status === 'left', {
        view: () => agent.lines.slice(-10),
      })
    expect([...first.complaints(), ...second.complaints()]).toEqual([])
  })

  it('sees an agent leave, and is alive again when it restarts under the same name', async () => {
    await using first = await SerfAgent.start('serf-1')
    await using second = await SerfAgent.start('serf-2', { join: first.address })
    const former = await ourNode('ours', options([first.address]))
    await former.leave()
    await waitFor('we have left', async () => (await first.member('ours'))?.status === 'left')
    await using node = await ourNode('ours', options([first.address]))
    await waitFor('we are back', async () => (await first.member('ours'))?.status === 'alive')
    await second.ask('leave')
    await waitFor('the agent has left', () => statusOf(node, 'serf-2') === 'left')
    expect(first.complaints()).toEqual([])
  })

  it('receives and sends each user event once, and answers queries', async () => {
    await using first = await SerfAgent.start('serf-1')
    await first.event('before')
    await using node = await ourNode('ours', options([first.address]))
    await using second = await SerfAgent.start('serf-2', { join: first.address })
    const heard: string[] = []
    node.serf?.on('event', ({ name, payload }) => heard.push(`${name} ${text(payload)}`))
    node.serf?.on('query', ({ respond }) => respond(encodeText('up since Monday')))
    await first.event('deploy', 'v1')
    await second.event('deploy', 'v2')
    await waitFor('both', () => heard.length === 2, { view: () => heard })
    expect([...heard].sort()).toEqual(['deploy v1', 'deploy v2'])
    node.serf?.event('ours', encodeText('hello'))
    for (const agent of [first, second])
      await waitFor('an agent hears of ours', () => agent.lines.some((line) => /messageUserEventType: ours/.test(line)))
    const answer = await first.ask('query', '-timeout=3s', 'uptime')
    expect(answer).toContain("Response from 'ours': up since Monday")
    const relayed = await first.ask('query', '-timeout=3s', '-relay-factor=1', 'uptime')
    expect(relayed).toContain("Response from 'ours': up since Monday")
    expect(await first.ask('reachability')).toContain('Successfully contacted all live nodes')
    expect(heard).toHaveLength(2)
    expect([...first.complaints(), ...second.complaints()]).toEqual([])
  })

  it('updates its encryption keys when an operator rotates the keys of the cluster', async () => {
    const [old, next] = [1, 2].map((fill) => Buffer.alloc(32, fill)) as [Buffer, Buffer]
    const encryptionKey = old.toString('base64')
    await using first = await SerfAgent.start('serf-1', { encryptionKey })
    await using node = await ourNode('ours', { ...options([first.address]), encryptionKeys: [old] })
    await waitFor('the agent lists us', () => first.member('ours'))
    const rotated = next.toString('base64')
    await first.ask('keys', `-install=${rotated}`)
    await first.ask('keys', `-use=${rotated}`)
    await first.ask('keys', `-remove=${encryptionKey}`)
    expect(await first.ask('keys', '-list')).toMatch(new RegExp(`${rotated} +\\[2/2\\]`))
    expect(node.keyring.keys()).toEqual([Uint8Array.from(next)])
    const heard: string[] = []
    node.serf?.on('event', ({ name }) => heard.push(name))
    await first.event('after')
    await waitFor('we still hear each other', () => heard.includes('after'))
  })

  it('is rejected and logged by the agents if it uses another profile', async () => {
    await using agent = await SerfAgent.start('serf-1')
    await using node = await ourNode('ours', { join: [agent.address] })
    expect(node.joined).toBe(false)
    await waitFor('the agent complains', () => agent.complaints().length > 0, { view: () => agent.lines })
    expect(await agent.member('ours')).toBeUndefined()
  })

  it('refuses to send messages that agents would mistake for Serf messages', async () => {
    await using node = await ourNode('ours', options([]))
    expect(() => node.broadcast(encodeText('hello'), { reliable: false })).toThrow(
      /members would parse them as their own protocol/,
    )
  })
})
