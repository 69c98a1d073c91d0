/**
 * Members that return from old snapshots of custom value types. No simulation reaches that decision, because the
 * deletion log settles it for the built-in types.
 */
import type { ValueType } from '@hearsay/kv'
import { growOnlySet } from '@hearsay/kv/test/grow-only-set.ts'
import { Cluster, type Member } from '@hearsay/test-kit/simulation/cluster.ts'

/** Its `replace` reports a removal, so its entries count as removable. */
export const removableSet: ValueType<string[]> = {
  ...growOnlySet,
  codecId: 'test.removableSet',
  replace: (state, next) => ({ state: next, change: `${state}` === `${next}` ? undefined : next }),
}
const types = [growOnlySet, removableSet]
const NAMES = ['a', 'b', 'c']
/** Within the retention of tombstones, and beyond it. */
const ABSENCES_MS = [0, 60_000, 1_200_000]

/** Returns what each member ends up with. */
export async function oldSnapshotsTrial(seed: number): Promise<unknown> {
  const cluster = new Cluster(seed)
  const random = cluster.world.random('old snapshots')
  const anyOf = <Value>(values: readonly Value[]): Value => values[Math.floor(random() * values.length)]!
  const hosts = NAMES.map((name) => cluster.hosts.named(name))

  async function start(name: string, peer?: Member): Promise<Member> {
    const absenceMs = peer ? 0 : anyOf(ABSENCES_MS)
    for (const host of hosts) host.jumpClock(absenceMs)
    return cluster.start(name, peer, { dataDir: '/data', values: types })
  }

  async function write({ node }: Member): Promise<void> {
    for (const type of types) {
      if (random() < 0.7) await cluster.finish(node.kv.mergeIn(type.codecId, type, [anyOf(['shared', node.name])]))
      if (random() < 0.25) await cluster.finish(node.kv.delete(type.codecId))
    }
  }

  for (const name of NAMES) {
    const member = await start(name)
    await write(member)
    await cluster.finish(member.node.leave())
    member.process.crash()
  }
  const members: Member[] = []
  for (const name of anyOf([NAMES, NAMES.toReversed()])) {
    const member = await start(name, members[0])
    if (random() < 0.3) await write(member)
    members.push(member)
    await cluster.wait(anyOf([1000, 70_000]))
  }
  return members.map(({ node: { kv }, warnings }) => [kv.keys().map((key) => kv.get(key)), kv.withheld(), warnings])
}
