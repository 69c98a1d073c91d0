// Tests the live page in Chromium, with real members on an in-memory network during a crash and a partition, and with
// 500 fake members.
import { nodeSystem } from '@hearsay/membership'
import { createNode, lastWriterMap, partitionRingDesc, ringDesc } from '@hearsay/node'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ManualSystem } from '../test/manual-system.ts'
import { accessibilityProblems } from './accessible.ts'
import { type Cluster, cluster } from './cluster.ts'
import { CROWD, CrowdedNode } from './crowd.ts'
import { type Looking, look, openBrowser } from './looking.ts'

let browser: Browser
beforeAll(async () => {
  browser = await openBrowser()
})
afterAll(() => browser?.close())

const headline = (page: Page, name: string | RegExp) => page.getByRole('heading', { level: 1, name }).waitFor()

/** Returns the percentage of the ring diagram that each instance's arc covers. */
async function drawnPercents(page: Page): Promise<number[]> {
  const paths = await page
    .locator('#ring-drawing path.shares')
    .evaluateAll((all) => all.map((path) => path.getAttribute('d')!))
  return paths.map((path) => {
    const [, fromX, fromY, toX, toY] = /^M(\S+) ([^A]+)A\S+ \S+ 0 \d 1 (\S+) ([^L]+)L/.exec(path)!.map(Number)
    const turn = (Math.atan2(toX!, -toY!) - Math.atan2(fromX!, -fromY!)) / (2 * Math.PI)
    return Math.round(100 * ((turn + 1) % 1))
  })
}

it('the live page shows a partition ring, and follows a change that is made on its page', async () => {
  const all = await cluster(1)
  const at = (quarter: number) => ({ state: 'Active', stateTimestamp: 5, tokens: [quarter * 2 ** 30] })
  const owners = { '<i>a': { ownedPartition: 0, state: 'Active', updatedTimestamp: 5 } }
  const ring = partitionRingDesc.fromJson({ partitions: { 0: at(0), 1: at(1), 2: at(3) }, owners })
  await all.nodes[0]!.kv.mergeIn('parts', partitionRingDesc, ring)
  const looking = await look(browser, all.nodes[0]!)
  const { page } = looking
  const shown = (selector: string) => page.locator(selector).filter({ visible: true }).allTextContents()
  try {
    await page.locator('#ring-choice').selectOption('parts')
    expect(await shown('#rings thead th')).toEqual(['Partition', 'Owners', 'State', 'Receives'])
    expect(await shown('#ring-instances td.zone')).toEqual(['<i>a', 'none', 'none'])
    expect(await drawnPercents(page)).toEqual([25, 25, 50])

    await page.locator('#ring-link').click()
    await page.getByRole('button', { name: 'Make Inactive' }).nth(1).click()
    await page.getByRole('button', { name: 'Make Active' }).waitFor()
    await page.goto(new URL('/', page.url()).href)
    await page.locator('#ring-choice').selectOption('parts')
    await page.getByText('3 partitions, 2 active').waitFor()
    expect(await drawnPercents(page)).toEqual([25, 75])
    await page.locator('#ring-choice').selectOption('workers')
    expect(await shown('#rings thead th')).toEqual(['Instance', 'Zone', 'State', 'Serves'])
    await page.locator('#ring-choice').selectOption('parts')
    expect(await accessibilityProblems(page)).toEqual([])
    await looking.picture('partitions')
    expect(looking.faults).toEqual([])
  } finally {
    await looking.close()
    await all.close()
  }
})

it('the live page opens the ring that has an unhealthy instance, names the instance, and agrees with the ring page that it serves no keys', async () => {
  const all = await cluster(1)
  const node = all.nodes[0]!
  const entry = (port: number, ageS: number) => ({
    addr: `10.0.0.1:${port}`,
    state: 'ACTIVE',
    tokens: [port * 2 ** 18],
    timestamp: Math.floor(Date.now() / 1000) - ageS,
  })
  await node.kv.mergeIn('compactor', ringDesc, ringDesc.fromJson({ ingesters: { c: entry(1, 0) } }))
  await node.kv.mergeIn(
    'ingesters',
    ringDesc,
    ringDesc.fromJson({ ingesters: { a: entry(3000, 0), b: entry(6000, 0), gone: entry(9000, 600) } }),
  )
  const looking = await look(browser, node)
  try {
    await headline(looking.page, 'gone is unhealthy in ingesters')
    expect(await looking.page.locator('#ring-choice').inputValue()).toBe('ingesters')
    const shares = await looking.page.locator('#ring-instances td:last-child > span:first-child').allTextContents()
    // The tokens are 3000, 6000 and 9000 of 16,384, and lookups give the keys of `gone` to `a`.
    expect(shares.map((text) => Math.round(Number.parseFloat(text)))).toEqual([82, 18, Number.NaN])
    expect(shares[2]).toBe('none')
    expect(await drawnPercents(looking.page)).toEqual([82, 18])
    expect(await looking.page.locator('#rings thead th').last().textContent()).toBe('Serves')

    await looking.page.locator('#ring-link').click()
    await headline(looking.page, 'Ring ingesters')
    const column = async (name: string) => {
      const index = (await looking.page.locator('thead th').allTextContents()).indexOf(name)
      return looking.page.locator(`tbody td:nth-child(${index + 1})`).allTextContents()
    }
    expect(await column('Serves')).toEqual(['81.7%', '18.3%', 'none'])
    expect(await column('Ownership')).toEqual(['63.4%', '18.3%', '18.3%'])
  } finally {
    await looking.close()
    await all.close()
  }
})

it('the live page names a member with a skewed clock until the clock is corrected', async () => {
  const all = await cluster(2)
  let aheadMs = 90_000
  const system = { ...nodeSystem(), wallNow: () => Date.now() + aheadMs }
  const fast = await createNode({ name: 'fast', transport: all.network, join: [all.nodes[0]!.address], system })
  const looking = await look(browser, all.nodes[0]!)
  try {
    await headline(looking.page, 'Clocks disagree')
    await looking.page.getByText(/The clock of fast is \d+ s ahead of the majority/).waitFor()
    await looking.picture('clock')
    expect(looking.faults).toEqual([])
    aheadMs = 0
    await headline(looking.page, 'All 3 members are healthy')
  } finally {
    await looking.close()
    await fast.close()
    await all.close()
  }
})

it('the live page reports lost contact and marks its data as old while its member is paused, and after it is killed', async () => {
  const all = await cluster(1)
  // The member sends updates only while this clock advances.
  const system = new ManualSystem()
  const { page, kill, picture, close } = await look(browser, all.nodes[0]!, system)
  const cardsFilter = () => page.locator('.cards').evaluate((cards) => getComputedStyle(cards).filter)
  try {
    await page.clock.install()
    await page.clock.pauseAt(Date.now() + 60_000)
    await page.reload()
    await headline(page, 'Healthy, with no peers')
    await page.clock.runFor(5000)
    await headline(page, 'Contact lost')
    expect(await page.title()).toBe('⚠ api-1: Contact lost')
    expect(await page.locator('#verdict-detail').textContent()).toMatch(/has not answered since .*\d\d:\d\d:\d\d/)
    expect([await page.locator('#connection').textContent(), await cardsFilter()]).toEqual([
      'disconnected; reconnecting',
      'grayscale(1)',
    ])
    system.pass(1000)
    await headline(page, 'Healthy, with no peers')
    expect([await page.locator('#connection').textContent(), await cardsFilter()]).toEqual(['live', 'none'])
    kill()
    await headline(page, 'Contact lost')
    await picture('contact-lost')
  } finally {
    await close()
    await all.close()
  }
})

describe('the live page of a real cluster', () => {
  let all: Cluster
  let looking: Looking
  let page: Page
  beforeAll(async () => {
    all = await cluster(6)
    looking = await look(browser, all.nodes[0]!)
    page = looking.page
  })
  afterAll(async () => {
    await looking?.close()
    await all?.close()
  })

  it('shows a healthy status, the members, the ring and the keys', async () => {
    await headline(page, 'All 6 members are healthy')
    const members = page.locator('#members')
    await members.getByRole('row').nth(6).waitFor()
    expect(await members.getByRole('cell', { name: 'alive', exact: true }).count()).toBe(6)
    expect(await page.getByRole('img', { name: /^Ring workers: 6 instances, 3 zones/ }).count()).toBe(1)
    const shares = await page.locator('#ring-instances td:last-child > span:first-child').allTextContents()
    // Each of the three zones has an owner of every key.
    expect(shares.reduce((sum, text) => sum + Number.parseFloat(text), 0)).toBeCloseTo(300, -1)
    const drawn = await drawnPercents(page)
    expect(drawn).toHaveLength(6)
    for (const [index, text] of shares.entries())
      expect(Math.abs(drawn[index]! - Number.parseFloat(text)), text).toBeLessThanOrEqual(1)
    expect(await page.locator('#keys tbody th a').allTextContents()).toEqual(['settings/search', 'workers'])
    await looking.picture('calm')
    await looking.picture('calm', 'dark')
    await looking.picture('calm', 'phone')
  })

  it('links to accessible static pages for the store and a ring', async () => {
    const origin = new URL(page.url()).origin
    for (const [name, path] of [
      ['memberlist', '/memberlist'],
      ['ring', '/rings/workers'],
    ] as const) {
      await page.goto(origin + path)
      await looking.picture(name)
      expect(await accessibilityProblems(page)).toEqual([])
    }
    await page.goto(origin)
  })

  it('shows the old and new values of a change', async () => {
    const { kv } = all.nodes[3]!
    const type = kv.type('hearsay.lastWriterMap')!
    await kv.update('settings/search', type, (map) => map.set('limit', 80))
    const change = page.locator('#changes li', { hasText: 'settings/search' }).first()
    await change.locator('del', { hasText: '50' }).waitFor()
    expect(await change.locator('ins').allTextContents()).toContain('80')
    expect(await change.textContent()).toContain('changed remotely')
  })

  it("shows a removed field, and takes neither the author nor a name from the application's fields", async () => {
    const { kv } = all.nodes[0]!
    const latest = page.locator('#changes li', { hasText: 'flags' }).first()
    await kv.update('flags', lastWriterMap, (map) => map.set('web-1.example.com', { dark: true, writer: 'nobody' }))
    await latest.getByText('dark true').waitFor()
    await kv.update('flags', lastWriterMap, (map) => map.set('web-1.example.com', { writer: 'somebody' }))
    await latest.getByText('dark true removed').waitFor()
    expect(await latest.locator('dt, dd').allTextContents()).toEqual([
      'web-1.example.com by api-1',
      'writer "nobody" "somebody"',
      'dark true removed',
    ])
    await looking.picture('changes')
  })

  it('shows a failing member as suspect and then dead, with the member that reported it', async () => {
    await all.nodes[5]!.close()
    await headline(page, /api-6 is (suspected|dead)/)
    await headline(page, 'api-6 is dead')
    const timeline = page.locator('#timeline')
    await timeline
      .getByRole('listitem')
      .filter({ hasText: 'api-6 is suspected' })
      .getByText(/accused by api-\d/)
      .waitFor()
    await timeline
      .getByRole('listitem')
      .filter({ hasText: 'api-6 is dead' })
      .getByText(/suspected for/)
      .waitFor()
    expect(
      await page
        .locator('#members')
        .getByRole('row', { name: /api-6 dead/ })
        .count(),
    ).toBe(1)
    expect(
      await page
        .locator('#ring-instances')
        .getByRole('row', { name: /api-6 .*dead/ })
        .count(),
    ).toBe(1)
    await looking.picture('dying')
    await looking.picture('dying', 'dark')
  })

  it('suggests a partition when many members fail at once, and recovers afterwards', async () => {
    const [here, there] = [all.nodes.slice(0, 2), all.nodes.slice(2, 5)]
    for (const one of here) for (const other of there) all.network.cut(one.address, other.address, 'both')
    await headline(page, /^[34] of [56] members are unreachable$/)
    await page.getByText('suggest a network partition').waitFor()
    await looking.picture('partition', 'dark')
    // The page now shows every kind of content: all states, changes with differences, and a timeline.
    expect(await accessibilityProblems(page)).toEqual([])
    all.network.heal()
    for (const number of [3, 4, 5])
      await page
        .locator('#members')
        .getByRole('row', { name: `api-${number} alive` })
        .waitFor()
    // Four refutations in a row are shown as one entry, which says that the members are alive.
    await page
      .locator('#timeline')
      .getByRole('listitem')
      .filter({ hasText: /api-[345].*(refuted the suspicion|joined|are alive)|are alive.*api-[345]/ })
      .first()
      .waitFor()
  })

  it('shows a member that is killed and restarted at once as replaced, and not as having left', async () => {
    await all.nodes[1]!.close()
    await using _successor = await createNode({ name: 'api-2', transport: all.network, join: [all.nodes[0]!.address] })
    await page.locator('#timeline').getByText('api-2 was replaced by a new process').waitFor()
    expect(await page.locator('#timeline').getByText('api-2 left').count()).toBe(0)
  })

  it('shows a member that leaves and restarts at a new address as having left', async () => {
    await all.nodes[2]!.leave()
    await page.locator('#timeline').getByText('api-3 left').waitFor()
    await using successor = await createNode({ name: 'api-3', transport: all.network, join: [all.nodes[0]!.address] })
    await page.locator('#member-rows').getByText(successor.address, { exact: true }).waitFor({ state: 'attached' })
    const entries = await page.locator('#timeline li', { hasText: 'api-3' }).allTextContents()
    expect(entries.slice(0, 2)).toEqual([
      expect.stringContaining('api-3 joined'),
      expect.stringContaining('api-3 left'),
    ])
  })

  it('raises no errors and makes no external requests', () => expect(looking.faults).toEqual([]))
})

describe('the live page with 500 members', () => {
  it('lists all of them and updates only the rows that change', async () => {
    const node = new CrowdedNode()
    await node.register()
    const { page, faults, picture, close } = await look(browser, node)
    await headline(page, `All ${CROWD} members are healthy`)
    expect(await page.locator('#member-rows tr').count()).toBe(CROWD)
    expect(await page.locator('#member-field i').count()).toBe(CROWD)
    // Observe all insertions into and removals from the lists from now on.
    await page.evaluate(() => {
      const seen = { touched: 0 }
      Object.assign(globalThis, { seen })
      const observer = new MutationObserver((records) => {
        for (const { addedNodes, removedNodes } of records)
          seen.touched += [...addedNodes, ...removedNodes].filter((each) => each instanceof Element).length
      })
      for (const id of ['member-rows', 'member-field', 'ring-drawing', 'key-rows'])
        observer.observe(document.getElementById(id)!, { childList: true, subtree: true })
    })
    const slowest = page.locator('#rtt-note')
    const before = await slowest.textContent()
    const ticking = setInterval(() => node.tick(), 200)
    await expect.poll(() => slowest.textContent(), { timeout: 30_000 }).not.toBe(before)
    clearInterval(ticking)
    expect(await page.evaluate(() => (globalThis as unknown as { seen: { touched: number } }).seen.touched)).toBe(0)

    node.change('worker-077', 'suspect', 'worker-012')
    await headline(page, 'worker-077 is suspected')
    expect(await page.locator('#member-rows tr').first().textContent()).toMatch(/^worker-077suspect/)
    node.change('worker-077', 'dead', 'worker-012')
    await headline(page, 'worker-077 is dead')
    await picture('crowd')
    await picture('crowd', 'phone')

    await page.getByRole('searchbox', { name: 'Find a member' }).fill('worker-49')
    expect(await page.locator('#member-rows tr').count()).toBe(10)
    expect(faults).toEqual([])
    await close()
  })
})
