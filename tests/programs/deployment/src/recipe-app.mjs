// The application around the recipes of docs/recipes.md: a node, an Express app and a database client. It prints its
// addresses once it serves, shuts down gracefully on SIGTERM, and exits when its standard input ends.
import { once } from 'node:events'
import { createNode } from '@hearsay/node'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import { clusterCache } from './cache.ts'
import { clusterLimiter } from './limiter.ts'
import { clusterRooms } from './rooms.ts'

process.stdin.on('end', () => process.exit(1)).resume()
const { name, join, database, limit, windowMs, usesTwice } = JSON.parse(process.argv[2])
const node = await createNode({ name, join, bindAddress: '127.0.0.1', bindPort: 0 })
const app = express().set('env', 'test')

const cache = await clusterCache(node, 'main', async (key) => {
  const response = await fetch(`${database}/${key}`)
  if (!response.ok) throw Object.assign(new Error('the database failed'), { code: 'DATABASE_FAILED' })
  return response.text()
})
/** Calls of `cache.get` in flight. */
let reads = 0
app.get('/cache/:key', async ({ params }, response) => {
  reads++
  response.send(await cache.get(params.key).finally(() => reads--))
})
app.delete('/cache/:key', async ({ params }, response) => response.send(await cache.invalidate(params.key)))

const store = await clusterLimiter(node, 'main', windowMs)
const keyGenerator = ({ params }) => params.user
const limiter = rateLimit({ windowMs, limit, store, keyGenerator })
app.get('/limited/:user', limiter, (_, response) => response.end())
app.post('/limited/:user/refund', async ({ params }, response) => response.send(await store.decrement(params.user)))
app.delete('/limited/:user', async ({ params }, response) => response.send(await limiter.resetKey(params.user)))

const rooms = clusterRooms(node, 'main')
/** Calls of `rooms.stream` that have not returned. */
let streams = 0
app.get('/rooms/:room/:user', async ({ params, query }, response) => {
  // Stands for slow middleware, such as authentication, during which the client disconnects.
  if (query.disconnect === 'before') await once(response.destroy(), 'close')
  streams++
  const streaming = rooms.stream(params.room, params.user, response)
  if (query.disconnect === 'subscribing') response.destroy()
  await streaming
  streams--
})
app.post('/rooms/:room', express.text({ limit: '1mb' }), async ({ params, body }, response) =>
  response.send(await rooms.say(params.room, body)),
)

if (usesTwice) {
  let loads = 0
  const secondCache = await clusterCache(node, 'second', async (key) => `${key}, load ${++loads}`)
  app.get('/second/cache/:key', async ({ params }, response) => response.send(await secondCache.get(params.key)))

  const misuses = []
  const logger = { warn: ({ code }) => misuses.push(code), error: ({ code }) => misuses.push(code) }
  const store = await clusterLimiter(node, 'second', windowMs)
  const secondLimiter = rateLimit({ windowMs, limit: 1, store, keyGenerator, logger })
  app.get('/second/limited/:user', limiter, secondLimiter, (_, response) => response.json(misuses))

  const secondRooms = clusterRooms(node, 'main/second')
  app.get('/second/rooms/:room/:user', ({ params }, response) => secondRooms.stream(params.room, params.user, response))
  app.post('/second/rooms/:room', express.text(), async ({ params, body }, response) =>
    response.send(await secondRooms.say(params.room, body)),
  )
}

app.get('/owner/:key', ({ params }, response) => response.send(node.ring('cache-main').owner(params.key).instance.id))
app.get('/status', (_, response) => {
  const { failures, subscriptions } = node.metrics().messaging
  const members = (wanted) =>
    node
      .members()
      .flatMap(({ name, status }) => (status === wanted ? [name] : []))
      .sort()
  const working = (ring) =>
    node
      .ring(`${ring}-main`)
      .working()
      .map(({ id }) => id)
      .sort()
  response.json({
    alive: members('alive'),
    suspect: members('suspect'),
    rings: [working('cache'), working('sharding/limits')],
    failures: [...failures.values()].reduce((sum, count) => sum + count, 0),
    subscriptions,
    reads,
    streams,
  })
})

const server = app.listen(0, '127.0.0.1', () =>
  console.log(JSON.stringify({ address: node.address, url: `http://127.0.0.1:${server.address().port}` })),
)
process.once('SIGTERM', async () => {
  server.close()
  server.closeAllConnections()
  await node.leave()
  process.exit(0)
})
