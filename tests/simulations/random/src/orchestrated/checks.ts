/** What must hold once a step is over. */
import { type Instance, WAITING_MS } from './instance.ts'
import { story, textOf, type Write } from './ledger.ts'
import { Abandoned, type Scene } from './scene.ts'

/** The time allowed for repairs and drops, from the moment at which all pods are ready. */
const CATCH_UP_MS = 60_000
/** How long a ring has fewer copies than before until it reports that, and the time allowed beyond it. */
const FEW_COPIES_MS = 60_000 + 20_000
/** The time allowed for a warning that is due. */
const REPORT_MS = 5000
/** The time allowed for the rollout of a step, and for each pod in it. */
const ROLLOUT = { baseMs: 240_000, podMs: 60_000 }

/** Waits until the controller has all its pods ready, which takes no operator. */
export async function settle(scene: Scene, extraMs = 0): Promise<void> {
  const { controller, ledger } = scene
  const limitMs = ROLLOUT.baseMs + ROLLOUT.podMs * scene.size + extraMs
  if (await scene.until(() => controller.isSettled, limitMs)) return
  const stuck = controller.pods.filter(({ isReady }) => !isReady).map(({ name }) => name)
  ledger.violate('recovery', `after ${limitMs / 1000} s, these pods are still not ready: ${stuck.join(', ')}`)
  throw new Abandoned()
}

export function checkNoLoss({ ledger }: Scene): void {
  const due = ledger.due()
  const lost = due.filter((write) => ledger.isNowhere(write))
  if (lost.length === 0) return
  ledger.violate('no-loss', `${lost.length} of ${due.length} writes are lost, such as ${story(lost[0]!)}`)
  throw new Abandoned()
}

/** Waits until every key is on exactly its replicas, with all its writes. `extraMs` is for a ring that must recover. */
export async function checkCatchUp(scene: Scene, extraMs = 0): Promise<void> {
  const { ledger } = scene
  await scene.until(() => wrongInstances(scene) === undefined, CATCH_UP_MS + extraMs)
  // Later writes may be on their way whenever it looks.
  const due = ledger.due()
  const placement = (): string | undefined => wrongInstances(scene) ?? misplaced(scene)
  ledger.count('checks of catch-up')
  const isPlaced = wrongInstances(scene) === undefined
  if (isPlaced && (await scene.until(() => (placement() ?? behind(scene, due)) === undefined, CATCH_UP_MS))) return
  checkNoLoss(scene)
  if (placement()) ledger.violate('placement', placement()!)
  else ledger.violate('catch-up', behind(scene, due)!)
  throw new Abandoned()
}

/** A process that has waited since then must have warned, and must list the wait. Any of the suspects will do. */
export async function checkWaitIsReported(
  scene: Scene,
  waiter: Instance,
  sinceMs: number,
  by = [waiter],
): Promise<void> {
  const { state } = waiter
  const code = 'HEARSAY_RING_WAITING'
  const isReported = (): boolean => by.some(({ warnings, problems }) => warnings.has(code) && problems.includes(code))
  await scene.sleep(Math.max(0, sinceMs + WAITING_MS - scene.world.now))
  scene.ledger.count('checks of a wait')
  if (await scene.until(() => waiter.state !== state || isReported(), REPORT_MS)) return
  const seconds = Math.round((scene.world.now - sinceMs) / 1000)
  scene.ledger.violate('reports-wait', `${waiter.pod.name} has been ${state} for ${seconds} s, and nothing reports it`)
}

/** A ring that has outlived the loss of acknowledged writes must have said so. */
export function checkLossIsReported(scene: Scene, sinceMs: number, due: readonly Write[]): void {
  const { ledger } = scene
  const lost = due.find((write) => ledger.isNowhere(write))
  if (!lost) return
  ledger.count('checks of a loss')
  if ((ledger.warnedAtMs.get('HEARSAY_RING_DATA_LOST') ?? -1) < sinceMs)
    ledger.violate('reports-loss', `no warning reports the loss of ${story(lost)}`)
}

/** `most` is the highest number of copies that the ring has had for a minute. */
export async function checkCopiesAreReported(scene: Scene, most: number): Promise<void> {
  const copies = scene.copiesOn()
  const reporter = (): Instance | undefined =>
    scene.serving.find(({ problems }) => problems.includes('HEARSAY_RING_FEW_COPIES'))
  if (copies < most) {
    scene.ledger.count('checks of few copies')
    if (!(await scene.until(() => reporter() !== undefined, FEW_COPIES_MS)))
      scene.ledger.violate('reports-copies', `nothing reports that keys have ${copies} copies instead of ${most}`)
  } else if (copies >= scene.peakCopies && !(await scene.until(() => reporter() === undefined, FEW_COPIES_MS)))
    scene.ledger.violate(
      'reports-copies',
      `${reporter()!.pod.name} reports too few copies, although keys have ${copies}`,
    )
}

export async function checkNoWaitIsListed(scene: Scene): Promise<void> {
  const waiter = (): Instance | undefined =>
    scene.serving.find(({ problems }) => problems.includes('HEARSAY_RING_WAITING'))
  if (!(await scene.until(() => waiter() === undefined, CATCH_UP_MS)))
    scene.ledger.violate('reports-wait', `${waiter()!.pod.name} lists a wait, although the ring is at rest`)
}

/** Describes a view of the ring that does not have exactly the running instances. */
export function wrongInstances({ serving, callers }: Scene): string | undefined {
  const expected = String(serving.map(({ id }) => `${id} ACTIVE`).sort())
  for (const { ring, pod } of callers) {
    const entries = ring!.instances().map(({ id, state }) => `${id} ${state}`)
    if (String(entries.sort()) !== expected) return `the ring of ${pod.name} has ${entries}, and not ${expected}`
  }
  return undefined
}

function replicasOf({ serving }: Scene, key: string): Instance[] {
  const preferred = serving[0]!.ring!.view().preferred(key)
  return serving.filter((instance) => preferred.some(({ id }) => id === instance.id))
}

function misplaced(scene: Scene): string | undefined {
  for (const key of scene.keys) {
    let replicas: Instance[]
    try {
      replicas = replicasOf(scene, key)
    } catch (error) {
      return `${key} has no replicas: ${textOf(error)}`
    }
    const names = replicas.map(({ pod }) => `${pod.name}${pod.zone ? ` in ${pod.zone}` : ''}`)
    if (scene.copiesOn(replicas) !== scene.copiesOn()) return `${key} has only the replicas ${names}`
    const stray = scene.serving.find((each) => !replicas.includes(each) && each.copy.volume.data.has(key))
    if (stray) return `${stray.pod.name} still has ${key}, whose replicas are ${names}`
  }
  return undefined
}

function behind(scene: Scene, due: readonly Write[]): string | undefined {
  for (const [key, writes] of Map.groupBy(due, (write) => write.key))
    for (const { pod, copy } of replicasOf(scene, key)) {
      const missing = writes.find(({ id, isExcused }) => !isExcused && !copy.volume.has(key, id))
      if (missing) return `the replica ${pod.name} still lacks ${story(missing)}`
    }
  return undefined
}
