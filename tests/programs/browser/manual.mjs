// Goal: in a window of 1,280 px, no page of the manual cuts off a table or breaks a word across lines. Method: Chromium
// measures every built page, and a page with known faults shows that the measurement finds them.
//
//   node tests/programs/browser/manual.mjs           builds the pages first
//   node tests/programs/browser/manual.mjs FOLDER    checks an existing build

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join, sep } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { openBrowser } from '@hearsay/test-kit/processes/chromium.mjs'

/** Requests to this origin are answered from the folder, without a server. */
const ORIGIN = 'http://manual.localhost'

const [existing] = process.argv.slice(2)
if (!existing)
  execFileSync(process.execPath, [join(root, 'tooling/generate/site.mjs'), '--layout'], { stdio: 'inherit' })
const folder = existing ?? join(root, 'docs', 'website', '.vitepress', 'dist')
// TypeDoc lays out the API reference.
const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
  (file) => file.endsWith('.html') && file !== '404.html' && !file.startsWith(`api${sep}`),
)
assert(files.includes('getting-started.html'), `${folder} does not contain the manual`)

const browser = await openBrowser()
try {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, javaScriptEnabled: false })
  await page.setContent(`<div id="VPContent" style="width: 50px">
    <table style="display: block; overflow: auto"><tr><th>unbreakable</table>
    <p style="overflow-wrap: anywhere">createNode</p><p><code>bind-port</code></p></div>`)
  assert.deepEqual(await page.evaluate(findFaults), [
    'the table "unbreakable" is cut off',
    '"createNode" breaks across lines',
    '"bind-port" breaks across lines',
  ])

  await page.route('**', (route) => {
    const { origin, pathname } = new URL(route.request().url())
    // Pictures do not affect the width of text, and a layout build lacks some.
    const isNeeded = origin === ORIGIN && route.request().resourceType() !== 'image'
    return isNeeded ? route.fulfill({ path: join(folder, decodeURIComponent(pathname)) }) : route.abort()
  })
  await page.goto(`${ORIGIN}/getting-started.html`)
  await page.evaluate(() =>
    Promise.all([...document.fonts].filter(({ family }) => family === 'Inter').map((font) => font.load())),
  )
  let failed = 0
  for (const file of files) {
    await page.evaluate(showPage, `/${file}`)
    const faults = await page.evaluate(findFaults)
    for (const fault of faults) console.log(`FAIL ${file}: ${fault}`)
    if (faults.length > 0) failed++
  }
  console.log(`${files.length - failed} passed, ${failed} failed`)
  process.exitCode = failed === 0 ? 0 : 1
} finally {
  await browser.close()
}

/**
 * Runs in the browser. All pages share their styles and fonts, so replacing the body is enough, and faster than
 * navigating.
 * @param {string} path
 */
async function showPage(path) {
  const response = await fetch(path)
  document.body = new DOMParser().parseFromString(await response.text(), 'text/html').body
}

/**
 * Runs in the browser, and describes the layout faults of the current page.
 * @returns {string[]}
 */
function findFaults() {
  const content = document.querySelector('#VPContent')
  if (!content) return ['the page has no content']
  const faults = Array.from(content.querySelectorAll('table'))
    .filter((table) => table.scrollWidth > table.clientWidth + 1)
    .map((table) => `the table "${Array.from(table.querySelectorAll('th'), (th) => th.textContent)}" is cut off`)
  if (document.documentElement.scrollWidth > innerWidth) faults.push('the page is wider than the window')

  const range = document.createRange()
  const wraps = () => new Set(Array.from(range.getClientRects(), ({ top }) => top)).size > 1
  const walker = document.createTreeWalker(content, NodeFilter.SHOW_TEXT)
  for (let text = walker.nextNode(); text; text = walker.nextNode()) {
    range.selectNodeContents(text)
    if (!wraps()) continue
    // Prose may wrap at a hyphen, but a flag may not.
    const words = text.parentElement?.closest('code') ? /[\w-]+/g : /\w+/g
    for (const { 0: word, index } of (text.textContent ?? '').matchAll(words)) {
      range.setStart(text, index)
      range.setEnd(text, index + word.length)
      if (wraps()) faults.push(`"${word}" breaks across lines`)
    }
  }
  return faults
}
