// An Express application with its sessions in a replicated map, which is in a file if DATA_DIR is set.
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { replicatedMap, sessionStore, sqliteFile } from '@hearsay/map'
import { createNode } from '@hearsay/node'
import express from 'express'
import session from 'express-session'

const { NAME, PORT, SEEDS, CLUSTER_KEY, DATA_DIR, MAY_FOUND } = process.env
const cluster = { join: SEEDS.split(','), encryptionKeys: CLUSTER_KEY, dataDir: DATA_DIR }
const node = await createNode({ name: NAME, bindAddress: '127.0.0.1', bindPort: Number(PORT), ...cluster })
const options = DATA_DIR ? { storage: sqliteFile(), mayFound: MAY_FOUND === 'true' } : {}
const store = sessionStore(session, await replicatedMap(node, 'sessions', options))

const app = express()
app.use(session({ store, secret: CLUSTER_KEY, resave: false, saveUninitialized: false, cookie: { maxAge: 3_600_000 } }))
app.put('/count/:count', (req, res, next) => {
  req.session.count = Number(req.params.count)
  // Without this, the library would send most of the response before the session is stored.
  req.session.save((error) => (error ? next(error) : res.json(null)))
})
// The library touches the session when the response ends.
app.get('/count', async (req, res) => {
  await sleep(Number(req.query.holdMs ?? 0))
  res.json(req.session.count ?? null)
})
app.delete('/count', (req, res, next) => req.session.destroy((error) => (error ? next(error) : res.json(null))))
app.use((error, _req, res, _next) => {
  // A failed touch arrives after its response.
  process.send({ error: `${NAME}: ${error.stack}` })
  if (!res.headersSent) res.status(500).end(error.message)
})

const server = app.listen(0, '127.0.0.1')
await once(server, 'listening')
process.once('SIGTERM', () => server.close(() => node.leave()))
process.send({ url: `http://127.0.0.1:${server.address().port}` })
process.channel.unref()
