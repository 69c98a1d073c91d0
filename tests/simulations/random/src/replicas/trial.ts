/** One run of a replicated store through random steps. */
import { finish } from '@hearsay/test-kit/simulation/time.ts'
import type { JournalResult } from '../harness/journal.ts'
import { drawCase, type Mode } from './case.ts'
import { Abandoned, Deployment } from './deployment.ts'
import { withFault } from './faults.ts'
import { Operator } from './operator.ts'
import { checkPlacement } from './placement.ts'
import { Scene } from './scene.ts'
import { type Stage, steps } from './steps.ts'
import { KEYS, Traffic } from './traffic.ts'

/** Every operation has a limit of its own. This one only exceeds the longest full stops. */
const RUN_LIMIT_MS = 365 * 24 * 3_600_000

export function replicasTrial(seed: number, mode: Mode): Promise<JournalResult> {
  const scene = new Scene(drawCase(seed, mode), mode.verbose ?? false)
  const deployment = new Deployment(scene)
  const stage = {
    scene,
    deployment,
    operator: new Operator(scene, deployment),
    traffic: new Traffic(scene, deployment),
  }
  const ended = (): Promise<void> =>
    run(stage, mode.stepCount).catch((error: unknown) => {
      if (!(error instanceof Abandoned)) throw error
    })
  return scene.ledger.record(() => finish(scene.world, 'the run', ended(), RUN_LIMIT_MS))
}

async function run(stage: Stage, stepCount: number): Promise<void> {
  const { scene, deployment, operator, traffic } = stage
  const { ledger } = scene
  for (let count = 0; count < scene.case.size; count++) deployment.add()
  await Promise.all(deployment.machines.map((each) => scene.sleep(scene.anyMs(500)).then(() => deployment.start(each))))
  await scene.sleep(1000)
  await operator.awaitViews()
  ledger.beginEra()
  await traffic.write(deployment.callers[0]!, KEYS)
  void traffic.run()
  // A warning changes nothing, whereas the steps after another violation would only repeat it.
  const isSound = (): boolean => ledger.violations.every(({ checker }) => checker === 'no-warning')
  for (let count = 0; count < stepCount && isSound(); count++) await runStep(stage)
  traffic.stop()
  if (!isSound()) return
  await Promise.all(KEYS.map((key) => traffic.read(scene.pick(deployment.callers), key)))
  ledger.checkRepeats()
}

async function runStep(stage: Stage): Promise<void> {
  const { scene, deployment, operator, traffic } = stage
  const { ledger, case: each } = scene
  if (each.isKept && scene.chance(0.6)) await deployment.backUp(scene.pick(deployment.instances))
  await scene.sleep(scene.anyMs(4000))
  const hasFault = each.hasFaults && scene.chance(0.6)
  const possible = steps.filter((step) => !(hasFault && step.isFaultless) && (step.isPossible?.(stage) ?? true))
  const step = scene.pick(possible.flatMap((one) => Array.from({ length: one.weight }, () => one)))
  ledger.trace(`STEP ${step.name}, with ${deployment.instances.map(({ id }) => id).join(' ')}`)
  ledger.count(`step: ${step.name}`)
  await (hasFault ? withFault(scene, deployment, () => step.run(stage)) : step.run(stage))
  await operator.replenish()
  await (each.hasHandover ? checkPlacement(scene, deployment) : operator.awaitViews())
  ledger.checkRepeats()
  ledger.beginEra()
  await traffic.readAll(scene.pick(deployment.callers))
}
