// Goal: the form's settings have the effect of the same flags, and the chart explains what it shows. Method: a visitor
// edits the form of a real demo, at a desktop's and a phone's width.

import { openBrowser } from '@hearsay/test-kit/processes/chromium.mjs'
import { isFull } from '@hearsay/vitest-config/runs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { DESKTOP, PHONE, startDemo } from './driver.js'
import { visit } from './visitor.js'

let browser
let demo

beforeAll(async () => {
  ;[browser, demo] = await Promise.all([openBrowser(), startDemo('--nodes 2')])
})

afterAll(() => Promise.all([browser?.close(), demo?.stop()]))

describe.each([
  ['a desktop', DESKTOP],
  ['a phone', PHONE],
])('on %s', (_name, view) => {
  let visitor

  beforeAll(async () => {
    visitor = await visit(browser, demo, view)
    // The first state fills the form.
    await visitor.page.locator('#members li').first().waitFor()
    return visitor.leave
  })

  it('an edit of the gossip fields makes the change spread by gossip', async () => {
    const { page, press, textOf, routes } = visitor
    await page.getByLabel('Replication').selectOption('direct')
    await page.getByLabel('Gossip interval').fill('100')
    await page.getByLabel('Push/pull interval').fill('0')
    expect(await page.getByLabel('Replication').inputValue()).toBe('gossip')
    await press('Change the ring')
    await textOf('#spread-change').toMatch(/ada made.*gossip to 3 members every 100 ms, push\/pull off/s)
    await routes().toEqual(['local', 'gossip'])
  })

  // The sides take several seconds to declare each other dead.
  if (isFull)
    it('the chart explains an exchange of stores after a heal, while push/pull is off', async () => {
      const { page, press, textOf, routes } = visitor
      await press('Split the network')
      await textOf('#members [data-member=bob] .seen').toContain('dead')
      await textOf('#members [data-member=ada] .seen').toContain('dead')
      await press('Change the ring')
      await textOf('#spread-reason').toContain('cannot cross the split')
      await press('Heal the network')
      await routes().toEqual(['local', 'push-pull'])
      await textOf('#arrivals [data-member=bob] .outcome').toMatch(/s, on connecting$/)
      await textOf('#spread-reason').toContain('Periodic push/pull is off, but')
      expect(await page.locator('#arrivals').textContent()).not.toContain('push/pull')
    })

  it('the chart says why nothing arrives while gossip and push/pull are off', async () => {
    const { page, press, textOf } = visitor
    await page.getByLabel('Gossip interval').fill('0')
    await press('Change the ring')
    await textOf('#spread-reason').toContain('Gossip and push/pull are both off')
    expect(await page.locator('#spread-reason').isVisible()).toBe(true)
    await textOf('#arrivals [data-member=bob] .outcome').toBe('not sent')
  })
})
