/**
 * Checks, in a cluster of its own, that quorum reads see every acknowledged quorum write while ingesters in three zones
 * are deployed, crash and are added.
 */
import { createNode, defineRequest, defineRing, type Ring } from '@hearsay/node'
import { type Host, type HostProcess, World } from '@hearsay/simulator'
import { Hosts } from '@hearsay/test-kit/simulation/hosts.ts'
import { warningLogger } from '@hearsay/test-kit/simulation/loggers.ts'
import { finish, sleep } from '@hearsay/test-kit/simulation/time.ts'
import { Journal, type JournalResult } from '../harness/journal.ts'
import { pick } from '../harness/pick.ts'
import { type ClusterMember, composeMember } from './composed-member.ts'

const ingesters = defineRing('ingesters', { replicationFactor: 3, zoneAwareness: true })
const push = defineRequest<string[]>('push')
/** Responds with those of the keys that the instance has. */
const query = defineRequest<string[], string[]>('query')

/** The instances of each first member. The first letter of an id is its zone. */
const FIRST_INSTANCES = [['a-0', 'a-1'], ['b-0'], ['c-0']]
const STEPS = ['deploy', 'crash', 'outage of a zone', 'scale up'] as const
const STEP_COUNT = 3
const TICK_MS = 400
const BATCH_SIZE = 4
/** The longest outage. Some end before the verdict on a crashed member, and some after it. */
const OUTAGE_MS = 12_000
/** The time allowed for a call. A quorum does not wait for the replica that is down. */
const CALL_MS = 1000
const RUN_LIMIT_MS = 600_000
/** One seed in this many has the check, which costs as much as the rest of its run. */
const CHECK_EVERY = 3

export type QuorumKind = 'node' | 'composed'

/** A member of a stateful set: its instance ids and their data outlast its processes, whose names differ. */
interface Ingester {
  readonly zone: string
  readonly volumes: ReadonlyMap<string, Set<string>>
  readonly host: Host
  running?: Running
}

interface Running {
  readonly process: HostProcess
  readonly member: ClusterMember
}

/** Returns the result of a seed's run, with that of this check added. */
export async function withQuorumCalls(result: JournalResult, seed: number, kind: QuorumKind): Promise<JournalResult> {
  if (seed % CHECK_EVERY !== 1) return result
  const { violations, counts } = await quorumTrial(seed, kind)
  return { ...result, violations: [...result.violations, ...violations], counts: { ...result.counts, ...counts } }
}

export function quorumTrial(seed: number, kind: QuorumKind): Promise<JournalResult> {
  const world = new World({ seed })
  const random = world.random('quorum')
  const hosts = new Hosts(world, { delayMs: () => 0.1 + 5 * random() })
  const journal = new Journal<'quorum-read' | 'no-failed-call' | 'no-warning'>(world)
  const logger = warningLogger((_, fields) => journal.violate('no-warning', `quorum calls: ${JSON.stringify(fields)}`))
  const distributorHost = hosts.add()
  const all: Ingester[] = []
  /** The ledger: the key of each acknowledged write, and the number of ingesters when the write began. */
  const acknowledged = new Map<string, number>()
  let ring: Ring
  let processCount = 0
  let keyCount = 0

  async function startMember(host: Host): Promise<Running> {
    const process = host.spawn()
    const name = `p${processCount++}`
    const seeds = host === distributorHost ? [] : [distributorHost.address]
    const member = await (kind === 'node'
      ? createNode({ ...process.options, name, join: seeds, dataDir: '/data', logger })
      : composeMember(process, { name, seeds, logger, hasMessaging: true, dataDir: '/data' }))
    return { process, member }
  }

  /** Starts an ingester, and waits until the distributor sees its new process, like a readiness check. */
  async function start(ingester: Ingester): Promise<void> {
    const { zone, volumes, host } = ingester
    ingester.running = await startMember(host)
    const { member } = ingester.running
    member.rpc(push).handle((keys, { instance }) => {
      for (const key of keys) volumes.get(instance!)!.add(key)
    })
    member.rpc(query).handle((keys, { instance }) => keys.filter((key) => volumes.get(instance!)!.has(key)))
    for (const instanceId of volumes.keys()) {
      const own = member.ring(ingesters, { instanceId, zone })
      await own.join({ tokens: 16, keepOnLeave: true })
      const { memberMark } = own.view().instance(instanceId)!
      while (!ring.working().some((each) => each.id === instanceId && each.memberMark === memberMark))
        await sleep(world, 50)
    }
  }

  function add(ids: readonly string[]): Promise<void> {
    const volumes = new Map(ids.map((id) => [id, new Set<string>()]))
    const ingester = { zone: ids[0]![0]!, volumes, host: hosts.add() }
    return start(ingester).then(() => void all.push(ingester))
  }

  async function restart(down: readonly Ingester[], isGraceful: boolean, downMs: number): Promise<void> {
    if (isGraceful) await Promise.all(down.map(({ running }) => running!.member.leave()))
    for (const { running } of down) running!.process.crash()
    await sleep(world, downMs)
    await Promise.all(down.map(start))
  }

  const inZone = (zone: string): Ingester[] => all.filter((each) => each.zone === zone)
  const anyZone = (): string => pick(random, ['a', 'b', 'c'])
  const steps: Record<(typeof STEPS)[number], () => Promise<void>> = {
    async deploy() {
      for (const zone of ['a', 'b', 'c']) await restart(inZone(zone), true, 1000 * random())
    },
    crash: () => restart([pick(random, all)], false, 2000 * random()),
    'outage of a zone': () => restart(inZone(anyZone()), false, OUTAGE_MS * random()),
    'scale up': () => add([`${anyZone()}-${all.length}`]),
  }

  const options = { timeoutMs: CALL_MS }
  const instanceCount = (): number => ring.instances().length

  async function write(): Promise<void> {
    const keys = Array.from({ length: random() < 0.5 ? 1 : BATCH_SIZE }, () => `series-${keyCount++}`)
    const count = instanceCount()
    if (keys.length === 1) await ring.rpc(push).quorum(keys[0]!, keys, options)
    else await ring.rpc(push).batch(keys, { ...options, key: (key) => key })
    for (const key of keys) acknowledged.set(key, count)
    journal.count('quorum: acknowledged writes', keys.length)
  }

  async function read(what: string, keys: string[], call: Promise<string[][]>): Promise<void> {
    const found = new Set((await call).flat())
    journal.count(`quorum: reads by ${what}`)
    for (const key of keys) journal.require(found.has(key), 'quorum-read', () => `${what} misses the write ${key}`)
  }

  function readAll(): Promise<void> {
    const keys = [...acknowledged.keys()]
    return read('all()', keys, ring.rpc(query).all(keys, options))
  }

  /** A new instance takes over keys without their data, so only `all()` finds the writes that preceded it. */
  async function readOne(): Promise<void> {
    const count = instanceCount()
    const unmoved = [...acknowledged].filter(([, countAtWrite]) => countAtWrite === count)
    if (unmoved.length === 0) return
    const [key] = pick(random, unmoved)
    await read('quorum()', [key], ring.rpc(query).quorum(key, [key], { ...options, op: 'read' }))
  }

  async function run(): Promise<void> {
    ring = (await startMember(distributorHost)).member.ring(ingesters)
    await Promise.all(FIRST_INSTANCES.map(add))
    let isDone = false
    const keepCalling = async (call: () => Promise<void>): Promise<void> => {
      while (!isDone) {
        await call().catch((error: unknown) => journal.violate('no-failed-call', `quorum calls: ${error}`))
        await sleep(world, 2 * TICK_MS * random())
      }
    }
    const traffic = Promise.all([write, readOne, readAll].map(keepCalling))
    for (let count = 0; count < STEP_COUNT; count++) {
      const step = pick(random, STEPS)
      journal.count(`quorum: step ${step}`)
      await steps[step]()
      await sleep(world, 1000 * random())
    }
    isDone = true
    await traffic
    await readAll()
  }

  return journal.record(() => finish(world, 'the quorum calls', run(), RUN_LIMIT_MS))
}
