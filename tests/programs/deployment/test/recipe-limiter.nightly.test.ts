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

/** Waits until each replica has received the user's hits, without adding any. */
const replicated = (user: string, hits: number): Promise<void> =>
  soon(async () => {
    for (const replica of cluster.replicas)
      expect(Number((await call(replica, `/hits/${user}`)).text)).toBeGreaterThanOrEqual(hits)
  })

async function block(owner: Replica, prefix: string): Promise<string> {
  const user = await cluster.keyOf(owner, 'limits', prefix)
  await burst(user, [owner], LIMIT)
  await replicated(user, LIMIT)
  return user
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
  const user = await block(a, 'reset')
  await call(a, `/limited/${user}/refund`, { method: 'POST' })
  expect(await burst(user, [a])).toBe(1)
  const { status, headers } = await call(a, `/limited/${user}`)
  expect([status, headers.get('x-ratelimit-reset')]).toEqual([429, String(WINDOW_MS / 1000)])
  await call(a, `/limited/${user}`, { method: 'DELETE' })
  expect(await burst(user, [a])).toBe(LIMIT)
})

it('the limiter keeps its counts after every process that counted them is replaced', async () => {
  const replicas = await cluster.three()
  const blocked: string[] = []
  for (const replica of replicas) blocked.push(await block(replica, `blocked-${replica.name}`))
  // This user is not seen during the deploy, so no new process counts for it.
  const idle = await block(replicas[0], 'idle')
  await cluster.rollingRestart(async (fresh) => {
    for (const user of blocked) expect(await burst(user, [fresh], 1)).toBe(0)
  })
  expect(await burst(idle)).toBe(0)
})

it('keeps users blocked when their owner is killed, and admits at most the limit per process', async () => {
  const [a] = await cluster.three()
  const blocked = await block(a, 'killed')
  const user = await cluster.keyOf(a, 'limits', 'new-in-crash')
  let admitted = await burst(user, [a], LIMIT / 2)
  await cluster.stop(a, 'SIGKILL')
  admitted += await burst(user)
  expect(await burst(blocked, cluster.replicas, 1)).toBe(0)
  await cluster.settled()
  expect(await burst(user)).toBe(0)
  expect(admitted).toBeGreaterThanOrEqual(LIMIT)
  expect(admitted).toBeLessThanOrEqual(3 * LIMIT)
})

it('keeps users blocked while their owner is paused, and admits at most the limit per process', async () => {
  const [a] = await cluster.three()
  const blocked = await block(a, 'paused')
  const user = await cluster.keyOf(a, 'limits', 'new-in-pause')
  const unseen = await cluster.keyOf(a, 'limits', 'unseen')
  const bursts: Promise<number>[] = []
  await cluster.pause(a, async () => {
    bursts.push(burst(user))
    expect(await burst(blocked, cluster.replicas, 1)).toBe(0)
    await Promise.all(bursts)
    await cluster.settled()
    await burst(unseen)
    // The paused process handles these as it resumes, possibly before it learns of the others' hits.
    bursts.push(burst(user, [a], 4 * LIMIT))
  })
  const admitted = (await Promise.all(bursts)).reduce((sum, count) => sum + count)
  expect(admitted).toBeGreaterThanOrEqual(LIMIT)
  expect(admitted).toBeLessThanOrEqual(3 * LIMIT)
  await cluster.settled()
  await replicated(unseen, LIMIT)
  expect(await burst(unseen)).toBe(0)
})
