// Goal: a copy stays complete at the bounds on compared items. Method: a transfer calls the cursors of its source
// directly, and both have small bounds.
import { expect, it } from 'vitest'
import { KeyRanges } from '../src/lookup/range-set.ts'
import { Cursors } from '../src/moves/cursors.ts'
import { HASH_BYTES } from '../src/moves/item-hashes.ts'
import { MAX_BATCH_ITEMS, Scans } from '../src/moves/scans.ts'
import { MAX_HOOK_MS, TimedHooks } from '../src/moves/timed-hooks.ts'
import { Transfer } from '../src/moves/transfer.ts'
import { VirtualSystem } from './virtual-store.ts'

type Item = { token: number; n: number }

/** Items whose hashes are spread evenly over the ring. */
const spread = (length: number): Item[] =>
  Array.from({ length }, (_, n) => ({ token: Math.floor((n * 2 ** 32) / length), n }))
const readerOf = (items: Item[]) => (keys: KeyRanges) => items.filter(({ token }) => keys.includes({ token }))
const isMissed = ({ n }: Item): boolean => n % 100 === 0

/** The target has the source's items, except every hundredth. */
function stage(items: Item[], { maxComparedItems = 10_000, maxHashCount = 20_000 }) {
  const system = new VirtualSystem()
  /** By cursor. */
  const hashCounts = new Map<number, number>()
  const reads: { share: number; hashCount: number }[] = []
  const faults = { failingRead: 0, losesCloses: false }
  let lastId = 0
  const link = {
    host: { system, knowsCompanions: () => true },
    counters: { itemsSent: 0, bytesSent: 0, itemsReceived: 0, bytesReceived: 0 },
    randomId: () => ++lastId,
    routeTo: (id: string) => id,
    async call(_: string, op: string, request: Parameters<Cursors['skip']>[0] & Parameters<Cursors['read']>[0]) {
      const { cursor, bounds, hashes } = request
      const hashCount = hashCounts.get(cursor) ?? 0
      if (op === 'close') return faults.losesCloses || cursors.close(cursor)
      if (op === 'skip') {
        hashCounts.set(cursor, hashCount + hashes.length / HASH_BYTES)
        return cursors.skip(request)
      }
      if (bounds && reads.push({ share: KeyRanges.ofBounds(bounds).share, hashCount }) === faults.failingRead)
        throw new Error('lost')
      // A response is a copy, and the source reuses its buffer.
      return structuredClone(await cursors.read(request))
    },
  } as never
  const source = { prepare: async () => {}, isBehind: () => false }
  const cursors = new Cursors(link, new Scans({ read: readerOf(items) }, system), source, maxHashCount)

  /** Resolves with the result, and with the items that the target was given. */
  async function copy() {
    const written: unknown[] = []
    const read = readerOf(items.filter((item) => !isMissed(item)))
    const hooks = new TimedHooks({ read, write: (batch) => void written.push(...batch), drop() {} }, system)
    const transfer = new Transfer(
      { id: 'target', link, hooks, stored: KeyRanges.all, onSourceBehind() {} },
      {
        source: 'source',
        layout: {} as never,
        signal: new AbortController().signal,
        isPaced: false,
        maxComparedItems,
        isReplaceable: () => false,
        onBatch() {},
      },
    )
    return { result: await transfer.run(KeyRanges.all), written }
  }
  return { system, reads, faults, copy }
}

it('a copy with too many items is halved until each part is compared in full', async () => {
  const items = spread(6000)
  // The source has capacity for one part, so the hashes of a part that proves too large must be released.
  const { system, reads, copy } = stage(items, { maxComparedItems: 1500, maxHashCount: 1500 })
  expect(await copy()).toEqual({ result: 'done', written: items.filter(isMissed) })
  expect(reads).toEqual(Array(4).fill({ share: 0.25, hashCount: 1485 }))
  expect(system.armed).toBe(0)
})

it.each([1, 2])('a halved copy fails if its part %i fails', async (failingRead) => {
  const { system, reads, faults, copy } = stage(spread(4000), { maxComparedItems: 2000 })
  faults.failingRead = failingRead
  expect((await copy()).result).toBe('failing')
  expect([reads.length, system.armed]).toEqual([failingRead, 0])
})

it('too many items with one hash are copied whole, with a bounded number of hashes', async () => {
  const items = spread(1200).map(({ n }) => ({ token: 12_345, n }))
  const { reads, copy } = stage(items, { maxComparedItems: 100 })
  const { result, written } = await copy()
  expect(result).toBe('done')
  expect(written).toEqual(expect.arrayContaining(items.filter(isMissed)))
  expect(written).toHaveLength(items.length - MAX_BATCH_ITEMS)
  expect(reads.reduce((sum, { share }) => sum + share, 0)).toBe(1)
})

it('a source accepts hashes up to its bound, and sends all other items', async () => {
  const items = spread(3000)
  const { copy } = stage(items, { maxHashCount: 1500 })
  const skipped = new Set(items.filter((item) => !isMissed(item)).slice(0, 1500))
  const expected = { result: 'done', written: items.filter((item) => !skipped.has(item)) }
  expect(await copy()).toEqual(expected)
  expect(await copy()).toEqual(expected)
})

it('the hashes of an abandoned cursor count against other readers until it expires', async () => {
  const items = spread(1000)
  const { system, faults, copy } = stage(items, { maxHashCount: 990 })
  Object.assign(faults, { failingRead: 1, losesCloses: true })
  await copy()
  expect(await copy()).toEqual({ result: 'done', written: items })
  await system.advance(MAX_HOOK_MS)
  expect(await copy()).toEqual({ result: 'done', written: items.filter(isMissed) })
})
