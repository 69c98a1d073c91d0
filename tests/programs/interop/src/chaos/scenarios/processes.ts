/** Processes that are killed, stopped and started again. */
import { setTimeout as sleep } from 'node:timers/promises'
import { allNames, type Cluster, portOf } from '../cluster.ts'
import type { Finding } from '../finding.ts'
import { Watch } from '../watch.ts'

/** Timeout for all members to detect a failure: a full probe pass plus the longest suspicion. */
const detectionMs = 60_000

/** Kills the named members simultaneously. */
export async function kill(cluster: Cluster, names: readonly string[]): Promise<Finding> {
  const watch = new Watch(cluster, `kill ${names.join(' and ')}`)
  await Promise.all(names.map((name) => cluster.kill(name)))
  watch.over()
  const others = allNames.filter((name) => !names.includes(name))
  const detectedByAllMs = await watch.said('gone', others, names, detectionMs)
  return watch.conclude({ detectedByAllMs })
}

/** Pauses the named members for `seconds`, then resumes them. */
export async function stop(cluster: Cluster, names: readonly string[], seconds: number): Promise<Finding> {
  const watch = new Watch(cluster, `stop ${names.join(' and ')} for ${seconds} s`)
  for (const name of names) await cluster.member(name).stop()
  await sleep(seconds * 1000)
  for (const name of names) cluster.member(name).continue()
  watch.over()
  return watch.conclude()
}

/** A process that was killed comes back under its name at another address. */
export async function restartElsewhere(cluster: Cluster, name: string): Promise<Finding> {
  const watch = new Watch(cluster, `restart ${name} elsewhere`)
  const seeds = cluster.addresses(...allNames.filter((each) => /-[12]$/.test(each)))
  await cluster.network.moveHost(portOf(name))
  await (await cluster.start(name)).join(...seeds)
  watch.over()
  const finding = await watch.conclude()
  // Each conflict comes from a member that still has the dead member's record with its old address.
  const conflicts = watch.reports().filter(({ kind }) => kind === 'conflict').length
  return { ...finding, figures: { conflicts } }
}
