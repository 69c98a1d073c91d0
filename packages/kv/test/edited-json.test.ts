// Tests values that are converted to JSON, edited, and written back.
import { describe, expect, it } from 'vitest'
import { counter, KvStore, lastWriterMap, register } from '../src/index.ts'

describe.each(['update', 'mergeIn'] as const)('an edited copy that is written with %s', (method) => {
  it.each([
    [true, false],
    [false, true],
    [50, 10],
  ])('changes %j to %j', async (before, after) => {
    const store = new KvStore()
    await store.update('r', register, (state) => state.set(before))
    await store.update('m', lastWriterMap, (map) => map.set('a', before).set('b', before))
    const original = register.toJson(store.get('r', register)!)
    const { entries } = lastWriterMap.toJson(store.get('m', lastWriterMap)!)
    const value = register.fromJson({ ...original, value: after })
    const map = lastWriterMap.fromJson({ entries: { ...entries, a: { ...entries.a, value: after } } })
    await (method === 'update' ? store.update('r', register, () => value) : store.mergeIn('r', register, value))
    await (method === 'update' ? store.update('m', lastWriterMap, () => map) : store.mergeIn('m', lastWriterMap, map))

    const written = store.get('r', register)!.written!
    expect(written.value).toBe(after)
    // Other members hold the original, and replace it only with a later write.
    expect(written.timestampMs).toBeGreaterThan(original.timestampMs!)
    expect(lastWriterMap.toJson(store.get('m', lastWriterMap)!).entries).toMatchObject({
      a: { value: after },
      b: entries.b,
    })
    await store.close()
  })
})

it("rejects a counter's edited value, but not of a total from after an expiry", () => {
  const counts = { a: { epochMs: 1, added: 50 }, b: { epochMs: 1, added: 5, expiresAtMs: 2 } }
  for (const value of [55, 50]) expect(counter.fromJson({ value, counts }).value).toBe(55)
  expect(() => counter.fromJson({ value: 10, counts })).toThrow('use `{ add }`')
})
