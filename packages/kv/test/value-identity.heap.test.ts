// A value keeps its identity while the application holds it, and is freed otherwise.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { counter, KvStore, lastWriterMap, register } from '../src/index.ts'
import { MAX_DECODED_KEYS } from '../src/replica/decoded-states.ts'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

it('results, changes and reads share one object beyond the cache, which frees the values that nobody holds', async () => {
  const store = new KvStore()
  const write = (key: string) => store.update(key, register, (state) => state.set({ key }))
  const changes = store.watch('state')
  const { value: state } = await write('state')
  const inner = (await write('inner')).value.value
  const unread = [(await write('read late')).value]
  const unheld = new WeakRef((await write('unheld')).value)
  for (let at = 0; at < MAX_DECODED_KEYS; at++) await write(`${at}`).then(() => store.get(`${at}`))
  const readLate = unread.pop()!.value
  await nextTurn()
  collectGarbage()
  expect(unheld.deref()).toBeUndefined()
  expect((await changes.next()).value.value).toBe(state)
  expect(store.get('state')).toBe(state)
  expect(store.get('inner', register)!.value).toBe(inner)
  expect(store.get('read late', register)!.value).toBe(readLate)
  expect(store.get('unheld', register)!.value).toEqual({ key: 'unheld' })
  store.close()
})

it('an edit does not retain the copy that it started from', async () => {
  const copies: WeakRef<object>[] = []
  const watched = <Copy extends object>(copy: Copy): Copy => {
    copies.push(new WeakRef(copy))
    return copy
  }
  const edit = () => {
    const map = watched(lastWriterMap.fromJson({ entries: { a: { value: 1, timestampMs: 1 } } }))
    const count = watched(counter.fromJson({ counts: { a: { epochMs: 1, added: 1 } } }))
    watched(map.written.get('a')!)
    watched(count.counts.get('a')!)
    return [watched(map.set('b', 1)).delete('a'), count.clear()] as const
  }
  const [map, count] = edit()
  await nextTurn()
  collectGarbage()
  expect(copies.filter((copy) => copy.deref())).toEqual([])
  expect([map.size, count.value]).toEqual([1, 0])
})
