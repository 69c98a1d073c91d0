/** Crashes, leaves, partitions and short outages in clusters of several sizes, some of them with Go members. */
import { upTo } from '@hearsay/test-kit/simulation/cluster.ts'
import { likeGo, Scene } from './scene.ts'

export async function verdictsTrial(seed: number): Promise<unknown> {
  const scene = new Scene(seed)
  const size = scene.anyOf([2, 3, 5, 8, 12])
  const goCount = scene.anyOf([0, 0, 0, 1, 2])
  // Without this switch, only refused connections keep a verdict local.
  const ours = { policy: { verifiedDeaths: scene.chance(0.8) } }
  const members = upTo(size).map((index) => {
    const process = scene.hosts.add().spawn()
    return { process, memberlist: scene.memberlist(`m${index}`, process, index < goCount ? likeGo : ours) }
  })
  for (const [index, { memberlist }] of members.entries())
    await scene.join(memberlist, index > 0 ? [members[0]!.memberlist.address] : [])
  await scene.wait(3000)

  const someMembers = (count: number) => new Set(upTo(count).map(() => scene.anyOf(members)))
  function cutOff(side: ReadonlySet<(typeof members)[number]>): void {
    for (const inside of side)
      for (const other of members)
        if (!side.has(other)) scene.network.cut(inside.memberlist.address, other.memberlist.address, 'both')
  }

  // The records of members that have left count towards the size of the cluster, but not against a majority.
  for (const { memberlist, process } of someMembers(scene.anyOf([0, 0, 1, size]))) {
    await scene.settle('leave', memberlist.leave())
    process.crash()
  }
  for (const _ of upTo(3)) {
    if (scene.chance(0.6)) for (const { process } of someMembers(scene.anyOf([1, 1, 2, size]))) process.crash()
    await scene.wait(scene.random() * 3000)
    if (scene.chance(0.7)) cutOff(someMembers(scene.anyOf([1, 1, Math.ceil(size / 3)])))
    await scene.wait(scene.anyOf([3500, 6000, 25_000]))
    scene.network.heal()
    await scene.wait(10_000)
  }
  // Nearly half of the members crash, and then one more, so that the rest lose their majority with a single suspect.
  const running = members.filter(({ process }) => process.state === 'running')
  for (const count of [Math.ceil(running.length / 2) - 1, 1]) {
    for (const { process } of running.splice(0, count)) process.crash()
    await scene.wait(12_000)
  }
  return scene.log
}
