/**
 * A race that random delays do not reach: a shard moves from one member to another between their answers to a claim.
 */
import { EventEmitter, on } from 'node:events'
import { createNode, type HearsayNode } from '@hearsay/node'
import { shardedState } from '@hearsay/sharding'
import type { Violation } from '@hearsay/simulator'
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { Simulation } from '@hearsay/test-kit/simulation/simulation.ts'
import { advance, finish } from '@hearsay/test-kit/simulation/time.ts'
import { overriding } from './confused-ring.ts'

/** Long enough for any handover here, and shorter than the timeout of a claim. */
const STEP_MS = 500

export async function overtakenClaim(): Promise<Violation[]> {
  const { world, hosts } = new Simulation(1, 1)
  /** The owner of every shard, in each member's view. */
  const views: Record<string, string> = { sender: 'sender', receiver: 'sender', claimant: 'sender' }
  const viewChanges = new EventEmitter()
  let delay: Promise<void> | undefined

  const start = async (name: string, index: number): Promise<() => Promise<number>> => {
    const { options } = hosts.add(hostAddress(index)).spawn()
    const node = await createNode({ ...options, name, join: index > 1 ? ['10.0.0.1:7946'] : [], logger: false })
    const ring: HearsayNode['ring'] = (key, ringOptions) =>
      overriding(node.ring(key as string, ringOptions), {
        owner: () => ({ instance: { id: views[name] } }),
        changes: () => on(viewChanges, 'change'),
      })
    const request: HearsayNode['request'] = async (to, requestName, body) => {
      if (name === 'claimant' && to === 'sender') await delay
      return node.request(to, requestName, body)
    }
    const counters = await shardedState(overriding(node, { ring, request }), 'counters', {
      system: options.system,
      logger: false,
      load: () => ({ count: 0 }),
      methods: { increment: (counter) => ++counter.count },
    })
    return counters.for('key').increment
  }
  const changeViews = (changed: typeof views): Promise<void> => {
    Object.assign(views, changed)
    viewChanges.emit('change')
    return advance(world, STEP_MS)
  }

  await finish(world, 'a start', start('sender', 1))
  const increment = await finish(world, 'a start', start('receiver', 2))
  const incrementOnClaimant = await finish(world, 'a start', start('claimant', 3))
  await changeViews({})
  await finish(world, 'a call', increment())

  delay = new Promise((resolve) => world.schedule(2 * STEP_MS, resolve))
  await changeViews({ claimant: 'claimant' })
  await changeViews({ sender: 'receiver', receiver: 'receiver' })
  await changeViews({})
  const second = incrementOnClaimant()
  await advance(world, STEP_MS)
  await changeViews({ sender: 'claimant', receiver: 'claimant' })
  const count = await finish(world, 'a call', second)
  const what = `the second increment returned ${count}`
  return count === 2 ? [] : [{ checker: 'one-copy', atMs: world.now, node: undefined, what }]
}
