/** Scenarios with cut links: one-way cuts and partitions. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type Fault, links, onLinks } from '@hearsay/test-kit/namespaces/faults.ts'
import { allNames, type Cluster, portOf } from '../cluster.ts'
import type { Finding } from '../finding.ts'
import { Watch } from '../watch.ts'

const cut = (from: readonly string[], to: readonly string[]): Fault[] =>
  onLinks(links(from.map(portOf), to.map(portOf)), 100)

const othersThan = (name: string): string[] => allNames.filter((other) => other !== name)

/**
 * Cuts two links in one direction: from a Go member to a hearsay member, and from another hearsay member to another Go
 * member.
 */
export async function cutBetweenTwo(cluster: Cluster, seconds: number): Promise<Finding> {
  const watch = new Watch(cluster, 'one-way cut between two')
  await watch.faults([...cut(['go-1'], ['ts-1']), ...cut(['ts-2'], ['go-2'])])
  await sleep(seconds * 1000)
  await watch.heal()
  return watch.conclude()
}

/** Drops all inbound traffic of one member. It can still send. */
export async function deaf(cluster: Cluster, name: string, seconds: number): Promise<Finding> {
  const watch = new Watch(cluster, `${name} is deaf`)
  await watch.faults(cut(othersThan(name), [name]))
  await sleep(seconds * 1000)
  await watch.heal()
  return watch.conclude()
}

/** Drops all outbound traffic of one member. It can still receive. */
export async function mute(cluster: Cluster, name: string, seconds: number): Promise<Finding> {
  const watch = new Watch(cluster, `${name} is mute`)
  await watch.faults(cut([name], othersThan(name)))
  await sleep(seconds * 1000)
  await watch.heal()
  return watch.conclude()
}

/** Both halves have members of both kinds. */
export const halves: readonly [readonly string[], readonly string[]] = [
  ['go-1', 'go-2', 'go-3', 'ts-1', 'ts-2'],
  ['go-4', 'go-5', 'ts-3', 'ts-4', 'ts-5'],
]

/** Timeout for each half to declare the other dead. */
const detectionMs = 60_000

/** Partitions the cluster until each half has declared the other dead, and for `secondsMore` longer. */
export async function partition(cluster: Cluster, secondsMore: number): Promise<Finding> {
  const watch = new Watch(cluster, `partition, ${secondsMore} s beyond detection`)
  const [left, right] = halves
  await watch.faults([...cut(left, right), ...cut(right, left)])
  const detections = await Promise.all([
    watch.said('gone', left, right, detectionMs),
    watch.said('gone', right, left, detectionMs),
  ])
  const detectedByAllMs = detections.includes(undefined) ? undefined : Math.max(...(detections as number[]))
  await sleep(secondsMore * 1000)
  await watch.heal()
  return watch.conclude({ detectedByAllMs })
}
