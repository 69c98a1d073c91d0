/** A race that random delays do not reach: a caller still takes a host for the owner when that host closes. */
import { createNode, type HearsayNode } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'
import type { Violation } from '@hearsay/simulator'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { advance, finish } from '@hearsay/test-kit/simulation/time.ts'
import { overriding } from './confused-ring.ts'

const DELAY_MS = 20

export async function staleCaller(): Promise<Violation[]> {
  const { world, hosts } = new Simulation(1, DELAY_MS)
  const start = async (
    name: string,
    index: number,
  ): Promise<{ node: HearsayNode; call(key: string): Promise<number> }> => {
    const { options } = hosts.add(hostAddress(index)).spawn()
    const node = await createNode({ ...options, name, join: index > 1 ? ['10.0.0.1:7946'] : [], logger: false })
    const ring: HearsayNode['ring'] = (key, ringOptions) =>
      overriding(node.ring(key as string, ringOptions), {
        instances: () => [{ id: 'stayer' }, { id: 'leaver' }],
        owner: () => ({ instance: { id: node.member('leaver')?.status === 'alive' ? 'leaver' : 'stayer' } }),
      })
    const counters = await shardedState(name === 'caller' ? overriding(node, { ring }) : node, 'counters', {
      system: options.system,
      logger: false,
      host: name !== 'caller',
      load: () => ({ count: 0 }),
      methods: { increment: (counter) => ++counter.count },
    })
    return { node, call: (key) => counters.for(key).increment() }
  }
  await finish(world, 'a start', start('stayer', 1))
  const leaver = await finish(world, 'a start', start('leaver', 2))
  const caller = await finish(world, 'a start', start('caller', 3))
  await advance(world, 1000)

  // The call and the leave message cross on the way.
  const outcome = new Promise<string | undefined>((resolve) => {
    leaver.node.on('member', ({ type, member }) => {
      if (type === 'leave' && member.isSelf) resolve(caller.call('key').then(() => undefined, String))
    })
  })
  await finish(world, 'the leave', leaver.node.leave())
  const error = await finish(world, 'the call', outcome)
  return error ? [{ checker: 'no-exception', atMs: world.now, node: undefined, what: `the call failed: ${error}` }] : []
}
