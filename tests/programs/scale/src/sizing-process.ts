/** Simulates a cluster's cold start, an idle period and a deploy, and reports the cost of each. */
import type { HearsayNode } from '@hearsay/node'
import { ByteCounter } from '../../../kit/simulation/byte-counter.ts'
import { codeLogger } from '../../../kit/simulation/loggers.ts'
import { Simulation } from '../../../kit/simulation/simulation.ts'
import { isFormed, loadService, START_SPREAD_MS } from './service.ts'

export interface SizingOrders {
  readonly bundle: string
  readonly count: number
  readonly seed: number
  readonly isStartOnly?: boolean
}

/** The means per member, except for `warnings`. Connections and memory are sampled at the end of the phase. */
export interface Cost {
  readonly phase: string
  readonly sentBytes: number
  readonly pushPulls: number
  readonly dials: number
  readonly cpuMs: number
  readonly connections: number
  readonly memoryBytes: number
  readonly warnings: number
}

const PHASE_MS = { 'cold start': 30_000, idle: 15_000, deploy: 15_000 }
const DNS_NAME = 'members.internal'
const REPLACED_COUNT = 3
const REPLACE_EVERY_MS = 3000

process.on('disconnect', () => process.exit())
const { bundle, count, seed, isStartOnly } = JSON.parse(process.argv[2]!) as SizingOrders
const startReplica = await loadService(bundle)
const simulation = new Simulation(seed)
const { world, hosts } = simulation
const counter = new ByteCounter()
const warnings: string[] = []
const replicas: { readonly ip: string; readonly node: HearsayNode; connections(): number }[] = []
let hostCount = 0
let dials = 0
let stoppedPushPulls = 0
const emptyBytes = usedBytes()

const send = (cost: Cost) => new Promise((resolve) => process.send!(cost, resolve))

await send(await measure('cold start', count, START_SPREAD_MS / count, start))
if (!isStartOnly) {
  await send(await measure('idle'))
  await send(await measure('deploy', REPLACED_COUNT, REPLACE_EVERY_MS, () => start().then(stopOldest)))
}
process.exit()

async function start(): Promise<void> {
  const ip = `10.0.${Math.floor(hostCount / 250)}.${(hostCount++ % 250) + 1}`
  const { options, resources } = hosts.add(`${ip}:7946`).spawn()
  const transport = counter.wrap(options)
  const { dial } = transport
  transport.dial = (...call) => {
    dials++
    return dial(...call)
  }
  world.names.set(DNS_NAME, [...(world.names.get(DNS_NAME) ?? []), ip])
  const node = await startReplica({
    ...options,
    transport,
    join: [`dns+${DNS_NAME}:7946`],
    logger: codeLogger(warnings),
  })
  replicas.push({ ip, node, connections: () => resources().connections })
}

async function stopOldest(): Promise<void> {
  const { ip, node } = replicas.shift()!
  world.names.set(
    DNS_NAME,
    world.names.get(DNS_NAME)!.filter((each) => each !== ip),
  )
  await node.leave()
  stoppedPushPulls += node.metrics().membership.pushPullsInitiated
}

async function measure(
  phase: keyof typeof PHASE_MS,
  steps = 0,
  everyMs = 0,
  step?: () => Promise<void>,
): Promise<Cost> {
  const before = totals()
  for (let index = 0; index < steps; index++) world.schedule(index * everyMs, () => void step?.())
  await simulation.wait(PHASE_MS[phase])
  const after = totals()
  if (replicas.length !== count || !replicas.every(({ node }) => isFormed(node, count)))
    throw new Error(`${count} members did not converge in the phase "${phase}"`)
  const mean = (name: keyof typeof before): number => (after[name] - before[name]) / count
  return {
    phase,
    sentBytes: mean('sentBytes'),
    pushPulls: mean('pushPulls'),
    dials: mean('dials'),
    cpuMs: mean('cpuMs'),
    connections: replicas.reduce((sum, { connections }) => sum + connections(), 0) / count,
    memoryBytes: (usedBytes() - emptyBytes) / count,
    warnings: warnings.splice(0).length,
  }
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
