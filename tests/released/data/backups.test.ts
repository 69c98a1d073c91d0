// Goal: a backup of each earlier commit restores whole, and a current one restores after a rollback. Method: their real
// nodes and HTTP APIs, on a network in memory.

import * as todaysAdmin from '@hearsay/admin'
import * as todaysNode from '@hearsay/node'
import { importReleased, RELEASE, writersSince } from '@hearsay/test-kit/releases.ts'
import { expect, it, onTestFinished } from 'vitest'
import type { Version } from '../mixed-cluster.ts'

const HOUR_MS = 3_600_000
const VALUE = { text: 'é', at: new Date(1e12), bytes: Uint8Array.of(0, 255), large: 2n ** 60n, list: [1.5, null] }

async function start(version: Version) {
  const exports = version === 'today' ? todaysNode : await importReleased<typeof todaysNode>(version, 'node')
  const { createAdmin } = version === 'today' ? todaysAdmin : await importReleased<typeof todaysAdmin>(version, 'admin')
  const node = await exports.createNode({ name: version, transport: exports.memoryNetwork() })
  onTestFinished(() => node.close())
  const admin = createAdmin(node, { apiToken: 'token' })
  const headers = { authorization: 'Bearer token', 'content-type': 'application/json' }
  const call = (path: string, init?: RequestInit) =>
    admin.fetch(new Request(`http://localhost/api/v1/${path}`, { headers, ...init }))
  return { ...exports, kv: node.kv, call }
}

it.each([...writersSince('0606ba66').map((writer) => [writer, 'today'] as const), ['today', RELEASE] as const])(
  'a backup of %s restores every value type and deadline in %s',
  async (writer, reader) => {
    const source = await start(writer)
    await source.kv.update('register', source.register, (held) => held.set(VALUE))
    await source.kv.update('map', source.lastWriterMap, (map) => map.set('a', 1).set('b', 2, { ttlMs: HOUR_MS }))
    await source.kv.update('set', source.orSet, (set) => set.add('eu').add(7))
    await source.kv.update('counter', source.counter, (count) => count.add(5))
    const body = await (await source.call('backup')).text()

    const { kv, call, register, lastWriterMap, orSet, counter } = await start(reader)
    expect(await (await call('restore', { method: 'POST', body })).json()).toEqual({ restored: 4, expired: 0 })
    const map = kv.get('map', lastWriterMap)!
    expect(kv.get('register', register)?.value).toEqual(VALUE)
    expect(Object.fromEntries(map)).toEqual({ a: 1, b: 2 })
    expect([...kv.get('set', orSet)!]).toEqual([7, 'eu'])
    expect(kv.get('counter', counter)?.value).toBe(5)
    const deadlinesIn = (backup: string) => backup.match(/"expires\w*":[^,}]+/g)
    expect(deadlinesIn(body)).toHaveLength(1)
    expect(deadlinesIn(await (await call('backup')).text())).toEqual(deadlinesIn(body))
  },
)
