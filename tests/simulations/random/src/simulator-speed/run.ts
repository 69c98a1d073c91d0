/** Measures the cost of simulating one cluster, either idle or with one crash per second. */
import { Cluster } from '@hearsay/simulator'
import { seedOf } from '../statistics/random.ts'

/** Parameters of one run. */
export interface Load {
  readonly size: number
  readonly crashes: boolean
  readonly seconds: number
  readonly repetition: number
  readonly bytes?: boolean
}

/** The result and cost of one run. */
export interface Cost {
  readonly trace: string
  /** Number of deliveries and timer events. */
  readonly events: number
  /** Number of state machine inputs: deliveries and expired deadlines. */
  readonly inputs: number
  readonly packets: number
  /** Number of incorrect member records held by running members at the end. */
  readonly wrongBeliefs: number
  /** CPU time spent creating the members. */
  readonly formMs: number
  /** CPU time of the run, excluding setup. */
  readonly processorMs: number
  /** Events per CPU second in the second half of the run, after JIT warm-up. */
  readonly laterRate: number
  /** Peak memory use of the process. */
  readonly peakBytes: number
}

const CRASH_EVERY_MS = 1000
const BYTES_PER_KIB = 1024

/** Runs a formed cluster for `seconds` of virtual time. */
export function cost({ size, crashes, seconds, repetition, bytes = false }: Load): Cost {
  const started = processorMs()
  const cluster = new Cluster({ seed: seedOf('e0', size, repetition), bytes })
  cluster.form(size)
  if (crashes) crashEachSecond(cluster)
  const before = processorMs()
  cluster.run(seconds * 500)
  const [halfEvents, half] = [cluster.world.eventCount, processorMs()]
  cluster.run(seconds * 1000)
  const after = processorMs()
  return {
    trace: cluster.trace.hash(),
    events: cluster.world.eventCount,
    inputs: cluster.trace.count,
    packets: cluster.network.counts.sent,
    wrongBeliefs: wrongBeliefs(cluster),
    formMs: before - started,
    processorMs: after - before,
    laterRate: ((cluster.world.eventCount - halfEvents) / (after - half)) * 1000,
    peakBytes: process.resourceUsage().maxRSS * BYTES_PER_KIB,
  }
}

/** CPU time of this process, across all threads. */
function processorMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

function crashEachSecond({ world, nodes }: Cluster): void {
  const random = world.random('e0')
  const crash = (): void => {
    for (;;) {
      const node = nodes[Math.floor(random() * nodes.length)]!
      if (node.state !== 'up') continue
      node.crash()
      break
    }
    world.schedule(CRASH_EVERY_MS, crash)
  }
  world.schedule(CRASH_EVERY_MS, crash)
}

/**
 * Counts live members that another member considers dead. Neither workload should have any, because the network is
 * lossless. Every pair is checked, so names are resolved only once: a record has the same index in all tables of a
 * cluster.
 */
function wrongBeliefs({ nodes }: Cluster): number {
  const up = nodes.filter(({ state }) => state === 'up')
  const someone = up[0]?.machine.table
  const indices = up.map(({ name }) => someone!.find(name))
  let wrong = 0
  for (const { machine } of up) {
    const { table } = machine
    for (const index of indices) if (table.has(index) && table.status(index) !== 'alive') wrong++
  }
  return wrong
}
