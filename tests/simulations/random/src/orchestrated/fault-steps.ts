/** The steps with a crash or another fault. Each states what its fault allows. */
import type { Pod } from '@hearsay/test-kit/simulation/orchestrator/pod.ts'
import { ordinalOf, StatefulSet } from '@hearsay/test-kit/simulation/orchestrator/stateful-set.ts'
import type { HookFault } from './case.ts'
import { checkCatchUp, checkLossIsReported, checkWaitIsReported, settle } from './checks.ts'
import type { Instance } from './instance.ts'
import { textOf } from './ledger.ts'
import { allowRestarts, mayGrow, type StepKind } from './routine-steps.ts'
import { Abandoned, type Scene } from './scene.ts'

/** How long instances take to note that DNS lists them. Only then does their absence from it say anything. */
const LISTED_MS = 20_000
/** How long instances that DNS has dropped may still be serving, and the longest back-off of a joiner after that. */
const MAJORITY_WAIT_MS = 600_000 + 360_000
const VERDICT_MS = 60_000
const FORGET_MS = 180_000
/** The time allowed for a join whose source hangs: the minute after which a `read` is abandoned, and the copy. */
const HUNG_SOURCE_MS = 120_000
/** How long a fault of a hook lasts if the ring cannot avoid that hook. */
const HOOK_FAULT_MS = 45_000

const hookFaults = ['read', 'write', 'drop'].flatMap((hook) => [`${hook} throws`, `${hook} hangs`]) as HookFault[]
const AFTER_CRASH = ['RING_INSTANCE_FORGOTTEN', 'STORE_NOT_TRANSFERRED']
export const WHILE_UNREACHABLE = [...AFTER_CRASH, 'SEED_UNREACHABLE', 'RING_WAITING', 'RING_MOVE_FAILED']
const majorityOf = (count: number): number => Math.floor(count / 2) + 1

/** Allows what follows from the end of some instances. Returns whether they can be a majority of a key's replicas. */
function allowEndOf(scene: Scene, victims: readonly Instance[], copies = scene.copiesOn()): boolean {
  const count = Math.min(copies, new Set(victims.map(({ pod }) => pod.zone ?? pod)).size)
  const hasQuorum = copies - count >= majorityOf(copies) && scene.size - victims.length >= majorityOf(scene.size)
  const isMajority = count >= majorityOf(copies)
  scene.ledger.allow({ advice: true, loss: isMajority && !scene.case.isOnDisk, warnings: AFTER_CRASH })
  if (!hasQuorum) scene.ledger.allow({ failedCalls: true, failedJoins: true, warnings: WHILE_UNREACHABLE })
  return isMajority
}

/** Ends instances, and waits for the ring to recover by itself. */
export async function endAndRecover(
  scene: Scene,
  victims: readonly Instance[],
  end: () => unknown,
  waitMs = 0,
): Promise<void> {
  const [sinceMs, due] = [scene.world.now, scene.ledger.due()]
  const hasSurvivor = victims.length < scene.size
  const extraMs = waitMs + (allowEndOf(scene, victims) ? MAJORITY_WAIT_MS : 0)
  await end()
  await settle(scene, extraMs)
  await checkCatchUp(scene, extraMs)
  if (hasSurvivor) checkLossIsReported(scene, sinceMs, due)
  else if (!scene.case.isOnDisk) scene.peakCopies = scene.copiesOn()
}

export const untilListed = (scene: Scene): Promise<void> =>
  scene.sleep(scene.case.isOnDisk ? 0 : LISTED_MS + scene.case.dnsLagMs)

function crashAndDelete({ pod }: Instance): void {
  pod.crash()
  pod.delete()
}

function destroyVolume(scene: Scene, { pod, copy }: Instance): void {
  ;(scene.controller as StatefulSet).volumes.delete(pod.name)
  scene.ledger.destroy(copy, true)
}

/** Gives up an instance as the manual says: with `acceptLoss` only if an error advises it. */
export async function forget(scene: Scene, id: string, by = scene.serving): Promise<void> {
  const { ledger } = scene
  const { node, ring } = scene.pick(by)
  await scene.until(() => !/alive|suspect/.test(node!.member(id)?.status ?? ''), VERDICT_MS)
  const forgotten = ring!.forget(id).catch((error: unknown) => {
    ledger.trace(`forget ${id} rejects: ${textOf(error)}`)
    if (!textOf(error).includes('acceptLoss') || !ledger.allows('failedCalls')) throw error
    ledger.count('forgets with acceptLoss')
    ledger.allow({ loss: true })
    return ring!.forget(id, { acceptLoss: true })
  })
  const hung = scene.sleep(FORGET_MS).then(() => 'does not end')
  const failure = await Promise.race([forgotten.then(() => undefined, textOf), hung])
  if (failure === undefined) return
  ledger.violate('recovery', `forget ${id}: ${failure}`)
  throw new Abandoned()
}

/** Waits until a join or a leave is over, or the fault has lasted its time. A wait for a hung hook must be reported. */
async function outlast(scene: Scene, victim: () => Instance | undefined, durationMs: number): Promise<boolean> {
  const untilMs = scene.world.now + durationMs
  const isOver = (): boolean => scene.controller.isSettled
  await scene.until(() => isOver() || victim()?.storage.hungAtMs !== undefined, durationMs)
  const waiter = [...scene.instances].find(({ state }) => state === 'joining' || state === 'leaving')
  const hungAtMs = victim()?.storage.hungAtMs
  if (waiter && hungAtMs !== undefined) await checkWaitIsReported(scene, waiter, hungAtMs, [...scene.instances])
  const hasEnded = await scene.until(isOver, untilMs - scene.world.now)
  for (const { storage } of scene.instances) storage.fault = undefined
  return hasEnded
}

export const faultSteps = {
  crash: {
    weight: 3,
    run(scene) {
      const victim = scene.pick(scene.serving)
      return endAndRecover(scene, [victim], async () => {
        victim.pod.crash()
        if (scene.chance(0.7)) return
        await scene.until(() => victim.pod.container !== undefined, VERDICT_MS)
        await scene.sleep(scene.between(0, 3000))
        victim.pod.crash()
      })
    },
  },
  'crash in a deploy': {
    weight: 2,
    async run(scene) {
      const { ledger } = scene
      await untilListed(scene)
      allowRestarts(scene)
      scene.controller.deploy()
      await scene.sleep(scene.between(0, 6000))
      const victim = scene.pick([...scene.instances])
      if (!victim) return settle(scene)
      // A pod that the deploy has stopped is missing too, and a zone may be.
      const isShort = scene.case.controller !== 'Deployment' || scene.case.zoneCount > 0 || scene.size <= 3
      const isMajority = allowEndOf(scene, [victim], Math.max(1, scene.copiesOn() - Number(isShort)))
      if (ledger.allows('failedJoins')) ledger.allow({ failedLeaves: true })
      victim.pod.crash()
      await settle(scene, isMajority ? MAJORITY_WAIT_MS : 0)
      await checkCatchUp(scene, isMajority ? MAJORITY_WAIT_MS : 0)
    },
  },
  'crash and replace': {
    weight: 3,
    async run(scene) {
      await untilListed(scene)
      const victim = scene.pick(scene.serving)
      await endAndRecover(scene, [victim], () => crashAndDelete(victim))
    },
  },
  'lose a machine': {
    weight: 2,
    async run(scene) {
      await untilListed(scene)
      const { machine } = scene.pick(scene.serving).pod
      const victims = scene.serving.filter(({ pod }) => pod.machine === machine)
      const deletedAfterMs = scene.size <= 3 && scene.chance(0.15) ? 400_000 : scene.between(10_000, 70_000)
      scene.ledger.allow({ warnings: ['SEED_UNREACHABLE'] })
      await endAndRecover(scene, victims, () => scene.platform.lose(machine, deletedAfterMs), deletedAfterMs)
    },
  },
  'lose a volume': {
    weight: 2,
    isPossible: (scene) => scene.case.isOnDisk && scene.copiesOn() >= 3,
    run(scene) {
      const victim = scene.pick(scene.serving)
      return endAndRecover(scene, [victim], () => {
        crashAndDelete(victim)
        destroyVolume(scene, victim)
      })
    },
  },
  'lose volumes for good': {
    weight: 2,
    isPossible: ({ case: each, size }) => each.isOnDisk && size > 1,
    async run(scene) {
      const to = scene.size - scene.between(1, Math.min(2, scene.size - 1))
      const victims = scene.serving.filter(({ pod }) => ordinalOf(pod) >= to)
      allowEndOf(scene, victims)
      scene.controller.scale(to)
      for (const victim of victims) crashAndDelete(victim)
      for (const victim of victims) destroyVolume(scene, victim)
      for (const { id } of victims) await forget(scene, id)
      await settle(scene)
    },
  },
  'change zone': {
    weight: 4,
    isPossible: (scene) => scene.case.zoneCount > 0 && scene.controller instanceof StatefulSet && scene.copiesOn() >= 3,
    run(scene) {
      const victim = scene.pick(scene.serving)
      const zone = scene.pick(scene.platform.options.zones!.filter((each) => each !== victim.pod.zone))
      ;(scene.controller as StatefulSet).nextZones.set(victim.pod.name, zone)
      return endAndRecover(scene, [victim], () => {
        crashAndDelete(victim)
        destroyVolume(scene, victim)
      })
    },
  },
  'cut-off deploy': {
    weight: 2,
    isPossible: ({ case: each, size }) => each.controller === 'Deployment' || size > 1,
    async run(scene) {
      const { controller, ledger } = scene
      const old = new Set<Pod>(scene.platform.pods)
      const untilMs = scene.world.now + scene.between(45_000, 90_000)
      // On disk, a new pod has its data and becomes ready, so the deploy goes on across the partition.
      ledger.allow({ failedJoins: true, failedCalls: scene.case.isOnDisk, advice: true, warnings: WHILE_UNREACHABLE })
      // The new pods have formed a cluster of their own.
      ledger.allow({ warnings: ['CLUSTERS_MERGED'] })
      const heal = scene.platform.separate((a, b) => old.has(a) && !old.has(b))
      controller.deploy()
      const joiner = (): Instance | undefined =>
        [...scene.instances].find(({ pod, state }) => !old.has(pod) && state === 'joining')
      if (await scene.until(() => joiner() !== undefined, untilMs - scene.world.now)) {
        const waiter = joiner()!
        // An empty list looks like a first start, whose wait is reported later.
        await scene.until(() => scene.service.addresses.length > 0, untilMs - scene.world.now)
        await checkWaitIsReported(scene, waiter, Math.max(waiter.sinceMs, scene.service.listedSinceMs))
      }
      await scene.sleep(Math.max(0, untilMs - scene.world.now))
      ledger.trace('the partition ends')
      heal()
      await settle(scene)
    },
  },
  absence: {
    weight: 2,
    isPossible: ({ size }) => size > 1,
    async run(scene) {
      const { pod, container } = scene.pick(scene.serving)
      const durationMs = scene.pick([2000, 8000, 30_000])
      const isPause = scene.chance(0.4)
      scene.ledger.allow({ failedCalls: true, advice: true, warnings: [...WHILE_UNREACHABLE, 'RING_REPLICA_FAILING'] })
      scene.ledger.trace(`${pod.name} is ${isPause ? 'paused' : 'cut off'} for ${durationMs} ms`)
      if (isPause) container.process.pause(durationMs)
      const heal = scene.platform.separate((a, b) => !isPause && a === pod && b !== pod)
      await scene.sleep(durationMs)
      heal()
      const seesAll = ({ node }: Instance): boolean =>
        scene.callers.every(({ id }) => node!.member(id)?.status === 'alive')
      await scene.until(() => scene.callers.every(seesAll), VERDICT_MS)
      await settle(scene)
    },
  },
  'failing handler': {
    weight: 1,
    async run(scene) {
      const { storage, pod } = scene.pick(scene.serving)
      scene.ledger.allow({ failedCalls: scene.copiesOn() < 3, warnings: ['HANDLER_FAILED'] })
      scene.ledger.trace(`the handler of ${pod.name} throws`)
      storage.fault = 'handler throws'
      await scene.sleep(5000)
      storage.fault = undefined
    },
  },
  'hook fault in a join': {
    weight: 3,
    isPossible: mayGrow,
    async run(scene, { fault = scene.pick(hookFaults) }) {
      const { ledger } = scene
      const isOnJoiner = fault.startsWith('write')
      // Only the other sources can replace a hook, and a join needs no `drop`.
      const isAvoidable = fault.startsWith('drop') || (fault.startsWith('read') && scene.copiesOn() > 1)
      let victim = isOnJoiner ? undefined : scene.pick(scene.serving)
      ledger.allow({ failedJoins: !isAvoidable, warnings: ['RING_WAITING', 'RING_MOVE_FAILED'] })
      ledger.trace(`${fault} on ${victim?.pod.name ?? 'the joiner'}`)
      if (victim) victim.storage.fault = fault
      else
        scene.onStart = (joiner) => {
          victim = joiner
          joiner.storage.fault = fault
        }
      scene.controller.scale(scene.size + 1)
      const hasJoined = await outlast(scene, () => victim, isAvoidable ? HUNG_SOURCE_MS : HOOK_FAULT_MS)
      scene.onStart = () => {}
      if (isAvoidable && !hasJoined) ledger.violate('recovery', `a join does not end while one ${fault}`)
      await settle(scene)
    },
  },
  'hook fault in a leave': {
    weight: 3,
    isPossible: ({ size }) => size > 1,
    async run(scene, { fault = scene.pick(hookFaults) }) {
      const { ledger, controller, serving, size } = scene
      const leaver = serving.find(({ pod }) =>
        controller instanceof StatefulSet ? ordinalOf(pod) === size - 1 : pod === controller.pods.at(-1),
      )!
      const victim = fault.startsWith('write') ? scene.pick(serving.filter((each) => each !== leaver)) : leaver
      const blocksCopy = fault.startsWith('write') || (fault.startsWith('read') && scene.copiesOn() === 1)
      ledger.allow({
        failedLeaves: blocksCopy || fault.startsWith('drop'),
        warnings: ['RING_WAITING', 'RING_MOVE_FAILED'],
      })
      // An instance that cannot hand its data over ends as in a crash.
      const isMajority = blocksCopy && allowEndOf(scene, [leaver])
      leaver.isDoomed = blocksCopy
      // The hook has the only copy, or is that of one of two replicas, which have no quorum without it.
      const copiesAfter = scene.copiesOn(serving.filter((each) => each !== leaver))
      leaver.needsHungHook = blocksCopy && fault.endsWith('hangs') && copiesAfter <= 2
      ledger.trace(`${fault} on ${victim.pod.name}`)
      victim.storage.fault = fault
      controller.scale(size - 1)
      await outlast(scene, () => victim, HOOK_FAULT_MS)
      // Its volume is still in the ring, so the operator brings it back.
      if (scene.case.isOnDisk && leaver.hasFailedToLeave) controller.scale(size)
      await settle(scene)
      // A pod that is killed so soon after its start may not have seen itself in DNS. Its entry then has to expire.
      const isLate = isMajority || (leaver.needsHungHook && leaver.hasFailedToLeave)
      await checkCatchUp(scene, isLate ? MAJORITY_WAIT_MS : 0)
    },
  },
  'add hooks': {
    weight: 0,
    async run(scene) {
      const { controller, ledger } = scene
      const { template } = controller
      const tried: Instance[] = []
      ledger.allow({ failedJoins: true })
      scene.onStart = (instance) => void tried.push(instance)
      controller.deploy(scene.template('instance'))
      const hasJoined = (): boolean => tried.some(({ state }) => state === 'serving')
      await scene.until(() => hasJoined() || tried.filter(({ state }) => state === 'ended').length >= 2, FORGET_MS)
      if (hasJoined()) ledger.violate('refuses-hooks', 'an instance with hooks has joined a ring without them')
      else if (tried[0]?.state !== 'ended')
        ledger.violate('refuses-hooks', 'a join with hooks waits, and is not refused')
      scene.onStart = () => {}
      controller.deploy(template)
      // A StatefulSet does not replace a pod that has never been ready.
      for (const pod of controller.pods) if (pod.template !== template && !pod.isReady) pod.delete()
      await settle(scene)
      if (tried.some(({ storage }) => storage.hookCount > 0))
        ledger.violate('refuses-hooks', 'a refused join has called a hook')
    },
  },
} satisfies Record<string, StepKind>
