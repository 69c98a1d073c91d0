// Storing an edit of an outdated copy is reported if it removes what the copy never had, and a deliberate restore is
// not.
import { MAX_LOGGED_SUBJECTS } from '@hearsay/runtime/internal'
import { describe, expect, it } from 'vitest'
import type { AnyValueType } from '../src/contract/value-type.ts'
import { type Counter, counter, defineKey, type LastWriterMap, lastWriterMap, type OrSet, orSet } from '../src/index.ts'
import { Stores } from './stores.ts'

interface Kind {
  readonly type: AnyValueType
  add(state: unknown, name: string): unknown
  /** Removes the entry `name`, or all counts. */
  remove(state: unknown, name: string): unknown
  /** An edit that returns its state. */
  keep(state: unknown): unknown
  size(state: unknown): number
}

type AnyMap = LastWriterMap<number>
const size = (state: { readonly size: number }): number => state.size
const kinds: Record<string, Kind> = {
  map: {
    type: lastWriterMap,
    add: (map: AnyMap, name) => map.set(name, 1),
    remove: (map: AnyMap, name) => map.delete(name),
    keep: (map: AnyMap) => map.set('old', 1),
    size,
  },
  set: {
    type: orSet,
    add: (set: OrSet<string>, name) => set.add(name),
    remove: (set: OrSet<string>, name) => set.delete(name),
    keep: (set: OrSet<string>) => set.delete('none'),
    size,
  },
  counter: {
    type: counter,
    add: (count: Counter) => count.add(1),
    remove: (count: Counter) => count.clear(),
    keep: (count: Counter) => count.add(0),
    size: (count: Counter) => count.value,
  },
}

const warning = { key: 'k', code: 'HEARSAY_OUTDATED_COPY_STORED' }

describe.each(Object.entries(kinds))('a %s', (_, { type, add, remove, keep, size }) => {
  function start() {
    const warnings: unknown[] = []
    const stores = new Stores()
    const store = stores.start('a', { logger: { warn: (_message, fields) => void warnings.push(fields) } })
    const key = store.key(defineKey('k', { type }))
    const writeElsewhere = async (name: string): Promise<void> => {
      const other = stores.start(name)
      await other.update('k', type, (state) => add(state, name))
      await stores.send(other, store)
    }
    return { warnings, store, key, writeElsewhere }
  }

  /** Returns a copy with one entry, after another member has added a second one to the key. */
  async function outdated() {
    const scene = start()
    await scene.key.update((state) => add(state, 'old'))
    const copy: unknown = scene.key.get()
    await scene.writeElsewhere('new')
    return { ...scene, copy }
  }

  it.each<[string, (copy: unknown) => () => unknown, number]>([
    ['an edit', (copy) => () => add(copy, 'x'), 2],
    ['a chain of edits', (copy) => () => add(remove(add(copy, 'x'), 'x'), 'y'), type === counter ? 1 : 2],
    ['a removal', (copy) => () => remove(copy, 'old'), 0],
    ['an edit that changes nothing in the copy', (copy) => () => keep(copy), 1],
    ['an edit after an await', (copy) => () => Promise.resolve().then(() => add(copy, 'x')), 2],
    ['an edit before a further one that changes nothing', (copy) => () => keep(add(copy, 'x')), 2],
    ['edits made before the update', (copy) => Array.prototype.at.bind([add(add(copy, 'x'), 'y')], 0), 3],
  ])('is replaced by %s of an outdated copy, with a warning', async (_, prepare, expectedSize) => {
    const { warnings, key, copy } = await outdated()
    await key.update(prepare(copy))
    expect(size(key.get())).toBe(expectedSize)
    expect(warnings).toEqual([warning])
  })

  it.each(['update', 'cas'] as const)('gets the warning from kv.%s', async (method) => {
    const { warnings, store, copy } = await outdated()
    await store[method]('k', type, () => add(copy, 'x'))
    expect(warnings).toEqual([warning])
  })

  it.each(['missing', 'emptied', 'deleted'])('gets the warning if the key was %s when it was read', async (state) => {
    const { warnings, key } = start()
    if (state !== 'missing') await key.update((current) => add(current, 'old'))
    if (state === 'emptied') await key.update((current) => remove(current, 'old'))
    if (state === 'deleted') await key.delete()
    const copy: unknown = key.get()
    expect(copy).toMatchObject(type === counter ? { value: 0 } : { size: 0 })
    for (const name of ['x', 'y', 'z']) await key.update(() => add(copy, name))
    expect(size(key.get())).toBe(1)
    expect(warnings).toEqual([warning])
  })

  it('gets the warning once for each key, up to a limit', async () => {
    const { warnings, store } = start()
    for (let at = 0; at < MAX_LOGGED_SUBJECTS + 10; at++) {
      const key = store.key(defineKey(`${at}`, { type }))
      const copy: unknown = key.get()
      for (const name of ['x', 'y', 'z']) await key.update(() => add(copy, name))
    }
    expect(warnings).toEqual(Array.from({ length: MAX_LOGGED_SUBJECTS + 1 }, (_, at) => ({ ...warning, key: `${at}` })))
  })

  it.each<[string, (copy: unknown) => (current: unknown) => unknown]>([
    ['restoring a copy', (copy) => () => copy],
    ['restoring its JSON form', (copy) => () => type.fromJson(type.toJson(copy))],
    ['emptying it', () => () => type.empty()],
    ['replacing it', () => () => add(add(type.empty(), 'x'), 'y')],
    ['removing from the argument', () => (current) => keep(add(remove(current, 'new'), 'x'))],
    ['removing from the argument after an await', () => async (current) => add(remove(await current, 'new'), 'x')],
    ['removing from the argument before an await', () => async (current) => add(await remove(current, 'new'), 'x')],
  ])('gets no warning for %s', async (_, prepare) => {
    const { warnings, key, copy } = await outdated()
    expect(await key.update(prepare(copy))).toMatchObject({ changed: true })
    expect(warnings).toEqual([])
  })

  it('gets no warning for an edit of a copy that had everything that the edit removes', async () => {
    const { warnings, key } = await outdated()
    const edited = add(remove(remove(add(key.get(), 'new'), 'new'), 'old'), 'x')
    await key.update(() => edited)
    expect([size(key.get()), warnings]).toEqual([1, []])
  })

  it('gets no warning for an edit that is not stored', async () => {
    const { warnings, key, copy } = await outdated()
    const aborter = new AbortController()
    const aborting = (): unknown => {
      aborter.abort()
      return add(copy, 'x')
    }
    await expect(key.update(aborting, { signal: aborter.signal })).rejects.toThrow('aborted')
    expect([size(key.get()), warnings]).toEqual([2, []])
  })
})

describe('an outdated copy of a counter with the same writers', () => {
  it.each<[string, (copy: Counter) => Counter, number, unknown[]]>([
    ['keeps later increments when it is added to', (copy) => copy.add(1), 12, []],
    ['loses them when it is cleared, with a warning', (copy) => copy.clear().add(copy.value), 1, [warning]],
    ['is no edit in its JSON form', () => counter.fromJson({ counts: { b: { epochMs: 1, added: 1 } }, add: 1 }), 2, []],
  ])('%s', async (_, edit, value, expected) => {
    const warnings: unknown[] = []
    const store = new Stores().start('a', { logger: { warn: (_message, fields) => void warnings.push(fields) } })
    const key = store.key(defineKey('k', { type: counter }))
    const { value: copy } = await key.update((count) => count.add(1))
    await key.update((count) => count.add(10))
    await key.update(() => edit(copy))
    expect([key.get().value, warnings]).toEqual([value, expected])
  })
})
