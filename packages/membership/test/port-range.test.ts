// Members on any ports of a range find each other, including across hosts. Runs complete members on virtual time, with
// transports that report a port range.
import type { PortRange } from '@hearsay/transport'
import { expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import { MAX_PENDING_RANGE_CONTACTS, PortRangeJoiner } from '../src/seeds/port-range.ts'
import { lan } from '../src/types/tuning.ts'
import { World } from './virtual-world.ts'

const portRange: PortRange = { first: 8000, last: 8015 }
const ports = Array.from({ length: 16 }, (_, index) => portRange.first + index)

function hosts() {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const start = async (address: string, name = address): Promise<Memberlist> => {
    const transport = network.transport(address)
    const listen = transport.listen.bind(transport)
    transport.listen = async (handler) => ({ ...(await listen(handler)), portRange })
    const member = world.member(name, network, { transport, tuning: lan })
    await world.finish(member.start())
    return member
  }
  return { world, network, start }
}

const aliveCounts = (members: readonly Memberlist[]): number[] =>
  members.map((member) => member.members().filter(({ status }) => status === 'alive').length)

it('members of one host that start together become one cluster without seeds', async () => {
  const { world, start } = hosts()
  const members = await Promise.all([8001, 8002, 8009, 8015].map((port) => start(`10.0.0.1:${port}`)))
  await world.finish(Promise.all(members.map((member) => member.join([]))), 200)
  await world.pass(500)
  expect(aliveCounts(members)).toEqual([4, 4, 4, 4])
})

it.each(['10.0.0.2', '10.0.0.2:8000', 'dns+app.internal:8003'])(
  'the seed %s is joined on whichever port of the range its host uses',
  async (seed) => {
    const { world, start } = hosts()
    world.names.set('app.internal', ['10.0.0.1', '10.0.0.2'])
    const members = [await start('10.0.0.1:8001'), await start('10.0.0.2:8007'), await start('10.0.0.2:8012')]
    const { seeds } = await world.finish(members[0]!.join([seed]), 200)
    expect(seeds).toMatchObject([{ seed, ok: true, addresses: ['10.0.0.2:8007'] }])
    await world.pass(1000)
    expect(aliveCounts(members)).toEqual([3, 3, 3])
    expect(members[0]!.isSeedAlive(seed)).toBe(true)
  },
)

it('a port range join works with IPv6', async () => {
  const { world, start } = hosts()
  const members = [await start('[fd00::1]:8001'), await start('[fd00::1]:8004'), await start('[fd00::2]:8007')]
  await world.finish(members[0]!.join(['fd00::2']), 200)
  await world.pass(1000)
  expect(aliveCounts(members)).toEqual([3, 3, 3])
})

it('a firewall that drops connections to unused ports hardly delays a join', async () => {
  const { world, network, start } = hosts()
  const [a, b] = [await start('10.0.0.1:8000'), await start('10.0.0.2:8015')]
  for (const port of ports.slice(0, -1)) network.cut(a.address, `10.0.0.2:${port}`)
  expect(await world.finish(a.join(['10.0.0.2']), 500)).toMatchObject({ joinedCount: 1 })
  expect(aliveCounts([a, b])).toEqual([2, 2])
})

it('an unresponsive port on the local host delays a join by at most a second', async () => {
  const { world, network, start } = hosts()
  const a = await start('10.0.0.1:8001')
  network.cut(a.address, '10.0.0.1:8000')
  const { seeds } = await world.finish(a.join(['10.0.0.1']), 1010)
  expect(seeds).toMatchObject([{ ok: false, isSelf: true }])
})

it('joining a host without members reports a single failure that includes the port range', async () => {
  const { world, start } = hosts()
  const a = await start('10.0.0.1:8000')
  const { seeds } = await world.finish(a.join(['10.0.0.2:8000']), 200)
  expect(seeds).toEqual([{ seed: '10.0.0.2:8000', ok: false, reason: expect.stringContaining('ports 8000 to 8015') }])
  expect(JSON.stringify(seeds).match(/refused/g)).toHaveLength(1)
})

it('a seed outside the range reports its own outcome, and the range on its host is joined too', async () => {
  const { world, start } = hosts()
  const members = [await start('10.0.0.1:8000'), await start('10.0.0.2:8003')]
  expect(await world.finish(members[0]!.join(['10.0.0.2:9000']), 200)).toMatchObject({ joinedCount: 0 })
  expect(aliveCounts(members)).toEqual([2, 2])
})

it('a port range join counts every member on a host as reached', async () => {
  const { world, start } = hosts()
  const [a, b, c] = [await start('10.0.0.1:8000'), await start('10.0.0.1:8001'), await start('10.0.0.1:8002')]
  await world.finish(b.join([]))
  await world.pass(1000)
  await world.finish(a.join([]))
  expect(await world.finish(c.join(['10.0.0.1']))).toMatchObject({ reachedCount: 2, includesSelf: true })
})

it('a member finds a seed host again on another port, and then contacts no unused port', async () => {
  const { world, start } = hosts()
  const [a, sibling, b] = [await start('10.0.0.1:8000'), await start('10.0.0.1:8001'), await start('10.0.0.2:8000')]
  await world.finish(a.join(['10.0.0.2']))
  await world.finish(b.leave())
  await world.finish(b.close())
  await world.pass(20_000)
  const restarted = await start('10.0.0.2:8009')
  await world.pass(10_000)
  expect(aliveCounts([a, sibling, restarted])).toEqual([3, 3, 3])
  const failed = a.metrics().pushPullsFailed
  await world.pass(120_000)
  expect(a.metrics().pushPullsFailed).toBe(failed)
})

it('a process that starts while an older one with the same name is running is accepted once the older one leaves', async () => {
  const { world, start } = hosts()
  const [old, other] = [await start('10.0.0.1:8000', 'app-0'), await start('10.0.0.1:8001', 'app-1')]
  await world.finish(other.join([]))
  await world.pass(5000)
  const next = await start('10.0.0.1:8002', 'app-0')
  await world.finish(next.join([]))
  await world.finish(old.leave())
  await world.finish(old.close())
  await world.pass(5000)
  expect(other.member('app-0')).toMatchObject({ address: next.address, status: 'alive' })
  expect(aliveCounts([next, other])).toEqual([2, 2])
})

it('a port range join ends when it is aborted or closed during the scan', async () => {
  const { world, network, start } = hosts()
  const a = await start('10.0.0.1:8000')
  for (const port of ports) network.cut(a.address, `10.0.0.2:${port}`)
  const abort = new AbortController()
  const [aborted, closed] = [a.join(['10.0.0.2'], { signal: abort.signal }), a.join(['10.0.0.2'])]
  await world.pass(100)
  abort.abort()
  await expect(world.finish(aborted, 1)).rejects.toMatchObject({ code: 'ABORTED' })
  await world.finish(a.close())
  await expect(closed).rejects.toMatchObject({ code: 'CLOSED' })
  await world.pass(10)
  expect(world.pendingCount).toBe(0)
})

it('a scan contacts every port, however many contacts have ended before', async () => {
  const world = new World()
  const size = 2 * MAX_PENDING_RANGE_CONTACTS + 10
  let count = 0
  const contact = async (address: string) =>
    ++count % 2
      ? ({ address, ok: true, confirmed: true } as const)
      : ({ address, ok: false, reason: 'refused' } as const)
  const member = { address: '10.0.0.1:1', isOwnEndpoint: () => false, isLivePeer: () => false, contact }
  const joiner = new PortRangeJoiner({ first: 2, last: size + 1 }, member, world.system())
  const resolver = { addresses: async () => [], services: async () => [] }
  await world.finish(joiner.join([], { resolver, defaultPort: 1, resolved() {}, contact }, undefined))
  await world.pass(1000)
  expect(count).toBe(size)
})
