// Rings in the store of @hearsay/kv: two stores that exchange their values.
import { KvStore, orSet } from '@hearsay/kv'
import { describe, expect, it } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import type { RingDesc } from '../src/instances/ring-desc.ts'
import { PartitionRing } from '../src/partitions/partition-ring.ts'

const node = (id: string) => {
  const store = new KvStore({ types: [ringDesc] })
  const ring = new Ring({ key: 'workers', store, instance: { id, address: `${id}:1` } })
  return { store, ring, hear: (state: RingDesc | undefined) => store.mergeIn('workers', ringDesc, state!) }
}

describe('a ring in a KvStore', () => {
  it('converges as members join and leave', async () => {
    const [a, b] = [node('a'), node('b')]
    await Promise.all([a.ring.join(), b.ring.join()])
    await a.hear(b.store.entry('workers')!.state as RingDesc)
    await b.hear(a.store.entry('workers')!.state as RingDesc)
    expect(a.ring.hash()).toBe(b.ring.hash())
    expect(a.ring.instances().map(({ id }) => id)).toEqual(['a', 'b'])
    expect(a.ring.owner('job')!.instance.id).toBe(b.ring.owner('job')!.instance.id)
    expect(a.ring.owner('job')!.isLocal).not.toBe(b.ring.owner('job')!.isLocal)

    const changes = a.ring.changes({ initial: false })
    await b.ring.leave()
    await a.hear(b.store.entry('workers')!.state as RingDesc)
    expect((await changes.next()).value).toMatchObject({ left: ['b'], joined: [], changed: [] })
    expect(a.ring.owner('job')).toMatchObject({ instance: { id: 'a' }, isLocal: true })
    await Promise.all([a.ring.close(), b.ring.close()])
    expect(await changes.next()).toMatchObject({ done: true })
    await Promise.all([a.store.close(), b.store.close()])
  })

  it('lets a member rejoin immediately after leaving', async () => {
    const { ring, store } = node('a')
    await ring.join()
    await ring.leave()
    await ring.join()
    expect(ring.instances().map(({ id }) => id)).toEqual(['a'])
    await ring.close()
    await store.close()
  })

  it('ends a change stream before the first read, during a read, and when the loop exits', async () => {
    const { ring, store } = node('a')
    const partitions = new PartitionRing({ key: 'partitions', store })
    for (const changes of [ring.changes({ initial: false }), partitions.changes({ initial: false })])
      await changes.return!()
    expect(store.metrics().watchers).toBe(0)
    for (const changes of [ring.changes({ initial: false }), partitions.changes({ initial: false })]) {
      const next = changes.next()
      expect(await changes.return!()).toMatchObject({ done: true })
      expect(await next).toMatchObject({ done: true })
    }
    const changes = ring.changes({ initial: false })
    await ring.join()
    for await (const { joined } of changes) if (joined.length > 0) break
    expect(store.metrics().watchers).toBe(0)
    await ring.close()
    await store.close()
  })

  it('does not retry a key that cannot hold a ring', async () => {
    const store = new KvStore({ types: [ringDesc] })
    await store.mergeIn('taken', orSet, orSet.empty().add('x'))
    const ring = new Ring({ key: 'taken', store, instance: { id: 'a', address: 'a:1' } })
    await expect(ring.join()).rejects.toMatchObject({ code: 'JOIN_FAILED', cause: { code: 'CODEC_MISMATCH' } })
    expect(store.metrics().casAttempts).toBeLessThanOrEqual(2)
    store.close()
  })

  it('fails to join or leave immediately when the store is closed', async () => {
    const late = node('a')
    late.store.close()
    await expect(late.ring.join()).rejects.toMatchObject({ code: 'JOIN_FAILED', cause: { code: 'CLOSED' } })
    const { ring, store } = node('b')
    await ring.join()
    store.close()
    await expect(ring.leave()).rejects.toMatchObject({ code: 'LEAVE_FAILED', cause: { code: 'CLOSED' } })
  })
})
