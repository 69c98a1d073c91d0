// Goal: two browser windows on two servers share one chat, and a window fails over when its server is killed. Method:
// real Chromium loads the pages. A full run saves screenshots in the folder `pictures`.
import { join } from 'node:path'
import { openBrowser, views } from '@hearsay/admin/browser/looking.ts'
import { isFull } from '@hearsay/vitest-config/runs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startChat } from '../test/start-chat.js'

let browser
let chat
beforeAll(async () => {
  ;[browser, chat] = await Promise.all([openBrowser(), startChat()])
})
afterAll(async () => {
  await browser?.close()
  await chat?.end()
})

const faults = []
async function open({ url }, name, view) {
  const page = await (await browser.newContext(view)).newPage()
  page.on('pageerror', (error) => faults.push(error.message))
  await page.goto(url)
  await page.getByLabel('Your name').fill(name)
  await page.getByLabel('Your name').press('Tab')
  return page
}
const say = async (page, text) => {
  await page.getByLabel('Message').fill(text)
  await page.getByRole('button', { name: 'Send' }).click()
}
const picture = (page, name) =>
  isFull && page.screenshot({ path: join(import.meta.dirname, 'pictures', `${name}.png`) })

it('the chat connects two browser windows on two servers, including after one server is killed', async () => {
  const [one, two] = chat.servers
  const ada = await open(one, 'Ada', views.light)
  const bob = await open(two, 'Bob', views.dark)
  for (const page of [ada, bob]) {
    const list = page.getByRole('list', { name: 'Who is here' }).getByRole('listitem')
    await expect.poll(async () => (await list.allTextContents()).sort()).toEqual(['Ada one', 'Bob two'])
  }

  const markup = '<img src=x onerror="document.title = `gotcha`"> is only text'
  await say(ada, 'Hello Bob, do you hear me on the other server?')
  await say(bob, markup)
  for (const page of [ada, bob]) {
    await page.getByRole('log').getByText(markup).waitFor()
    expect(await page.locator('img').count()).toBe(0)
    expect(await page.title()).toBe('One chat, two servers')
  }
  await picture(ada, 'ada')
  await picture(bob, 'bob')

  process.kill(two.pid, 'SIGKILL')
  await bob.getByText('You are on server one.').waitFor()
  await say(bob, 'My server has died, and I am still here.')
  await ada.getByText('My server has died, and I am still here.').waitFor()
  await ada.getByText('Server two has gone.').waitFor()
  await picture(bob, 'bob-on-one')
  await ada.setViewportSize(views.phone.viewport)
  await picture(ada, 'ada-on-a-phone')
  expect(faults).toEqual([])
})
