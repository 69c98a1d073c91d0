// Tests that the data of an application's users neither adds series to the metrics nor appears in them.
import { createNode, memoryNetwork, orSet } from '@hearsay/node'
import { InstanceDesc, ringDesc } from '@hearsay/ring'
import { Registry } from '@prometheus-io/client'
import { expect, it, onTestFinished } from 'vitest'
import { MAX_MEASURED_RINGS, MAX_MEASURED_ZONES } from '../src/metrics/labels.ts'
import { registerMetrics } from '../src/metrics/metrics.ts'

const users = Array.from({ length: 1000 }, (_, index) => `customer-${index}`)

async function setUp() {
  const node = await createNode({ transport: memoryNetwork(), logger: false })
  onTestFinished(() => node.close())
  const registry = new Registry()
  registerMetrics(registry, node)
  const series = async () => (await registry.metrics()).split('\n').filter((line) => /^[a-z]/.test(line))
  return { node, series }
}

it('keys, watches, topics and presence groups of 1,000 users add no series and name no user', async () => {
  const { node, series } = await setUp()
  const use = async (user: string) => {
    node.kv.watch(`cart/${user}`)
    await node.kv.update(`cart/${user}`, orSet, (set) => set.add('a').add('b'))
    await node.kv.update(`cart/${user}`, orSet, (set) => set.delete('a'))
    await node.topic(`inbox/${user}`).subscribe(() => {})
    await node.topic(`inbox/${user}`).publish('hello')
    node.presence(`room/${user}`).track(user, {})
  }
  await use('first')
  const before = await series()
  for (const user of users) await use(user)
  const after = await series()
  expect(after.filter((line) => line.includes('customer'))).toEqual([])
  expect(after).toHaveLength(before.length)
  expect(after).toContain('memberlist_client_kv_store_value_tombstones{key="_OTHER"} 1001')
})

it('rings, zones and unknown states have a bounded number of series, and a joined ring keeps its own', async () => {
  const { node, series } = await setUp()
  const write = (key: string, ids: readonly string[]) =>
    node.kv.update(key, ringDesc, (ring) =>
      ring.with(
        ids.map((id, index) => [
          id,
          new InstanceDesc({
            id,
            addr: id,
            zone: id,
            state: 100 + index,
            tokens: Uint32Array.of(index),
            timestamp: Math.floor(Date.now() / 1000),
          }),
        ]),
      ),
    )
  await write('zones', users)
  await series()
  for (const user of users) await write(`ring/${user}`, ['a'])
  await node.ring('workers').join()
  const lines = await series()
  const valuesOf = (label: RegExp) => new Set(lines.flatMap((line) => label.exec(line)?.[1] ?? []))
  const rings = valuesOf(/^ring_members\{name="(.*?)"/)
  expect(rings.size).toBe(MAX_MEASURED_RINGS)
  expect([...rings]).toEqual(expect.arrayContaining(['zones', 'workers']))
  expect(lines).toContain(`hearsay_rings_omitted ${users.length + 2 - MAX_MEASURED_RINGS}`)
  expect(valuesOf(/name="zones",zone="(.*?)"/).size).toBe(MAX_MEASURED_ZONES)
  expect(lines).toContain(`ring_members{name="zones",state="_OTHER"} ${users.length}`)
})
