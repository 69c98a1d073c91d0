/** Several members crash together, and restart under their names at new addresses, as after the loss of a host. */
import { advance, finish, sleep } from '@hearsay/test-kit/simulation/time.ts'
import type { OutageCase } from './case.ts'
import type { Stage } from './churn.ts'
import type { Replica } from './replica.ts'

export interface Moves {
  /** For each of the last members, the time from its crash to its restart. */
  readonly downtimesMs: readonly number[]
  /** Whether the last successor joins through another successor, if one is running. */
  readonly isChained: boolean
  /** If set, a new member starts this long after the crash. */
  readonly joinAfterMs?: number
}

type MovesCase = Omit<OutageCase, 'seed' | 'maxDelayMs' | 'slowValueCount' | 'dnsLagMs'>

/** Longer than the suspicion of a crashed member. */
const TRAFFIC_MS = 30_000
const SETTLING_MS = 15_000
/** Time within which every member must list a successor. */
const ACCEPTANCE_MS = 5000

export interface MovesOutcome {
  /** The processes that are running at the end. */
  readonly running: readonly Replica[]
  /** The members that must not get a gap. */
  readonly undisturbed: readonly Replica[]
  /** The members that did not list a successor in time. */
  readonly unaware: readonly (readonly [observer: string, successor: string, atMs: number])[]
}

export function movesCase(between: (min: number, max: number) => number): MovesCase {
  const size = between(3, 7)
  const earliestMs = [100, 100, 3000, 12_000][between(0, 3)]!
  const spreadMs = [50, 800, 5000][between(0, 2)]!
  const downtimesMs = Array.from({ length: between(2, size - 1) }, () => earliestMs + between(0, spreadMs))
  const moves = { downtimesMs, isChained: between(0, 3) === 0 }
  return { size, isBalanced: false, senderCount: 0, outage: undefined, ending: 'crash', endingAfterMs: 0, moves }
}

/**
 * A new member starts between a sender's crash and its restart. It may get a gap, because it has no proof that the
 * sender had already stopped. The older members do have that proof.
 */
export function joinAndMoveCase(between: (min: number, max: number) => number): MovesCase {
  const joinAfterMs = between(100, 1500)
  const moves = { downtimesMs: [joinAfterMs + between(500, 3000)], isChained: false, joinAfterMs }
  return { ...movesCase(between), senderCount: 1, moves }
}

/** Every process sends from its start. */
export async function runMoves({ downtimesMs, isChained, joinAfterMs }: Moves, stage: Stage): Promise<MovesOutcome> {
  const { world, replicas, move, start } = stage
  const running = replicas.slice(0, -downtimesMs.length)
  for (const survivor of running) survivor.work()
  const restarts = replicas.slice(running.length).map(async (replica, index) => {
    replica.crash()
    await sleep(world, downtimesMs[index]!)
    move(replica.name)
    const successor = await start(replica.name, running.at(isChained ? -1 : 0)!.address)
    running.push(successor)
    successor.work()
    await successor.send('topic')
  })
  const undisturbed = joinAfterMs === undefined ? [] : [...running]
  if (joinAfterMs !== undefined) {
    await advance(world, joinAfterMs)
    await finish(world, 'a start', start('joiner', replicas[0]!.address))
  }
  await finish(world, 'the restarts', Promise.all(restarts))
  await advance(world, ACCEPTANCE_MS)
  const unaware = running.flatMap(({ name: observer, node }) =>
    running
      .filter(({ name, address }) => node.member(name)?.address !== address || node.member(name)?.status !== 'alive')
      .map(({ name }) => [observer, name, world.now] as const),
  )
  await advance(world, TRAFFIC_MS)
  for (const replica of running) replica.rest()
  await advance(world, SETTLING_MS)
  return { running, undisturbed, unaware }
}
