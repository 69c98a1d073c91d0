/** Members, sharded state and leases. */
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createLeases, memoryLeases } from '@hearsay/lease'
import { createNode, type HearsayNode, memoryNetwork, observe, register } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'
import { encodePacket, Part } from '@hearsay/wire'
import { encodeMemberTags } from '@hearsay/wire/internal'
import { aliveOf } from '../../inputs.ts'
import { machineOf, tell } from '../../membership/member.ts'
import { type Collections, editedIndex, fill, firstOf, HOUR_MS, idOf, startNode, until, whole } from '../collection.ts'
import { interfacesOf, monitoring } from '../interfaces.ts'

const tagsOf = (at: number) => ({ role: at % 7 ? 'worker' : 'gateway', zone: `eu-west-1${'abc'[at % 3]}`, port: 8080 })

export const cluster: Collections = {
  'member-table': {
    items: 'members',
    size: 10_000,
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
  members: {
    items: 'members',
    size: 2000,
    async prepare(size) {
      // The members exist only as messages on a network in memory, so the node must not probe or dial them.
      const network = memoryNetwork()
      const node = await createNode({
        transport: network,
        replication: 'gossip',
        logger: false,
        tuning: { probe: { intervalMs: HOUR_MS } },
      })
      const sender = network.transport()
      await sender.listen({ onPacket() {}, onStream() {}, onDrop() {} })
      const nameOf = (at: number) => `checkout-7d9f8b6c5-${idOf(at)}`
      const announce = (at: number, incarnation: number) => {
        const meta = encodeMemberTags({ ...tagsOf(at), incarnation }, (message) => new Error(message))
        return sender.send(
          node.address,
          encodePacket([new Part({ ...aliveOf(at), node: nameOf(at), meta, incarnation })]),
          'probe',
        )
      }
      await fill(size, (at) => announce(at, 1))
      await until(() => node.members().length > size)
      const change = async (turn: number) => {
        const at = editedIndex(turn, size)
        announce(at, turn + 2)
        while (node.member(nameOf(at))!.tags.incarnation !== turn + 2) await nextTurn()
      }
      const { http, command } = await interfacesOf(node)
      return {
        'receive new tags': change,
        '`HearsayNode.member`': (turn) => assert(node.member(nameOf(turn % size))),
        '`HearsayNode.published`': () => node.published('load'),
        '`HearsayNode.events`': () => node.events().return?.(),
        '`HearsayNode.problems`': () => node.problems(),
        '`GET /ready`': () => http('GET /ready'),
        '`GET /api/v1/events`, `hearsay events`': () => command('events'),
        ...whole({
          ...monitoring(node),
          '`HearsayNode.members` after a change': (turn) => change(turn).then(() => node.members()),
          '`GET /api/v1/members`': () => http('GET /api/v1/members'),
          '`GET /memberlist`': () => http('GET /memberlist'),
          '`hearsay members`': () => command('members'),
        }),
      }
    },
  },
  peers: {
    items: 'running members',
    size: 30,
    async prepare(size) {
      const node = await startNode()
      const start = (at: number) => startNode({ join: [node.address], tags: tagsOf(at) })
      const peers: HearsayNode[] = []
      for (let at = 1; at < size; at++) peers.push(await start(at))
      await until(() => peers.every((peer) => peer.members().length === size))
      const { command } = await interfacesOf(node)
      return {
        '`HearsayNode.send`': (turn) => node.send(peers[0]!.name, turn),
        ...whole({
          '`HearsayNode.broadcast`': (turn) => node.broadcast(turn),
          '`HearsayNode.updateMeta`': (turn) => node.updateMeta(Uint8Array.of(turn)),
          '`HearsayNode.announce`': () => node.announce(),
          '`HearsayNode.join`': () => node.join([peers[0]!.address]),
          '`KvStore.whenPropagated`': (turn) =>
            node.kv.update('flag', register, (flag) => flag.set(turn)).then(() => node.kv.whenPropagated('flag')),
          '`observe`': () => observe([node.address]),
          '`hearsay doctor`': () => command('doctor', node.address),
          '`createNode`, `HearsayNode.leave`': async (turn) => (await start(turn)).leave(),
        }),
      }
    },
  },
  sharding: {
    items: 'sharded keys',
    size: 50_000,
    async prepare(size) {
      const node = await startNode()
      const counts = await shardedState(node, 'counts', {
        load: () => ({ count: 0 }),
        methods: { add: (state) => ++state.count },
      })
      await fill(size, (at) => counts.for(`key-${at}`).add())
      return {
        '`ShardedState.for`, and a call': (turn) => counts.for(`key-${editedIndex(turn, size)}`).add(),
        '`ShardedState.unload`': () =>
          counts
            .for('brief')
            .add()
            .then(() => counts.unload('brief')),
        '`ShardedState.delete`': () =>
          counts
            .for('brief')
            .add()
            .then(() => counts.delete('brief')),
        '`ShardedState.metrics`': () => counts.metrics(),
        ...monitoring(node),
        ...whole({ '`ShardedState.keys`': async () => assert.equal((await counts.keys()).length, size) }),
      }
    },
  },
  checkpoints: {
    items: 'sharded keys with `save`',
    size: 50_000,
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
    size: 10_000,
    async prepare(size) {
      const leases = createLeases({ store: memoryLeases(), durationMs: HOUR_MS })
      await fill(size, (at) => leases.hold(`held-${at}`))
      return {
        '`Leases.run`': (turn) => leases.run(`other-${editedIndex(turn, size)}`, () => {}),
        '`Leases.hold`': async (turn) => (await leases.hold(`other-${editedIndex(turn, size)}`)).release(),
        '`Leases.runOnce`': (turn) => leases.runOnce('report', () => 'sent', { tick: new Date(turn * 1000) }),
        '`Leases.leader`': () => leases.leader('scheduler').close(),
        '`Leases.watch`': (turn) => firstOf(leases.watch(`held-${turn % size}`)),
      }
    },
  },
}
