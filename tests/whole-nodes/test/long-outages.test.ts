// Goal: an early gap or warning does not silence a later loss. Method: whole nodes on virtual time.
import { expect, it } from 'vitest'
import { Sidecar } from './sidecar.ts'
import { Cluster, upTo } from './topic-cluster.ts'

async function setUp() {
  const cluster = new Cluster()
  const sidecar = new Sidecar()
  const receiver = await cluster.start('receiver')
  const third = await cluster.start('third', receiver)
  const sender = await cluster.start('sender', receiver, { sidecar })
  const heard = await cluster.listen(receiver, 'news')
  await cluster.publish(sender, 'news', 'before')
  await cluster.wait(12_000)
  return { cluster, sidecar, receiver, third, sender, heard }
}

it('a sender that has declared all others dead is warned of a retained notification', async () => {
  const { cluster, sidecar, sender } = await setUp()
  sidecar.stop('refused', false)
  await cluster.wait(15_000)
  await cluster.finish(sender.node.notify('receiver', 'job', 1, { retain: true }))
  expect(sender.warnings).toContain('HEARSAY_MESSAGES_UNACKNOWLEDGED')
})

it('a sender is warned again after an outage that its connections have survived', async () => {
  const { cluster, sidecar, receiver, third, sender } = await setUp()
  cluster.isolate(sender, [receiver, third])
  for (const at of upTo(6)) await cluster.publish(sender, 'unheard', at).then(() => cluster.wait(500))
  cluster.network.heal()
  await cluster.wait(60_000)
  expect(sender.warnings.splice(0)).toContain('HEARSAY_MESSAGES_UNACKNOWLEDGED')
  sidecar.stop('refused', false)
  await cluster.publish(sender, 'news', 'lost')
  expect(sender.warnings).toContain('HEARSAY_MESSAGES_UNACKNOWLEDGED')
})

it.each(['sender', 'successor'])('a gap that a joiner has caused too early is repeated when %s joins', async (name) => {
  const { cluster, receiver, third, sender, heard } = await setUp()
  cluster.isolate(receiver, [third, sender])
  for (const { node } of [third, sender]) cluster.network.cut(node.address, '10.0.0.4:7946', 'both')
  await cluster.wait(15_000)
  await cluster.start('joiner', receiver)
  await cluster.wait(70_000)
  heard.length = 0
  await cluster.publish(sender, 'news', 'lost')
  for (const { process } of [third, sender]) process.crash()
  cluster.network.heal()
  await cluster.start(name, receiver)
  await cluster.wait(15_000)
  expect(heard).toContainEqual(expect.stringMatching(/^gap of /))
})

it.each(['leave', 'close'] as const)('a majority warns of a long-lost member when it calls %s()', async (stop) => {
  const { cluster, receiver, third, sender } = await setUp()
  cluster.isolate(receiver, [third, sender])
  await cluster.wait(170_000)
  await cluster.publish(sender, 'news', 'lost')
  await cluster.finish(Promise.all([sender.node[stop](), third.node[stop]()]))
  expect([...sender.warnings, ...third.warnings]).toContain('HEARSAY_MESSAGES_UNDELIVERED')
})

it('a joiner that is the last witness warns of a member that it has never listed', async () => {
  const { cluster, receiver, third, sender } = await setUp()
  await cluster.finish(third.node.leave())
  for (const address of [sender.node.address, '10.0.0.4:7946'])
    cluster.network.cut(receiver.node.address, address, 'both')
  await cluster.wait(200_000)
  const joiner = await cluster.start('joiner', sender)
  await cluster.wait(1000)
  await cluster.publish(sender, 'news', 'lost')
  sender.process.crash()
  await cluster.wait(10_000)
  await cluster.finish(joiner.node.leave())
  expect(joiner.warnings).toContain('HEARSAY_MESSAGES_UNDELIVERED')
})

it('with slow probes, subscribe waits until the only publisher has noticed its outage', async () => {
  const cluster = new Cluster()
  const sender = await cluster.start('sender', undefined, { profile: 'wan' })
  const receiver = await cluster.start('receiver', sender, { profile: 'wan' })
  await cluster.publish(sender, 'news', 'before')
  await cluster.wait(21_000)
  cluster.isolate(sender, [receiver])
  await cluster.listen(receiver, 'news')
  await cluster.publish(sender, 'news', 'lost')
  expect(sender.warnings).toContain('HEARSAY_MESSAGES_UNACKNOWLEDGED')
})

it('with slow probes, subscribe does not rely on a witness that leaves while it waits', async () => {
  const cluster = new Cluster()
  const receiver = await cluster.start('receiver', undefined, { profile: 'wan' })
  const sender = await cluster.start('sender', receiver, { profile: 'wan' })
  const witness = await cluster.start('witness', receiver, { profile: 'wan' })
  await cluster.publish(sender, 'news', 'before')
  await cluster.listen(receiver, 'other')
  await cluster.wait(21_000)
  for (const other of [receiver, witness]) {
    cluster.hostOf(sender).reject(other.node.address)
    cluster.hostOf(other).reject(sender.node.address)
  }
  cluster.world.schedule(1000, () => void witness.node.leave())
  await cluster.listen(receiver, 'news')
  await cluster.publish(sender, 'news', 'lost')
  expect(sender.warnings).toContain('HEARSAY_MESSAGES_UNACKNOWLEDGED')
})

it('a sender is warned again if it is cut off just after a crashed receiver has restarted', async () => {
  const { cluster, sidecar, receiver, third, sender } = await setUp()
  await cluster.finish(third.node.leave())
  receiver.process.crash()
  await cluster.publish(sender, 'news', 'unheard')
  await cluster.wait(100_000)
  await cluster.listen(await cluster.start('receiver', sender), 'news')
  sender.warnings.length = 0
  sidecar.stop('refused', false)
  await cluster.publish(sender, 'news', 'lost')
  expect(sender.warnings).toContain('HEARSAY_MESSAGES_UNACKNOWLEDGED')
})

it('a member that returns to a cluster that was deployed twice gets a gap', async () => {
  const { cluster, receiver, third, sender, heard } = await setUp()
  for (const at of upTo(8)) cluster.network.cut(receiver.node.address, `10.0.0.${at + 2}:7946`, 'both')
  await cluster.wait(200_000)
  heard.length = 0
  await cluster.publish(sender, 'news', 'lost')
  const replicas = [third, sender]
  for (const at of upTo(6)) {
    replicas.push(await cluster.start(`replica-${at}`, replicas.at(-1)))
    await cluster.wait(5000)
    await cluster.finish(replicas.shift()!.node.leave())
  }
  await cluster.wait(60_000)
  cluster.network.heal()
  await cluster.finish(receiver.node.join([replicas[0]!.node.address]))
  await cluster.wait(15_000)
  expect(heard).toContainEqual(expect.stringMatching(/^gap of /))
})

it('an early gap is repeated once more after a partition of over ten minutes', async () => {
  const { cluster, receiver, third, sender, heard } = await setUp()
  cluster.isolate(receiver, [third, sender])
  for (const { node } of [third, sender]) cluster.network.cut(node.address, '10.0.0.4:7946', 'both')
  await cluster.wait(150_000)
  await cluster.start('joiner', receiver)
  await cluster.wait(700_000)
  heard.length = 0
  await cluster.publish(sender, 'news', 'lost')
  for (const { process } of [third, sender]) process.crash()
  cluster.network.heal()
  await cluster.start('successor', receiver)
  await cluster.wait(15_000)
  expect(heard.splice(0)).toContainEqual(expect.stringMatching(/^gap of /))
  await cluster.start('later', receiver)
  await cluster.wait(15_000)
  expect(heard).toEqual([])
})
