// Goal: the SSE recipe of docs/recipes.md keeps the promises of that page. Method: three processes, and clients with an
// independent parser.
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import { call, RecipeCluster, type Replica, soon, statusOf } from '../src/recipe-cluster.ts'
import { RoomClient } from '../src/room-client.ts'

const cluster = new RecipeCluster()
const clients: RoomClient[] = []
let room = 0

beforeAll(() => cluster.open(), 120_000)
afterAll(() => cluster.close())
beforeEach(() => void room++)
// However its clients came and went, no test may leave a stream or a subscription other than the cache's.
afterEach(async () => {
  for (const client of clients.splice(0)) client.close()
  await soon(async () => {
    for (const replica of cluster.replicas)
      expect(await statusOf(replica)).toMatchObject({ streams: 0, subscriptions: 1 })
  })
}, 120_000)

async function enter(replica: Replica, user: string, name = `${room}`): Promise<RoomClient> {
  const client = await RoomClient.connect(`${replica.url}/rooms/${name}/${encodeURIComponent(user)}`)
  clients.push(client)
  return client
}

async function say(replica: Replica, body: string, name = `${room}`): Promise<void> {
  expect((await call(replica, `/rooms/${name}`, { method: 'POST', body })).status).toBe(200)
}

const allShow = (viewers: RoomClient[], expected: { online?: string[]; messages?: string[] }): Promise<void> =>
  soon(() => {
    for (const { online, messages } of viewers) expect({ online, messages }).toMatchObject(expected)
  })

it('the SSE recipe delivers the messages of a room in order, and lists the online users', async () => {
  const [a, b, c] = await cluster.three()
  const [ann, bob, annAgain] = [await enter(a, 'ann'), await enter(b, 'bob'), await enter(c, 'ann')]
  const elsewhere = await enter(a, 'eve', 'other')
  expect(ann.response.headers['content-type']).toBe('text/event-stream')
  const messages = ['one', 'two', 'three']
  for (const text of messages) await say(a, text)
  await say(a, 'private', 'other')
  await allShow([ann, bob, annAgain], { online: ['ann', 'bob'], messages })
  await allShow([elsewhere], { online: ['eve'], messages: ['private'] })
  ann.close()
  bob.close()
  await allShow([annAgain], { online: ['ann'] })
})

it('the SSE recipe does not let messages or user names forge events', async () => {
  const [a, b] = await cluster.three()
  const messages = ['\n', '\r', '\r\n'].map((end) => `x${end}${end}event: gap${end}data: null${end}${end}`)
  const client = await enter(a, messages[0]!)
  for (const text of messages) await say(b, text)
  await allShow([client], { online: [messages[0]!], messages })
  expect(client.gaps).toBe(0)
})

it.for(['before', 'subscribing'])('cleans up after a client that disconnects early: %s', async (when) => {
  const [a, b] = await cluster.three()
  // Once b has published, a subscription has to wait for its acknowledgement.
  await say(b, 'hello')
  await expect(call(a, `/rooms/${room}/ghost?disconnect=${when}`)).rejects.toThrow('fetch failed')
  await allShow([await enter(a, 'ann'), await enter(b, 'bob')], { online: ['ann', 'bob'] })
})

it('disconnects a client that does not read, and loses nothing for the others', async () => {
  const [a, b] = await cluster.three()
  const [slow, fast] = [await enter(a, 'slow'), await enter(a, 'fast')]
  await allShow([fast], { online: ['fast', 'slow'] })
  slow.response.pause()
  // The kernel's socket buffers fill first. They are far smaller than these 64 MiB.
  for (let count = 1; count <= 256 && fast.online.includes('slow'); count++) {
    await say(b, 'x'.repeat(256 * 1024))
    await soon(() => expect(fast.messages.length).toBe(count))
  }
  expect(fast.online).toEqual(['fast'])
  slow.response.resume()
  await soon(() => expect(slow.isClosed).toBe(true))
})

it('the SSE recipe keeps serving reconnecting clients during a rolling restart', async () => {
  const users = new Map<Replica, { user: string; client: RoomClient }>()
  for (const [index, replica] of (await cluster.three()).entries())
    users.set(replica, { user: `user-${index}`, client: await enter(replica, `user-${index}`) })
  await cluster.rollingRestart(async (fresh, old) => {
    const { user, client } = users.get(old)!
    await soon(() => expect(client.isClosed).toBe(true))
    users.delete(old)
    const remaining = [...users.values()]
    await allShow(
      remaining.map(({ client }) => client),
      { online: remaining.map(({ user }) => user).sort() },
    )
    users.set(fresh, { user, client: await enter(fresh, user) })
    const viewers = [...users.values()].map(({ client }) => client)
    for (const { messages } of viewers) messages.length = 0
    const names = cluster.replicas.map(({ name }) => name)
    for (const replica of cluster.replicas) await say(replica, replica.name)
    await allShow(viewers, { online: ['user-0', 'user-1', 'user-2'] })
    await soon(() => {
      for (const { messages } of viewers) expect(messages.toSorted()).toEqual(names.toSorted())
    })
  })
})

it('the SSE recipe marks the users of a killed replica as offline', async () => {
  const [a, b, c] = await cluster.three()
  const [ann, bob, cat] = [await enter(a, 'ann'), await enter(b, 'bob'), await enter(c, 'cat')]
  await allShow([ann, bob, cat], { online: ['ann', 'bob', 'cat'] })
  await cluster.stop(a, 'SIGKILL')
  await say(b, 'still here')
  await allShow([bob, cat], { online: ['bob', 'cat'], messages: ['still here'] })
})

it('the SSE recipe marks the users of a paused replica as offline, then restores them and their messages', async () => {
  const [a, b] = await cluster.three()
  const [ann, bob] = [await enter(a, 'ann'), await enter(b, 'bob')]
  await say(b, 'before')
  await allShow([ann, bob], { online: ['ann', 'bob'], messages: ['before'] })
  await cluster.pause(a, async () => {
    await say(b, 'paused')
    await allShow([bob], { online: ['bob'] })
    await say(b, 'declared dead')
  })
  await allShow([ann, bob], { online: ['ann', 'bob'], messages: ['before', 'paused', 'declared dead'] })
})

it('the SSE recipe sends a gap if the sender of the messages for a paused replica dies', async () => {
  const [a, b] = await cluster.three()
  const ann = await enter(a, 'ann')
  await cluster.pause(a, async () => {
    await cluster.settled()
    await say(b, 'lost')
    await cluster.stop(b, 'SIGKILL')
  })
  await soon(() => expect(ann.gaps).toBeGreaterThan(0))
  expect(ann.messages).toEqual([])
})
