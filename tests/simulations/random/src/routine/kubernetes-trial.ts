/** One run in which Kubernetes starts the application, and deploys, scales and restarts it under traffic. */
import { World } from '@hearsay/simulator'
import { autoscale, SYNC_MS } from '@hearsay/test-kit/simulation/orchestrator/autoscaler.ts'
import { finish, sleep } from '@hearsay/test-kit/simulation/time.ts'
import type { JournalResult } from '../harness/journal.ts'
import { pick } from '../harness/pick.ts'
import { randomFrom, seedOf } from '../statistics/random.ts'
import { checkReplica, REPLICATION_MS } from './convergence.ts'
import { Kubernetes, type Manifests } from './kubernetes.ts'
import { Ledger } from './ledger.ts'

const stepKinds = ['deploy', 'deploy', 'scale', 'autoscale', 'evict', 'crash'] as const
/** The store is in memory, so one replica has to run while another is replaced. */
const MIN_SIZE = 2
const MAX_SIZE = 6
/** The time allowed for a rollout, and for the verdict on a crash. */
const ROLLOUT_MS = 300_000
const RUN_LIMIT_MS = 3_600_000

export interface KubernetesCase extends Manifests {
  readonly seed: number
  readonly size: number
  readonly steps: readonly (typeof stepKinds)[number][]
}

export function drawKubernetesCase(seed: number): KubernetesCase {
  const random = randomFrom(seedOf('routine orchestrated', seed))
  return {
    seed,
    size: pick(random, [2, 3, 3, 4, 5]),
    controller: pick(random, ['Deployment', 'Deployment', 'OrderedReady', 'Parallel']),
    hasShardedState: random() < 0.6,
    dnsLagMs: pick(random, [100, 1000, 5000]),
    probeMs: pick(random, [1000, 2000, 10_000]),
    refusesRemoved: random() < 0.3,
    maxDelayMs: pick(random, [0.5, 2, 5]),
    steps: [pick(random, stepKinds), pick(random, stepKinds)],
  }
}

export function kubernetesTrial(each: KubernetesCase): Promise<JournalResult> {
  const world = new World({ seed: each.seed })
  const random = world.random('steps')
  const ledger = new Ledger(world)
  const service = new Kubernetes(world, each, ledger)
  const { controller, serving } = service
  const anySize = (): number => MIN_SIZE + Math.floor(random() * (MAX_SIZE - MIN_SIZE + 1))
  const isAtRest = (): boolean =>
    controller.isSettled &&
    serving().every(
      (replica) => replica.undetectedCrashes.length === 0 && serving().every((peer) => replica.knows(peer)),
    )

  async function settle(): Promise<void> {
    const untilMs = world.now + ROLLOUT_MS
    while (!isAtRest() && world.now < untilMs) await sleep(world, 100)
    ledger.require(isAtRest(), 'converges', () => 'the pods are not ready, or have not found each other')
  }

  const steps: Record<KubernetesCase['steps'][number], () => unknown> = {
    deploy: () => controller.deploy(),
    scale: () => controller.scale(anySize()),
    async autoscale() {
      const stop = autoscale(world, controller, { min: MIN_SIZE, max: MAX_SIZE, load: anySize, stabilizationMs: 0 })
      await sleep(world, SYNC_MS + 1)
      stop()
    },
    evict: () => pick(random, controller.pods).delete(),
    crash: () => pick(random, controller.pods).crash(),
  }

  async function run(): Promise<void> {
    controller.scale(each.size)
    await settle()
    service.isOpen = true
    for (const replica of serving()) replica.work()
    for (const step of each.steps) {
      await sleep(world, 3000 * random())
      ledger.trace(`STEP ${step}`)
      ledger.count(`step: ${step}`)
      await steps[step]()
      await settle()
    }
    await Promise.all(serving().map((replica) => replica.finishCalls()))
    await sleep(world, 2 * REPLICATION_MS)
    for (const replica of serving()) checkReplica(ledger, replica, serving())
    for (const [op, { key, holder }] of ledger.appends)
      if (!ledger.rows.get(key)?.ops.includes(op))
        ledger.violate('no-loss', `the row ${key} lacks ${op}, which ran on ${holder}`)
    ledger.trace('FULL STOP')
    controller.scale(0)
    await settle()
  }

  ledger.count(`controller: ${each.controller}`)
  return ledger.record(() => finish(world, 'the run', run(), RUN_LIMIT_MS))
}
