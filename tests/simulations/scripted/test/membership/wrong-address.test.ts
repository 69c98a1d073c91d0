// Goal: a member that advertises an incorrect address reports it, although its outgoing connections carry packets in
// both directions. Method: whole nodes in the simulator. Short pauses make probes late, so that the member is also
// asked to relay them.
import { createNode } from '@hearsay/node'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { expect, it } from 'vitest'

it.each([1, 13, 21])(
  'an incorrect advertised address is reported when packets are sent over persistent connections, seed %i',
  async (seed) => {
    const { world, hosts } = new Simulation(seed, 1)
    const random = world.random('x')
    const processes = [1, 2, 3].map((host) => hosts.add(hostAddress(host)).spawn())
    for (const { options } of processes)
      Object.defineProperty(options.transport, 'carriedPackets', { value: { sent() {}, received() {} } })
    const { transport } = processes[1]!.options
    const listen = transport.listen.bind(transport)
    transport.listen = async (handler) => ({ ...(await listen(handler)), advertised: '10.0.0.9:7946' })
    const start = (index: number, name: string, join: string[]) =>
      world.finish(createNode({ ...processes[index]!.options, name, join, profile: 'local', logger: false }))

    const first = await start(0, 'first', [])
    const second = await start(1, 'second', [first.address])
    await world.advance(random() * 12_000)
    await start(2, 'third', [first.address])
    for (let seconds = 0; seconds < 30 && second.problems().length === 0; seconds++) {
      if (random() < 0.3) processes[Math.floor(random() * 3)]!.pause(random() * 900)
      await world.advance(1000)
    }
    expect(second.problems().map(({ code }) => code)).toEqual(['HEARSAY_MEMBER_UNREACHABLE'])
  },
)
