/** A replica of an Express application, whose sessions are in Redis if `SERVERS` is set, and otherwise in a map. */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { replicatedMap, sessionStore } from '@hearsay/map'
import { RedisStore } from 'connect-redis'
import express from 'express'
import session from 'express-session'
import { createClient } from 'redis'
import { answerLines } from '../processes/lines.ts'
import { startNode } from '../quorum/store.ts'

declare module 'express-session' {
  interface SessionData {
    user?: unknown
    views?: number
  }
}

const { SERVERS } = process.env
const node = SERVERS ? undefined : await startNode()
const store = node
  ? sessionStore(session, await replicatedMap(node, 'sessions'))
  : new RedisStore({ client: await createClient({ url: `redis://${SERVERS}` }).connect() })

const server = express()
  .use(session({ store, secret: 'benchmark', resave: false, saveUninitialized: false }))
  .get('/login', (request, response) => {
    Object.assign(request.session, { user: 'u'.repeat(200), views: 0 })
    response.end()
  })
  .get('/read', (request, response) => void response.sendStatus(request.session.user ? 200 : 401))
  .get('/change', (request, response) => {
    request.session.views!++
    response.sendStatus(request.session.user ? 200 : 401)
  })
  .listen(0, '127.0.0.1')
server.keepAliveTimeout = 0
await once(server, 'listening')

answerLines({
  address: () => node?.address ?? '',
  origin: () => `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
})
