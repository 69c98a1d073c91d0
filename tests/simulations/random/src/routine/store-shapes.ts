/** The shapes of an application's data. Each is large enough that sending it whole stands out from other traffic. */
import { type HearsayNode, lastWriterMap, orSet, register } from '@hearsay/node'
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'

type Store = HearsayNode['kv']

/** A collection of numbered items. A change resolves with the key that it has written. */
export interface Shape {
  fill(kv: Store, random: () => number): Promise<unknown>
  put(kv: Store, item: number): Promise<string>
  remove(kv: Store, item: number): Promise<string>
}

export const ITEM_COUNT = 1000
const FILE_COUNT = 4
const FILE_BYTES = 128 * 1024
const KEY = 'items'

const items = upTo(ITEM_COUNT)
const map = lastWriterMap<number>()
const set = orSet<string>()

const write = (kv: Store, key: string, value: unknown): Promise<string> =>
  kv.update(key, register<unknown>(), (held) => held.set(value)).then(() => key)
const erase = (kv: Store, key: string): Promise<string> => kv.delete(key).then(() => key)

/** About 2.5 kB that compress well, as most JSON does. */
const ordersOf = (user: number) =>
  upTo(40).map((order) => ({ id: `order-${user}-${order}`, status: 'shipped', warehouse: 'europe-west', items: 1 }))

export const shapes = {
  'a large map': {
    fill: (kv) => kv.update(KEY, map, (empty) => items.reduce((all, item) => all.set(`item-${item}`, item), empty)),
    put: (kv, item) => kv.update(KEY, map, (all) => all.set(`item-${item}`, -item)).then(() => KEY),
    remove: (kv, item) => kv.update(KEY, map, (all) => all.delete(`item-${item}`)).then(() => KEY),
  },
  'many records': {
    fill: (kv) => Promise.all(items.map((item) => write(kv, `user/${item}`, ordersOf(item)))),
    put: (kv, item) => write(kv, `user/${item}`, ordersOf(-item)),
    remove: (kv, item) => erase(kv, `user/${item}`),
  },
  'a large set': {
    fill: (kv) => kv.update(KEY, set, (empty) => items.reduce((all, item) => all.add(`item-${item}`), empty)),
    put: (kv, item) => kv.update(KEY, set, (all) => all.add(`new-${item}`)).then(() => KEY),
    remove: (kv, item) => kv.update(KEY, set, (all) => all.delete(`item-${item}`)).then(() => KEY),
  },
  /** Large values that neither compress nor change, among small ones that change. */
  'files and flags': {
    fill: (kv, random) =>
      Promise.all([
        ...upTo(FILE_COUNT).map((file) =>
          write(
            kv,
            `file/${file}`,
            Uint8Array.from({ length: FILE_BYTES }, () => 256 * random()),
          ),
        ),
        ...items.map((item) => write(kv, `flag/${item}`, false)),
      ]),
    put: (kv, item) => write(kv, `flag/${item}`, true),
    remove: (kv, item) => erase(kv, `flag/${item}`),
  },
} as const satisfies Record<string, Shape>
