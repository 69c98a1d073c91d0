// Goal: an update of a key with a schema never transforms a part of the value twice. Method: real Zod schemas, and a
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

it.each<[string, StandardSchema, unknown, (value: never) => unknown]>([
  ['a field', z.object({ n: z.number(), cents }), { n: 1, cents: 1 }, (value: object) => ({ ...value, n: 2 })],
  ['an element', z.array(cents), [1, 2], (list: number[]) => list.slice(1)],
  [
    'a default',
    z.object({ n: z.number(), cents: cents.prefault(5) }),
    { n: 1 },
    (value: object) => ({ ...value, n: 2 }),
  ],
])('an update rejects if it would transform %s again', async (_, schema, stored, change) => {
  const { raw, key } = await keyWith(schema, stored)
  await expect(key.update(change as (value: unknown) => unknown)).rejects.toThrow('a second time')
  expect(raw.get()).toEqual(stored)
})

it.each<[string, StandardSchema, unknown, unknown]>([
  ['fills in a default', z.object({ n: z.number(), on: z.boolean().default(true) }), { n: 1 }, { n: 2, on: true }],
  ['trims', z.object({ n: z.number(), text: z.string().trim() }), { n: 1, text: ' a' }, { n: 2, text: 'a' }],
  ['coerces', z.object({ n: z.number(), id: z.coerce.bigint() }), { n: 1, id: '7' }, { n: 2, id: 7n }],
  ['keeps other fields', z.looseObject({ n: z.number() }), { n: 1, newer: true }, { n: 2, newer: true }],
])('an update works with a schema that %s', async (_, schema, stored, expected) => {
  const { key } = await keyWith(schema, stored)
  await key.update((value) => ({ ...value, n: 2 }))
  expect(key.get()).toEqual(expected)
})

it('an update may return a transformed field as the input of its schema', async () => {
  const { key } = await keyWith(z.object({ n: z.number(), cents }), { n: 1, cents: 1 })
  await key.update((value) => ({ n: 2, cents: value.cents / 100 }))
  expect(key.get()).toEqual({ n: 2, cents: 100 })
})

it.each<[string, StandardSchema]>([
  ['shares its default', z.object({ inner: z.object({ list: z.array(z.number()) }).default({ list: [] }) })],
  [
    'freezes its output',
    z.object({ inner: z.object({ list: z.array(z.number()).readonly() }).prefault({ list: [] }) }),
  ],
])('a change in place is stored if the schema %s', async (_, schema) => {
  const { raw, key } = await keyWith(schema, {})
  await key.update((value) => {
    value.inner.list.push(1)
    return value
  })
  expect(raw.get()).toEqual({ inner: { list: [1] } })
  expect((await keyWith(schema, {})).key.get()).toEqual({ inner: { list: [] } })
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
