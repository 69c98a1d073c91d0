// A store reports the malformed part of a full state, and merges the rest.
import { expect, it } from 'vitest'
import { encodeFullState, encodePair } from '../src/replica/codec.ts'
import { LOG_PAIR } from '../src/replica/stale-data.ts'
import { asUnixMs } from '../src/types/system.ts'
import { mapType, stateOf } from './machine-peer.ts'
import { StorePeer } from './store-peer.ts'

const pair = {
  key: 'k',
  codecId: mapType.codecId,
  value: mapType.encode(stateOf({ a: 0 })),
  deleted: false,
  updateTimeMs: asUnixMs(0),
}
const valid = encodePair(pair)
const truncatedLog = encodePair({ ...LOG_PAIR, deletionLog: new Uint8Array(7) })

it.each([
  ['a truncated deletion log first', 'malformed', encodeFullState([truncatedLog, valid])],
  ['a truncated deletion log last', 'malformed', encodeFullState([valid, truncatedLog])],
  ['a truncated pair', 'malformed', encodeFullState([valid, valid]).subarray(0, -1)],
  ['an empty key', 'empty-key', encodeFullState([encodePair({ ...pair, key: '' }), valid])],
])('a full state with %s is reported as %s', async (_, outcome, state) => {
  const { store, delegate, system } = new StorePeer({ logger: false })
  const rejections: unknown[] = []
  store.on('rejected', (rejection) => rejections.push(rejection))
  delegate.mergeRemoteState(state, false, { from: 'peer', channel: 'stream' })
  await system.settle()
  expect([store.keys(), rejections]).toMatchObject([['k'], [{ channel: 'full-state', outcome }]])
})
