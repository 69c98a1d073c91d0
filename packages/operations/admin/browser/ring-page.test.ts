// Tests in Chromium how the pages show lost members, long names and the colours of a ring's instances.
import { createNode, type HearsayNode, memoryNetwork, ringDesc } from '@hearsay/node'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import type { Browser, Locator } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { accessibilityProblems } from './accessible.ts'
import { look, openBrowser, views } from './looking.ts'

let browser: Browser
beforeAll(async () => {
  browser = await openBrowser()
})
afterAll(() => browser?.close())

/** It has 100 characters. A browser breaks a line at a hyphen, but not at a dot. */
const nameOf = (number: number): string => `ingester${number}`.padEnd(100, '.observability')
/** A dead member is removed from the list after a second, in place of 30 s. */
const tuning = { probe: { intervalMs: 400, timeoutMs: 200 }, gossip: { intervalMs: 100, toTheDeadMs: 1000 } }

async function pair(): Promise<[HearsayNode, HearsayNode]> {
  const transport = memoryNetwork()
  const first = await createNode({ name: nameOf(1), transport, tuning, logger: false })
  const second = await createNode({ name: nameOf(2), transport, tuning, logger: false, join: [first.address] })
  onTestFinished(async () => void (await Promise.all([first.close(), second.close()])))
  for (const node of [first, second])
    await node.ring('collectors/ring', { zone: 'europe-west4-availability-zone-a' }).join({ tokens: 64 })
  return [first, second]
}

/** Whether every element is shown in full, without scrolling sideways. */
const areInSight = (elements: Locator): Promise<boolean[]> =>
  elements.evaluateAll((all) =>
    all.map((each) => {
      const [own, frame] = [each, each.closest('.framed')!].map((element) => element.getBoundingClientRect())
      return own!.width > 0 && own!.left >= frame!.left && own!.right <= Math.min(frame!.right + 1, innerWidth)
    }),
  )

it.each([...nightlyOnly('light'), 'phone'] as const)(
  'a lost member is forgotten with a double click, and still named, in the view %s',
  async (view) => {
    const [survivor, lost] = await pair()
    const { page, picture, faults, close } = await look(browser, survivor, undefined, view)
    onTestFinished(close)
    const pictures = async (name: string): Promise<void> => {
      for (const each of view === 'light' ? (['dark', 'light'] as const) : [view]) await picture(name, each)
    }
    await page.locator('#connection.open').waitFor()
    await lost.close()
    await expect.poll(() => survivor.members().length, { timeout: 60_000 }).toBe(1)
    expect(survivor.metrics().membership.healthScore).toBeGreaterThan(0)

    await page.getByRole('link', { name: 'View or forget instances' }).click()
    await page.getByRole('heading', { name: 'Ring collectors/ring' }).waitFor()
    const row = page.getByRole('row').filter({ hasText: nameOf(2) })
    const needed = row.locator('[data-label=Ownership], [data-label=Serves], button, label')
    expect(await areInSight(needed)).toEqual([true, true, true, true])
    expect(await accessibilityProblems(page, [views[view]])).toEqual([])
    await pictures('ring')
    // On a slow network, a double click submits the form twice, and the browser shows the second response.
    await page.request.post(page.url(), { form: { force: false, forget: nameOf(2) } })
    await row.getByRole('button', { name: 'Forget' }).click()
    await row.waitFor({ state: 'detached' })
    expect(await page.getByRole('heading').textContent()).toBe('Ring collectors/ring')

    await page.clock.setSystemTime(Date.now() + 6 * 60_000)
    await page.getByRole('link', { name: 'hearsay' }).click()
    await page.locator('#connection.open').waitFor()
    // The first overview is from the latest tick, which may have been before Forget.
    await expect
      .poll(() => page.getByRole('heading', { level: 1 }).textContent(), { timeout: 60_000 })
      .toBe(`${nameOf(2)} is missing`)
    expect(await accessibilityProblems(page, [views[view]])).toEqual([])
    await pictures('missing')

    await page.getByRole('link', { name: 'memberlist' }).click()
    await page.getByText('not updated without other members').waitFor()
    expect(await accessibilityProblems(page, [views[view]])).toEqual([])
    await pictures('memberlist')
    expect(faults).toEqual([])
  },
)

it('a lost member is still named after another has restarted under its own name', async () => {
  const transport = memoryNetwork()
  const nodes: HearsayNode[] = []
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.close()))))
  const start = async (name: string): Promise<HearsayNode> => {
    const join = nodes.slice(0, 1).map(({ address }) => address)
    nodes.push(await createNode({ name, transport, tuning, logger: false, join }))
    return nodes.at(-1)!
  }
  const [first, restarted, lost] = [await start('a'), await start('b'), await start('c'), await start('d')]
  const { page, close } = await look(browser, first)
  onTestFinished(close)
  await lost.close()
  await expect.poll(() => first.members().length, { timeout: 60_000 }).toBe(3)
  await restarted.leave()
  const { address } = await start('b')
  await page.locator('#member-rows').getByText(address, { exact: true }).waitFor()
  await expect.poll(() => page.getByRole('status').textContent(), { timeout: 20_000 }).toContain('c is missing')
})

it('each of 30 instances has a colour of its own, which it keeps in a ring with fewer of them', async () => {
  await using node = await createNode({ transport: memoryNetwork(), logger: false })
  const ids = Array.from({ length: 30 }, (_, index) => `web-${index}`)
  for (const [key, some] of Object.entries({ all: ids, few: ids.slice(0, 8), fewer: ids.slice(1, 8) })) {
    const timestamp = Math.floor(Date.now() / 1000)
    const entries = some.map((id, index) => [id, { addr: id, timestamp, state: 'ACTIVE', tokens: [index * 2 ** 27] }])
    await node.kv.mergeIn(key, ringDesc, ringDesc.fromJson({ ingesters: Object.fromEntries(entries) }))
  }
  const { page, picture, close } = await look(browser, node)
  onTestFinished(close)
  const coloursIn = async (key: string): Promise<string[][]> => {
    await page.locator('#ring-choice').selectOption(key)
    return page
      .locator('#ring-instances i')
      .evaluateAll((all) =>
        all.map((each) => [each.parentElement!.textContent, getComputedStyle(each).backgroundColor]),
      )
  }
  const all = await coloursIn('all')
  await picture('colours')
  expect(new Set(all.map(([, colour]) => colour)).size).toBe(30)
  for (const key of ['few', 'fewer']) expect(all).toEqual(expect.arrayContaining(await coloursIn(key)))
})
