// Tests that the cost of one change through the HTTP API does not grow with its collection.
import { type AnyValueType, orSet } from '@hearsay/kv'
import { partitionRingDesc, ringDesc } from '@hearsay/ring'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { MAX_REPEATED_VALUE_BYTES } from '../src/api/kv-watch.ts'
import { MAX_STEPS_PER_TURN } from '../src/pace.ts'
import { type FakeNode, lastWriterMap, nowSeconds, problemType, register, setUp } from './fake-node.ts'
import { data, reader } from './stream-reader.ts'
import { conversions, keyOf, parses } from './work.ts'

const ENTRIES = 2000

afterEach(() => vi.restoreAllMocks())

/** The entry with this index, in the JSON form of a new write. */
const collections: readonly { type: AnyValueType; field: string; entry: (index: number) => object }[] = [
  { type: lastWriterMap, field: 'entries', entry: (index) => ({ value: index }) },
  { type: orSet, field: 'elements', entry: () => ({}) },
  {
    type: ringDesc,
    field: 'ingesters',
    entry: (index) => ({ addr: 'a:1', timestamp: nowSeconds(), state: 'ACTIVE', tokens: [index] }),
  },
]

describe.each(collections)('a large $type.codecId', ({ type, field, entry }) => {
  async function filled() {
    const { call, node } = setUp()
    const put = (entries: object) =>
      call(`/api/v1/kv/large?codec=${type.codecId}`, { method: 'PUT', body: { [field]: entries } })
    await put(Object.fromEntries(Array.from({ length: ENTRIES }, (_, index) => [keyOf(index), entry(index)])))
    const read = async () =>
      ((await (await call('/api/v1/kv/large')).json()) as Record<string, Record<string, object>>)[field]!
    return { call, node, put, read }
  }

  it.each([
    ['a new entry', ENTRIES],
    ['a stored entry', 7],
  ])('converts only the sent entry for a PUT of %s, and gives no ETag', async (_, index) => {
    const { node, put, read } = await filled()
    const work = conversions(node, type)
    const response = await put({ [keyOf(index)]: entry(ENTRIES + 1) })
    expect([response.status, response.headers.get('etag')]).toEqual([200, null])
    expect(work.total).toBeLessThan(10)
    expect(Object.keys(await read())).toHaveLength(Math.max(ENTRIES, index + 1))
  })

  it('is watched in events whose size and cost do not depend on the value', async () => {
    const { call, node, put } = await filled()
    const events = reader(await call('/api/v1/kv/large/watch'))
    await events.next()
    expect(Object.keys(Object(data(await events.next())).value[field])).toHaveLength(ENTRIES)
    const work = conversions(node, type)
    for (const [index, name] of ['first', 'second'].entries()) {
      work.total = 0
      await put({ [name]: entry(ENTRIES + index) })
      const text = await events.next()
      expect(text!.length).toBeLessThan(700)
      expect(Object.keys(Object(data(text)).change[field])).toEqual([name])
      expect(data(text)).toHaveProperty('value', expect.stringMatching(/^omitted: .*GET the key/))
    }
    expect(work.total).toBeLessThan(10)
    await events.cancel()
  })

  it('is converted over many turns for a read, a view and a watch, with the same result', async () => {
    const { call, node } = await filled()
    const work = conversions(node, type)
    const events = reader(await call('/api/v1/kv/large/watch'))
    await events.next()
    const { value } = Object(data(await events.next()))
    const read = await (await call('/api/v1/kv/large')).text()
    const viewed = await (await call('/memberlist?viewKey=large&format=json-pretty')).text()
    expect(work.mostInOneTurn).toBeLessThan(3 * MAX_STEPS_PER_TURN)
    const whole = type.toJson(node.kv.get('large'))
    expect(value).toEqual(whole)
    expect(read).toBe(JSON.stringify(whole))
    expect(viewed).toBe(`${JSON.stringify(whole, undefined, 4)}\n`)
    await events.cancel()
  })

  it('refuses a partial copy without converting the entries that it lacks', async () => {
    const { node, put, read } = await filled()
    const { [keyOf(0)]: first } = await read()
    const work = conversions(node, type)
    const response = await put({ [keyOf(0)]: first })
    expect(await response.json()).toMatchObject({
      status: 409,
      detail: expect.stringContaining(`$.${field}["${keyOf(1)}"] and ${ENTRIES - 2} more: missing`),
    })
    expect(work.total).toBeLessThan(10)
  })
})

it.each([
  ['a map until it outgrows the limit', lastWriterMap, (value: string) => ({ entries: { a: { value } } }), 'string'],
  ['a register of any size', register, (value: string) => ({ value }), 'object'],
])('repeats in a watch %s', async (_, { codecId }, bodyOf, typeOfLarge) => {
  const { call } = setUp()
  const events = reader(await call('/api/v1/kv/key/watch'))
  await events.next()
  const valueAfter = async (length: number) => {
    await call(`/api/v1/kv/key?codec=${codecId}`, { method: 'PUT', body: bodyOf('x'.repeat(length)) })
    return Object(data(await events.next())).value
  }
  expect(await valueAfter(MAX_REPEATED_VALUE_BYTES - 200)).toMatchObject(
    bodyOf('x'.repeat(MAX_REPEATED_VALUE_BYTES - 200)),
  )
  expect(typeof (await valueAfter(MAX_REPEATED_VALUE_BYTES))).toBe(typeOfLarge)
  await events.cancel()
})

describe.each(collections.slice(0, 2))('a body with many entries of a $type.codecId', ({ type, field, entry }) => {
  const url = `/api/v1/kv/large?codec=${type.codecId}`
  const many = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, at) => [keyOf(at), entry(at)]))
  const sizeIn = ({ kv }: FakeNode) => type.names(kv.get('large') ?? type.empty()).length

  it('is parsed and checked in small steps by a PUT and a restore, and is written as one change', async () => {
    const count = ENTRIES
    const { call, node } = setUp()
    const [parsed, converted] = [parses(node, type), conversions(node, type)]
    const created = await call(url, { method: 'PUT', body: { [field]: many(count) } })
    expect(await created.json()).toMatchObject({ version: 1 })
    const backup = await (await call('/api/v1/backup')).text()
    const other = setUp()
    expect((await other.call('/api/v1/restore', { method: 'POST', body: backup })).status).toBe(200)
    expect([sizeIn(other.node), other.node.kv.entry('large')?.version]).toEqual([count, 1])
    expect(Math.max(parsed.mostAtOnce, converted.mostAtOnce)).toBeLessThanOrEqual(128)
  })

  it('gets an ETag if it is a copy of the whole value, and is refused if the copy lacks an entry', async () => {
    const { call } = setUp()
    await call(url, { method: 'PUT', body: { [field]: many(100) } })
    const copy = Object(await (await call('/api/v1/kv/large')).json())
    expect((await call(url, { method: 'PUT', body: copy })).headers.has('etag')).toBe(true)
    delete copy[field][keyOf(70)]
    expect(await problemType(await call(url, { method: 'PUT', body: copy }))).toBe('value-superseded')
  })

  it('stores nothing if its last entry is invalid', async () => {
    const { call, node } = setUp()
    const response = await call(url, { method: 'PUT', body: { [field]: { ...many(100), last: { unknown: 1 } } } })
    expect([response.status, sizeIn(node)]).toEqual([400, 0])
  })

  it.each([
    ['its ETag', '"boot-a-1"', 412, 2],
    ['*', '*', 200, ENTRIES],
  ])('meets If-Match with %s only if that still holds after the check', async (_, etag, status, size) => {
    const { call, node } = setUp()
    await call(url, { method: 'PUT', body: { [field]: { first: entry(0) } } })
    const { fromJson } = type
    const other = fromJson({ [field]: { second: entry(0) } })
    vi.spyOn(node.kv.type(type.codecId)!, 'fromJson').mockImplementationOnce((json) => {
      void node.kv.mergeIn('large', type, other)
      return fromJson(json)
    })
    const response = await call(url, { method: 'PUT', headers: { 'if-match': etag }, body: { [field]: many(ENTRIES) } })
    expect([response.status, sizeIn(node)]).toEqual([status, size])
  })
})

it('keeps both additions of a set element whose two forms occur far apart in a large body', async () => {
  const { call } = setUp()
  const added = (value: object, writer: string) => ({ value, additions: { [writer]: { addedAtMs: Date.now() } } })
  const filler = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [keyOf(at), {}]))
  const elements = { x: added({ a: 1, b: 2 }, 'one'), ...filler, y: added({ b: 2, a: 1 }, 'two') }
  await call('/api/v1/kv/set?codec=hearsay.orSet', { method: 'PUT', body: { elements } })
  const stored = Object.values<{ additions: object }>(Object(await (await call('/api/v1/kv/set')).json()).elements)
  expect(stored.flatMap(({ additions }) => Object.keys(additions))).toEqual(expect.arrayContaining(['one', 'two']))
})

it('converts only the sent owner for a PUT into a large partition ring', async () => {
  const { call, node } = setUp()
  const put = (body: object) => call('/api/v1/kv/ring?codec=partitionRingDesc', { method: 'PUT', body })
  const partition = (id: number) => [id, { id, state: 'PartitionActive', stateTimestamp: nowSeconds(), tokens: [id] }]
  await put({ partitions: Object.fromEntries(Array.from({ length: 200 }, (_, id) => partition(id))) })
  const work = conversions(node, partitionRingDesc)
  const response = await put({
    owners: { a: { ownedPartition: 1, state: 'OwnerActive', updatedTimestamp: nowSeconds() } },
  })
  expect([response.status, node.kv.get('ring', partitionRingDesc)?.owners.size]).toEqual([200, 1])
  expect(work.total).toBeLessThan(10)
})
