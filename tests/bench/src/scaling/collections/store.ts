/** The keys of the store, and what watches or waits for them. */
import assert from 'node:assert/strict'
import { type HearsayNode, lastWriterMap, register } from '@hearsay/node'
import { createAdmin } from '../../../../../packages/admin/src/index.ts'
import { nodeSystem } from '../../../../../packages/membership/src/index.ts'
import {
  type Collection,
  type Collections,
  editedIndex,
  fill,
  keepReading,
  startNode,
  startPair,
  until,
} from '../collection.ts'
import { countingDisk } from '../counting-disk.ts'

const write = ({ kv }: HearsayNode, key: string, turn: number): Promise<unknown> =>
  kv.update(key, register, (state) => state.set(String(turn).padEnd(100, '.')))

async function replicatedKeys(size: number): Promise<HearsayNode> {
  const [one, two] = await startPair()
  await fill(size, (at) => write(one, `key-${at}`, -1))
  await until(() => two.kv.metrics().storeCount === size)
  return one
}

/** Watchers of names that end in `suffix`, and are never written. */
const watchers = (items: string, suffix: string): Collection => ({
  items,
  sizes: [100, 20_000],
  async prepare(size) {
    const node = await startNode()
    await fill(size, (at) => keepReading(node.kv.watch(`other/${at}${suffix}`)))
    return {
      write: (turn) => write(node, 'written/key', turn),
      'add and remove one': (turn) => node.kv.watch(`new/${turn}${suffix}`).return?.(),
    }
  },
})

export const store: Collections = {
  keys: {
    items: 'keys',
    sizes: [500, 50_000],
    async prepare(size) {
      const node = await replicatedKeys(size)
      await node.ring('workers').join()
      await write(node, 'few/key', 0)
      const admin = createAdmin(node, { apiToken: 'unused' })
      return {
        'write and merge': (turn) => write(node, `key-${editedIndex(turn, size)}`, turn),
        '`keys(prefix)` with one match': () => assert.equal(node.kv.keys('few/').length, 1),
        '`node.rings()`': () => assert.equal(node.rings().length, 1),
        '`node.metrics()`': () => node.metrics(),
        'GET /metrics': async () => {
          const response = await admin.fetch(new Request('http://localhost/metrics'))
          assert.match(await response.text(), /workers/)
        },
      }
    },
  },
  background: {
    items: 'keys',
    sizes: [500, 50_000],
    paced: ['cpu'],
    async prepare(size) {
      const node = await replicatedKeys(size)
      return { 'one write a second': (turn) => write(node, `key-${editedIndex(turn, size)}`, turn) }
    },
  },
  'data-dir': {
    items: 'keys in `dataDir`',
    sizes: [1000, 100_000],
    paced: ['disk', 'turn'],
    async prepare(size, dataDir) {
      const node = await startNode({ dataDir, system: { ...nodeSystem(), disk: countingDisk } })
      await fill(size, (at) => write(node, `key-${at}`, -1))
      return { 'one write a second': (turn) => write(node, `key-${editedIndex(turn, size)}`, turn) }
    },
  },
  'small-maps': {
    items: 'small maps',
    sizes: [200, 20_000],
    async prepare(size) {
      const { kv } = await startNode()
      const keys = Array.from({ length: size }, (_, at) => `key-${at}`)
      await fill(size, (at) => kv.update(keys[at]!, lastWriterMap, (map) => map.set('a', at).set('b', 1).set('c', 2)))
      return {
        'read in a cycle': (turn) => assert.equal(kv.get(keys[turn % size]!, lastWriterMap)?.get('a'), turn % size),
      }
    },
  },
  'deleted-keys': {
    items: 'deleted keys',
    sizes: [200, 20_000],
    async prepare(size) {
      const node = await startNode()
      const writeAndDelete = (at: number) => write(node, `key-${at}`, at).then(() => node.kv.delete(`key-${at}`))
      await fill(size, writeAndDelete)
      return { 'write and delete a key': (turn) => writeAndDelete(editedIndex(turn, size)) }
    },
  },
  watchers: watchers('watchers of other keys', ''),
  'prefix-watchers': watchers('watchers of other prefixes', '/'),
  waits: {
    items: 'pending `whenPropagated` calls',
    sizes: [50, 5000],
    async prepare(size) {
      const [one, two] = await startPair()
      // This member confirms nothing, so the waits stay pending.
      await startNode({ join: [one.address], kvTraffic: false })
      await until(() => one.members().length === 3)
      await fill(size, async (at) => {
        await write(one, `key-${at}`, at)
        void one.kv.whenPropagated(`key-${at}`).then(() => assert.fail('a wait has ended'))
      })
      await until(() => two.kv.metrics().storeCount === size)
      return { 'write and merge another key': (turn) => write(two, 'other', turn) }
    },
  },
  published: {
    items: 'published keys, each with a watcher',
    sizes: [200, 20_000],
    async prepare(size) {
      const node = await startNode()
      await fill(size, (at) => node.publish(`key-${at}`, -1))
      await fill(size, (at) => keepReading(node.watchPublished(`key-${at}`)))
      return { '`publish()`': (turn) => node.publish(`key-${editedIndex(turn, size)}`, turn) }
    },
  },
}
