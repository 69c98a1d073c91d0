// Goal: every control of the demo's page has its effect on the real members. Method: one demo runs in a terminal, and
// the tests operate its page in order, by mouse, by keyboard, and by touch at a phone's width.

import { accessibilityProblems } from '@hearsay/admin/browser/accessible.ts'
import { openBrowser } from '@hearsay/test-kit/processes/chromium.mjs'
import { isFull } from '@hearsay/vitest-config/runs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { DESKTOP, PHONE, startDemo } from './driver.js'

let browser
let demo
let page
const faults = []

async function open(view) {
  const opened = await browser.newPage(view)
  opened.setDefaultTimeout(90_000)
  opened.on('pageerror', (error) => faults.push(error.message))
  await opened.goto(demo.link)
  return opened
}

const button = (name, on = page) => on.getByRole('button', { name, exact: true })
const textOf = (selector) => expect.poll(() => page.locator(selector).textContent())
const textsOf = (selector) => expect.poll(() => page.locator(selector).allTextContents())
const row = (name) => `#members [data-member=${name}]`
const routes = () =>
  expect.poll(() => page.locator('#arrivals li').evaluateAll((rows) => rows.map(({ dataset }) => dataset.route)))
const livePage = (name) => page.locator(`${row(name)} a[href]`).getAttribute('href')
/** Reads from a member's own HTTP API, with the cookie of the page. */
const fromMember = async (name, path) => (await page.request.get(`${await livePage(name)}api/v1/${path}`)).json()

async function split() {
  await button('Split the network').click()
  await textOf('h1').toBe('The network is split in two')
}

async function write(member, key, value) {
  await page.getByLabel('Written by').selectOption(member)
  await page.getByLabel('Key', { exact: true }).fill(key)
  await page.getByLabel('Value').fill(value)
  await page.keyboard.press('Enter')
}

beforeAll(async () => {
  ;[browser, demo] = await Promise.all([openBrowser(), startDemo('--nodes 3')])
  page = await open(DESKTOP)
})

afterAll(() => Promise.all([browser?.close(), demo?.stop()]))

it('says that the demo kills members by itself, and the visitor can stop that', async () => {
  await textOf('#autoplay').toMatch(/kills members by itself.*In \d s, \w+/)
  // Waiting for the script's first kill takes 16 s.
  if (isFull) await textOf('#events').toMatch(/bob is killed.*ada sets colour to blue/)
  await button('Stop autoplay').click()
  await textOf('#autoplay').toContain('You are in control')
  await expect.poll(demo.screen).toMatch(/^(?!.*by itself).*q quit/s)
  await button('Start autoplay').click()
  await textOf('#autoplay').toContain('kills members by itself')
  // Any other control stops it too.
  await button('Restart bob').click()
  await textOf('#autoplay').toContain('You are in control')
  await textOf('#events').toMatch(/bob is up.*bob is killed/)
  await textOf('h1').toBe('All 3 members see each other')
})

it('refuses requests without the token, from another origin, or with an invalid action', async () => {
  const { origin } = new URL(demo.link)
  const data = { do: 'kill', member: 'ada' }
  expect((await fetch(`${origin}/actions`, { method: 'POST', body: JSON.stringify(data) })).status).toBe(401)
  for (const path of ['/', '/state', '/?token=wrong']) expect((await fetch(origin + path)).status, path).toBe(401)
  const post = async (options) => (await page.request.post(`${origin}/actions`, options)).status()
  expect(await post({ data, headers: { origin: new URL(await livePage('ada')).origin } })).toBe(403)
  expect(await post({ data, headers: { 'sec-fetch-site': 'same-site' } })).toBe(403)
  expect(await post({ data: { do: 'kill', member: 'nobody' } })).toBe(400)
  await page.getByLabel('Gossip interval').fill('1')
  await button('Change the ring').click()
  await textOf('#problem').toContain('the gossip interval must be an integer from 50')
  expect(await page.locator('#events').textContent()).not.toContain('ada is killed')
})

it('splits the network, so that writes stay on their side until it heals', async () => {
  await split()
  // The page announces the split before each member's process has applied it.
  await textOf(`${row('cleo')} .seen`).toMatch(/suspect|dead/)
  await write('ada', 'menu', 'soup')
  await textsOf('#copies li').toContain('menu = soup on ada, bob')
  await write('cleo', 'menu', '<b>pie</b>')
  await textsOf('#copies li').toContain('menu = <b>pie</b> on cleo')
  await textsOf('#copies li').toContain('menu = soup on ada, bob')
  await button('Heal the network').click()
  await textsOf('#copies li').toContain('menu = <b>pie</b> on ada, bob, cleo')
  await textOf('#events').toMatch(/\d\d:\d\d:\d\dits side has menu = soup after/)
  expect(await fromMember('bob', 'kv/demo%2Fvalues%2Fmenu')).toMatchObject({ value: '<b>pie</b>' })
})

it("shows the effect of the terminal's keys", async () => {
  demo.press('k')
  await textOf(`${row('ada')} .seen`).toBe('2 see it dead')
  demo.press('a')
  await textOf('h1').toBe('All 3 members see each other')
})

it('shows a ring change that arrives by direct replication, by push/pull and by gossip', async () => {
  await page.getByLabel('Changed by').selectOption('ada')
  // The first and the last preset keep a slower technique running, which may be first at some member.
  await page.getByRole('button', { name: /^Direct replication/ }).click()
  await textOf('#events').toMatch(/have the ring change.*ada changes the ring.*ada is killed/)
  await routes().toContain('direct')

  await page.getByRole('button', { name: /^Push\/pull alone/ }).click()
  await routes().toEqual(['local', 'push-pull', 'push-pull'])
  const { instances } = await fromMember('cleo', 'rings/demo%2Fring')
  expect(instances.filter(({ readOnly }) => readOnly).map(({ id }) => id)).toEqual(['ada'])

  await page.getByRole('button', { name: /^Gossip/ }).click()
  await routes().toContain('gossip')
  await textOf('#spread-result').toMatch(/reached 3 of 3 members in [\d.]+ m?s/)
  await textOf('#earlier-spreads').toMatch(/gossip off, push\/pull every 3.0 s.*direct replication/)
})

it("applies the form's settings, and shows that a partition holds a change up", async () => {
  await page.getByLabel('Replication').selectOption('gossip')
  await page.getByLabel('Gossip interval').fill('100')
  await page.getByLabel('Gossip nodes').fill('2')
  await page.getByLabel('Push/pull interval').fill('0')
  await page.getByLabel('Changed by').selectOption('bob')
  await button('Change the ring').press('Space')
  await routes().toEqual(['gossip', 'local', 'gossip'])
  await textOf('#spread-change').toMatch(/bob .* read-only.* gossip to 2 members every 100 ms, push\/pull off/s)
  await split()
  await button('Change the ring').click()
  await routes().toEqual(['gossip', 'local', 'waiting'])
  await button('Kill cleo').click()
  await routes().toEqual(['gossip', 'local', 'killed'])
})

it('survives the death of all members, and restarts and adds members by touch', async () => {
  const phone = await open(PHONE)
  const api = await livePage('ada')
  for (const name of ['ada', 'bob']) await button(`Kill ${name}`, phone).tap()
  await expect.poll(() => fetch(`${api}live`).catch(() => 'refused')).toBe('refused')
  await page.reload()
  await textOf('h1').toContain('All are dead')
  // The network is still split, so the new processes on each side know nothing of the other side.
  for (const name of ['Restart ada', 'Restart bob', 'Restart cleo', 'Add a member']) await button(name, phone).tap()
  await textsOf('#members .seen').toEqual(Array(4).fill('2 see it unreachable, 1 alive'))
  await button('Heal the network', phone).tap()
  await textOf('h1').toBe('All 4 members see each other')
  expect(await phone.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.viewport.width)
  await phone.close()
})

it('stalls a member, which the others then suspect', async () => {
  await button('Stall cleo').press('Enter')
  await textOf(`${row('cleo')} .condition`).toBe('stalled')
  await textOf(`${row('cleo')} .seen`).toMatch(/suspect|dead/)
  // The stall lasts 6 s.
  if (isFull) await textOf('h1').toBe('All 4 members see each other')
})

if (isFull)
  it('is accessible in light and dark mode, and at the width of a phone', async () => {
    expect(await accessibilityProblems(page)).toEqual([])
  })

it("opens a member's live page without another sign-in", async () => {
  const [opened] = await Promise.all([page.waitForEvent('popup'), page.getByRole('link', { name: 'bob' }).click()])
  await expect.poll(() => opened.title()).toContain('bob')
  await opened.close()
})

it('says that the contact is lost when the demo has ended', async () => {
  expect(await demo.stop()).toBe(0)
  await textOf('h1').toContain('Contact lost')
  expect(faults).toEqual([])
})
