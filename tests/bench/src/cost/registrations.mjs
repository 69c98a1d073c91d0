// Processes take turns registering ring instances, and each reads every change: the propagation benchmark with ring
// readers, beside dskit.

import { compare } from '../messaging/contest.mjs'
import { buildBundles } from '../propagation/build.mjs'
import { runCluster } from '../propagation/cluster.mjs'
import { workloads } from '../propagation/workloads.mjs'

/**
 * The p99 of the time to the last member, and the CPU time of all members during the workload. Each system runs once.
 */
export async function registrations({ quick, profile }) {
  const [members] = workloads.registrations.sizes(quick)
  const workload = { ...workloads.registrations.create({ members, quick }), readsRing: true }
  await buildBundles()
  const run = (system) => runCluster({ measurement: 'registrations', members, system }, workload, profile)
  const theirs = await run('dskit')
  const ours = await run('mimir')
  const row = (figure, what, most) =>
    compare(
      { what: `${members} processes register and read the ring: ${what}`, other: 'dskit', unit: 'ms', aim: { most } },
      [ours[figure]],
      [theirs[figure]],
    )
  return [row('p99Ms', 'p99', 0.2), row('cpuMs', 'CPU', 1.3)]
}
