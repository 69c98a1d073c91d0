// Failed members are remembered in order of failure, even after their records are reaped and their indices reused.
// Random failures, rejoins and removals are compared with a Map keyed by name.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { FailedContacts } from '../src/joining/failed-contacts.ts'
import { PeerColumns } from '../src/table/member-table.ts'
import type { PeerIndex } from '../src/types/members.ts'
import { endpoint, recordOf } from './harness.ts'

const record = (host: number) => ({ ...recordOf(host), status: 'dead' as const })
const step = fc.record({
  does: fc.constantFrom('fail', 'fail', 'fail', 'remove', 'return', 'remove-by-name', 'forget'),
  host: fc.integer({ min: 2, max: 9 }),
  number: fc.nat(12),
})

describe('FailedContacts', () => {
  it('matches a map keyed by name under random failures, rejoins and removals', async () => {
    let longest = 0
    let withoutRecord = 0
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
        const table = new PeerColumns({ ...record(1), status: 'alive' })
        const contacts = new FailedContacts(table)
        const plain = new Map<string, number>()
        const known = (host: number): PeerIndex => {
          const there = table.find(`n${host}`)
          return there >= 0 ? there : table.add(record(host))
        }
        for (const [now, { does, host, number }] of steps.entries()) {
          const name = `n${host}`
          if (does === 'fail') {
            const peer = known(host)
            table.setStatus(peer, 'dead', now)
            contacts.add(peer, now, 3 + number)
            plain.delete(name)
            plain.set(name, now)
            for (const oldest of plain.keys()) if (plain.size > 3 + number) plain.delete(oldest)
          } else if (does === 'return') {
            table.setStatus(known(host), number % 2 === 0 ? 'alive' : 'left', now)
            plain.delete(name)
          } else if (does === 'remove') {
            const peer = table.find(name)
            if (peer < 0) continue
            contacts.beforeRemoval(peer)
            table.remove(peer)
            if (plain.has(name)) withoutRecord++
          } else if (does === 'remove-by-name') {
            contacts.remove(name)
            plain.delete(name)
          } else for (const [oldest, since] of plain) if (now - since > number) plain.delete(oldest)
          contacts.removeOutdated(does === 'forget' ? now - number : 0)
          longest = Math.max(longest, plain.size)
          expect(contacts.size).toBe(plain.size)
          const wanted = [...plain.keys()].map((each) => ({ name: each, endpoint: endpoint(Number(each.slice(1))) }))
          expect(contacts.latest(0).map((name) => ({ name, endpoint: contacts.endpoint(name) }))).toEqual(wanted)
        }
      }),
      { numRuns: 300 },
    )
    expect(longest).toBeGreaterThan(5)
    expect(withoutRecord).toBeGreaterThan(100)
  })
})
