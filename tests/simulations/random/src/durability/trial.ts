/** One run: one or two episodes and a full stop, each followed by an audit of every key. */
import type { JournalResult } from '../harness/journal.ts'
import { Cluster } from './cluster.ts'
import { disturbDatabase, episodes } from './episodes.ts'
import { KEYS, type Level, WRITTEN_KEYS } from './setup.ts'

/** Partitions have the most variants, so they are drawn twice as often. */
const EPISODE_NAMES = [...Object.keys(episodes), 'partition']

/** Runs one seed. Runs must not overlap, because each attributes every unhandled rejection in the process to itself. */
export function durabilityTrial(level: Level, seed: number): Promise<JournalResult> {
  const cluster = new Cluster(level, seed)
  const { ledger, setup } = cluster
  return ledger.record(async () => {
    ledger.trace(JSON.stringify(setup))
    await cluster.finish('the start', Promise.all(Array.from({ length: setup.hostCount }, () => cluster.start())))
    await cluster.converge()
    for (let count = cluster.pick([1, 1, 2]); count > 0; count--) await runEpisode(cluster, cluster.pick(EPISODE_NAMES))
    await shutDown(cluster)
  })
}

async function runEpisode(cluster: Cluster, name: string): Promise<void> {
  const { ledger, database } = cluster
  ledger.beginEpisode(name)
  for (const service of cluster.running) service.traffic = 'writes'
  await cluster.advance(1000 + cluster.random() * 7000)
  await disturbDatabase(cluster)
  await episodes[name]!(cluster)
  await cluster.advance(database.faultMs)
  await cluster.converge()
  await cluster.drain()
  for (const key of KEYS) {
    const read = (): Promise<number[]> => cluster.pick(cluster.running).rooms.for(key).read(key)
    // The first call can be the one that finds the late commit of a crashed holder.
    const reading = read().catch((error) => (error.code === 'NOT_SAVED' ? read() : Promise.reject(error)))
    ledger.audit(key, await cluster.finish('a read', reading))
  }
}

/** Appends to every key once more, stops the cluster, and audits the database. */
async function shutDown(cluster: Cluster): Promise<void> {
  const { ledger, database } = cluster
  for (const key of WRITTEN_KEYS) {
    const append = (): Promise<boolean> => cluster.finish('an append', cluster.pick(cluster.running).append(key))
    // A copy may learn only from a refused save that an earlier one has committed late.
    const isAccepted = (await append()) || (cluster.setup.level === 'saved' && (await append()))
    ledger.require(isAccepted, 'recovers', () => `${key} refuses appends after all faults have healed`)
  }
  await cluster.stop()
  for (const key of KEYS) ledger.audit(key, database.row(key).ops)
}
