/** Members, rings, sharded state and leases. */
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { RingDesc, ringDesc } from '@hearsay/ring'
import { shardedState } from '@hearsay/sharding'
import { encodePair } from '../../../../../packages/kv/src/replica/codec.ts'
import { createLeases, memoryLeases } from '../../../../../packages/lease/src/index.ts'
import { aliveOf } from '../../inputs.ts'
import { machineOf, tell } from '../../membership/member.ts'
import { NOW_S, ringOf } from '../../ring/rings.ts'
import {
  type Collections,
  editedIndex,
  fill,
  HOUR_MS,
  keepReading,
  startNode,
  startPair,
  until,
} from '../collection.ts'

/** The heartbeats of a generated ring are years old, and must not time out. */
const ringOptions = { heartbeatTimeoutMs: Date.now() - NOW_S * 1000 + HOUR_MS }

export const cluster: Collections = {
  members: {
    items: 'members',
    sizes: [100, 10_000],
    async prepare(size) {
      const machine = machineOf(size)
      return {
        'apply an alive message': (turn) => {
          const alive = aliveOf(editedIndex(turn, size))
          tell(machine, { ...alive, incarnation: alive.incarnation + turn + 1 })
        },
      }
    },
  },
  instances: {
    items: 'ring instances',
    sizes: [30, 3000],
    async prepare(size) {
      const node = await startNode()
      const initial = ringOf({ instances: size, zones: 3, tokens: 512 })
      await node.kv.mergeIn('ring', ringDesc, ringDesc.decode(ringDesc.encode(initial)))
      const ring = node.ring('ring', ringOptions)
      keepReading(ring.changes())
      const entries = [...initial]
      const delegate = node.kv.delegate()
      return {
        '`owner()`': (turn) => assert(ring.owner(`key-${turn}`)),
        'receive a heartbeat, and read the ring': async (turn) => {
          const [id, entry] = entries[turn % size]!
          const value = ringDesc.encode(RingDesc.single(id, entry.withDate(NOW_S + 1 + Math.floor(turn / size))))
          const pair = { key: 'ring', value, codecId: ringDesc.codecId, deleted: false, updateTimeMs: 0 as never }
          const before = node.kv.get('ring')
          delegate.onMessage(encodePair(pair), { from: node.address, channel: 'packet' })
          while (node.kv.get('ring') === before) await nextTurn()
          assert(ring.owner(`key-${turn}`) && ring.instances().length === size)
        },
      }
    },
  },
  rings: {
    items: 'rings',
    sizes: [10, 1000],
    async prepare(size) {
      const [one, two] = await startPair()
      two.handle('echo', (body) => body)
      await fill(size, (at) => two.ring(`ring-${at}`, { heartbeatPeriodMs: 30_000 }).join({ tokens: 4 }))
      await fill(size, (at) => until(() => one.ring(`ring-${at}`).owner('key') !== undefined))
      return { '`ring.request()`': (turn) => one.ring(`ring-${editedIndex(turn, size)}`).request('key', 'echo', turn) }
    },
  },
  sharding: {
    items: 'sharded keys',
    sizes: [500, 50_000],
    async prepare(size) {
      const counts = await shardedState(await startNode(), 'counts', {
        load: () => ({ count: 0 }),
        methods: { add: (state) => ++state.count },
      })
      await fill(size, (at) => counts.for(`key-${at}`).add())
      return { call: (turn) => counts.for(`key-${editedIndex(turn, size)}`).add() }
    },
  },
  checkpoints: {
    items: 'sharded keys with `save`',
    sizes: [500, 50_000],
    paced: ['cpu'],
    async prepare(size) {
      const counts = await shardedState(await startNode(), 'counts', {
        load: () => ({ count: 0, version: 0 }),
        version: 'version',
        save: (_key, state) => ++state.version > 0,
        methods: { add: (state) => ++state.count },
      })
      await fill(size, (at) => counts.for(`key-${at}`).add())
      return { 'one call a second': (turn) => counts.for(`key-${editedIndex(turn, size)}`).add() }
    },
  },
  leases: {
    items: 'held leases',
    sizes: [100, 10_000],
    async prepare(size) {
      const leases = createLeases({ store: memoryLeases(), durationMs: HOUR_MS })
      await fill(size, (at) => leases.hold(`held-${at}`))
      return { 'acquire and release another': (turn) => leases.run(`other-${editedIndex(turn, size)}`, () => {}) }
    },
  },
}
