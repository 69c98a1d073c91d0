/** The calls of a map, on Redis. */
import { serveCalls } from '../quorum/load.ts'
import { redisCalls } from '../redis/calls.ts'
import { assertSession, KEY_COUNT, keyOf, sessionOf, TTL_MS } from './sessions.ts'

serveCalls(
  await redisCalls({
    keyCount: KEY_COUNT,
    writeOf: (turn) => [keyOf(turn), sessionOf(turn), 'PX', TTL_MS],
    read: async (get, turn) => assertSession(await get(keyOf(turn)), turn),
  }),
)
