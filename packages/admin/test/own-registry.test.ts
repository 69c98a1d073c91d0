// Tests that an application's prom-client registry exports the node's current metrics at each scrape.
import { Counter, Registry } from 'prom-client'
import { expect, it } from 'vitest'
import { registerMetrics } from '../src/metrics/metrics.ts'
import { FakeNode, member } from './fake-node.ts'

it('registerMetrics adds the metrics of a node to those of the application', async () => {
  const node = new FakeNode()
  const registry = new Registry()
  registry.setDefaultLabels({ service: 'shop' })
  new Counter({ name: 'orders_total', help: 'Orders', registers: [registry] }).inc()
  registerMetrics(registry, node)
  expect(await registry.metrics()).toContain('hearsay_members{state="alive",service="shop"} 1')
  node.memberList = [...node.memberList, member('node-2')]
  const text = await registry.metrics()
  expect(text).toContain('hearsay_members{state="alive",service="shop"} 2')
  expect(text).toContain('orders_total{service="shop"} 1')
  expect(() => registerMetrics(registry, node)).toThrow()
})

it('one scrape reads the counters of the node once', async () => {
  const node = new FakeNode()
  let looks = 0
  const metrics = node.metrics.bind(node)
  node.metrics = () => {
    looks++
    return metrics()
  }
  const registry = new Registry()
  registerMetrics(registry, node)
  await registry.metrics()
  await registry.metrics()
  expect(looks).toBe(2)
})
