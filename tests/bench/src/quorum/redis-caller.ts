/** The calls of the replicated store, on Redis. */
import assert from 'node:assert/strict'
import { redisCalls } from '../redis/calls.ts'
import { serveCalls } from './load.ts'
import { itemOf, KEY_COUNT, keyOf } from './store.ts'

serveCalls(
  await redisCalls({
    keyCount: KEY_COUNT,
    writeOf: (turn) => [keyOf(turn), JSON.stringify(itemOf(turn))],
    read: async (get, turn) => assert.equal(JSON.parse((await get(keyOf(turn)))!).key, keyOf(turn)),
  }),
)
