// Goal: a configuration file means what it did in the release. Method: the release's real reader.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: configuration files write variables this way
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as today from '@hearsay/config'
import { checkoutRoot, importReleased, RELEASE } from '@hearsay/test-kit/releases.ts'
import { expect, it } from 'vitest'

const released = await importReleased<typeof today>(RELEASE, 'config')
const SERVER_FILES = join(checkoutRoot(), 'apps/daemon/test/configurations')

function read({ parseConfig }: typeof today, text: string, ...flags: string[]): object {
  const request = parseConfig(['-config.file=x.yaml', '-config.expand-env', ...flags], { A: 'a' }, undefined, text)
  if (request.kind !== 'run') throw new Error(JSON.stringify(request))
  const { values, given, isServerFile, rings } = request.config
  return { ...Object.fromEntries(Object.entries(values).filter(([name]) => given.has(name))), isServerFile, rings }
}

it.each([
  'common: {replication_factor: 3, timeout: &timeout 5s}',
  'common: {instance_interface_names: [eth0]}',
  'common: {ring: {heartbeat_timeout: 5m, zone_awareness_enabled: true, excluded_zones: a}}',
  'common: {ring: {kvstore: {store: etcd, prefix: loki/, etcd: {endpoints: [a]}}}}',
  'ingester: {lifecycler: {heartbeat_period: 5s, ring: {replication_factor: 2}}}',
  'ingester: {partition_ring: {kvstore: {store: memberlist}}}\ningest_storage: {enabled: true}',
  'limits: {ingestion_tenant_shard_size: 3}\nruntime_config: {file: a.yaml}',
])("hearsayd's own file with %j keeps its identity and its variables", (block) => {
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
    expect(config).toEqual(read(released, text, ...flags))
  }
})

it("an excerpt of Loki's file keeps its seed port and its variables", () => {
  const text = 'common: {replication_factor: 3}\nmemberlist: {join_members: [a], cluster_label: "$$x$NO${A^^}"}'
  for (const version of [released, today])
    expect(read(version, text, '-profile=mimir', '-memberlist.bind-port=7947')).toMatchObject({
      'memberlist.join': ['a:7946'],
      'memberlist.cluster-label': '$x$NOA',
    })
})

it.each(readdirSync(SERVER_FILES))("the server's file %s is read as in the release", (name) => {
  const text = readFileSync(join(SERVER_FILES, name), 'utf8')
  expect(read(today, text, '-profile=mimir')).toEqual(read(released, text, '-profile=mimir'))
})
