// Goal: no operation makes V8 migrate all entries to a new layout, which would block the next pass over the store.
import { setFlagsFromString } from 'node:v8'
import { expect, it } from 'vitest'
import { asUnixMs, register } from '../src/index.ts'
import { Entry } from '../src/replica/entry.ts'
import { NEVER } from '../src/rules/type-rules.ts'

setFlagsFromString('--allow-natives-syntax')
const haveSameLayout = new Function('a', 'b', 'return %HaveSameMap(a, b)')

it('the first deletion leaves the layout of entries unchanged', () => {
  const now = asUnixMs(Date.now())
  const fields = { key: 'key', type: register, state: register.empty(), version: 1, updatedAt: now }
  const kept = new Entry({ ...fields, deleted: false, deletedAt: NEVER })
  const deleted = new Entry({ ...fields, deleted: true, deletedAt: now })
  expect(haveSameLayout(kept, deleted)).toBe(true)
})
