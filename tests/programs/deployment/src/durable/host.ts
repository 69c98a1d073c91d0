/** A process that hosts durable rooms in PostgreSQL, and runs the commands of its parent. */
import { createNode } from '@hearsay/node'
import { type ShardingError, shardedState } from '@hearsay/sharding'
import { poolOf } from '@hearsay/test-kit/servers/postgres.ts'
import type { Outcome } from './ledger.ts'
import { partitionableTransport } from './transport.ts'

export interface HostSettings {
  readonly name: string
  readonly join: readonly string[]
  readonly databasePort: number
  readonly table: string
}

interface Room {
  version: number
  readonly ops: number[]
}

process.on('disconnect', () => process.exit())
const { name, join, databasePort, table } = JSON.parse(process.argv[2]!) as HostSettings
const LOAD = `SELECT version, ops FROM ${table} WHERE key = $1`
const SAVE = `INSERT INTO ${table} AS room VALUES ($1, $2 + 1, $3)
  ON CONFLICT (key) DO UPDATE SET version = excluded.version, ops = excluded.ops WHERE room.version = $2`

const pool = poolOf(databasePort, { application_name: name })
const logger = { warn: (message: string): void => console.error(message) }
const { transport, cut, heal } = partitionableTransport()
// Short timeouts only shorten the test. If load makes them expire, that is one more fault, which must lose nothing.
const node = await createNode({
  name,
  join,
  transport,
  tuning: {
    probe: { intervalMs: 400, timeoutMs: 200, awarenessMaxMultiplier: 2 },
    suspicion: { multiplier: 3, maxTimeoutMultiplier: 2 },
    pushPull: { intervalMs: 2000 },
    rejoin: { intervalMs: 1000 },
  },
})
const rooms = await shardedState(node, 'rooms', {
  load: async (key) => (await pool.query<Room>(LOAD, [key])).rows[0] ?? { version: 0, ops: [] },
  async save(key, room) {
    const { rowCount } = await pool.query(SAVE, [key, room.version, [...room.ops]])
    if (rowCount === 1) room.version++
    return rowCount === 1
  },
  methods: {
    append: (room: Room, op: number) => ({ length: room.ops.push(op), last: op }),
    read: ({ ops }: Room) => ({ length: ops.length, last: ops.at(-1) ?? null }),
  },
  version: 'version',
  reads: ['read'],
  methodTimeoutMs: 2000,
  callTimeoutMs: 5000,
  logger,
})

const failure = ({ code }: ShardingError): Outcome => ({ code })

export const commands = {
  append: (key: string, op: number): Promise<Outcome> => rooms.for(key).append(op).catch(failure),
  read: (key: string): Promise<Outcome> => rooms.for(key).read().catch(failure),
  shards: async (): Promise<number> => rooms.metrics().shards,
  leave: (): Promise<unknown> => node.leave(),
  cut,
  heal,
}

process.on('message', async ({ id, command, args }: { id: number; command: keyof typeof commands; args: unknown[] }) =>
  process.send!({ id, result: await Reflect.apply(commands[command], undefined, args) }),
)
process.send!({ id: 0, result: node.address })
