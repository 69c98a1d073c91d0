/** A member that holds counters, or calls them. It answers each line with JSON. A call that fails ends the process. */
import { createNode, type HearsayNode } from '@hearsay/node'
import { type ShardingMetrics, shardedState } from '@hearsay/sharding'
import { answerLines } from '../../processes/lines.ts'
import { atRate, type Figures, forEachKey, type Increment, inSequence, newState, type State, saturate } from './load.ts'

export interface Counters {
  readonly increment: Increment
  read(key: string): Promise<number>
}

const systems: Record<string, Counters> = {}
let node: HearsayNode
let isHost: boolean
let stateBytes: number
let metrics: () => ShardingMetrics
let background: { readonly stop: AbortController; readonly figures: Promise<Figures> }

async function shardedCounters(): Promise<Counters> {
  const counters = await shardedState(node, 'counters', {
    host: isHost,
    load: (key) => newState(key, stateBytes),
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
  async join(name, role, bytes, ...join) {
    isHost = role === 'host'
    stateBytes = Number(bytes)
    node = await createNode({ name, join, requireJoin: join.length > 0, bindAddress: '127.0.0.1', bindPort: 0 })
    systems.sharding = await shardedCounters()
    return node.address
  },
  async ring() {
    systems.ring = await ringCounters()
  },
  async redis(address) {
    systems.redis = (await import('./redis.ts')).redisCounters(address, stateBytes)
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
