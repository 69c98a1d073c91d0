/** Checks that a ring with `handover` comes to rest with every key on exactly its replicas. */
import { QUORUM, REPLICATION_FACTOR } from './case.ts'
import { type Deployment, textOf } from './deployment.ts'
import { story, type Write } from './ledger.ts'
import type { Scene } from './scene.ts'
import { KEYS } from './traffic.ts'

/** The time allowed for drops, and for an instance that has to refill or rejoin by itself. */
const REST_MS = 90_000

/** Call it while all instances run. */
export async function checkPlacement(scene: Scene, deployment: Deployment): Promise<void> {
  const { ledger } = scene
  // Later writes may be on their way whenever it looks.
  const due = ledger.due()
  const problem = (): string | undefined => misplaced(deployment, due)
  ledger.count('checks of placement')
  if (!(await scene.until(() => problem() === undefined, REST_MS))) ledger.violate('placement', problem()!)
}

function misplaced({ instances, callers }: Deployment, due: readonly Write[]): string | undefined {
  const ring = callers[0]!.running!.ring!
  const listed = ring.instances().map(({ id, state }) => `${id} ${state}`)
  const expected = instances.map(({ id }) => `${id} ACTIVE`)
  if (String(listed.toSorted()) !== String(expected.toSorted())) return `the ring has ${listed}, and not ${expected}`
  for (const key of KEYS) {
    let ids: string[]
    try {
      ids = ring.replicas(key).instances.map(({ id }) => id)
    } catch (error) {
      return `${key} has no replicas: ${textOf(error)}`
    }
    if (ids.length !== REPLICATION_FACTOR) return `${key} has the replicas ${ids}`
    const stray = instances.find(({ id, volume }) => !ids.includes(id) && volume.data.has(key))
    if (stray) return `${stray.volume.name} still has ${key}, whose replicas are ${ids}`
    for (const write of due) {
      if (write.key !== key) continue
      const holders = instances.filter(({ volume }) => volume.has(key, write.id)).map(({ id }) => id)
      // Nothing repairs a replica that was down during a write.
      if (holders.length < (write.isComplete ? REPLICATION_FACTOR : QUORUM))
        return `of the replicas ${ids}, only [${holders}] have ${story(write)}`
    }
  }
  return undefined
}
