/**
 * Restarts, replacements and splits of a dskit cluster. Each situation runs twice, with hearsay and with a dskit member
 * in its place: on virtual time in `beside-dskit.test.ts`, and beside real dskit in `tests/programs/interop/restarts`.
 */

export const RING = 'collectors/ring'
export const PARTITIONS = 'ingester-partitions'
export const HOST_COUNT = 5

export type Kind = 'hearsay' | 'dskit'

export interface Placement {
  readonly name: string
  readonly host: number
  /** The hosts to join. */
  readonly seeds: readonly number[]
  readonly routing?: { readonly zone: string; readonly role: 'member' | 'bridge' } | undefined
}

export interface Member {
  instanceIds(): Promise<readonly string[]>
  /** Leaves the cluster and exits. An ingester's entry stays in the ring. */
  stop(): Promise<void>
  kill(): Promise<void>
  pause(ms: number): Promise<void>
}

export interface Server extends Member {
  /** Runs the lifecyclers of an ingester and of its partition. */
  ingest(id: string, partition: number, heartbeatSeconds: number): Promise<void>
  /** Adds an entry to the ring. */
  register(id: string): Promise<void>
  /** Makes the ingester read-only, and a partition Inactive. */
  retire(partition: number): Promise<void>
  instance(id: string): Promise<{ readonly tokens: string; readonly isReadOnly: boolean }>
  isInactive(partition: number): Promise<boolean>
}

/** A network of hosts. All members have the default timers of dskit, and hearsay has a `dataDir` on its host. */
export interface Stage {
  dskit(placement: Placement): Promise<Server>
  hearsay(placement: Placement): Promise<Member>
  /** Cuts these hosts off from the others, for a time. */
  split(hosts: readonly number[], ms: number, meanwhile: () => Promise<void>): Promise<void>
  wait(ms: number): Promise<unknown>
  now(): number
  /** The codes of all warnings from hearsay members. */
  warnings(): readonly unknown[]
}

/** Counts of damage, and durations in seconds. Lower is better, and Infinity means that a wait timed out. */
export type Outcome = Readonly<Record<string, number>>

export interface Situation {
  readonly title: string
  /** Whether it takes over four minutes. */
  readonly isLong?: boolean
  /** The highest figures that hearsay may have. It must also be no worse than dskit. */
  readonly limits: Outcome
  run(steps: Steps): Promise<Outcome>
}

/** Exceeds the push/pull interval, so that every member has exchanged its state. */
const EXCHANGE_MS = 40_000
const SERVERS = [0, 1, 2]
const [OURS, SECOND] = [3, 4]

export class Steps {
  readonly stage: Stage
  readonly #kind: Kind
  #startCount = 0

  constructor(stage: Stage, kind: Kind) {
    this.stage = stage
    this.#kind = kind
  }

  /** Starts hearsay, or the dskit member in its place. */
  ours(host: number, seeds: readonly number[], routing?: Placement['routing']): Promise<Member> {
    return this.stage[this.#kind]({ name: this.#suffixed(`member-${host}`), host, seeds, routing })
  }

  server(id: string, host: number, seeds: readonly number[], routing?: Placement['routing']): Promise<Server> {
    return this.stage.dskit({ name: this.#suffixed(id), host, seeds: seeds.filter((each) => each !== host), routing })
  }

  async ingesters(prefix: string, seed: number, { hosts = SERVERS, heartbeatSeconds = 15 } = {}): Promise<Server[]> {
    const servers: Server[] = []
    for (const host of hosts) {
      servers.push(await this.server(`${prefix}-${host}`, host, [seed]))
      await servers.at(-1)!.ingest(`${prefix}-${host}`, host, heartbeatSeconds)
    }
    return servers
  }

  /** Lets the gossip about earlier steps end. */
  settle(): Promise<unknown> {
    return this.stage.wait(8000)
  }

  async secondsUntil(isDone: () => Promise<boolean>, timeoutMs = EXCHANGE_MS): Promise<number> {
    const startMs = this.stage.now()
    while (!(await isDone())) {
      if (this.stage.now() - startMs > timeoutMs) return Number.POSITIVE_INFINITY
      await this.stage.wait(100)
    }
    return Math.round((this.stage.now() - startMs) / 100) / 10
  }

  /** dskit gives each process another suffix. */
  #suffixed(id: string): string {
    return `${id}-${(++this.#startCount).toString(16).padStart(8, '0')}`
  }
}

const has = async (member: Member, id: string): Promise<boolean> => (await member.instanceIds()).includes(id)

async function judgeReplacement(steps: Steps, servers: readonly Server[], ours: Member): Promise<Outcome> {
  // A lone member has nobody to confirm its suspicions, so its last verdict can take over three minutes.
  await steps.secondsUntil(() => has(ours, 'new-0'), 2 * EXCHANGE_MS)
  await steps.stage.wait(EXCHANGE_MS)
  const ids = new Set((await Promise.all(servers.map((each) => each.instanceIds()))).flat())
  const deadIngesters = [...ids].filter((id) => id.startsWith('old')).length
  return { deadIngesters, staysAlone: Number(!(await has(ours, 'new-0'))) }
}

const replacement = (end: 'stop' | 'kill', gapMs: number) => async (steps: Steps) => {
  const old = await steps.ingesters('old', 0)
  const ours = await steps.ours(OURS, SERVERS)
  await steps.settle()
  for (const server of old) await server[end]()
  await steps.stage.wait(gapMs)
  return judgeReplacement(steps, await steps.ingesters('new', 0), ours)
}

/** Stops all servers, and restarts them through our seed after `meanwhile`. */
async function restartServers(steps: Steps, meanwhile: () => Promise<unknown>): Promise<Outcome> {
  const read = (servers: Server[]) => Promise.all(servers.map((each, at) => each.instance(`ingester-${at}`)))
  const old = await steps.ingesters('ingester', OURS)
  await steps.settle()
  await old[2]!.retire(2)
  await steps.settle()
  const before = await read(old)
  for (const server of old) await server.stop()
  await meanwhile()
  const next = await steps.ingesters('ingester', OURS)
  await steps.settle()
  const after = await read(next)
  return {
    lostTokens: after.filter(({ tokens }, at) => tokens !== before[at]!.tokens).length,
    madeWritable: Number(!after[2]!.isReadOnly),
    madeActive: Number(!(await next[2]!.isInactive(2))),
  }
}

export const situations: readonly Situation[] = [
  {
    title: '1. all servers restart through our seed',
    limits: { lostTokens: 0, madeWritable: 0, madeActive: 0 },
    async run(steps) {
      await steps.ours(OURS, [])
      return restartServers(steps, () => steps.stage.wait(EXCHANGE_MS))
    },
  },
  {
    title: '2. our seed restarts, beside heartbeats of two minutes',
    limits: { seconds: 5, lostTokens: 0 },
    async run(steps) {
      const seed = await steps.ours(OURS, [])
      await steps.ours(SECOND, [OURS])
      const [first] = await steps.ingesters('ingester', OURS, { heartbeatSeconds: 120 })
      await steps.stage.wait(EXCHANGE_MS)
      const { tokens } = await first!.instance('ingester-0')
      await seed.stop()
      // The seed's dataDir lacks this entry.
      await first!.register('later')
      await steps.settle()
      const restarted = await steps.ours(OURS, [])
      const seconds = await steps.secondsUntil(() => has(restarted, 'later'))
      await first!.stop()
      const [again] = await steps.ingesters('ingester', OURS, { hosts: [0] })
      await steps.settle()
      return { seconds, lostTokens: Number((await again!.instance('ingester-0')).tokens !== tokens) }
    },
  },
  {
    title: '3. the only Go seed restarts',
    limits: { seconds: 33 },
    async run(steps) {
      const [seed, other] = await steps.ingesters('ingester', 0)
      await steps.ours(OURS, [0])
      await steps.settle()
      await seed!.stop()
      await steps.settle()
      const [restarted] = await steps.ingesters('ingester', 0, { hosts: [0] })
      await restarted!.register('later')
      const isOneCluster = async () => (await has(restarted!, 'ingester-1')) && has(other!, 'later')
      return { seconds: await steps.secondsUntil(isOneCluster) }
    },
  },
  {
    title: '4a. all servers stop cleanly, and a new cluster starts',
    limits: { deadIngesters: 0, staysAlone: 0 },
    run: replacement('stop', 10_000),
  },
  {
    title: '4b. all servers are killed, and replaced after 150 s',
    isLong: true,
    limits: { deadIngesters: 0, staysAlone: 0 },
    run: replacement('kill', 150_000),
  },
  {
    title: '5. all servers are killed, and replaced after 10 s',
    // Whether either program still lists an old server at its next push/pull is a matter of chance.
    limits: {},
    run: replacement('kill', 10_000),
  },
  {
    title: '6. we are cut off for 220 s',
    isLong: true,
    limits: { seconds: 5 },
    async run(steps) {
      const [server] = await steps.ingesters('ingester', 0)
      const ours = await steps.ours(OURS, SERVERS)
      await steps.settle()
      await steps.stage.split([OURS], 220_000, () => server!.register('later'))
      return { seconds: await steps.secondsUntil(() => has(ours, 'later')) }
    },
  },
  {
    title: '7. a partition changes during a split of four minutes',
    isLong: true,
    limits: { seconds: EXCHANGE_MS / 1000 },
    async run(steps) {
      const [near, , far] = await steps.ingesters('ingester', 0)
      const ours = await steps.ours(OURS, SERVERS)
      await steps.ours(SECOND, SERVERS)
      await steps.settle()
      await steps.stage.split([2, SECOND], 240_000, () => far!.retire(2).then(() => far!.register('later')))
      return { seconds: await steps.secondsUntil(async () => (await near!.isInactive(2)) && has(ours, 'later')) }
    },
  },
  {
    title: '8. our zone bridge pauses for 5 s',
    limits: { seconds: 3 },
    async run(steps) {
      const from = await steps.server('from', 0, [], { zone: 'a', role: 'member' })
      const to = await steps.server('to', 1, [0], { zone: 'b', role: 'member' })
      await steps.server('bridge', 2, [0], { zone: 'b', role: 'bridge' })
      const ours = await steps.ours(OURS, SERVERS, { zone: 'a', role: 'bridge' })
      await from.register('first')
      await steps.settle()
      await ours.pause(5000)
      let seconds = 0
      for (let at = 0; at < 10; at++) {
        await steps.stage.wait(1000)
        await from.register(`entry-${at}`)
        seconds = Math.max(seconds, await steps.secondsUntil(() => has(to, `entry-${at}`)))
      }
      return { seconds }
    },
  },
  {
    title: '9. we start from an old dataDir beside a new cluster',
    limits: { deadIngesters: 0, staysAlone: 0 },
    async run(steps) {
      const old = await steps.ingesters('old', 0)
      const before = [await steps.ours(OURS, SERVERS), await steps.ours(SECOND, SERVERS)]
      await steps.settle()
      for (const member of before) await member.stop()
      for (const server of old) await server.kill()
      // One member is the seed of the new cluster, and the other joins it.
      await steps.ours(SECOND, [])
      const next = await steps.ingesters('new', SECOND)
      return judgeReplacement(steps, next, await steps.ours(OURS, SERVERS))
    },
  },
  {
    title: '10. our two seeds restart in turn while all servers are stopped',
    limits: { lostTokens: 0, madeWritable: 0, madeActive: 0 },
    async run(steps) {
      const [first, second] = [await steps.ours(OURS, []), await steps.ours(SECOND, [OURS])]
      return restartServers(steps, async () => {
        await steps.settle()
        await second.stop()
        await steps.ours(SECOND, [OURS])
        await steps.settle()
        await first.stop()
        await steps.ours(OURS, [SECOND])
        await steps.settle()
      })
    },
  },
]

/** Allowance for the phases of the gossip timers along a path. */
const TOLERANCE_SECONDS = 1

const FALSE_ALARMS = ['HEARSAY_REJOIN_DECLINED', 'HEARSAY_MEMBER_NOT_ACCEPTED']

/** Lists hearsay's false alarms, and the figures in which it exceeds a limit or is worse than dskit. */
export function shortfalls({ limits }: Situation, stage: Stage, ours: Outcome, theirs: Outcome): string[] {
  const missed = Object.entries(limits).flatMap(([figure, limit]) => {
    const allowed = Math.min(limit, theirs[figure]! + (figure === 'seconds' ? TOLERANCE_SECONDS : 0))
    return ours[figure]! <= allowed ? [] : [`${figure}: ${ours[figure]}, above ${allowed}`]
  })
  return [...missed, ...FALSE_ALARMS.filter((code) => stage.warnings().includes(code))]
}
