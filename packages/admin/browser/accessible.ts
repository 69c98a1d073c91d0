/** Checks the layout and accessibility of a page. */
import axe from 'axe-core'
import type { Page, ViewportSize } from 'playwright-core'
import { expect } from 'vitest'
import { views } from './looking.ts'

interface View {
  readonly colorScheme: 'light' | 'dark'
  readonly viewport: ViewportSize
}

/** Runs axe's accessibility checks in light and dark mode. */
export async function expectAccessible(page: Page, shown: readonly View[] = Object.values(views)): Promise<void> {
  for (const { colorScheme, viewport } of shown) {
    await page.emulateMedia({ colorScheme })
    await page.setViewportSize(viewport)
    expect(await page.evaluate(() => document.documentElement.scrollWidth - innerWidth), 'scrolls sideways').toBe(0)
    const clipped = await page
      .locator('.application .scroll')
      .evaluateAll((all) => all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.ariaLabel))
    expect(clipped, `clipped at ${viewport.width} px`).toEqual([])
    // The page's content security policy blocks injected script tags, but not `evaluate`.
    await page.evaluate(axe.source)
    const { violations } = await page.evaluate(() =>
      (globalThis as unknown as { axe: typeof axe }).axe.run({
        runOnly: ['wcag2a', 'wcag2aa', 'wcag21aa', 'best-practice'],
      }),
    )
    expect(
      violations.map(({ id, nodes }) => [id, nodes.map(({ html, failureSummary }) => [html, failureSummary])]),
    ).toEqual([])
  }
}
