// Goal: the rate limiter of docs/recipes.md stays within the bounds that the page states. Method: Express and
// express-rate-limit in three processes, and bursts that are several times larger than any bound.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { call, LIMIT, RecipeCluster, type Replica, soon, statusOf, WINDOW_MS } from '../src/recipe-cluster.ts'

const cluster = new RecipeCluster()
beforeAll(() => cluster.open(), 120_000)
afterAll(() => cluster.close())

/** Sends concurrent requests to each replica, and returns how many were admitted. All others must get 429. */
async function burst(user: string, replicas = cluster.replicas, each = 2 * LIMIT): Promise<number> {
  const responses = await Promise.all(
    replicas.flatMap((replica) => Array.from({ length: each }, () => call(replica, `/limited/${user}`))),
  )
  expect(responses.filter(({ status }) => status !== 200 && status !== 429)).toEqual([])
  return responses.filter(({ status }) => status === 200).length
}

/** Enough users that every replica owns some, except once in 60,000 runs. */
const users = (prefix: string): string[] => Array.from({ length: 30 }, (_, index) => `${prefix}-${index}`)

/** Returns the number of admitted requests of each user. */
const bursts = (all: readonly string[], replicas: Replica[], each: number): Promise<number[]> =>
  Promise.all(all.map((user) => burst(user, replicas, each)))

/** Makes requests one at a time, since a burst that makes the owner late is counted elsewhere. */
async function block(all: readonly string[], replica: Replica): Promise<void> {
  for (const user of all) while ((await burst(user, [replica], 1)) > 0);
}

it('the limiter admits exactly the limit while the owner responds in time', async () => {
  const failures = async (): Promise<number[]> =>
    (await Promise.all(cluster.replicas.map(statusOf))).map(({ failures }) => failures)
  let attempt = 0
  // A loaded machine can violate the precondition. Only that is retried, not the assertion on the result.
  const admitted = await soon(async () => {
    await cluster.three()
    const before = await failures()
    const count = await burst(`healthy-${attempt++}`, cluster.replicas, LIMIT)
    expect(await failures()).toEqual(before)
    return count
  })
  expect(admitted).toBe(LIMIT)
})

it('the limiter reports the end of the window, and supports decrement and resetKey', async () => {
  const [a] = await cluster.three()
  const user = 'reset'
  await burst(user, [a], LIMIT)
  await call(a, `/limited/${user}/refund`, { method: 'POST' })
  expect(await burst(user, [a])).toBe(1)
  const { status, headers } = await call(a, `/limited/${user}`)
  expect([status, headers.get('x-ratelimit-reset')]).toEqual([429, String(WINDOW_MS / 1000)])
  await call(a, `/limited/${user}`, { method: 'DELETE' })
  expect(await burst(user, [a])).toBe(LIMIT)
})

it('the limiter keeps its counts after every process that counted them is replaced', async () => {
  const [a] = await cluster.three()
  // The idle users are not seen during the deploy, so no new process counts for them.
  const [blocked, idle] = [users('blocked'), users('idle')]
  await block([...blocked, ...idle], a)
  await cluster.rollingRestart(async (fresh) => {
    expect(await bursts(blocked, [fresh], 1)).toEqual(blocked.map(() => 0))
  })
  expect(await bursts(idle, cluster.replicas, 1)).toEqual(idle.map(() => 0))
})

it('a crash lets only the users of its process start again, within the limit per process', async () => {
  const [a] = await cluster.three()
  const all = users('killed')
  await block(all, a)
  await cluster.stop(a, 'SIGKILL')
  const meanwhile = await bursts(all, cluster.replicas, LIMIT + 1)
  await cluster.settled()
  expect(meanwhile).toContain(0)
  expect(Math.max(...meanwhile)).toBeGreaterThanOrEqual(LIMIT)
  expect(Math.max(...meanwhile)).toBeLessThanOrEqual(3 * LIMIT)
  await block(all, cluster.replicas[0]!)
  expect(await bursts(all, cluster.replicas, 1)).toEqual(all.map(() => 0))
})

it('limits users while their owner is paused, and keeps the counts of both sides afterwards', async () => {
  const [a] = await cluster.three()
  const [before, meanwhile] = [users('before-pause'), users('in-pause')]
  await block(before, a)
  await cluster.pause(a, async () => {
    const admitted = await bursts(users('burst-in-pause'), cluster.replicas, 2 * LIMIT)
    expect(Math.min(...admitted)).toBeGreaterThanOrEqual(LIMIT)
    expect(Math.max(...admitted)).toBeLessThanOrEqual(3 * LIMIT)
    await cluster.settled()
    await block(meanwhile, cluster.replicas[0]!)
    // Gives each bucket of the paused process a second copy.
    await bursts(before, cluster.replicas, 1)
  })
  await cluster.settled()
  const all = [...before, ...meanwhile]
  // Two more rounds cannot block a user whose count was lost.
  await bursts(all, [a], 1)
  expect(await bursts(all, [a], 1)).toEqual(all.map(() => 0))
})
