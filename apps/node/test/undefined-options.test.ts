// Goal: an option that is `undefined` counts as not given, as in `name: process.env.NAME`.
// Method: setting every documented option of a call to `undefined` must give the same result as passing no options.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { counter, KvStore } from '@hearsay/kv'
import { memoryNetwork, tcpTransport, udpTcpTransport } from '@hearsay/transport'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { createNode } from '../src/create-node.ts'
import type { HearsayNode } from '../src/node.ts'
import { observe } from '../src/observe.ts'
import { resolveOptions } from '../src/options.ts'

const page = ['node', 'kv', 'ring', 'transport']
  .map((name) => readFileSync(join(import.meta.dirname, `../../../docs/reference/options/${name}.md`), 'utf8'))
  .join('')

/** Returns every documented option of a call as `undefined`, with nested options inside their group. */
function nothing(call: string): Record<string, undefined | object> {
  const [section = ''] = page.split(`\n## ${call}\n`)[1]!.split('\n## ')
  // The options that another call describes follow the table, between links to that call.
  const shared = section.split(/^(?:Also takes|Takes) /m)[1]?.replace(/\[.*?\]\(.*?\)/g, '') ?? ''
  const options: Record<string, undefined | object> = {}
  for (const [, path = ''] of [...section.matchAll(/^\| `([\w.]+)`/gm), ...shared.matchAll(/`([\w.]+)`/g)]) {
    const names = path.split('.')
    const group = names.slice(0, -1).reduce((at, name) => {
      at[name] ??= {}
      return at[name] as Record<string, undefined | object>
    }, options)
    group[names.at(-1)!] = undefined
  }
  expect(Object.keys(options), call).not.toEqual([])
  return options
}

/** Option groups of `createNode` that are passed through unchanged, or whose mere presence has an effect. */
const groups = {
  bindPortRange: undefined,
  joinRetry: undefined,
  propagationDelayTracker: undefined,
  tls: undefined,
  zoneAwareRouting: undefined,
}

const network = memoryNetwork()
let node: HearsayNode
beforeAll(async () => {
  node = await createNode({ ...nothing('createNode(options)'), ...groups, transport: network })
})
afterAll(() => node.close())

it('createNode treats undefined options as omitted', () => {
  // Each node has a name and a logger of its own.
  const { name: _, logger: _a, ...settings } = resolveOptions({ ...nothing('createNode(options)'), ...groups })
  const { name: _b, logger: _c, ...standard } = resolveOptions({})
  expect(settings).toEqual(standard)
  expect(Object.values(settings)).not.toContain(undefined)
})

it('node.events treats an undefined signal as omitted', () => {
  expect(() => node.events({ signal: undefined })).not.toThrow()
})

it.each<[string, (options: object) => unknown]>([
  ['new KvStore(options)', (options) => new KvStore(options).close()],
  ['memoryNetwork(options)', (options) => memoryNetwork(options)],
  ['tcpTransport(options)', (options) => tcpTransport({ ...options, bindPortRange: undefined, tls: undefined })],
  ['udpTcpTransport(options)', (options) => udpTcpTransport({ ...options, bindPortRange: undefined })],
  ['observe(seeds, options)', (options) => observe([node.address], { ...options, tls: undefined, transport: network })],
  ['node.kv.update(key, type, fn, options)', (options) => node.kv.update('n', counter, (n) => n.add(1), options)],
  ['node.kv.cas(key, type, fn, options)', (options) => node.kv.cas('c', counter, (n) => n?.add(1), options)],
  ['node.kv.watch(name, options)', (options) => node.kv.watch('n', options)],
  ['node.kv.whenPropagated(key, options)', (options) => node.kv.whenPropagated('n', options)],
  ['node.send(to, body, options)', (options) => node.send(node.name, 'hello', options)],
  ['node.ring(key, options)', (options) => node.ring('workers', options)],
  ['ring.join(options)', (options) => node.ring('workers').join(options)],
  ['ring.owner(key, options)', (options) => node.ring('workers').owner('job', options)],
  ['ring.shard(tenant, size, options)', (options) => node.ring('workers').shard('tenant', 1, options)],
  ['ring.leave(options)', (options) => node.ring('workers').leave(options)],
  ['node.leave(options)', (options) => node.leave(options)],
])('%s treats undefined options as omitted', async (call, use) => {
  await use(nothing(call))
})
