/** The keys of the store, and what watches or waits for them. */
import assert from 'node:assert/strict'
import { nodeSystem } from '@hearsay/membership'
import { type HearsayNode, lastWriterMap, register } from '@hearsay/node'
import {
  type Collection,
  type Collections,
  editedIndex,
  fill,
  firstOf,
  HOUR_MS,
  keepReading,
  startNode,
  startPair,
  until,
  whole,
} from '../collection.ts'
import { countingDisk } from '../counting-disk.ts'
import { monitoring } from '../interfaces.ts'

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
  size: 20_000,
  async prepare(size) {
    const node = await startNode()
    await fill(size, (at) => keepReading(node.kv.watch(`other/${at}${suffix}`)))
    return {
      '`KvStore.update`': (turn) => write(node, 'written/key', turn),
      '`KvStore.watch`': (turn) => node.kv.watch(`new/${turn}${suffix}`).return?.(),
    }
  },
})

export const store: Collections = {
  'replicated-keys': {
    items: 'keys on two nodes',
    size: 50_000,
    async prepare(size) {
      const node = await replicatedKeys(size)
      const peer = node.members().find(({ name }) => name !== node.name)!
      return {
        '`KvStore.update`': (turn) => write(node, `key-${editedIndex(turn, size)}`, turn),
        '`KvStore.whenPropagated`': (turn) => write(node, 'key-0', turn).then(() => node.kv.whenPropagated('key-0')),
        '`KvStore.flushed`, `KvStore.idle`': (turn) =>
          write(node, 'key-0', turn).then(() => Promise.all([node.kv.flushed(), node.kv.idle()])),
        // Last, because the peer is still merging when the call resolves.
        ...whole({ '`KvStore.sendTo`': () => node.kv.sendTo([peer.name], AbortSignal.timeout(HOUR_MS)) }),
      }
    },
  },
  background: {
    items: 'keys',
    size: 50_000,
    paced: ['cpu'],
    async prepare(size) {
      const node = await replicatedKeys(size)
      return { 'one write a second': (turn) => write(node, `key-${editedIndex(turn, size)}`, turn) }
    },
  },
  'data-dir': {
    items: 'keys in `dataDir`',
    size: 100_000,
    paced: ['disk', 'turn'],
    async prepare(size, dataDir) {
      const node = await startNode({ dataDir, system: { ...nodeSystem(), disk: countingDisk } })
      await fill(size, (at) => write(node, `key-${at}`, -1))
      return { 'one write a second': (turn) => write(node, `key-${editedIndex(turn, size)}`, turn) }
    },
  },
  'small-maps': {
    items: 'small maps',
    size: 20_000,
    async prepare(size) {
      const { kv } = await startNode()
      const keys = Array.from({ length: size }, (_, at) => `key-${at}`)
      await fill(size, (at) => kv.update(keys[at]!, lastWriterMap, (map) => map.set('a', at).set('b', 1).set('c', 2)))
      return {
        '`KvStore.get` of a few': (turn) => assert(kv.get(keys[editedIndex(turn, size)]!, lastWriterMap)?.has('a')),
        '`KvStore.get` in a cycle': (turn) =>
          assert.equal(kv.get(keys[turn % size]!, lastWriterMap)?.get('a'), turn % size),
      }
    },
  },
  'deleted-keys': {
    items: 'deleted keys',
    size: 20_000,
    async prepare(size) {
      const node = await startNode()
      const writeAndDelete = (at: number) => write(node, `key-${at}`, at).then(() => node.kv.delete(`key-${at}`))
      await fill(size, writeAndDelete)
      return {
        '`KvStore.delete`': (turn) => writeAndDelete(editedIndex(turn, size)),
        '`KvStore.keys`': () => assert.equal(node.kv.keys().length, 0),
        ...whole({ '`KvStore.tombstones`': () => assert.equal(node.kv.tombstones().length, size) }),
      }
    },
  },
  watchers: watchers('watchers of other keys', ''),
  'prefix-watchers': watchers('watchers of other prefixes', '/'),
  waits: {
    items: 'pending `whenPropagated` calls',
    size: 5000,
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
      return { '`KvStore.update` of another key': (turn) => write(two, 'other', turn) }
    },
  },
  published: {
    items: 'published keys, each with a watcher',
    size: 20_000,
    async prepare(size) {
      const node = await startNode()
      await fill(size, (at) => node.publish(`key-${at}`, -1))
      await fill(size, (at) => keepReading(node.watchPublished(`key-${at}`)))
      return {
        '`HearsayNode.publish`': (turn) => node.publish(`key-${editedIndex(turn, size)}`, turn),
        '`HearsayNode.published`': (turn) => assert.equal(node.published(`key-${editedIndex(turn, size)}`).size, 1),
        '`HearsayNode.published` in a cycle': (turn) => assert.equal(node.published(`key-${turn % size}`).size, 1),
        '`HearsayNode.watchPublished`': (turn) => firstOf(node.watchPublished(`key-${turn % size}`)),
        '`HearsayNode.unpublish`': (turn) => node.publish('brief', turn).then(() => node.unpublish('brief')),
        ...monitoring(node),
      }
    },
  },
}
