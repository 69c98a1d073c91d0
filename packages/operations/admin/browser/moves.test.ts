// Opens the page of a ring with handover in Chromium, on a member that only reads the ring.
import { memoryNetwork } from '@hearsay/node'
import { ringDesc } from '@hearsay/ring'
import { HandoverRing } from '@hearsay/test-kit/processes/handover-ring.ts'
import { expect, it, onTestFinished } from 'vitest'
import { accessibilityProblems } from './accessible.ts'
import { look, openBrowser } from './looking.ts'

async function stage() {
  const ring = new HandoverRing({ transport: memoryNetwork() })
  const browser = await openBrowser()
  const reader = await ring.start('reader')
  for (const name of ['a', '<i>b', 'c']) await ring.join(name)
  const looking = await look(browser, reader)
  onTestFinished(async () => {
    await looking.close()
    await Promise.all([ring.close(), browser.close()])
  })
  const { page } = looking
  const shown = async (): Promise<string[]> => {
    await page.goto(new URL('/rings/store', page.url()).href)
    return page.getByRole('list', { name: 'Moves of data' }).getByRole('listitem').allTextContents()
  }
  return { ring, reader, looking, page, soonShown: () => expect.poll(shown, { timeout: 30_000, interval: 250 }) }
}

it('the ring page shows the move, its progress and who waits', async () => {
  const { ring, looking, page, soonShown } = await stage()
  const resume = ring.pause()
  const joins = [ring.join('d')]
  const move = expect.stringMatching(/^d is joining: [1-9]\d* items/)
  await soonShown().toEqual([move])
  joins.push(ring.join('<b>e'))
  await soonShown().toEqual([move, 'Waiting for a turn: <b>e.'])
  expect(await accessibilityProblems(page)).toEqual([])
  await looking.picture('move')
  resume()
  await Promise.all(joins)
  await soonShown().toEqual(['No move is in progress.'])
  expect(looking.faults).toEqual([])
})

it('Forget offers to accept the loss of data only after the move was blocked', async () => {
  const { ring, reader, looking, page, soonShown } = await stage()
  const ids = () =>
    reader
      .ring('store')
      .instances()
      .map(({ id }) => id)
  await ring.crash('<i>b', 'c')
  await soonShown().toContain('Stopped or without their data: <i>b and c.')
  const consent = page.getByRole('checkbox', { name: /accept the loss/ })
  expect(await consent.count()).toBe(0)
  await page.getByRole('row', { name: /^<i>b/ }).getByRole('button', { name: 'Forget' }).click()
  expect(await page.getByRole('alert').textContent()).toContain('stopped or unreachable (<i>b, c)')
  expect(ids()).toEqual(['<i>b', 'a', 'c'])
  expect(await accessibilityProblems(page)).toEqual([])
  await looking.picture('move-blocked')
  await consent.check()
  await page.getByRole('button', { name: 'Forget <i>b' }).click()
  await page.getByRole('heading', { name: 'Ring store' }).waitFor()
  expect(ids()).toEqual(['a', 'c'])
})

it('an instance that has keys but no entry can be forgotten', async () => {
  const { ring, reader, page, soonShown } = await stage()
  await ring.join('d')
  await ring.crash('d')
  await reader.kv.cas('store', ringDesc, (desc) => desc?.with([['d', undefined]]))
  await soonShown().toContain('Stopped or without their data: d.')
  // A double click submits the form again while the move runs.
  const [repeated] = await Promise.all([
    page.request.post(page.url(), { form: { force: false, forget: 'd' } }),
    page
      .getByRole('row', { name: /^d NO ENTRY/ })
      .getByRole('button', { name: 'Forget' })
      .click(),
  ])
  expect(repeated.status()).toBe(200)
  expect(await page.getByRole('heading').textContent()).toBe('Ring store')
  await soonShown().toEqual(['No move is in progress.'])
  expect(await page.getByRole('button', { name: 'Forget' }).count()).toBe(3)
})
