// Takes docs/pictures/demo-*.png: node tests/programs/browser/demo/pictures.js
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { openBrowser } from '@hearsay/test-kit/processes/chromium.mjs'
import { DESKTOP, startDemo } from './driver.js'

const browser = await openBrowser()
const demo = await startDemo('--nodes 6')
try {
  const page = await browser.newPage({ viewport: { ...DESKTOP.viewport, height: 780 }, deviceScaleFactor: 1.5 })
  const press = (name) => page.getByRole('button', { name }).click()
  page.setDefaultTimeout(120_000)
  await page.goto(demo.link)
  await press('Stop autoplay')
  await page.locator('#readBack', { hasText: /\d{3}/ }).waitFor()
  await press('Kill eve')
  await page.locator('#store-change', { hasText: /eve was killed: \d+ of/ }).waitFor()
  // The members that took over repair the writes that eve missed, after a report that is sent within 2 s.
  await page.waitForTimeout(3000)
  await page.locator('#store-keys:not(:has(.behind))').waitFor()
  await press('Start autoplay')
  await page.getByText('it restarts eve').waitFor()
  await page.mouse.move(0, 0)
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({ colorScheme })
    await page.screenshot({ path: join(root, `docs/pictures/demo-${colorScheme}.png`) })
  }
} finally {
  await Promise.all([browser.close(), demo.stop()])
}
