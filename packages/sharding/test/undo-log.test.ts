// Goal: an undo log restores any data exactly. Method: random edits of random values.
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { runs } from '../../../vitest.runs.ts'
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

it('an undo log returns a state to its latest update', () => {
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
  fc.assert(property, { numRuns: runs(300) })
})

it('an undo log is replaced before it keeps many removed objects alive', () => {
  const state = { items: [''] }
  const log = new UndoLog(state)
  expect(log.isWasteful).toBe(false)
  state.items = ['x'.repeat(10_000)]
  log.update()
  expect(log.isWasteful).toBe(true)
})
