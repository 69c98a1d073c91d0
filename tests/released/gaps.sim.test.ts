// Goal: notices of departures and the wait for presence work beside released members. Method: their real code, on a
// network in memory.

import { expect, it, onTestFinished } from 'vitest'
import { createNode, type HearsayNode, memoryNetwork } from '../../apps/node/src/index.ts'
import { nightlyOnly } from '../../vitest.runs.ts'
import { importReleased, type Release } from '../kit/releases.ts'
import { MixedCluster } from './mixed-cluster.ts'

const patience = { timeout: 60_000 }

async function mixedCluster(release: Release) {
  const { createNode: createOld } = await importReleased<{ createNode: typeof createNode }>(release, 'node')
  const network = memoryNetwork()
  const nodes: HearsayNode[] = []
  const start = async (name: string, create = createNode) => {
    const codes: unknown[] = []
    const warn = (_: string, fields?: Record<string, unknown>) => void codes.push(fields?.code)
    const transport = network.transport(`10.0.0.${nodes.length + 1}:7946`)
    const join = nodes.slice(0, 1).map(({ address }) => address)
    const logger = { debug() {}, info() {}, warn, error: warn }
    const node = await create({ name, join, transport, logger, flushTimeoutMs: 200 })
    onTestFinished(() => node.close())
    nodes.push(node)
    const gaps: string[] = []
    node.on('gap', ({ member }) => gaps.push(member))
    return { node, gaps, codes }
  }
  return { network, start, old: await start('old', createOld) }
}

it('a member of addca39 ignores the handover of a leaving sender, which a current witness passes on', async () => {
  const { network, start, old } = await mixedCluster('addca39')
  const [witness, sender, cutOff] = [await start('witness'), await start('sender'), await start('cut-off')]
  for (const { node } of [witness, sender, cutOff]) await node.announce()
  for (const { node } of [old, witness, sender]) network.cut(node.address, cutOff.node.address, 'both')
  void sender.node.broadcast('lost', { to: 'all' })
  await sender.node.leave()
  network.heal()
  await expect.poll(() => cutOff.gaps, patience).toContain('sender')
  expect(old.codes).not.toContain('HEARSAY_HANDLER_FAILED')
}, 200_000)

it.each([
  ['today', 'ac46a89'],
  ['ac46a89', 'today'],
  ...nightlyOnly(['today', '9c2d927'], ['9c2d927', 'today']),
  ...nightlyOnly(['today', '8a3fc914'], ['8a3fc914', 'today']),
  ...nightlyOnly(['today', '459834f2'], ['459834f2', 'today']),
  ['today', 'c45f64cc'],
  ['c45f64cc', 'today'],
] as const)('the handover of a leaving sender of %s is passed on by a witness of %s', async (ofSender, ofWitness) => {
  const cluster = new MixedCluster()
  const witness = await cluster.start('witness', ofWitness)
  const [sender, cutOff] = [await cluster.start('sender', ofSender), await cluster.start('cut-off', ofSender)]
  const gaps: string[] = []
  cutOff.on('gap', ({ member }) => gaps.push(member))
  await cluster.wait(1000)
  for (const { address } of [witness, sender]) cluster.network.cut(address, cutOff.address, 'both')
  void sender.broadcast('lost', { to: 'all' })
  await cluster.finish(sender.leave({ timeoutMs: 1000 }))
  cluster.network.heal()
  await cluster.wait(10_000)
  expect(gaps).toEqual(['sender'])
})

it.each(['addca39', 'ac46a89', ...nightlyOnly('9c2d927', '8a3fc914', '459834f2'), 'c45f64cc'] as const)(
  'announce() waits for the presence entries of a member of %s, and not for one that has none',
  async (release) => {
    const cluster = new MixedCluster()
    const old = await cluster.start('old', release)
    const first = await cluster.start('first', 'today')
    // A wait for entries that do not exist would take 5 s.
    await cluster.finish(first.announce(), 1000)
    for (let user = 0; user < 5000; user++) old.presence('room').track(`user-${user}`)
    const second = await cluster.start('second', 'today')
    expect(await cluster.finish(second.announce().then(() => second.presence('room').size))).toBe(5000)
  },
  200_000,
)

it.each(['addca39', 'ac46a89', ...nightlyOnly('9c2d927', '8a3fc914', '459834f2'), 'c45f64cc'] as const)(
  'a member that restarts at a new address publishes at once to subscribers of %s',
  async (release) => {
    const cluster = new MixedCluster()
    const received: string[] = []
    for (const name of ['a', 'b', 'c']) {
      const node = await cluster.start(name, release)
      await cluster.finish(node.topic<number>('news').subscribe((index) => void received.push(`${name}${index}`)))
    }
    await cluster.start('mover', 'today')
    cluster.crash('mover')
    await cluster.wait(100)
    const mover = await cluster.start('mover', 'today')
    for (let index = 0; index < 3; index++) await cluster.finish(mover.topic<number>('news').publish(index))
    await cluster.wait(5000)
    expect(received.sort()).toEqual(['a0', 'a1', 'a2', 'b0', 'b1', 'b2', 'c0', 'c1', 'c2'])
  },
)

it.each([
  ['ac46a89', 'today'],
  ...nightlyOnly(['9c2d927', 'today'], ['today', '9c2d927']),
  ...nightlyOnly(['8a3fc914', 'today'], ['today', '8a3fc914']),
  ...nightlyOnly(['459834f2', 'today'], ['today', '459834f2']),
  ['c45f64cc', 'today'],
  ['today', 'c45f64cc'],
] as const)('a rolling deploy from %s to %s under traffic causes no gap', async (from, to) => {
  const cluster = new MixedCluster()
  const running: HearsayNode[] = []
  const gaps: string[] = []
  let receivedCount = 0
  const start = async (name: string, version: typeof from): Promise<void> => {
    const node = await cluster.start(name, version, running.at(-1))
    const onGap = ({ member }: { member: string }) => gaps.push(`${name} from ${member}`)
    node.on('gap', onGap)
    await cluster.finish(node.topic('news').subscribe(() => receivedCount++, { onGap }))
    await cluster.finish(node.announce())
    running.push(node)
  }
  const send = (): void => {
    for (const node of running) void Promise.all([node.topic('news').publish(1), node.broadcast(1, { to: 'all' })])
    if (cluster.world.now < 20_000) cluster.world.schedule(70, send)
  }
  for (const index of [0, 1, 2]) await start(`old-${index}`, from)
  send()
  for (const index of [0, 1, 2]) {
    await start(`new-${index}`, to)
    await cluster.wait(1000 * index)
    await cluster.finish(running.shift()!.leave())
    cluster.crash(`old-${index}`)
  }
  await cluster.wait(150_000)
  expect([gaps, receivedCount > 2000]).toEqual([[], true])
})
