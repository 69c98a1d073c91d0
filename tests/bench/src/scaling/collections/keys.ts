/** One node with many keys of mixed types, through every interface. */
import assert from 'node:assert/strict'
import { counter, defineKey, KvStore, lastWriterMap, orSet, register } from '@hearsay/node'
import {
  type Collections,
  editedIndex,
  fill,
  firstOf,
  HOUR_MS,
  idOf,
  keepReading,
  startNode,
  whole,
} from '../collection.ts'
import { interfacesOf, monitoring } from '../interfaces.ts'

const TENANTS = 97
const prefixOf = (at: number): string => `tenants/org-${idOf(at % TENANTS)}`
const sessionOf = (at: number): string => `${prefixOf(at)}/sessions/${idOf(at)}`
const sessionValue = (at: number) => ({ user: `user-${idOf(at)}`, roles: ['reader', 'editor'], seenAt: 1.7e12 + at })

/** Seven keys in ten are registers, of which some expire. The others are maps, sets and counters. */
function add(kv: KvStore, at: number): Promise<unknown> {
  const key = `${prefixOf(at)}/projects/${idOf(at)}`
  if (at % 10 === 7) return kv.update(`${key}/flags`, lastWriterMap, (map) => map.set('beta', true).set('quota', at))
  if (at % 10 === 8) return kv.update(`${key}/owners`, orSet, (set) => set.add(idOf(at)).add(idOf(at + 1)))
  if (at % 10 === 9) return kv.update(`${key}/views`, counter, (count) => count.add(at))
  return kv.update(sessionOf(at), register, (state) =>
    state.set(sessionValue(at), at % 3 ? {} : { ttlMs: HOUR_MS + at }),
  )
}

export const keys: Collections = {
  keys: {
    items: 'keys',
    size: 100_000,
    async prepare(size) {
      const node = await startNode()
      const { kv } = node
      await fill(size, (at) => add(kv, at))
      await node.ring('workers').join()
      const { http, text, firstEvent, command, commandWithInput } = await interfacesOf(node)
      const backup = await text('/api/v1/backup')
      const keyOf = (turn: number) => sessionOf(10 * editedIndex(turn, Math.floor(size / 10)))
      const pathOf = (key: string) => `/api/v1/kv/${encodeURIComponent(key)}`
      const typed = (turn: number) => kv.key(defineKey<object>(keyOf(turn)))
      const hits = kv.key(defineKey('stats/hits', { type: counter }))
      const brief = kv.key(defineKey<number>('brief'))
      await hits.update((count) => count.add(1))
      return {
        '`KvStore.get`, `KvStore.entry`': (turn) => assert(kv.get(keyOf(turn), register) && kv.entry(keyOf(turn))),
        '`KvStore.cas`': (turn) => kv.cas(keyOf(turn), register, (state) => state!.set(sessionValue(turn))),
        '`KvStore.mergeIn`': (turn) => kv.mergeIn(keyOf(turn), register, register.empty().set(sessionValue(turn))),
        '`KvStore.keys` with one match': () => assert.equal(kv.keys('stats/').length, 1),
        '`KvStore.tombstones`': () => kv.tombstones(),
        '`KvStore.remembered`': () => kv.remembered('workers'),
        '`KvStore.declare`': () => kv.declare(register),
        '`KvStore.watch` of a prefix': (turn) =>
          Promise.all([firstOf(kv.watch('tenants/')), typed(turn).set({ turn })]),
        '`KvStore.metrics`': () => kv.metrics(),
        '`KvStore.undeclared`, `KvStore.hints`, `KvStore.withheld`': () => [kv.undeclared(), kv.hints(), kv.withheld()],
        '`KvStore.ringKeys`, `HearsayNode.rings`': () => assert.deepEqual(node.rings(), kv.ringKeys()),
        '`KvStore.key`, `TypedKey.get`': (turn) => assert(typed(turn).get()),
        '`TypedKey.set`': (turn) => typed(turn).set(sessionValue(turn)),
        '`TypedKey.update`': (turn) => typed(turn).update((value) => ({ ...value, turn })),
        '`TypedKey.delete`': (turn) => brief.set(turn).then(() => brief.delete()),
        '`TypedKey.watch`': (turn) => firstOf(typed(turn).watch()),
        '`CrdtKey.watch`, `CrdtKey.get`': () => firstOf(hits.watch()).then(() => hits.get()),
        '`CrdtKey.delete`, `CrdtKey.update`': () => hits.delete().then(() => hits.update((count) => count.add(1))),
        ...monitoring(node),
        '`GET /api/v1/kv`, a page of 100': (turn) => http(`GET /api/v1/kv?limit=100&after=${keyOf(turn)}`),
        '`GET /api/v1/kv/{key}`': (turn) => http(`GET ${pathOf(keyOf(turn))}`),
        '`PUT /api/v1/kv/{key}`': (turn) =>
          http(`PUT ${pathOf(keyOf(turn))}`, JSON.stringify({ value: sessionValue(turn) })),
        '`DELETE /api/v1/kv/{key}`': (turn) => brief.set(turn).then(() => http(`DELETE ${pathOf('brief')}`)),
        '`GET /api/v1/kv/{key}/watch`': (turn) => firstEvent(`${pathOf(keyOf(turn))}/watch`),
        '`GET /api/v1/rings`': () => http('GET /api/v1/rings'),
        '`GET /memberlist`': () => http('GET /memberlist'),
        '`POST /memberlist`': () => http('POST /memberlist?deleteMessages=true', new URLSearchParams()),
        '`GET /`': () => http('GET /'),
        '`hearsay kv get`': (turn) => command('kv', 'get', keyOf(turn)),
        '`hearsay kv put`': (turn) => command('kv', 'put', keyOf(turn), JSON.stringify(sessionValue(turn))),
        '`hearsay kv delete`': (turn) => brief.set(turn).then(() => command('kv', 'delete', 'brief')),
        '`hearsay kv watch`': (turn) => command('kv', 'watch', keyOf(turn)),
        '`hearsay completion` of a key': () => command('complete', 'bash', 'hearsay kv get stats/'),
        ...whole({
          '`KvStore.keys`': () => assert(kv.keys().length > size),
          '`KvStore.entries`': () => assert(kv.entries().length > size),
          '`GET /api/v1/kv`, `hearsay kv`, `hearsay kv list`': () => command('kv', 'list'),
          '`GET /memberlist` as JSON': () => http('GET /memberlist', undefined, 'application/json'),
          '`GET /api/v1/backup`, `hearsay kv backup`': () => command('kv', 'backup'),
          '`POST /api/v1/restore`, `hearsay kv restore`': () => commandWithInput(backup, 'kv', 'restore'),
          '`hearsay observe`': () => command('observe', node.address, '--timeout', '1m'),
          '`hearsay doctor`': () => command('doctor', node.address, '--timeout', '1m'),
        }),
      }
    },
  },
  'live-page': {
    items: 'keys, with the live page open',
    size: 100_000,
    paced: ['cpu', 'turn'],
    async prepare(size) {
      const node = await startNode()
      await fill(size, (at) => add(node.kv, at))
      const { events } = await interfacesOf(node)
      return {
        'one write a second': async (turn) => {
          // Opening the page counts toward the longest turn.
          if (turn === 0) keepReading(await events('/api/v1/overview'))
          await add(node.kv, editedIndex(turn, size))
        },
      }
    },
  },
  snapshot: {
    items: 'keys',
    size: 20_000,
    async prepare(size) {
      const { kv } = await startNode()
      await fill(size, (at) => add(kv, at))
      const snapshot = kv.snapshot()
      return whole({
        '`KvStore.snapshot`': () => kv.snapshot(),
        '`KvStore.restore`': () => new KvStore().restore(snapshot),
      })
    },
  },
}
