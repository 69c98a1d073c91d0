// Goal: with default options, members reconnect through their only seed after it leaves or crashes.
// Method: whole nodes on virtual time.
import type { NodeOptions } from '@hearsay/node'
import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'
import { describe, expect, it } from 'vitest'

const NAMES = ['a', 'b', 'c']

async function trio(options: NodeOptions = {}) {
  const cluster = new Cluster()
  const first = await cluster.start('a', undefined, options)
  const members = [first, await cluster.start('b', first, options), await cluster.start('c', first, options)]
  const listsAll = ({ node }: Member) => NAMES.every((name) => node.member(name)?.status === 'alive')
  /** Restarts the seed, and returns the time until all members list each other. */
  async function restart(): Promise<number> {
    members[0] = await cluster.start('a', first, options)
    const sinceMs = cluster.world.now
    await cluster.until(() => members.every(listsAll), 60_000)
    return cluster.world.now - sinceMs
  }
  return { cluster, first, members, restart }
}

describe('a seed that leaves and restarts', () => {
  it.each(['lan', 'wan', 'local', 'mimir', 'serf', 'alertmanager'] as const)(
    'rejoins the cluster within 3 s under the profile %s',
    async (profile) => {
      const { cluster, first, restart } = await trio({ profile })
      await cluster.finish(first.node.leave())
      expect(await restart()).toBeLessThan(3000)
    },
  )

  // On a busy machine, attempts outlast the stream timeout of `local`, which is 1 s.
  it('rejoins with the next retry after a pause that has made the earlier ones time out', async () => {
    const { cluster, first, members, restart } = await trio({ profile: 'local' })
    await cluster.finish(first.node.leave())
    cluster.world.schedule(500, () => members[0]!.process.pause(6000))
    expect(await restart()).toBeLessThan(6500 + 3000)
    expect(members[1]!.node.metrics().membership.pushPullsFailed).toBeGreaterThan(0)
  })
})

it('a seed that crashes and restarts before that is detected rejoins when the others next ping it', async () => {
  const { cluster, first, restart } = await trio()
  // The other members drain their gossip queues, and then send only pings.
  await cluster.wait(5000)
  first.process.crash()
  expect(await restart()).toBeLessThan(3000)
})
