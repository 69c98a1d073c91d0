/** A member of an encrypted cluster that holds a map and calls it. */
import { replicatedMap, sqliteFile } from '@hearsay/map'
import { serveCalls } from '../quorum/load.ts'
import { startNode } from '../quorum/store.ts'
import { assertSession, keyOf, sessionOf, TTL_MS } from './sessions.ts'

const { SEED, DATA_DIR } = process.env
const node = await startNode()
const map = await replicatedMap<string>(node, 'sessions', DATA_DIR ? { storage: sqliteFile(), mayFound: !SEED } : {})

serveCalls(
  {
    set: (turn) => map.set(keyOf(turn), sessionOf(turn), { ttlMs: TTL_MS }),
    get: async (turn) => assertSession(await map.get(keyOf(turn)), turn),
  },
  { address: () => node.address },
)
