// Goal: the ledger of the durability simulation permits only the losses and delays that the manual states.
// Method: recorded histories of one key, each of which differs from a permitted one in a single respect.
import type { World } from '@hearsay/simulator'
import { describe, expect, it } from 'vitest'
import { Ledger, type Process } from '../src/durability/ledger.ts'
import type { Setup } from '../src/durability/setup.ts'

const KEY = 'room'

function history(setup: Partial<Setup> = {}) {
  const clock = { now: 0 }
  const ledger = new Ledger(clock as World, { level: 'saved', versioning: 'none', merges: false, ...setup } as Setup)
  const [a, b, c] = ['a', 'b', 'c'].map((label) => ({ label, isStopping: false, crashedAtMs: undefined }))
  let row: readonly number[] = []
  return {
    clock,
    ledger,
    hosts: { a: a!, b: b!, c: c! },
    /** Runs an operation on an empty copy. */
    append(id: number, on: Process): void {
      ledger.ran(KEY, id, [], on)
      ledger.acknowledged(KEY, id)
    },
    save(id: number, by: Process): void {
      ledger.committed({ key: KEY, ops: [id], setting: 0, by, sentAtMs: clock.now, stored: [] }, row)
      row = [id]
    },
    violated(): string[] {
      ledger.audit(KEY, row)
      return ledger.violations.map(({ checker }) => checker)
    },
  }
}

describe('a save that overwrites the save of another host', () => {
  interface Overwrite extends Partial<Setup> {
    readonly isolated?: 'a' | 'c'
    readonly stopped?: 'a' | 'b'
    readonly isReported?: boolean
    readonly atMs?: number
  }

  /** The host `a` saves, and `b` overwrites its row. The partition ends after 30 s. */
  function overwrite({ isolated = 'a', stopped, isReported, atMs = 10_000, ...setup }: Overwrite): string[] {
    const { clock, ledger, hosts, append, save, violated } = history(setup)
    ledger.split([hosts[isolated]])
    append(1, hosts.a)
    save(1, hosts.a)
    const overwriteRow = (): void => {
      clock.now = atMs
      append(2, hosts.b)
      save(2, hosts.b)
    }
    if (atMs < 30_000) overwriteRow()
    clock.now = 30_000
    ledger.healed()
    if (atMs >= 30_000) overwriteRow()
    if (stopped) hosts[stopped].isStopping = true
    if (isReported) ledger.reported(KEY)
    return violated()
  }

  it.each<[string, Overwrite]>([
    ['it is reported', { isReported: true }],
    ['the overwritten copy has been unloaded', { idleMs: 8000 }],
    ['the holder of the overwritten copy has stopped', { stopped: 'a' }],
    ['the overwriting host has stopped', { stopped: 'b' }],
  ])('may lose a call in a partition if %s', (_, each) => {
    expect(overwrite(each)).toEqual([])
  })

  it.each<[string, string, Overwrite]>([
    ['loss-reported', 'the copy is in memory and nothing is logged', {}],
    ['nothing-lost', 'the copy is in memory and onConflict could merge it', { merges: true, isReported: true }],
    ['nothing-lost', 'both hosts are on the same side', { isolated: 'c', idleMs: 8000, isReported: true }],
    ['loss-reported', 'the partition has ended and nothing is logged', { atMs: 36_000, idleMs: 8000 }],
    ['nothing-lost', 'saves are conditional', { versioning: 'after the write', idleMs: 8000 }],
  ])('violates %s if %s', (invariant, _, each) => {
    expect(overwrite(each)).toEqual([invariant])
  })
})

it.each([
  { meetsAfterMs: 4000, savesAfterMs: 9000, expected: [] },
  { meetsAfterMs: 1000, savesAfterMs: 9000, expected: ['saved-in-time'] },
  { meetsAfterMs: 6000, savesAfterMs: 9000, expected: ['saved-in-time'] },
])(
  'a returning holder that meets the hosts after $meetsAfterMs ms and saves after $savesAfterMs ms violates $expected',
  ({ meetsAfterMs, savesAfterMs, expected }) => {
    const { clock, ledger, hosts, append, save, violated } = history()
    append(1, hosts.a)
    ledger.outage(30_000, hosts.a)
    clock.now = 30_000 + meetsAfterMs
    ledger.reunited(hosts.a)
    clock.now = 30_000 + savesAfterMs
    save(1, hosts.a)
    expect(violated()).toEqual(expected)
  },
)

it.each([
  { meetsAfterMs: 2000, savesAfterMs: 6000, expected: [] },
  { meetsAfterMs: 2000, savesAfterMs: 7000, expected: ['saved-in-time'] },
  { meetsAfterMs: 5500, savesAfterMs: 6000, expected: ['saved-in-time'] },
])(
  'a holder that kept its database, meets after $meetsAfterMs ms and saves after $savesAfterMs ms violates $expected',
  ({ meetsAfterMs, savesAfterMs, expected }) => {
    const { clock, ledger, hosts, append, save, violated } = history()
    append(1, hosts.a)
    clock.now = 1000
    ledger.healed()
    clock.now = 1000 + meetsAfterMs
    ledger.reunited(hosts.a)
    clock.now = 1000 + savesAfterMs
    save(1, hosts.a)
    expect(violated()).toEqual(expected)
  },
)
