/** Takes a simulated cluster from its cold start to a crash, checks each phase, and reports its cost. */
import { defineKey, type HearsayNode } from '@hearsay/node'
import { ByteCounter } from '@hearsay/test-kit/simulation/byte-counter.ts'
import { codeLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { isFormed, loadService, RING, START_SPREAD_MS } from './service.ts'

export interface SizingOrders {
  readonly bundle: string
  readonly count: number
  readonly seed: number
  readonly hasTopic: boolean
  /** The name of the only phase to measure. It begins as soon as the cluster has formed. */
  readonly only?: string | undefined
}

/**
 * The means per member, except for `agreedAfterMs` and `warnings`. Connections and memory are sampled at the end of the
 * phase.
 */
export interface Cost {
  readonly phase: string
  /** The time from the beginning of the phase until its goal was met on every member. */
  readonly agreedAfterMs: number | undefined
  readonly sentBytes: number
  readonly pushPulls: number
  readonly dials: number
  readonly cpuMs: number
  readonly connections: number
  readonly memoryBytes: number
  readonly warnings: number
}

interface Phase {
  readonly name: string
  readonly durationMs: number
  begin?(): void
  /** What every member must reach, which is checked every `everyMs`. The phase lasts at least until then. */
  readonly goal?: { readonly everyMs: number; isMet(node: HearsayNode): boolean }
}

interface Replica {
  readonly ip: string
  readonly node: HearsayNode
  readonly host: { crash(): void; resources(): { readonly connections: number } }
}

const DNS_NAME = 'members.internal'
const REPLACED_COUNT = 3
const REPLACE_EVERY_MS = 3000
const CRASHED_COUNT = 10
const GOAL_LIMIT_MS = 60_000
const KEY = defineKey<string>('greeting')
/** The keys on whose owners all members must agree. */
const SAMPLE_KEYS = Array.from({ length: 200 }, (_, index) => `key-${index}`)

process.on('disconnect', () => process.exit())
const { bundle, count, seed, hasTopic, only } = JSON.parse(process.argv[2]!) as SizingOrders
const startReplica = await loadService(bundle, hasTopic)
const simulation = new Simulation(seed)
const { world, hosts } = simulation
const counter = new ByteCounter()
const warnings: string[] = []
const replicas: Replica[] = []
const stopped = new Set<string>()
let crashedCount = 0
let hostCount = 0
let dials = 0
let stoppedPushPulls = 0
const emptyBytes = usedBytes()

const phases: Phase[] = [
  {
    name: 'cold start',
    durationMs: 30_000,
    begin: () => repeat(count, START_SPREAD_MS / count, start),
    goal: { everyMs: 100, isMet: (node) => isFormed(node, count) },
  },
  { name: 'idle', durationMs: 15_000 },
  {
    name: 'write',
    durationMs: 1000,
    begin: () => void replicas[0]!.node.kv.key(KEY).set('hello'),
    goal: { everyMs: 1, isMet: (node) => node.kv.key(KEY).get() === 'hello' },
  },
  {
    name: 'deploy',
    durationMs: 15_000,
    begin: () => repeat(REPLACED_COUNT, REPLACE_EVERY_MS, () => start().then(stopOldest)),
  },
  {
    name: 'crash',
    durationMs: 30_000,
    begin: crash,
    goal: { everyMs: 100, isMet: (node) => liveNames(node).length === replicas.length },
  },
]
const chosen = phases.filter(({ name }) => only === undefined || name === only)
if (chosen.length === 0) fail(`there is no phase "${only}"`)
if (chosen[0] !== phases[0]) await measure({ ...phases[0]!, durationMs: 0 })
for (const phase of chosen) {
  const cost = await measure(phase)
  await new Promise((resolve) => process.send!(cost, resolve))
}
process.exit()

function repeat(times: number, everyMs: number, step: () => Promise<void>): void {
  for (let index = 0; index < times; index++) world.schedule(index * everyMs, () => void step())
}

async function start(): Promise<void> {
  const ip = `10.0.${Math.floor(hostCount / 250)}.${(hostCount++ % 250) + 1}`
  const host = hosts.add(`${ip}:7946`).spawn()
  const transport = counter.wrap(host.options)
  const { dial } = transport
  transport.dial = (...call) => {
    dials++
    return dial(...call)
  }
  world.names.set(DNS_NAME, [...(world.names.get(DNS_NAME) ?? []), ip])
  const node = await startReplica({
    ...host.options,
    transport,
    join: [`dns+${DNS_NAME}:7946`],
    logger: codeLogger(warnings),
  })
  node.on('member', ({ type, member }) => {
    if (type === 'fail' && !stopped.has(member.name)) fail(`${node.name} has declared ${member.name} dead, which runs`)
  })
  replicas.push({ ip, node, host })
}

/** Takes a replica out of the list of running ones, and out of DNS. */
function remove(index: number): Replica {
  const replica = replicas.splice(index, 1)[0]!
  stopped.add(replica.node.name)
  world.names.set(
    DNS_NAME,
    world.names.get(DNS_NAME)!.filter((ip) => ip !== replica.ip),
  )
  return replica
}

async function stopOldest(): Promise<void> {
  const { node } = remove(0)
  await node.leave()
  stoppedPushPulls += node.metrics().membership.pushPullsInitiated
}

function crash(): void {
  const random = world.random('crashes')
  for (; crashedCount < CRASHED_COUNT; crashedCount++) {
    const { node, host } = remove(Math.floor(random() * replicas.length))
    stoppedPushPulls += node.metrics().membership.pushPullsInitiated
    host.crash()
  }
}

async function measure({ name, durationMs, begin, goal }: Phase): Promise<Cost> {
  const before = totals()
  const startMs = world.now
  begin?.()
  let agreedAfterMs: number | undefined
  if (goal) {
    while (replicas.length < count - crashedCount || !replicas.every(({ node }) => goal.isMet(node))) {
      if (world.now - startMs >= GOAL_LIMIT_MS) fail(`the phase "${name}" missed its goal for ${GOAL_LIMIT_MS} ms`)
      await simulation.wait(goal.everyMs)
    }
    agreedAfterMs = world.now - startMs
  }
  await simulation.wait(Math.max(0, startMs + durationMs - world.now))
  const after = totals()
  const dispute = disputed()
  if (dispute) fail(`after the phase "${name}", ${dispute}`)
  const mean = (total: keyof typeof before): number => (after[total] - before[total]) / replicas.length
  return {
    phase: name,
    agreedAfterMs,
    sentBytes: mean('sentBytes'),
    pushPulls: mean('pushPulls'),
    dials: mean('dials'),
    cpuMs: mean('cpuMs'),
    connections: replicas.reduce((sum, { host }) => sum + host.resources().connections, 0) / replicas.length,
    // The simulator keeps the memory of a crashed process.
    memoryBytes: (usedBytes() - emptyBytes) / count,
    warnings: warnings.splice(0).length,
  }
}

/** Describes the first difference between a member's view and the replicas that really run. */
function disputed(): string | undefined {
  if (replicas.length !== count - crashedCount) return `${replicas.length} members run`
  const running = new Set(replicas.map(({ node }) => node.name))
  const isEveryone = (names: string[]) => names.length === running.size && names.every((name) => running.has(name))
  const ownersOn = (node: HearsayNode) => SAMPLE_KEYS.map((key) => node.ring(RING).owner(key)?.instance.id ?? '')
  const owners = ownersOn(replicas[0]!.node)
  if (!owners.every((owner) => running.has(owner))) return 'a key has no running owner'
  for (const { node } of replicas) {
    const working = node.ring(RING).working()
    if (!isEveryone(liveNames(node))) return `${node.name} has the wrong members`
    if (!isEveryone(working.map(({ id }) => id))) return `${node.name} has the wrong instances in its ring`
    if (ownersOn(node).some((owner, index) => owner !== owners[index])) return `${node.name} has other owners for keys`
  }
  return undefined
}

function liveNames(node: HearsayNode): string[] {
  return node.members().flatMap(({ name, status }) => (status === 'alive' || status === 'suspect' ? [name] : []))
}

/** Exits instead of throwing, because a node catches the errors of its listeners. */
function fail(problem: string): never {
  process.stderr.write(`${count} members: ${problem}\n`)
  process.exit(1)
}

function totals() {
  const { user, system } = process.cpuUsage()
  const pushPulls = replicas.reduce(
    (sum, { node }) => sum + node.metrics().membership.pushPullsInitiated,
    stoppedPushPulls,
  )
  return { sentBytes: counter.sentBytes, pushPulls, dials, cpuMs: (user + system) / 1000 }
}

function usedBytes(): number {
  // The second collection completes the release of the buffers that the first one found.
  gc!()
  gc!()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}
