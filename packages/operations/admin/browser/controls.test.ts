// Clicks every control, link and form of the pages in Chromium, signed in with the token, and checks the effect.
import { type HearsayNode, lastWriterMap, partitionRingDesc, ringDesc } from '@hearsay/node'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { MAX_KEYS_ON_PAGE } from '../src/dskit/memberlist.ts'
import { accessibilityProblems } from './accessible.ts'
import { type Cluster, cluster } from './cluster.ts'
import { type Looking, look, openBrowser } from './looking.ts'

const instance = (token: number, ageS: number) => ({
  addr: `10.9.0.${token}:1`,
  state: 'ACTIVE',
  tokens: [token],
  timestamp: Math.floor(Date.now() / 1000) - ageS,
})
const registerJobs = (ingesters: object) => node.kv.mergeIn('jobs/eu', ringDesc, ringDesc.fromJson({ ingesters }))

let browser: Browser
let all: Cluster
let node: HearsayNode
let looking: Looking
let page: Page
let origin: string
beforeAll(async () => {
  ;[browser, all] = await Promise.all([openBrowser(), cluster(2, { messageHistoryBytes: 100_000 })])
  node = all.nodes[0]!
  await registerJobs({ gone: instance(1, 3600), old: instance(2, 3600), running: instance(3, 0) })
  looking = await look(browser, node)
  page = looking.page
  origin = new URL(page.url()).origin
})
afterAll(async () => {
  await looking?.close()
  await Promise.all([all?.close(), browser?.close()])
})

/** Clicks a button or link, waits for the next page, and resolves with its status. */
async function click(role: 'button' | 'link', name: string, row?: string | RegExp): Promise<number> {
  const scope = row === undefined ? page : page.getByRole('row', { name: row })
  const [response] = await Promise.all([
    page.waitForNavigation(),
    scope.getByRole(role, { name, exact: true }).first().click(),
  ])
  return response!.status()
}

const shownJson = async (): Promise<unknown> => JSON.parse((await page.locator('pre').textContent())!)

it('the ring selector shows a ring, a row highlights its arcs, and the links lead to the ring page and back', async () => {
  await page.goto(origin)
  const instances = page.locator('#ring-instances th')
  await page.getByLabel('Select a ring').selectOption('workers')
  expect(await instances.allTextContents()).toEqual(['api-1', 'api-2'])
  await instances.last().hover()
  expect(await page.locator('#ring-drawing .shares.found').getAttribute('data-of')).toBe('api-2')
  await page.getByLabel('Select a ring').selectOption('jobs/eu')
  expect(await instances.allTextContents()).toEqual(['gone', 'old', 'running'])
  await click('link', 'View or forget instances')
  expect(await page.locator('h1').textContent()).toBe('Ring jobs/eu')
  await click('link', 'hearsay')
  await page.locator('#connection.open').waitFor()
})

it.each([
  ['settings/search', '"language"'],
  ['memberlist', 'Memberlist status'],
  ['metrics', '# TYPE'],
  ['configuration', '{}'],
  ['API', '"openapi"'],
])('the link %s of the live page opens its target', async (name, text) => {
  await page.goto(origin)
  expect(await click('link', name)).toBe(200)
  expect(await page.locator('body').textContent()).toContain(text)
})

it('Forget removes a stopped instance, and explains on a page why a running one needs the checkbox', async () => {
  const ids = () =>
    node
      .ring('jobs/eu')
      .view()
      .instances.map(({ id }) => id)
  await registerJobs({ running: instance(3, 0) })
  await page.goto(`${origin}/rings/jobs%2Feu`)
  expect(await click('button', 'Forget', /^gone/)).toBe(200)
  expect(ids()).toEqual(['old', 'running'])
  expect(await page.getByRole('row', { name: /^gone/ }).count()).toBe(0)

  expect(await click('button', 'Forget', /running 10\./)).toBe(409)
  expect(await page.getByRole('alert').textContent()).toMatch(/^running has a recent heartbeat.*"even if running"/)
  expect(await accessibilityProblems(page)).toEqual([])
  await looking.picture('refused')
  expect(ids()).toEqual(['old', 'running'])

  await click('link', 'Back to the form')
  await page
    .getByRole('row', { name: /running 10\./ })
    .getByRole('checkbox')
    .check()
  expect(await click('button', 'Forget', /running 10\./)).toBe(200)
  expect(ids()).toEqual(['old'])
})

it('the partition page changes, locks and unlocks a state, and explains a refusal on a page', async () => {
  const partitions = { 1: { id: 1, state: 'PartitionPending', stateTimestamp: 1000, tokens: [1] } }
  await node.kv.mergeIn('parts', partitionRingDesc, partitionRingDesc.fromJson({ partitions }))
  const stored = () => partitionRingDesc.toJson(node.kv.get('parts', partitionRingDesc)!).partitions[1]
  await page.goto(`${origin}/rings/parts`)
  for (const [button, effect] of [
    ['Make Active', { state: 'PartitionActive' }],
    ['Lock', { stateChangeLocked: true }],
    ['Unlock', { stateChangeLocked: false }],
    ['Make Inactive', { state: 'PartitionInactive' }],
  ] as const) {
    expect(await click('button', button), button).toBe(200)
    expect({ stateChangeLocked: false, ...stored() }, button).toMatchObject(effect)
  }
  // Another operator locks the partition while this page is open.
  await node.partitionRing('parts').editor.setStateChangeLock(1, true)
  expect(await click('button', 'Make Active')).toBe(400)
  expect(await page.getByRole('alert').textContent()).toContain('locked')
  expect(stored()).toMatchObject({ state: 'PartitionInactive' })
})

it('/memberlist shows and downloads a value, shows a message, and deletes the messages', async () => {
  await all.nodes[1]!.kv.update('greeting', lastWriterMap, (map) => map.set('text', 'hello'))
  const messages = () => node.kv.history.messages.received.filter(({ pair }) => pair.key === 'greeting')
  await expect.poll(messages).not.toEqual([])
  for (const row of [/^greeting/, /greeting \d+ bytes/])
    for (const format of ['json', 'json-pretty']) {
      await page.goto(`${origin}/memberlist`)
      await click('link', format, row)
      expect(await shownJson()).toMatchObject({ entries: { text: { value: 'hello' } } })
    }
  await page.goto(`${origin}/memberlist`)
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page
      .getByRole('row', { name: /^greeting/ })
      .getByRole('link', { name: 'download' })
      .click(),
  ])
  const bytes = Buffer.concat(await (await download.createReadStream()).toArray())
  expect(lastWriterMap.decode(bytes).get('text')).toBe('hello')

  const before = messages()
  expect(await click('button', 'Delete all messages')).toBe(200)
  expect(messages().filter((message) => before.includes(message))).toEqual([])
})

it('/memberlist reaches the remaining keys with its link', async () => {
  const { nodes, close } = await cluster(1)
  const many = await look(browser, nodes[0]!)
  onTestFinished(() => many.close().then(close))
  for (let index = 0; index < MAX_KEYS_ON_PAGE; index++)
    await nodes[0]!.kv.update(`many/${index}`, lastWriterMap, (map) => map.set('index', index))
  await many.page.goto(new URL('memberlist', many.page.url()).href)
  const lastKey = many.page.locator('a[href="?downloadKey=workers"]')
  expect(await lastKey.count()).toBe(0)
  await many.page.locator('a', { hasText: 'Next keys' }).click()
  await lastKey.waitFor()
})
