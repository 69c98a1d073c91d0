/** A member that holds counters, or calls them. It answers each line with JSON. A call that fails ends the process. */
import { createNode, type HearsayNode, type NodeOptions } from '@hearsay/node'
import { type ShardingMetrics, shardedState } from '@hearsay/sharding'
import { answerLines } from '../../processes/lines.ts'
import {
  atRate,
  type Figures,
  forEachKey,
  type Increment,
  inSequence,
  keyOf,
  newState,
  type State,
  saturate,
} from './load.ts'

export interface Counters {
  readonly increment: Increment
  read(key: string): Promise<number>
  /** The CPU time that the system's server has used. */
  serverCpuNs?(): Promise<number>
}

export interface Settings {
  readonly stateBytes: number
  /** The port of PostgreSQL, which makes the state durable. */
  readonly databasePort?: number
  /** Whether the state is saved by `postgresStorage`, instead of a hand-written `save`. */
  readonly isReadyMade?: boolean
  /** The commit whose packages the members run. Default: the working tree. */
  readonly commit?: string
  readonly tuning?: NodeOptions['tuning']
  readonly callTimeoutMs?: number
}

/** The default pool size of `pg`. */
const CONNECTIONS_PER_HOST = 10

const systems: Record<string, Counters> = {}
let node: HearsayNode
let isHost: boolean
let stateBytes: number
/** The port of PostgreSQL if the state is durable, otherwise 0. */
let databasePort: number
let metrics: () => ShardingMetrics
let background: { readonly stop: AbortController; readonly figures: Promise<Figures> }

/** With a database, it also has `save` and `version`. */
interface Storage {
  load(key: string): State | Promise<State>
}

async function storage({ isReadyMade, commit }: Settings): Promise<Storage> {
  if (databasePort) {
    const { database, readyMade } = await import('./postgres.ts')
    if (isReadyMade)
      return readyMade(databasePort, `ready_made_${commit ?? 'current'}`, CONNECTIONS_PER_HOST, stateBytes)
    return database(databasePort, 'sharding', CONNECTIONS_PER_HOST)
  }
  // Nothing is stored, so a key that is reloaded instead of handed over fails the run.
  return { load: (key) => newState(key, stateBytes) }
}

async function shardedCounters(settings: Settings): Promise<Counters> {
  const counters = await shardedState(node, 'counters', {
    host: isHost,
    callTimeoutMs: settings.callTimeoutMs,
    // Without it, the release saves in the background.
    ...(databasePort ? { durable: true } : {}),
    ...(await storage(settings)),
    methods: { increment: (state: State) => ++state.count, read: (state: State) => state.count },
  })
  metrics = counters.metrics
  return { increment: (key) => counters.for(key).increment(), read: (key) => counters.for(key).read() }
}

/** The same work on a `Map`, which does not move with its keys. */
async function ringCounters(): Promise<Counters> {
  const states = new Map<string, State>()
  const stateOf = (key: string): State => states.get(key) ?? states.set(key, newState(key, stateBytes)).get(key)!
  node.handle<string>('increment', (key) => ++stateOf(key).count)
  node.handle<string>('read', (key) => stateOf(key).count)
  const ring = node.ring('plain')
  if (isHost) await ring.join()
  return { increment: (key) => ring.request(key, 'increment', key), read: (key) => ring.request(key, 'read', key) }
}

const commands: Record<string, (...words: string[]) => unknown> = {
  ready: () => true,
  async join(name, role, json, ...join) {
    const settings = JSON.parse(json) as Settings
    databasePort = settings.databasePort ?? 0
    isHost = role === 'host'
    stateBytes = settings.stateBytes
    node = await createNode({
      name,
      join,
      requireJoin: join.length > 0,
      bindAddress: '127.0.0.1',
      bindPort: 0,
      tuning: settings.tuning,
    })
    systems.sharding = await shardedCounters(settings)
    if (databasePort) {
      const { load } = await storage(settings)
      systems.saved = { ...systems.sharding, read: async (key) => (await load(key)).count }
    }
    return node.address
  },
  async ring() {
    systems.ring = await ringCounters()
  },
  async redis(address) {
    const { atomicCounters, redisCounters } = await import('./redis.ts')
    systems.redis = redisCounters(address, stateBytes)
    systems.atomic = atomicCounters(address)
  },
  async table(table, keyCount) {
    const keys = Array.from({ length: Number(keyCount) }, (_, index) => keyOf(index))
    await (await import('./postgres.ts')).createTable(databasePort, table, keys, stateBytes)
  },
  async transactions(system, table, connections) {
    systems[system] = (await import('./postgres.ts')).transactionCounters(databasePort, table, Number(connections))
  },
  /** The CPU time of this process in nanoseconds, plus that of the named system's server. */
  async cpu(name) {
    const { user, system } = process.cpuUsage()
    return (user + system) * 1000 + ((await systems[name]?.serverCpuNs?.()) ?? 0)
  },
  async burst(keys, calls) {
    const { increment } = systems.sharding!
    await Promise.all(Array.from({ length: Number(calls) }, (_, index) => increment(keyOf(index % Number(keys)), 0)))
  },
  status: () => ({ ...metrics(), ringSize: systems.ring && node.ring('plain').working().length }),
  fill: (system, first, end) => forEachKey(Number(first), Number(end), systems[system]!.increment),
  async sum(system, keys) {
    let sum = 0
    await forEachKey(0, Number(keys), (key) => systems[system]!.read(key).then((count) => (sum += count)))
    return sum
  },
  saturate: (system, keys, ms) => saturate(systems[system]!.increment, Number(keys), Number(ms)),
  sequence: (first, end) => inSequence(Number(first), Number(end), systems.sharding!.increment),
  begin(keys, rate) {
    const stop = new AbortController()
    background = { stop, figures: atRate(systems.sharding!.increment, Number(keys), Number(rate), stop.signal) }
  },
  end() {
    background.stop.abort()
    return background.figures
  },
  async leave() {
    const startMs = performance.now()
    await node.leave()
    return (performance.now() - startMs) * 1e6
  },
}

answerLines(
  Object.fromEntries(
    Object.entries(commands).map(([name, command]) => [
      name,
      async (words: readonly string[]) => JSON.stringify((await command(...words)) ?? null),
    ]),
  ),
)
