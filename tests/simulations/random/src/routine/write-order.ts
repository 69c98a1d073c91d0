/** Checks, in a cluster of its own, that calls follow their senders' writes while members join, leave and crash. */
import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { CALLS, OrderProbes, WRITES } from '@hearsay/test-kit/simulation/write-order.ts'
import type { JournalResult } from '../harness/journal.ts'
import { pick } from '../harness/pick.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'

/** Above 33 members, a write reaches some of them only through a relay. */
const LARGE_SIZE = 50
const SMALL_SIZE = 5
/** One seed in this many has the large cluster, which costs as much as several other runs. */
const LARGE_EVERY = 6
const ROUNDS = 4
const PROBES_PER_ROUND = 8

/** Returns the result of a seed's run, with that of this check added. */
export async function withWriteOrder(result: JournalResult, seed: number): Promise<JournalResult> {
  const size = seed % LARGE_EVERY === 0 ? LARGE_SIZE : SMALL_SIZE
  const { violations } = await writeOrderTrial(seed, size)
  return {
    ...result,
    violations: [...result.violations, ...violations],
    counts: { ...result.counts, [`write order: ${String(size).padStart(2)} members`]: 1 },
  }
}

export async function writeOrderTrial(seed: number, size: number): Promise<Pick<JournalResult, 'violations'>> {
  const cluster = new Cluster(seed)
  const probes = new OrderProbes(cluster)
  const violation = (checker: string, what: unknown) => ({
    checker,
    atMs: cluster.world.now,
    node: undefined,
    what: `write order among ${size} members: ${what}`,
  })
  const failures = await probeAcrossSteps(cluster, probes, seed, size).then(
    () => [],
    (error: unknown) => [violation('no-failed-call', error)],
  )
  return { violations: [...probes.stale.map((what) => violation('write-order', what)), ...failures] }
}

async function probeAcrossSteps(cluster: Cluster, probes: OrderProbes, seed: number, size: number): Promise<void> {
  const random = randomFrom(seedOf('routine write order', seed))
  const modes = pick(random, [['direct'], ['direct'], ['gossip'], ['direct', 'gossip']] as const)
  const members: Member[] = []
  let startedCount = 0
  const add = async (): Promise<void> => {
    const replication = pick<'direct' | 'gossip'>(random, modes)
    const member = await cluster.start(`m${startedCount++}`, members.at(-1), { replication })
    await probes.serve(member.node)
    members.push(member)
  }
  const probe = (from: Member): Promise<void> => {
    const others = members.filter((each) => each !== from)
    return probes.probe(from.node, pick(random, others).node, pick(random, WRITES), pick(random, CALLS))
  }
  const knowsAll = ({ node }: Member): boolean => members.every((each) => node.member(each.node.name) !== undefined)

  while (members.length < size) await add()
  for (let round = 0; round < ROUNDS; round++) {
    await cluster.until(() => members.every(knowsAll), 60_000)
    // The newest member has the fewest connections, and the others have never called it.
    const writers = [members.at(-1)!, ...Array.from({ length: PROBES_PER_ROUND }, () => pick(random, members))]
    const readCount = probes.readCount + writers.length
    await cluster.finish(Promise.all(writers.map(probe)))
    await cluster.until(() => probes.readCount >= readCount, 1000)
    // Some pauses outlast the deltas that a writer retains.
    await cluster.wait(100 + 7000 * random() ** 3)
    if (round === ROUNDS - 1) return
    const stopped = members.splice(Math.floor(random() * members.length), 1)[0]!
    // Only the last step is a crash, because more than one at a time is not routine.
    if (round < ROUNDS - 2) await cluster.finish(stopped.node.leave())
    else if (random() < 0.5) cluster.isolate(stopped, members)
    stopped.process.crash()
    await add()
  }
}
