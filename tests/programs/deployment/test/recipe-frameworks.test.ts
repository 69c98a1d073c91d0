// Goal: the rate limiter of docs/recipes.md works with node:http, Fastify and Express. Method: each sample of the page
// serves HTTP for its own member of one cluster, and the three must share one limit.
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import * as hearsay from '@hearsay/node'
import express from 'express'
import { rateLimit } from 'express-rate-limit'
import fastify from 'fastify'
import { expect, it, onTestFinished } from 'vitest'
import { soon, WINDOW_MS } from '../src/recipe-cluster.ts'
import { clusterLimiter } from '../src/recipe-limiter.ts'
import { evaluate, page } from '../src/recipe-page.ts'

const limit = 6

const sample = (title: string): string => new RegExp(`^// ${title}.*\n([^\`]+)`, 'm').exec(page)![1]!

const frameworks: ((limiter: unknown) => Promise<Server>)[] = [
  async (limiter) => evaluate(`${sample('node:http')}return server`, { createServer, limiter, limit }),
  async (limiter) => {
    const app = fastify()
    evaluate(sample('Fastify'), { app, limiter, limit })
    await app.get('/', async () => 'ok').ready()
    return app.server
  },
  async (limiter) => {
    const app = express()
    evaluate(sample('Express'), { app, rateLimit, limiter, limit })
    return createServer(app.get('/', (_, response) => response.end()))
  },
]

it('node:http, Fastify and Express on three members enforce one shared limit', async () => {
  const transport = hearsay.memoryNetwork()
  const nodes: hearsay.HearsayNode[] = []
  const urls: string[] = []
  for (const serve of frameworks) {
    const node = await hearsay.createNode({ transport, join: nodes.map(({ address }) => address) })
    onTestFinished(() => node.close())
    nodes.push(node)
    const server = await serve(await clusterLimiter(node, 'api', WINDOW_MS))
    onTestFinished(() => server.close().closeAllConnections())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    urls.push(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  }
  await soon(() => expect(nodes.map((node) => node.ring('sharding/limits-api').working().length)).toEqual([3, 3, 3]))

  const statuses: number[] = []
  for (const url of [...urls, ...urls, ...urls]) statuses.push((await fetch(url)).status)
  expect(statuses).toEqual([200, 200, 200, 200, 200, 200, 429, 429, 429])
})
