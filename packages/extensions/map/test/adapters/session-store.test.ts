import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import express from 'express'
import session, { type SessionData, type SessionOptions } from 'express-session'
import { afterEach, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest'
import { sessionStore } from '../../src/index.ts'
import { loneMap, ODD_KEYS } from './lone-map.ts'

declare module 'express-session' {
  interface SessionData {
    user?: unknown
  }
}

const HOUR_MS = 3_600_000

const map = await loneMap()
const store = sessionStore(session, map)
afterEach(() => void vi.restoreAllMocks())

const sessionOf = (user: unknown, maxAge?: number): SessionData => ({
  cookie: { originalMaxAge: maxAge ?? null, expires: maxAge === undefined ? null : new Date(Date.now() + maxAge) },
  user,
})

/** Returns a client with one cookie. A request for /held waits, once it has loaded the session, until it is released. */
async function serve(options: Partial<SessionOptions> = {}) {
  const [loaded, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const app = express()
  app.use(session({ store, secret: 'secret', resave: false, saveUninitialized: false, ...options }))
  app.get('/login', (req, res) => {
    req.session.user = 'ada'
    res.end()
  })
  app.get('/user', (req, res) => void res.end(req.session.user ?? 'nobody'))
  app.get('/renew', (req, res, next) => void req.session.regenerate((error) => (error ? next(error) : res.end())))
  app.get('/logout', (req, res, next) => void req.session.destroy((error) => (error ? next(error) : res.end())))
  app.get('/held', async (req, res) => {
    loaded.resolve()
    await released.promise
    if (req.query.user) req.session.user = req.query.user
    res.end()
  })
  const server = app.listen(0, '127.0.0.1')
  onTestFinished(() => server[Symbol.asyncDispose]())
  await once(server, 'listening')
  let cookie = ''
  async function request(path: string): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`, {
      headers: { cookie },
    })
    cookie ||= response.headers.getSetCookie()[0]?.split(';')[0] ?? ''
    return `${response.status} ${await response.text()}`
  }
  return { request, loaded: loaded.promise, release: released.resolve }
}

it("has the types of express-session, with the application's fields", () => {
  expectTypeOf(store).toExtend<session.Store>()
  expectTypeOf(() => store.get('id')).returns.toEqualTypeOf<Promise<SessionData | null>>()
  expectTypeOf(() => store.length()).returns.toEqualTypeOf<Promise<number>>()
  expect(store).toBeInstanceOf(session.Store)
})

it.for(['/logout', '/renew'])('keeps a user logged in until %s', async (path) => {
  const { request } = await serve()
  await request('/login')
  expect(await request('/user')).toBe('200 ada')
  await request(path)
  expect(await request('/user')).toBe('200 nobody')
})

it.for([
  ['only reads it leaves the user logged out', '/held', 'nobody'],
  ['changes it stores it again, as with connect-redis', '/held?user=grace', 'grace'],
] as const)('a request that has loaded the session before a logout and %s', async ([, path, user]) => {
  const { request, loaded, release } = await serve()
  await request('/login')
  const held = request(path)
  await loaded
  await request('/logout')
  release()
  await held
  expect(await request('/user')).toBe(`200 ${user}`)
})

it('serves a request whose id is longer than a key', async () => {
  const { request } = await serve({ genid: () => 'x'.repeat(3000) })
  expect([await request('/login'), await request('/user')]).toEqual(['200 ', '200 ada'])
})

it('stores a session as JSON', async () => {
  class User {
    name = 'ada'
  }
  await store.set('id', sessionOf([new User(), { since: new Date(0), absent: undefined, method() {} }]))
  expect((await store.get('id'))?.user).toStrictEqual([{ name: 'ada' }, { since: '1970-01-01T00:00:00.000Z' }])
  expect(await store.get('other')).toBeNull()
})

it('stores, lists, touches and destroys sessions with any id', async () => {
  const ids = ['', ...ODD_KEYS]
  for (const [at, id] of ids.entries()) await store.set(id, sessionOf(at))
  for (const id of ids) await store.touch(id, sessionOf('unused'))
  expect(await Promise.all(ids.map(async (id) => (await store.get(id))?.user))).toEqual([...ids.keys()])
  expect(new Map((await store.all()).map(({ id, user }) => [id, user]))).toEqual(new Map(ids.map((id, at) => [id, at])))
  expect((await store.ids()).sort()).toEqual(ids.toSorted())
  expect(await store.length()).toBe(ids.length)
  for (const id of ids) await store.destroy(id)
  expect(await store.length()).toBe(0)
  expect(await store.get(undefined as never)).toBeNull()
})

it('clears all sessions', async () => {
  for (const id of ['a', 'b']) await store.set(id, sessionOf(id))
  await store.clear()
  expect(await store.all()).toEqual([])
})

it("takes the TTL from the cookie, or else from the option's, whose default is a day", async () => {
  const [set, expire] = [vi.spyOn(map, 'set'), vi.spyOn(map, 'expire')]
  const brief = sessionStore(session, map, { ttlMs: 2 * HOUR_MS })
  for (const method of ['set', 'touch'] as const) {
    await store[method]('id', sessionOf('ada'))
    await brief[method]('id', sessionOf('ada'))
    await brief[method]('id', sessionOf('ada', 5 * HOUR_MS))
    await brief[method]('id', JSON.parse(JSON.stringify(sessionOf('ada', 7 * HOUR_MS))))
  }
  expect(set.mock.calls.map(([, , options]) => Math.round(options!.ttlMs! / HOUR_MS))).toEqual([24, 2, 5, 7])
  expect(expire.mock.calls.map(([, ttlMs]) => Math.round(ttlMs / HOUR_MS))).toEqual([24, 2, 5, 7])
})

it.for(['set', 'touch'] as const)('destroys a session on a %s with an expired cookie', async (method) => {
  await store.set('id', sessionOf('ada'))
  await store[method]('id', sessionOf('ada', -1000))
  expect(await store.get('id')).toBeNull()
})

it('passes an error to the callback, or rejects without one', async () => {
  const { promise, resolve } = Promise.withResolvers()
  store.set('id', sessionOf(1n), resolve)
  expect(await promise).toBeInstanceOf(TypeError)
  await expect(store.set('id', sessionOf('x'.repeat(2 ** 20)))).rejects.toMatchObject({ code: 'VALUE_TOO_LARGE' })
})

it('causes no unhandled rejection if a call without a callback fails', async () => {
  const onRejection = vi.fn()
  process.on('unhandledRejection', onRejection)
  onTestFinished(() => void process.off('unhandledRejection', onRejection))
  void store.set('id', sessionOf(1n))
  await nextTurn()
  expect(onRejection).not.toHaveBeenCalled()
})

it('rejects invalid arguments, and says what to pass', () => {
  expect(() => sessionStore(map as never, map)).toThrow(/import session from 'express-session'/)
  expect(() => sessionStore(session, Promise.resolve(map) as never)).toThrow(/await replicatedMap/)
  expect(() => sessionStore(session, map, { ttl: 60 } as never)).toThrow(/ttlMs/)
  expect(() => sessionStore(session, map, { ttlMs: 0 })).toThrow(/positive/)
})
