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
    /** Polls the keys whose fate matches. The members report their keys one by one. */
    withFate: (fate) => expect.poll(async () => keysWith(await keys(), fate)),
    shares: () => expect.poll(() => page.locator('#shares li').allTextContents()),
    /** Polls the members whose letters are marked as behind. */
    behind: () =>
      expect.poll(() =>
        page.locator('#store-keys .behind').evaluateAll((all) => [...new Set(all.map(({ title }) => title))]),
      ),
    /** Waits until both rings on ada's live page have the members of the demo's ring, in the same colours. */
    async agreed() {
      const legendOf = (on, selector) =>
        on
          .locator(selector)
          .evaluateAll((all) =>
            all.map((each) => `${each.nextSibling.data.trim()} ${getComputedStyle(each).backgroundColor}`),
          )
      const [live] = await Promise.all([page.waitForEvent('popup'), page.getByRole('link', { name: 'ada' }).click()])
      const legend = await legendOf(page, '#shares i')
      for (const key of ['demo/ring', 'map/demo']) {
        await live.locator('#ring-choice').selectOption(key)
        await expect.poll(() => legendOf(live, '#ring-instances i')).toEqual(legend)
      }
      await expect.poll(() => live.getByRole('status').textContent()).not.toContain('quorum')
      await live.close()
    },
    /** Waits until every key has three copies, and resolves with the rows. */
    async replicated() {
      await expect.poll(async () => (await keys()).map(({ holders }) => holders.length)).toEqual(Array(20).fill(3))
      return keys()
    },
    /** Waits until each key has been read again, which takes 2.5 s. */
    async rechecked() {
      const before = (await count('acknowledged')) - (await count('lost'))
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
    const { page, press, textOf, shares, withFate, replicated, rechecked, agreed, count } = await open(first)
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
    await replicated()
    await withFate(/^bob → (ada|cleo|dan)$/).toEqual(owned)
    await expect.poll(() => page.locator('#ring-keys .moved').count()).toBe(owned.length)
    await shares().toEqual(sharesOf('ada', 'cleo', 'dan'))
    await Promise.all([agreed(), rechecked()])
    expect(await count('lost')).toBe(0)
    if (first === 'desktop')
      for (const selector of ['#members', '#store-card']) {
        const { y, height } = await page.locator(selector).boundingBox()
        expect(y + height, `${selector} is on the first screen`).toBeLessThanOrEqual(DESKTOP.viewport.height)
      }
  })

  it(`shows the keys that a new member takes, and hands back when it stops, on a ${second}`, async () => {
    const { page, press, textOf, withFate, replicated, rechecked, count } = await open(second)
    const name = first === 'desktop' ? 'eve' : 'finn'
    await press('Add a member')
    await textOf('#store-change').toMatch(new RegExp(`^${name} was added: \\d+ of 20 keys moved\\.$`))
    const rows = await replicated()
    const owned = keysOf(rows, name)
    expect(keysWith(rows, new RegExp(`^\\w+ → ${name}$`))).toEqual(owned)
    await press(`Stop ${name}`)
    await textOf('#store-change').toBe(`${name} was stopped: ${owned.length} of 20 keys moved.`)
    if (second === 'phone') {
      await page
        .getByRole('button', { name: 'Kill ada' })
        .evaluate((button) => button.scrollIntoView({ block: 'center' }))
      await textOf('#outcome').toBe(`${name} was stopped: ${owned.length} of 20 keys moved. 0 writes lost.`)
      const { y, height } = await page.locator('#outcome').boundingBox()
      expect(y + height, 'the result is in sight of the first button').toBeLessThanOrEqual(PHONE.viewport.height)
    }
    await replicated()
    await withFate(new RegExp(`^${name} → \\w+$`)).toEqual(owned)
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

it('marks the copies that miss writes during a partition, until they have caught up', async () => {
  const { page, press, textOf, replicated, behind } = await open('desktop')
  await replicated()
  await behind().toEqual([])
  await press('Split the network')
  await behind().toContain('dan')
  await textOf('#store-trouble').toMatch(/dan may lack writes\. Heal the network/)
  expect(await page.locator('#store-keys .behind[title=ada]').count()).toBe(0)
  // After a partition that nobody has detected, there is no merge to log.
  await textOf('#events').toContain('each side has declared the other dead')
  await press('Heal the network')
  await behind().toEqual([])
  await textOf('#events').toContain('the cluster has merged again')
})

it('counts in its summary just the keys that show fewer than three copies', async () => {
  const { page, textOf, replicated } = await open('desktop')
  await replicated()
  const state = await (await page.request.get(new URL('/state', demo.link).href)).json()
  // Changes that overlap can take a key from more members than they give it to.
  for (const key of state.store.keys) Object.assign(key, { from: ['bob', 'finn'], to: ['dan'] })
  state.store.keys[0].holders.pop()
  await page.route('**/state', (route) => route.fulfill({ json: state }))
  await textOf('#store-change').toMatch(/: 20 of 20 keys moved, and 1 key has fewer than 3 copies\.$/)
})

if (isFull) {
  it('counts no write as lost while a partition makes reads fail', async () => {
    const { press, textOf, rechecked, count } = await open('desktop')
    await press('Split the network')
    await textOf('#store-trouble').toMatch(/No quorum for \d+ keys?: .*Heal the network/)
    await expect.poll(() => count('failed')).toBeGreaterThan(0)
    expect(await count('lost')).toBe(0)
    await press('Heal the network')
    await textOf('h1').toBe('4 of 6 members are running')
    await rechecked()
    expect(await count('lost')).toBe(0)
  })

  it('offers to give up the data that a move waits for, and then loses just the keys without a copy', async () => {
    const { page, press, textOf, keys, withFate, replicated, agreed, shares, count, killAll } = await open('phone')
    const kept = keysOf(await replicated(), 'ada')
    await killAll(['bob', 'cleo', 'dan'])
    await textOf('#store-trouble').toMatch(/No quorum for 20 keys.*waits for \w+, \w+ and \w+,/)
    await textOf('#events').toMatch(/is not forgotten: .*acceptLoss/)
    await expect.poll(demo.screen).toContain('Press g to give up')
    // A restart does not help, because the new process has nowhere to copy from.
    await press('Restart bob')
    await textOf('#store-trouble').toMatch(/waits for \w+, \w+ and bob,/)
    const gone = (await keys()).map(({ key }) => key).filter((key) => !kept.includes(key))
    await withFate(/lost$/).toEqual(gone)
    expect(await accessibilityProblems(page)).toEqual([])
    await page.setViewportSize(PHONE.viewport)
    await press('Give up the data')
    const acknowledged = await count('acknowledged')
    await expect.poll(() => count('acknowledged')).toBeGreaterThan(acknowledged + 40)
    await textOf('#lost-label').toBe('lost')
    expect(keysWith(await keys(), /lost$/)).toEqual(gone)
    await shares().toEqual(sharesOf('ada', 'bob'))
    await agreed()
  })
}

it('counts every write as lost when all replicas are killed, and still shows the moves of their keys', async () => {
  const { press, textOf, count, withFate, killAll } = await open('desktop')
  await killAll(['ada', 'bob', 'cleo', 'dan'])
  await textOf('#store-trouble').toContain('No member is running')
  await expect.poll(() => count('readBack')).toBe(0)
  const acknowledged = await count('acknowledged')
  await expect.poll(() => count('lost')).toBe(acknowledged)
  await withFate(/lost$/).toHaveLength(20)
  await textOf('#events').toMatch(/\d\d:\d\d:\d\dthe store has lost acknowledged writes/)
  for (const name of ['ada', 'bob']) await press(`Restart ${name}`)
  await expect.poll(() => count('readBack')).toBeGreaterThan(40)
  await textOf('#lost-label').toBe('lost')
  expect(await count('lost')).toBe(acknowledged)
  // One instance serves calls while the other still joins, and changes that overlap are shown as one.
  await textOf('#store-change').toMatch(/: no key moved, and 20 keys have fewer than 3 copies\.$/)
  await press('Restart cleo')
  await textOf('#store-change').toBe('cleo was restarted: 20 of 20 keys moved.')
  await withFate(/^→ cleo, \d+ lost$/).toHaveLength(20)
})

it('refuses to stop the last member, which has nobody to hand its keys to', async () => {
  const { press, textOf, keys, count, rechecked } = await open('desktop')
  await textOf('#store-change').toContain('cleo was restarted')
  const lost = await count('lost')
  for (const name of ['cleo', 'bob', 'ada']) await press(`Stop ${name}`)
  await textOf('#problem').toContain('ada is the last member, so all keys would be lost')
  await textOf('#members [data-member=ada] .condition').toBe('running')
  if (!isFull) return
  await expect.poll(async () => (await keys()).map(({ holders }) => holders.join())).toEqual(Array(20).fill('ada'))
  await rechecked()
  expect(await count('lost')).toBe(lost)
})
