// Goal: what a call or a leave sends follows the difference between two stores, not the size of a value.
// Method: whole nodes on virtual time, whose transports count the bytes that they send on streams.
import { randomBytes } from 'node:crypto'
import type { LastWriterMap, PlainValue } from '@hearsay/kv'
import { lastWriterMap, register } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { Sidecar } from '@hearsay/test-kit/simulation/sidecar.ts'
import { expect, it } from 'vitest'

async function start(count: number) {
  const cluster = new Cluster()
  const members: (Member & { readonly sidecar: Sidecar })[] = []
  for (const index of upTo(count)) {
    const sidecar = new Sidecar()
    members.push({ ...(await cluster.start(`m${index}`, members[0], { sidecar })), sidecar })
  }
  await cluster.wait(3000)
  const sentBytes = (): number => members.reduce((sum, { sidecar }) => sum + sidecar.sentBytes, 0)
  return { cluster, members, sentBytes }
}

const edit = ({ node }: Member, change: (map: LastWriterMap<PlainValue>) => LastWriterMap<PlainValue>) =>
  node.kv.update('map', lastWriterMap<PlainValue>(), change)

async function withLargeMap(count: number) {
  const stage = await start(count)
  await edit(stage.members[0]!, (map) => upTo(10_000).reduce((all, at) => all.set(`entry ${at}`, at), map))
  await stage.cluster.wait(10_000)
  return { ...stage, sizeBytes: stage.members[0]!.node.kv.entry('map')!.sizeBytes }
}

it('six members edit a large map and make a request, long after their earlier edits', async () => {
  const { cluster, members, sentBytes } = await withLargeMap(6)
  for (const { node } of members) node.handle<string>('read', (name) => node.kv.get('map', lastWriterMap())?.get(name))
  const call = async (member: Member, index: number, value: number) => {
    await edit(member, (map) => map.set(`entry ${index}`, value))
    expect(await member.node.request(`m${(index + 1) % 6}`, 'read', `entry ${index}`)).toBe(value)
  }
  const round = (value: number) => cluster.finish(Promise.all(members.map((each, at) => call(each, at, value))))
  await round(-1)
  for (const value of [-2, -3]) {
    for (const [index, member] of members.entries()) await edit(member, (map) => map.set(`old ${index}`, value))
    await cluster.wait(6000)
    const before = sentBytes()
    await round(value)
    expect((sentBytes() - before) / members.length).toBeLessThan(2000)
  }
})

it.each([0, 6000])('the first call %i ms after a large edit sends little, while its receiver writes', async (ms) => {
  const { cluster, members, sentBytes } = await start(2)
  const [caller, receiver] = members
  receiver!.node.handle('size', () => receiver!.node.kv.get('map', lastWriterMap())?.size)
  await edit(caller!, (map) => upTo(10_000).reduce((all, at) => all.set(`entry ${at}`, at), map))
  await cluster.wait(100 + ms)
  const before = sentBytes()
  await edit(receiver!, (map) => map.set('other', 1))
  await edit(caller!, (map) => map.set('last', 1))
  expect(await cluster.finish(caller!.node.request('m1', 'size'))).toBe(10_002)
  expect(sentBytes() - before).toBeLessThan(caller!.node.kv.entry('map')!.sizeBytes / 10)
})

it('a member leaves while the others are writing to a large map', async () => {
  const { cluster, members, sizeBytes } = await withLargeMap(3)
  const [leaver, ...others] = members
  await edit(leaver!, (map) => map.set('last', 1))
  const before = leaver!.sidecar.sentBytes
  let hasLeft = false
  const leaving = leaver!.node.leave().finally(() => (hasLeft = true))
  for (let value = 0; !hasLeft; value++) {
    await edit(others[value % 2]!, (map) => map.set(`entry ${value}`, -1))
    await cluster.wait(0.3)
  }
  await leaving
  expect(others.map(({ node }) => node.kv.get('map', lastWriterMap())?.get('last'))).toEqual([1, 1])
  expect(leaver!.sidecar.sentBytes - before).toBeLessThan(sizeBytes / 4)
})

it.each([0, 60_000])('a member sends a value of 17 MiB once, and leaves %i ms after the write', async (waitMs) => {
  const { cluster, members, sentBytes } = await start(2)
  const [stayer, leaver] = members
  const value = new Uint8Array(randomBytes(17 * 1024 * 1024))
  await leaver!.node.kv.update('large', register, (old) => old.set(value))
  await cluster.wait(waitMs)
  await cluster.finish(leaver!.node.leave())
  expect(stayer!.node.kv.entry('large')?.sizeBytes).toBeGreaterThan(value.length)
  expect(leaver!.warnings).not.toContain('HEARSAY_STORE_NOT_TRANSFERRED')
  expect(sentBytes() / value.length).toBeLessThan(1.1)
})
