/**
 * Most members of a ring fail at once, so that few are left to confirm a suspicion. Uses whole nodes with default
 * options.
 */

import { Cluster, type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { describe, expect, it } from 'vitest'

const KILLED_WITHIN_MS = 15_000
const HEARTBEAT_TIMEOUT_MS = 60_000

const namesOf = (members: readonly Member[]): string[] => members.map(({ node }) => node.name).sort()

const workingAt = ({ node }: Member): string[] =>
  node
    .ring('work')
    .working()
    .map(({ id }) => id)
    .sort()

async function ringOf(size: number, survivorCount: number) {
  const cluster = new Cluster()
  const members: Member[] = []
  for (const index of upTo(size)) members.push(await cluster.start(`m${index}`, members[0]))
  await cluster.finish(Promise.all(members.map(({ node }) => node.ring('work').join({ tokens: 8 }))))
  await cluster.wait(5000)
  const survivors = members.slice(0, survivorCount)
  const victims = members.slice(survivorCount)
  const accused = { suspect: new Set<string>(), fail: new Set<string>() }
  for (const member of survivors) {
    expect(workingAt(member)).toEqual(namesOf(members))
    member.node.on('member', ({ type, member: { name } }) => {
      if (type === 'suspect' || type === 'fail') accused[type].add(name)
    })
  }
  const kill = (): void => {
    for (const { process } of victims) process.crash()
  }
  const vanish = (): void => {
    for (const victim of victims) cluster.isolate(victim, survivors)
    kill()
  }
  const expectWorking = (expected: readonly Member[]): void => {
    for (const member of survivors) expect(workingAt(member), member.node.name).toEqual(namesOf(expected))
  }
  return { cluster, survivors, victims, accused, kill, vanish, expectWorking }
}

describe('when processes are killed', () => {
  it.each([
    [4, 1],
    [5, 2],
    [10, 2],
    [20, 2],
  ])('their keys move within 15 s: %i members, %i left', async (size, survivorCount) => {
    const { cluster, survivors, victims, accused, kill, expectWorking } = await ringOf(size, survivorCount)
    kill()
    await cluster.wait(KILLED_WITHIN_MS)
    expectWorking(survivors)
    expect([...accused.suspect].sort()).toEqual(namesOf(victims))
  })

  it('two survivors separated by a firewall reach each other through a third member', async () => {
    const { cluster, survivors, victims, accused, kill, expectWorking } = await ringOf(10, 3)
    const [a, b] = survivors as [Member, Member]
    cluster.hostOf(a).reject(b.node.address)
    cluster.hostOf(b).reject(a.node.address)
    kill()
    await cluster.wait(KILLED_WITHIN_MS)
    expectWorking(survivors)
    expect([...accused.fail].sort()).toEqual(namesOf(victims))
  })

  it('a survivor that is paused meanwhile is not declared dead', async () => {
    const { cluster, survivors, victims, accused, kill } = await ringOf(10, 2)
    survivors[1]!.process.pause(12_000)
    kill()
    await cluster.wait(30_000)
    expect([...accused.fail].sort()).toEqual(namesOf(victims))
  })

  it.each([1000, 2500, 4000])('members that restart after %i ms are not declared dead', async (downMs) => {
    const { cluster, survivors, victims, accused, kill } = await ringOf(6, 2)
    kill()
    await cluster.wait(downMs)
    await cluster.finish(Promise.all(victims.map(({ node }) => cluster.spawn(node.name, survivors[0]))))
    await cluster.wait(KILLED_WITHIN_MS)
    expect([...accused.fail]).toEqual([])
  })
})

describe('when hosts vanish', () => {
  it.each([
    [4, 1],
    [10, 2],
    [20, 2],
  ])('their keys move within the heartbeat timeout: %i members, %i left', async (size, survivorCount) => {
    const { cluster, survivors, victims, accused, vanish, expectWorking } = await ringOf(size, survivorCount)
    vanish()
    await cluster.wait(HEARTBEAT_TIMEOUT_MS)
    expectWorking(survivors)
    expect([...accused.suspect].sort()).toEqual(namesOf(victims))
  })

  it.each([-7_200_000, 600_000])('a survivor whose clock is off by %i ms keeps its keys', async (offsetMs) => {
    const { cluster, survivors, victims, accused, vanish, expectWorking } = await ringOf(12, 2)
    cluster.hostOf(survivors[1]!).jumpClock(offsetMs)
    vanish()
    await cluster.wait(HEARTBEAT_TIMEOUT_MS)
    expectWorking(survivors)
    expect([...accused.suspect].sort()).toEqual(namesOf(victims))
  })
})

it.each([5000, 8000])('members with only TCP between them survive the accusations of a deaf one: %i ms', async (ms) => {
  const { cluster, a, b, c } = await trio()
  cluster.network.link(b.node.address, c.node.address, { loss: 1 })
  cluster.network.link(c.node.address, b.node.address, { loss: 1 })
  const dead = new Set<string>()
  for (const { node } of [b, c]) node.on('member', ({ type, member }) => type === 'fail' && dead.add(member.name))
  await cluster.wait(5000)
  for (const { node } of [b, c]) cluster.network.cut(node.address, a.node.address)
  await cluster.wait(ms)
  cluster.network.heal()
  await cluster.wait(30_000)
  expect([...dead].filter((name) => name !== 'a')).toEqual([])
})
