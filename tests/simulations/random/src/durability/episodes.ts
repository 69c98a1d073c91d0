/** What can happen to a cluster while its clients make calls. Each episode ends with the seed running. */
import type { Cluster } from './cluster.ts'
import { DATABASE_FAULTS } from './database.ts'
import type { Service } from './service.ts'

export const episodes: Readonly<Record<string, (cluster: Cluster) => Promise<void>>> = {
  deploy,
  crash,
  'crash loop': crashLoop,
  'seed restart': restartSeed,
  pause,
  partition,
  'interrupted handover': interruptHandover,
  'full stop': fullStop,
}

/** Starts a database fault in half of the episodes. Its durations lie around the timeouts of saves and of leaving. */
export async function disturbDatabase(cluster: Cluster): Promise<void> {
  if (cluster.setup.level === 'memory' || cluster.random() < 0.5) return
  cluster.database.fail(cluster.pick(DATABASE_FAULTS), cluster.pick([2000, 8000, 20_000, 20_000, 45_000]))
  await cluster.advance(cluster.random() * cluster.pick([500, 6000, 16_000]))
}

/** One member joins and another leaves, together or in turn. In a larger cluster, a receiver may crash meanwhile. */
async function deploy(cluster: Cluster): Promise<void> {
  const old = cluster.running.filter((service) => service !== cluster.seed)
  const started = cluster.start()
  if (old.length === 0) old.push(await cluster.finish('a start', started))
  await cluster.advance(cluster.pick([0, 100, 2000]))
  const leaver = cluster.pick(old)
  const left = leaver.leave()
  await cluster.finish('a start', started)
  if (cluster.running.length > 2) {
    const [from, to] = await cluster.nextDelivery(1000)
    if (from === leaver && cluster.random() < 0.5) await crash(cluster, to)
  }
  await cluster.finish('a leave', left)
}

async function crash(cluster: Cluster, victim: Service = cluster.pick(cluster.running)): Promise<void> {
  victim.crash()
  await cluster.advance(cluster.pick([100, 2000, 12_000]))
  if (victim === cluster.seed || cluster.random() < 0.5) await cluster.finish('a restart', cluster.start(victim))
}

/** A new replica repeatedly starts, receives keys and crashes. */
async function crashLoop(cluster: Cluster): Promise<void> {
  const keepsName = cluster.random() < 0.7
  let replica: Service | undefined
  for (let count = cluster.pick([2, 3]); count > 0; count--) {
    replica = await cluster.finish('a start', cluster.start(keepsName ? replica : undefined))
    await cluster.advance(cluster.random() * cluster.pick([100, 1000, 6000]))
    replica.crash()
    await cluster.advance(cluster.pick([100, 1000, 5000]))
  }
}

async function restartSeed(cluster: Cluster): Promise<void> {
  await ensurePeer(cluster)
  await cluster.finish('a leave', cluster.seed.leave())
  await cluster.advance(cluster.pick([100, 2000, 10_000]))
  await cluster.finish('a restart', cluster.start(cluster.seed))
}

async function pause(cluster: Cluster, victim: Service = cluster.pick(cluster.running)): Promise<void> {
  const durationMs = beginAbsence(cluster, [victim])
  cluster.ledger.trace(`${victim.label} is paused for ${durationMs} ms`)
  victim.process.pause(durationMs)
  await awaitReturn(cluster, durationMs)
}

async function partition(cluster: Cluster, victim?: Service): Promise<void> {
  await ensurePeer(cluster)
  const { running, ledger, network } = cluster
  const isolated = running.length > 3 && cluster.random() < 0.5 ? running.slice(-2) : [victim ?? cluster.pick(running)]
  const reachesDatabase = cluster.setup.level === 'memory' || cluster.random() < 0.5
  const durationMs = beginAbsence(cluster, isolated)
  for (const service of isolated) {
    ledger.trace(
      `${service.label} is isolated for ${durationMs} ms ${reachesDatabase ? 'with' : 'without'} the database`,
    )
    service.reachesDatabase = reachesDatabase
    for (const other of running)
      if (!isolated.includes(other)) network.cut(service.host.address, other.host.address, 'both')
  }
  await awaitReturn(cluster, durationMs)
  network.heal()
  for (const service of isolated) service.reachesDatabase = true
}

/** The sender or receiver of a delivery crashes, pauses or is isolated. */
async function interruptHandover(cluster: Cluster): Promise<void> {
  await cluster.finish('a start', cluster.start())
  const parties = await cluster.nextDelivery(4000)
  if (parties.length === 0) return
  cluster.ledger.count('interrupted deliveries')
  await cluster.advance(cluster.random() * cluster.pick([0, 5]))
  await cluster.pick([crash, pause, partition])(cluster, cluster.pick(parties))
}

async function fullStop(cluster: Cluster): Promise<void> {
  const others = cluster.running.filter((service) => service !== cluster.seed)
  await cluster.drain()
  await cluster.stop()
  await cluster.advance(cluster.database.faultMs + 100)
  const restarts = [cluster.seed, ...others.slice(0, 1)].map((service) => cluster.start(service))
  await cluster.finish('a restart', Promise.all(restarts))
}

async function ensurePeer(cluster: Cluster): Promise<void> {
  if (cluster.running.length > 1) return
  await cluster.finish('a start', cluster.start())
  await cluster.converge()
}

/** Chooses the traffic of both sides, and returns the duration of the absence. */
function beginAbsence(cluster: Cluster, absent: readonly Service[]): number {
  const inside = cluster.pick(['writes', 'writes', 'reads', 'reads', 'none'])
  const outside = cluster.pick(['writes', 'writes', 'writes', 'reads'])
  for (const service of cluster.running) service.traffic = absent.includes(service) ? inside : outside
  cluster.ledger.trace(`traffic of the absent side: ${inside}, of the others: ${outside}`)
  cluster.ledger.split(absent)
  return cluster.pick([3000, 12_000, 25_000, 45_000])
}

/** In half of the absences, calls stop early enough for idle keys to be unloaded before the return. */
async function awaitReturn(cluster: Cluster, durationMs: number): Promise<void> {
  const quietMs = cluster.pick([0, durationMs / 3])
  const before = cluster.running.map((service) => ({ service, traffic: service.traffic }))
  await cluster.advance(durationMs - quietMs)
  for (const { service } of before) service.traffic = 'none'
  await cluster.advance(quietMs)
  for (const { service, traffic } of before) service.traffic = traffic
  cluster.ledger.trace('the absence ends')
}
