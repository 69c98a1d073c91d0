/** The steps of a run: those of `orchestrated` that need no hooks of their own, and the faults that matter to a map. */
import { MapFile } from '@hearsay/test-kit/simulation/map-file.ts'
import type { StatefulSet } from '@hearsay/test-kit/simulation/orchestrator/stateful-set.ts'
import type { Step, StepName } from '../orchestrated/case.ts'
import { settle } from '../orchestrated/checks.ts'
import { endAndRecover, faultSteps, forget, untilListed, WHILE_UNREACHABLE } from '../orchestrated/fault-steps.ts'
import { routineSteps, type StepKind } from '../orchestrated/routine-steps.ts'
import { copyFiles } from '../replicas/volume.ts'
import type { Member } from './member.ts'
import type { MapScene } from './scene.ts'

const MAX_SIZE = 6
/** After this time, the marker of a key that had a second to live is gone, if all replicas have it. */
const MARKERS_GONE_MS = 190_000
const [MINUTE_MS, HOUR_MS, DAY_MS] = [60_000, 3_600_000, 86_400_000]
export const CLOCK_WARNINGS = [
  'CLOCK_AHEAD',
  'CLOCK_BEHIND',
  'CLOCK_SET_BACK',
  'CLOCK_SKEW',
  'VALUE_FROM_FUTURE',
  // The peers of a member that leaves have rejected its entry in the ring.
  'STORE_NOT_TRANSFERRED',
  'RING_ENTRY_REPAIRED',
]

export interface MapStepKind {
  readonly weight: number
  isPossible?(scene: MapScene): boolean
  run(scene: MapScene): Promise<unknown>
}

const kinds: Readonly<Record<StepName, StepKind>> = { ...routineSteps, ...faultSteps }

function shared(name: StepName, weight: number, draw?: (scene: MapScene) => Partial<Step>): MapStepKind {
  const { isPossible = () => true, run } = kinds[name]
  return {
    weight,
    isPossible,
    run(scene) {
      const delayMs = scene.between(0, 4000)
      scene.world.schedule(delayMs, () => void scene.traffic.endColdKeys(scene.callers))
      return Promise.all([run(scene, { name, ...draw?.(scene) }), scene.sleep(delayMs)])
    },
  }
}

const othersOf = (scene: MapScene, victim: Member): Member[] => scene.serving.filter((each) => each !== victim)
const hasThree = ({ size }: MapScene): boolean => size >= 3
const hasThreeDisks = (scene: MapScene): boolean => scene.case.isOnDisk && hasThree(scene)

function allowAbsence({ ledger }: MapScene): void {
  const warnings = [...WHILE_UNREACHABLE, 'RING_REPLICA_FAILING', 'LINK_BROKEN']
  ledger.allow({ failedCalls: true, failedJoins: true, advice: true, warnings })
}

/** Resolves in the middle of a write of each cold key by the victim, and of a burst. */
function interrupt(scene: MapScene, victim: Member): Promise<void> {
  const { traffic } = scene
  traffic.burst()
  for (const key of traffic.coldKeys)
    void (scene.chance(0.5) ? traffic.set(victim, key) : traffic.expire(victim, key, Infinity))
  return scene.sleep(3 * scene.case.maxDelayMs * scene.random())
}

function cutOff(scene: MapScene, { pod }: Member): () => void {
  scene.ledger.trace(`${pod.name} is cut off`)
  return scene.platform.separate((a, b) => a === pod && b !== pod)
}

/** Stops a pod cleanly. Its successor starts after `awayMs`. */
async function stop(scene: MapScene, victim: Member, awayMs: number): Promise<void> {
  victim.pod.volume!.attachMs = awayMs
  victim.pod.delete()
  await scene.until(() => victim.state === 'ended', MINUTE_MS)
}

/** A member that is absent for minutes, during which the others end keys, and may give it up. */
function absence(weight: number, begin: (scene: MapScene, victim: Member, awayMs: number) => unknown): MapStepKind {
  return {
    weight,
    isPossible: ({ size }) => size > 1,
    async run(scene) {
      await untilListed(scene)
      const victim = scene.pick(scene.serving)
      const isForgotten = hasThree(scene) && scene.chance(0.6)
      const awayMs = MARKERS_GONE_MS + (isForgotten ? 30_000 : 0)
      allowAbsence(scene)
      await interrupt(scene, victim)
      const over = scene.sleep(awayMs)
      const end = await begin(scene, victim, awayMs)
      await scene.traffic.endColdKeys(othersOf(scene, victim))
      if (isForgotten) {
        scene.ledger.count('forgotten members that return')
        scene.ledger.allow({ warnings: scene.size === 3 ? ['RING_FEW_COPIES'] : [] })
        await forget(scene, victim.id, othersOf(scene, victim))
      }
      await over
      scene.ledger.trace(`${victim.pod.name} returns`)
      if (typeof end === 'function') end()
      scene.traffic.stir()
      await settle(scene)
    },
  }
}

export const steps = {
  deploy: shared('deploy', 5),
  'roll back': shared('roll back', 1),
  'scale up': {
    ...shared('scale up', 2, (scene) => ({ to: Math.min(MAX_SIZE, scene.size + scene.between(1, 2)) })),
    isPossible: ({ size }) => size < MAX_SIZE,
  },
  'scale down': shared('scale down', 3),
  restart: shared('restart', 1),
  'full stop': { ...shared('full stop', 2, ({ size }) => ({ to: size })), isPossible: (scene) => scene.case.isOnDisk },
  crash: shared('crash', 3),
  'crash in a deploy': shared('crash in a deploy', 2),
  'crash and replace': shared('crash and replace', 2),
  'lose a machine': { ...shared('lose a machine', 1), isPossible: hasThree },
  'lose a volume': shared('lose a volume', 1),
  'lose volumes for good': shared('lose volumes for good', 1),
  'cut-off deploy': shared('cut-off deploy', 1),
  'long pause': absence(3, (scene, { pod, container }, awayMs) => {
    scene.ledger.trace(`${pod.name} is paused`)
    container.process.pause(awayMs)
  }),
  'long partition': absence(3, cutOff),
  'long stop': { ...absence(3, stop), isPossible: hasThreeDisks },
  'long broken link': {
    weight: 3,
    isPossible: hasThree,
    // Nobody is declared dead, and the link may deliver a write long after its key was deleted.
    async run(scene) {
      const a = scene.caller ? scene.callers.at(-1)! : scene.pick(scene.serving)
      const b = scene.pick(othersOf(scene, a))
      allowAbsence(scene)
      scene.ledger.trace(`${a.pod.name} is cut off from ${b.pod.name}`)
      const heal = scene.platform.separate((x, y) => x === a.pod && y === b.pod)
      await Promise.all(scene.traffic.coldKeys.map((key) => scene.traffic.set(a, key)))
      await scene.traffic.endColdKeys(othersOf(scene, a).filter((each) => each !== b))
      await scene.sleep(MARKERS_GONE_MS)
      heal()
      await scene.sleep(5000)
    },
  },
  'short partitions': {
    weight: 4,
    isPossible: ({ size }) => size > 1,
    // Writes that reach only some replicas, and then reads of other majorities.
    async run(scene) {
      allowAbsence(scene)
      for (let count = 0; count < 6; count++) {
        const [a, b] = [scene.pick(scene.callers), scene.pick(scene.serving)]
        scene.traffic.burst()
        await scene.sleep(4 * scene.case.maxDelayMs * scene.random())
        const isOneLink = a !== b && scene.chance(0.4)
        scene.ledger.trace(`${a.pod.name} is cut off${isOneLink ? ` from ${b.pod.name}` : ''}`)
        const heal = scene.platform.separate((x, y) => x === a.pod && (isOneLink ? y === b.pod : y !== x))
        scene.traffic.stir()
        scene.traffic.burst()
        await scene.sleep(scene.pick([100, 1000, 3000]))
        heal()
      }
      await settle(scene)
    },
  },
  'wrong clock': {
    weight: 6,
    isPossible: ({ size }) => size > 1,
    async run(scene) {
      const { ledger, traffic } = scene
      const { pod } = scene.pick(scene.callers)
      const offsetMs = scene.pick([1, -1]) * scene.pick([3 * MINUTE_MS, 2 * HOUR_MS, 3 * DAY_MS])
      const setAll = (ttlMs: number): Promise<unknown> =>
        Promise.all(traffic.coldKeys.map((key) => traffic.set(scene.pick(scene.callers), key, ttlMs)))
      ledger.allow({ warnings: CLOCK_WARNINGS })
      await setAll(scene.pick([20_000, Infinity]))
      ledger.trace(`the clock of ${pod.name} is off by ${offsetMs} ms`)
      const onCorrected = scene.history.noteWrongClock(offsetMs)
      pod.host!.jumpClock(offsetMs)
      const corrected = scene.sleep(scene.pick([20, 5000, 50_000, 100_000]) * scene.random()).then(() => {
        ledger.trace(`the clock of ${pod.name} is corrected`)
        pod.host!.jumpClock(-offsetMs)
        onCorrected()
        traffic.stir()
      })
      traffic.burst()
      await (scene.chance(0.5) ? setAll(20_000) : traffic.endColdKeys(scene.callers))
      // With fewer, a deploy can leave the wrong clock alone.
      if (hasThree(scene) && scene.chance(0.3)) await routineSteps.deploy.run(scene)
      await corrected
      // A deadline that is minutes late would fall into the check at rest.
      if (offsetMs === 3 * MINUTE_MS)
        await Promise.all(scene.keys.map((key) => traffic.expire(scene.pick(scene.callers), key, 5000)))
    },
  },
  'power loss': {
    weight: 3,
    isPossible: (scene) => scene.case.isOnDisk,
    async run(scene) {
      allowAbsence(scene)
      await interrupt(scene, scene.pick(scene.serving))
      for (const { pod } of [...scene.instances]) pod.crash()
      await settle(scene)
    },
  },
  'failing disk': {
    weight: 2,
    isPossible: (scene) => scene.case.isOnDisk,
    async run(scene) {
      const victim = scene.pick(scene.serving)
      const warnings = ['HANDLER_FAILED', 'RING_REPLICA_FAILING', 'RING_MOVE_FAILED']
      scene.ledger.allow({ failedCalls: !hasThree(scene), warnings })
      scene.ledger.trace(`the commits of ${victim.pod.name} fail`)
      victim.file!.beforeCommit = () => {
        throw new Error('database or disk is full')
      }
      await scene.traffic.endColdKeys(scene.callers)
      await scene.sleep(5000)
      victim.file!.beforeCommit = undefined
    },
  },
  'lose the file': {
    weight: 2,
    isPossible: hasThreeDisks,
    run(scene) {
      const victim = scene.pick(scene.serving)
      return endAndRecover(scene, [victim], () => {
        victim.pod.crash()
        scene.files.set(victim.pod.volume!, new MapFile())
      })
    },
  },
  'old volume': {
    weight: 3,
    isPossible: hasThreeDisks,
    async run(scene) {
      const first = scene.pick(scene.serving)
      const { name, volume } = first.pod
      const backup = scene.platform.createVolume(name)
      await stop(scene, first, 2000)
      await copyFiles(volume!.disk, '/volume', backup.disk, '/volume')
      scene.files.set(backup, first.file!.copy())
      await settle(scene)
      await scene.traffic.endColdKeys(scene.callers)
      await scene.sleep(MARKERS_GONE_MS)
      scene.ledger.trace(`${name} gets an old copy of its volume`)
      scene.ledger.allow({ advice: true, warnings: ['RING_INSTANCE_FORGOTTEN'] })
      ;(scene.controller as StatefulSet).volumes.set(name, backup)
      await stop(scene, scene.serving.find(({ pod }) => pod.name === name)!, 0)
      await settle(scene)
    },
  },
} satisfies Record<string, MapStepKind>

export type MapStepName = keyof typeof steps
