import { type } from 'arktype'
import * as v from 'valibot'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { counter, defineKey, KvStore, register, type StandardSchema } from '../src/index.ts'
import { cluster, soon } from './nodes.ts'

const coded = (code: string, message = /./): Error =>
  expect.objectContaining({ code, message: expect.stringMatching(message) })
const next = async <T>(values: AsyncIterator<T>): Promise<T> => (await values.next()).value
const quietStore = (): KvStore => new KvStore({ logger: false })

it('a defined key replicates its value, and a watcher receives the current value, an update and the deletion', async () => {
  const [a, b] = await cluster('a', 'b')
  const flags = defineKey<{ beta: boolean }>('flags')
  const [writer, reader] = [a!.kv.key(flags), b!.kv.key(flags)]
  const values = reader.watch()
  expect(await values.next()).toEqual({ done: false, value: undefined })
  await writer.set({ beta: true })
  expect(await next(values)).toEqual({ beta: true })
  expect(await next(reader.watch())).toEqual({ beta: true })
  await writer.delete()
  expect(await values.next()).toEqual({ done: false, value: undefined })
  expect(reader.get()).toBeUndefined()
})

it('keys derived with for() from a counter definition are replicated as counters', async () => {
  const nodes = await cluster('a', 'b')
  const hits = defineKey('hits', { type: counter })
  const counts = nodes[0]!.kv.key(hits.for(7)).watch()
  expect((await next(counts)).value).toBe(0)
  for (const node of nodes) await node.kv.key(hits.for(7)).update((count) => count.add(2))
  await soon(() => expect(nodes.map(({ kv }) => kv.get('hits/7', counter)?.value)).toEqual([4, 4]))
  expect((await next(counts)).value).toBe(4)
  expect(nodes[0]!.kv.key(hits.for(8)).get().value).toBe(0)
  expect(() => nodes[0]!.kv.key(defineKey('hits/7')).get()).toThrow(coded('CODEC_MISMATCH'))
})

const shout = (text: string): string => `${text}!`
const schemas: [string, StandardSchema<{ text: string }, { text: string; times: number }>][] = [
  ['Zod', z.object({ text: z.string().transform(shout), times: z.number().default(2) })],
  ['Valibot', v.object({ text: v.pipe(v.string(), v.transform(shout)), times: v.optional(v.number(), 2) })],
  ['ArkType', type({ text: type('string').pipe(shout), times: 'number = 2' })],
]

describe.each(schemas)('a key defined with a %s schema', (_, value) => {
  const greeting = defineKey('greeting', { value })

  it('applies transforms and defaults once', async () => {
    await using store = quietStore()
    const key = store.key(greeting)
    const { value } = await key.set({ text: 'hi' })
    expect([value, key.get(), key.get()]).toEqual(Array(3).fill({ text: 'hi!', times: 2 }))
  })

  it('rejects an invalid write, and keeps the stored value', async () => {
    await using store = quietStore()
    const key = store.key(greeting)
    await key.set({ text: 'hi' })
    await expect(key.set({ text: 1 } as never)).rejects.toEqual(coded('VALUE_INVALID', /new value.*text: /))
    await expect(key.update(async () => ({}) as never)).rejects.toEqual(coded('VALUE_INVALID', /text: /))
    expect(key.get()?.text).toBe('hi!')
  })

  it('hides an invalid stored value from readers, and lets set replace it', async () => {
    const warnings: unknown[] = []
    await using store = new KvStore({ logger: { warn: (_, fields) => void warnings.push(fields) } })
    const key = store.key(greeting)
    await store.update('greeting', register, (state) => state.set({ text: 1 }))
    expect(() => key.get()).toThrow(coded('VALUE_INVALID', /stored value.*text: /))
    await expect(key.update(() => expect.fail('it got the value'))).rejects.toEqual(coded('VALUE_INVALID'))
    const first = next(key.watch())
    expect(warnings).toMatchObject([{ code: 'HEARSAY_VALUE_SKIPPED', key: 'greeting' }])
    await store.update('greeting', register, (state) => state.set({ text: 2 }))
    await key.set({ text: 'repaired' })
    expect((await first)?.text).toBe('repaired!')
  })
})

it('a key defined with an asynchronous schema rejects set, and writes nothing', async () => {
  await using store = quietStore()
  const key = store.key(defineKey('k', { value: z.string().refine(async () => true) }))
  await expect(key.set('a')).rejects.toEqual(coded('OPTION_INVALID', /synchronous schema/))
  expect(store.keys()).toEqual([])
})

it('invalid key definitions, ids and options are rejected', async () => {
  await using store = quietStore()
  expect(() => defineKey('')).toThrow(coded('KEY_EMPTY'))
  for (const id of ['', undefined, Number.NaN, {}])
    expect(() => defineKey('k').for(id as never)).toThrow(coded('KEY_EMPTY'))
  for (const contents of [
    z.string(),
    counter,
    { value: counter },
    { type: z.string() },
    { schema: z.string() },
    { value: z.string(), type: counter },
  ])
    expect(() => defineKey('k', contents as never)).toThrow(coded('OPTION_INVALID'))
  expect(() => store.key('k' as never)).toThrow(coded('OPTION_INVALID', /defineKey/))
  await expect(store.key(defineKey('k')).update(() => 1, { ttl: 1 } as never)).rejects.toEqual(
    coded('OPTION_INVALID', /ttl/),
  )
})
