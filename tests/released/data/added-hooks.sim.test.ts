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
  // A snapshot can show an instance as it was before it had the hooks, for which a join is refused.
  await store.wait(5000)
  const joins = members.map((each) => store.join(each, { onDisk: true, mayFound: each.name === founder }))
  void Promise.allSettled(joins)
  const copiesOf = (key: string): number => [...store.data.values()].filter((keys) => keys.has(key)).length
  for (let elapsedMs = 0; elapsedMs < 40_000; elapsedMs += 500) {
    await store.wait(500)
    expect(store.ledger.filter((key) => copiesOf(key) < 2)).toEqual([])
  }
  await store.finish(Promise.all(joins), LIMIT_MS)
  expect(store.keysWithFewerCopies(members[0]!, 3)).toEqual([])
  expect(store.ledger.filter((key) => copiesOf(key) !== 3)).toEqual([])
  expect(await store.lostKeys(members[0]!)).toEqual([])
}

it('places all data if every instance had the hooks, and none had founded the ring', async () => {
  const store = await halfDeployed()
  // An instance founds no ring while its seed is stopped.
  const last = await store.finish(store.open(LAST, RELEASE, true, ['a']))
  await store.finish(store.join(last, { onDisk: true }))
  await store.wait(20_000)
  expect(await store.finish(recordOf(last))).toMatchObject({ isUnplaced: true, layout: null })
  store.crash(last)
  await expectAllPlaced(store, NAMES, 'a')
})

it('places all data if an instance of the release has founded the ring with seats for the stopped ones', async () => {
  const store = await halfDeployed()
  const [last] = await store.finish(store.add([LAST], RELEASE, { onDisk: true }))
  await store.wait(20_000)
  expect(await store.finish(last!.ring.moveStatus())).toMatchObject({ unavailable: NAMES.slice(0, -1) })
  await expectAllPlaced(store, NAMES.slice(0, -1))
})

it('refuses a join, and leaves the data alone, while an instance has never had the hooks', async () => {
  const store = await halfDeployed()
  const before = structuredClone(store.data)
  for (const name of ['a', LAST]) {
    const member = await store.finish(store.open(name, 'today', true))
    const joining = store.finish(store.join(member, { onDisk: true, mayFound: name === 'a' }))
    await expect(joining).rejects.toMatchObject({ code: 'MOVE_UNSUPPORTED' })
  }
  await store.wait(20_000)
  expect(store.data).toEqual(before)
})
