// Tests the handler under a path prefix in common server frameworks: the token, signing in, streams and relative
// links.
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { ringDesc } from '@hearsay/ring'
import { serve } from '@hono/node-server'
import express from 'express'
import fastify from 'fastify'
import { Hono } from 'hono'
import { mount } from 'hono/mount'
import { afterEach, describe, expect, it } from 'vitest'
import { type Admin, createAdmin } from '../src/admin.ts'
import { requestListener } from '../src/node.ts'
import { apiToken, authorized, FakeNode, halves } from './fake-node.ts'

const send = (url: string | URL, init: RequestInit = {}) =>
  fetch(url, { ...init, headers: { ...authorized, ...init.headers } })

const closing: (() => unknown)[] = []
afterEach(async () => {
  for (const close of closing.splice(0)) await close()
})

const listening = async (server: Server): Promise<string> => {
  if (!server.listening) await once(server, 'listening')
  closing.push(() => {
    server.closeAllConnections()
    server.close()
  })
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Functions that mount the handler in each framework and resolve with the URL of the live page. */
const mounts: Readonly<Record<string, (admin: Admin) => Promise<string>>> = {
  async 'node:http'(admin) {
    return `${await listening(createServer(requestListener(admin)).listen(0, '127.0.0.1'))}/`
  },
  async hono(admin) {
    const app = new Hono()
    app.get('/', ({ text }) => text('the application'))
    app.all('/gossip/*', mount(admin.fetch))
    return `${await listening(serve({ fetch: app.fetch, port: 0, hostname: '127.0.0.1' }) as Server)}/gossip/`
  },
  async express(admin) {
    const app = express()
    app.use('/gossip', requestListener(admin))
    app.use(express.json())
    app.get('/', (_request, response) => void response.send('the application'))
    return `${await listening(app.listen(0, '127.0.0.1'))}/gossip/`
  },
  async fastify(admin) {
    const app = fastify()
    const answer = requestListener(admin, { prefix: '/gossip' })
    await app.register(async (scope) => {
      // Disable Fastify's body parsers, because the handler reads the request body itself.
      scope.removeAllContentTypeParsers()
      scope.addContentTypeParser('*', (_request, _payload, done) => done(null))
      const handler = async (request: { raw: never }, reply: { hijack(): void; raw: never }) => {
        reply.hijack()
        await answer(request.raw, reply.raw)
      }
      scope.all('/gossip', handler as never)
      scope.all('/gossip/*', handler as never)
    })
    closing.push(() => app.close())
    return `${await app.listen({ port: 0, host: '127.0.0.1' })}/gossip/`
  },
}

describe.each(Object.entries(mounts))('the handler mounted in %s', (_name, mount) => {
  const start = async () => {
    const node = new FakeNode()
    const admin = createAdmin(node, { apiToken })
    closing.push(() => admin.close())
    return { node, page: await mount(admin) }
  }

  it('serves reads and writes only with the token', async () => {
    const { node, page } = await start()
    const members = await send(new URL('api/v1/members', page))
    expect([members.status, await members.json()]).toMatchObject([200, { members: [{ name: 'node-1' }] }])
    const body = JSON.stringify(halves())
    const headers = { 'content-type': 'application/json' }
    const url = new URL('api/v1/kv/collectors%2Fring?codec=ringDesc', page)
    expect((await send(url, { method: 'PUT', headers, body })).status).toBe(201)
    expect(node.kv.entry('collectors/ring')?.version).toBe(1)
    expect((await fetch(url, { method: 'PUT', headers, body })).status).toBe(401)
    expect((await fetch(url)).status).toBe(401)
    const nowhere = await send(new URL('nowhere', page))
    expect([nowhere.status, nowhere.headers.get('content-type')]).toEqual([404, 'application/problem+json'])
  })

  it('serves no data under another spelling of a path', async () => {
    const { port, pathname } = new URL((await start()).page)
    const paths = [
      'live/../api/v1/members',
      'live/%2e%2e/api/v1/members',
      '%61pi/v1/members',
      'api/v1/members?/live',
      'api/v1/members#/../../../live',
      'rings/x\\..\\..\\api\\v1\\kv',
      'metrics/',
      '/api/v1/kv',
    ]
    for (const path of paths) {
      const socket = connect(Number(port), '127.0.0.1')
      socket.write(`GET ${pathname}${path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n`)
      expect([path, (await socket.toArray()).join('').split(' ')[1]]).toEqual([
        path,
        /\\|%2e%2e/.test(path) ? '400' : '401',
      ])
    }
  })

  it('streams events without buffering', async () => {
    const { page } = await start()
    const { body } = await send(new URL('api/v1/events', page))
    const reader = body!.getReader()
    expect(new TextDecoder().decode((await reader.read()).value)).toBe('retry: 2000\n\n')
    await reader.cancel()
  })

  it('serves a page whose relative links resolve', async () => {
    const { page } = await start()
    const html = await (await send(page)).text()
    const links = [...html.matchAll(/(?:href|src)="(?!data:)([^"]+)"/g)].map(([, link]) => new URL(link!, page))
    expect(links.length).toBeGreaterThan(2)
    for (const link of links) expect([String(link), (await send(link)).status]).toEqual([String(link), 200])
  })
})

describe.each(['express', 'fastify'])('the handler mounted in %s', (name) => {
  it('serves the page without a trailing slash', async () => {
    const page = await mounts[name]!(createAdmin(new FakeNode(), { apiToken }))
    const response = await send(page.slice(0, -1))
    expect([response.status, response.url]).toEqual([200, page])
    expect((await send(`${page.slice(0, -1)}?a=b`)).url).toBe(`${page}?a=b`)
  })
})

describe('event stream clients that do not read', () => {
  it('each cause at most one event to be buffered', async () => {
    const node = new FakeNode()
    const admin = createAdmin(node, { apiToken })
    closing.push(() => admin.close())
    const { port, hostname } = new URL(await mounts['node:http']!(admin))
    // The number of serialized events shows how much is buffered for the clients.
    let made = 0
    const type: typeof ringDesc = {
      ...ringDesc,
      codecId: 'counted',
      toJson(state) {
        made++
        return ringDesc.toJson(state)
      },
    }
    node.kv.declare(type)
    const write = (number: number) => {
      const entry = { addr: 'x'.repeat(500_000), timestamp: number + 1, state: 'ACTIVE', tokens: [number] }
      return node.kv.mergeIn('ring', type, type.fromJson({ ingesters: { one: entry } }))
    }
    await write(0)
    const clients = Array.from({ length: 10 }, () => {
      const socket = connect(Number(port), hostname)
      socket.write(`GET /api/v1/kv/ring/watch HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${apiToken}\r\n\r\n`)
      socket.pause()
      return socket
    })
    closing.push(() => clients.map((client) => client.destroy()))
    await expect.poll(() => node.kv.metrics().watchers, { timeout: 60_000 }).toBe(clients.length)
    let settledAt = -1
    for (let number = 1; number <= 80; number++) {
      await write(number)
      await new Promise((resolve) => setTimeout(resolve, 1))
      if (number === 50) settledAt = made
    }
    // Socket buffers absorb a few megabytes. Once they are full, no more events are serialized.
    expect(made).toBe(settledAt)
    expect(made).toBeLessThan(50 * clients.length)
  })
})
