// Goal: an update of a key with a schema changes only what its callback has changed. Method: real Zod schemas, and a
// second definition of the key that reads what is stored.
import { expect, it } from 'vitest'
import { z } from 'zod'
import { counter, defineKey, KvStore, type StandardSchema } from '../src/index.ts'

async function keyWith(schema: StandardSchema, stored: unknown) {
  const store = new KvStore({ logger: false })
  const raw = store.key(defineKey('k'))
  await raw.set(stored)
  // biome-ignore lint/suspicious/noExplicitAny: each case has a shape of its own
  return { raw, key: store.key(defineKey('k', { value: schema as StandardSchema<any, any> })) }
}

const cents = z.number().transform((amount) => amount * 100)
const row = z.object({ id: z.string(), price: cents })
const rows = [
  { id: 'a', price: 1, note: 'first' },
  { id: 'b', price: 2, note: 'second' },
]
type Row = { id: string; price: number }

it.each<[string, StandardSchema, unknown, (value: never) => unknown, unknown]>([
  ['a transformed field', row, { id: 'a', price: 1 }, (value: Row) => ({ ...value, id: 'b' }), { id: 'b', price: 1 }],
  ['an omitted field', row, rows[0], (value: Row) => ({ ...value, price: 3 }), { ...rows[0], price: 3 }],
  [
    'a field that is changed in place',
    row,
    rows[0],
    (value: Row) => Object.assign(value, { id: 'c' }),
    { ...rows[0], id: 'c' },
  ],
  [
    'a nested object',
    z.object({ row, n: z.number() }),
    { row: rows[0], n: 1 },
    (value: { row: Row }) => ({ row: { ...value.row, id: 'c' }, n: 2 }),
    { row: { ...rows[0], id: 'c' }, n: 2 },
  ],
  ['a removed field', z.object({ a: z.number().optional() }), { a: 1, newer: true }, () => ({}), { newer: true }],
  [
    'a default',
    z.object({ n: z.number(), price: z.number().default(5).pipe(cents) }),
    { n: 1 },
    (value: object) => ({ ...value, n: 2 }),
    { n: 2 },
  ],
  ['a filtered list', z.array(row), rows, (list: Row[]) => list.slice(1), [rows[1]]],
  ['a list reversed in place', z.array(row), rows, (list: Row[]) => list.reverse(), [rows[1], rows[0]]],
  ['a longer list', z.array(cents), [1, 1], (list: number[]) => [7, ...list], [7, 1, 1]],
  [
    'a list with an edited element',
    z.array(row),
    rows,
    (list: Row[]) => list.map((each) => (each.id === 'b' ? { ...each, id: 'c' } : each)),
    [rows[0], { ...rows[1], id: 'c' }],
  ],
])('an update stores only its change to %s', async (_, schema, stored, change, expected) => {
  const { raw, key } = await keyWith(schema, stored)
  await key.update(change as (value: unknown) => unknown)
  expect(raw.get()).toEqual(expected)
})

it('renewing the TTL does not apply a transform again', async () => {
  const { raw, key } = await keyWith(cents, 1)
  await key.update((value) => value, { ttlMs: 60_000 })
  expect([raw.get(), key.get()]).toEqual([1, 100])
})

it('an update that returns the output of a renaming schema rejects', async () => {
  const renaming = z.object({ before: z.number() }).transform(({ before }) => ({ after: before }))
  const { raw, key } = await keyWith(renaming, { before: 1 })
  await expect(key.update(() => ({ after: 2 }))).rejects.toMatchObject({ code: 'VALUE_INVALID' })
  expect(raw.get()).toEqual({ before: 1 })
})

it('set rejects the frozen default itself, and stores an equal object', async () => {
  const key = new KvStore({ logger: false }).key(defineKey('k', { default: { n: 1 } }))
  await expect(key.set(key.get())).rejects.toMatchObject({ code: 'VALUE_INVALID' })
  expect(await key.set(Object.freeze({ n: 1 }))).toMatchObject({ changed: true })
})

it('whenPropagated resolves for an update that has created no key, and rejects a key in the place of its name', async () => {
  const store = new KvStore({ logger: false })
  const key = store.key(defineKey('k', { type: counter }))
  const { change } = await key.update((count) => count)
  expect(await store.whenPropagated('k', { change })).toEqual({ proven: [], unproven: [] })
  await expect(store.whenPropagated('k')).rejects.toMatchObject({ code: 'KEY_UNKNOWN' })
  await expect(store.whenPropagated(key as never)).rejects.toThrow('use `key.name`')
})
