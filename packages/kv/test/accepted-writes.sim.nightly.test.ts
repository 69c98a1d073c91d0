// Any value that a write accepts must be readable by peers and after a restart, even with arbitrary arguments from
// plain JavaScript.
import { runInNewContext } from 'node:vm'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { KvStore } from '../src/store/kv-store.ts'
import { KvError } from '../src/types/errors.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { type Counter, counter } from '../src/values/counter.ts'
import { type LastWriterMap, lastWriterMap } from '../src/values/last-writer-map.ts'
import { decodeValue, encodeValue, type PlainValue } from '../src/values/msgpack.ts'
import { type OrSet, orSet } from '../src/values/or-set.ts'
import { type Register, register } from '../src/values/register.ts'
import { Stores } from './stores.ts'

const cut = 'see you 😀'.slice(0, 9)
const replaced = 'see you \ufffd'
const nested = (depth: number): unknown => (depth === 0 ? 1 : [nested(depth - 1)])

const piece = fc.constantFrom('a', '\ud83d', '\ude00', '\udcc3', '\udca9', '\ufeff', '\ufffd', '\0', 'x'.repeat(70))
const text = fc.oneof(fc.string({ unit: piece, maxLength: 3 }), fc.constantFrom('__proto__', 'constructor', '5'))
const anything = fc.oneof(
  text,
  fc.constantFrom<unknown>(42, -0, 0.5, 2 ** 53, 5n, null, undefined, true, [5], Symbol('s'), 'y'.repeat(70_000)),
  fc.integer({ min: 62, max: 66 }).map(nested),
  fc.anything({
    key: text,
    values: [text, fc.double(), fc.integer(), fc.constantFrom(null, undefined)],
    maxDepth: 2,
    withBigInt: true,
    withBoxedValues: true,
    withDate: true,
    withMap: true,
    withNullPrototype: true,
    withSparseArray: true,
    withTypedArray: true,
  }),
)
/** Generates mostly valid arguments, so that one invalid argument does not mask another. */
const mostly = (valid: fc.Arbitrary<unknown>): fc.Arbitrary<never> =>
  fc.oneof({ arbitrary: valid, weight: 3 }, anything) as fc.Arbitrary<never>

const write = fc.record({
  key: mostly(text),
  name: mostly(text),
  value: anything as fc.Arbitrary<never>,
  amount: mostly(fc.integer()),
  duration: mostly(fc.constantFrom(undefined, 5000)),
  writer: fc.oneof(text, fc.constant('w'.repeat(600))),
})
type Write = typeof write extends fc.Arbitrary<infer T> ? T : never

const edits: [string, AnyValueType, (state: never, write: Write) => unknown][] = [
  ['register.set', register, (r: Register<unknown>, w) => r.set(w.value, { ttlMs: w.duration })],
  ['map.set', lastWriterMap, (m: LastWriterMap<unknown>, w) => m.set(w.name, w.value, { ttlMs: w.duration })],
  ['set.add', orSet, (s: OrSet<unknown>, w) => s.add(w.value, { ttlMs: w.duration })],
  ['counter.add', counter, (c: Counter, w) => c.add(w.amount, { ttlMs: w.duration })],
  ['counter.add in a window', counter, (c: Counter, w) => c.add(w.amount, { windowMs: w.duration })],
  ['a map from JSON', lastWriterMap, (_, w) => lastWriterMap.fromJson({ entries: { [w.writer]: { value: w.value } } })],
  ['a counter from JSON', counter, (_, w) => counter.fromJson({ counts: { [w.writer]: { epochMs: 1, added: 1 } } })],
  [
    'a set from JSON',
    orSet,
    (_, w) => orSet.fromJson({ elements: { e: { value: w.value, additions: { [w.writer]: { addedAtMs: 1 } } } } }),
  ],
]

const contents = (store: KvStore): unknown =>
  Object.fromEntries(store.keys().map((key) => [key, store.entry(key)!.type.toJson(store.get(key))]))

describe('a write with arguments of any type', () => {
  it.each(edits)(
    'is either rejected with a code, or read identically by the writer, a peer and a restarted store: %s',
    async (_, type, edit) => {
      let acceptedCount = 0
      const property = fc.property(fc.array(write, { minLength: 1, maxLength: 4 }), async (writes) => {
        const stores = new Stores()
        const [store, peer] = [stores.start(writes[0]!.writer), stores.start('peer')]
        for (const each of writes)
          await store
            .update(each.key, type, (state) => edit(state as never, each))
            .then(
              () => acceptedCount++,
              (error: unknown) => expect(error).toBeInstanceOf(KvError),
            )
        const written = contents(store)
        await stores.exchange(store, peer)
        for (const reader of [store, peer, stores.restart(store, 'next')]) expect(contents(reader)).toEqual(written)
      })
      await fc.assert(property, { numRuns: runs(1000) })
      expect(acceptedCount).toBeGreaterThan(0)
    },
  )

  it('is rejected if the name of a map entry is not a string', () => {
    expect(() => lastWriterMap.empty().set(42 as never, 'x')).toThrow('must be a string, not 42')
  })

  it('is rejected if the update function returns a value of another type', async () => {
    const store = new Stores().start('a')
    await store.update('map', lastWriterMap, (map) => map.set('a', 1))
    for (const wrong of [5, {}, new Map(), orSet.empty()] as never[])
      await expect(store.update('map', lastWriterMap, () => wrong)).rejects.toMatchObject({ code: 'VALUE_INVALID' })
    expect(store.get('map', lastWriterMap)?.size).toBe(1)
  })

  it('accepts numeric strings as amounts and durations, but coerces no other type', () => {
    expect(counter.empty().add('5' as never, { ttlMs: '5' as never }).pending).toMatchObject({ added: 5, ttlMs: 5 })
    for (const wrong of [null, true, [5], '', 5n] as never[]) {
      expect(() => counter.empty().add(wrong)).toThrow(KvError)
      expect(() => register.empty().set(1, { ttlMs: wrong })).toThrow(KvError)
    }
  })
})

describe('a string with a lone surrogate', () => {
  it('works as a key, map entry name and set element on every member', async () => {
    const stores = new Stores()
    const [a, b] = [stores.start('a'), stores.start('b')]
    const changes = b.watch(cut)
    await a.update(cut, lastWriterMap, (map) => map.set(cut, { [cut]: cut }))
    await a.update('set', orSet, (set) => set.add(cut))
    await stores.exchange(a, b)
    expect((await changes.next()).value.key).toBe(replaced)
    for (const store of [a, b]) {
      expect(store.get(cut, lastWriterMap)?.get(cut)).toEqual({ [replaced]: replaced })
      expect(store.get('set', orSet)?.has(cut)).toBe(true)
    }
    await b.update(cut, lastWriterMap, (map) => map.delete(cut))
    await b.update('set', orSet, (set) => set.delete(cut))
    await stores.exchange(a, b)
    expect([a.get(cut, lastWriterMap)?.size, a.get('set', orSet)?.size]).toEqual([0, 0])
    expect((await a.delete(cut)).changed).toBe(true)
  })
})

describe('a stored value', () => {
  const readBack = (value: unknown): PlainValue => decodeValue(encodeValue(value as PlainValue))

  it('keeps leading byte order marks in strings and names of any length', () => {
    for (const length of [...Array(130).keys(), 252, 253, 65_532, 65_533]) {
      const marked = `\ufeff${'x'.repeat(length)}`
      const value = [marked, 1, { [marked]: `\ufeff${marked}` }, 'end']
      expect(readBack(value)).toEqual(value)
    }
  })

  it('may come from another JavaScript realm', () => {
    const value = runInNewContext('({ list: [{ when: new Date(5) }], bytes: Uint8Array.of(0, 1, 2).subarray(1) })')
    expect(readBack(value)).toStrictEqual({ list: [{ when: new Date(5) }], bytes: Uint8Array.of(1, 2) })
    for (const source of ['new Map()', 'new (class Point {})()', 'new Date(NaN)', 'new Int8Array(1)'])
      expect(() => readBack(runInNewContext(source))).toThrow(KvError)
  })

  it('may be returned by an async function from another realm', async () => {
    const store = new Stores().start('a')
    await store.update('k', counter, runInNewContext('async (count) => count.add(2)'))
    expect(store.get('k', counter)?.value).toBe(2)
  })

  it('is stored as validated, even if a getter later returns something else', () => {
    const answers: unknown[] = [1, /not plain/]
    expect(readBack(Object.defineProperty({}, 'a', { enumerable: true, get: () => answers.shift() }))).toEqual({ a: 1 })
  })

  it('may have 100,000 rows of 40 fields', () => {
    const row = Object.fromEntries(Array.from({ length: 40 }, (_, index) => [`f${index}`, index]))
    const rows = readBack(new Array(100_000).fill(row)) as PlainValue[]
    expect([rows.length, rows.at(-1)]).toEqual([100_000, row])
  })
})
