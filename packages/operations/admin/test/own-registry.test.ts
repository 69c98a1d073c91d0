// Tests that an application's registry, of either Prometheus client, exports the node's current metrics at each scrape.
import * as client from '@prometheus-io/client'
import * as predecessor from 'prom-client'
import { describe, expect, it } from 'vitest'
import { registerMetrics } from '../src/metrics/metrics.ts'
import { FakeNode, member } from './fake-node.ts'

type RegistryContentType = client.RegistryContentType
type Registry<Format extends RegistryContentType = client.PrometheusContentType> = client.Registry<Format>

// No cast is needed here, so the type check covers the registries of both.
it('both clients print the same text', async () => {
  const node = new FakeNode()
  const [registry, earlier] = [new client.Registry(), new predecessor.Registry()] as const
  registerMetrics(registry, node, { metricsOf: 'mimir' })
  registerMetrics(earlier, node, { metricsOf: 'mimir' })
  const text = await registry.metrics()
  expect(text).toContain('hearsay_members{state="alive"} 1')
  expect(text).toBe(await earlier.metrics())
  expect(registry.contentType).toBe(earlier.contentType)
})

describe.each([
  ['@prometheus-io/client', client],
  ['prom-client', predecessor as unknown as typeof client],
])('%s', (_, { AggregatorRegistry, Counter, Registry }) => {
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

  const { PROMETHEUS_CONTENT_TYPE: PROMETHEUS, OPENMETRICS_CONTENT_TYPE: OPENMETRICS } = Registry
  const COUNTER = 'hearsay_refutations_total'

  function registryOf(format: RegistryContentType): Registry<RegistryContentType> {
    const node = new FakeNode()
    const counters = node.metrics()
    node.metrics = () => ({
      ...counters,
      kv: { ...counters.kv, watchPrefixDroppedNotifications: new Map([['jobs/', 2]]) },
    })
    const registry = new Registry<RegistryContentType>()
    registry.setContentType(format)
    registerMetrics(registry, node, { metricsOf: 'loki' })
    return registry
  }

  const samplesOf = (text: string): string[] => text.split('\n').filter((line) => /^\w/.test(line))

  it('OpenMetrics has the same series as the Prometheus format, in valid families', async () => {
    const text = await registryOf(OPENMETRICS).metrics()
    expect(samplesOf(text)).toEqual(samplesOf(await registryOf(PROMETHEUS).metrics()))
    expect(text).toContain(`# TYPE hearsay_refutations counter\n${COUNTER} `)
    expect(text).toMatch(/# TYPE (memberlist_client_watch_prefix_dropped_notifications) unknown\n\1\b/)
    expect(text).not.toContain('_total counter')
  })

  // tests/install/prometheus-clients.mjs runs the workers.
  it("gauges lack the 'sum' mark, by which @prometheus-io/client keeps the metrics of stopped workers", () => {
    const metrics = registryOf(PROMETHEUS).getMetricsAsArray()
    const kept = metrics.filter(({ aggregator }) => aggregator === 'sum')
    expect(kept).toEqual(metrics.filter(({ type }) => String(type) !== 'gauge'))
  })

  describe.each([
    [PROMETHEUS, OPENMETRICS],
    [OPENMETRICS, PROMETHEUS],
  ])('a registry of %s', (format, other) => {
    it("resets only the application's metrics", async () => {
      const registry = registryOf(format)
      const orders = new Counter({ name: 'orders_total', help: 'Orders', registers: [registry as Registry] })
      const before = await registry.metrics()
      orders.inc()
      registry.resetMetrics()
      expect(await registry.metrics()).toBe(before)
    })

    it('can switch its format between scrapes', async () => {
      const registry = registryOf(format)
      for (const next of [format, other, format]) {
        registry.setContentType(next)
        expect(await registry.metrics()).toBe(await registryOf(next).metrics())
      }
    })

    it('can be scraped together with a merged registry of the other format', async () => {
      const registry = registryOf(format)
      const merged: Registry<RegistryContentType> = Registry.merge([registry as Registry])
      merged.setContentType(other)
      expect(await Promise.all([merged.metrics(), registry.metrics()])).toEqual([
        await registryOf(other).metrics(),
        await registryOf(format).metrics(),
      ])
    })

    it('lists, reads and removes a counter by its name after a scrape', async () => {
      const registry = registryOf(format)
      registry.setDefaultLabels({ service: 'shop' })
      const series = `\n${COUNTER}{service="shop"} `
      expect(await registry.metrics()).toContain(series)
      expect(await registry.getSingleMetricAsString(COUNTER)).toContain(series)
      const described = expect.objectContaining({ name: COUNTER, type: 'counter', help: expect.any(String) })
      expect(registry.getMetricsAsArray()).toContainEqual(described)
      expect(await registry.getMetricsAsJSON()).toContainEqual(described)
      expect(await registry.getSingleMetric(COUNTER)!.get()).toEqual(described)
      registry.removeSingleMetric(COUNTER)
      expect(await registry.metrics()).not.toContain(series)
      registry.clear()
      registerMetrics(registry, new FakeNode())
      expect(await registry.metrics()).toContain(`\n${COUNTER} `)
    })

    it('aggregates to the sum over the workers', async () => {
      const worker = JSON.parse(JSON.stringify(await registryOf(format).getMetricsAsJSON()))
      const text = await AggregatorRegistry.aggregate([worker, worker, worker]).metrics()
      expect(text).toMatch(/^memberlist_client_watch_prefix_dropped_notifications\S* 6$/m)
      expect(samplesOf(text)).toContain('hearsay_members{state="alive"} 3')
    })
  })
})
