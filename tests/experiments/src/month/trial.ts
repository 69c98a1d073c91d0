/** Runs three replicas under a daily workload, with routine operations such as deploys. */
import { getHeapCodeStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { World } from '@hearsay/simulator'
import { advance, finish } from '../../../kit/simulation/time.ts'
import { Deployment } from '../nodes/deployment.ts'
import { settledLaws } from '../nodes/laws.ts'
import { Ledger } from '../nodes/ledger.ts'
import { BAN_COUNTER, Workload } from './workload.ts'

const MINUTE_MS = 60_000
/** Each round has one ban, many hits and one check of every member. */
const ROUND_MS = 10 * MINUTE_MS
const ROUNDS_PER_HOUR = 6
const OPERATION_MS = 2 * MINUTE_MS
const REPLICAS = 3

export interface MonthCase {
  readonly seed: number
  readonly days: number
  /**
   * `stateful`: fixed names and a `dataDir`. `stateless`: new names and hosts, and one replica that is never restarted.
   */
  readonly kind: 'stateful' | 'stateless'
  readonly hitIntervalMs: number
  /**
   * Between operations, timers of 500 ms or more are delayed to at least this duration. With 0, all timers fire on
   * time.
   */
  readonly timerSlackMs: number
}

/** Resource use of the cluster at the end of a day. */
export interface DayReport {
  readonly day: number
  readonly hits: number
  /** Number of keys in the largest store, including deleted and expired ones. */
  readonly keys: number
  /** Size of the encoded values in the largest store, excluding the ban counter. */
  readonly valueBytes: number
  /** Size of the ban counter, divided by the number of processes that have incremented it. */
  readonly bytesPerCount: number
  /** Size of a snapshot, including the deletion log, which grows up to its bound. */
  readonly snapshotBytes: number
  /** Heap use of this process after a garbage collection: all nodes and the simulator, excluding compiled code. */
  readonly heapBytes: number
}

/**
 * Yields a report for each day. Throws if an entry is lost or resurrected, or if a key does not have exactly one owner.
 */
export async function* monthTrial({
  seed,
  days,
  kind,
  hitIntervalMs,
  timerSlackMs,
}: MonthCase): AsyncGenerator<DayReport> {
  const isStateful = kind === 'stateful'
  const world = new World({ seed })
  const random = world.random('month')
  const ledger = new Ledger(world)
  const workload = new Workload()
  const fail = (problem: string | undefined): void => {
    if (problem !== undefined) throw new Error(`after ${(world.now / MINUTE_MS / 60).toFixed(2)} hours: ${problem}`)
  }
  let exactUntilMs = 0
  const timerDelayMs = (delayMs: number): number =>
    delayMs < 500 || world.now < exactUntilMs ? delayMs : Math.max(delayMs, timerSlackMs)
  const layout = { size: REPLICAS, hasDataDir: isStateful, hasFixedNames: isStateful, hasSeedProvider: false }
  const deployment = new Deployment(world, { ...layout, maxDelayMs: 2, timerDelayMs, isIdle: true }, ledger, fail)
  const anyNode = () => deployment.running[Math.floor(random() * deployment.running.length)]!.node
  const restartable = isStateful ? [0, 1, 2] : [1, 2]

  async function round(): Promise<void> {
    const endMs = world.now + ROUND_MS
    await finish(world, 'a ban', workload.ban(anyNode(), world.now))
    while (world.now + hitIntervalMs < endMs - 5000) {
      await finish(world, 'a hit', workload.hit(anyNode()))
      await advance(world, hitIntervalMs)
    }
    await advance(world, endMs - world.now - 1000)
    const { running } = deployment
    for (const check of Object.values(settledLaws)) fail(check(running, ledger))
    for (const { node } of running) fail(workload.problem(node, world.now))
    await advance(world, 1000)
  }

  /** The operation that begins an hour, if any. */
  function operationAt(day: number, hour: number): (() => Promise<void>) | undefined {
    const replica = restartable[day % restartable.length]!
    // Scales down overnight, for far longer than tombstones are retained.
    if (day % 3 === 0 && hour === 1) return () => deployment.stop(replica)
    if (day % 3 === 0 && hour === 7) return () => deployment.start(replica)
    if (hour === 10)
      return async () => {
        for (const each of restartable) await deployment.replace(each)
      }
    if (day % 4 !== 1 || hour !== 15) return undefined
    return async () => {
      deployment.crash(replica)
      await advance(world, 2000)
      await deployment.start(replica)
    }
  }

  /** Runs an operation, and the minutes after it, with all timers on time. */
  async function operate(operation: () => Promise<void>): Promise<void> {
    exactUntilMs = world.now + timerSlackMs + OPERATION_MS
    await advance(world, timerSlackMs)
    await operation()
  }

  await operate(() => deployment.startAll(0))
  for (let day = 1; day <= days; day++) {
    for (let hour = 0; hour < 24; hour++) {
      const operation = operationAt(day, hour)
      if (operation) await operate(operation)
      for (let count = 0; count < ROUNDS_PER_HOUR; count++) await round()
    }
    const stores = deployment.running.map(({ node }) => node.kv)
    const bytesOf = (isWanted: (key: string) => boolean): number =>
      Math.max(
        ...stores.map((kv) =>
          kv.entries().reduce((sum, { key, sizeBytes }) => sum + (isWanted(key) ? sizeBytes : 0), 0),
        ),
      )
    yield {
      day,
      hits: workload.hitCount,
      keys: Math.max(...stores.map((kv) => kv.metrics().storeCount)),
      valueBytes: bytesOf((key) => key !== BAN_COUNTER),
      bytesPerCount: Math.round(bytesOf((key) => key === BAN_COUNTER) / workload.counting.size),
      snapshotBytes: Math.max(...stores.map((kv) => kv.snapshot().length)),
      heapBytes: heapAfterCollection(),
    }
  }
  await operate(() => deployment.stop(0, 1, 2))
}

function heapAfterCollection(): number {
  setFlagsFromString('--expose-gc')
  const collect: () => void = runInNewContext('gc')
  // The second collection frees what the first has released from weak maps.
  collect()
  collect()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  // V8 keeps compiling for days of simulated time.
  const code = getHeapCodeStatistics()
  return heapUsed + arrayBuffers - code.code_and_metadata_size - code.bytecode_and_metadata_size
}
