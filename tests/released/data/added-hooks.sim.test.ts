// Goal: the directories that the release saved while `handover` was being added to a running ring still open, and their
// data reaches its replicas. Method: its real nodes on simulated disks, stopped in the middle of that deploy.
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'
import { MixedStore, type StoreMember } from '../mixed-store.ts'

const LIMIT_MS = 300_000
const NAMES = ['a', 'b', 'c', 'd', 'e']
const LAST = NAMES.at(-1)!

async function recordOf({ name, process }: StoreMember): Promise<unknown> {
  const bytes = await process.options.system.disk.readFile(`/data/replicas/store/${name}.json`)
  return JSON.parse(new TextDecoder().decode(bytes))
}

/** Returns a stopped ring in which all instances but the last have been given the hooks. */
async function halfDeployed(): Promise<MixedStore> {
  const store = new MixedStore()
  const plain = { onDisk: true, hasHooks: false }
  const instances = await store.finish(store.add(NAMES.slice(0, 3), RELEASE, plain))
  await store.wait(2000)
  await store.fill(instances[0]!)
  // Without hooks, the keys that these two gain stay where they were written.
  instances.push(...(await store.finish(store.add(NAMES.slice(3), RELEASE, plain))))
  await store.wait(2000)
  await store.fill(instances[0]!)
  for (const [at, old] of instances.slice(0, -1).entries()) {
    await store.finish(store.stop(old))
    instances[at] = (await store.finish(store.add([old.name], RELEASE, { onDisk: true })))[0]!
  }
  await store.wait(20_000)
  for (const each of instances.slice(0, -1))
    expect(await store.finish(recordOf(each))).toMatchObject({ isUnplaced: true, layout: null })
  expect(store.keysWithFewerCopies(instances[0]!, 2)).not.toEqual([])
  for (const each of instances) store.crash(each)
  await store.wait(60_000)
  return store
}

/** Starts instances of today, and checks that no key is ever without the two copies that were acknowledged. */
async function expectAllPlaced(store: MixedStore, names: readonly string[], founder?: string): Promise<void> {
  const members: StoreMember[] = []
  for (const name of names) members.push(await store.finish(store.open(name, 'today', true)))
  const joins = members.map((each) => store.join(each, { onDisk: true, mayFound: each.name === founder }))
  const joined = Promise.allSettled(joins)
  const copiesOf = (key: string): number => [...store.data.values()].filter((keys) => keys.has(key)).length
  for (let elapsedMs = 0; elapsedMs < 60_000; elapsedMs += 250) {
    await store.wait(250)
    expect(store.ledger.filter((key) => copiesOf(key) < 2)).toEqual([])
  }
  await store.finish(joined, LIMIT_MS)
  await Promise.all(joins)
  expect(store.keysWithFewerCopies(members[0]!, 3)).toEqual([])
  expect(store.ledger.filter((key) => copiesOf(key) !== 3)).toEqual([])
  expect(await store.lostKeys(members[0]!)).toEqual([])
}

it('places all data if every instance had the hooks, and none had founded the ring', async () => {
  const store = await halfDeployed()
  const [last] = await store.finish(store.add([LAST], RELEASE, { onDisk: true }))
  await store.wait(1000)
  expect(await store.finish(recordOf(last!))).toMatchObject({ isUnplaced: true, layout: null })
  store.crash(last!)
  await expectAllPlaced(store, NAMES, 'a')
})

it('places all data if the last instance founded the ring while the others were stopped', async () => {
  const store = await halfDeployed()
  const [last] = await store.finish(store.add([LAST], RELEASE, { onDisk: true }))
  await store.wait(30_000)
  expect(await store.finish(recordOf(last!))).toMatchObject({ layout: { epoch: 0 } })
  store.crash(last!)
  await expectAllPlaced(store, NAMES, 'a')
})

it('refuses to continue the deploy while an instance lacks the hooks, and places all data once it has them', async () => {
  const store = await halfDeployed()
  const before = structuredClone(store.data)
  for (const name of ['a', LAST]) {
    const member = await store.finish(store.open(name, 'today', true))
    const joining = store.finish(store.join(member, { onDisk: true, mayFound: name === 'a' }))
    await expect(joining).rejects.toMatchObject({ code: 'MOVE_UNSUPPORTED' })
    await store.finish(store.stop(member))
  }
  expect(store.data).toEqual(before)
  await store.finish(store.add([LAST], RELEASE, { onDisk: true }))
  await expectAllPlaced(store, NAMES.slice(0, -1))
})
