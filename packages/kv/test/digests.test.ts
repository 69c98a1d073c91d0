// Digests are computed in steps, between which the store may change.
import { expect, it } from 'vitest'
import { encodePair } from '../src/replica/codec.ts'
import { selectEntries } from '../src/replica/digests.ts'
import { asUnixMs } from '../src/types/system.ts'
import { mapType, Peer, stateOf } from './machine-peer.ts'

function selectedDigest(name: string): number | undefined {
  const peer = new Peer()
  const value = mapType.encode(stateOf({ [name]: 0 }))
  peer.receive(encodePair({ key: 'k', codecId: mapType.codecId, value, deleted: false, updateTimeMs: asUnixMs(0) }))
  const steps = selectEntries(peer.machine.entries(), () => true)
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value[0]?.digest
}

it('a comparison tells apart values that were written after the sums were last updated', () => {
  expect(selectedDigest('a')).toBe(selectedDigest('a'))
  expect(selectedDigest('a')).not.toBe(selectedDigest('b'))
})
