/** One run: Kubernetes starts a map, takes it through its steps under traffic, and lets it come to rest. */
import { finish } from '@hearsay/test-kit/simulation/time.ts'
import type { JournalResult } from '../harness/journal.ts'
import { pick } from '../harness/pick.ts'
import { checkCatchUp, settle, wrongInstances } from '../orchestrated/checks.ts'
import { Abandoned, type Mode } from '../orchestrated/scene.ts'
import type { MapCase } from './case.ts'
import type { Member } from './member.ts'
import { LATE_EXTENSION_MS } from './model.ts'
import { MapScene } from './scene.ts'
import { CLOCK_WARNINGS, type MapStepKind, type MapStepName, steps } from './steps.ts'

/** Every wait has a limit of its own. */
const RUN_LIMIT_MS = 24 * 3_600_000
const NEWS_MS = 60_000
/** The time allowed for an entry to become a marker once it may, and for the last marker to go after that. */
const SWEEP_MS = 45_000
const REMOVAL_MS = 300_000

export function mapTrial(each: MapCase, mode: Mode = {}): Promise<JournalResult> {
  const scene = new MapScene(each, mode)
  const ended = (): Promise<void> =>
    run(scene, each)
      .catch((error: unknown) => {
        if (!(error instanceof Abandoned)) throw error
      })
      .finally(() => scene.history.judge(scene.ledger.lossAllowedAtMs))
  return scene.ledger.record(() => finish(scene.world, 'the run', ended(), RUN_LIMIT_MS))
}

async function run(scene: MapScene, each: MapCase): Promise<void> {
  const { ledger, traffic } = scene
  ledger.count(`size: ${each.size}`)
  ledger.count(each.isOnDisk ? 'on disk' : 'in memory')
  scene.platform.watch(() => traffic.stir())
  scene.onJoin = (member) => void traffic.get(member as Member, scene.pick(scene.keys))
  traffic.start()
  scene.controller.scale(each.size)
  await settle(scene)
  if (each.hasCaller) await scene.startCaller()
  await scene.until(() => wrongInstances(scene) === undefined, NEWS_MS)

  // A stream of its own, so that a seed keeps its steps when the timing of the product changes.
  const stepRandom = scene.world.random('steps')
  for (let at = 0; at < each.steps; at++) {
    await Promise.all(traffic.coldKeys.map((key) => traffic.set(scene.pick(scene.callers), key)))
    const name = (at === 0 && each.firstStep) || drawStep(scene, stepRandom)
    ledger.trace(`STEP ${name}`)
    ledger.count(`step: ${name}`)
    traffic.start()
    await steps[name].run(scene)
    await calmDown(scene)
    await traffic.entries(scene.pick(scene.callers))
  }
  if (each.comesToRest) await checkAtRest(scene)
  // New values must outrank every marker, also one that only some replicas still have.
  await Promise.all(scene.keys.map((key) => traffic.set(scene.pick(scene.callers), key)))
  await traffic.entries(scene.pick(scene.callers))
}

function drawStep(scene: MapScene, random: () => number): MapStepName {
  const names = Object.entries<MapStepKind>(steps).flatMap(([name, { weight, isPossible }]) =>
    (isPossible?.(scene) ?? true) ? Array<MapStepName>(weight).fill(name as MapStepName) : [],
  )
  return pick(random, names)
}

/** Waits until the ring has exactly the running members, which all see each other, and no call is running. */
async function calmDown(scene: MapScene): Promise<void> {
  const { ledger, traffic, history } = scene
  await checkCatchUp(scene)
  const seesAll = ({ node }: Member): boolean => scene.callers.every(({ id }) => node!.member(id)?.status === 'alive')
  await scene.until(() => scene.callers.every(seesAll), NEWS_MS)
  traffic.stop()
  if (!(await scene.until(() => traffic.isIdle, NEWS_MS))) scene.journal.violate('no-slow-call', 'a call never settles')
  const { lossAllowedAtMs } = ledger
  const hadBrokenLink = ledger.allowsWarning('LINK_BROKEN')
  ledger.trace('CALM')
  ledger.endAllowances()
  // A connection recovers only with its next retransmission, so the report of a cut may follow its end.
  if (hadBrokenLink) ledger.allow({ warnings: ['LINK_BROKEN'] })
  // If another cut follows before the only peer has pinged it, a member concludes that nobody can reach it.
  if (hadBrokenLink && scene.size === 2) ledger.allow({ warnings: ['MEMBER_UNREACHABLE'] })
  // A member may notice only later that its clock was corrected.
  if (history.hasHadWrongClock) ledger.allow({ warnings: CLOCK_WARNINGS })
  if (lossAllowedAtMs === undefined) return
  // Any write may be lost, so the history ends where that began, and another begins with an empty map.
  ledger.count('steps that may lose data')
  await Promise.all(scene.keys.map((key) => traffic.set(scene.pick(scene.callers), key)))
  await traffic.clear(scene.pick(scene.callers))
  history.judge(lossAllowedAtMs)
}

/** Without any call, which would repair its key, the members must come to hold only the live keys. */
async function checkAtRest(scene: MapScene): Promise<void> {
  const { journal, traffic, world } = scene
  const total = (name: 'entries' | 'markers'): number =>
    scene.serving.reduce((sum, { map }) => sum + map!.metrics()[name], 0)
  await scene.sleep(Math.max(0, traffic.lastDeadlineMs + LATE_EXTENSION_MS - world.now) + SWEEP_MS)
  await scene.until(() => total('markers') === 0, REMOVAL_MS)
  const [entries, markers] = [total('entries'), total('markers')]
  const metrics = scene.serving.map(({ pod, map }) => `${pod.name} ${JSON.stringify(map!.metrics())}`)
  const live = await traffic.entries(scene.pick(scene.callers))
  const copies = scene.copiesOn()
  const doubtfulCount = traffic.doubtfulKeys.size * (copies - 1)
  const isExact = markers === 0 && Math.abs(entries - live.length * copies) <= doubtfulCount
  journal.require(isExact, 'at-rest', () => `the map has ${live.length} keys, but its members have ${metrics}`)
}
