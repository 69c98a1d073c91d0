// A member recognizes all of its own endpoints, so that it does not join itself. The last test runs complete members on
// a host with two addresses.
import { describe, expect, it } from 'vitest'
import { ownEndpoints } from '../src/status/local-member.ts'
import { World } from './virtual-world.ts'

const host = () => ['127.0.0.1', '10.1.2.3', 'fe80::1', '::1']

describe('the endpoints of the local member', () => {
  it('are the advertised and the bound one', () => {
    const isOwn = ownEndpoints({ advertised: '203.0.113.5:80', bound: '10.1.2.3:7946' }, host)
    const asked = ['203.0.113.5:80', '10.1.2.3:7946', '127.0.0.1:7946', '10.1.2.3:7947', '203.0.113.5:7946']
    expect(asked.map(isOwn)).toEqual([true, true, false, false, false])
  })

  it('include its port on every address of the host when it listens on all interfaces', () => {
    const isOwn = ownEndpoints({ advertised: '10.1.2.3:7946', bound: '0.0.0.0:7946' }, host)
    expect(['127.0.0.1:7946', '127.0.1.1:7946', '10.1.2.3:7946', '[fe80::1]:7946', '[::1]:7946'].map(isOwn)).toEqual(
      Array(5).fill(true),
    )
    expect(['127.0.0.1:7947', '10.1.2.4:7946', '[fe80::2]:7946', 'nonsense'].map(isOwn)).toEqual(Array(4).fill(false))
  })
})

it('a member does not join itself at another address of its host', async () => {
  const world = new World()
  const network = world.network()
  const transport = network.transport({ address: '10.1.2.3:7946' })
  const everywhere = {
    ...transport,
    packetBudgetBytes: transport.packetBudgetBytes,
    listen: async (receiver: Parameters<typeof transport.listen>[0]) => ({
      ...(await transport.listen(receiver)),
      bound: '0.0.0.0:7946',
    }),
  }
  const member = world.member('a', network, {
    transport: everywhere,
    system: { ...world.system(), hostAddresses: host },
  })
  await world.finish(member.start())
  const { joinedCount, seeds } = await world.finish(member.join(['127.0.0.1:7946', '[fe80::1]:7946', '10.1.2.3']))
  expect(joinedCount).toBe(0)
  for (const seed of seeds) expect(seed).toMatchObject({ ok: false, reason: expect.stringContaining('itself') })
})
