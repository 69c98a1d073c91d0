// Changing an object that was read never alters the store, and never passes for a write, even outside strict mode.
import { describe, expect, it } from 'vitest'
import { defineKey, lastWriterMap, orSet, register } from '../src/index.ts'
import { Stores } from './stores.ts'

async function keysWith(value: object) {
  const store = new Stores().start('a')
  const keys = {
    key: store.key(defineKey('key')),
    unset: store.key(defineKey('unset', { default: value as never })),
    map: store.key(defineKey('map', { type: lastWriterMap })),
    set: store.key(defineKey('set', { type: orSet })),
    reg: store.key(defineKey('reg', { type: register })),
  }
  await keys.key.set(value)
  await keys.map.update((map) => map.set('a', value as never))
  await keys.set.update((set) => set.add(value as never))
  await keys.reg.update((state) => state.set(value as never))
  /** Runs code outside strict mode, as in a CommonJS file. */
  const sloppy = async (code: string) => new Function('{ key, unset, map, set, reg }', code)(keys)
  const reads = () => [
    keys.key.get(),
    keys.unset.get(),
    keys.map.get().get('a'),
    ...keys.set.get(),
    keys.reg.get().value,
  ]
  return { store, sloppy, reads }
}

describe.each([
  ['an object', { n: 1, inner: { n: 1 }, list: [1] }],
  ['an object with a date', { n: 1, inner: { n: 1 }, list: [1], at: new Date(5) }],
])('outside strict mode, with %s,', (_, value) => {
  it.each([
    'return key.update((v) => { v.n++; return v })',
    'return key.update(async (v) => { await 0; v.inner.n++; return v })',
    'return key.update((v) => { v.list[0] = 2; return { ...v } })',
    'return key.update((v) => { delete v.n; return v }, { ttlMs: 1000 })',
    'return unset.update((v) => { v.n++; return v })',
    'const v = key.get(); v.n++; return key.set(v)',
    'const v = key.get(); v.n++; return key.update(() => v)',
    'return map.update((m) => { m.get("a").n++; return m })',
    'return map.update((m) => { const v = m.get("a"); v.n++; return m.set("a", v).set("b", 1) })',
    'return map.update((m) => { for (const [, v] of m) v.n++; return m })',
    'const v = map.get().get("a"); v.n++; return map.update((m) => m.set("a", v))',
    'return map.update((m) => { m.b = 1; return m })',
    'return map.update((m) => { delete m.a; return m })',
    'return reg.update((r) => { r.value = 1; return r })',
    'return reg.update((r) => { const v = r.value; v.n++; return r.set(v) })',
    'return set.update((s) => { for (const v of s) v.n++; return s })',
    'const [v] = set.get(); v.n++; return set.update((s) => s.delete(v).add(v))',
  ])('rejects and writes nothing: %s', async (code) => {
    const { store, sloppy } = await keysWith(value)
    const before = store.snapshot()
    await expect(sloppy(code)).rejects.toMatchObject({ code: 'VALUE_INVALID' })
    expect(store.snapshot()).toEqual(before)
  })

  it.each([
    'return key.update((v) => v ?? {})',
    'return key.set({ ...key.get() })',
    'return key.set(key.get(), { ttlMs: 1000 })',
    'return map.update((m) => m.set("a", m.get("a") ?? {}))',
    'return set.update((s) => s.add([...s][0]))',
  ])('accepts %s', async (code) => {
    const { sloppy, reads } = await keysWith(value)
    await sloppy(code)
    expect(reads()).toEqual(Array(5).fill(value))
  })
})

it('a date or bytes that a reader changes alter neither other reads nor a later write', async () => {
  const make = () => ({ at: new Date(5), list: [{ bytes: Uint8Array.of(1) }] })
  const { sloppy, reads } = await keysWith(make())
  const earlier = reads()
  for (const value of reads() as ReturnType<typeof make>[]) {
    value.at.setTime(9)
    value.list[0]!.bytes[0] = 9
  }
  expect([...earlier, ...reads()]).toEqual(Array(10).fill(make()))
  await sloppy('return key.update((v) => ({ ...v, n: 1 }))')
  expect(reads()[0]).toEqual({ ...make(), n: 1 })
})
