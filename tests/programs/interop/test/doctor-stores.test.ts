// Goal: `observe`, `doctor` and `forget` work on rings that Mimir keeps in etcd or Consul. Method: real servers, in
// which dskit's lifecyclers register; dskit reads the result.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Finding } from '@hearsay/admin/internal'
import { DskitPeer } from '@hearsay/test-kit/go/dskit-peer.ts'
import { StorePeer } from '@hearsay/test-kit/go/store-peer.ts'
import { freePort } from '@hearsay/test-kit/processes/free-port.mjs'
import { waitFor } from '@hearsay/test-kit/processes/wait-for.ts'
import { ringServers } from '@hearsay/test-kit/servers/ring-servers.ts'
import { afterAll, test } from 'vitest'
import { hearsay } from '../src/hearsay-command.ts'

const RING = 'collectors/ring'
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-doctor-stores-'))
afterAll(() => rmSync(scratch, { recursive: true }))

const findings = async (...argv: string[]): Promise<readonly Finding[]> =>
  JSON.parse((await hearsay('doctor', '--json', '--timeout=30s', ...argv)).out).findings

test.concurrent.for(['etcd', 'consul'] as const)(
  'a ring in %s is observed, diagnosed and repaired',
  async (store, { expect }) => {
    await using server = await ringServers[store]()
    const endpoint = store === 'etcd' ? { endpoints: [server.address] } : { host: server.address }
    const configWith = (name: string, timeout: string, kvstore: object = { store }, more: object = {}): string => {
      const path = join(scratch, `${store}-${name}.yaml`)
      const ring = { heartbeat_timeout: timeout, kvstore: { ...kvstore, [store]: endpoint } }
      writeFileSync(path, JSON.stringify({ ingester: { ring }, ...more }))
      return `--config=${path}`
    }
    const config = configWith('patient', '10m')
    expect(await findings(config)).toMatchObject([{ code: 'RING_MISSING', summary: `${store} has no ring ${RING}` }])

    const flags = [`-ingester.ring.store=${store}`, ...server.flags]
    await using staying = await StorePeer.start(flags)
    await using crashing = await StorePeer.start(flags)
    await Promise.all([staying.join('ring', 'ingester-0'), crashing.join('ring', 'ingester-1', { port: 9096 })])
    const { rings } = JSON.parse((await hearsay('observe', '--json', config)).out)
    expect(rings).toMatchObject([{ key: RING, store, instances: [{ id: 'ingester-0' }, { id: 'ingester-1' }] }])
    expect(await findings(config)).toEqual([])
    expect((await hearsay('forget', RING, 'ingester-1', config)).status).toBe(4)

    // The port of a stopped member stands for seeds that the servers never use. An ephemeral one could be reassigned.
    await using stopped = await DskitPeer.start('go-0', { 'memberlist.bind-port': await freePort() })
    await stopped.kill()
    const memberlist = { join_members: [stopped.address] }
    const seedFinding = [{ code: 'SEEDS_UNREACHABLE' }]
    expect(await findings(configWith('unused', '10m', { store }, { memberlist }))).toEqual([])
    expect(await findings(config, stopped.address)).toMatchObject(seedFinding)
    const distributor = { ring: { kvstore: { store: 'memberlist' } } }
    expect(await findings(configWith('used', '10m', { store }, { memberlist, distributor }))).toMatchObject(seedFinding)

    await using gossiping = await DskitPeer.start('go-1')
    await gossiping.register(RING, 'ingester-2', [1])
    expect(await findings(config, gossiping.address)).toMatchObject([
      { code: 'RING_IN_OTHER_STORE', summary: expect.stringContaining('ingester-2') },
    ])
    const multi = configWith('multi', '10m', { store: 'multi', multi: { primary: store, secondary: 'memberlist' } })
    expect(await findings(multi, gossiping.address)).toEqual([])

    // The servers have switched from memberlist, where their old heartbeats remain, with a file that only they can
    // read.
    await using abandoned = await DskitPeer.start('go-2')
    await abandoned.register(RING, 'ingester-0', [1], { heartbeatAge: 900 })
    const switched = configWith(
      'switched',
      '10m',
      { store: 'multi', multi: { primary: 'memberlist', secondary: store } },
      { runtime_config: { file: join(scratch, 'only-on-server.yaml') } },
    )
    const report = JSON.parse((await hearsay('doctor', '--json', '--timeout=30s', switched, abandoned.address)).out)
    expect(report).toMatchObject({ findings: [], rings: [{ key: RING, store, instances: 2 }] })
    expect(report.notes).toContainEqual(
      expect.objectContaining({ code: 'PRIMARY_STORE_ASSUMED', summary: expect.stringContaining(store) }),
    )

    await crashing.kill()
    const impatient = configWith('impatient', '3s')
    await waitFor('only the crashed instance is unhealthy', async () =>
      (await findings(impatient)).some(({ summary }) => summary === `ingester-1 is unhealthy in ${RING}`),
    )
    expect((await hearsay('forget', RING, 'ingester-1', impatient)).status).toBe(0)
    expect(Object.keys(await staying.ring('ring'))).toEqual(['ingester-0'])

    await staying.kill()
    await server.put(RING, Buffer.from('not a ring'))
    expect(await findings(config)).toMatchObject([
      { code: 'RING_STORE_UNREADABLE', details: [expect.stringContaining('VALUE_INVALID')] },
    ])
    expect((await hearsay('forget', RING, 'ingester-0', config, '--force')).status).toBe(1)
    expect(String(await server.get(RING))).toBe('not a ring')

    await server.process.stop('SIGKILL')
    expect(await hearsay('observe', config)).toMatchObject({
      status: 1,
      err: expect.stringContaining('cannot be read'),
    })
  },
)
