/** The routine operations on a replicated store. Each begins and ends with all processes running. */
import { ZONES } from './case.ts'
import type { Deployment, Machine } from './deployment.ts'
import { fullStop } from './full-stop.ts'
import type { Operator } from './operator.ts'
import type { Scene } from './scene.ts'
import type { Traffic } from './traffic.ts'

const MAX_INSTANCES = 7
/** Some crashed processes return before the verdict on them, and some after it. */
const MAX_DOWN_MS = 12_000
/** A process that crashes during a move returns before the move may give up. */
const MAX_INTERRUPTION_MS = 6000
/** A crashed instance that is not kept is forgotten after ten heartbeat timeouts. Members get two more to notice. */
const EXPIRY_TIMEOUTS = 12

export interface Stage {
  readonly scene: Scene
  readonly deployment: Deployment
  readonly operator: Operator
  readonly traffic: Traffic
}

export interface Step {
  readonly name: string
  readonly weight: number
  /** Whether processes crash in it, so that a fault would be a second one. */
  readonly isFaultless?: boolean
  isPossible?(stage: Stage): boolean
  run(stage: Stage): Promise<void>
}

const hasRoom = ({ deployment }: Stage): boolean => deployment.instances.length < MAX_INSTANCES
const hasSpare = ({ operator }: Stage): boolean => operator.spare(1).length > 0
const canScaleWithoutOne = (stage: Stage): boolean => stage.scene.case.hasHandover && hasRoom(stage)

export const steps: readonly Step[] = [
  { name: 'scale up', weight: 3, isPossible: hasRoom, run: scaleUp },
  { name: 'scale down', weight: 3, isPossible: hasSpare, run: scaleDown },
  { name: 'deploy', weight: 2, run: deploy },
  { name: 'read-only', weight: 1, isPossible: hasSpare, run: markReadOnly },
  { name: 'shrink below the replicas', weight: 1, isPossible: ({ scene }) => scene.case.hasHandover, run: shrink },
  { name: 'restart', weight: 2, isFaultless: true, isPossible: ({ scene }) => scene.case.isKept, run: restart },
  { name: 'crash', weight: 3, isFaultless: true, run: crash },
  { name: 'crash in a join', weight: 3, isFaultless: true, isPossible: hasRoom, run: crashInJoin },
  { name: 'crash in a leave', weight: 4, isFaultless: true, isPossible: hasSpare, run: crashInLeave },
  { name: 'scale without one', weight: 2, isFaultless: true, isPossible: canScaleWithoutOne, run: scaleWithoutOne },
  { name: 'loss of two', weight: 1, isFaultless: true, run: loseTwo },
  { name: 'full stop', weight: 2, isFaultless: true, run: fullStop },
]

function addSome({ scene, deployment }: Stage): Machine[] {
  const count = Math.min(scene.pick([1, 2, 3]), MAX_INSTANCES - deployment.instances.length)
  return Array.from({ length: count }, () => deployment.add())
}

async function scaleUp(stage: Stage): Promise<void> {
  const { scene, deployment, operator, traffic } = stage
  const added = addSome(stage)
  if (scene.case.hasHandover || scene.chance(0.5))
    return void (await Promise.all(added.map((each) => operator.join(each))))
  // No key has other replicas until the first of them is ACTIVE.
  traffic.extendsWrites = true
  const loaded = scene.sleep(3000).then(() => {
    traffic.extendsWrites = false
    scene.ledger.endEra()
  })
  await Promise.all(added.map((machine) => deployment.start(machine, () => loaded)))
}

async function scaleDown({ scene, operator }: Stage): Promise<void> {
  const leaving = operator.spare(scene.pick([1, 2, 3]))
  if (scene.case.hasHandover) return void (await Promise.all(leaving.map((machine) => operator.retire(machine))))
  for (const machine of leaving) {
    await operator.retire(machine)
    await operator.awaitViews()
  }
}

/** Restarts kept instances one zone or one instance at a time. Others restart too, or are replaced under new names. */
async function deploy({ scene, deployment, operator }: Stage): Promise<void> {
  const { instances } = deployment
  const { isKept, hasZones } = scene.case
  if (isKept) {
    const groups = hasZones
      ? ZONES.map((zone) => instances.filter((each) => each.zone === zone))
      : instances.map((each) => [each])
    const changesAddresses = !scene.case.hasFaults && scene.chance(0.4)
    const restartOne = async (machine: Machine): Promise<void> => {
      await operator.shutDown(machine)
      await scene.sleep(scene.anyMs(2000))
      if (changesAddresses) await deployment.relocate(machine)
      await deployment.start(machine)
    }
    for (const group of groups) {
      await scene.ledger.withAbsence(() => Promise.all(group.map(restartOne)))
      await operator.awaitViews()
    }
    return
  }
  const way = scene.pick(['same name', 'new one first', 'both at once'])
  for (const machine of instances.slice(0, 3)) {
    if (way === 'same name') {
      await operator.vacate(machine)
      await operator.join(machine)
    } else {
      const joined = operator.join(deployment.add(machine.zone))
      if (way === 'new one first' || !scene.case.hasHandover) await joined.then(() => operator.awaitViews())
      await Promise.all([joined, operator.retire(machine)])
    }
    await operator.awaitViews()
  }
}

async function markReadOnly({ scene, deployment, operator, traffic }: Stage): Promise<void> {
  const caller = scene.pick(deployment.callers)
  const marked = operator.spare(2)
  const mark = (isReadOnly: boolean): Promise<unknown> =>
    Promise.all(
      marked.map((machine) =>
        deployment.attempt(machine, `set read-only to ${isReadOnly}`, 30_000, () =>
          machine.running!.ring!.setReadOnly(isReadOnly),
        ),
      ),
    )
  const readShard = scene.case.hasHandover ? undefined : await traffic.writeToShard(caller, `tenant-${scene.world.now}`)
  await mark(true)
  await scene.sleep(2000)
  await readShard?.()
  await mark(false)
}

/** Shrinks the ring to one or two instances. A ring of one has no quorum. */
async function shrink({ scene, deployment, operator }: Stage): Promise<void> {
  const size = scene.pick([1, 2])
  const leaving = scene.shuffled(deployment.instances).slice(size)
  const [one, other] = deployment.instances.filter((machine) => !leaving.includes(machine))
  const run = async (): Promise<void> => {
    await Promise.all(leaving.map((machine) => operator.retire(machine)))
    await scene.sleep(scene.anyMs(2000))
    await operator.replenish()
    await scene.sleep(2 * scene.case.lateMs)
  }
  const hasQuorum = other !== undefined && (!scene.case.hasZones || one!.zone !== other.zone)
  await (hasQuorum ? run() : scene.ledger.outage.during(run))
}

/** Stops a kept instance, perhaps with a crash during its leave, and starts it with any volume, often an old one. */
async function restart(stage: Stage): Promise<void> {
  const { scene, deployment, operator } = stage
  const machine = scene.pick(deployment.instances)
  if (!machine.backup) {
    if (scene.chance(0.5)) await deployment.backUp(machine)
    else
      await scene.ledger.withAbsence(async () => {
        await operator.shutDown(machine)
        await deployment.backUp(machine)
        await deployment.start(machine)
      })
    scene.stir(4)
    await scene.sleep(scene.anyMs(2000))
  }
  await scene.ledger.withAbsence(async () => {
    const killed = scene.chance(0.3) && scene.sleep(scene.anyMs(500)).then(() => deployment.crash(machine))
    await Promise.all([operator.shutDown(machine), killed])
    await recover(stage, machine, MAX_DOWN_MS, deployment.callers[0]!)
  })
}

/** Crashes a process, or all kept instances of a zone. */
function crash(stage: Stage): Promise<void> {
  const { scene, deployment } = stage
  const victim = scene.pick(scene.chance(0.9) ? deployment.instances : deployment.callers)
  return scene.ledger.withAbsence(async () => {
    if (victim.zone !== undefined && scene.case.isKept && scene.chance(0.25)) {
      const zone = deployment.instances.filter((each) => each.zone === victim.zone)
      for (const machine of zone) deployment.crash(machine)
      await scene.sleep(MAX_DOWN_MS * scene.random())
      await Promise.all(zone.map((machine) => deployment.start(machine)))
    } else {
      deployment.crash(victim)
      await recover(stage, victim, MAX_DOWN_MS, scene.pick(deployment.machines.filter((each) => each !== victim)))
    }
  })
}

function crashInJoin(stage: Stage): Promise<void> {
  return crashInMoves(stage, addSome(stage), (machine) => stage.operator.join(machine))
}

async function crashInLeave(stage: Stage): Promise<void> {
  const { scene, operator } = stage
  const leaving = operator.spare(scene.case.hasHandover ? scene.pick([1, 2]) : 1)
  await crashInMoves(stage, leaving, (machine) => operator.retire(machine))
}

/** Crashes one process at any moment of some moves: often one that moves, and otherwise any other. */
function crashInMoves(
  stage: Stage,
  movers: readonly Machine[],
  move: (machine: Machine) => Promise<void>,
): Promise<void> {
  const { scene, deployment, operator } = stage
  const { ledger, case: each } = scene
  const victim = scene.pick(scene.chance(0.5) ? movers : deployment.machines)
  const witness = scene.pick(deployment.machines.filter((machine) => machine !== victim && !movers.includes(machine)))
  const interrupt = async (moved: Promise<unknown>): Promise<void> => {
    const moveMs = 20 * each.maxDelayMs + 4 * each.maxHookMs + 2 * each.lateMs + 100
    // The last rounds of a move are short, so half of the crashes aim at them.
    if (each.hasHandover && scene.chance(0.5)) {
      await Promise.race([scene.nextHook(scene.pick(['read', 'write', 'drop'])), moved])
      await scene.sleep(scene.anyMs(moveMs / 4))
    } else await scene.sleep(scene.chance(0.5) ? scene.anyMs(moveMs) : moveMs * movers.length * scene.random())
    if (!victim.running) return
    deployment.crash(victim)
    await recover(stage, victim, MAX_INTERRUPTION_MS, witness)
  }
  const run = async (): Promise<void> => {
    const moved = Promise.all(movers.map(move))
    await Promise.all([moved, interrupt(moved)])
    await operator.awaitViews()
  }
  // Without `handover`, an instance that leaves is unavailable too.
  const hasQuorum = each.hasHandover || movers.every((machine) => machine === victim || !machine.running)
  return ledger.withAbsence(() => (hasQuorum ? run() : ledger.outage.during(run)))
}

/** Scales up or down while a crashed instance stays down, which must hold up no move. */
function scaleWithoutOne(stage: Stage): Promise<void> {
  const { scene, deployment, operator } = stage
  const leaving = scene.chance(0.5) ? operator.spare(1) : []
  const victim = scene.pick(deployment.instances.filter((machine) => !leaving.includes(machine)))
  return scene.ledger.withAbsence(async () => {
    deployment.crash(victim)
    await scene.sleep(MAX_DOWN_MS * scene.random())
    await (leaving.length > 0 ? operator.retire(leaving[0]!) : scaleUp(stage))
    await recover(stage, victim, MAX_INTERRUPTION_MS, deployment.callers[0]!)
  })
}

/** Restarts a stopped process with any volume, perhaps through a further crash, or gives its instance up. */
async function recover(stage: Stage, machine: Machine, maxDownMs: number, witness: Machine): Promise<void> {
  const { scene, deployment, operator } = stage
  if (!scene.case.isKept) scene.ledger.endEra()
  if (machine.role === 'instance' && scene.chance(0.3)) return operator.forget([machine], witness, false)
  await scene.sleep(scene.chance(0.5) ? scene.anyMs(maxDownMs) : maxDownMs * scene.random())
  operator.changeVolume(machine)
  if (scene.chance(0.25)) {
    await Promise.all([deployment.start(machine), scene.sleep(scene.anyMs(2000)).then(() => deployment.crash(machine))])
    await scene.sleep(scene.anyMs(1000))
  }
  await deployment.start(machine)
}

/** Loses two instances with their data at once. They are forgotten or, where the ring promises that, expire. */
function loseTwo({ scene, deployment, operator }: Stage): Promise<void> {
  const { ledger, case: each } = scene
  const dead = scene.shuffled(deployment.instances).slice(0, 2)
  const run = async (): Promise<void> => {
    ledger.endEra()
    for (const machine of dead) deployment.crash(machine)
    if (each.isKept || each.hasHandover) await operator.forget(dead, deployment.callers[0]!, true)
    else {
      for (const machine of dead) deployment.remove(machine)
      await Promise.all(dead.map(({ zone }) => operator.join(deployment.add(zone))))
      const ring = deployment.callers[0]!.running!.ring!
      await scene.until(
        () => dead.every(({ id }) => !ring.view().instance(id)),
        EXPIRY_TIMEOUTS * each.heartbeatTimeoutMs,
      )
    }
    await operator.replenish()
    await operator.awaitViews()
    await scene.sleep(2 * each.lateMs)
  }
  return ledger.withAbsence(() => ledger.outage.during(run))
}
