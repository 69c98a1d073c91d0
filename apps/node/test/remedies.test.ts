// Goal: the advice in an error or warning names the options and methods of the API in use.
// Method: each mistake is made once with a node and once with the underlying component.
import { KvStore, register } from '@hearsay/kv'
import { Memberlist, nodeSystem } from '@hearsay/membership'
import { Messaging } from '@hearsay/messaging'
import { Ring } from '@hearsay/ring'
import { type MemoryNetwork, memoryNetwork } from '@hearsay/transport'
import { expect, it, onTestFinished } from 'vitest'
import { soon, start, tuning } from './nodes.ts'

const custom = { ...register, codecId: 'custom' }

/** A logger that keeps the message of each warning by its code. */
function warningLog() {
  const messages = new Map<unknown, string>()
  const keep = (message: string, fields?: { readonly code?: unknown }) => void messages.set(fields?.code, message)
  return { messages, logger: { debug() {}, info() {}, warn: keep, error: keep } }
}

async function startMemberlist(options: ConstructorParameters<typeof Memberlist>[0]): Promise<Memberlist> {
  const memberlist = new Memberlist({ tuning, logger: false, ...options })
  onTestFinished(() => memberlist.close())
  await memberlist.start()
  return memberlist
}

it('the error for writing an undeclared value type suggests `types` for a KvStore and `values` for a node', async () => {
  const node = await start({ transport: memoryNetwork() })
  const write = (store: KvStore) => store.mergeIn('key', custom, custom.empty())
  await expect(write(new KvStore())).rejects.toThrow('with the `types` option or `store.declare`.')
  await expect(write(node.kv)).rejects.toThrow('with the `values` option or `kv.declare`.')
})

it('the warning for receiving an undeclared value type suggests `types` for a KvStore and `values` for a node', async () => {
  const [ofStore, ofNode] = [warningLog(), warningLog()]
  const writer = new KvStore({ types: [custom] })
  await writer.update('key', custom, (state) => state.set(1))
  const node = await start({ transport: memoryNetwork(), logger: ofNode.logger })
  for (const store of [new KvStore({ logger: ofStore.logger }), node.kv]) {
    store.delegate().mergeRemoteState(writer.delegate().localState(false), false, { from: 'a', channel: 'stream' })
    await store.idle()
  }
  expect(ofStore.messages.get('HEARSAY_VALUE_REFUSED')).toMatch(/the `types` option or `store.declare`$/)
  expect(ofNode.messages.get('HEARSAY_VALUE_REFUSED')).toMatch(/the `values` option or `kv.declare`$/)
})

it('the whenPropagated error of an unreplicated store suggests delegate() for a KvStore and `kvTraffic` for a node', async () => {
  const node = await start({ transport: memoryNetwork(), kvTraffic: false })
  const wait = async (store: KvStore) => {
    await store.update('key', register, (state) => state.set(1))
    await store.whenPropagated('key')
  }
  await expect(wait(new KvStore())).rejects.toThrow('Pass store.delegate() to memberlist.use()')
  await expect(wait(node.kv)).rejects.toThrow('only with kvTraffic')
})

it('the warning for a duplicate instance id suggests `instance.id` for a Ring and `instanceId` for a node', async () => {
  const [ofRing, ofNode] = [warningLog(), warningLog()]
  const node = await start({ transport: memoryNetwork(), logger: ofNode.logger })
  const timing = { heartbeatPeriodMs: 50 }
  const instance = { id: 'same', address: 'a:1' }
  const ring = new Ring({ ...timing, key: 'ring', store: node.kv, instance, logger: ofRing.logger })
  onTestFinished(() => ring.close())
  await ring.join()
  await node.ring('ring', { ...timing, instanceId: 'same', address: 'b:1' }).join()
  await soon(() => {
    expect(ofRing.messages.get('HEARSAY_RING_ID_IN_USE')).toMatch(/\(instance\.id\)$/)
    expect(ofNode.messages.get('HEARSAY_RING_ID_IN_USE')).toMatch(/\(instanceId, -ring\.instance-id\)$/)
  })
})

it('errors for invalid node.ring options use the option names of node.ring, not those of Ring', async () => {
  const node = await start({ transport: memoryNetwork() })
  expect(() => node.ring('ring', { instanceId: '' })).toThrow(/^instanceId: must be a non-empty string/)
  expect(() => node.ring('ring', { instanceID: 'a' } as never)).toThrow('did you mean instanceId?')
  expect(() => node.ring('ring', { tokenFile: 'a' } as never)).toThrow('did you mean tokensFile?')
  expect(() => node.ring('ring', { unheardOf: 1 } as never)).toThrow(
    /there are instanceId, address, zone, (?!.*deaths)/,
  )
  expect(() => new Ring({ key: 'ring', store: node.kv, instance: { id: '', address: 'a:1' } })).toThrow(
    /^instance\.id: /,
  )
})

it('the advice for blocked packets suggests tcpTransport() for a Memberlist and the transport option for a node', async () => {
  const network = memoryNetwork()
  const withoutPackets = () => Object.assign(network.transport(), { send() {} })
  const memberlist = await startMemberlist({ name: 'a', transport: withoutPackets() })
  const node = await start({ transport: withoutPackets(), join: [memberlist.address] })
  await soon(() => {
    expect(memberlist.problems()[0]?.message).toContain('or use tcpTransport() on all members')
    expect(node.problems()[0]?.message).toContain("or set transport: 'tcp'")
  })
})

it("the advice for a loopback address suggests the transport's advertiseAddress for a Memberlist and the node option for a node", async () => {
  const system = { ...nodeSystem(), hostAddresses: () => ['127.0.0.1', '10.0.0.1'] }
  const options = (network: MemoryNetwork) => ({
    name: 'a',
    system,
    transport: network.transport({ address: '127.0.0.1:7946' }),
  })
  const members = [await startMemberlist(options(memoryNetwork())), await start(options(memoryNetwork()))]
  const results = await Promise.all(members.map((member) => member.join(['10.0.0.2:7946'])))
  expect(results.map((result) => /\(advertiseAddress[^)]*\)/.exec(JSON.stringify(result))?.[0])).toEqual([
    '(advertiseAddress of the transport)',
    '(advertiseAddress, -memberlist.advertise-addr)',
  ])
})

it('the error for an undeliverable call has a remedy, on Messaging as on a node', async () => {
  const transport = memoryNetwork()
  const plain = await startMemberlist({ name: 'plain', transport })
  const memberlist = new Memberlist({ name: 'a', transport, logger: false })
  const messaging = new Messaging(memberlist)
  onTestFinished(() => {
    messaging.close()
    return memberlist.close()
  })
  await memberlist.start()
  await memberlist.join([plain.address])
  const node = await start({ transport, join: [plain.address] })
  await expect(messaging.request('plain', 'x')).rejects.toThrow('Use send() with bytes.')
  await expect(node.request('plain', 'x')).rejects.toThrow('Use send() with bytes.')
  await expect(messaging.send('nobody', 'x')).rejects.toThrow('Use a name from members().')
  await expect(node.request('nobody', 'x')).rejects.toThrow('Use a name from members().')
})
