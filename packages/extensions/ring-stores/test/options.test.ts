// No store here is read or written, so none connects.
import { inspect } from 'node:util'
import { KvStore } from '@hearsay/kv'
import { InstanceDesc, type RingStore, ringDesc } from '@hearsay/ring'
import { expect, it, onTestFinished } from 'vitest'
import { consulRingStore, etcdRingStore, type KvstoreSettings, multiRingStore, routeKvstores } from '../src/index.ts'

it.each([
  ['address must be one address', () => consulRingStore({ address: 'http://user:s3cret@consul' })],
  ['address must be one address', () => consulRingStore({ address: 'consul/?token=s3cret' })],
  ['token must be printable', () => consulRingStore({ address: 'consul', token: 's3cret\n' })],
  ['tls.key must be PEM content', () => consulRingStore({ address: 'consul', tls: { key: 's3cret' } })],
  ['must start with https://', () => consulRingStore({ address: 'http://consul', tls: {} })],
  ['must not contain credentials', () => etcdRingStore({ endpoints: ['http://user:s3cret@etcd'] })],
])('ring stores reject invalid options without revealing a secret: %s', (message, open) => {
  let error: unknown
  try {
    open()
  } catch (thrown) {
    error = thrown
  }
  expect(error).toMatchObject({ code: 'CONFIG_INVALID', message: expect.stringContaining(message) })
  expect(inspect(error)).not.toContain('s3cret')
})

function gossipStore(): KvStore {
  const store = new KvStore({ types: [ringDesc] })
  onTestFinished(() => store.close())
  return store
}

const write = (store: RingStore, id: string, timestamp: number) =>
  store.update('ring', ringDesc, (ring) => ring.with([[id, new InstanceDesc({ id, timestamp })]]))

it('a multi store is unchanged after a switch to an unknown store', () => {
  const multi = multiRingStore({ stores: { a: gossipStore(), b: gossipStore() }, primary: 'a' })
  expect(() => multi.configure({ primary: 'c', mirror: true })).toThrow('primary must be one of a, b, not "c"')
  expect(multi.metrics()).toMatchObject({ primary: 'a', isMirroring: false })
})

it('a multi store notifies watchers of a switch, and reads the former primary until the new one has the ring', async () => {
  const multi = multiRingStore({ stores: { a: gossipStore(), b: gossipStore() }, primary: 'a' })
  await write(multi, 'old', 1)
  const changes = multi.watch('ring', { signal: new AbortController().signal })[Symbol.asyncIterator]()
  multi.configure({ primary: 'b' })
  expect(await changes.next()).toEqual({ done: false, value: 'ring' })
  expect(multi.get('ring', ringDesc)?.names()).toEqual(['old'])
  await write(multi, 'new', 1)
  expect(multi.get('ring', ringDesc)?.names()).toEqual(['new'])
})

it('the router sends the rings of an invalid kvstore block to gossip, with a warning', async () => {
  const gossip = gossipStore()
  const warnings: unknown[] = []
  const block: KvstoreSettings = {
    store: 'etcd',
    prefix: '',
    keys: ['ring'],
    coversPrefix: false,
    place: 'here',
    problems: ['no endpoints'],
  }
  const router = routeKvstores([block], { gossip, logger: { warn: (_, fields) => warnings.push(fields) } })
  await write(router, 'a', 1)
  expect([gossip.keys(), router.ringKeys()]).toEqual([['ring'], ['ring']])
  expect(warnings).toEqual([{ code: 'HEARSAY_KVSTORE_INVALID', error: 'here: no endpoints' }])
})
