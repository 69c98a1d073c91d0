// Tests that the cost of one change through the HTTP API does not grow with its collection.
import { type AnyValueType, orSet } from '@hearsay/kv'
import { ringDesc } from '@hearsay/ring'
import { describe, expect, it } from 'vitest'
import { lastWriterMap, nowSeconds, setUp } from './fake-node.ts'
import { conversions, keyOf } from './work.ts'

const ENTRIES = 2000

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
