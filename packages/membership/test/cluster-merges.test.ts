// A merge of two clusters is logged, but neither startup nor a healed partition is. Runs complete members on virtual
// time.
import { expect, it } from 'vitest'
import type { Memberlist } from '../src/api/memberlist.ts'
import { brisk, World } from './virtual-world.ts'

function worldWithLog() {
  const world = new World()
  const network = world.network({ delayMs: 1 })
  const lines: string[] = []
  const start = async (name: string, seeds: readonly Memberlist[] = [], options = {}) => {
    const log = (level: string) => (text: string, fields?: { readonly members?: string }) => {
      if (text.includes('cluster')) lines.push(`${name} ${level} ${fields?.members}`)
      expect(text).toMatch(/^(?!.*cluster)|merged with .* -memberlist\.cluster-label/)
    }
    const logger = { debug: () => {}, info: log('info'), warn: log('warn'), error: log('error') }
    const member = world.member(name, network, {
      logger,
      tuning: { ...brisk, rejoin: { ...brisk.rejoin, intervalMs: 2000 } },
      ...options,
    })
    await world.finish(member.start())
    if (seeds.length > 0) await world.finish(member.join(seeds.map(({ address }) => address)))
    return member
  }
  return { world, network, start, lines }
}

/** The expected log lines: each member of either cluster lists the members of the other. */
const others = (level: string) =>
  ['a1', 'a2', 'b1', 'b2'].map((name) => {
    const other = name.startsWith('a') ? 'b' : 'a'
    return expect.stringMatching(`^${name} ${level} ${other}[12], ${other}[12]$`)
  })

/** Two clusters of two members each. */
async function twoClusters() {
  const places = worldWithLog()
  const { start } = places
  const [a1, b1] = [await start('a1'), await start('b1')]
  return { ...places, a1, b1, a2: await start('a2', [a1]), b2: await start('b2', [b1]) }
}

it.each([
  [10_000, 'info'],
  [120_000, 'warn'],
])('two clusters that are %d ms old log a merge when one member joins both', async (ageMs, level) => {
  const { world, start, lines, a1, b1, b2 } = await twoClusters()
  await world.pass(ageMs)
  expect(lines).toEqual([])
  await start('common', [a1, b1])
  await world.pass(20_000)
  expect(b2.members()).toHaveLength(5)
  expect(lines.toSorted()).toEqual(others(level))
})

it('two clusters log a merge when they join the same new seed', async () => {
  const { world, start, lines, a2, b2 } = await twoClusters()
  await world.pass(10_000)
  const common = await start('common')
  for (const member of [a2, b2]) await world.finish(member.join([common.address]))
  await world.pass(20_000)
  expect(lines.toSorted()).toEqual(others('info'))
})

it('members that start in groups or join one by one cause no cluster merge warning', async () => {
  const { world, start, lines, a1, b1 } = await twoClusters()
  await world.finish(b1.join([a1.address]))
  await world.pass(10_000)
  await start('late', [a1, b1])
  const group = [await start('new1'), await start('new2')] as const
  await world.finish(group[1].join([group[0].address]))
  await world.finish(group[0].join([a1.address]))
  await world.pass(10_000)
  expect(a1.members()).toHaveLength(7)
  expect(lines).toEqual([])
})

it('a member whose clock is ahead does not take the new members of a deploy for another cluster', async () => {
  const { world, start, lines } = worldWithLog()
  const first = await start('a1')
  await start('a2', [first])
  const system = world.system(3)
  await start('ahead', [first], { system: { ...system, wallNow: () => system.wallNow() + 180_000 } })
  await world.pass(120_000)
  await start('new1', [first])
  await start('new2', [first])
  await world.pass(10_000)
  expect(first.members()).toHaveLength(5)
  expect(lines).toEqual([])
})

it('a healed partition is not reported as a cluster merge, even if members joined one side during it', async () => {
  const { world, network, start, lines, a1, a2, b1, b2 } = await twoClusters()
  await world.finish(b1.join([a1.address]))
  await world.pass(5000)
  const cut = (left: readonly Memberlist[], right: readonly Memberlist[]) => {
    for (const one of left) for (const other of right) network.cut(one.address, other.address, 'both')
  }
  cut([a1, a2], [b1, b2])
  // Wait longer than records and tombstones are kept.
  await world.pass(20_000)
  const meanwhile = [await start('b3', [b1]), await start('b4', [b1])]
  cut([a1, a2], meanwhile)
  await world.pass(20_000)
  expect([a1.members().length, b1.members().length]).toEqual([2, 4])
  network.heal()
  await world.until(() => [a1, a2, b1, b2, ...meanwhile].every((member) => member.members().length === 6))
  await world.pass(5000)
  // Members that joined during the partition have never seen the other side, so they may report a merge.
  expect(lines.filter((line) => !/^b[34] /.test(line))).toEqual([])
})
