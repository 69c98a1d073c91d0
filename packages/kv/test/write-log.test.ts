// Goal: the log of a member that writes slowly stops growing, and still names the keys of the writes that it discards.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { MAX_LOGGED_AGE_MS, WriteLog } from '../src/sync/write-log.ts'

it('discards old writes, although they would fit', () => {
  const log = new WriteLog({ size: 0, entry: () => undefined }, () => 1)
  log.keepWrites()
  for (const [at, key] of ['a', 'b', 'c'].entries())
    log.add({ key, names: [], payload: new Uint8Array(1) } as never, 'codec', (at * MAX_LOGGED_AGE_MS) / 2)
  expect(log.writesAfter(0)).toBeUndefined()
  expect(log.writesAfter(1)?.map(({ key }) => key)).toEqual(['b', 'c'])
  expect(log.keysAfter(0)).toEqual(['a', 'b', 'c'])
})

it('accounts for its writes, and returns exactly those after a count or none', () => {
  const step = fc.record({
    kind: fc.constantFrom('add', 'add', 'unsent', 'deliver', 'confirm'),
    key: fc.constantFrom('a', 'b', 'c'),
    size: fc.constantFrom(1, 1000, 400_000),
    after: fc.nat(20),
  })
  fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const log = new WriteLog({ size: 0, entry: () => undefined }, () => 1)
      const all: (Uint8Array | undefined)[] = []
      log.keepWrites()
      for (const { kind, key, size, after } of steps) {
        const [payload, count] = [new Uint8Array(size), Math.min(after, log.count)]
        if (kind === 'add') log.add({ key, names: ['name'], payload } as never, 'codec', 0)
        if (kind === 'unsent') log.addUnsent(key, size === 1, 0)
        if (kind === 'add' || kind === 'unsent') all.push(kind === 'add' ? payload : undefined)
        if (kind === 'deliver') log.delivered(key, count, log.count)
        if (kind === 'confirm') log.confirmed(key, count)
        log.assertInvariants()
        const returned = log.writesAfter(count)
        const expected = all.slice(count)
        if (returned)
          expect(expected.map((each, at) => each === returned[at]?.payload && each !== undefined)).toEqual(
            returned.map(() => true),
          )
      }
    }),
  )
})
