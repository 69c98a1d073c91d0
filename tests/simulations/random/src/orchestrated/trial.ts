/** One run: Kubernetes starts a replicated store, and takes it through its steps under traffic. */
import { finish } from '@hearsay/test-kit/simulation/time.ts'
import type { JournalResult } from '../harness/journal.ts'
import { pick } from '../harness/pick.ts'
import type { OrchestratedCase, Step, StepName } from './case.ts'
import {
  checkCatchUp,
  checkCopiesAreReported,
  checkNoLoss,
  checkNoWaitIsListed,
  settle,
  wrongInstances,
} from './checks.ts'
import { faultSteps } from './fault-steps.ts'
import { Instance } from './instance.ts'
import { routineSteps, type StepKind } from './routine-steps.ts'
import { Abandoned, type Mode, Scene } from './scene.ts'
import { Traffic } from './traffic.ts'

/** Every wait has a limit of its own. */
const RUN_LIMIT_MS = 24 * 3_600_000
const NEWS_MS = 60_000
/** A ring reports only the loss of copies that it has had for this long. */
const LASTING_COPIES_MS = 61_000
const SHRINKING: readonly StepName[] = ['scale down', 'lose volumes for good', 'change zone']

const kinds: Readonly<Record<StepName, StepKind>> = { ...routineSteps, ...faultSteps }

export function orchestratedTrial(each: OrchestratedCase, mode: Mode): Promise<JournalResult> {
  const scene = new Scene(each, mode, (...args) => new Instance(...args).run())
  const ended = (): Promise<void> =>
    run(scene).catch((error: unknown) => {
      if (!(error instanceof Abandoned)) throw error
    })
  return scene.ledger.record(() => finish(scene.world, 'the run', ended(), RUN_LIMIT_MS))
}

async function run(scene: Scene): Promise<void> {
  const { ledger, case: each } = scene
  const traffic = new Traffic(scene)
  const forAllKeys = (call: Traffic['read']): Promise<unknown> =>
    Promise.all(scene.keys.map((key) => call.call(traffic, scene.pick(scene.callers), key)))
  ledger.count(`factor: ${each.replicationFactor}`)
  ledger.count(`size: ${each.size > 8 ? '9 to 30' : each.size}`)
  ledger.count(`${each.controller}, ${each.isOnDisk ? 'on disk' : 'in memory'}`)
  // A ring without hooks moves no data, so it takes calls only once it is complete.
  if (each.hasHooks) traffic.start()
  scene.controller.scale(each.size)
  await settle(scene)
  if (each.hasCaller) await scene.startCaller()
  await scene.until(() => wrongInstances(scene) === undefined, NEWS_MS)
  if (!each.hasHooks) traffic.start()
  await forAllKeys(traffic.write)
  let mostCopies = 0

  // A stream of its own, so that a seed keeps its steps when the timing of the product changes.
  const stepRandom = scene.world.random('steps')
  const stepCount = typeof each.steps === 'number' ? each.steps : each.steps.length
  for (let at = 0; at < stepCount; at++) {
    await scene.sleep(scene.between(0, 2000))
    const step = typeof each.steps === 'number' ? drawStep(scene, stepRandom) : each.steps[at]!
    const mayLoseCopies = each.zoneCount > 0 || scene.size <= each.replicationFactor + 1 || step.to !== undefined
    if (mayLoseCopies && SHRINKING.includes(step.name) && (step.to !== undefined || stepRandom() < 0.5)) {
      await scene.sleep(LASTING_COPIES_MS)
      mostCopies = Math.max(mostCopies, scene.copiesOn())
    }
    ledger.trace(`STEP ${step.name}`)
    ledger.count(`step: ${step.name}`)
    traffic.stir()
    const before = [...scene.instances]
    await kinds[step.name].run(scene, step)
    checkNoLoss(scene)
    if (each.hasHooks) await checkCatchUp(scene)
    else if (!(await scene.until(() => wrongInstances(scene) === undefined, NEWS_MS)))
      ledger.violate('placement', wrongInstances(scene)!)
    const isNewRing = !each.isOnDisk && ledger.allows('loss') && before.every(({ state }) => state === 'ended')
    await checkNoWaitIsListed(scene)
    // A caller learns a pod's new address from DNS, which lags.
    const seesAll = ({ node }: Instance): boolean =>
      scene.serving.every(({ id }) => node!.member(id)?.status === 'alive')
    await scene.until(() => scene.callers.every(seesAll), NEWS_MS)
    ledger.trace('CALM')
    ledger.endAllowances()
    await forAllKeys(traffic.read)
    if (isNewRing) mostCopies = 0
    if (at === stepCount - 1) await checkCopiesAreReported(scene, mostCopies)
  }
}

function drawStep(scene: Scene, random: () => number): Step {
  const names = Object.entries(kinds).flatMap(([name, { weight, isPossible }]) =>
    (isPossible?.(scene) ?? true) ? Array<StepName>(weight).fill(name as StepName) : [],
  )
  return { name: pick(random, names) }
}
