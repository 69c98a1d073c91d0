// Takes docs/pictures/rooms-*.png: node tests/programs/browser/rooms/pictures.js
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { openBrowser } from '@hearsay/test-kit/processes/chromium.mjs'
import { DESKTOP, enter, PHONE, say, startRooms } from './driver.js'

const browser = await openBrowser()
const rooms = await startRooms()
try {
  const pages = []
  for (const view of [DESKTOP, PHONE, DESKTOP])
    pages.push(
      await enter(await browser.newPage({ ...view, deviceScaleFactor: 2 }), rooms.url, `guest-${pages.length + 1}`),
    )
  const [desktop, phone, third] = pages
  const post = async (sender, text) => {
    await say(sender, text)
    for (const page of pages) await page.locator('#posts').getByText(text).waitFor()
  }
  const holder = /room on (\S+)/.exec(await desktop.getByRole('status').textContent())[1]
  await post(phone, 'Hello from a phone.')
  await post(desktop, `This room lives on ${holder}. Here comes kill -9.`)
  rooms.kill(holder)
  await post(third, 'I sent this just after the crash.')
  await post(phone, 'It arrived, and the history is still here.')
  await post(desktop, 'Every post once, and in order.')
  for (const page of pages)
    await page.locator('body', { hasText: '3 here' }).locator('#status', { hasNotText: holder }).waitFor()
  for (const [name, page, colorScheme] of [
    ['light', desktop, 'light'],
    ['dark', desktop, 'dark'],
    ['phone', phone, 'light'],
  ]) {
    await page.emulateMedia({ colorScheme })
    await page.getByLabel('Message').blur()
    await page.screenshot({ path: join(root, `docs/pictures/rooms-${name}.png`) })
  }
} finally {
  await Promise.all([browser.close(), rooms.stop()])
}
