// Goal: the ledger of the durability simulation permits only the losses that the manual states.
// Method: recorded histories of one key, in which an acknowledged call is missing at the end.
import type { World } from '@hearsay/simulator'
import { expect, it } from 'vitest'
import { Ledger } from '../src/durability/ledger.ts'
import type { Setup } from '../src/durability/setup.ts'

const KEY = 'room'

interface Loss extends Partial<Setup> {
  readonly cause?: 'crash' | 'partition' | 'full stop'
  readonly isReported?: boolean
}

/** Two hosts each append to an empty copy, and only the second append survives. Returns the violated invariants. */
function lose({ cause, isReported, ...setup }: Loss): string[] {
  const ledger = new Ledger({ now: 0 } as World, { level: 'memory', merges: false, ...setup } as Setup)
  const hosts = ['a', 'b'].map((label) => ({ label, crashedAtMs: undefined as number | undefined }))
  for (const [id, by] of hosts.entries()) {
    ledger.ran(KEY, id, [], by)
    if (setup.level === 'saved') ledger.committed({ key: KEY, ops: [id], setting: 0, by })
    ledger.acknowledged(KEY, id)
  }
  if (cause === 'crash') hosts[0]!.crashedAtMs = 0
  if (cause === 'partition') ledger.split([hosts[0]!])
  if (cause === 'full stop') ledger.fullStop()
  if (isReported) ledger.reported(KEY)
  ledger.audit(KEY, [1])
  return ledger.violations.map(({ checker }) => checker)
}

it.each(['crash', 'partition', 'full stop'] as const)('a state with save may lose no call in a %s', (cause) => {
  expect(lose({ level: 'saved', cause })).toEqual(['nothing-lost'])
})

it.each<[Loss, string[]]>([
  [{ cause: 'crash' }, []],
  [{ cause: 'partition', isReported: true }, []],
  [{ cause: 'full stop', isReported: true }, []],
  [{}, ['nothing-lost']],
  [{ cause: 'partition' }, ['loss-reported']],
  [{ cause: 'full stop' }, ['loss-reported']],
  [{ cause: 'partition', isReported: true, merges: true }, ['nothing-lost']],
])('a state without save that loses a call with %j violates %j', (loss, expected) => {
  expect(lose(loss)).toEqual(expected)
})
