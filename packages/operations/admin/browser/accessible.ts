/** Checks the layout and accessibility of a page. */

import { isFull } from '@hearsay/vitest-config/runs'
import axe from 'axe-core'
import type { Page, ViewportSize } from 'playwright-core'
import { views } from './looking.ts'

interface View {
  readonly colorScheme: 'light' | 'dark'
  readonly viewport: ViewportSize
}

/** Two views cover both colour schemes and both widths. */
const usualViews = isFull ? Object.values(views) : [views.dark, views.phone]

/** Returns the overflows and the violations that axe finds in each view. */
export async function accessibilityProblems(page: Page, shown: readonly View[] = usualViews): Promise<string[]> {
  const problems: string[] = []
  // The page's content security policy blocks injected script tags, but not `evaluate`.
  await page.evaluate(axe.source)
  for (const { colorScheme, viewport } of shown) {
    const report = (problem: string) => problems.push(`${colorScheme}, ${viewport.width} px: ${problem}`)
    await page.emulateMedia({ colorScheme })
    await page.setViewportSize(viewport)
    if (await page.evaluate(() => document.documentElement.scrollWidth !== innerWidth)) report('scrolls sideways')
    const clipped = await page
      .locator('.application .scroll, #timeline .scroll, .framed:has(.with-actions)')
      .evaluateAll((all) =>
        all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.ariaLabel ?? each.textContent),
      )
    for (const label of clipped) report(`${label} is clipped`)
    if (viewport.width <= views.phone.viewport.width)
      for (const target of await smallTargets(page)) report(`${target} is too small to tap`)
    const { violations } = await page.evaluate(() =>
      (globalThis as unknown as { axe: typeof axe }).axe.run({
        resultTypes: ['violations'],
        runOnly: ['wcag2a', 'wcag2aa', 'wcag21aa', 'best-practice'],
      }),
    )
    for (const { id, nodes } of violations)
      for (const { html, failureSummary } of nodes) report(`${id} in ${html}: ${failureSummary}`)
  }
  return problems
}

/** Returns the visible links and controls that are smaller than a fingertip. A label stands for its control. */
const smallTargets = (page: Page): Promise<string[]> =>
  page.locator(':is(a, button, select, input):visible').evaluateAll((all) =>
    all.flatMap((each) => {
      const { width, height } = (each.closest('label') ?? each).getBoundingClientRect()
      return Math.min(width, height) < 43.5 ? each.outerHTML : []
    }),
  )
