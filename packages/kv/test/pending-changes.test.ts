import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type ChangeNote, PendingChanges } from '../src/replica/pending-changes.ts'
import { asUnixMs } from '../src/types/system.ts'
import { contents, mapType, stateOf } from './machine-peer.ts'

const note = (key: string, version: number): ChangeNote => ({
  key,
  type: mapType,
  change: stateOf({ [`v${version}`]: 1 }),
  version,
  deleted: false,
  origin: 'remote',
})

describe('pending changes', () => {
  it("are coalesced per key, and dequeued in the order of each key's first change", async () => {
    const step = fc.constantFrom('a', 'b', 'c', 'd', 'take')
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
        const pending = new PendingChanges()
        const expected = new Map<string, number[]>()
        for (const [version, key] of steps.entries()) {
          if (key === 'take') {
            const taken = pending.shift()
            const first = [...expected][0]
            expect(taken && [taken.key, Object.keys(contents(taken.change)), taken.version]).toEqual(
              first && [first[0], first[1].map((each) => `v${each}`), first[1].at(-1)],
            )
            if (first) expected.delete(first[0])
            continue
          }
          pending.add(note(key, version), asUnixMs(1000))
          expected.set(key, [...(expected.get(key) ?? []), version])
        }
      }),
    )
  })
})
