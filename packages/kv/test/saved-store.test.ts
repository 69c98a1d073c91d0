// Tests what a store offers to `@hearsay/persistence`.
import { expect, it } from 'vitest'
import { STEP_BYTES } from '../src/replica/codec.ts'
import type { CapturedValues } from '../src/store/saved-store.ts'
import { mapType } from './machine-peer.ts'
import { Stores } from './stores.ts'

function encoded(values: CapturedValues) {
  const keys: (string | undefined)[] = []
  const steps = [...values.encode((_, key) => keys.push(key))].length
  return { keys, steps }
}

it('a capture has the values of its moment, including those of undeclared types, and is encoded in steps', async () => {
  const stores = new Stores()
  const custom = { ...mapType, codecId: 'custom' }
  const earlier = stores.start('earlier', { types: [custom] })
  await earlier.update('undeclared', custom, (map) => map.set('a', 1))
  const store = stores.restart(earlier, 'next')
  const values = store.savedStore().values!
  const changed = new Set<string>()
  values.keyListeners.add((key) => changed.add(key))
  const write = (key: string) => store.update(key, mapType, (map) => map.set('a', new Uint8Array(STEP_BYTES / 2)))
  for (const key of 'abc') await write(key)
  const [all, some] = [values.captureAll(), values.capture(['b', 'd'])]
  await write('d')
  expect(encoded(all)).toEqual({ keys: ['a', 'b', 'c', undefined], steps: 1 })
  expect(encoded(some)).toEqual({ keys: ['b'], steps: 0 })
  expect([...changed]).toEqual([...'abcd'])
  const revision = values.unmergedRevision()
  store.declare(custom)
  expect(values.unmergedRevision()).toBeGreaterThan(revision)
})
