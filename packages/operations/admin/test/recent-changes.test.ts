// Tests that the list of changes takes its facts from the type of a value, and not from the names in it.
import { counter, lastWriterMap, orSet, register } from '@hearsay/kv'
import { createNode, memoryNetwork, ringDesc } from '@hearsay/node'
import { expect, it, onTestFinished } from 'vitest'
import { Changes, MAX_COMPARED_ENTRIES } from '../src/overview/changes.ts'

const NAME = 'web-1.prod.example.com'

/** The overview knows nothing about the layout of a type with this ID. */
const custom = { ...lastWriterMap, codecId: 'example.custom' }

async function setUp() {
  const node = await createNode({ name: NAME, transport: memoryNetwork(), logger: false, values: [custom] })
  onTestFinished(() => node.close())
  const changes = new Changes()
  const watch = node.kv.watch('key')[Symbol.asyncIterator]()
  /** Resolves with the listed change after a write, which is recorded as if it came from another member. */
  async function after(write: Promise<unknown>) {
    await write
    changes.add(node.kv, { ...(await watch.next()).value, origin: 'remote' }, Date.now())
    return changes.latest.at(-1)!
  }
  return { kv: node.kv, changes, after }
}

const long = 'x'.repeat(200)

it.each([
  [{ beta: true, dark: true }, { beta: true }, [{ name: 'dark', before: 'true', removed: true }]],
  [{ writer: 'a' }, { writer: 'b' }, [{ name: 'writer', before: '"a"', after: '"b"' }]],
  [{ timestamp: 1 }, { timestamp: 2 }, [{ name: 'timestamp', before: '1', after: '2' }]],
  [{ timestampMs: 1 }, { timestampMs: 2 }, [{ name: 'timestampMs', before: '1', after: '2' }]],
  [
    { 'a.b': 1 },
    { a: { b: 1 } },
    [
      { name: 'a.b', after: '1' },
      { name: '"a.b"', removed: true },
    ],
  ],
  [
    { a: 1 },
    {},
    [
      { name: '', after: '{}' },
      { name: 'a', removed: true },
    ],
  ],
  [1, '1', [{ name: '', before: '1', after: '"1"' }]],
  [`${long}a`, `${long}b`, [{ name: '' }]],
  [`${long}Aa`, `${long}BB`, [{ name: '' }]],
  [[...'12345678', 'Aa'], [...'12345678', 'BB'], [{ name: '' }]],
  [new Date(0), new Date(0).toISOString(), [{ before: 'Date(1970-01-01T00:00:00.000Z)' }]],
  [[{ at: new Date(0) }], [{ at: new Date(0).toISOString() }], [{ after: '[{"at":"1970-01-01T00:00:00.000Z"}]' }]],
  [{ a: Buffer.from('hi') }, { a: 'aGk=' }, [{ name: 'a', before: 'Bytes(aGk=)', after: '"aGk="' }]],
  [Number.NaN, 'NaN', [{ before: 'NaN', after: '"NaN"' }]],
  [2n ** 60n, `${2n ** 60n}`, [{ before: `${2n ** 60n}n` }]],
])('lists the difference when a register changes (case %#)', async (first, second, fields) => {
  const { kv, after } = await setUp()
  await after(kv.update('key', register, (value) => value.set(first)))
  const change = await after(kv.update('key', register, (value) => value.set(second)))
  expect(change).toMatchObject({ routine: false, fields: fields.map((field) => ({ ...field, writer: NAME })) })
  expect(change.fields.filter(({ unit }) => unit)).toEqual([])
})

it('lists the removal and the return of a map entry under its whole name', async () => {
  const { kv, after } = await setUp()
  const set = () => after(kv.update('key', lastWriterMap, (map) => map.set('a.b', 1)))
  await set()
  const removal = await after(kv.update('key', lastWriterMap, (map) => map.delete('a.b')))
  expect(removal.fields).toMatchObject([{ entry: 'a.b', before: '1', removed: true }])
  expect((await set()).fields).toEqual([
    { path: 'entries.a.b.value', entry: 'a.b', name: '', after: '1', writer: NAME },
  ])
})

it('lists the elements that are added to and removed from a set', async () => {
  const { kv, after } = await setUp()
  await after(kv.update('key', orSet, (set) => set.add('kept')))
  expect((await after(kv.update('key', orSet, (set) => set.add('a.b')))).fields).toMatchObject([{ after: '"a.b"' }])
  const removal = await after(kv.update('key', orSet, (set) => set.delete('a.b')))
  expect(removal.fields).toMatchObject([{ before: '"a.b"', removed: true }])
})

it.each([false, true])(
  'lists a removed entry of a custom type, and not its tombstone (page opened later: %s)',
  async (isOpenedLater) => {
    const { kv, changes, after } = await setUp()
    await after(kv.update('key', custom, (map) => map.set('kept', 1).set('gone', 2).set('old', 3)))
    await after(kv.update('key', custom, (map) => map.delete('old')))
    if (isOpenedLater) for (const entry of kv.scan()) changes.begin(entry)
    const { fields } = await after(kv.update('key', custom, (map) => map.delete('gone')))
    expect(fields).toContainEqual(expect.objectContaining({ name: 'entries.gone.value', before: '2', removed: true }))
    expect(fields.filter(({ name, removed }) => !removed || !name.startsWith('entries.gone.'))).toEqual([])
  },
)

it('only counts the changed entries of a large value of a custom type', async () => {
  const { kv, after } = await setUp()
  const names = Array.from({ length: MAX_COMPARED_ENTRIES + 1 }, (_, index) => `${index}`)
  await after(kv.update('key', custom, (empty) => names.reduce((map, name) => map.set(name, 0), empty)))
  expect(await after(kv.update('key', custom, (map) => map.set('0', 1)))).toMatchObject({ fields: [], more: 1 })
})

it("lists a counter's total, and not the share of the last writer", async () => {
  const { kv, after } = await setUp()
  await after(kv.mergeIn('key', counter, counter.fromJson({ counts: { other: { epochMs: Date.now(), added: 10 } } })))
  const change = await after(kv.update('key', counter, (count) => count.add(1)))
  expect(change.fields).toMatchObject([{ before: '10', after: '11' }])
})

it('lists a ring instance and its heartbeat under its whole name', async () => {
  const { kv, after } = await setUp()
  const timestamp = Math.floor(Date.now() / 1000)
  const write = (fields: object) =>
    after(kv.mergeIn('key', ringDesc, ringDesc.fromJson({ ingesters: { [NAME]: { addr: 'a:1', ...fields } } })))
  await write({ timestamp: timestamp - 2, read_only: true })
  expect(await write({ timestamp: timestamp - 1 })).toMatchObject({
    routine: false,
    fields: [{ entry: NAME, name: 'read_only', removed: true }],
  })
  expect(await write({ timestamp })).toMatchObject({ routine: true, fields: [{ entry: NAME, renewed: true }] })
})

it("measures the propagation delay from the time of the write, and not from the application's fields", async () => {
  const { kv, changes, after } = await setUp()
  const timestampMs = Date.now() - 60_000
  const value = { timestampMs: Date.now() + 60_000, published_at: Date.now() + 60_000 }
  await after(kv.mergeIn('key', register, register.fromJson({ value, timestampMs, writer: 'other' })))
  expect(changes.spread).toMatchObject({ count: 1, exact: true })
  expect(changes.spread.medianMs).toBeGreaterThanOrEqual(60_000)
})
