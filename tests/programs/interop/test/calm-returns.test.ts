// Goal: Go members accept a crashed member at a new address within seconds, instead of keeping the old address for a
// minute, but a running member's name cannot be stolen. Method: v0.7.0 members, and a hearsay member that stops without
// leaving and restarts.
import { setTimeout as sleep } from 'node:timers/promises'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { expect, it } from 'vitest'
import { agreed } from '../src/agreement.ts'
import { MemberlistPeer } from '../src/memberlist-peer.ts'
import { hearing, ourNode } from '../src/our-node.ts'
import { seldom } from '../src/patience.ts'

const alive = { status: 'alive' } as const
const common = { profile: 'lan', kvTraffic: false } as const
const names = ['go-1', 'go-2', 'go-3']
const allThere = Object.fromEntries(names.map((name) => [name, alive]))

/** Starts three joined Go members, which are killed at the end of the scope. */
async function goMembers(): Promise<AsyncDisposable & { readonly peers: readonly MemberlistPeer[] }> {
  const peers = await Promise.all(names.map((name) => MemberlistPeer.start({ name })))
  for (const peer of peers.slice(1)) await peer.join(peers[0]!.address)
  return { peers, [Symbol.asyncDispose]: async () => void (await Promise.all(peers.map((peer) => peer.kill()))) }
}

it('a crashed member that restarts at another address is accepted there within seconds', async () => {
  await using cluster = await goMembers()
  const { peers } = cluster
  const join = [peers[0]!.address]
  const before = await ourNode('ts-1', { ...common, join })
  await agreed(peers, [before], { ...allThere, 'ts-1': alive })
  await before.close()
  const startedAt = performance.now()
  await using node = await ourNode('ts-1', { ...common, join })
  const { address } = node.members().find(({ isSelf }) => isSelf)!
  await agreed(peers, [node], { ...allThere, 'ts-1': { ...alive, address } })
  // Suspicion alone would take this long in a cluster of this size, and memberlist reaps dead members only 30 s later.
  expect(performance.now() - startedAt).toBeLessThan(4 * seldom.intervalMs)
  expect(peers.flatMap((peer) => peer.doubts().filter((line) => !line.includes('ts-1')))).toEqual([])
})

it('a crashed member that restarts on its port under a new name ends only its old name', async () => {
  await using cluster = await goMembers()
  const { peers } = cluster
  const join = [peers[0]!.address]
  const before = await ourNode('ts-1', { ...common, join })
  await agreed(peers, [before], { ...allThere, 'ts-1': alive })
  const bindPort = Number(before.address.split(':')[1])
  await before.close()
  const startedAt = performance.now()
  await using node = await ourNode('ts-2', { ...common, join, bindPort })
  await waitFor('the old name is dead', () => peers.every((peer) => peer.heard('leave', 'ts-1')))
  // The shortest suspicion lasts four intervals.
  expect(performance.now() - startedAt).toBeLessThan(2 * seldom.intervalMs)
  for (const peer of peers) {
    await expect.poll(() => peer.names()).toEqual([...names, node.name])
    expect([...peer.doubts(), ...peer.complaints()].filter((line) => !line.includes('ts-1'))).toEqual([])
  }
})

it('a member that advertises the address of a running Go member does not declare it dead', async () => {
  await using cluster = await goMembers()
  const { peers } = cluster
  await agreed(peers, [], allThere)
  const advertised = { advertiseAddress: '127.0.0.1', advertisePort: Number(peers[2]!.address.split(':')[1]) }
  await using _mistaken = await ourNode('ts-1', { ...common, ...advertised, join: [peers[0]!.address] })
  await waitFor('it has joined', () => peers.every((peer) => peer.heard('join', 'ts-1')))
  await sleep(1000)
  expect(peers.flatMap(({ events }) => events.filter(({ event }) => event === 'leave'))).toEqual([])
})

it('a member that uses the name of a running member is rejected and emits a conflict event', async () => {
  await using cluster = await goMembers()
  const { peers } = cluster
  const join = [peers[0]!.address]
  await using owner = await ourNode('ts-1', { ...common, join })
  const { address } = owner.members().find(({ isSelf }) => isSelf)!
  const expected = { ...allThere, 'ts-1': { ...alive, address } }
  await agreed(peers, [owner], expected)
  await using thief = await ourNode('ts-1', common)
  const heard = hearing(thief)
  await thief.join(join)
  await waitFor('it hears of the conflict', () => heard.events.some(({ type }) => type === 'conflict'))
  await sleep(2000)
  await agreed(peers, [owner], expected)
  expect(
    peers.flatMap(({ events }) => events.filter(({ event, name }) => event === 'leave' && name === 'ts-1')),
  ).toEqual([])
})
