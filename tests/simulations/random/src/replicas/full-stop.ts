/** The step in which all instances stop, for any length of time, and return in any order. */
import type { Machine } from './deployment.ts'
import { story } from './ledger.ts'
import type { Stage } from './steps.ts'

const MINUTE_MS = 60_000
/** The longer ones outlast the retention of a ring's tombstones, and of the store's. */
const LENGTHS_MS = [100, 20_000, 6 * MINUTE_MS, 120 * MINUTE_MS, 40 * 24 * 60 * MINUTE_MS]
const MAX_START_GAP_MS = 8000
/** The time that members which started apart get to exchange their rings. */
const REUNION_MS = 2000

export function fullStop(stage: Stage): Promise<void> {
  const { ledger } = stage.scene
  return ledger.withAbsence(() => ledger.outage.during(() => stopAndStart(stage)))
}

type Way = 'at once' | 'in turn' | 'by a crash'

async function stopAndStart(stage: Stage): Promise<void> {
  const { scene, deployment } = stage
  const { ledger, case: each } = scene
  const lengthMs = scene.pick(LENGTHS_MS)
  const keepsCallers = each.isKept && lengthMs < MINUTE_MS && scene.chance(0.5)
  const stopped = scene.shuffled(keepsCallers ? deployment.instances : deployment.machines)
  if (!each.isKept) ledger.endEra()
  const way = scene.pick<Way>(['at once', 'at once', 'in turn', 'by a crash'])
  await stopAll(stage, stopped, way)
  ledger.trace(`all ${keepsCallers ? 'instances' : 'processes'} are stopped for ${lengthMs / 1000} s`)
  await scene.sleep(lengthMs)
  if (way === 'by a crash' && !each.isKept) await ledger.totalLoss.during(() => startAll(stage, stopped))
  else await startAll(stage, stopped)
}

async function startAll({ scene, deployment, operator }: Stage, stopped: readonly Machine[]): Promise<void> {
  const { ledger } = scene
  // Two instances that remember nothing could not tell this cluster from a new one, so there is at most one.
  const twist = scene.pick(['none', 'new instance', 'other volume'])
  const order = scene.shuffled(stopped)
  if (twist === 'other volume') operator.changeVolume(scene.pick(deployment.instances))
  if (twist === 'new instance') {
    ledger.endEra()
    order.unshift(deployment.add())
  }
  const maxGapMs = scene.pick([1, 500, MAX_START_GAP_MS])
  let afterMs = 0
  await Promise.all(
    order.map((machine) => {
      afterMs += scene.anyMs(maxGapMs)
      return scene.sleep(afterMs).then(() => deployment.start(machine))
    }),
  )
  await scene.sleep(REUNION_MS)
  await operator.awaitViews()
}

async function stopAll({ scene, deployment }: Stage, machines: readonly Machine[], way: Way): Promise<void> {
  const { ledger, case: each } = scene
  const [volumes, due] = [deployment.instances.map(({ volume }) => volume), ledger.due()]
  ledger.trace(`all stop ${way}`)
  if (way === 'by a crash') for (const machine of machines) deployment.crash(machine)
  else if (way === 'in turn') for (const machine of machines) await deployment.stop(machine)
  else await Promise.all(machines.map((machine) => scene.sleep(scene.anyMs(50)).then(() => deployment.stop(machine))))
  if (each.isKept) return
  if (each.hasHandover && way !== 'by a crash') {
    const lost = due.find(({ key, id }) => !volumes.some((volume) => volume.has(key, id)))
    if (lost) ledger.violate('placement', `the last instance has not kept ${story(lost)}`)
  }
  // The data was in memory, and has ended with the last process.
  for (const write of ledger.writes) write.excuse ??= 'lost'
}
