// Goal: a restart on the same port under a new name ends the old name at once, and a shared address ends no live name.
// Method: complete members on virtual time, with the default intervals.
import type { Transport } from '@hearsay/transport'
import type { Ping } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import type { MemberlistOptions } from '../src/options/options.ts'
import { lan } from '../src/types/tuning.ts'
import { aliveOf, Bench, contents, endpoint, ip, packets, probing } from './harness.ts'
import { World } from './virtual-world.ts'

const SHARED = '10.9.0.1:7946'

/** Starts `size - 1` survivors, and a member named `old` at the shared address. */
async function cluster(size: number, oldOptions: Partial<MemberlistOptions> = {}) {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const survivors: Memberlist[] = []
  const deaths: string[] = []
  const start = async (name: string, transport: Transport, options: Partial<MemberlistOptions> = {}) => {
    const member = world.member(name, network, { tuning: lan, transport, ...options })
    member.on('member', (event) => {
      if (event.type === 'fail' && name !== 'mistaken') deaths.push(event.member.name)
    })
    await world.finish(member.start())
    if (survivors[0]) await world.finish(member.join([survivors[0].address]))
    return member
  }
  for (let index = 1; index < size; index++) survivors.push(await start(`m${index}`, network.transport()))
  const old = await start('old', network.transport(SHARED), oldOptions)
  await world.until(() => survivors.every((member) => member.members().length === size))
  const restart = (name: string) => start(name, network.transport(SHARED))
  return { world, network, survivors, old, deaths, start, restart }
}

const listing = (members: readonly Memberlist[], name: string): string[] =>
  members.filter((each) => ['alive', 'suspect'].includes(each.member(name)?.status ?? '')).map((each) => each.name)

describe.each([2, 3, 10])('in a cluster of %i, the old name of a restarted member', (size) => {
  it.each([0, 700, 3500])('is dead everywhere 20 ms after each join, with %i ms of downtime', async (downMs) => {
    const { world, survivors, old, deaths, restart } = await cluster(size)
    let current = old
    for (const name of ['second', 'third', 'fourth']) {
      const previous = current.name
      await world.finish(current.close())
      await world.pass(downMs)
      current = await restart(name)
      await world.pass(20)
      expect(listing([...survivors, current], previous)).toEqual([])
      expect(listing(survivors, name)).toHaveLength(size - 1)
    }
    await world.pass(15_000)
    expect(new Set(deaths)).toEqual(new Set(['old', 'second', 'third']))
  })
})

it('declares a predecessor dead whose incarnation is higher than that of its successor', async () => {
  const { world, survivors, old, restart } = await cluster(3, { initialIncarnation: 2 ** 31 })
  await world.finish(old.close())
  await restart('new')
  await world.pass(20)
  expect(listing(survivors, 'old')).toEqual([])
})

it.each([
  ['dead', []],
  ['alive', [aliveOf(2, 6)]],
])('waits for the ack of a successor, and heeds a refutation meanwhile: the old name is %s', (status, meanwhile) => {
  const bench = new Bench({ tuning: probing })
  bench.hear(endpoint(9), aliveOf(2, 5), aliveOf(3, 5, { address: ip(2) }))
  const effects = bench.hear(endpoint(2), { type: 'dead', incarnation: 5, node: 'n2', from: 'n3' })
  expect([bench.status('n2'), contents(effects)]).toEqual(['suspect', [['ping']]])
  const { node, seqNo } = packets(effects)[0]!.parts[0]!.message as Ping
  bench.hear(endpoint(2), ...meanwhile, { type: 'ack', seqNo, payload: null })
  expect([node, bench.status('n2')]).toEqual(['n3', status])
})

describe.each([2, 3, 10])('in a cluster of %i, a member that advertises the address of a running one', (size) => {
  it.each([1, 2 ** 31])('never ends that one, and is left to the probes, at incarnation %i', async (incarnation) => {
    const { world, network, deaths, start } = await cluster(size)
    const transport = network.transport()
    const listen = transport.listen.bind(transport)
    transport.listen = async (...args) => ({ ...(await listen(...args)), advertised: SHARED })
    // Without verified deaths it gossips its own verdicts, as a Go member does.
    const options = { initialIncarnation: incarnation, policy: { verifiedDeaths: false } }
    expect((await start('mistaken', transport, options)).address).toBe(SHARED)
    await world.pass(4000)
    expect(deaths).toEqual([])
    await world.pass(60_000)
    expect(deaths.filter((name) => name !== 'mistaken')).toEqual([])
  })
})
