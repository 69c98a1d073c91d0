// A member that advertises loopback does not join members on other hosts, which could not reach it. Runs complete
// members on virtual time, with some addresses belonging to the same host.
import type { Logger } from '@hearsay/runtime'
import { expect, it } from 'vitest'
import { World } from './virtual-world.ts'

async function places(hostAddresses = () => ['127.0.0.1', '10.0.0.5', 'fd00::5']) {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const warnings: string[] = []
  const nothing = (): void => {}
  const logger: Logger = {
    debug: nothing,
    info: nothing,
    error: nothing,
    warn: (message) => void warnings.push(message),
  }
  const system = { ...world.system(), hostAddresses }
  const start = async (name: string, address: string) => {
    const member = world.member(name, network, { transport: network.transport(address), system, logger })
    await world.finish(member.start())
    return member
  }
  return { world, start, warnings }
}

it('a member that advertises loopback joins local members, and skips remote ones with a remedy', async () => {
  const { world, start } = await places()
  const local = await start('local', '127.0.0.1:7001')
  const neighbour = await start('neighbour', '10.0.0.5:7002')
  const remote = await start('remote', '10.0.0.9:7946')
  const { seeds } = await world.finish(local.join([neighbour.address, remote.address]))
  expect(seeds).toMatchObject([
    { ok: true },
    { ok: false, reason: expect.stringMatching(/advertises 127.0.0.1:7001.* set .*advertiseAddress of the transport/) },
  ])
  // The member must not join later either, when it is alone and retries its seeds.
  await world.finish(neighbour.close())
  await world.pass(120_000)
  expect(remote.members()).toHaveLength(1)
})

it('a member that advertises loopback warns once when a member on another host joins it', async () => {
  const { world, start, warnings } = await places()
  const local = await start('local', '127.0.0.1:7001')
  const remote = await start('remote', '10.0.0.9:7946')
  for (let round = 0; round < 2; round++) await world.finish(remote.join([local.address]))
  expect(warnings).toEqual([expect.stringContaining('a member on another host has connected')])
})

it('a member that started before the network was up reports that it must be restarted', async () => {
  let addresses = ['127.0.0.1']
  const { world, start } = await places(() => addresses)
  const early = await start('early', '127.0.0.1:7946')
  const remote = await start('remote', '10.0.0.9:7946')
  addresses = ['127.0.0.1', '10.0.0.5']
  const { seeds } = await world.finish(early.join([remote.address]))
  expect(seeds).toMatchObject([{ reason: expect.stringMatching(/had no network at startup; restart this process/) }])
})
