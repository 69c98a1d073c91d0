// A change to an object that was read is stored or rejected, and never lost, in strict mode and outside it.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { defineKey, lastWriterMap, orSet, register } from '../src/index.ts'
import { Stores } from './stores.ts'

const folder = mkdtempSync(join(tmpdir(), 'hearsay-commonjs-'))
afterAll(() => rmSync(folder, { recursive: true }))
let fileCount = 0

/** Loads `code` as the body of an async function in a CommonJS file. */
function commonJs(code: string, directive: string): (keys: object) => Promise<unknown> {
  const file = join(folder, `${fileCount++}.cjs`)
  writeFileSync(file, `${directive}\nmodule.exports = async ({ key, unset, map, set, reg, empty }) => { ${code} }`)
  return createRequire(import.meta.url)(file)
}

async function keysWith(value: object, directive = '') {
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
  const run = (code: string) => commonJs(code, directive)({ ...keys, empty: lastWriterMap.empty })
  const reads = () => [
    keys.key.get(),
    keys.unset.get(),
    keys.map.get().get('a'),
    ...keys.set.get(),
    keys.reg.get().value,
  ]
  return { store, run, reads }
}

const plain = { n: 1, inner: { n: 1 }, list: [1] }
const dated = { ...plain, at: new Date(5), bytes: Uint8Array.of(1) }

describe.each([
  ['outside strict mode', ''],
  ['in strict mode', "'use strict'"],
])('%s,', (_, directive) => {
  describe.each<[string, object]>([
    ['v.n++', { n: 2 }],
    ['v.inner.n++', { inner: { n: 2 } }],
    ['v.list.push(2)', { list: [1, 2] }],
    ['delete v.n', { n: undefined }],
    ['v.at.setTime(9)', { at: new Date(9) }],
    ['v.bytes[0] = 9', { bytes: Uint8Array.of(9) }],
  ])('the change %s', (change, changed) => {
    it.each<[string, index: number]>([
      ['key.update((v) => { CHANGE; return v })', 0],
      ['key.update(async (v) => { await 0; CHANGE; return v })', 0],
      ['key.update((v) => { CHANGE; return { ...v } }, { ttlMs: 1000 })', 0],
      ['unset.update((v) => { CHANGE; return v })', 1],
      ['map.update((m) => { const v = m.get("a"); CHANGE; return m.set("a", v) })', 2],
      ['map.update((m) => { const v = m.get("a"); CHANGE; return m.set("a", m.get("a")) })', 2],
      ['map.update((m) => { for (const [k, v] of m) { CHANGE; m = m.set(k, { ...v }) } return m })', 2],
      ['map.update((m) => { const v = m.get("a"); m = m.set("a", v); CHANGE; return m.set("a", { ...v }) })', 2],
      ['map.update(async (m) => { await 0; const v = m.get("a"); CHANGE; return empty().set("a", v) })', 2],
      ['set.update((s) => { const [v] = s; s = s.delete(v); CHANGE; return s.add(v) })', 3],
      ['reg.update((r) => { const v = r.value; CHANGE; return r.set(v) })', 4],
    ])('is stored, and alters no earlier read: %s', async (code, index) => {
      const { run, reads } = await keysWith(dated, directive)
      const earlier = reads()
      await run(`await ${code.replace('CHANGE', change)}`)
      expect(reads()).toEqual(
        Array(5)
          .fill(dated)
          .with(index, { ...dated, ...changed }),
      )
      expect(earlier).toEqual(Array(5).fill(dated))
    })

    it.each([
      'map.update((m) => { const v = m.get("a"); CHANGE; return m })',
      'map.update(async (m) => { await 0; const v = m.get("a"); CHANGE; return m.set("b", 1) })',
      'map.update((m) => { for (const [, v] of m) CHANGE; return m })',
      'map.update((m) => { const v = m.get("a"); m = m.set("a", v); CHANGE; return m })',
      'map.update((m) => { m = m.set("b", m.get("a")); const v = m.get("b"); CHANGE; return m })',
      'set.update((s) => { for (const v of s) CHANGE; return s })',
      'set.update((s) => { const [v] = s; CHANGE; return s.delete(v).add(v) })',
      'reg.update((r) => { const v = r.value; CHANGE; return r })',
    ])('rejects the update if it is not set again: %s', async (code) => {
      const { store, run } = await keysWith(dated, directive)
      const before = store.snapshot()
      await expect(run(`await ${code.replace('CHANGE', change)}`)).rejects.toMatchObject({
        code: 'VALUE_INVALID',
        message: expect.stringContaining('did not set it afterwards'),
      })
      expect(store.snapshot()).toEqual(before)
    })
  })

  it.each([
    'return key.update((v) => { v.n++ })',
    'return key.update((v) => { v.tags = new Set(); return v })',
    'return map.update((m) => { m.get("a").index = new Map(); return m })',
    'return map.update((m) => { m.b = 1; return m })',
    'return map.update((m) => { m.b = 1; return m.set("c", 1) })',
    'return map.update((m) => { m.size = 0; return m })',
    'return reg.update((r) => { r.value = 1; return r })',
  ])('an update rejects and writes nothing: %s', async (code) => {
    const { store, run } = await keysWith(plain, directive)
    const before = store.snapshot()
    await expect(run(code)).rejects.toMatchObject({ code: 'VALUE_INVALID' })
    expect(store.snapshot()).toEqual(before)
  })
})

describe.each([
  ['an object', plain],
  ['an object with a date', dated],
])('outside strict mode, with %s,', (_, value) => {
  it.each([
    'const v = key.get(); v.n++; return key.set(v)',
    'const v = key.get(); v.n++; return key.update(() => v)',
    'const v = unset.get(); v.n++; return unset.update(() => v)',
    'const v = map.get().get("a"); v.n++; return map.update((m) => m.set("a", v))',
    'const [v] = set.get(); v.n++; return set.update((s) => s.delete(v).add(v))',
  ])('rejects and writes nothing: %s', async (code) => {
    const { store, run } = await keysWith(value)
    const before = store.snapshot()
    await expect(run(code)).rejects.toMatchObject({ code: 'VALUE_INVALID' })
    expect(store.snapshot()).toEqual(before)
  })

  it.each([
    'return key.update((v) => v ?? {})',
    'return key.set({ ...key.get() })',
    'return key.set(key.get(), { ttlMs: 1000 })',
    'return map.update((m) => m.set("a", m.get("a") ?? {}))',
    'return map.update((m) => { const v = m.get("a"); v.n++; return m.set("from a template", v) })',
    'return map.update((m) => { const v = m.get("a"); v.n++; return m.set("a", v).size > 0 ? m : empty() })',
    'return set.update((s) => s.add([...s][0]))',
  ])('accepts %s', async (code) => {
    const { run, reads } = await keysWith(value)
    await run(code)
    expect(reads()).toEqual(Array(5).fill(value))
  })
})

it('a change to a copy after its update has ended is not stored', async () => {
  const { run, reads } = await keysWith(plain)
  await run(`const kept = []
    await key.update((v) => { kept.push(v); return v })
    await map.update((m) => { kept.push(m.get("a")); return m.set("a", m.get("a")) })
    for (const v of kept) v.list.push(2)`)
  expect(reads()).toEqual(Array(5).fill(plain))
})

it('a date or bytes that a reader changes alter neither other reads nor a later write', async () => {
  const make = () => ({ at: new Date(5), list: [{ bytes: Uint8Array.of(1) }] })
  const { run, reads } = await keysWith(make())
  const earlier = reads()
  for (const value of reads() as ReturnType<typeof make>[]) {
    value.at.setTime(9)
    value.list[0]!.bytes[0] = 9
  }
  expect([...earlier, ...reads()]).toEqual(Array(10).fill(make()))
  await run('return key.update((v) => ({ ...v, n: 1 }))')
  expect(reads()[0]).toEqual({ ...make(), n: 1 })
})
