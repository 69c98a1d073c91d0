// Goal: every lost message is reported, and a short outage loses none. Method: injected call failures and network
// partitions.
import type { HearsayNode } from '@hearsay/node'
import { expect, it } from 'vitest'
import { type ClusterNode, Emitter } from '../src/index.ts'
import { cluster, once, settled, site } from './cluster.ts'

/** Copies the methods that the adapter uses, so that a test can replace one. */
const narrow = (node: HearsayNode): ClusterNode => ({
  name: node.name,
  handle: node.handle.bind(node),
  notify: node.notify.bind(node),
  request: node.request.bind(node),
  publish: node.publish.bind(node),
  unpublish: node.unpublish.bind(node),
  published: node.published.bind(node),
  watchPublished: node.watchPublished.bind(node),
  members: node.members.bind(node),
  on: node.on.bind(node),
  off: node.off.bind(node),
})

/** A node whose next notification is refused, as when the queue for its receiver is full. */
function overloaded(node: HearsayNode) {
  const state = { refuses: false }
  const notify: ClusterNode['notify'] = async (...args) => {
    if (!state.refuses) return node.notify(...args)
    state.refuses = false
    throw Object.assign(new Error('the queue is full'), { code: 'MEMBER_SLOW' })
  }
  return { node: { ...narrow(node), notify }, state }
}

it.each([true, false])('both servers warn of a rejected broadcast (reconnectClientsOnGap: %s)', async (reconnects) => {
  const nodes = cluster()
  const { node, state } = overloaded(await nodes.add())
  const [a, b] = [await site(node), await site(await nodes.add(), { reconnectClientsOnGap: reconnects })]
  await settled([a.io, b.io])
  a.io.emit('first')
  await once(b.client, 'first')
  const reconnected = once(b.client, 'connect')
  state.refuses = true
  a.io.emit('lost')
  await expect.poll(() => b.warnings).toEqual(['HEARSAY_SOCKET_IO_GAP'])
  expect(a.warnings).toEqual(['HEARSAY_SOCKET_IO_UNREACHED'])
  if (reconnects) await reconnected
  a.io.emit('next')
  await once(b.client, 'next')
  expect(b.socket.connected).toBe(!reconnects)
})

it('events emitted on both sides of a short partition are delivered', async () => {
  const nodes = cluster()
  const sites = [await site(await nodes.add()), await site(await nodes.add())]
  const servers = sites.map(({ io }) => io)
  nodes.network.cut(nodes.all[0]!.address, nodes.all[1]!.address, 'both')
  await settled(servers, 1)
  const heard = sites.map(({ client }, index) => once(client, `from ${1 - index}`))
  for (const [index, io] of servers.entries()) io.emit(`from ${index}`, index)
  nodes.network.heal()
  expect(await Promise.all(heard)).toEqual([[1], [0]])
  await settled(servers)
  expect(sites.flatMap(({ warnings }) => warnings)).toEqual([])
})

it('clients are forced to reconnect only when the node reports a gap from a member with a server', async () => {
  const nodes = cluster()
  const [other, unrelated, node] = [await nodes.add(), await nodes.add(), await nodes.add()]
  await site(other)
  let reportGap!: (event: { member: string }) => void
  const on = (type: string, listener: never) => {
    if (type === 'gap') reportGap = listener
    else node.on(type as never, listener)
  }
  const { client, warnings } = await site({ ...narrow(node), on: on as never })
  reportGap({ member: unrelated.name })
  expect(warnings).toEqual([])
  reportGap({ member: other.name })
  expect(warnings).toEqual(['HEARSAY_SOCKET_IO_GAP'])
  expect((await once(client, 'disconnect'))[0]).toBe('transport close')
})

it('an oversized event causes a warning, and the events before and after it are delivered', async () => {
  const nodes = cluster()
  const [a, b] = [await site(await nodes.add()), await site(await nodes.add())]
  const heard: unknown[] = []
  b.client.onAny((name) => heard.push(name))
  a.io.emit('before')
  a.io.to(b.socket.id).emit('large', Buffer.alloc(21 * 1024 * 1024))
  a.io.emit('after')
  await once(b.client, 'after')
  expect({ heard, sender: a.warnings, receiver: b.warnings }).toEqual({
    heard: ['before', 'after'],
    sender: ['HEARSAY_SOCKET_IO_NOT_SENT'],
    receiver: [],
  })
})

it('an emitter delivers events flushed before its node leaves, and warns of events emitted afterwards', async () => {
  const nodes = cluster()
  const { client } = await site(await nodes.add())
  const node = await nodes.add()
  const warnings: unknown[] = []
  const emitter = new Emitter(node, { logger: { warn: (_text, fields) => warnings.push(fields?.code) } })
  const heard = once(client, 'done')
  emitter.emit('done', 1)
  await emitter.flush()
  await node.leave()
  expect(await heard).toEqual([1])
  expect(warnings).toEqual([])
  emitter.emit('too late')
  await emitter.flush()
  expect(warnings).toEqual(['HEARSAY_SOCKET_IO_NOT_SENT'])
})

it('an adapter and an emitter without a logger use that of their node', async () => {
  const warnings: unknown[] = []
  const warn = (_text: string, fields?: Record<string, unknown>): number => warnings.push(fields?.code)
  const node = await cluster().add({ debug() {}, info() {}, warn, error: warn })
  const { io } = await site(node, { logger: undefined })
  io.serverSideEmit('ping', () => expect.unreachable())
  await expect.poll(() => warnings).toContain('HEARSAY_SOCKET_IO_CALLBACK_FAILED')
  const emitter = new Emitter(node)
  await emitter.flush()
  await node.leave()
  emitter.emit('too late')
  await emitter.flush()
  expect(warnings).toContain('HEARSAY_SOCKET_IO_NOT_SENT')
})

it('the adapter warns when a session cannot be stored for recovery', async () => {
  const nodes = cluster()
  const recovery = { connectionStateRecovery: {} }
  const circular = await site(await nodes.add(), { key: 'circular' }, recovery)
  const large = await site(await nodes.add(), { key: 'large', maxRecoveryBytes: 1000 }, recovery)
  circular.socket.data.self = circular.socket.data
  large.socket.data.text = 'x'.repeat(1000)
  for (const { client, socket, warnings } of [circular, large]) {
    socket.emit('offset')
    await once(client, 'offset')
    client.io.engine.close()
    await once(client, 'connect')
    expect(client.recovered).toBe(false)
    expect(warnings).toEqual(['HEARSAY_SOCKET_IO_NO_RECOVERY'])
  }
})

it('a pending acknowledgement is cleaned up if the client never sends it', async () => {
  const nodes = cluster()
  const [a, b] = [await site(await nodes.add()), await site(await nodes.add())]
  const { acks } = Object(b.socket)
  a.io.timeout(100).emit('ignored', () => {})
  await once(b.client, 'ignored')
  expect(acks.size).toBe(1)
  await expect.poll(() => acks.size).toBe(0)
})

it('a server detects a loss from a sender that started and stopped while it was partitioned', async () => {
  const nodes = cluster()
  const [reached, cutOff] = [await site(await nodes.add()), await site(await nodes.add())]
  const cutFrom = ({ address }: HearsayNode) => nodes.network.cut(address, nodes.all[1]!.address, 'both')
  cutFrom(nodes.all[0]!)
  await settled([reached.io, cutOff.io], 1)
  const worker = await nodes.add()
  cutFrom(worker)
  const heard = once(reached.client, 'done')
  new Emitter(worker, { logger: false }).emit('done')
  await heard
  await worker.leave()
  nodes.network.heal()
  expect((await once(cutOff.client, 'disconnect'))[0]).toBe('transport close')
  expect(cutOff.warnings).toEqual(['HEARSAY_SOCKET_IO_GAP'])
})
