// Goal: a ring with `handover` is upgraded from the release and rolled back with no lost write, and a member of the
// release never acts on a move of several instances. Method: real nodes of both on virtual time, under continuous calls.
import { RELEASE } from '@hearsay/test-kit/releases.ts'
import { sleep } from '@hearsay/test-kit/simulation/time.ts'
import { describe, expect, it } from 'vitest'
import { MixedStore, type StoreMember, type Version } from '../mixed-store.ts'

const LIMIT_MS = 300_000
const NO_FAULT = { errors: [], stale: [] }

async function filledStore(version: Version, callerVersion: Version, onDisk = false, count = 4) {
  const store = new MixedStore()
  const caller = await store.finish(store.open('caller', callerVersion))
  const names = Array.from({ length: count }, (_, at) => `a${at}`)
  const instances = await store.finish(store.add(names, version, { onDisk, mayFound: onDisk || undefined }), LIMIT_MS)
  await store.fill(caller)
  return { store, caller, instances }
}

describe.each([
  { where: 'in memory', onDisk: false },
  { where: 'on disk', onDisk: true },
])('a ring $where', ({ onDisk }) => {
  /** Replaces one instance at a time: on disk under its name, and in memory by a new one that starts first. */
  async function deploy(store: MixedStore, instances: StoreMember[], version: Version): Promise<void> {
    for (const [at, old] of instances.entries()) {
      if (onDisk) await store.stop(old).then(() => sleep(store.world, 500))
      instances[at] = (await store.add([onDisk ? old.name : `${old.name}+`], version, { onDisk }))[0]!
      if (!onDisk) await store.stop(old)
      await sleep(store.world, 500)
    }
  }

  it.each<Version>([RELEASE, 'today'])('is upgraded and rolled back while a caller of %s writes', async (version) => {
    const { store, caller, instances } = await filledStore(RELEASE, version, onDisk)
    expect(await store.finish(store.call(caller, deploy(store, instances, 'today')), LIMIT_MS)).toEqual(NO_FAULT)
    expect(store.ledger.length).toBeGreaterThan(210)
    await store.wait(15_000)
    // The writes that an instance missed during its restart have been repaired.
    expect(store.keysWithFewerCopies(caller, 3)).toEqual([])

    expect(await store.finish(store.call(caller, deploy(store, instances, RELEASE)), LIMIT_MS)).toEqual(NO_FAULT)
    await store.wait(5000)
    expect(await store.lostKeys(caller)).toEqual([])
    expect(store.keysWithFewerCopies(caller, 2)).toEqual([])
  })

  it('is rolled back after moves of several instances, and can then still move data', async () => {
    const { store, caller, instances } = await filledStore('today', 'today', onDisk, 3)
    const added = await store.finish(store.add(['b0', 'b1', 'b2'], 'today', { onDisk }), LIMIT_MS)
    expect(store.largestMove).toBeGreaterThan(1)
    store.largestMove = 0
    const leaving = instances.splice(0, 3, ...added)
    await store.finish(Promise.all(leaving.map(({ ring }) => ring.leave({ keepEntry: false }))), LIMIT_MS)
    expect(store.largestMove).toBeGreaterThan(1)
    await store.finish(Promise.all(leaving.map((each) => store.stop(each))))

    const rollBack = async (): Promise<void> => {
      await deploy(store, instances, RELEASE)
      await store.add(['c'], RELEASE, { onDisk })
    }
    expect(await store.finish(store.call(caller, rollBack()), LIMIT_MS)).toEqual(NO_FAULT)
    await store.wait(5000)
    expect(await store.lostKeys(await store.finish(store.open('old caller', RELEASE)))).toEqual([])
    expect(store.keysWithFewerCopies(caller, 2)).toEqual([])
  })
})

it.each([
  { who: 'a caller', version: 'today', callerVersion: RELEASE },
  { who: 'an instance', version: RELEASE, callerVersion: 'today' },
] as const)('each move takes one instance while $who is of the release', async (scene) => {
  const { store, caller } = await filledStore(scene.version, scene.callerVersion, false, 3)
  const joining = store.add(['b0', 'b1', 'b2'], 'today')
  expect(await store.finish(store.call(caller, joining), LIMIT_MS)).toEqual(NO_FAULT)
  expect(store.largestMove).toBe(1)
  const added = await joining
  const completed = (): number => added.reduce((sum, { ring }) => sum + ring.moveMetrics()!.movesCompleted, 0)
  expect(completed()).toBe(3)

  const leaving = Promise.all(added.map(({ ring }) => ring.leave()))
  expect(await store.finish(store.call(caller, leaving), LIMIT_MS)).toEqual(NO_FAULT)
  expect(completed()).toBe(6)
  expect(await store.lostKeys(caller)).toEqual([])
})

describe.each(['join', 'leave'])('a caller of the release that starts during a %s of several instances', (kind) => {
  // With the shorter calls of `write`, the move is about to commit when the caller appears.
  it.each([2, 500])('loses no write and reads nothing stale, with %i ms for each batch', async (writeMs) => {
    const { store, caller, instances } = await filledStore('today', 'today', false, kind === 'join' ? 3 : 6)
    store.writeMs = writeMs
    store.largestMove = 0
    const moving =
      kind === 'join'
        ? store.add(['b0', 'b1', 'b2'], 'today')
        : Promise.all(instances.slice(3).map((each) => store.stop(each)))
    const done = moving.then(() => sleep(store.world, 3000))
    const ofToday = store.call(caller, done)
    await store.until(() => store.largestMove > 1, 30_000)
    const old = await store.finish(store.open('old caller', RELEASE))
    const [oldCalls, calls] = await store.finish(Promise.all([store.call(old, done), ofToday]), LIMIT_MS)

    // Its calls may reject until the move has ended, or has been undone.
    expect(store.writersInLargeMoves).not.toContain(old.name)
    expect(oldCalls.stale).toEqual([])
    expect(calls).toEqual(NO_FAULT)
    await store.fill(old, 20)
    expect([...(await store.lostKeys(old)), ...(await store.lostKeys(caller))]).toEqual([])
    await store.wait(15_000)
    expect(store.keysWithFewerCopies(caller, 2)).toEqual([])
  })
})
