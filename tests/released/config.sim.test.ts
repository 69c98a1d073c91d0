// Goal: hearsayd's own files mean what they did in ac46a89, and the files of servers what they did in 9c2d927.
// Method: the real readers of these releases, and of the later ones.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: configuration files write variables this way
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import * as today from '../../packages/config/src/index.ts'
import { nightlyOnly } from '../../vitest.runs.ts'
import { checkoutRoot, importReleased } from '../kit/releases.ts'

const earlier = await importReleased<typeof today>('ac46a89', 'config')
const later = await importReleased<typeof today>('9c2d927', 'config')
const recent = await Promise.all(
  ([...nightlyOnly('8a3fc914', '459834f2'), 'c45f64cc'] as const).map((release) =>
    importReleased<typeof today>(release, 'config'),
  ),
)
const SERVER_FILES = join(checkoutRoot(), 'apps/daemon/test/configurations')

function read({ parseConfig }: typeof today, text: string, ...flags: string[]): object {
  const request = parseConfig(['-config.file=x.yaml', '-config.expand-env', ...flags], { A: 'a' }, undefined, text)
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  const { values, given, isServerFile, rings } = request.config
  return { ...Object.fromEntries(Object.entries(values).filter(([name]) => given.has(name))), isServerFile, rings }
}

it.each([
  'common: {replication_factor: 3}',
  'common: {replication_factor: 3, timeout: &timeout 5s}',
  'common: {instance_interface_names: [eth0]}',
  'common: {ring: {}}',
  'common: {ring: {heartbeat_timeout: 5m, zone_awareness_enabled: true, excluded_zones: a}}',
  'common: {ring: {kvstore: {store: etcd, prefix: loki/, etcd: {endpoints: [a]}}}}',
  'ingester: {lifecycler: {heartbeat_period: 5s, ring: {replication_factor: 2}}}',
  'ingester: {partition_ring: {kvstore: {store: memberlist}}}\ningest_storage: {enabled: true}',
  'limits: {ingestion_tenant_shard_size: 3}\nruntime_config: {file: a.yaml}',
])("hearsayd's own file with %j keeps the identity and the variables that it had in ac46a89", (block) => {
  const text = `${block}
server: {http_listen_address: 203.0.113.8}
memberlist:
  node_name: $A-\${A}-\${NO:b}-\${NO:-c}
  advertise_addr: 203.0.113.7
  advertise_port: \${NO:7000}
  bind_addr: [203.0.113.8]
  zone_aware_routing: {role: bridge}`
  for (const flags of [[], ['-profile=mimir']]) {
    const config = read(today, text, ...flags)
    expect(config).toMatchObject({ 'memberlist.advertise-addr': '203.0.113.7', 'memberlist.advertise-port': 7000 })
    for (const version of [earlier, ...recent]) expect(config).toEqual(read(version, text, ...flags))
  }
})

it("an excerpt of Loki's file keeps the seed port and the variables that it had in 9c2d927", () => {
  const text = 'common: {replication_factor: 3}\nmemberlist: {join_members: [a], cluster_label: "$$x$NO${A^^}"}'
  for (const version of [later, ...recent, today])
    expect(read(version, text, '-profile=mimir', '-memberlist.bind-port=7947')).toMatchObject({
      'memberlist.join': ['a:7946'],
      'memberlist.cluster-label': '$x$NOA',
    })
})

it.each(readdirSync(SERVER_FILES))("%s is read as in 9c2d927, without the server's address", (name) => {
  const text = readFileSync(join(SERVER_FILES, name), 'utf8')
    .replace(/^ +advertise_addr:.*\n/m, '')
    .replace(/^memberlist:\n( +)/m, '$&advertise_addr: 203.0.113.7\n$1')
  const [first, second, config] = [earlier, later, today].map((version) => read(version, text, '-profile=mimir'))
  expect(first).toHaveProperty(['memberlist.advertise-addr'], '203.0.113.7')
  expect(config).not.toHaveProperty(['memberlist.advertise-addr'])
  expect(config).toEqual(second)
  for (const version of recent) expect(config).toEqual(read(version, text, '-profile=mimir'))
})
