// A member detects that peers cannot reach it, and a few lost packets cause no false alarm. Tests one state machine
// with the inputs of each scenario, and complete members with an unreachable advertised address.
import type { Logger } from '@hearsay/runtime'
import { describe, expect, it } from 'vitest'
import { UNREACHED_INTERVALS } from '../src/status/reachability.ts'
import { lan } from '../src/types/tuning.ts'
import { aliveOf, Bench, endpoint, quiet, stateOf } from './harness.ts'
import { World } from './virtual-world.ts'

const { intervalMs } = lan.probe
const silentMs = UNREACHED_INTERVALS * intervalMs

/** Creates a member that has peers and does not probe them. */
function member() {
  const bench = new Bench({ tuning: { ...quiet, probe: lan.probe } })
  const source = endpoint(2)
  bench.hear(source, aliveOf(2, 1))
  bench.take()
  const ping = { type: 'ping', seqNo: 7, node: 'me', sourceAddress: null, sourcePort: 0, sourceNode: 'n2' } as const
  return {
    pass: (durationMs: number) => {
      bench.now += durationMs
    },
    /** Delivers a push/pull that lists this member as dead. */
    accuse: () => {
      const { address, port, meta, versions } = aliveOf(1, 1)
      const { incarnation } = bench.machine.self
      const self = { name: 'me', address, port, meta, versions, incarnation, state: 2 }
      bench.give({ kind: 'stream-request', exchange: -1, from: source, message: stateOf([self]) })
    },
    ping: () => void bench.hear(source, ping),
    pingOnStream: () => void bench.give({ kind: 'stream-request', exchange: -1, from: source, message: ping }),
    said: () => bench.take().flatMap((effect) => (effect.kind === 'reach' ? [effect.reach] : [])),
  }
}

describe('a member', () => {
  it('that is repeatedly listed as dead and receives no ping reports itself unreachable until a ping arrives', () => {
    const { pass, accuse, ping, said } = member()
    accuse()
    accuse()
    accuse()
    pass(silentMs - 1)
    accuse()
    expect(said()).toEqual([])
    pass(1)
    accuse()
    accuse()
    expect(said()).toEqual(['unreachable'])
    ping()
    expect(said()).toEqual(['reached'])
  })

  it('counts as reachable while pings arrive, however often it is listed as dead', () => {
    const { pass, accuse, ping, said } = member()
    for (let round = 0; round < 20; round++) {
      pass(silentMs)
      accuse()
      accuse()
      ping()
    }
    // Several dead messages about this member arrive at once, as they do after a partition.
    pass(100 * silentMs)
    for (let count = 0; count < 9; count++) accuse()
    expect(said()).toEqual([])
  })

  it('that is pinged only on streams reports that its packets are blocked', () => {
    const { pass, pingOnStream, said } = member()
    for (let count = 0; count < 3; count++) {
      pingOnStream()
      pass(silentMs / 2)
    }
    expect(said()).toEqual(['no-packets'])
  })
})

/** Starts a cluster in which the member `lost` advertises an address that is not its own. */
async function cluster(addresses: () => readonly string[], advertised: string) {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const warnings: string[] = []
  const nothing = (): void => {}
  const logger: Logger = { debug: nothing, info: nothing, error: nothing, warn: (text) => void warnings.push(text) }
  const seed = world.member('seed', network)
  const transport = network.transport('10.0.0.5:7946')
  const listen = transport.listen.bind(transport)
  transport.listen = async (handler) => ({ ...(await listen(handler)), advertised })
  const lost = world.member('lost', network, {
    transport,
    logger,
    system: { ...world.system(), hostAddresses: addresses },
  })
  for (const each of [seed, lost]) await world.finish(each.start())
  await world.finish(lost.join([seed.address]))
  return { world, seed, lost, warnings }
}

it('warns once that peers cannot reach its address, with a remedy and the addresses of the host', async () => {
  const { world, seed, lost, warnings } = await cluster(() => ['127.0.0.1', '10.0.0.5', 'fe80::1'], '10.9.9.9:7946')
  await world.pass(60_000)
  const message = expect.stringMatching(
    /cannot reach this one at 10\.9\.9\.9:7946.*has 10\.0\.0\.5\).*advertiseAddress.*interface name or network/,
  )
  expect(lost.problems()).toEqual([{ code: 'HEARSAY_MEMBER_UNREACHABLE', message }])
  expect(warnings.filter((text) => text.includes('cannot reach'))).toEqual([message])
  expect(seed.problems()).toEqual([])
})

it('suggests only the other address of a host with two networks', async () => {
  const { world, lost } = await cluster(() => ['10.9.9.9', '10.0.0.5'], '10.9.9.9:7946')
  await world.pass(60_000)
  expect(lost.problems()).toMatchObject([{ message: expect.stringContaining('(this machine has 10.0.0.5)') }])
})

it('warns when the host has lost the advertised address', async () => {
  let addresses = ['10.0.0.5']
  const { world, lost, warnings } = await cluster(() => addresses, '10.0.0.5:7946')
  await world.pass(60_000)
  expect([lost.problems(), warnings]).toEqual([[], []])
  addresses = ['10.0.0.6']
  const message = expect.stringMatching(/no longer has the advertised address 10\.0\.0\.5 .*has 10\.0\.0\.6\).*restart/)
  expect(lost.problems()).toEqual([{ code: 'HEARSAY_ADDRESS_GONE', message }])
})

it('warns when peers respond but do not admit it', async () => {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const seed = world.member('seed', network, { transport: network.transport('10.0.0.1:7946') })
  const fellow = world.member('fellow', network, { transport: network.transport('10.0.0.2:7946') })
  const refused = world.member('refused', network, { transport: network.transport('10.0.0.33:7946') })
  for (const each of [seed, fellow]) each.use({ alive: ({ name }) => name !== 'refused' })
  for (const each of [seed, fellow, refused]) await world.finish(each.start())
  for (const each of [fellow, refused]) await world.finish(each.join([seed.address]))
  await world.until(() => refused.problems().length > 0)
  const message = expect.stringMatching(/do not admit it.*allowed-cidr\) may exclude 10\.0\.0\.33:7946/)
  expect(refused.problems()).toEqual([{ code: 'HEARSAY_MEMBER_NOT_ACCEPTED', message }])
  expect([seed.problems(), fellow.problems()]).toEqual([[], []])
})
