// Goal: in a ring that other programs share, a member takes over and forgets only hearsay's entries. Method: members on
// virtual time, and a separate store in the role of etcd. A bare `Ring` writes entries as dskit does.
import { describe, expect, it } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { listed, type MemberSettings, Members, savedTokens } from './members.ts'

const key = 'collectors/ring'
const [here, elsewhere] = ['127.0.0.3:9095', '127.0.0.2:9095']

function setUp() {
  const members = new Members()
  const store = members.externalStore()
  const { system } = members.hosts.add().spawn().options
  const start = (name: string, more: MemberSettings = {}) =>
    members.start(name, { node: { ringStore: store }, ...more })
  const leaveEntry = async (ring: Ring) => {
    await members.finish(ring.join({ tokens: 4 }))
    await ring.close()
  }
  const bare = (id: string, address: string) => new Ring({ key, store, system, instance: { id, address } })
  return { members, start, leaveEntry, bare, entry: () => store.get(key, ringDesc)!.get('host')! }
}

describe('a join with the default instance id', () => {
  it.each(['basic', 'classic'] as const)("does not take over another program's entry (%s)", async (lifecycler) => {
    const { members, start, leaveEntry, bare, entry } = setUp()
    await leaveEntry(bare('host', elsewhere))
    const theirs = entry()
    const ring = (await start('host')).rings.get(key)
    await expect(members.finish(ring.join({ lifecycler }))).rejects.toMatchObject({
      code: 'INSTANCE_ID_TAKEN',
      message: expect.stringContaining(elsewhere),
    })
    await members.finish(ring.leave())
    expect(entry()).toBe(theirs)
  })

  it.each(['same address', 'saved tokens', 'marker', 'explicit id'])(
    'takes over its own previous entry, recognized by: %s',
    async (proof) => {
      const { members, start, leaveEntry, bare, entry } = setUp()
      const tokenStore = () => (proof === 'saved tokens' ? savedTokens(entry().tokens) : undefined)
      const { rings } = await start('host', { tokenStore })
      const address = proof === 'same address' ? here : elsewhere
      await leaveEntry(proof === 'marker' ? rings.get(key, { address }) : bare('host', address))
      const { tokens } = entry()
      const instanceId = proof === 'explicit id' ? 'host' : undefined
      await members.finish(rings.get(key, { address: here, instanceId }).join({ tokens: 4 }))
      expect(entry()).toMatchObject({ addr: here, tokens })
    },
  )
})

it('auto-forget removes an entry of unknown origin only if its id and address are those of a hearsay member', async () => {
  const { members, start, leaveEntry, bare } = setUp()
  const ring = (await start('host')).rings.get(key, { heartbeatTimeoutMs: 1000 })
  const [old, neighbour] = [await start('old-0123abcd'), await start('server')]
  const { address } = old.memberlist
  const addresses = { old: address, server: neighbour.memberlist.address.replace(/\d+$/, '9095'), successor: address }
  await members.wait(100)
  for (const { process } of [old, neighbour]) process.crash()
  for (const [id, at] of Object.entries(addresses)) await leaveEntry(bare(id, at))
  await members.finish(ring.join())
  await members.wait(15_000)
  expect(listed(ring)).toEqual(['host', 'server', 'successor'])
})
