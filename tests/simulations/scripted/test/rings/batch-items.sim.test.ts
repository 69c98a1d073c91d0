// Goal: `batch` reports each item as soon as it has a quorum, and a hedged read asks only as many replicas as it needs.
// Method: whole nodes on virtual time, whose handlers echo their keys.
import { defineRequest, type ItemResponse } from '@hearsay/node'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { ReplicatedStore } from '@hearsay/test-kit/simulation/replicated-store.ts'
import { describe, expect, it, vi } from 'vitest'

const echo = defineRequest<string[], string[]>('echo')
const keys = upTo(60).map((index) => `key-${index * 7919}`)
const hedged = { op: 'read', hedgeAfterMs: 100 } as const

async function storesOf(names: readonly string[], hooks: object | null = {}) {
  const cluster = await ReplicatedStore.create()
  const stores = await cluster.add(names, () => ({ hooks }))
  const received = new Map<string, string[]>()
  const faults = new Map<string, 'throws' | 'hangs' | 'lags'>()
  for (const { name, node } of stores)
    node.rpc(echo).handle((body) => {
      received.getOrInsert(name, []).push(...body)
      if (faults.get(name) === 'throws') throw new Error('refused')
      if (faults.get(name) === 'lags')
        return new Promise<string[]>((resolve) => cluster.world.schedule(3000, () => resolve(body)))
      return faults.has(name) ? new Promise<never>(() => {}) : body
    })
  await cluster.wait(2000)
  const decided = new Map<string, ItemResponse<string[]>[]>()
  const onQuorum = (index: number, responses: ItemResponse<string[]>[]) => {
    expect(decided.has(keys[index]!)).toBe(false)
    decided.set(keys[index]!, responses)
  }
  function batch(options = {}, { ring } = cluster as Pick<ReplicatedStore, 'ring'>) {
    received.clear()
    decided.clear()
    return ring.rpc(echo).batch(keys, { key: (key) => key, onQuorum, ...options })
  }
  const replicasOf = (key: string) =>
    cluster.ring
      .view()
      .preferred(key)
      .map(({ id }) => id)
  const sentCount = () => [...received.values()].flat().length
  return { cluster, stores, received, faults, decided, batch, replicasOf, sentCount }
}

describe('onQuorum', () => {
  it("passes each item the responses of a majority of its replicas, and its index in each one's body", async () => {
    const { cluster, decided, batch, replicasOf } = await storesOf(['a', 'b', 'c', 'd', 'e'])
    await cluster.finish(batch())
    expect(decided.size).toBe(keys.length)
    for (const [key, responses] of decided) {
      expect(responses.map(({ answer, index }) => answer[index])).toEqual([key, key])
      expect(replicasOf(key)).toEqual(expect.arrayContaining(responses.map(({ instance }) => instance)))
    }
  })

  it.each(['throws', 'hangs', 'crashes'] as const)(
    'decides the other items if each of two replicas %s',
    async (fault) => {
      const { cluster, stores, faults, decided, batch, replicasOf } = await storesOf(['a', 'b', 'c', 'd', 'e', 'f'])
      if (fault === 'crashes') await cluster.kill(...stores.slice(0, 2))
      else faults.set('a', fault).set('b', fault)
      const intact = keys.filter((key) => !['a', 'b'].every((id) => replicasOf(key).includes(id)))
      expect(intact.length).toBeLessThan(keys.length)
      const failure = batch({ timeoutMs: 5000 }).catch((error) => error)
      await cluster.wait(200)
      expect(new Set(decided.keys())).toEqual(new Set(intact))
      expect(await cluster.finish(failure)).toMatchObject({ code: 'NO_QUORUM' })
      expect(decided.size).toBe(intact.length)
    },
  )

  it('rejects for the remaining items if the others are decided after a change of the layout', async () => {
    const { cluster, stores, faults, decided, batch } = await storesOf(['a', 'b', 'c', 'd'])
    faults.set('a', 'throws').set('b', 'throws').set('c', 'lags')
    const failure = batch({ op: 'read' }, stores[3]).catch((error) => error)
    await cluster.wait(100)
    const joined = cluster.join('e')
    await cluster.wait(3000)
    expect(decided.size).toBeGreaterThan(0)
    expect(await cluster.finish(failure)).toMatchObject({ code: 'NO_QUORUM' })
    await cluster.finish(joined)
  })

  it('rejects the call with what it throws', async () => {
    const { cluster, batch } = await storesOf(['a', 'b', 'c'])
    const onQuorum = () => {
      throw new Error('mistake')
    }
    await expect(cluster.finish(batch({ onQuorum }))).rejects.toThrow('mistake')
  })

  it('causes a warning, and no unhandled rejection, if its promise rejects', async () => {
    const { cluster, batch } = await storesOf(['a', 'b', 'c'])
    using emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    await cluster.finish(batch({ onQuorum: () => Promise.reject(new Error('mistake')) }))
    expect(String(emitWarning.mock.calls[0])).toContain('onQuorum')
  })

  it('is refused in a ring without handover', async () => {
    const { cluster, batch } = await storesOf(['a', 'b', 'c'], null)
    await expect(cluster.finish(batch())).rejects.toMatchObject({ code: 'OPTION_INVALID' })
  })
})

describe('hedgeAfterMs', () => {
  it("asks the caller's own instance and one other", async () => {
    const { cluster, stores, received, batch } = await storesOf(['a', 'b', 'c'])
    await cluster.finish(batch(hedged, stores[1]))
    await cluster.wait(1000)
    expect([received.size, received.get('b')]).toEqual([2, keys])
  })

  it('asks the third replica at once after a failure', async () => {
    const { cluster, stores, faults, decided, batch } = await storesOf(['a', 'b', 'c'])
    faults.set('b', 'throws')
    void batch(hedged, stores[1])
    await cluster.wait(hedged.hedgeAfterMs / 2)
    expect(decided.size).toBe(keys.length)
  })

  it('waits once for a silent replica, avoids it, and returns to it later', async () => {
    const { cluster, stores, received, faults, decided, batch, sentCount } = await storesOf(['a', 'b', 'c'])
    faults.set('b', 'hangs')
    void batch(hedged, stores[1])
    await cluster.wait(hedged.hedgeAfterMs / 2)
    expect(decided.size).toBe(0)
    await cluster.wait(hedged.hedgeAfterMs)
    expect([decided.size, sentCount()]).toEqual([keys.length, 3 * keys.length])
    await cluster.finish(batch(hedged, stores[1]))
    expect(received.has('b')).toBe(false)
    faults.clear()
    await cluster.wait(10_000)
    await cluster.finish(batch(hedged, stores[1]))
    expect(received.has('b')).toBe(true)
  })

  it('is refused for a write, which every replica must receive', async () => {
    const { cluster, batch } = await storesOf(['a'])
    await expect(cluster.finish(batch({ hedgeAfterMs: 100 }))).rejects.toMatchObject({ code: 'OPTION_INVALID' })
  })
})
