// Goal: the traffic of `whenPropagated(key)` follows the change, and a member that lacks the rest of the value never
// confirms it. Method: whole nodes on virtual time, whose stores count the bytes that they receive.
import { type AnyValueType, KvStore, type LastWriterMap, type PlainValue } from '@hearsay/kv'
import { lastWriterMap } from '@hearsay/node'
import { partitionRingDesc, ringDesc } from '@hearsay/ring'
import { type Member, trio, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { describe, expect, it } from 'vitest'

const ENTRIES = 5000
const UPDATES = 300

type LargeMap = LastWriterMap<PlainValue>

async function withLargeMap() {
  const members = await trio()
  const { cluster, a } = members
  const { kv } = a.node
  await kv.update('k', lastWriterMap, (map) => upTo(ENTRIES).reduce((all, at) => all.set(`entry ${at}`, at), map))
  await cluster.wait(2000)
  const write = async (at: number) => {
    await kv.update('k', lastWriterMap, (map) => map.set(`entry ${at}`, -at))
    return kv.whenPropagated('k')
  }
  return { ...members, write, sizeBytes: kv.entry('k')!.sizeBytes }
}

/** Stores edits without broadcasting them, as if every message had been lost. */
async function editUnsent({ node, process }: Member, ...edits: ((map: LargeMap) => LargeMap)[]): Promise<void> {
  const copy = new KvStore({ system: process.options.system })
  copy.restore(node.kv.snapshot())
  for (const edit of edits) await copy.update('k', lastWriterMap, edit)
  node.kv.restore(copy.snapshot())
}

const receivedBytes = ({ node }: Member): number => node.kv.metrics().peerMessagesReceivedBytes
const mapOn = ({ node }: Member) => node.kv.get('k', lastWriterMap)
const tombstonesOn = ({ node }: Member): number => (node.kv.entry('k')!.state as LargeMap).tombstoneCount

describe(`whenPropagated(key) for a map of ${ENTRIES} entries`, () => {
  it.each(['in turn', 'at once'])(
    `sends the map at most once for ${UPDATES} updates that are awaited %s`,
    async (order) => {
      const { cluster, b, c, write, sizeBytes } = await withLargeMap()
      const before = receivedBytes(b)
      const checked = async (at: number) => {
        expect((await write(at)).proven).toHaveLength(2)
        for (const member of [b, c]) expect(mapOn(member)?.get(`entry ${at}`)).toBe(-at)
      }
      const updates = upTo(UPDATES).map((at) => at + 1)
      if (order === 'at once') await cluster.finish(Promise.all(updates.map(checked)))
      else for (const at of updates) await cluster.finish(checked(at))
      expect(receivedBytes(b) - before).toBeLessThan(sizeBytes + 300 * UPDATES)
    },
  )

  it('sends only digests and the changed entries on the first call', async () => {
    const { cluster, b, write, sizeBytes } = await withLargeMap()
    const before = receivedBytes(b)
    expect((await cluster.finish(write(1))).proven).toHaveLength(2)
    expect(mapOn(b)?.get('entry 1')).toBe(-1)
    expect(receivedBytes(b) - before).toBeLessThan(sizeBytes / 10)
  })

  it('delivers the tombstone of an entry that a member never had', async () => {
    const { cluster, a, b } = await withLargeMap()
    const { kv } = a.node
    await editUnsent(
      a,
      (map) => map.set('brief', 1),
      (map) => map.delete('brief'),
    )
    expect([a, b].map(tombstonesOn)).toEqual([1, 0])
    expect((await cluster.finish(kv.whenPropagated('k'))).proven).toHaveLength(2)
    expect(tombstonesOn(b)).toBe(1)
  })

  it.each([
    ['a write', (map: LargeMap) => map.set('entry 7', 'new'), 'new'],
    ['a removal', (map: LargeMap) => map.delete('entry 7'), undefined],
  ])('delivers %s that a member has missed, without the rest', async (_, edit, expected) => {
    const { cluster, a, b, sizeBytes } = await withLargeMap()
    const { kv } = a.node
    await editUnsent(a, edit)
    expect([a, b].map((member) => mapOn(member)?.get('entry 7'))).toEqual([expected, 7])
    const before = receivedBytes(b)
    expect((await cluster.finish(kv.whenPropagated('k'))).proven).toHaveLength(2)
    expect(mapOn(b)?.get('entry 7')).toBe(expected)
    expect(receivedBytes(b) - before).toBeLessThan(sizeBytes / 10)
  })

  it('sends nothing if the members have confirmed the same value', async () => {
    const { cluster, a, b, write } = await withLargeMap()
    await cluster.finish(write(1))
    const before = receivedBytes(b)
    expect((await cluster.finish(a.node.kv.whenPropagated('k'))).proven).toHaveLength(2)
    expect(receivedBytes(b) - before).toBeLessThan(1000)
  })

  it('waits for the entries that another member has written since the last confirmation', async () => {
    const { cluster, a, b, c, write } = await withLargeMap()
    await cluster.finish(write(1))
    cluster.isolate(c, [a, b])
    await b.node.kv.update('k', lastWriterMap, (map) => map.set('of b', 1))
    await cluster.wait(100)
    let isConfirmed = false
    void a.node.kv.whenPropagated('k').then(
      () => (isConfirmed = true),
      () => {},
    )
    await cluster.wait(1000)
    expect([mapOn(a)?.get('of b'), isConfirmed]).toEqual([1, false])
  })

  it('sends the whole map to a member that has restarted with an empty store', async () => {
    const { cluster, b, write } = await withLargeMap()
    await cluster.finish(write(1))
    cluster.crash(b.node.name)
    // Without a seed, the new process receives no state, and the writer still lists its predecessor.
    const restarted = await cluster.start(b.node.name)
    const { proven } = await cluster.finish(write(2))
    expect(proven).toContain(b.node.name)
    expect(mapOn(restarted)?.size).toBe(ENTRIES)
  })
})

const tokensOf = (at: number): number[] => upTo(128).map((index) => index * 2 ** 24 + at)

it.each([
  [
    'a ring',
    ringDesc as AnyValueType,
    (at: number, timestamp: number) => ({ addr: 'a:1', timestamp, state: 'ACTIVE', tokens: tokensOf(at) }),
    'ingesters',
  ],
  [
    'a partition ring',
    partitionRingDesc as AnyValueType,
    (id: number, stateTimestamp: number) => ({ id, stateTimestamp, state: 'PartitionActive', tokens: tokensOf(id) }),
    'partitions',
  ],
])('whenPropagated(key) sends a small part of %s after each change', async (_, type, entry, field) => {
  const { cluster, a, b } = await trio()
  const { kv } = a.node
  await kv.update('clock', lastWriterMap, (map) => map.set('now', 1))
  const seconds = Math.floor(kv.entry('clock')!.updatedAt / 1000)
  const write = (ids: readonly number[], at: number) =>
    kv.mergeIn('r', type, type.fromJson({ [field]: Object.fromEntries(ids.map((id) => [id, entry(id, at)])) }))
  await write(upTo(200), seconds)
  await cluster.wait(2000)
  for (const id of [1, 2]) {
    const before = receivedBytes(b)
    await write([id], seconds + 1)
    expect((await cluster.finish(kv.whenPropagated('r'))).proven).toHaveLength(2)
    expect(type.toJson(b.node.kv.get('r'))).toEqual(type.toJson(kv.get('r')))
    expect(receivedBytes(b) - before).toBeLessThan(kv.entry('r')!.sizeBytes / 10)
  }
})

it('still compares values after a burst of more comparisons than a member lets wait', async () => {
  const { cluster, a, b, sizeBytes } = await withLargeMap()
  const { kv } = a.node
  const keys = upTo(300).map((at) => `burst ${at}`)
  for (const key of keys) await kv.update(key, lastWriterMap, (map) => map.set('entry', 'x'.repeat(17_000)))
  await cluster.wait(2000)
  await cluster.finish(Promise.all(keys.map((key) => kv.whenPropagated(key))))
  const before = receivedBytes(b)
  expect((await cluster.finish(kv.whenPropagated('k'))).proven).toHaveLength(2)
  expect(receivedBytes(b) - before).toBeLessThan(sizeBytes / 10)
})
