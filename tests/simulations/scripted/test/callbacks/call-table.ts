/**
 * Every public call that returns a promise. The calls are not awaited, as in an event handler whose client may
 * disconnect.
 */
import { createAdmin } from '@hearsay/admin'
import { createEtcdClient } from '@hearsay/etcd'
import { MultiClient, prefixed, register } from '@hearsay/kv'
import { createLeases, memoryLeases } from '@hearsay/lease'
import { Memberlist } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { createNode, defineKey, defineRequest, defineTopic, observe } from '@hearsay/node'
import {
  ClientPool,
  doBatch,
  doForReplicas,
  doMultiUntilQuorum,
  doUntilQuorum,
  ringDesc,
  whenInState,
  whenStable,
} from '@hearsay/ring'
import { consulRingStore, etcdRingStore, multiRingStore } from '@hearsay/ring-stores'
import { z } from 'zod'
import { logger, type Stage } from './stage.ts'

export type Calls = Readonly<Record<string, () => Promise<unknown>>>

const bytes = new Uint8Array([1, 2, 3])
const text = register<string>()
const instances = ['x', 'y', 'z'].map((address) => ({ address, zone: address }))
const replicas = { instances, maxErrors: 1 }

/** The calls of node `a` and of components on virtual time. */
export async function virtualCalls(stage: Stage, signal: AbortSignal): Promise<Calls> {
  const { a, b, system } = stage
  const options = { signal }
  const slowly = <T>(value: T): Promise<T> => stage.sleep(3).then(() => value)
  const slowSchema = z.number().refine(() => slowly(true))
  const rpc = defineRequest('rpc', { body: slowSchema, answer: slowSchema })
  const topic = a.topic(defineTopic('topic', { body: slowSchema }))
  for (const node of [a, b]) {
    node.handle('slow', slowly)
    node.rpc(rpc).handle(slowly)
  }
  await b.topic('topic').subscribe(slowly)
  const joined = async (key: string) => {
    await a.ring(key).join({ tokens: 1, onDrain: () => slowly(undefined) })
    return a.ring(key)
  }
  const [ring, leaving, changing] = [await joined('ring'), await joined('leaving'), await joined('changing')]
  const forgetting = await joined('forgetting')
  const [joining, observing] = [a.ring('joining'), a.ring('observing')]
  const partitions = a.partitionRing('partitions')
  const owner = stage.own(partitions.own({ instanceId: 'a', partition: 1 }))
  await owner.joined
  const set = (state: ReturnType<typeof text.empty>) => slowly(state.set('x'))
  const key = a.kv.key(defineKey<number>('typed'))
  const multi = new MultiClient({ stores: { a: a.kv, b: b.kv }, primary: 'a', mirror: true, logger })
  const multiRings = multiRingStore({ stores: { a: a.kv, b: b.kv }, primary: 'a', logger })
  const leases = stage.own(createLeases({ store: memoryLeases(), logger, system }))
  const pool = stage.own(new ClientPool({ create: slowly, system }))
  const admin = stage.own(createAdmin(a, { authorize: () => true, logger }))
  const serf = await stage.node({ profile: 'serf' })
  const [list, peer, unstarted] = ['list', 'peer', 'unstarted'].map((name) =>
    stage.own(new Memberlist({ name, logger, ...stage.process() })),
  ) as [Memberlist, Memberlist, Memberlist]
  const [messaging, peerMessaging] = [list, peer].map((each) => stage.own(new Messaging(each, { system })))
  peerMessaging!.handle('slow', slowly)
  await Promise.all([list.start(), peer.start()])
  await list.join([peer.address])
  const iterators = {
    'node.events': a.events(options),
    'node.messages': a.messages(options),
    'node.watchPublished': a.watchPublished('key', options),
    'presence.watch': a.presence('room').watch(options),
    'kv.watch': a.kv.watch('key', options),
    'key.watch': key.watch(options),
    'ring.changes': ring.changes({ ...options, initial: false }),
    'partitionRing.changes': partitions.changes({ ...options, initial: false }),
    'leases.watch': leases.watch('lease', options),
    'leases.leader': leases.leader('leader')[Symbol.asyncIterator](),
    'memberlist.events': list.events(options),
  }
  const ofMember = (to: string): Calls => ({
    [`node.send to ${to}`]: () => a.send(to, 1, options),
    [`node.request to ${to}`]: () => a.request(to, 'slow', 1, options),
    [`node.notify to ${to}`]: () => a.notify(to, 'slow', 1, options),
    [`retained node.notify to ${to}`]: () => a.notify(to, 'slow', 1, { signal, retain: true }),
    [`rpc.request to ${to}`]: () => a.rpc(rpc).request(to, 1, options),
    [`rpc.notify to ${to}`]: () => a.rpc(rpc).notify(to, 1, options),
  })
  return {
    ...Object.fromEntries(Object.entries(iterators).map(([title, iterator]) => [title, () => iterator.next()])),
    ...ofMember('a'),
    ...ofMember('b'),
    createNode: () => {
      const { system, transport } = stage.process()
      return createNode({ name: 'c', logger, system, transport, join: [b.address], signal })
    },
    'unreliable node.send': () => a.send('b', bytes, { signal, reliable: false }),
    'node.broadcast': () => a.broadcast(1, { to: 'all', signal }),
    'node.announce': () => a.announce(options),
    'node.join': () => a.join([b.address], options),
    'node.updateMeta': () => a.updateMeta(bytes, options),
    'node.publish': () => a.publish('key', 1),
    'node.unpublish': () => a.unpublish('key'),
    'node.leave': () => serf.leave(options),
    'serf.updateTags': () => serf.serf!.updateTags({ role: 'web' }),
    'topic.subscribe': () => topic.subscribe(slowly, options),
    'topic.publish': () => topic.publish(1, options),
    'topic.publish without a schema': () => a.topic('topic').publish(1, options),
    'kv.update': () => a.kv.update('update', text, set, options),
    'kv.cas': () => a.kv.cas('cas', text, (state) => set(state ?? text.empty()), options),
    'kv.mergeIn': () => a.kv.mergeIn('mergeIn', text, text.empty().set('x')),
    'kv.delete': () => a.kv.delete('delete'),
    'kv.whenPropagated': () => a.kv.whenPropagated('ring', options),
    'kv.idle': () => a.kv.idle(),
    'kv.flushed': () => a.kv.flushed(signal),
    'key.set': () => key.set(1),
    'key.update': () => key.update(() => slowly(2), options),
    'key.delete': () => key.delete(),
    'prefixed.update': () => prefixed(a.kv, 'prefix/').update('key', text, set, options),
    'MultiClient.update': () => multi.update('multi', text, set, options),
    'MultiRingStore.update': () => multiRings.update('multi-ring', ringDesc, (state) => state),
    'ring.join': () => joining.join({ tokens: 1, signal }),
    'ring.join with an observe period': () => observing.join({ tokens: 1, observePeriodMs: 5, signal }),
    'ring.leave': () => leaving.leave(options),
    'ring.setState': () => changing.setState('LEAVING'),
    'ring.setReadOnly': () => ring.setReadOnly(true),
    'ring.forget': () => forgetting.forget('a', { evenIfHealthy: true }),
    'ring.request': () => ring.request('key', 'slow', 1, options),
    'ring.rpc': () => ring.rpc(rpc).request('key', 1, options),
    whenInState: () => whenInState(ring, 'a', 'ACTIVE', { signal, system }),
    whenStable: () => whenStable(ring, { minStableMs: 5, signal, system }),
    'editor.setStateChangeLock': () => partitions.editor.setStateChangeLock(1, true),
    'owner.leave': () => owner.leave(),
    doUntilQuorum: () => doUntilQuorum({ replicas, call: slowly, signal }),
    doMultiUntilQuorum: () => doMultiUntilQuorum({ replicaSets: [replicas], call: slowly, signal }),
    doForReplicas: () => doForReplicas({ replicas, call: slowly, signal }),
    doBatch: () => doBatch({ ring: { instances, get: () => replicas }, keys: ['key'], send: slowly, signal }),
    'pool.get': () => pool.get('x'),
    'leases.run': () => leases.run('lease', slowly, options),
    'leases.run that has to wait': () => leases.run('lease', slowly, options),
    'leases.hold': () => leases.hold('hold', options),
    'leases.runOnce': () => leases.runOnce('job', slowly, { everyMs: 60_000, signal }),
    'admin.fetch': () => admin.fetch(new Request('http://localhost/api/v1/members', options)),
    'memberlist.start': () => unstarted.start(),
    'memberlist.join': () => list.join([peer.address], options),
    'memberlist.send': () => list.send('peer', bytes, options),
    'memberlist.ping': () => list.ping('peer', options),
    'memberlist.exchangeWith': () => list.exchangeWith('peer', options),
    'memberlist.updateMeta': () => list.updateMeta(bytes, options),
    'messaging.send': () => messaging!.send('peer', bytes, options),
    'messaging.notify': () => messaging!.notify('peer', 'slow', bytes, options),
    'messaging.request': () => messaging!.request('peer', 'slow', bytes, options),
    'messaging.announce': () => messaging!.announce(options),
  }
}

/** The calls of clients that have only real sockets. `address` is a server on loopback that never answers. */
export function socketCalls(address: string, signal: AbortSignal): { calls: Calls; close(): void } {
  const options = { signal }
  const endpoints = [`http://${address}`]
  const etcd = createEtcdClient({ endpoints })
  const stores = { etcd: etcdRingStore({ endpoints, logger }), consul: consulRingStore({ address, logger }) }
  const calls: Record<string, Calls[string]> = {
    observe: () => observe([address], options),
    'etcd.range': () => etcd.range({ key: 'key' }, options),
    'etcd.put': () => etcd.put('key', 'value', options),
    'etcd.delete': () => etcd.delete({ key: 'key' }, options),
    'etcd.txn': () => etcd.txn({ compare: [], success: [] }, options),
    'etcd.grantLease': () => etcd.grantLease(10, options),
    'etcd.renewLease': () => etcd.renewLease(1n, options),
    'etcd.leaseTimeToLive': () => etcd.leaseTimeToLive(1n, options),
    'etcd.revokeLease': () => etcd.revokeLease(1n, options),
  }
  for (const [name, store] of Object.entries(stores)) {
    calls[`${name} store: load`] = () => store.load('ring')
    calls[`${name} store: update`] = () => store.update('ring', ringDesc, (ring) => ring, options)
    calls[`${name} store: readRings`] = () => store.readRings('rings/')
  }
  return {
    calls,
    close() {
      for (const client of [etcd, ...Object.values(stores)]) client.close()
    },
  }
}
