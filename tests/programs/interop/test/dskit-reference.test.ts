// Goal: hearsay offers the flags and metrics of dskit's store under the same names. Method: compare with the lists from
// the pinned dskit.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createAdmin } from '@hearsay/admin'
import { parseConfig } from '@hearsay/daemon'
import type { HearsayNode } from '@hearsay/node'
import { DskitPeer, type MetricFamily } from '@hearsay/test-kit/go/dskit-peer.ts'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { describe, expect, it } from 'vitest'
import { ourNode } from '../src/our-node.ts'

/** Parses the metric families of a scrape. A histogram is listed under its base name. */
async function familiesOf(node: HearsayNode): Promise<Map<string, MetricFamily>> {
  const admin = createAdmin(() => node, { apiToken: 'unused' })
  const text = await (await admin.fetch(new Request('http://localhost/metrics'))).text()
  admin.close()
  const kinds = new Map([...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, kind]) => [name!, kind!]))
  return new Map(
    Array.from(kinds, ([name, kind]) => {
      const sample = new RegExp(`^${name}\\{(.*)\\} `, 'm').exec(text)?.[1] ?? ''
      return [name, { kind, labels: Array.from(sample.matchAll(/(\w+)="/g), ([, label]) => label!).sort() }]
    }),
  )
}

describe("hearsay supports all of dskit's", () => {
  it('metrics, under the same names', async () => {
    let last: unknown
    const zone = { 'zone-aware-routing.enabled': true, 'zone-aware-routing.instance-availability-zone': 'a' }
    const beacons = { 'propagation-delay-tracker.enabled': true, 'propagation-delay-tracker.beacon-interval': '300ms' }
    await using go = await DskitPeer.start('go-1', { ...zone, ...beacons, 'notify-interval': '10ms' })
    await using node = await ourNode('ts-1', {
      profile: 'mimir',
      join: [go.address],
      zoneAwareRouting: { zone: 'a' },
      propagationDelayTracker: { beaconIntervalMs: 300 },
      notifyIntervalMs: 10,
    })
    await go.register('collectors/ring', 'i', [1])
    await go.unregister('collectors/ring', 'i')
    const hasTombstone = (families: Iterable<string>) => [...families].some((name) => name.endsWith('value_tombstones'))
    const theirs = await waitFor('dskit counts a tombstone', async () => {
      const families = await go.families()
      return hasTombstone(Object.keys(families)) && Object.entries(families)
    })
    expect(theirs.length).toBeGreaterThan(30)
    await waitFor(
      'we say the same of each',
      async () => {
        const ours = await familiesOf(node)
        const differing = theirs.filter(([name, family]) => JSON.stringify(ours.get(name)) !== JSON.stringify(family))
        last = differing
        return differing.length === 0
      },
      { view: () => last },
    )
  })

  it('flags, with the same defaults under the mimir profile', () => {
    const request = parseConfig(['-profile=mimir'])
    if (request.kind !== 'run') throw new Error(JSON.stringify(request))
    const ours: Readonly<Record<string, unknown>> = request.config.values
    const flags = Object.entries(DskitPeer.flags())
    expect(flags.length).toBeGreaterThan(50)
    const differing = flags.flatMap(([name, theirs]) => {
      const given = parseConfig(['-profile=mimir', `-${name}=${theirs === '[]' ? '' : theirs}`])
      if (given.kind !== 'run') return [[name, theirs, 'refused']]
      const same = (given.config.values as Readonly<Record<string, unknown>>)[name]
      return JSON.stringify(same) === JSON.stringify(ours[name]) ? [] : [[name, theirs, ours[name]]]
    })
    expect(differing).toEqual([
      // Mimir has its own defaults of four flags since 2.17.
      ['memberlist.acquire-writer-timeout', '250ms', 1000],
      // An empty list means all addresses in both dskit and hearsay.
      ['memberlist.bind-addr', '[]', ['0.0.0.0']],
      ['memberlist.max-concurrent-writes', '3', 5],
      ['memberlist.packet-dial-timeout', '2s', 500],
      ['memberlist.packet-write-timeout', '5s', 500],
    ])
  })

  it('configuration file keys, each of which sets a flag', () => {
    const keys = DskitPeer.yamlKeys()
    expect(keys.length).toBeGreaterThan(50)
    const folder = mkdtempSync(join(tmpdir(), 'hearsay-keys-'))
    const file = join(folder, 'mimir.yaml')
    const refused = (key: string) => {
      // An invalid value produces the flag's own error message, while an unknown key produces a different one.
      writeFileSync(file, `memberlist:\n  ${key.replace('.', ': { ')}: {}${key.includes('.') ? ' }' : ''}\n`)
      const request = parseConfig([`-config.file=${file}`])
      return request.kind === 'invalid' ? request.problems[0]!.message : request.kind
    }
    const unknown = keys.filter((key) => refused(key) !== 'must be a value, not a block of keys')
    rmSync(folder, { recursive: true })
    // Two experimental keys, which delay the retries of a conflicting write. hearsayd ignores them, with a warning.
    expect(unknown).toEqual(['cas_retry_min_backoff', 'cas_retry_max_backoff'])
  })
})
