/** Compares how dskit and hearsay call replicas that respond late, fail or ignore cancellation, on virtual time. */
import { isDeepStrictEqual } from 'node:util'
import { type CallContext, doBatch, doForReplicas, doUntilQuorum } from '@hearsay/ring'
import { VirtualSystem } from '@hearsay/ring/test/virtual-store.ts'
import type { Chance } from '@hearsay/test-kit/chance.ts'
import type { RingOracle } from '../ring-oracle.ts'

interface SceneInstance {
  readonly id: string
  readonly zone: string
  readonly afterMs: number
  /** The error message, or an empty string if the call succeeds. */
  readonly error: string
  readonly deaf: boolean
}

/** One scenario, in the format of `go/ring-oracle/requests.go`. */
interface Scene {
  readonly instances: readonly SceneInstance[]
  readonly maxErrors: number
  readonly maxUnavailableZones: number
  readonly zoneAware: boolean
  readonly minimize: boolean
  readonly hedgeAfterMs: number
  readonly cancelAfterMs: number
  readonly all: boolean
  readonly keys: readonly (readonly number[])[] | null
}

interface Outcome {
  readonly log: readonly string[]
  readonly endedMs: number
  readonly results: readonly string[]
  readonly error: string
}

/** Runs `count` scenarios in both implementations, and returns those that differ, with their outcomes. */
export async function playAlike(oracle: RingOracle, count: number, chance: Chance): Promise<object[]> {
  const different: object[] = []
  for (let done = 0; done < count; done += 200) {
    const scenes = Array.from({ length: Math.min(200, count - done) }, () => randomScene(chance))
    const outcomes = await oracle.ask<Outcome[]>('requests', { scenes })
    for (const [index, scene] of scenes.entries()) {
      const theirs = { ...outcomes[index]!, results: outcomes[index]!.results ?? [] }
      const ours = await play(scene)
      if (!isDeepStrictEqual(ours, theirs)) different.push({ scene, ours, theirs })
    }
  }
  return different
}

/**
 * Generates a scenario without simultaneous events: each instance's delay is whole seconds plus a distinct power of
 * two.
 */
function randomScene(chance: Chance): Scene {
  const isBatch = chance.often(0.3)
  const all = !isBatch && chance.often(0.2)
  const errors = isBatch ? ['client', 'server'] : ['failed', 'failed', 'failed', 'terminal']
  const failures = chance.pick([0.1, 0.3, 0.6])
  const instances = Array.from({ length: 1 + chance.upTo(7) }, (_, index) => ({
    id: `i${index}`,
    zone: `zone-${chance.upTo(3)}`,
    afterMs: 1000 * chance.upTo(4) + 2 ** index,
    error: chance.often(failures) ? `${chance.pick(errors)} i${index}` : '',
    deaf: chance.often(0.3),
  }))
  const zoneAware = chance.often(0.6)
  const replicas = (): number[] => instances.map((_, index) => index).filter(() => chance.often(0.6))
  const keys = Array.from({ length: 1 + chance.upTo(4) }, replicas).map((some) => (some.length === 0 ? [0] : some))
  return {
    instances,
    // At least one response is always required. Otherwise dskit may or may not call a random instance before it
    // cancels.
    maxErrors: zoneAware && !isBatch ? 0 : Math.min(chance.upTo(all ? 1 : 3), instances.length - 1),
    maxUnavailableZones: zoneAware ? Math.min(chance.upTo(3), new Set(instances.map(({ zone }) => zone)).size - 1) : 0,
    zoneAware,
    // Minimizes requests only with zones, because dskit picks at random among equivalent instances.
    minimize: zoneAware && chance.often(0.7),
    hedgeAfterMs: chance.pick([0, 1000, 2000]),
    cancelAfterMs: chance.often(0.2) ? 1000 * chance.upTo(4) + 777 : 0,
    all,
    keys: isBatch ? keys : null,
  }
}

/** Runs a scenario with hearsay's request functions. */
async function play(scene: Scene): Promise<Outcome> {
  const system = new VirtualSystem()
  const log: string[] = []
  const tell = (what: string, id: string): void => {
    log.push(`${String(system.time).padStart(8, '0')} ${what} ${id}`)
  }
  const answer = ({ id, afterMs, error, deaf }: SceneInstance, signal?: AbortSignal): Promise<string> => {
    tell('called', id)
    return new Promise((resolve, reject) => {
      let isWaiting = true
      system.arm(afterMs, () => {
        isWaiting = false
        if (error === '') resolve(id)
        else reject(new Error(error))
      })
      signal?.addEventListener('abort', () => {
        if (!isWaiting) return
        isWaiting = false
        tell('cancelled', id)
        if (!deaf) reject(new Error('cancelled'))
      })
    })
  }
  const controller = new AbortController()
  if (scene.cancelAfterMs > 0) system.arm(scene.cancelAfterMs, () => controller.abort(new Error('enough')))
  let ended: Pick<Outcome, 'endedMs' | 'results' | 'error'> | undefined
  const asked = (scene.keys !== null ? batch : scene.all ? allReplicas : untilQuorum)(scene, answer)
  asked({ system, signal: controller.signal, tell }).then(
    (results) => (ended = { endedMs: system.time, results, error: '' }),
    (error: Error) => (ended = { endedMs: system.time, results: [], error: error.message }),
  )
  await system.advance(3_600_000)
  return { log: log.sort(), ...ended! }
}

interface Stage {
  readonly system: VirtualSystem
  readonly signal: AbortSignal
  tell(what: string, id: string): void
}
type Answer = (instance: SceneInstance, signal?: AbortSignal) => Promise<string>

const replicasOf = (scene: Scene) => ({
  ...scene,
  maxUnavailableZones: scene.zoneAware ? scene.maxUnavailableZones : undefined,
})

const allReplicas =
  (scene: Scene, answer: Answer) =>
  ({ system, signal }: Stage): Promise<string[]> =>
    doForReplicas({ replicas: replicasOf(scene), call: answer, spareForMs: scene.hedgeAfterMs, signal, system })

const untilQuorum =
  (scene: Scene, answer: Answer) =>
  ({ system, signal, tell }: Stage): Promise<string[]> =>
    doUntilQuorum({
      replicas: replicasOf(scene),
      call: (instance: SceneInstance, context: CallContext) => answer(instance, context.signal),
      cleanup: (id) => tell('cleaned', id),
      signal,
      minimizeRequests: scene.minimize,
      hedgeAfterMs: scene.hedgeAfterMs,
      sortZones: (zones) => zones.sort(),
      isTerminal: (error) => (error as Error).message.startsWith('terminal'),
      system,
    })

const batch =
  ({ instances, keys, maxErrors }: Scene, answer: Answer) =>
  async ({ signal, tell }: Stage): Promise<string[]> => {
    const all = instances.map((instance) => ({ ...instance, address: instance.id }))
    const replicas = (key: unknown) => keys![Number(key)]!.map((index) => all[index]!)
    await doBatch({
      ring: {
        instances: all,
        get: (key) => ({ instances: replicas(key), maxErrors: Math.min(maxErrors, replicas(key).length - 1) }),
      },
      keys: [...keys!.keys()].map(String),
      send: (instance, indexes) => {
        tell(`[${indexes.join(' ')}]`, instance.id)
        return answer(instance)
      },
      signal,
      isClientError: (error) => (error as Error).message.startsWith('client'),
      cleanup: () => tell('cleaned', 'all'),
    })
    return []
  }
