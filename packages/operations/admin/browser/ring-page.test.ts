// Loses a member with a long name, and forgets it in Chromium, on a desktop and on a phone.
import { createNode, type HearsayNode, memoryNetwork } from '@hearsay/node'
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

/** A browser breaks a line at a hyphen, but not at a dot. */
const nameOf = (number: number): string => `ingester-europe-west4-${number}.ingester.observability.svc.cluster.local`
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
  'a lost member is forgotten, and still named, in the view %s',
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
    await row.getByRole('button', { name: 'Forget' }).click()
    await row.waitFor({ state: 'detached' })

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
