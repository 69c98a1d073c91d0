// Tests who may use the handler: the token, signing in, cross-origin writes, `authorize` and host names.
import { describe, expect, it, vi } from 'vitest'
import { createAdmin } from '../src/admin.ts'
import { openapi } from '../src/openapi/document.ts'
import type { AdminOptions } from '../src/options.ts'
import { hostSystem } from '../src/system.ts'
import { apiToken, type Call, caller, FakeNode, halves, problemType, setUp } from './fake-node.ts'

const path = '/api/v1/kv/ring?codec=ringDesc'
const put = (headers: Record<string, string>): Call => ({ method: 'PUT', body: halves(), headers })

/** Creates a handler with a clock that the test sets, and a client that does not send the token. */
function withoutToken(options: AdminOptions = { apiToken }) {
  const clock = { nowMs: Date.now() }
  const node = new FakeNode()
  const admin = createAdmin(node, { ...options, system: { ...hostSystem, wallNowMs: () => clock.nowMs as never } })
  const call = (to: string, how: Call = {}) =>
    caller(admin)(to, { ...how, headers: { authorization: '', ...how.headers } })
  const link = () => admin.signInLink('http://127.0.0.1:8080').replace('http://127.0.0.1:8080', '')
  const signIn = async (headers = {}) =>
    cookieOf(await call('/', { method: 'POST', body: `token=${options.apiToken}`, headers }))
  return { node, clock, call, link, signIn }
}

const cookieOf = (response: Response): string => response.headers.get('set-cookie')?.split(';')[0] ?? ''

describe('without the token', () => {
  const open = ['/live', '/ready', '/metrics']
  const pages = ['/', '/memberlist', '/rings/a', '/assets/page.js', '/nowhere', '/live/', '//live', '/LIVE']
  const closed = [...Object.keys(openapi.paths).filter((each) => !open.includes(each)), ...pages]

  it.each(closed)('%s is refused', async (route) => {
    const { call } = withoutToken()
    for (const method of ['GET', 'HEAD', 'PUT', 'POST', 'DELETE', 'OPTIONS']) {
      const { status, headers } = await call(route.replace('{key}', 'a'), { method })
      expect([method, status, headers.get('www-authenticate')]).toEqual([method, 401, 'Bearer'])
    }
  })

  it.each(open)('%s is served', async (route) => expect((await withoutToken().call(route)).status).toBe(200))

  it.each(['Bearer wrong', 'Bearer s3cre', 'Bearer s3crett', 'Basic s3cret', 'Bearer ', 's3cret'])(
    'a write with the Authorization header %s is refused',
    async (authorization) => {
      const { call, node } = withoutToken()
      expect(await problemType(await call(path, put({ authorization })))).toBe('token-required')
      expect(node.kv.entry('ring')).toBeUndefined()
    },
  )

  it('a sign-in form that breaks off is refused, and not logged as an error', async () => {
    const error = vi.fn()
    const admin = createAdmin(new FakeNode(), { apiToken, logger: { error } })
    const body = new ReadableStream({ pull: (controller) => controller.error(new Error('aborted')) })
    const request = new Request('http://localhost/', { method: 'POST', body, duplex: 'half' } as RequestInit)
    expect([(await admin.fetch(request)).status, error.mock.calls]).toEqual([401, []])
  })

  it('a browser gets a form that posts to the live page', async () => {
    const response = await withoutToken().call('/rings/a', { headers: { accept: 'text/html' } })
    expect([response.status, await response.text()]).toEqual([401, expect.stringContaining('action="../"')])
  })
})

it('the token works through a proxy, under any host name', async () => {
  const headers = { host: 'gossip.example', 'x-forwarded-for': '10.0.0.9' }
  expect((await setUp().call(path, put(headers))).status).toBe(201)
})

describe('a sign-in link', () => {
  it('works once, and neither it nor the cookie is the token', async () => {
    const { call, link } = withoutToken()
    const address = link()
    const response = await call(address)
    const cookie = cookieOf(response)
    expect([response.status, response.headers.get('location')]).toEqual([303, '?'])
    expect(address + cookie).not.toContain(apiToken)
    expect((await call('/api/v1/members', { headers: { cookie } })).status).toBe(200)
    expect((await call(address)).status).toBe(401)
    expect((await call(address, { headers: { cookie } })).status).toBe(303)
  })

  it('expires after ten minutes', async () => {
    const { call, link, clock } = withoutToken()
    const address = link()
    clock.nowMs += 600_000
    expect((await call(address)).status).toBe(401)
  })
})

describe('signing in from a link to a page', () => {
  const submit = (next: string, token = apiToken) =>
    withoutToken().call('/', { method: 'POST', body: String(new URLSearchParams({ token, next })) })
  const nextOf = async (form: Response) => /name="next" value="(.*)"/.exec(await form.text())?.[1]

  it.each([
    ['GET', '/rings/a%2Fb', 'rings/a%2Fb'],
    ['GET', '/memberlist?viewKey=a%2Bb', 'memberlist?viewKey=a%2Bb'],
    ['POST', '/memberlist?deleteMessages=true', 'memberlist'],
  ])('after %s %s leads to %s, also after a wrong token', async (method, address, next) => {
    expect(await nextOf(await withoutToken().call(address, { method, headers: { accept: 'text/html' } }))).toBe(next)
    expect(await nextOf(await submit(next, 'wrong'))).toBe(next)
    expect((await submit(next)).headers.get('location')).toBe(`./${next}`)
  })

  it.each([
    'https://other.example/',
    '//other.example',
    '/\\other.example',
    '\t//other.example',
    'javascript:alert(1)',
    '../../admin',
    '%2e%2E/admin',
    'a/..\\..\\admin',
    'a\r\nset-cookie: b=c',
    '"><b>é\0',
  ])('does not leave the handler for %j', async (next) => {
    const { status, headers } = await submit(next)
    expect(status).toBe(303)
    expect(new URL(headers.get('location')!, 'http://localhost/gossip/').href).toMatch(/^http:..localhost\/gossip\//)
    expect(await (await submit(next, 'wrong')).text()).not.toContain('<b>')
  })
})

describe('a session', () => {
  it.each(['/?token=', '/?token=wrong', '/?code=', `/?code=${apiToken}`, `/memberlist?token=${apiToken}`])(
    'does not begin with %s',
    async (address) => {
      const response = await withoutToken().call(address)
      expect([response.status, cookieOf(response)]).toEqual([401, ''])
    },
  )

  it('ends after 12 hours, and cannot be extended', async () => {
    const { call, signIn, clock } = withoutToken()
    const cookie = await signIn()
    clock.nowMs += 12 * 3_600_000
    for (const sent of [cookie, cookie.replace('=', '=9')])
      expect((await call('/', { headers: { cookie: sent } })).status).toBe(401)
  })

  it('is valid on the members with the same token', async () => {
    const headers = { cookie: await withoutToken().signIn() }
    expect((await withoutToken().call('/', { headers })).status).toBe(200)
    expect((await withoutToken({ apiToken: 'other' }).call('/', { headers })).status).toBe(401)
  })

  it.each([
    [{ origin: 'http://127.0.0.1:8080' }, 201],
    [{ origin: 'http://proxy.example' }, 201],
    [{ origin: 'https://other-proxy.example', 'sec-fetch-site': 'same-origin' }, 201],
    [{ origin: 'http://127.0.0.1:9999', 'sec-fetch-site': 'same-site' }, 403],
    [{ origin: 'http://127.0.0.1:9999' }, 403],
    [{ origin: 'http://evil.example' }, 403],
    [{ origin: 'null' }, 403],
  ])('that began behind a proxy answers a write with %j with %d', async (headers, status) => {
    const { call, signIn } = withoutToken()
    const cookie = await signIn({ origin: 'http://proxy.example' })
    expect((await call(path, put({ ...headers, cookie }))).status).toBe(status)
  })
})

describe('authorize', () => {
  it.each([
    [() => true, 201],
    [async () => true, 201],
    [async () => false, 403],
    [() => 'false', 403],
    [() => Promise.reject(new Error('no database')), 500],
  ])('%s results in %d', async (authorize, status) => {
    const { call } = withoutToken({ authorize: authorize as never, logger: false })
    expect((await call(path, put({}))).status).toBe(status)
  })

  it('does not admit a write from another origin', async () => {
    const { call } = withoutToken({ authorize: () => true })
    expect(await problemType(await call(path, put({ origin: 'http://evil.example' })))).toBe('origin-refused')
  })
})

describe('allowedHosts', () => {
  const statusOf = async (route: string, host: string) =>
    (await setUp({ allowedHosts: ['OK.example'] }).call(route, { headers: { host } })).status

  it.each(['localhost', 'LOCALHOST:1', '10.1.2.3:8080', '[::1]:8080', 'ok.example'])('accepts %s', async (host) =>
    expect(await statusOf('/api/v1/members', host)).toBe(200),
  )

  it.each(['evil.example', 'localhost.evil.example', 'ok.example.evil', 'a@127.0.0.1', 'x y', '1.2.3.4.5'])(
    'rejects %s, except for the probes',
    async (host) =>
      expect([await statusOf('/api/v1/members', host), await statusOf('/live', host)]).toEqual([421, 200]),
  )
})

describe('the token of an application', () => {
  it.each(['\n', '\r\n'])('may end with %j, as a variable that is set from a file does', async (end) => {
    const admin = createAdmin(new FakeNode(), { apiToken: apiToken + end })
    expect((await caller(admin)('/api/v1/members')).status).toBe(200)
  })

  it('is replaced only by a valid one, which ends a sign-in link', async () => {
    const admin = createAdmin(new FakeNode(), { apiToken })
    const link = admin.signInLink('http://localhost')
    for (const invalid of ['', undefined]) expect(() => admin.setApiToken(invalid as string)).toThrow(/^apiToken: /)
    expect((await caller(admin)('/api/v1/members')).status).toBe(200)
    admin.setApiToken('other')
    expect((await caller(admin)('/api/v1/members')).status).toBe(401)
    expect((await admin.fetch(new Request(link))).status).toBe(401)
  })
})
