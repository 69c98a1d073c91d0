// Goal: an undo log restores any data exactly. Method: random edits of random values.

import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { encodeSnapshot } from '../src/copies/snapshots.ts'
import { UndoLog } from '../src/copies/undo-log.ts'

const anything = fc.anything({ withMap: true, withSet: true, withDate: true, withSparseArray: true, maxDepth: 3 })
const edits = fc.array(fc.tuple(fc.nat(), fc.nat(3), anything), { maxLength: 5 })

function objectsOf(root: object): object[] {
  const found = new Set([root])
  for (const object of found)
    for (const part of object instanceof Map || object instanceof Set ? object.values() : Object.values(object))
      if (typeof part === 'object' && part !== null) found.add(part)
  return [...found]
}

function edit(state: object, [at, how, given]: [number, number, unknown]): void {
  const objects = objectsOf(state)
  const object = objects[at % objects.length]!
  const value = how === 3 ? state : structuredClone(given)
  if (object instanceof Date) object.setTime(at)
  else if (object instanceof Uint8Array) object.fill(at)
  else if (object instanceof Map) how === 0 ? object.clear() : object.set(how, value)
  else if (object instanceof Set) how === 0 ? object.clear() : object.add(value)
  else if (how === 0) Reflect.deleteProperty(object, Object.keys(object)[0] ?? '')
  else Reflect.set(object, how === 1 ? (Object.keys(object)[0] ?? 0) : 9, value)
}

it('an undo log returns a state to its latest update', async () => {
  const property = fc.property(anything, fc.array(fc.tuple(edits, edits), { maxLength: 4 }), (value, rounds) => {
    const state = { value: structuredClone(value), bytes: Uint8Array.of(1, 2) }
    const log = new UndoLog(state)
    for (const [kept, undone] of rounds) {
      for (const each of kept) edit(state, each)
      log.update()
      const before = encodeSnapshot(state)
      for (const each of undone) edit(state, each)
      log.undo()
      expect(encodeSnapshot(state)).toEqual(before)
    }
  })
  await fc.assert(property, { numRuns: runs(300) })
})

it('an undo log is replaced before it keeps many removed objects alive', () => {
  const state = { items: [''] }
  const log = new UndoLog(state)
  expect(log.isWasteful).toBe(false)
  state.items = ['x'.repeat(10_000)]
  log.update()
  expect(log.isWasteful).toBe(true)
})

const redefine = (descriptor: PropertyDescriptor) => (object: object) =>
  Reflect.defineProperty(object, Object.keys(object)[0] ?? 'new', descriptor)

it.each<[string, (object: object) => unknown]>([
  ['freeze', Object.freeze],
  ['seal', Object.seal],
  ['preventExtensions', Object.preventExtensions],
  ['a read-only property', redefine({ writable: false })],
  ['a permanent property', redefine({ configurable: false })],
  ['a hidden property', redefine({ enumerable: false })],
  ['a getter', redefine({ get: () => 1 })],
  ['a getter that throws', redefine({ get: () => JSON.parse('') })],
  ['a read-only length', (object) => Reflect.defineProperty(object, 'length', { writable: false })],
])('an undo log reverses edits that are followed by %s', async (_, lock) => {
  const descriptorsOf = (state: object) =>
    objectsOf(state).map((object) => [Object.isExtensible(object), Object.getOwnPropertyDescriptors(object)])
  const property = fc.property(anything, edits, fc.nat(), (value, undone, at) => {
    const create = () => ({ value: structuredClone(value), list: [1, 2], record: { a: 1 } })
    const state = create()
    const log = new UndoLog(state)
    for (const each of undone) edit(state, each)
    const lockable = objectsOf(state).filter((object) => Array.isArray(object) || object.constructor === Object)
    lock(lockable[at % lockable.length] ?? state)
    const restored = log.undo()
    expect(encodeSnapshot(restored)).toEqual(encodeSnapshot(create()))
    expect(descriptorsOf(restored)).toEqual(descriptorsOf(create()))
  })
  await fc.assert(property, { numRuns: runs(40) })
})

it('an undo log restores transferred bytes, and keeps earlier getters, locks and shared references', () => {
  const list = [1]
  const state = {
    bytes: Uint8Array.of(1, 2),
    constant: Object.freeze({ list }),
    list,
    get size() {
      return this.list.length
    },
  }
  const log = new UndoLog(state)
  expect(log.undo()).toBe(state)
  structuredClone(state.bytes, { transfer: [state.bytes.buffer] })
  const restored = log.undo() as typeof state
  restored.constant.list.push(2)
  expect([restored.bytes, restored.size, Object.isFrozen(restored.constant)]).toEqual([Uint8Array.of(1, 2), 2, true])
})
