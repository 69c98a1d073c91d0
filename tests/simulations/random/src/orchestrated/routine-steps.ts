/** The steps of routine operation. They allow almost nothing to fail, to warn or to be lost. */
import { autoscale, SYNC_MS } from '@hearsay/test-kit/simulation/orchestrator/autoscaler.ts'
import { StatefulSet } from '@hearsay/test-kit/simulation/orchestrator/stateful-set.ts'
import { MAX_SIZE, type Step } from './case.ts'
import { settle } from './checks.ts'
import type { Scene } from './scene.ts'

/** What `read` takes for each item in the step `slow join`. A full batch then takes minutes. */
const SLOW_ITEM_MS = 4000

export interface StepKind {
  readonly weight: number
  isPossible?(scene: Scene): boolean
  /** Resolves when all pods are ready. */
  run(scene: Scene, step: Step): Promise<unknown>
}

export const mayGrow = (scene: Scene): boolean => scene.size < MAX_SIZE

const largerSize = (scene: Scene): number => Math.min(MAX_SIZE, scene.size + scene.pick([1, 1, 2, 3, 4]))

/** A StatefulSet stops a pod before it starts the next. */
export function allowRestarts(scene: Scene): void {
  const { ledger, case: each } = scene
  // Two copies have no quorum without one of them.
  if (each.isOnDisk && scene.copiesOn() < 3) ledger.allow({ failedCalls: true })
  if (!each.isOnDisk && each.controller !== 'Deployment' && scene.size === 1)
    ledger.allow({ loss: true, failedCalls: true })
}

export const routineSteps = {
  deploy: {
    weight: 6,
    async run(scene) {
      allowRestarts(scene)
      scene.controller.deploy()
      await settle(scene)
    },
  },
  'roll back': {
    weight: 2,
    async run(scene) {
      const { controller } = scene
      const { template } = controller
      allowRestarts(scene)
      controller.deploy()
      await scene.sleep(scene.between(500, 8000))
      // A StatefulSet with `Parallel` would stop a second pod while the first is down.
      if (scene.case.controller === 'Parallel')
        await scene.until(
          () => scene.serving.length === scene.size && controller.pods.every((pod) => pod.isReady),
          60_000,
        )
      controller.deploy(template)
      await settle(scene)
    },
  },
  'scale up': {
    weight: 2,
    isPossible: mayGrow,
    async run(scene, { to = largerSize(scene) }) {
      scene.controller.scale(to)
      await settle(scene)
    },
  },
  'scale down': {
    weight: 4,
    isPossible: ({ size }) => size > 1,
    async run(scene, { to = scene.between(1, scene.size - 1) }) {
      scene.controller.scale(to)
      await settle(scene)
    },
  },
  autoscale: {
    weight: 2,
    async run(scene) {
      const max = largerSize(scene)
      let load = max
      const stabilizationMs = scene.size <= 2 && scene.chance(0.2) ? 300_000 : 0
      const stop = autoscale(scene.world, scene.controller, { min: 1, max, load: () => load, stabilizationMs })
      if (scene.case.controller === 'Deployment' && scene.chance(0.3)) scene.controller.deploy()
      for (let count = 0; count < 2; count++) {
        load = scene.between(1, max)
        await scene.sleep(SYNC_MS + (count === 0 ? stabilizationMs : 1))
      }
      stop()
      await settle(scene)
    },
  },
  restart: {
    weight: 2,
    async run(scene) {
      const instance = scene.pick(scene.serving)
      allowRestarts(scene)
      if (!scene.case.isOnDisk && scene.size === 1) {
        // Unlike a deploy, an eviction stops the only pod before its successor runs.
        instance.isDoomed = true
        scene.ledger.allow({ loss: true, failedCalls: true })
      }
      if (instance.pod.volume) instance.pod.volume.attachMs = scene.pick([0, 3000, 20_000])
      instance.pod.delete()
      await settle(scene)
    },
  },
  'full stop': {
    weight: 3,
    async run(scene, { to, lateMs = scene.pick([0, 5000, 20_000]) }) {
      const { controller, ledger, case: each } = scene
      const { size } = scene
      const excuseAll = (): void => {
        if (!each.isOnDisk) for (const write of ledger.writes) write.isExcused = true
      }
      ledger.allow({ failedCalls: true, loss: !each.isOnDisk, advice: each.isOnDisk })
      for (const instance of scene.instances) instance.isDoomed = true
      controller.scale(0)
      await settle(scene)
      excuseAll()
      if (!each.isOnDisk) scene.peakCopies = 0
      await scene.sleep(scene.pick([0, 2000, 40_000]))
      if (controller instanceof StatefulSet)
        for (const volume of controller.volumes.values()) volume.attachMs = lateMs * (0.9 + 0.2 * scene.random())
      // Every volume has to return, because it is still in the ring.
      controller.scale(to ?? scene.between(each.isOnDisk ? size : 1, Math.min(MAX_SIZE, size + 2)))
      await settle(scene)
    },
  },
  'slow join': {
    weight: 1,
    isPossible: ({ size }) => size <= 5,
    async run(scene) {
      scene.slowItemMs = SLOW_ITEM_MS
      scene.controller.scale(scene.size + 1)
      await settle(scene, scene.case.keyCount * SLOW_ITEM_MS * scene.case.replicationFactor)
      scene.slowItemMs = undefined
    },
  },
} satisfies Record<string, StepKind>
