// Goal: calls between current and released members follow their senders' writes. Method: their real code, on virtual
// time.

import { register } from '@hearsay/node'
import { importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { CALLS, OrderProbes, WRITES } from '@hearsay/test-kit/simulation/write-order.ts'
import { expect, it } from 'vitest'
import { MixedCluster } from '../mixed-cluster.ts'

async function start() {
  const cluster = new MixedCluster()
  const a = await cluster.start('a', 'today')
  const old = await cluster.start('b', RELEASE)
  const c = await cluster.start('c', 'today')
  await cluster.wait(3000)
  return { cluster, a, old, c }
}

it.each([
  ['a current member to a current one', 'a', 'c'],
  ['a current member to a released one', 'a', 'old'],
  ['a released member to a current one', 'old', 'a'],
] as const)('calls from %s follow its writes', async (_, sender, receiver) => {
  const { cluster, ...nodes } = await start()
  const [from, to] = [nodes[sender], nodes[receiver]]
  const probes = new OrderProbes(cluster)
  for (const node of [from, to]) await probes.serve(node)
  for (const write of WRITES) for (const call of CALLS) await cluster.finish(probes.probe(from, to, write, call))
  await cluster.wait(100)
  // A topic message has two readers.
  expect([probes.stale, probes.readCount]).toEqual([[], WRITES.length * (CALLS.length + 1)])
})

it.each([1, 100_000])('a write of %i bytes blocks no call to or from a released member', async (size) => {
  const { cluster, a, old } = await start()
  const released = await importReleased<{ register: typeof register }>(RELEASE, 'node')
  const typeOf = (node: typeof a) => (node === old ? released.register : register)
  for (const [from, to] of [
    [a, old],
    [old, a],
  ] as const) {
    to.handle('name', () => to.name)
    void from.kv.update(from.name, typeOf(from), (held) => held.set('x'.repeat(size)))
    expect(await cluster.finish(from.request(to.name, 'name'), 100)).toBe(to.name)
    await cluster.until(() => to.kv.get(from.name, typeOf(to)) !== undefined, 1000)
  }
  expect([...cluster.warningsOf('a'), ...cluster.warningsOf('b')]).toEqual([])
})
