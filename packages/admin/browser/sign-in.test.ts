// Tests signing in with Chromium: links, the form, two handlers on one host, and a proxy that replaces `Host`.
import { once } from 'node:events'
import { createServer, type RequestListener, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createNode, memoryNetwork } from '@hearsay/node'
import { getRequestListener } from '@hono/node-server'
import { Hono } from 'hono'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { createAdmin } from '../src/admin.ts'
import { requestListener } from '../src/node.ts'
import { openBrowser } from './looking.ts'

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
  await isLive(page)
  expect(await page.context().cookies()).toMatchObject([{ path: '/gossip', httpOnly: true }])
  await page.locator('#ring-link').click()
  expect(await forget(page)).toBe(302)
})

it.each([true, false])(
  'the form of a Hono mount keeps the token from the application (scripts: %s)',
  async (scripts) => {
    const { admin } = await serve('s3cret')
    const posted: string[] = []
    const app = new Hono().mount('/gossip', admin.fetch).all('*', async (context) => {
      if (context.req.method === 'POST') posted.push(await context.req.text())
      return context.text('the application')
    })
    const url = await listen(getRequestListener(app.fetch))
    const page = await browser.newPage({ javaScriptEnabled: scripts })
    await page.goto(`${url}/gossip`, { waitUntil: 'commit' })
    if (scripts) await page.waitForURL(`${url}/gossip/`)
    await page.getByLabel('API token').fill('s3cret')
    const response = page.waitForResponse((each) => each.request().method() === 'POST')
    await page.getByRole('button', { name: 'Sign in' }).click()
    expect([(await response).status(), posted]).toEqual([303, []])
    if (scripts) await isLive(page)
  },
)
