/** One run: a service starts, goes through routine steps under traffic, and stops. */

import { type Host, World } from '@hearsay/simulator'
import { finish, sleep } from '@hearsay/test-kit/simulation/time.ts'
import { type EndingService, runEnding } from '../harness/ending.ts'
import { failAndRepairDisk } from '../harness/failing-disk.ts'
import { pick } from '../harness/pick.ts'
import type { Application } from './application.ts'
import type { RoutineCase, Step } from './case.ts'
import { checkReplica, lackingWrites, REPLICATION_MS } from './convergence.ts'
import type { MeasuredResult } from './costs.ts'
import { Ledger } from './ledger.ts'
import { Orchestrator } from './orchestrator.ts'
import { checkLookups, Failover } from './ring-checks.ts'
import { runStrandedJob } from './stranded-job.ts'

/** Time for replicas to become ready. The first one behind a load balancer waits for `joinTimeoutMs`. */
const READY_MS = 11_000
/** Twice the usual time to detect a crash. Delays of up to this length end before and after the verdict. */
const DETECTION_MS = 12_000
/**
 * docs/contributing/wire-formats.md, "Presence": a silent member is checked after 15 s, by a timer that runs every
 * second.
 */
const PRESENCE_CHECK_MS = 16_000
const PUSH_PULL_MS = 30_000
const RUN_LIMIT_MS = 3_600_000

/** `timingSeed` changes the network's delays and the members' random numbers, but not the steps. */
export async function routineTrial(each: RoutineCase, timingSeed = each.seed): Promise<MeasuredResult> {
  const world = new World({ seed: timingSeed })
  const random = new World({ seed: each.seed }).random('steps')
  const ledger = new Ledger(world)
  const { meter } = ledger
  const service = new Orchestrator(world, each, ledger)
  const { serving } = service
  const anyReplica = (): Application => pick(random, serving())
  const listedAs = ({ node }: Application, ...statuses: string[]): number =>
    node.members().filter(({ status }) => statuses.includes(status)).length
  const afterLastCrash = (delayMs: number): Promise<void> =>
    sleep(world, Math.max(0, ...[...ledger.crashes.values()].map((atMs) => atMs + delayMs - world.now)))

  /** Sends traffic to the replicas once they are ready and have found each other. */
  async function admit(): Promise<void> {
    const isReady = (replica: Application): boolean =>
      replica.node.joined && serving().every((peer) => replica.knows(peer))
    const sinceMs = world.now
    while (!serving().every(isReady) && world.now < sinceMs + READY_MS) await sleep(world, 50)
    meter.waitedMs += world.now - sinceMs
    for (const replica of serving()) replica.work()
  }

  async function add(host: Host = service.newHost()): Promise<void> {
    await service.start(host)
    await admit()
  }

  /** Restarts a replica on its host. Without another member, only a `dataDir` keeps the store. */
  async function restart(replica: Application, start: (host: Host) => Promise<unknown> = add): Promise<void> {
    await replica.stop()
    if (serving().length === 0 && !each.hasDataDir) ledger.writes.latest.clear()
    await start(replica.host)
  }

  function crash(replica: Application): void {
    replica.crash()
    if (serving().length === 0) ledger.writes.latest.clear()
  }

  /** Crashes one replica several times. A supervisor restarts it on its port, before any member has noticed. */
  async function crashAndRestart(times: number): Promise<void> {
    // A crash of another replica that is still undetected would delay the requests.
    if (service.hasAbandonedEntry) await afterCrashes()
    let replica = anyReplica()
    for (let count = 0; count < times; count++) {
      crash(replica)
      await sleep(world, 1000 * random())
      const failover = new Failover(ledger, service.hasMessaging ? serving() : [])
      replica = await service.start(replica.host, false, (node) => failover.watch(node))
      await admit()
      await failover.finished()
      await sleep(world, REPLICATION_MS)
      checkRings()
      await sleep(world, 2000 * random())
    }
  }

  function checkRings(): void {
    if (!service.hasAbandonedEntry) checkLookups(ledger, serving())
  }

  async function idle(durationMs: number): Promise<void> {
    for (const replica of serving()) replica.rest()
    await sleep(world, durationMs)
    await admit()
  }

  /** Waits until every crash has been detected. docs/guarantees.md counts only one crash at a time as routine. */
  async function afterCrashes(): Promise<void> {
    while (serving().some((replica) => replica.undetectedCrashes.length > 0)) await sleep(world, 500)
  }

  /**
   * Waits until a further crash would be detected in the usual time. docs/reference/membership.md, "Few survivors":
   * with four known members, including dead ones, that takes three survivors.
   */
  async function untilDetectionIsPrompt(): Promise<void> {
    await afterCrashes()
    while (serving().length < 4 && serving().some((replica) => listedAs(replica, 'alive', 'dead') >= 4))
      await sleep(world, 500)
  }

  const steps: Record<Step, () => Promise<void>> = {
    async deploy() {
      for (const old of serving())
        if (service.hasStaticSeeds) await restart(old)
        else await add().then(() => old.stop())
    },
    /** Restarts each replica as soon as the last is ready, or starts all new ones and stops the old ones together. */
    async 'quick deploy'() {
      const old = serving()
      if (service.hasStaticSeeds) {
        for (const replica of old) await restart(replica, (host) => service.start(host))
        return admit()
      }
      await Promise.all(old.map(() => service.start(service.newHost())))
      await admit()
      await Promise.all(old.map((replica) => replica.call('write').then(() => replica.stop())))
    },
    'crash and restart': () => crashAndRestart(1),
    'repeated crashes': () => crashAndRestart(3),
    'scale up': () => add(),
    async 'scale down'() {
      // The static seeds stay.
      const extra = serving().filter(({ host }) => !service.hasStaticSeeds || !service.firstHosts.includes(host))
      if (serving().length > 1) await extra.at(-1)?.stop()
    },
    restart: () => restart(anyReplica()),
    async job() {
      const job = await service.start(service.newHost(), true)
      for (const kind of ['publish', 'broadcast', 'write'] as const) await job.call(kind)
      await job.stop()
    },
    async 'bulk job'() {
      const job = await service.start(service.newHost(), true)
      await sleep(world, 3000 * random())
      await job.writeInBulk()
      await job.stop()
      // The next step may crash the only member that has received them.
      for (const replica of serving()) replica.rest()
      await afterReplication()
      await admit()
    },
    move() {
      const replica = anyReplica()
      return restart(replica, () => add(service.newHostFor(replica)))
    },
    /** The name returns before the verdict, soon after it, or after a node's `deadNodeReclaimMs`. */
    async 'crash and move'() {
      await untilDetectionIsPrompt()
      const crashed = anyReplica()
      crash(crashed)
      await sleep(world, 1.5 * DETECTION_MS * random())
      await add(service.newHostFor(crashed))
    },
    async crash() {
      await untilDetectionIsPrompt()
      const crashed = anyReplica()
      crash(crashed)
      await sleep(world, random() * (random() < 0.7 ? 1000 : DETECTION_MS))
      await add(service.hasStaticSeeds ? crashed.host : undefined)
    },
    async 'crash loop'() {
      await afterCrashes()
      const host = service.newHost()
      for (let count = 0; count < 2; count++) {
        const looping = await service.start(host, true)
        await sleep(world, 100 + 500 * random())
        looping.crash()
      }
      await add(host)
    },
    'full disk': () => failAndRepairDisk(world, ledger, anyReplica(), 'full'),
    'read-only disk': () => failAndRepairDisk(world, ledger, anyReplica(), 'read-only'),
    'pause traffic': () => idle(20_000 * random()),
    'idle for ten minutes': () => idle(660_000),
  }

  async function afterReplication(): Promise<void> {
    await sleep(world, 2 * REPLICATION_MS)
    // docs/reference/store.md: gossip can miss a member only above nine live members. A push/pull repairs that.
    const mayMiss = service.replication === 'gossip' && service.peakSize > 9
    if (mayMiss && serving().some((replica) => lackingWrites(ledger, replica).length > 0)) {
      ledger.count('waits for a push/pull')
      await sleep(world, 2 * PUSH_PULL_MS)
    }
  }

  async function startAll(): Promise<void> {
    const starts = service.firstHosts.map((host) =>
      sleep(world, random() * each.startSpreadMs).then(() => service.start(host)),
    )
    await Promise.all(starts)
    await admit()
  }

  async function stopAll(): Promise<void> {
    if (each.stopsTogether) await Promise.all(serving().map((replica) => replica.stop()))
    for (const replica of serving()) await replica.stop()
  }

  const endingService: EndingService<Application> = {
    running: serving,
    startJob: () => service.start(service.newHost(), true),
    stop: (member) => member.stop(),
    lose: (member) => member.crash(),
  }

  async function run(): Promise<void> {
    await meter.measure(each.seedKind === 'balancer' ? 'first start behind a load balancer' : 'first start', startAll)
    for (const step of each.steps) {
      await meter.measure('traffic', () => sleep(world, 3000 * random()))
      ledger.trace(`STEP ${step}`)
      ledger.count(`step: ${step}`)
      await meter.measure(step, steps[step])
    }
    await sleep(world, 3000 * random())
    await Promise.all(serving().map((replica) => replica.finishCalls()))
    await afterCrashes()
    // A false gap or warning may follow some seconds after a verdict.
    await afterLastCrash(DETECTION_MS)
    // Membership does not report a quick restart, and a successor without messaging opens no connection that would.
    const succeedsNode = ({ node, wholeNode }: Application): boolean =>
      !wholeNode && service.named(node.name).some((earlier) => earlier.wholeNode && ledger.crashes.has(earlier.label))
    if (!service.hasMessaging && serving().some(succeedsNode)) await afterLastCrash(PRESENCE_CHECK_MS)
    await afterReplication()
    for (const replica of serving()) checkReplica(ledger, replica, serving())
    checkRings()
    for (const { label } of service.silentAboutSpare())
      ledger.violate('no-warning', `${label} has not reported the spare seed`)
    await runStrandedJob(world, service)
    ledger.trace('FULL STOP')
    if (each.ending) await runEnding(world, ledger, endingService, each.ending)
    else await meter.measure('full stop', stopAll)
    for (const [op, { key, holder }] of ledger.appends)
      if (!ledger.rows.get(key)?.ops.includes(op))
        ledger.violate('no-loss', `the row ${key} lacks ${op}, which ran on ${holder}`)
  }

  ledger.count(`members: ${String(each.size).padStart(2)}`)
  ledger.count(`seeds: ${each.seedKind}`)
  ledger.count(`names: ${each.names}`)
  ledger.count(`replication: ${service.replication}`)
  return { ...(await ledger.record(() => finish(world, 'the run', run(), RUN_LIMIT_MS))), costs: meter.costs }
}
