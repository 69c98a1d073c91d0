// Two replicas in one process, with real WebSockets and SQLite.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { createNode } from '@hearsay/node'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { WebSocket } from 'ws'
import { addRoomRoutes, createApp } from '../src/app.js'
import { Database } from '../src/database.js'
import { follow } from '../src/feed.js'
import { openRooms } from '../src/rooms.js'

const RATE_LIMIT = 5
const directory = mkdtempSync(join(tmpdir(), 'hearsay-rooms-'))
const database = await Database.open({ directory })
const one = await startReplica('one', [])
const two = await startReplica('two', [one.node.address])

async function startReplica(name, seeds) {
  const node = await createNode({ name, bindAddress: '127.0.0.1', bindPort: 0, join: seeds })
  const rooms = await openRooms(node, database, RATE_LIMIT)
  const app = await createApp()
  addRoomRoutes(app, rooms, name)
  return { node, rooms, app, url: await app.listen({ host: '127.0.0.1', port: 0 }) }
}

afterEach(() => vi.restoreAllMocks())
afterAll(async () => {
  await Promise.all([one, two].map(({ app }) => app.close()))
  await Promise.all([one, two].map(({ node }) => node.leave()))
  await database.close()
  rmSync(directory, { recursive: true, force: true })
})

const draft = (text) => ({ id: randomUUID(), author: randomUUID(), text })
const numbers = (count) => Array.from({ length: count }, (_, index) => `${index}`)
const fill = (room, count) => Promise.all(numbers(count).map((text) => one.rooms.post(room, draft(text))))

async function connect(room, query = '') {
  const socket = new WebSocket(`${two.url}/rooms/${room}/socket?${query}`)
  const messages = []
  socket.on('message', (data) => messages.push(JSON.parse(data)))
  const errors = () => messages.flatMap(({ code }) => code ?? [])
  await expect.poll(() => messages.some(({ type }) => type === 'caught-up' || type === 'error')).toBe(true)
  return { socket, messages, errors, texts: () => messages.flatMap(({ posts = [] }) => posts.map(({ text }) => text)) }
}

it('shares saves among concurrent posts, and writes each post once', async () => {
  const insert = vi.spyOn(database, 'insert')
  await fill('burst', 250)
  expect(insert.mock.calls.length).toBeLessThan(125)
  expect(insert.mock.calls.flatMap(([, posts]) => posts)).toHaveLength(250)
})

it('keeps 100 posts in memory, and catches up on older ones from the database', async () => {
  await fill('long', 250)
  expect((await connect('long')).texts()).toEqual(numbers(250).slice(150))
  expect((await connect('long', 'from=7')).texts()).toEqual(numbers(250).slice(7))
  expect((await two.app.inject('/rooms/long')).json().ops).toEqual(numbers(250))
  expect((await connect('long', 'from=251')).errors()).toEqual(['NO_SUCH_POST'])
})

it('returns the 100 posts before a position', async () => {
  await fill('earlier', 130)
  const before = async (position) =>
    (await two.app.inject(`/rooms/earlier/posts?before=${position}`)).json().map(({ text }) => text)
  expect(await before(115)).toEqual(numbers(115).slice(15))
  expect(await before(15)).toEqual(numbers(15))
  expect(await before(0)).toEqual([])
})

it('shows a post that was committed after its room was loaded', async () => {
  await fill('late-commit', 1)
  await database.insert('late-commit', [{ ...draft('late'), position: 1 }])
  expect((await connect('late-commit')).texts()).toEqual(['0', 'late'])
})

it('keeps the order of drafts that are sent without waiting', async () => {
  const client = await connect('pipelined', 'author=pipelined')
  vi.spyOn(database, 'find').mockImplementationOnce(() => new Promise((resolve) => setTimeout(resolve, 100)))
  for (const text of numbers(3)) client.socket.send(JSON.stringify(draft(text)))
  await expect.poll(client.texts).toEqual(numbers(3))
})

it('does not let queued drafts overtake one that failed', async () => {
  const { socket } = await connect('overtaking', 'author=overtaking')
  const limited = Object.assign(new Error('Wait.'), { code: 'RATE_LIMITED', statusCode: 429 })
  vi.spyOn(two.rooms, 'post').mockImplementationOnce(() => new Promise((_, reject) => setTimeout(reject, 100, limited)))
  for (const text of numbers(3)) socket.send(JSON.stringify(draft(text)))
  await once(socket, 'close')
  expect(await database.latest('overtaking', 3)).toEqual([])
})

it('serves a room from memory while the database hangs', async () => {
  await fill('hanging', 1)
  vi.spyOn(database, 'latest').mockImplementationOnce(() => new Promise(() => {}))
  expect((await connect('hanging')).texts()).toEqual(['0'])
})

it('delivers a last post that was saved but never published, and does not repeat it on a retry', async () => {
  const client = await connect('unknown')
  const insert = database.insert.bind(database)
  vi.spyOn(database, 'insert').mockImplementationOnce(async (...args) => {
    await insert(...args)
    throw new Error('the reply of the database was lost')
  })
  const post = draft('last')
  await expect(one.rooms.post('unknown', post)).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' })
  await expect.poll(client.texts).toEqual(['last'])
  expect(await two.rooms.post('unknown', post)).toMatchObject({ position: 0 })
  expect(await database.latest('unknown', 9)).toHaveLength(1)
})

it('confirms the retry of a post that has left memory, without failing other posts', async () => {
  const post = draft('first')
  await one.rooms.post('late', post)
  await fill('late', 100)
  const results = await Promise.all([post, draft('next')].map((each) => two.rooms.post('late', each)))
  expect(results).toMatchObject([{ position: 0 }, { position: 101 }])
  const { socket, messages } = await connect('late')
  socket.send(JSON.stringify(post))
  await expect.poll(() => messages).toContainEqual({ type: 'already-saved', id: post.id })
})

it('sends one post per frame', async () => {
  await fill('frames', 3)
  expect((await connect('frames')).messages.flatMap(({ posts }) => posts?.length ?? [])).toEqual([1, 1, 1])
})

function losePosts(condition) {
  const sqlite = new DatabaseSync(join(directory, 'rooms.db'))
  sqlite.exec(`DELETE FROM posts WHERE ${condition}`)
  sqlite.close()
}

it('continues a database that has fallen behind, and notifies connected and returning clients', async () => {
  await fill('behind', 5)
  const client = await connect('behind')
  const [last] = await database.latest('behind', 1)
  losePosts("room = 'behind' AND position >= 2")
  // The holder cannot always rule out that its refused save has committed. The page then sends the same id again.
  const first = draft('first')
  await one.rooms.post('behind', first).catch(({ code }) => expect(code).toBe('OUTCOME_UNKNOWN'))
  expect(await one.rooms.post('behind', first)).toMatchObject({ position: 2 })
  await fill('behind', 5)
  expect((await database.latest('behind', 99)).map(({ position }) => `${position}`)).toEqual(numbers(8))
  await expect.poll(client.errors).toEqual(['NO_SUCH_POST'])
  expect(client.texts()).toEqual(numbers(5))
  expect((await connect('behind', `from=5&previousId=${last.id}`)).errors()).toEqual(['NO_SUCH_POST'])
})

it('does not deliver across a hole in the database', async () => {
  await fill('hole', 120)
  losePosts("room = 'hole' AND position = 3")
  expect((await connect('hole', 'from=1')).errors()).toEqual(['NO_SUCH_POST'])
  expect((await two.app.inject('/rooms/hole')).json().code).toBe('NO_SUCH_POST')
})

it('logs an internal error instead of sending it', async () => {
  const log = vi.spyOn(console, 'error').mockReturnValue()
  vi.spyOn(database, 'latest').mockRejectedValue(new Error('ECONNREFUSED'))
  const replies = [(await connect('internal')).messages, (await one.app.inject('/rooms/internal')).body]
  expect(JSON.stringify(replies)).not.toContain('ECONNREFUSED')
  expect(log).toHaveBeenCalledWith(expect.stringMatching(/^LOAD_FAILED.*ECONNREFUSED/))
})

it('repairs a hole, a repeated publish and a gap without waiting for the poll', async ({ onTestFinished }) => {
  const stopped = new AbortController()
  onTestFinished(() => stopped.abort())
  vi.spyOn(globalThis, 'setInterval').mockReturnValueOnce(undefined)
  const subscribe = vi.fn()
  const positions = []
  const onPosts = async (posts) => positions.push(...posts.map(({ position }) => position))
  await new Promise((onCaughtUp) =>
    follow({ ...two.rooms, topic: () => ({ subscribe }) }, 'holes', { onPosts, onCaughtUp, signal: stopped.signal }),
  )
  const [receive, { onGap }] = subscribe.mock.lastCall
  await fill('holes', 3)
  const { posts } = await one.rooms.read('holes')
  for (const position of [0, 0, 2]) receive([posts[position]])
  await expect.poll(() => positions).toEqual([0, 1, 2])
  await fill('holes', 1)
  onGap()
  await expect.poll(() => positions).toEqual([0, 1, 2, 3])
})

it('publishes a post to other replicas only after it is saved', async () => {
  const published = []
  await two.rooms.topic('live').subscribe((posts) => void published.push(...posts.map(({ text }) => text)))
  vi.spyOn(database, 'insert').mockRejectedValueOnce(new Error('the database is down'))
  expect((await one.app.inject().post('/rooms/live').body('lost')).statusCode).toBe(503)
  await one.rooms.post('live', draft('saved'))
  await expect.poll(() => published).toEqual(['saved'])
})

it('limits the rate of each author, over HTTP and WebSockets', async () => {
  // A burst may span two windows.
  const burst = numbers(2 * RATE_LIMIT + 1)
  const post = async (author) => (await one.app.inject().post(`/rooms/rate?author=${author}`).body('hi')).statusCode
  expect(await Promise.all(burst.map(() => post('guest-1')))).toContain(429)
  expect(await post('guest-2')).toBe(200)
  const { socket, errors } = await connect('rate', 'author=guest-3')
  for (const text of burst) socket.send(JSON.stringify(draft(text)))
  await expect.poll(errors).toContain('RATE_LIMITED')
})

it('reports invalid drafts, and closes a socket that sends an oversized message', async () => {
  const { socket, errors, texts } = await connect('invalid', `author=${encodeURIComponent('a/🙂')}`)
  const invalid = ['{', 'null', ...['', 'é'.repeat(5001), 7].map((text) => JSON.stringify(draft(text)))]
  for (const message of [...invalid, JSON.stringify(draft('cut \ud83d'))]) socket.send(message)
  await expect.poll(texts).toEqual([expect.stringMatching(/^cut /)])
  expect(errors()).toEqual(invalid.map(() => 'INVALID_POST'))
  socket.send('x'.repeat(70_000))
  await once(socket, 'close')
})

it.each([
  [200, '/rooms/http', { method: 'POST', body: '{', headers: { 'content-type': 'application/json' } }],
  [400, `/rooms/http?author=${'x'.repeat(33)}`, {}],
  [400, '/rooms/http/posts?before=-1', {}],
  [403, '/rooms/http/socket', { headers: { origin: 'null' } }],
  [404, '/rooms/Upper', {}],
  [405, '/rooms/http', { method: 'DELETE' }],
  [413, '/rooms/http', { method: 'POST', body: 'x'.repeat(10_001) }],
])('responds with %i to %s', async (status, url, options) => {
  expect((await one.app.inject({ url, ...options })).statusCode).toBe(status)
})

it('responds with 503 and a code if a room cannot be loaded', async () => {
  vi.spyOn(database, 'latest').mockRejectedValue(new Error('the database is down'))
  const response = await fetch(`${one.url}/rooms/down`)
  expect([response.status, (await response.json()).code]).toEqual([503, 'LOAD_FAILED'])
})
