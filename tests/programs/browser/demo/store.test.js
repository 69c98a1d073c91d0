// Goal: the page shows which keys a change of the members has moved, and counts a write as lost exactly when it is.
// Method: one demo runs in a terminal, and the tests change its members in order. The gate alternates between a
// desktop's and a phone's width, and the nightly stage adds the faults that take long.

import { accessibilityProblems } from '@hearsay/admin/browser/accessible.ts'
import { openBrowser } from '@hearsay/test-kit/processes/chromium.mjs'
import { isFull, nightlyOnly } from '@hearsay/vitest-config/runs'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { DESKTOP, PHONE, startDemo } from './driver.js'
import { visit } from './visitor.js'

const views = { desktop: DESKTOP, phone: PHONE }
let browser
let demo

async function open(width) {
  const visitor = await visit(browser, demo, views[width])
  const { page, textOf } = visitor
  onTestFinished(visitor.leave)
  const count = async (id) => Number((await page.locator(`#${id}`).textContent()).replace(/\D/g, ''))
  /** Resolves with each key's row, such as `{ key: 'fig', holders: ['ada', 'bob', 'dan'], fate: 'cleo → dan' }`. */
  const keys = () =>
    page.locator('#store-keys li').evaluateAll((rows) =>
      rows.map((row) => ({
        key: row.dataset.key,
        holders: Array.from(row.querySelectorAll('.holders i'), ({ title }) => title),
        fate: row.querySelector('.fate').textContent,
      })),
    )
  return {
    ...visitor,
    count,
    keys,
    shares: () => expect.poll(() => page.locator('#shares li').allTextContents()),
    /** Waits until every key has three copies, and resolves with the rows. */
    async replicated() {
      await expect.poll(async () => (await keys()).map(({ holders }) => holders.length)).toEqual(Array(20).fill(3))
      return keys()
    },
    /** Waits until each key has been read again, which takes 2.5 s. */
    async rechecked() {
      const before = await count('acknowledged')
      await expect.poll(() => count('readBack')).toBeGreaterThan(before + 20)
      await textOf('#lost-label').toBe('lost')
    },
    /** Kills members at once, so that no handover fits in between. */
    async killAll(members) {
      const url = new URL('/actions', demo.link).href
      await Promise.all(members.map((member) => page.request.post(url, { data: { do: 'kill', member } })))
    },
  }
}

const keysOf = (rows, name) => rows.filter(({ holders }) => holders.includes(name)).map(({ key }) => key)
const keysWith = (rows, fate) => rows.filter((row) => fate.test(row.fate)).map(({ key }) => key)
const sharesOf = (...names) => names.map((name) => expect.stringMatching(`^${name} [\\d.]+\\s%$`))

beforeAll(async () => {
  ;[browser, demo] = await Promise.all([openBrowser(), startDemo('--nodes 4')])
  // Any key stops the autoplay.
  demo.press(' ')
})

afterAll(() => Promise.all([browser?.close(), demo?.stop()]))

for (const [first, second] of [['desktop', 'phone'], ...nightlyOnly(['phone', 'desktop'])]) {
  it(`shows the keys that move when a member is killed, and that none is lost, on a ${first}`, async () => {
    const { page, press, textOf, shares, replicated, rechecked, count } = await open(first)
    await shares().toEqual(sharesOf('ada', 'bob', 'cleo', 'dan'))
    const owned = keysOf(await replicated(), 'bob')
    expect(await page.locator('#ring-drawing .shares').count()).toBe(4)
    const shown = await page.locator('#store-change').evaluateHandle((line) => {
      const texts = []
      const changes = { childList: true, characterData: true, subtree: true }
      new MutationObserver(() => texts.push(line.textContent)).observe(line, changes)
      return texts
    })
    await press('Kill bob')
    await textOf('#store-change').toBe(`bob was killed: ${owned.length} of 20 keys moved.`)
    expect((await shown.jsonValue()).join()).not.toContain('leaving')
    expect(keysWith(await replicated(), /^bob → (ada|cleo|dan)$/)).toEqual(owned)
    expect(await page.locator('#ring-keys .moved').count()).toBe(owned.length)
    await shares().toEqual(sharesOf('ada', 'cleo', 'dan'))
    await rechecked()
    expect(await count('lost')).toBe(0)
    if (first === 'desktop')
      for (const selector of ['#members', '#store-card']) {
        const { y, height } = await page.locator(selector).boundingBox()
        expect(y + height, `${selector} is on the first screen`).toBeLessThanOrEqual(DESKTOP.viewport.height)
      }
  })

  it(`shows the keys that a new member takes, and hands back when it stops, on a ${second}`, async () => {
    const { press, textOf, replicated, rechecked, count } = await open(second)
    const name = first === 'desktop' ? 'eve' : 'finn'
    await press('Add a member')
    await textOf('#store-change').toMatch(new RegExp(`^${name} was added: \\d+ of 20 keys moved\\.$`))
    const rows = await replicated()
    const owned = keysOf(rows, name)
    expect(keysWith(rows, new RegExp(`^\\w+ → ${name}$`))).toEqual(owned)
    await press(`Stop ${name}`)
    await textOf('#store-change').toBe(`${name} was stopped: ${owned.length} of 20 keys moved.`)
    expect(keysWith(await replicated(), new RegExp(`^${name} → \\w+$`))).toEqual(owned)
    await textOf(`#members [data-member=${name}] .seen`).toBe('3 see it left')
    await rechecked()
    expect(await count('lost')).toBe(0)
    if (!isFull) return
    await press('Restart bob')
    await textOf('#store-change').toMatch(/^bob was restarted: \d+ of/)
  })
}

it('has targets of at least 44 px on a phone', async () => {
  const { page, replicated } = await open('phone')
  await replicated()
  const small = await page
    .locator(':is(button, a[href], input, select):visible')
    .evaluateAll((all) =>
      all.filter((each) => Math.min(each.offsetWidth, each.offsetHeight) < 44).map((each) => each.outerHTML),
    )
  expect(small).toEqual([])
})

if (isFull) {
  it('counts no write as lost while a partition makes reads fail', async () => {
    const { press, textOf, rechecked, count } = await open('desktop')
    await press('Split the network')
    await textOf('#store-trouble').toMatch(/No quorum for \d+ keys?: .*Heal the network/)
    expect(await count('failed')).toBeGreaterThan(0)
    expect(await count('lost')).toBe(0)
    await press('Heal the network')
    await textOf('h1').toBe('4 of 6 members are running')
    await rechecked()
    expect(await count('lost')).toBe(0)
  })

  it('offers to give up the data that a move waits for, and then loses just the keys without a copy', async () => {
    const { page, press, textOf, keys, replicated, count, killAll } = await open('phone')
    const kept = keysOf(await replicated(), 'ada')
    await killAll(['bob', 'cleo', 'dan'])
    await textOf('#store-trouble').toMatch(/No quorum for 20 keys.*waits for \w+, \w+ and \w+,/)
    await textOf('#events').toMatch(/is not forgotten: .*acceptLoss/)
    await expect.poll(demo.screen).toContain('Press g to give up')
    // A restart does not help, because the new process has nowhere to copy from.
    await press('Restart bob')
    await textOf('#store-trouble').toMatch(/waits for \w+, \w+ and bob,/)
    const gone = (await keys()).map(({ key }) => key).filter((key) => !kept.includes(key))
    expect(keysWith(await keys(), /lost$/)).toEqual(gone)
    expect(await accessibilityProblems(page)).toEqual([])
    await page.setViewportSize(PHONE.viewport)
    await press('Give up the data')
    const acknowledged = await count('acknowledged')
    await expect.poll(() => count('acknowledged')).toBeGreaterThan(acknowledged + 40)
    await textOf('#lost-label').toBe('lost')
    expect(keysWith(await keys(), /lost$/)).toEqual(gone)
  })
}

it('counts every write as lost when all replicas are killed, and still shows the moves of their keys', async () => {
  const { press, textOf, count, keys, killAll } = await open('desktop')
  await killAll(['ada', 'bob', 'cleo', 'dan'])
  await textOf('#store-trouble').toContain('No member is running')
  await expect.poll(() => count('readBack')).toBe(0)
  const acknowledged = await count('acknowledged')
  expect(await count('lost')).toBe(acknowledged)
  expect(keysWith(await keys(), /lost$/)).toHaveLength(20)
  await textOf('#events').toMatch(/\d\d:\d\d:\d\dthe store has lost acknowledged writes/)
  for (const name of ['ada', 'bob']) await press(`Restart ${name}`)
  await expect.poll(() => count('readBack')).toBeGreaterThan(40)
  await textOf('#lost-label').toBe('lost')
  expect(await count('lost')).toBe(acknowledged)
  // One instance serves calls while the other still joins, and changes that overlap are shown as one.
  await textOf('#store-change').toMatch(/: no key moved, and 20 keys have fewer copies\.$/)
  await press('Restart cleo')
  await textOf('#store-change').toBe('cleo was restarted: 20 of 20 keys moved.')
  expect(keysWith(await keys(), /^→ cleo, \d+ lost$/)).toHaveLength(20)
})
