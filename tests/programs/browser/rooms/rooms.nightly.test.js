// Drives examples/rooms in Chromium: HEARSAY_TEST_RUNS=full npx vitest run --root tests/programs/browser/rooms

import { openBrowser } from '@hearsay/test-kit/processes/chromium.mjs'
import { startPostgres } from '@hearsay/test-kit/servers/postgres.ts'
import { Database } from 'rooms/src/database.js'
import { testDatabase } from 'rooms/test/database-contract.js'
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest'
import { DESKTOP, enter, PHONE, say, startRooms } from './driver.js'

const AUTHORS = ['guest-1', '<i>guest-2</i>', 'guest-3']

const confirmed = (page) => page.locator('#posts p').allTextContents()
const unconfirmed = (page) => page.locator('#outbox p').allTextContents()
const people = async (page) => (await page.locator('#people bdi').allTextContents()).sort()

/** Submits five numbered posts a second, until `stopTyping`. */
const startTyping = (page, prefix) =>
  page.evaluate((prefix) => {
    // Without a GPU, painting every post takes most of a core, which starting replicas need. The DOM is still updated.
    for (const id of ['log', 'composer']) document.getElementById(id).style.display = 'none'
    window.typed = []
    window.typist = setInterval(() => {
      if (document.querySelectorAll('#outbox li').length > 20) return
      window.typed.push(`${prefix}/${window.typed.length}`)
      document.querySelector('#text').value = window.typed.at(-1)
      document.querySelector('#composer').requestSubmit()
    }, 200)
  }, prefix)

/** Resolves with the submitted texts. */
const stopTyping = (page) =>
  page.evaluate(() => {
    clearInterval(window.typist)
    for (const id of ['log', 'composer']) document.getElementById(id).style.display = ''
    return window.typed
  })

// Each test continues with the pages and replicas of the one before.
describe.each(['PostgreSQL', 'SQLite'])('rooms on %s', (kind) => {
  const pages = []
  const pageErrors = []
  let browser, postgres, rooms, database

  beforeAll(async () => {
    async function startServers() {
      if (kind === 'PostgreSQL') postgres = await startPostgres()
      const url = postgres && `postgres://postgres@127.0.0.1:${postgres.port}/postgres`
      rooms = await startRooms(url)
      database = await Database.open({ url, directory: rooms.directory })
    }
    async function openPages() {
      browser = await openBrowser()
      for (const view of [DESKTOP, PHONE, DESKTOP]) pages.push(await browser.newPage(view))
      for (const page of pages) page.on('pageerror', (error) => pageErrors.push(error.message))
    }
    // Both must settle, so that `afterAll` can stop whatever has started.
    for (const { reason } of await Promise.allSettled([startServers(), openPages()])) if (reason) throw reason
    await Promise.all(pages.map((page, index) => enter(page, rooms.url, AUTHORS[index])))
  })
  afterAll(async () => {
    await Promise.all([browser?.close(), rooms?.stop(), database?.close()])
    await postgres?.stop()
  })

  const stored = async () => (await database.read('lobby', 0, 100_000)).map(({ text }) => text)
  const exits = () => rooms.output().match(/(?<=exited with )\w+/g) ?? []
  const status = (page) => page.getByRole('status').textContent()

  /** Posts from all pages before, during and after a fault, and then compares every page with the database. */
  async function expectToSurvive(fault) {
    onTestFailed(() => console.log(rooms.output()))
    const before = (await stored()).length
    const progress = async () =>
      expect.poll(async () => (await stored()).length).toBeGreaterThan((await stored()).length + 2)
    // After a failure, the pages would otherwise keep posting during the following tests.
    onTestFinished(() => Promise.all(pages.map(stopTyping)))
    for (const [index, page] of pages.entries()) await startTyping(page, `${before}/${index}`)
    await progress()
    await fault()
    await progress()
    const typed = await Promise.all(pages.map(stopTyping))
    for (const page of pages) await expect.poll(() => unconfirmed(page)).toEqual([])
    const history = await stored()
    for (const [index, page] of pages.entries()) {
      expect(history.filter((text) => text.startsWith(`${before}/${index}/`))).toEqual(typed[index])
      await expect.poll(() => confirmed(page)).toEqual(history)
      await expect.poll(() => people(page)).toEqual(AUTHORS.toSorted())
    }
  }

  testDatabase(() => database)

  it('shows markup as text, and wraps a long word on a phone', async () => {
    const text = `<b>${'w'.repeat(200)}</b>`
    await say(pages[0], text)
    await expect.poll(() => confirmed(pages[1])).toEqual([text])
    expect(await pages[1].locator('#log').evaluate((log) => log.scrollWidth)).toBe(PHONE.viewport.width)
  })

  it('reaches every post of a long history with the button for earlier posts', async () => {
    const texts = Array.from({ length: 215 }, (_, position) => `post ${position}`)
    await database.insert(
      'long',
      texts.map((text, position) => ({ id: `id-${position}`, author: 'a', text, position })),
    )
    const page = await browser.newPage(PHONE)
    await page.goto(`${rooms.url}/?room=long`)
    const earlier = page.getByRole('button', { name: 'Show earlier posts' })
    await expect.poll(() => confirmed(page)).toEqual(texts.slice(115))
    await page.route(/posts\?before/, (route) => route.abort(), { times: 1 })
    await earlier.click()
    await page.getByRole('alert').getByText('could not be loaded').waitFor()
    for (const first of [15, 0]) {
      await earlier.click()
      await expect.poll(() => confirmed(page)).toEqual(texts.slice(first))
    }
    expect(await earlier.isVisible()).toBe(false)
    await page.close()
  })

  it('opens "My Room" from a link and from the form, and disables Send while the room is invalid', async () => {
    const page = await browser.newPage()
    const send = page.getByRole('button', { name: 'Send' })
    await page.goto(`${rooms.url}/?room=My Room`)
    await page.getByLabel('Message').fill('hello')
    await send.click()
    await expect.poll(() => confirmed(page)).toEqual(['hello'])

    await page.goto(`${rooms.url}/?room=a/b`)
    expect([await status(page), await send.isDisabled()]).toEqual(['Choose another room or name.', true])
    await page.getByLabel('Room').fill('My Room')
    await page.getByLabel('Your name').fill('guest-5')
    await page.getByRole('button', { name: 'Join' }).click()
    await expect.poll(() => confirmed(page).catch(() => [])).toEqual(['hello'])
    await expect.poll(() => people(page)).toContain('guest-5')
    expect(await page.getByRole('heading', { level: 1 }).textContent()).toBe('#my-room')
    await page.close()
  })

  it('shows every post once and in order through a rolling deploy', async () => {
    await expectToSurvive(async () => {
      rooms.deploy()
      await expect.poll(exits).toEqual(['0', '0', '0'])
    })
    expect((await fetch(new URL('ready', rooms.livePage))).status).toBe(200)
  })

  it("shows every post once and in order through kill -9 of the room's holder and of a page's replica", async () => {
    await expectToSurvive(async () => {
      const { heldBy } = await (await fetch(`${rooms.url}/rooms/lobby`)).json()
      const [, connectedTo] = /Connected to (\S+)/.exec(await status(pages[0]))
      for (const name of new Set([heldBy, connectedTo])) rooms.kill(name)
      await expect.poll(exits).toContain('SIGKILL')
    })
  })

  it.each(['draft', 'confirmation'])('posts once if a broken connection loses the %s', async (lost) => {
    const text = `lost ${lost}`
    const page = await browser.newPage()
    let connectionCount = 0
    await page.routeWebSocket(/socket/, (client) => {
      const server = client.connectToServer()
      if (++connectionCount > 1) return
      const [from, to] = lost === 'draft' ? [client, server] : [server, client]
      from.onMessage((data) => (data.includes(text) ? Promise.all([client.close(), server.close()]) : to.send(data)))
    })
    await say(await enter(page, rooms.url, 'guest-4'), text)
    await expect.poll(() => unconfirmed(page)).toEqual([])
    expect(connectionCount).toBeGreaterThan(1)
    for (const texts of [await confirmed(page), await stored()])
      expect(texts.filter((each) => each === text)).toEqual([text])
    await page.close()
    await expect.poll(() => people(pages[0])).toEqual(AUTHORS.toSorted())
  })

  it('replaces a history that the database lacks, and keeps the notice and the draft', async () => {
    await fetch(`${rooms.url}/rooms/restored`, { method: 'POST', body: 'stored' })
    const page = await browser.newPage()
    let connectionCount = 0
    await page.routeWebSocket(/socket/, (client) => {
      if (++connectionCount > 1) return client.connectToServer()
      client.send(JSON.stringify({ type: 'posts', posts: [{ id: 'lost', position: 0, text: 'lost' }] }))
      client.send(JSON.stringify({ type: 'caught-up' }))
      client.onMessage(() => client.close())
    })
    await page.goto(`${rooms.url}/?room=restored`)
    await say(page, 'draft')
    await expect.poll(() => confirmed(page)).toEqual(['stored', 'draft'])
    expect(await page.getByRole('alert').textContent()).toContain('lost posts')
    await page.close()
  })

  it('shuts down cleanly with open connections', async () => {
    await expect.poll(() => rooms.output().match(/is ready/g).length - exits().length).toBe(3)
    const livePage = await browser.newPage()
    await livePage.goto(rooms.livePage)
    const before = rooms.output().length
    expect(await rooms.stop()).toBe(0)
    // A leaving member warns about killed ones. If one was its seed and they never met, it knows only the address.
    const names = rooms.output().match(/\S+(?= exited with SIGKILL)/g)
    const killed = [...names, ...names.map(rooms.gossipAddress)]
    const isAboutCrash = (line) => killed.some((name) => line.includes(`=${name}`)) || line.includes('--trace-warnings')
    const lines = rooms.output().slice(before).trim().split('\n')
    expect(lines.filter((line) => !isAboutCrash(line))).toEqual(Array(3).fill(expect.stringMatching(/exited with 0$/)))
    await expect.poll(() => status(pages[0])).toBe('Reconnecting…')
    expect(pageErrors).toEqual([])
  })
})
