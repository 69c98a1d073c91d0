/** Only the storage of a map's calls: a `set` merges into three tables in this process, and a `get` reads two. */
import { Replica } from '@hearsay/map/src/replica/replica.ts'
import { openMemory } from '@hearsay/map/src/storage/storage.ts'
import { Table } from '@hearsay/map/src/storage/table.ts'
import { nodeClock } from '@hearsay/runtime/internal'
import { serveCalls } from '../quorum/load.ts'
import { keyOf, sessionOf, TTL_MS } from './sessions.ts'

const replicas = Array.from({ length: 3 }, () => new Replica(new Table(openMemory(), nodeClock), 2 ** 30, nodeClock))
const value = Buffer.from(sessionOf(0))

serveCalls({
  set(turn) {
    const entry = { key: keyOf(turn), counter: turn, nonce: 0, extension: 0, deadlineMs: Date.now() + TTL_MS, value }
    return Promise.all(replicas.map((replica) => replica.merge([entry])))
  },
  get: (turn) => Promise.all(replicas.slice(1).map((replica) => replica.read([keyOf(turn)]))),
})
