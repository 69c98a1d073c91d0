// Opens the demo's page as a visitor with a mouse or a finger.
import { expect } from 'vitest'

export async function visit(browser, demo, view) {
  const page = await browser.newPage(view)
  const faults = []
  page.setDefaultTimeout(90_000)
  page.on('pageerror', (error) => faults.push(error.message))
  await page.goto(demo.link)
  return {
    page,
    press: (name) => page.getByRole('button', { name, exact: true })[view.hasTouch ? 'tap' : 'click'](),
    textOf: (selector) => expect.poll(() => page.locator(selector).textContent()),
    routes: () =>
      expect.poll(() => page.locator('#arrivals li').evaluateAll((rows) => rows.map(({ dataset }) => dataset.route))),
    /** Checks that the page has thrown no error, and does not scroll sideways. */
    async leave() {
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(view.viewport.width)
      expect(faults).toEqual([])
      await page.close()
    },
  }
}
