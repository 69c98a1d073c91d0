// Goal: whatever the network does, `whenPropagated` names only members that have the change, and the stores converge
// without losing a write. Method: whole nodes whose packets are lost, duplicated and reordered, and whose links are cut
// and healed at random.
import { counter, lastWriterMap, orSet } from '@hearsay/node'
import { Cluster, type Member, upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { nightlyOnly } from '@hearsay/vitest-config/runs'
import { expect, it } from 'vitest'

const MEMBERS = 4
const STEPS = 60
/** Only ends a hang: the test is about the result, not about how soon it is reached. */
const CONVERGENCE_LIMIT_MS = 30 * 60_000

const map = lastWriterMap<number>()
const set = orSet<number>()

const contents = ({ node: { kv } }: Member) => ({
  total: kv.get('total', counter)?.value,
  entries: kv.get('map', map)?.size,
  elements: [...(kv.get('set', set) ?? [])].sort((a, b) => a - b),
})

it.each([0, 2, ...nightlyOnly(MEMBERS)])(
  'confirmations are true and no write is lost on a faulty network, where %i of four members only gossip',
  async (gossipingCount) => {
    const cluster = new Cluster()
    const { network } = cluster
    const members: Member[] = []
    for (const index of upTo(MEMBERS)) {
      const replication = index < gossipingCount ? 'gossip' : 'direct'
      members.push(await cluster.start(`m${index}`, members[0], { replication }))
    }
    const links = members.flatMap((from) =>
      members.filter((to) => to !== from).map((to) => [from.node.address, to.node.address] as const),
    )
    const random = cluster.world.random('steps')
    const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!
    for (const link of links) network.link(...link, { delayMs: 5, loss: 0.2, duplicate: 0.2, reorder: 0.2 })

    const proofs: { key: string; member: string; isTrue: boolean }[] = []
    const waits: Promise<void>[] = []
    for (const step of upTo(STEPS)) {
      if (random() < 0.1) network.heal()
      else network.cut(...pick(links))
      const { kv } = pick(members).node
      const key = `entry-${step}`
      await kv.update('total', counter, (total) => total.add(1))
      await kv.update('set', set, (all) => all.add(step))
      if (step % 2 === 1) await kv.update('set', set, (all) => all.delete(step))
      const { change } = await kv.update('map', map, (all) => all.set(key, step))
      const record = ({ proven }: { proven: readonly string[] }): void => {
        for (const { node } of members.filter(({ node }) => proven.includes(node.name)))
          proofs.push({ key, member: node.name, isTrue: node.kv.get('map', map)?.has(key) === true })
      }
      waits.push(kv.whenPropagated('map', { change, fraction: pick([0.5, 1]), minMembers: 1 }).then(record))
      await cluster.wait(pick([0, 100, 2000]))
    }

    network.heal()
    for (const link of links) network.link(...link, { delayMs: 5 })
    await cluster.finish(Promise.all(waits), CONVERGENCE_LIMIT_MS)
    expect(new Set(proofs.map(({ key }) => key)).size).toBe(STEPS)
    expect(proofs.filter(({ isTrue }) => !isTrue)).toEqual([])
    const expected = { total: STEPS, entries: STEPS, elements: upTo(STEPS / 2).map((index) => 2 * index) }
    const isExpected = (member: Member): boolean => JSON.stringify(contents(member)) === JSON.stringify(expected)
    await cluster.until(() => members.every(isExpected), CONVERGENCE_LIMIT_MS)
  },
)
