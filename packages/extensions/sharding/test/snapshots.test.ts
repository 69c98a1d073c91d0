// Goal: a snapshot restores to an equal value of the same types. Method: round trips, judged by node:assert.
import { isDeepStrictEqual } from 'node:util'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { decodeSnapshot, encodeSnapshot } from '../src/copies/snapshots.ts'

const moved = <T>(value: T): T => decodeSnapshot(encodeSnapshot(value)) as T

it('a snapshot preserves arbitrary data', async () => {
  const values = [
    fc.double(),
    fc.bigInt(),
    fc.maxSafeInteger(),
    fc.string({ unit: 'binary' }),
    fc.date({ noInvalidDate: true }),
    fc.uint8Array(),
    fc.constantFrom(undefined, null, true, '\udc00', Buffer.of(1)),
  ]
  const data = fc.anything({ values, withMap: true, withSet: true, withSparseArray: true, withNullPrototype: true })
  await fc.assert(
    fc.property(data, (value) => void expect(isDeepStrictEqual(moved(value), value)).toBe(true)),
    { numRuns: runs(500) },
  )
})

it('a snapshot preserves shared references, cycles and deep nesting', () => {
  const user: Record<string, unknown> = {}
  const shared = moved({ owner: user, users: [user] })
  expect(shared.owner).toBe(shared.users[0])
  user.next = Array.from({ length: 20_000 }).reduce((next) => ({ next }), user)
  const first = moved(user)
  let length = 0
  for (let each = first.next; each !== first; each = Object(each).next) length++
  expect(length).toBe(20_000)
})

it.each([{}, Object.create(null)])('a snapshot preserves a dictionary with the name __proto__ (%#)', (users) => {
  Reflect.set(users, '__proto__', { isAdmin: true })
  expect(Reflect.get(moved(users), '__proto__')).toEqual({ isAdmin: true })
  expect('isAdmin' in {}).toBe(false)
})

it.each([() => {}, Symbol('id'), new URL('http://localhost'), new (class Cache extends Map {})()])(
  'a snapshot rejects what it could not restore (%#)',
  (value) => {
    expect(() => encodeSnapshot({ value })).toThrow('Provide snapshot and restore')
  },
)
