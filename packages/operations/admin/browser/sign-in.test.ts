// Tests signing in with Chromium: links, the form, two handlers on one host, a proxy, and a new token.
import { once } from 'node:events'
import { createServer, type RequestListener, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createNode, memoryNetwork } from '@hearsay/node'
import { getRequestListener } from '@hono/node-server'
import { Hono } from 'hono'
import { mount } from 'hono/mount'
import type { Browser, BrowserContextOptions, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { createAdmin } from '../src/admin.ts'
import { requestListener } from '../src/node.ts'
import { accessibilityProblems } from './accessible.ts'
import { openBrowser, views } from './looking.ts'

let browser: Browser
beforeAll(async () => {
  browser = await openBrowser()
})
afterAll(() => browser?.close())

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function serve(apiToken: string) {
  const node = await createNode({ transport: memoryNetwork(), logger: false })
  const ring = node.ring('workers', { instanceId: 'one' })
  await ring.join()
  const admin = createAdmin(node, { apiToken })
  onTestFinished(async () => {
    admin.close()
    await node.close()
  })
  return { admin, url: await listen(requestListener(admin)) }
}

const isLive = (page: Page) => page.locator('#connection.open').waitFor()

/** Submits the Forget form of a ring page, and resolves with the status. */
async function forget(page: Page): Promise<number> {
  await page.getByRole('checkbox').check()
  const response = page.waitForResponse((each) => each.request().method() === 'POST')
  await page.getByRole('button', { name: 'Forget' }).click()
  return (await response).status()
}

it('a browser is signed in to two handlers on one host, and neither writes to the other', async () => {
  const [one, two] = [await serve('one'), await serve('two')]
  const page = await browser.newPage()
  for (const { admin, url } of [one, two]) {
    await page.goto(admin.signInLink(url))
    await isLive(page)
    expect(page.url()).toBe(`${url}/`)
  }
  await page.goto(`${one.url}/rings/workers`)
  expect(await forget(page)).toBe(302)

  const form = `<form method="post" action="${two.url}/rings/workers"><input type="checkbox"><button name="forget" value="one">Forget</button></form>`
  await page.goto(await listen((_, response) => response.setHeader('content-type', 'text/html').end(form)))
  expect(await forget(page)).toBe(403)
})

it('the form signs a browser in behind a proxy with a prefix', async () => {
  const { url } = await serve('s3cret')
  const proxy = await listen((incoming, outgoing) => {
    // Browsers omit `Sec-Fetch-Site` for a proxy that has neither TLS nor a loopback address.
    const { host: _host, 'sec-fetch-site': _site, ...headers } = incoming.headers
    const forwarded = request(
      url + incoming.url!.replace('/gossip', ''),
      { method: incoming.method, headers },
      (response) => response.on('error', () => {}).pipe(outgoing.writeHead(response.statusCode!, response.headers)),
    )
    incoming.pipe(forwarded.on('error', () => outgoing.destroy()))
  })
  const page = await browser.newPage()
  await page.goto(`${proxy}/gossip/rings/workers`)
  for (const token of ['wrong', 's3cret']) {
    await page.getByLabel('API token').fill(token)
    await page.getByRole('button', { name: 'Sign in' }).click()
    if (token === 'wrong') await page.getByRole('alert').waitFor()
  }
  await page.getByRole('heading', { name: 'Ring workers' }).waitFor()
  expect(await page.context().cookies()).toMatchObject([{ path: '/gossip', httpOnly: true }])
  expect(await forget(page)).toBe(302)
})

async function signIn(page: Page, token: string): Promise<number> {
  await page.getByLabel('API token').fill(token)
  const response = page.waitForResponse((each) => each.request().method() === 'POST')
  await page.getByRole('button', { name: 'Sign in' }).click()
  return (await response).status()
}

/** Mounts a handler at `/gossip` in Hono. `posted` has the bodies that reached the application. */
async function mountInHono(apiToken: string) {
  const { admin } = await serve(apiToken)
  const posted: string[] = []
  const app = new Hono().all('/gossip/*', mount(admin.fetch)).all('*', async (context) => {
    if (context.req.method === 'POST') posted.push(await context.req.text())
    return context.text('the application')
  })
  return { posted, url: await listen(getRequestListener(app.fetch, { overrideGlobalObjects: false })) }
}

async function open(options: BrowserContextOptions): Promise<Page> {
  const page = await browser.newPage(options)
  onTestFinished(() => page.close())
  return page
}

describe.each(['light', 'phone'] as const)('in the view %s', (view) => {
  it('signing in from a link to a page leads to that page', async () => {
    const { url } = await mountInHono('s3cret')
    const page = await open(views[view])
    for (const [path, heading] of [
      ['rings/workers', 'Ring workers'],
      ['memberlist?after=a%2Bb&x=1', 'Memberlist status'],
    ] as const) {
      await page.context().clearCookies()
      await page.goto(`${url}/gossip/${path}`)
      expect(await signIn(page, 's3cret')).toBe(303)
      await page.getByRole('heading', { name: heading }).waitFor()
      expect(page.url()).toBe(`${url}/gossip/${path}`)
    }
  })

  it.each([true, false])(
    'the form of a Hono mount keeps the token from the application (scripts: %s)',
    async (scripts) => {
      const { url, posted } = await mountInHono('s3cret')
      const page = await open({ ...views[view], javaScriptEnabled: scripts })
      await page.goto(`${url}/gossip`, { waitUntil: 'commit' })
      if (scripts) await page.waitForURL(`${url}/gossip/`)
      expect([await signIn(page, 's3cret'), posted]).toEqual([303, []])
      if (!scripts) return
      await isLive(page)
      await page.goto(`${url}/gossip`, { waitUntil: 'commit' })
      await page.waitForURL(`${url}/gossip/`)
      await isLive(page)
    },
  )
})

it('a link with a token opens the page of a Hono mount, although its path lacks the final slash', async () => {
  const { url } = await mountInHono('s3cret')
  const page = await open(views.light)
  await page.goto(`${url}/gossip?token=s3cret`, { waitUntil: 'commit' })
  await expect.poll(() => page.url(), { timeout: 20_000 }).toBe(`${url}/gossip/`)
  await isLive(page)
})

it('a link with a base64 token signs in, and a new token brings back the form', async () => {
  const token = '+Ab/cD++eF/0123456789abcdefghijklmnopqrstu8='
  const { admin, url } = await serve(token)
  const page = await open(views.phone)
  await page.goto(`${url}/?token=${token}`)
  await isLive(page)
  admin.setApiToken('new')
  expect(await signIn(page, token)).toBe(401)
  await page.getByRole('alert').waitFor()
  expect(await accessibilityProblems(page, [views.phone])).toEqual([])
  expect(await signIn(page, 'new')).toBe(303)
  await isLive(page)
})
