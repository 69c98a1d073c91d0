// Goal: the cache of docs/recipes.md keeps the promises of that page. Method: three processes, and a database that
// counts, delays and fails loads.
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { call, RecipeCluster, type Replica, soon, statusOf } from '../src/recipe-cluster.ts'

interface Row {
  value: string
  loads: number
  isFailing: boolean
  /** A load reads the row when it starts, and responds when this resolves. */
  delay?: Promise<void> | undefined
}

const rows = new Map<string, Row>()
const database = createServer(async ({ url = '' }, response) => {
  const row = rows.get(url.slice(1))!
  const { value, isFailing, delay } = row
  row.loads++
  await delay
  response.writeHead(isFailing ? 500 : 200, { connection: 'close' }).end(value)
})
const cluster = new RecipeCluster()

beforeAll(async () => {
  await once(database.listen(0, '127.0.0.1'), 'listening')
  await cluster.open(`http://127.0.0.1:${(database.address() as AddressInfo).port}`)
}, 120_000)
afterAll(() => {
  cluster.close()
  database.close()
})

async function insert(owner: Replica): Promise<{ key: string; row: Row }> {
  const key = await cluster.keyOf(owner, `row${rows.size}`)
  const row: Row = { value: 'old', loads: 0, isFailing: false }
  rows.set(key, row)
  return { key, row }
}

/** Delays the loads that start from now on, until the result is called. */
function delayLoads(row: Row): () => void {
  let release = (): void => {}
  row.delay = new Promise((resolve) => {
    release = resolve
  })
  return release
}

async function write(replica: Replica, key: string, value: string): Promise<void> {
  rows.get(key)!.value = value
  expect((await call(replica, `/cache/${key}`, { method: 'DELETE' })).status).toBe(200)
}

const read = async (replica: Replica, key: string): Promise<string> => (await call(replica, `/cache/${key}`)).text
const readOnAll = async (key: string): Promise<string[]> => [
  ...new Set(await Promise.all(cluster.replicas.map((replica) => read(replica, key)))),
]

it('the cache loads once for concurrent misses on all replicas, and once more after an invalidation', async () => {
  const [a, b, c] = await cluster.three()
  const { key, row } = await insert(a)
  const release = delayLoads(row)
  const reads = Promise.all([a, b, c].flatMap((replica) => Array.from({ length: 10 }, () => read(replica, key))))
  await soon(async () => {
    for (const replica of [a, b, c]) expect((await statusOf(replica)).reads).toBe(10)
  })
  release()
  expect(await reads).toEqual(Array(30).fill('old'))
  expect(await readOnAll(key)).toEqual(['old'])
  expect(row.loads).toBe(1)

  await write(b, key, 'new')
  expect(await readOnAll(key)).toEqual(['new'])
  expect(row.loads).toBe(2)
})

it('the cache discards a load if the key is invalidated while it is in flight', async () => {
  const [a, b, c] = await cluster.three()
  const { key, row } = await insert(a)
  const release = delayLoads(row)
  const overtaken = read(b, key)
  await soon(() => expect(row.loads).toBe(1))
  await write(c, key, 'new')
  release()
  expect(await overtaken).toBe('old')
  expect(await readOnAll(key)).toEqual(['new'])
})

it('the cache does not store a failed load', async () => {
  const [a, b] = await cluster.three()
  const { key, row } = await insert(a)
  row.isFailing = true
  expect((await call(b, `/cache/${key}`)).status).toBe(500)
  row.isFailing = false
  expect(await readOnAll(key)).toEqual(['old'])
  expect(row.loads).toBe(2)
})

it('the cache reflects every write during a rolling restart', async () => {
  const keys: string[] = []
  for (const replica of await cluster.three()) keys.push((await insert(replica)).key)
  for (const key of keys) expect(await readOnAll(key)).toEqual(['old'])
  await cluster.rollingRestart(async (fresh) => {
    for (const key of keys) {
      await write(cluster.replicas[0]!, key, fresh.address)
      expect(await readOnAll(key)).toEqual([fresh.address])
    }
  })
})

it('the cache reloads on the next owner if the owner is killed during a load', async () => {
  const [a, b, c] = await cluster.three()
  const { key, row } = await insert(a)
  const release = delayLoads(row)
  const interrupted = read(b, key)
  await soon(() => expect(row.loads).toBe(1))
  await cluster.stop(a, 'SIGKILL')
  release()
  expect(await interrupted).toBe('old')
  expect(row.loads).toBe(2)
  await write(c, key, 'new')
  expect(await readOnAll(key)).toEqual(['new'])
})

it('the cache bypasses a paused owner, which applies the missed invalidations when it resumes', async () => {
  const [a, b] = await cluster.three()
  const { key } = await insert(a)
  expect(await readOnAll(key)).toEqual(['old'])
  await cluster.pause(a, async () => {
    expect(await readOnAll(key)).toEqual(['old'])
    await cluster.settled()
    await write(b, key, 'new')
    expect(await readOnAll(key)).toEqual(['new'])
  })
  await cluster.settled()
  await soon(async () => expect(await readOnAll(key)).toEqual(['new']))
})

it('the cache of a paused owner is cleared by a gap if the sender of its invalidations dies', async () => {
  const [a, b] = await cluster.three()
  const { key } = await insert(a)
  expect(await readOnAll(key)).toEqual(['old'])
  await cluster.pause(a, async () => {
    await cluster.settled()
    await write(b, key, 'new')
    await cluster.stop(b, 'SIGKILL')
  })
  await cluster.settled()
  await soon(async () => expect(await readOnAll(key)).toEqual(['new']))
})
