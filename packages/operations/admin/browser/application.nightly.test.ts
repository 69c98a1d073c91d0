// Tests the application's cards in Chromium, with real members and known traffic. Some advance the overview's clock,
// so that rates are exact. The screenshot `application-light` is the manual's `live-page-light.png`.
import { setTimeout as sleep } from 'node:timers/promises'
import { type HearsayNode, lastWriterMap } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { ManualSystem } from '../test/manual-system.ts'
import { accessibilityProblems } from './accessible.ts'
import { cluster } from './cluster.ts'
import { look, openBrowser, views } from './looking.ts'

let browser: Browser
beforeAll(async () => {
  browser = await openBrowser()
})
afterAll(() => browser?.close())

const eventually = <T>(read: () => T) => expect.poll(read, { timeout: 20_000 })
const times = <T>(length: number, run: (at: number) => T) => Promise.all(Array.from({ length }, (_, at) => run(at)))

const hostRooms = (node: HearsayNode, name = 'rooms') =>
  shardedState(node, name, {
    load: () => ({ posts: 0 }),
    logger: false,
    methods: { post: (room) => ++room.posts },
  })

async function start(size: number) {
  const all = await cluster(size)
  onTestFinished(all.close)
  return all
}

async function open(node: HearsayNode, system?: ManualSystem) {
  const looking = await look(browser, node, system)
  onTestFinished(looking.close)
  const { page } = looking
  await page.locator('#connection.open').waitFor()
  const rows = (card: string) =>
    page
      .locator(`#${card} tbody tr`)
      .evaluateAll((all) => all.map((row) => Array.from(row.children, (cell) => cell.textContent!.trim())))
  return { ...looking, rows, cards: () => page.locator('.application:visible h2').allTextContents() }
}

it('the live page hides unused cards despite the traffic of sharding and of the page itself', async () => {
  const { nodes } = await start(3)
  const rooms = await times(2, (at) => hostRooms(nodes[at]!))
  await times(20, (at) => rooms[0]!.for(`room-${at}`).post())
  const host = await open(nodes[0]!)
  await host.page.getByText('20 keys on 2 hosts').waitFor()
  expect(await host.cards()).toEqual(['Sharded states', 'Requests'])
  expect(nodes[2]!.metrics().messaging.handledByName.get('_OTHER')?.errors).toBeGreaterThan(0)
  expect(await (await open(nodes[2]!)).cards()).toEqual([])
})

it('the live page shows the rates, errors and p99 of the last 30 s, and the gaps of each topic', async () => {
  const [here, there] = (await start(2)).nodes as [HearsayNode, HearsayNode]
  const rooms = await hostRooms(here)
  await rooms.for('lobby').post()
  there.handle('search', (fails) => (fails ? Promise.reject(new Error('no index')) : sleep(110)))
  await times(7, () => here.request(there.name, 'search', true).catch(() => {}))
  let delivered = 0
  await times(2, () => here.topic('news').subscribe(() => void delivered++))
  const clock = new ManualSystem()
  const { page, rows } = await open(here, clock)
  const names = ['search sent', 'sharding/rooms/call handled', 'sharding/rooms/call sent']
  expect(await rows('requests')).toEqual(names.map((name) => [name, '–', '0', '–']))

  await times(40, (at) => here.request(there.name, 'search', at < 3).catch(() => {}))
  await times(50, (at) => rooms.for(`room-${at % 4}`).post())
  await times(30, (at) => (at < 6 ? here : there).topic('news').publish(at))
  for (const node of [here, there]) for (const key of ['guest-1', node.name]) node.presence('lobby').track(key, {})
  await eventually(() => [delivered, here.presence('lobby').size]).toEqual([60, 3])
  clock.pass(2000)
  // A busy machine may move the handler's 110 ms into a later bucket.
  const p99 = expect.stringMatching(/^≤ (250 ms|500 ms|1 s|2.5 s)$/)
  await eventually(() => rows('requests')).toContainEqual(['search sent', '20', '3', p99])
  expect(await rows('sharding')).toEqual([['api-1 this node', '5', '25', '0', '0', '0 / 0']])
  expect(await rows('topics')).toEqual([['news', '2', '15', '0']])
  expect(await page.locator('#topics-summary').textContent()).toContain('Published per second: 3.0.')
  expect(await rows('presence')).toEqual([['lobby', '3']])
  expect(await page.locator('#presence-summary').textContent()).toBe('Entries tracked by this node: 2.')

  clock.pass(30_000)
  await eventually(() => rows('requests')).toEqual(names.map((name) => [name, '0', '0', '–']))
  expect(await rows('topics')).toEqual([['news', '2', '0', '0']])
  expect(await rows('sharding')).toEqual([['api-1 this node', '5', '0', '0', '0', '0 / 0']])

  // A stuck listener loses the messages that exceed its queue of 64 MiB.
  await here.topic('stuck').subscribe(() => new Promise(() => {}), { onGap() {} })
  void times(70, () => here.topic('stuck').publish(new Uint8Array(2 ** 20))).catch(() => {})
  await eventually(() => here.metrics().messaging.topicGaps).toBe(1)
  clock.pass(1000)
  await eventually(async () => (await rows('topics')).map((row) => row[3])).toEqual(['0', '1'])
})

it('the live page shows the keys and handovers of every host while members join and fail', async () => {
  const { nodes } = await start(6)
  const [here, doomed] = [nodes[0]!, nodes[5]!]
  const first = await hostRooms(here)
  await times(240, (at) => first.for(`room-${at}`).post())
  const { page, rows, picture, faults } = await open(here)
  const second = await hostRooms(nodes[1]!)
  await eventually(() => second.metrics().keys).toBeGreaterThan(0)
  await expect
    .poll(
      async () => {
        const [kept, moved] = [first.metrics(), second.metrics()]
        expect(await rows('sharding')).toEqual([
          ['api-1 this node', `${kept.keys}`, '0', '0', '0', `0 / ${moved.shards}`],
          ['api-2', `${moved.keys}`, '0', '0', '0', `${moved.shards} / 0`],
        ])
        return kept.keys + moved.keys
      },
      { timeout: 20_000 },
    )
    .toBe(240)
  await hostRooms(nodes[2]!)

  const names = ['room/help', 'room/lobby', 'room/releases']
  for (const name of names) await here.topic(name).subscribe(() => {})
  await times(47, (at) => nodes[at % 5]!.presence(names[(at % 4) % 3]!).track(`guest-${at}`, {}))
  for (const node of nodes) node.handle('search', () => sleep(3))
  let turn = 0
  const traffic = setInterval(() => {
    turn++
    void Promise.allSettled([
      first.for(`room-${turn % 240}`).post(),
      nodes[turn % 5]!.topic(names[(turn % 4) % 3]!).publish(turn),
      here.request(nodes[turn % 5]!.name, 'search', turn),
    ])
  }, 20)
  onTestFinished(() => clearInterval(traffic))
  await page.getByText('240 keys on 3 hosts').waitFor()
  await nodes[3]!.kv.update('settings/search', lastWriterMap, (map) => map.set('limit', 80))
  await doomed.close()
  await page.getByRole('heading', { level: 1, name: 'api-6 is dead' }).waitFor()
  for (const view of ['light', 'dark', 'phone'] as const) await picture('application', view)
  clearInterval(traffic)
  await eventually(async () => (await rows('topics')).map(([name]) => name)).toEqual(names)
  expect(faults).toEqual([])
})

it('the live page bounds its lists, and shows markup and long names as text without overflowing', async () => {
  const node = (await start(1)).nodes[0]!
  const hostile = [`<img src=x onerror="alert(1)">'&amp;`, 'W'.repeat(200), '__proto__', '\u202eevil</table>']
  await hostRooms(node, 'W'.repeat(100))
  const clock = new ManualSystem()
  const { page, rows, picture, faults } = await open(node, clock)
  const plain = await times(60, (at) => `name-${at}`)
  for (const name of [...plain, ...hostile]) node.handle(name, () => {})
  // The hostile names come last, and are listed only because they are used the most.
  for (const [at, name] of [...plain, ...hostile, ...hostile].entries()) {
    await node.topic(name).subscribe(() => {})
    node.presence(name).track(`guest-${at}`, {})
    await node.request(node.name, name, at)
  }
  clock.pass(1000)
  for (const [card, total] of Object.entries({ topics: 64, presence: 64, requests: 128 })) {
    await eventually(() => rows(card)).toHaveLength(20)
    expect(await page.locator(`#${card}-summary`).textContent()).toContain(`Showing 20 of ${total}.`)
    expect(await page.locator(`#${card} bdi`).allTextContents()).toEqual(expect.arrayContaining(hostile))
  }
  expect(await page.locator('.application img').count()).toBe(0)
  await picture('hostile', 'phone')
  expect(await accessibilityProblems(page, [...Object.values(views), { ...views.phone, colorScheme: 'dark' }])).toEqual(
    [],
  )
  expect(faults).toEqual([])
})
