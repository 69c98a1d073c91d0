/** The parts of one value. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ValueType } from '@hearsay/kv'
import { counter, type HearsayNode, lastWriterMap, orSet } from '@hearsay/node'
import { type Collections, editedIndex, startPair, until, whole } from '../collection.ts'
import { interfacesOf } from '../interfaces.ts'

const KEY = 'value'
const PARTS_PER_WRITE = 1000
const LARGE_ENTRY_BYTES = 20_000
/** Time after which a change has left with its batch. */
const BROADCAST_MS = 5

/** A key on two connected nodes. */
interface ReplicatedValue<State> {
  readonly node: HearsayNode
  get(): State
  update(edit: (state: State) => State): Promise<unknown>
  /** Applies `edit` for each index below `count`, and waits until the other node has `expectedSize` parts. */
  updateAll(count: number, edit: (state: State, at: number) => State, expectedSize?: number): Promise<void>
}

async function replicated<State extends { size: number }>(type: ValueType<State>): Promise<ReplicatedValue<State>> {
  const [one, two] = await startPair()
  return {
    node: one,
    get: () => one.kv.get(KEY, type)!,
    update: (edit) => one.kv.update(KEY, type, edit),
    async updateAll(count, edit, expectedSize = count) {
      for (let from = 0; from < count; from += PARTS_PER_WRITE) {
        const indexes = Array.from({ length: Math.min(PARTS_PER_WRITE, count - from) }, (_, at) => from + at)
        await one.kv.update(KEY, type, (state) => indexes.reduce(edit, state))
      }
      await until(() => (two.kv.get(KEY, type)?.size ?? 0) === expectedSize)
    },
  }
}

async function mapOf(size: number): Promise<ReplicatedValue<ReturnType<typeof lastWriterMap.empty>>> {
  const value = await replicated(lastWriterMap)
  await value.updateAll(size, (map, at) => map.set(`entry-${at}`, -1))
  return value
}

export const values: Collections = {
  map: {
    items: 'entries of a map',
    size: 50_000,
    async prepare(size) {
      const { node, get, update } = await mapOf(size)
      const { http, command } = await interfacesOf(node)
      const nameOf = (turn: number) => `entry-${editedIndex(turn, size)}`
      const edit = (turn: number) => update((map) => map.set(nameOf(turn), turn))
      const oneEntry = (turn: number) => ({ entries: { [nameOf(turn)]: { value: turn } } })
      return {
        '`LastWriterMap.set`': edit,
        '`LastWriterMap.delete`': (turn) =>
          update((map) => map.set('brief', turn)).then(() => update((map) => map.delete('brief'))),
        '`LastWriterMap.get`, `LastWriterMap.has`': (turn) =>
          assert(get().has(nameOf(turn)) && get().get(nameOf(turn)) !== undefined),
        '`KvStore.whenPropagated` after an edit': (turn) => edit(turn).then(() => node.kv.whenPropagated(KEY)),
        '`hearsay kv put` of one entry': (turn) =>
          command('kv', 'put', '--stored', KEY, JSON.stringify(oneEntry(turn))),
        ...whole({
          '`LastWriterMap.entries` after an edit': (turn) =>
            edit(turn).then(() => assert.equal([...get().entries()].length, size)),
          '`GET /api/v1/kv/{key}` after an edit': (turn) => edit(turn).then(() => http(`GET /api/v1/kv/${KEY}`)),
          '`GET /memberlist` of the key': () => http(`GET /memberlist?viewKey=${KEY}&format=json`),
          // So large a difference from the last confirmation is found by hashing every entry, as in a first call.
          '`KvStore.whenPropagated` that compares the entries': async (turn) => {
            await update((map) => map.set('large', String(turn).padEnd(LARGE_ENTRY_BYTES)))
            await sleep(BROADCAST_MS)
            await node.kv.whenPropagated(KEY)
          },
        }),
      }
    },
  },
  'map-background': {
    items: 'entries of a map',
    size: 100_000,
    paced: ['cpu'],
    async prepare(size) {
      const { update } = await mapOf(size)
      return { 'one edit a second': (turn) => update((map) => map.set(`entry-${editedIndex(turn, size)}`, turn)) }
    },
  },
  tombstones: {
    items: 'tombstones of a map',
    size: 20_000,
    async prepare(size) {
      const { update, updateAll } = await mapOf(size)
      await updateAll(size, (map, at) => map.delete(`entry-${at}`), 0)
      return { '`LastWriterMap.set`': (turn) => update((map) => map.set('live', turn)) }
    },
  },
  set: {
    items: 'elements of a set',
    size: 20_000,
    async prepare(size) {
      const { get, update, updateAll } = await replicated(orSet)
      await updateAll(size, (set, at) => set.add(at))
      return {
        '`OrSet.has`': (turn) => assert(get().has(turn % size)),
        ...whole({ '`OrSet.values`': () => assert.equal([...get().values()].length, size) }),
        '`OrSet.delete`, `OrSet.add`': async (turn) => {
          await update((set) => set.delete(editedIndex(turn, size)))
          await update((set) => set.add(editedIndex(turn, size)))
        },
      }
    },
  },
  counter: {
    items: 'past writers of a counter',
    size: 5000,
    async prepare(size) {
      const [one, two] = await startPair()
      const counts = Array.from({ length: size }, (_, at) => [`writer-${at}`, { epochMs: Date.now(), added: 1 }])
      await one.kv.mergeIn(KEY, counter, counter.fromJson!({ counts: Object.fromEntries(counts) }))
      await until(() => two.kv.get(KEY, counter)?.value === size)
      return {
        '`Counter.add`': () => one.kv.update(KEY, counter, (count) => count.add(1)),
        ...whole({
          '`Counter.clear`': () =>
            one.kv
              .update(KEY, counter, (count) => count.add(1))
              .then(() => one.kv.update(KEY, counter, (count) => count.clear())),
        }),
      }
    },
  },
}
