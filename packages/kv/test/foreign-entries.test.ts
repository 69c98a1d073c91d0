// A store does not carry the ring entries of lost dskit servers into another cluster, and never withholds or discards
// those of hearsay members. The ring type, the member list and the servers' states are stand-ins.
import { describe, expect, it } from 'vitest'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { Member, pairOf, ring, stateWith } from './dskit-member.ts'
import { stateOf } from './machine-peer.ts'

/** Returns a member with its own entry, and one from the live server `s1`. */
async function joined(): Promise<Member> {
  const member = new Member()
  await member.setServers({ s1: 'alive' })
  await member.receive('s1', stateWith('ring', 'old'))
  await member.store.update('ring', ring, (state) => state.set('own', 'v'))
  return member
}

async function orphaned(): Promise<Member> {
  const member = await joined()
  await member.setServers({})
  return member
}

describe("a server's ring entry", () => {
  it.each<[Record<string, string>, boolean]>([
    [{ s1: 'alive' }, true],
    [{ s1: 'alive', s2: 'suspect' }, true],
    [{ s1: 'suspect' }, false],
    [{ s1: 'suspect', s2: 'alive' }, false],
    [{ s2: 'alive' }, false],
    [{}, false],
  ])('stays readable with the servers %j, and is sent: %s', async (servers, isSent) => {
    const member = await joined()
    await member.setServers(servers)
    expect(member.entries).toEqual({ read: 'old,own', sent: isSent ? 'old,own' : 'own' })
    expect(member.store.remembered('ring')).toEqual(isSent ? [] : ['old'])
    await member.system.advance(59_000)
    expect(member.warnings).toEqual([])
    await member.system.advance(3000)
    expect(member.warnings).toHaveLength(isSent ? 0 : 1)
  })

  it('is not gossiped once the servers are lost', async () => {
    const member = await orphaned()
    expect(member.gossiped.splice(0)[0]?.isObsolete?.()).toBe(true)
    await member.receive('peer', stateWith('ring', 'late'))
    expect(member.gossiped).toEqual([])
  })

  it.each(['ring', 'other'])('is replaced by the state of a new server with the key "%s"', async (key) => {
    const member = await joined()
    await member.receive('s1', stateWith('obsolete', 'old'))
    await member.setServers({ s1: 'suspect', s2: 'alive' })
    await member.system.advance(1000)
    await member.receive('s2', stateWith(key, 'new'))
    await member.system.advance(1000)
    expect([member.entries, member.asked]).toEqual([{ read: 'new,own', sent: 'new,own' }, ['s2', 's2']])
    expect(member.store.get('obsolete')).toBeUndefined()
  })

  it.each([
    ['a server that has no entry yet', 's2', 'own'],
    ['a member that is no server', 'peer', 'old'],
  ])('is still remembered after the state of %s', async (_, sender, name) => {
    const member = await orphaned()
    await member.setServers({ s2: 'alive' })
    await member.receive(sender, stateWith('ring', name))
    expect(member.entries).toEqual({ read: 'old,own', sent: 'own' })
  })

  it.each([
    ['a peer', 'old,own'],
    ['a snapshot', 'own'],
  ])('is remembered from %s, and a joining server gets %s', async (source, sent) => {
    const [first, next] = [await orphaned(), new Member()]
    if (source === 'a peer') await next.receive('peer', first.delegate.localState(true))
    else next.store.restore(first.store.snapshot())
    expect(next.entries).toEqual({ read: 'old,own', sent: 'own' })
    next.delegate.onServerJoin()
    expect(next.entries.sent).toBe(sent)
  })
})

describe('after the servers are lost', () => {
  it.each([
    { entry: "has hearsay's mark", name: 'marked', isAdopted: false, isKept: true },
    { entry: "is named as a peer's own", ownNames: ['x'], isAdopted: false, isKept: true },
    { entry: 'is in a ring without a local instance', isAdopted: false, isKept: false },
    { entry: 'is in a ring with a local instance', isKept: true },
    { entry: "is in a servers' ring", key: 'collectors/ring', isKept: false },
    { entry: "was adopted in a servers' ring", key: 'collectors/ring', name: 'own', isKept: true },
    { entry: 'is named after a server', name: 's1', isKept: false },
    { entry: 'arrived by gossip', isGossiped: true, isKept: false },
    { entry: 'is in a ring declared as shared', claim: { hasForeignOwners: true }, isKept: false },
    { entry: 'is in a ring declared as unshared', key: 'ring', claim: { hasForeignOwners: false }, isKept: true },
  ])('an entry that $entry is still sent: $isKept', async (row) => {
    const { key = 'workers', name = 'x', ownNames = [], isAdopted = true } = row
    const member = new Member()
    await member.setServers({ s1: 'alive' })
    const pair = { ...pairOf(key, name), ownNames }
    if (row.isGossiped) member.delegate.onMessage(encodePair(pair), { from: 's1', channel: 'packet' })
    await member.receive('peer', encodeFullState([encodePair(pair)]))
    if (isAdopted) member.store.adopt(key, 'own', row.claim)
    await member.setServers({})
    expect(member.entries).toEqual({ read: name, sent: row.isKept ? name : '' })
  })

  it.each<[Record<string, number>, string]>([
    [{ a: -3000 }, 'a,own'],
    [{ a: -3001 }, 'own'],
    [{ a: 1, b: 1 }, 'a,b,own'],
    [{ a: 1, b: 2 }, 'own'],
    [{ a: 1, old: 1 }, 'own'],
  ])('a local write with the times %j is sent unless it is a copy, which leaves %s', async (times, sent) => {
    const member = await joined()
    await member.store.mergeIn('ring', ring, stateOf(times))
    await member.setServers({})
    expect(member.entries.sent).toBe(sent)
  })
})
