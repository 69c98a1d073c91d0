// Goal: the deletions in the snapshots of each earlier commit still count, and the release reads the current log.
// Method: their real code, with full states, gossip and snapshots passed by hand on virtual time.

import { KvStore, type KvStoreOptions, register } from '@hearsay/kv'
import { growOnlySet } from '@hearsay/kv/test/grow-only-set.ts'
import { World } from '@hearsay/simulator'
import { DATA_WRITERS, importReleased, RELEASE, type Release, writersSince } from '@hearsay/test-kit/releases.ts'
import { advance } from '@hearsay/test-kit/simulation/time.ts'
import { describe, expect, it } from 'vitest'

const ABSENCE_MS = 11 * 60_000
const source = { from: '10.0.0.1:7946', channel: 'stream' } as const

async function stores(release: Release) {
  const world = new World({ seed: 1 })
  const released = await importReleased<{ KvStore: typeof KvStore; register: typeof register }>(release, 'kv')
  const options = (name: string) => ({ system: world.system(name), writer: name }) as unknown as KvStoreOptions
  const tell = async (from: KvStore, to: KvStore): Promise<void> => {
    to.delegate().mergeRemoteState(from.delegate().localState(true), true, source)
    await advance(world, 10)
  }
  const old = new released.KvStore(options('old'))
  for (const key of ['kept', 'deleted', 'cleared']) await old.update(key, released.register, (state) => state.set(1))
  const current = new KvStore(options('current'))
  return { world, released, options, tell, old, current }
}

const liveKeys = (store: KvStore): string[] => store.keys().filter((key) => Object(store.get(key)).value === 1)

async function deleteAndForget(world: World, store: KvStore): Promise<void> {
  await store.delete('deleted')
  await store.update('cleared', register, (state) => state.clear())
  await advance(world, ABSENCE_MS)
}

describe.each(DATA_WRITERS)('a store of %s', (release) => {
  it("leaves a snapshot whose deletion of a custom value withholds another member's stale copy", async () => {
    const { world, options, tell, old } = await stores(release)
    old.declare(growOnlySet)
    await old.mergeIn('set', growOnlySet, ['old'])
    const snapshots = [old.snapshot()]
    await advance(world, 1000)
    await old.delete('set')
    snapshots.push(old.snapshot())
    await advance(world, ABSENCE_MS)
    const [stale, informed] = snapshots.map((snapshot) => {
      const store = new KvStore({ ...options('restored'), types: [growOnlySet], logger: false })
      store.restore(snapshot)
      return store
    }) as [KvStore, KvStore]
    informed.useHints()
    await tell(informed, stale)
    stale.useHints()
    expect([stale.get('set'), stale.withheld().map(({ value }) => value)]).toEqual([undefined, [['old']]])
  })

  it('writes snapshots that restore completely, and then lose only keys that were deleted since', async () => {
    const { world, options, tell, old, current } = await stores(release)
    await tell(old, current)
    const saved = old.snapshot()
    await deleteAndForget(world, current)
    const back = new KvStore(options('back'))
    back.restore(saved)
    expect(liveKeys(back)).toEqual(['cleared', 'deleted', 'kept'])
    await tell(current, back)
    expect(liveKeys(back)).toEqual(['kept'])
  })
})

describe('a store of the release', () => {
  it('accepts a full state and a snapshot that contain a deletion log', async () => {
    const { world, released, options, tell, old, current } = await stores(RELEASE)
    await tell(old, current)
    await deleteAndForget(world, current)
    const [joined, restored] = [new released.KvStore(options('joined')), new released.KvStore(options('restored'))]
    const rejected: unknown[] = []
    for (const store of [joined, restored]) store.on('rejected', (rejection) => rejected.push(rejection))
    await tell(current, joined)
    restored.restore(current.snapshot())
    expect([joined.keys(), restored.keys(), rejected]).toEqual([['kept'], ['kept'], []])
  })

  it('does not resurrect a deleted key, and receives the deletion', async () => {
    const { world, options, tell, old, current } = await stores(RELEASE)
    await tell(old, current)
    await deleteAndForget(world, current)
    const successor = new KvStore(options('successor'))
    await tell(current, successor)
    successor.delegate().attach({
      memberCount: () => 2,
      broadcast: ({ payload }) => old.delegate().onMessage(payload, source),
    })
    await tell(old, successor)
    await advance(world, 10)
    expect([successor.keys(), liveKeys(old)]).toEqual([['kept'], ['kept']])
  })
})

it.each([
  ...writersSince('addca39').map((writer) => [writer, 'today', 'snapshot'] as const),
  [RELEASE, 'today', 'full state'],
  ['today', RELEASE, 'snapshot'],
  ['today', RELEASE, 'full state'],
] as const)(
  'a log that %s wrote and %s read from a %s removes deleted keys from a stale store',
  async (writer, reader, way) => {
    const release = (writer === 'today' ? reader : writer) as Release
    const { world, released, options, tell, old: stale } = await stores(release)
    const [writing, reading] = writer === 'today' ? [{ KvStore, register }, released] : [released, { KvStore }]
    const deleter = new writing.KvStore(options('deleter'))
    await tell(stale, deleter)
    await deleter.delete('deleted')
    await deleter.update('cleared', writing.register, (state) => state.clear())
    await advance(world, ABSENCE_MS)
    // The tombstones are gone, so only the log knows of the deletions.
    expect(deleter.keys()).toEqual(['kept'])
    const warnings: unknown[] = []
    const logger = { warn: (message: string) => void warnings.push(message) }
    const successor = new reading.KvStore({ ...options('successor'), logger })
    if (way === 'snapshot') successor.restore(deleter.snapshot())
    else await tell(deleter, successor)
    expect(liveKeys(stale).sort()).toEqual(['cleared', 'deleted', 'kept'])
    await tell(stale, successor)
    expect([liveKeys(successor), warnings]).toEqual([['kept'], []])
  },
)
