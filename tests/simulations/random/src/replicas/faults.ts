/** The faults of the second mode, of which one at a time overlaps a step. */
import { hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import type { Deployment, Machine } from './deployment.ts'
import type { Scene } from './scene.ts'

/** Some faults end before any member is suspected, and some after a verdict and after a leave has given up. */
const DURATIONS_MS = [500, 3000, 12_000, 40_000]
/** The time allowed for members to find each other again, and to catch up. */
const HEAL_MS = 120_000
/** Warnings and refusals that a fault has caused may follow the reunion by this long. */
const AFTERMATH_MS = 5000
/** More machines than a step adds. */
const SPARE_HOSTS = 10

export async function withFault(scene: Scene, deployment: Deployment, step: () => Promise<void>): Promise<void> {
  const { ledger } = scene
  const fault = async (): Promise<void> => {
    const durationMs = scene.pick(DURATIONS_MS) * (0.5 + scene.random())
    ledger.trace(`FAULT for ${Math.round(durationMs)} ms: ${inject(scene, deployment, durationMs)}`)
    scene.stir(6)
    await scene.sleep(durationMs)
    deployment.hosts.network.heal()
    ledger.trace('the fault ends')
    scene.stir(6)
    if (!(await scene.until(() => isHealed(deployment), HEAL_MS)))
      ledger.violate('no-hang', `the cluster has not healed ${HEAL_MS / 1000} s after a fault`)
    await scene.sleep(AFTERMATH_MS)
    ledger.trace('the cluster has healed')
  }
  const [faultAfterMs, stepAfterMs] = scene.chance(0.7) ? [scene.anyMs(3000), 0] : [0, scene.anyMs(20_000)]
  await Promise.all([
    scene
      .sleep(faultAfterMs)
      .then(() => ledger.withAbsence(() => ledger.outage.during(() => ledger.fault.during(fault)))),
    scene.sleep(stepAfterMs).then(step),
  ])
}

/** Returns a description of the fault. */
function inject(scene: Scene, { machines, hosts }: Deployment, durationMs: number): string {
  const running = scene.shuffled(machines.filter((each) => each.running))
  const [one, other] = [running[0]!, running[1]!]
  const kind = scene.pick(['partition', 'partition', 'broken link', 'pause'])
  scene.ledger.count(`fault: ${kind}`)
  if (kind === 'pause') {
    one.running!.process.pause(durationMs)
    return `${one.id} pauses`
  }
  if (kind === 'broken link') {
    const isOneWay = scene.chance(0.3)
    hosts.breakLink(one.host, other.host, { isOneWay })
    return `the link ${isOneWay ? 'from' : 'between'} ${one.id} ${isOneWay ? 'to' : 'and'} ${other.id} is cut`
  }
  // Machines that are added later are on the other side.
  const drawn = running.slice(0, 1 + Math.floor((scene.random() * running.length) / 2))
  // Two instances that have met only each other could not tell this cluster from a new one.
  const side = drawn.some((machine) => machine.running!.ring) ? drawn : [one]
  const addresses = side.map(({ host }) => host.address)
  for (const to of Array.from({ length: hosts.all.length + SPARE_HOSTS }, (_, index) => hostAddress(index + 1)))
    if (!addresses.includes(to)) for (const from of addresses) hosts.network.cut(from, to, 'both')
  return `a partition cuts off ${side.map(({ id }) => id).join(', ')}`
}

/** Whether each member that serves sees all others alive, and a recent heartbeat of each such instance. */
function isHealed({ machines }: Deployment): boolean {
  const serving = machines.filter(({ running }) => running?.ring)
  return serving.every(({ running }) => {
    const working = running!.ring!.working().map(({ id }) => id)
    const isSeen = ({ id, role }: Machine): boolean =>
      running!.member!.member(id)?.status === 'alive' && (role === 'caller' || working.includes(id))
    return serving.every(isSeen)
  })
}
