// Goal: one program can use each recipe of docs/recipes.md twice, and the uses share nothing. Method: the same keys in
// both, in one process.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { call, LIMIT, RecipeCluster, type Replica, soon } from '../src/recipe-cluster.ts'
import { RoomClient } from '../src/room-client.ts'

const cluster = new RecipeCluster()
let replica: Replica

beforeAll(async () => {
  await cluster.open('data:,main')
  replica = await cluster.start('only', { usesTwice: true })
}, 120_000)
afterAll(() => cluster.close())

it('two caches load the same key separately, and an invalidation in one does not affect the other', async () => {
  const read = async (): Promise<string[]> => [
    (await call(replica, '/cache/key')).text,
    (await call(replica, '/second/cache/key')).text,
  ]
  expect(await read()).toEqual(['main/key', 'key, load 1'])
  await call(replica, '/cache/key', { method: 'DELETE' })
  expect(await read()).toEqual(['main/key', 'key, load 1'])
})

it('two limiters count the same user separately, even on the same route', async () => {
  const first = await call(replica, '/limited/ann')
  expect([first.status, first.headers.get('x-ratelimit-remaining')]).toEqual([200, String(LIMIT - 1)])
  // The body lists the misuses that express-rate-limit has logged.
  expect(await call(replica, '/second/limited/ann')).toMatchObject({ status: 200, text: '[]' })
  expect((await call(replica, '/second/limited/ann')).status).toBe(429)
  expect((await call(replica, '/limited/ann')).status).toBe(200)
})

it('a slash in the name of a set of rooms causes no key collision with another', async ({ onTestFinished }) => {
  const dan = await RoomClient.connect(`${replica.url}/rooms/second%2Fhall/dan`)
  const eve = await RoomClient.connect(`${replica.url}/second/rooms/hall/eve`)
  onTestFinished(() => {
    for (const client of [dan, eve]) client.close()
  })
  await soon(() => expect([dan.online, eve.online]).toEqual([['dan'], ['eve']]))
})

it('two sets of rooms keep the messages and users of the same room apart', async ({ onTestFinished }) => {
  const ann = await RoomClient.connect(`${replica.url}/rooms/lobby/ann`)
  const bob = await RoomClient.connect(`${replica.url}/second/rooms/lobby/bob`)
  onTestFinished(() => {
    for (const client of [ann, bob]) client.close()
  })
  await call(replica, '/rooms/lobby', { method: 'POST', body: 'for ann' })
  await call(replica, '/second/rooms/lobby', { method: 'POST', body: 'for bob' })
  await soon(() =>
    expect([ann.online, ann.messages, bob.online, bob.messages]).toEqual([['ann'], ['for ann'], ['bob'], ['for bob']]),
  )
})
