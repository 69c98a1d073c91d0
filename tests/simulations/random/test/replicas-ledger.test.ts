/** Recorded histories that show what the ledger of the replicas simulation reports, and what it excuses. */
import { World } from '@hearsay/simulator'
import { expect, test } from 'vitest'
import { Ledger } from '../src/replicas/ledger.ts'
import { Volume } from '../src/replicas/volume.ts'

/**
 * Acknowledges a write that is stored in the given zones. `missRead` returns the invariants that its absence violates.
 */
function written(...zones: string[]) {
  const ledger = new Ledger(new World({ seed: 1 }))
  const write = ledger.begin('key')
  const store = (zone: string): Volume => {
    const volume = new Volume(zone, zone)
    ledger.mount(volume)
    volume.add('key', write.id)
    ledger.stored(write.id, volume)
    return volume
  }
  const volumes = zones.map(store)
  ledger.acknowledge(write)
  const missRead = (): string[] => {
    ledger.checkRead('all-read', 'a read', ledger.due(), [[]])
    return ledger.violations.map(({ checker }) => checker)
  }
  return { ledger, volumes, store, missRead }
}

test('a write that is acknowledged with one copy is reported at once', () => {
  expect(written('a').ledger.violations).toMatchObject([{ checker: 'quorum-write' }])
})

test('a write that the ring can restore is excused only when its last copy is destroyed', () => {
  const [once, twice] = [written('a', 'b'), written('a', 'b')]
  once.ledger.destroy(once.volumes[0]!, true)
  for (const volume of twice.volumes) twice.ledger.destroy(volume, true)
  expect([once.missRead(), twice.missRead()]).toEqual([['all-read'], []])
})

test('a lost write is due again when it reaches a further replica', () => {
  const { ledger, volumes, store, missRead } = written('a', 'b')
  for (const volume of volumes) ledger.destroy(volume, true)
  store('c')
  expect(missRead()).toEqual(['all-read'])
})

test.each([
  [['a', 'b', 'c'], ['all-read']],
  [['a', 'b', 'b'], []],
  [['a', 'b'], []],
])('a write in the zones %j that loses a copy for good violates %j', (zones, violated) => {
  const { ledger, volumes, missRead } = written(...zones)
  ledger.destroy(volumes[0]!, false)
  expect(missRead()).toEqual(violated)
})

test('an old volume excuses no write that it has', () => {
  const { ledger, volumes, missRead } = written('a', 'b')
  const old = new Volume('old', 'a')
  old.add('key', 0)
  ledger.destroy(volumes[0]!, false, old)
  expect(missRead()).toEqual(['all-read'])
})
