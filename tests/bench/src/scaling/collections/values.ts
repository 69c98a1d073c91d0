/** The parts of one value. */
import { counter, lastWriterMap, orSet } from '@hearsay/node'
import type { ValueType } from '../../../../../packages/kv/src/index.ts'
import { type Collections, editedIndex, startPair, until } from '../collection.ts'

const KEY = 'value'
const PARTS_PER_WRITE = 1000

/** A key on two connected nodes. */
interface ReplicatedValue<State> {
  update(edit: (state: State) => State): Promise<unknown>
  /** Applies `edit` for each index below `count`, and waits until the other node has `expectedSize` parts. */
  updateAll(count: number, edit: (state: State, at: number) => State, expectedSize?: number): Promise<void>
}

async function replicated<State extends { size: number }>(type: ValueType<State>): Promise<ReplicatedValue<State>> {
  const [one, two] = await startPair()
  return {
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
    sizes: [500, 50_000],
    async prepare(size) {
      const { update } = await mapOf(size)
      return { 'edit and merge one': (turn) => update((map) => map.set(`entry-${editedIndex(turn, size)}`, turn)) }
    },
  },
  'map-background': {
    items: 'entries of a map',
    sizes: [500, 100_000],
    paced: ['cpu'],
    async prepare(size) {
      const { update } = await mapOf(size)
      return { 'one edit a second': (turn) => update((map) => map.set(`entry-${editedIndex(turn, size)}`, turn)) }
    },
  },
  tombstones: {
    items: 'tombstones of a map',
    sizes: [200, 20_000],
    async prepare(size) {
      const { update, updateAll } = await mapOf(size)
      await updateAll(size, (map, at) => map.delete(`entry-${at}`), 0)
      return { 'edit and merge an entry': (turn) => update((map) => map.set('live', turn)) }
    },
  },
  set: {
    items: 'elements of a set',
    sizes: [200, 20_000],
    async prepare(size) {
      const { update, updateAll } = await replicated(orSet)
      await updateAll(size, (set, at) => set.add(at))
      return {
        'delete, add and merge one': async (turn) => {
          await update((set) => set.delete(editedIndex(turn, size)))
          await update((set) => set.add(editedIndex(turn, size)))
        },
      }
    },
  },
  counter: {
    items: 'past writers of a counter',
    sizes: [50, 5000],
    async prepare(size) {
      const [one, two] = await startPair()
      const counts = Array.from({ length: size }, (_, at) => [`writer-${at}`, { epochMs: Date.now(), added: 1 }])
      await one.kv.mergeIn(KEY, counter, counter.fromJson!({ counts: Object.fromEntries(counts) }))
      await until(() => two.kv.get(KEY, counter)?.value === size)
      return { 'add and merge': () => one.kv.update(KEY, counter, (count) => count.add(1)) }
    },
  },
}
