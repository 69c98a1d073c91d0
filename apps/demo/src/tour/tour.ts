/** The tour: eight chapters that start clusters, change them, and print what the members report. */

import { randomUUID } from 'node:crypto'
import type { MemberProcess } from '../member-process.ts'
import type { Printer } from '../output.ts'
import type { Settings } from '../settings.ts'
import { agreement } from './agreement.ts'
import { failures, leaveAndReturn } from './membership.ts'
import { directReplication, gossipRounds, missedGossip, partition } from './replication.ts'
import { joinStore, replicatedStore } from './store.ts'
import { TourCluster } from './tour-cluster.ts'

/** dskit's default gossip. Periodic push/pull is off, so that the chapters decide when an exchange happens. */
const gossipOnly: Settings = { replication: 'gossip', gossipIntervalMs: 200, gossipNodes: 3, pushPullIntervalMs: 0 }

/** The running cluster at the end of the tour. */
export interface TourResult {
  readonly members: readonly MemberProcess[]
  /** Whether the store has kept its writes, and all members have the expected ring. */
  readonly hasPassed: boolean
  readonly page: string | undefined
}

/** Runs all chapters of the tour and leaves the members running. `settings` apply to the first chapter. */
export async function runTour(printer: Printer, settings: Settings): Promise<TourResult> {
  const gossipMs = await gossipRounds(printer, settings)
  const cluster = new TourCluster(printer, gossipOnly)
  await missedGossip(cluster)
  await partition(cluster)
  await failures(cluster)
  await directReplication(printer, settings, gossipMs)
  // Joining the store takes a while, so they do that while eve is away.
  const joining = Promise.all(cluster.members.filter(({ name }) => name !== 'eve').map(joinStore))
  const [joined] = await Promise.all([joining, leaveAndReturn(cluster)])
  const hasKeptWrites = await replicatedStore(cluster, joined)
  const apiToken = randomUUID()
  const { report } = await cluster.member('ada').request({ do: 'serve-page', host: '127.0.0.1', apiToken })
  const hasPassed = (await agreement(cluster)) && hasKeptWrites
  return { members: cluster.members, hasPassed, page: `${report.page}/?token=${apiToken}` }
}
