// What plain JavaScript does with registers, maps, sets and counters either works, or says what to write instead.
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { counter, defineKey, encodeValue, lastWriterMap, orSet, register } from '../src/index.ts'
import type { AnyValueType } from '../src/types/value-type.ts'
import { Stores } from './stores.ts'

// biome-ignore lint/suspicious/noExplicitAny: the calls are those that the compiler would reject
type Untyped = any
type Edit = (state: Untyped) => unknown

function start(type: AnyValueType) {
  const warnings: string[] = []
  const logger = { warn: (message: string, fields?: Untyped) => void warnings.push(`${fields.code} ${message}`) }
  const store = new Stores().start('a', { logger })
  const key: Untyped = store.key(defineKey('k', { type }))
  return { store, key, warnings }
}

describe.each<[string, AnyValueType, Edit, printed: string, json: string, text?: string]>([
  ['a register', register, (r) => r.set({ on: true }), 'Register { value: { on: true } }', '{"on":true}'],
  ['a register with text', register, (r) => r.set('hi'), "Register { value: 'hi' }", '"hi"', 'hi'],
  ['an empty register', register, (r) => r, 'Register { value: undefined }', 'null', 'undefined'],
  ['a map', lastWriterMap, (m) => m.set('Map', 1), "LastWriterMap(1) { 'Map' => 1 }", '{"Map":1}'],
  [
    'a map with a large integer',
    lastWriterMap,
    (m) => m.set('a', 2n ** 60n),
    "LastWriterMap(1) { 'a' => 1152921504606846976n }",
    '{"a":"1152921504606846976"}',
  ],
  ['an empty map', lastWriterMap, (m) => m, 'LastWriterMap(0) {}', '{}'],
  ['a set', orSet, (s) => s.add('a').add([1]), "OrSet(2) { [ 1 ], 'a' }", '[[1],"a"]'],
  ['a counter', counter, (c) => c.add(7).add(-1), 'Counter { value: 6 }', '6'],
])('%s', (_, type, edit, printed, json, text = json) => {
  it('prints and serializes its contents, as an edit and as a stored value', async () => {
    const { key } = start(type)
    const forms = (state: unknown): string[] => [inspect(state), JSON.stringify(state), `${state}`]
    await key.update((state: unknown) => {
      const edited = edit(state)
      expect(forms(edited)).toEqual([printed, json, text])
      return edited
    })
    expect(forms(key.get())).toEqual([printed, json, text])
  })

  it('is not plain data', () => {
    for (const value of [edit(type.empty()), { nested: [edit(type.empty())] }])
      expect(() => encodeValue(value as never)).toThrow(/an instance of (Register|LastWriterMap|OrSet|Counter)/)
  })
})

it('removed entries are not printed, and the depth of the caller applies', async () => {
  const { key } = start(lastWriterMap)
  await key.update((map: Untyped) => map.set('a', { b: { c: 1 } }).set('gone', 1))
  const { change } = await key.update((map: Untyped) => map.delete('gone'))
  expect([inspect(change), JSON.stringify(change)]).toEqual(['LastWriterMap(0) {}', '{}'])
  expect(inspect([key.get()])).toBe("[ LastWriterMap(1) { 'a' => { b: [Object] } } ]")
  expect(inspect([key.get()], { depth: 0 })).toBe('[ [LastWriterMap] ]')
})

it('a counter converts to its number', async () => {
  const { key } = start(counter)
  let admitted = 0
  for (let at = 0; at < 20; at++) if (!((await key.update((count: Untyped) => count.add(1))).value > 5)) admitted++
  expect([admitted, key.get() + 1, Number(key.get())]).toEqual([5, 21, 20])
})

it.each<[AnyValueType, Edit]>([
  [lastWriterMap, (m) => m.set('a', 1, undefined).set('b', 1, {}).delete(undefined)],
  [lastWriterMap, (m) => (m.has(null) ? m.delete('a') : m)],
  [counter, (c) => c.add('1', { ttlMs: undefined })],
  [counter, (c) => c],
  [register, (r) => r],
  [orSet, (s) => s],
])('a correct call is not reported: %#', async (type, edit) => {
  const { key, warnings } = start(type)
  await key.update(edit)
  await key.update(edit)
  expect(warnings).toEqual([])
})

it.each<[AnyValueType, Edit, code: string, advice: string]>([
  [lastWriterMap, (m) => m.set('a', 1, 50), 'OPTION_INVALID', 'set(name, value, { ttlMs })'],
  [lastWriterMap, (m) => m.set('a', 1, new Date()), 'OPTION_INVALID', 'got a Date'],
  [lastWriterMap, (m) => m.set('1', 1).delete(1), 'VALUE_INVALID', 'use String(name)'],
  [lastWriterMap, (m) => m.set('a', m.get(1) ?? 0), 'VALUE_INVALID', 'use String(name)'],
  [lastWriterMap, (m) => m.set('a', 1).delete('a', 'b'), 'OPTION_INVALID', 'delete(a).delete(b)'],
  [register, (r) => r.set('a', 50), 'OPTION_INVALID', 'set(value, { ttlMs })'],
  [register, (r) => r.clear('field'), 'OPTION_INVALID', 'removes the whole value'],
  [orSet, (s) => s.add(1, 2), 'OPTION_INVALID', 'add(a).add(b)'],
  [orSet, (s) => s.add(1).delete(1, 2), 'OPTION_INVALID', 'delete(a).delete(b)'],
  [counter, (c) => c.add(1, 60_000), 'OPTION_INVALID', 'add(amount, { windowMs })'],
  [counter, (c) => c.clear('ann'), 'OPTION_INVALID', 'removes the whole value'],
  [orSet, (s) => s.add('a', 'b'), 'OPTION_INVALID', 'add(a).add(b)'],
  [lastWriterMap, (m) => m.set('a', 1, '5s'), 'OPTION_INVALID', 'set(name, value, { ttlMs })'],
  [counter, (c) => c.add(1n), 'VALUE_INVALID', 'use Number(amount)'],
  [counter, (c) => c + 1, 'VALUE_INVALID', 'such as add(), not a number'],
  [register, () => 'text', 'VALUE_INVALID', 'such as set(), not a string'],
  [lastWriterMap, (m) => new Map(m).set('a', 1), 'VALUE_INVALID', 'such as set(), not an instance of Map'],
  [lastWriterMap, (m) => ({ ...m, a: 1 }), 'VALUE_INVALID', 'such as set(), not an instance of Object'],
  [orSet, (s) => [...s, 'a'], 'VALUE_INVALID', 'such as add(), not an instance of Array'],
  [orSet, async (s) => new Set(s), 'VALUE_INVALID', 'such as add(), not an instance of Set'],
])('a rejected update says what to write instead: %#', async (type, edit, code, advice) => {
  const { key, store } = start(type)
  await expect(key.update(edit)).rejects.toMatchObject({ code, message: expect.stringContaining(advice) })
  expect(store.keys()).toEqual([])
})

describe.each<[string, AnyValueType, first: Edit, property: string]>([
  ['map[name] = 5', lastWriterMap, (m) => m.set('a', 1), 'name'],
  ['count.value = 5', counter, (c) => c.add(1), 'value'],
])('%s in an update', (_, type, first, property) => {
  it.each([false, true])('is rejected, and stays invisible to readers; the key exists: %s', async (exists) => {
    const { key } = start(type)
    if (exists) await key.update(first)
    const read = (): unknown[] => [key.get()[property], type.empty()[property]]
    const before = read()
    const assigning = key.update((state: object) => Object.assign(state, { [property]: 5 }))
    await expect(assigning).rejects.toMatchObject({ code: 'VALUE_INVALID' })
    expect(read()).toEqual(before)
  })
})
