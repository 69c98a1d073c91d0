// `registerMetrics` works with prom-client and with its successor, in one process and under `node:cluster`.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '@hearsay/bootstrap/commands.mjs'
import { check } from '@hearsay/test-kit/reports/check.mjs'

export const PROMETHEUS_CLIENTS = ['prom-client@15.1.3', '@prometheus-io/client@0.16.1']

const imports = `import assert from 'node:assert/strict'
import { registerMetrics } from '@hearsay/admin'
import { createNode, memoryNetwork, orSet } from '@hearsay/node'
`

const sameSeries = `${imports}
const node = await createNode({ transport: memoryNetwork() })
await node.kv.update('regions', orSet, (regions) => regions.add('eu'))
const clients = [await import('prom-client'), await import('@prometheus-io/client')]
for (const format of ['PROMETHEUS_CONTENT_TYPE', 'OPENMETRICS_CONTENT_TYPE']) {
  const scrapes = clients.map(({ Registry }) => {
    const registry = new Registry(Registry[format])
    registerMetrics(registry, node)
    return registry.metrics()
  })
  const [expected, actual] = await Promise.all(scrapes)
  assert.match(actual, /^memberlist_client_cluster_members_count 1$/m)
  assert.equal(actual, expected)
}
await node.close()
`

/** Each of three workers runs a cluster of one member, and writes once. Then they stop, one after the other. */
const workers = `${imports}
import cluster from 'node:cluster'
import { once } from 'node:events'

const { AggregatorRegistry, Gauge, register } = await import(process.argv[2])
const registry = new AggregatorRegistry()
if (cluster.isPrimary) {
  const workers = [cluster.fork(), cluster.fork(), cluster.fork()]
  for (const worker of workers) worker.on('exit', (status) => assert.equal(status, 0))
  const ready = (worker) => new Promise((resolve) => worker.on('message', (said) => said === 'ready' && resolve()))
  await Promise.all(workers.map(ready))
  for (const worker of workers) {
    const lines = (await registry.clusterMetrics()).split('\\n')
    const value = (series) => Number(lines.find((line) => line.startsWith(series + ' ')).split(' ')[1])
    const running = workers.filter((each) => !each.isDead()).length
    assert.equal(value('memberlist_client_cluster_members_count'), running)
    assert.equal(value('hearsay_members{state="alive"}'), running)
    assert.equal(value('own'), running)
    // Only a client with shutdown() keeps the counters and histograms of stopped workers.
    const writes = registry.shutdown ? workers.length : running
    assert.equal(value('memberlist_client_cas_success_total'), writes)
    const [timed] = lines.find((line) => /^kv_request_duration_seconds_count.*CAS/.test(line)).split(' ')
    assert.equal(value(timed), writes)
    worker.send('stop')
    await once(worker, 'exit')
  }
} else {
  const node = await createNode({ transport: memoryNetwork() })
  registerMetrics(register, node)
  new Gauge({ name: 'own', help: 'A gauge of the application' }).set(1)
  await node.kv.update('regions', orSet, (regions) => regions.add('eu'))
  process.on('message', async (message) => {
    if (message !== 'stop') return
    await node.close()
    // As docs/observability.md advises.
    register.removeSingleMetric('own')
    await registry.shutdown?.()
    process.exit()
  })
  process.send('ready')
}
`

/** `PROMETHEUS_CLIENTS`, `@hearsay/admin` and `@hearsay/node` are installed in `folder`. */
export async function checkPrometheusClients(folder) {
  const runProgram = (code, ...args) => {
    writeFileSync(join(folder, 'metrics.mjs'), code)
    run(process.execPath, ['metrics.mjs', ...args], folder)
  }
  await check('both Prometheus clients print the same text in both formats', () => runProgram(sameSeries))
  for (const client of ['prom-client', '@prometheus-io/client'])
    await check(`${client}: gauges count only the running workers of node:cluster`, () => runProgram(workers, client))
}
