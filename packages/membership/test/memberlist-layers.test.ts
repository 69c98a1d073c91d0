// What a member offers to the layers above it: the store, messaging and the node.
import { TimeLimit } from '@hearsay/runtime/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { whileOthersListen } from '../src/api/while-others-listen.ts'
import type { DelegateHost } from '../src/index.ts'
import { LinkHints, MAX_REPORTED_LINKS } from '../src/io/link-hints.ts'
import { solePeerAt } from '../src/io/live-peers.ts'
import { StateTransfer, StateTransfers } from '../src/io/state-transfers.ts'
import { LARGE_TRANSFER_BYTES } from '../src/io/transfer-timeout.ts'
import { Machine } from '../src/machine/machine.ts'
import { PeerColumns } from '../src/table/member-table.ts'
import { endpoint, indirectPingFor, quiet, range, recordOf } from './harness.ts'
import { brisk, World } from './virtual-world.ts'

async function pair() {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const [a, b] = await world.cluster(['a', 'b'], network)
  return { world, network, a: a!, b: b! }
}

it('a notice reaches the named member, with the name of its sender', async () => {
  const { world, a, b } = await pair()
  const notices: unknown[] = []
  b.onNotice((from, notice) => notices.push([from, ...notice]))
  for (const name of ['b', 'unknown']) a.sendNotice(name, Uint8Array.of(1, 2))
  await world.pass(5)
  expect(notices).toEqual([['a', 1, 2]])
})

it('a join reports a load balancer that leads back to the member', async () => {
  const { world, network } = await pair()
  const transport = network.transport()
  const c = world.member('c', network, { transport })
  const dial = transport.dial.bind(transport)
  transport.dial = (_to, options) => dial(c.address, options)
  const { seeds } = await world.finish(c.start().then(() => c.join([endpoint(77)])))
  expect(seeds).toMatchObject([{ ok: false, reachedSelf: true, reason: expect.stringContaining('leads back') }])
})

it('an internal error is counted, and rejects only the call that caused it', async () => {
  const { world, a } = await pair()
  const handle = vi.spyOn(Machine.prototype, 'handle').mockImplementationOnce(() => {
    throw new Error('broken')
  })
  onTestFinished(() => handle.mockRestore())
  await expect(world.finish(a.ping('b'))).rejects.toThrow('broken')
  expect([await world.finish(a.ping('b')), a.metrics().faults]).toEqual([2, 1])
})

it('a delegate sees the peers, and can send to them and exchange state with them', async () => {
  const { world, network, a } = await pair()
  const attach = vi.fn<(host: DelegateHost) => void>()
  const c = world.member('c', network, { tuning: quiet }).use({ attach })
  await world.finish(c.start().then(() => c.join([a.address])))
  const [host] = attach.mock.lastCall!
  expect([new Set(host.memberNames!()), host.incarnationOf!('a')]).toEqual([new Set(['a', 'b']), a.self.incarnation])
  const received: number[] = []
  a.on('message', ({ payload }) => void received.push(...payload))
  const before = c.metrics().pushPullsInitiated
  host.sendPacket!('a', Uint8Array.of(7))
  host.exchangeWith!('a')
  await world.pass(10)
  expect([received, c.metrics().pushPullsInitiated - before]).toEqual([[7], 1])
})

it('a replaced member gets copies of packets while it is connected, and is dead once it disconnects', async () => {
  const { world, network, a, b } = await pair()
  const { address } = b
  const connected = new Set(['b'])
  const send = vi.fn()
  a.useConnections({ isConnected: (name) => connected.has(name), send })
  await world.finish(b.close())
  const next = world.member('next', network, { transport: network.transport(address) })
  await world.finish(next.start().then(() => next.join([a.address])))
  await world.pass(20)
  expect([a.member('b')?.status, send.mock.lastCall?.[0]]).toEqual(['suspect', 'b'])
  connected.clear()
  a.disconnected('b')
  await world.pass(3)
  expect(a.member('b')?.status).toBe('dead')
})

it('a member that has left can still exchange state, and learns whether the peer replied', async () => {
  const { world, a, b } = await pair()
  await world.finish(a.leave())
  const exchange = (name: string) => world.finish(a.exchangeAfterLeave(name))
  expect([await exchange('b'), await exchange('unknown'), b.member('a')?.status]).toEqual([true, false, 'left'])
  await world.finish(b.close())
  expect([await exchange('b'), a.phase, b.phase]).toEqual([false, 'running', 'closed'])
})

it('delivered messages count as pending until they are decoded', async () => {
  const { world, a } = await pair()
  a.on('message', () => {})
  const next = vi.fn(() => undefined)
  const state = () => [a.hasPendingEvents, a.pendingMessageBytes, next.mock.calls.length]
  a.deliver(3, 100, next)
  expect(state()).toEqual([true, 100, 0])
  expect(await world.finish(new Promise((resolve) => a.inTurn(() => resolve(state()))))).toEqual([false, 0, 3])
})

it('a shutdown step is aborted when the last peer leaves, or at once without peers', async () => {
  const { world, a, b } = await pair()
  const work = vi.fn((_signal: AbortSignal) => new Promise(() => {}))
  const wait = () => whileOthersListen(a, new TimeLimit(world.system(), 60_000), 60_000, work)
  const waiting = wait()
  await world.pass(100)
  expect(work.mock.lastCall![0].aborted).toBe(false)
  await world.finish(Promise.all([b.leave(), waiting]), 1000)
  expect(work.mock.lastCall![0].aborted).toBe(true)
  await world.finish(wait(), 1)
})

it.each([
  ['joins a restarted seed', false, 'alive'],
  ['skips a restarted seed that has left', true, undefined],
])('the last join of a lone member %s', async (_, hasLeft, status) => {
  const { world, network, a, b } = await pair()
  const { address } = a
  expect([address, 'other'].map((seed) => b.hasJoinedSeed(seed))).toEqual([true, false])
  await world.finish(a.leave().then(() => a.close()))
  const next = world.member('next', network, { transport: network.transport(address) })
  await world.finish(next.start())
  if (hasLeft) await world.finish(next.leave())
  await world.finish(b.seeds.joinLast(new AbortController().signal, false))
  expect(next.member('b')?.status).toBe(status)
})

it('finishMoves waits until a returning member is listed at its new address', async () => {
  const { world, network, a, b } = await pair()
  await world.finish(b.leave().then(() => b.close()))
  const moved = world.member('b', network)
  const joining = moved.start().then(() => moved.join([a.address]))
  await world.until(() => a.hasPendingMoves)
  await world.finish(a.finishMoves(new AbortController().signal))
  expect([a.hasPendingMoves, a.member('b')?.address]).toEqual([false, moved.address])
  await world.finish(joining)
})

it('tags appear in the members and events of a peer', async () => {
  const { world, network, a } = await pair()
  const tags = { role: 'api' }
  const events = a.events()
  const c = world.member('c', network, { tags })
  await world.finish(c.start({ join: [a.address] }))
  expect((await events.next()).value.member.tags).toEqual(tags)
  expect([a.member('c')?.tags, c.self.tags]).toEqual([tags, tags])
  expect(a.members().map((member) => member.tags)).toEqual([{}, {}, tags])
  await expect(c.updateMeta(Uint8Array.of(1))).rejects.toThrow('would erase the tags')
  await events.return!()
  expect((await events.next()).done).toBe(true)
})

it('a packet carrier gets pings only after an ack has proven the address, and nothing after a leave', async () => {
  const { world, network, a } = await pair()
  const carriedPackets = { sent: vi.fn(), received: vi.fn() }
  const transport = Object.assign(network.transport(), { carriedPackets })
  const c = world.member('c', network, { transport, tuning: quiet })
  const send = vi.fn((_member: string, _to: string, packet: Uint8Array) => {
    a.receivePacket('c', packet.slice())
    return true
  })
  expect(a.carryPackets({ send })).toBeUndefined()
  c.carryPackets({ send })
  await world.finish(c.start().then(() => c.join([a.address])))
  for (const carried of [[], ['a']]) {
    send.mockClear()
    const answered = c.ping('a')
    await world.pass(0)
    expect(send.mock.calls.map(([member]) => member)).toEqual(carried)
    await world.finish(answered)
  }
  expect(carriedPackets.sent).toHaveBeenCalledWith(send.mock.lastCall![2].length)
  send.mockClear()
  await world.finish(c.leave())
  expect(send).not.toHaveBeenCalled()
})

it.each([
  ['alive', undefined],
  ['suspect', undefined],
  ['dead', 'n2'],
  ['left', 'n2'],
] as const)('if an address is shared with a member that is %s, carried packets go to %s', (status, recipient) => {
  const table = new PeerColumns(recordOf(1))
  table.add(recordOf(2))
  table.add({ ...recordOf(2), name: 'other', status })
  expect(solePeerAt(table, endpoint(2))).toBe(recipient)
})

it.each([
  ['reports isolation two minutes after its last peer has failed', false, ['HEARSAY_MEMBER_ISOLATED']],
  ['reports nothing after its last peer has left', true, []],
])("a member with dskit's transport %s", async (_, leaves, expected) => {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const [a] = await world.cluster(['a'], network)
  const transport = Object.assign(network.transport(), { carriedPackets: { sent() {}, received() {} } })
  const b = world.member('b', network, { transport })
  const codes = () => b.problems().map(({ code }) => code)
  await world.finish(b.start().then(() => b.join([a!.address])))
  if (leaves) await world.finish(a!.leave())
  await world.finish(a!.close())
  await world.until(() => b.member('a')?.status === (leaves ? 'left' : 'dead'))
  await world.pass(110_000)
  expect(codes()).toEqual([])
  await world.pass(11_000)
  expect(codes()).toEqual(expected)
})

it('a seed is a loopback alias only if it leads to this member under an address that it does not advertise', async () => {
  const world = new World()
  const network = world.network()
  const transport = network.transport(endpoint(1))
  const listen = transport.listen.bind(transport)
  transport.listen = async (handler) => ({ ...(await listen(handler)), bound: '0.0.0.0:7946' })
  const loopbackAliases = () => ['10.0.0.1', '10.0.0.2']
  const system = { ...world.system(), loopbackAliases, hostAddresses: () => [...loopbackAliases(), '10.0.0.3'] }
  const warn = vi.fn()
  const a = world.member('a', network, { transport, system, logger: { debug() {}, info() {}, error() {}, warn } })
  const seeds = [endpoint(1), endpoint(2), endpoint(3), '10.0.0.2:7947']
  await world.finish(a.start().then(() => a.join(seeds)))
  expect(warn.mock.calls.map(([, fields]) => fields)).toEqual([{ seed: endpoint(2), code: 'HEARSAY_SEED_ON_LOOPBACK' }])
})

it.each([
  ['once if relays answer first', 7, [3, 4], [['n2']]],
  ['never if the target answers first', 7, [2, 3], []],
  ['never for the ack of another ping', 8, [3], []],
])('a broken link is reported %s', (_, seqNo, senders, calls) => {
  const answeredIndirectly = vi.fn()
  const hints = new LinkHints({ answeredIndirectly, established() {}, brokenLinks: () => range(99).map(String) })
  hints.sent(indirectPingFor(2, 7))
  for (const host of senders) hints.acked(seqNo, endpoint(host))
  expect([answeredIndirectly.mock.calls, hints.brokenLinks().length]).toEqual([calls, MAX_REPORTED_LINKS])
})

describe('a large state transfer', () => {
  it.each(['success', 'failure'])('is listed on both sides until its %s', async (end) => {
    const world = new World()
    const network = world.network({ delayMs: 5 })
    // A periodic push/pull would be listed too.
    const tuning = { ...brisk, pushPull: quiet.pushPull }
    const members = ['a', 'b'].map((name) => world.member(name, network, { compression: 'none', tuning }))
    for (const member of members)
      await world.finish(member.use({ localState: () => new Uint8Array(LARGE_TRANSFER_BYTES) }).start())
    const joining = members[0]!.join([members[1]!.address])
    await world.until(() => members.every((member) => member.stateTransfers().length === 1))
    if (end === 'failure') await world.finish(members[1]!.close())
    await world.finish(joining)
    await world.pass(50)
    for (const member of members)
      expect([member.stateTransfers(), member.isFetchingState, member.mayBeJoined]).toEqual([[], false, false])
  })

  it('stalls one timeout after the latest progress notice from its host', () => {
    const transfers = new StateTransfers()
    const transfer = new StateTransfer('10.0.0.2:50000', true, 0)
    transfers.open.add(transfer)
    const isStalled = (now: number, isLive = true) => transfers.statuses(now, 1000, () => isLive)[0]?.isStalled
    expect([transfers.hasPendingRequest, isStalled(0)]).toEqual([true, undefined])
    transfer.sent(LARGE_TRANSFER_BYTES, 0)
    expect([transfers.hasPendingRequest, isStalled(1000), isStalled(1000, false)]).toEqual([false, false, true])
    transfers.progressed(endpoint(2), 2000)
    transfers.progressed(endpoint(3), 2500)
    expect([isStalled(2999), isStalled(3000)]).toEqual([false, true])
  })

  it('reports progress at most twice a second, and only after enough new bytes', () => {
    const transfer = new StateTransfer(endpoint(2), false, 0)
    const reports = [499, 500, 999, 1000].map((now) => transfer.received(LARGE_TRANSFER_BYTES, now))
    expect([...reports, transfer.received(1, 2000)]).toEqual([false, true, false, true, false])
    expect([4999, 5000].map((now) => transfer.isReceivingLargeState(now))).toEqual([true, false])
  })
})
