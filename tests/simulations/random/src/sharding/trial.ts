/**
 * One run: a seed determines the mode, the network and a few cluster changes, which happen while clients make calls.
 */
import { World } from '@hearsay/simulator'
import { Hosts, hostAddress } from '@hearsay/test-kit/simulation/hosts.ts'
import { advance, finish, runUntil } from '@hearsay/test-kit/simulation/time.ts'
import type { JournalResult } from '../harness/journal.ts'
import { type Mode, Model } from './model.ts'
import { type Environment, KEYS, Service } from './service.ts'

const SHARD_COUNT = 1024
const MAX_HOSTS = 6
/** Mean interval between the bursts of a client, during a deploy and during a long fault. */
const BUSY_MS = 40
const QUIET_MS = 1000
const SPLIT_MS = 45_000
/** Time within which every member declares the other side of a partition dead. */
const DETECTION_MS = 40_000
/** Time limit for a leave, far below the 30 s after which a leaving member gives up its handovers. */
const MAX_LEAVE_MS = 15_000

/** Runs one seed. Runs must not overlap, because each attributes every unhandled rejection in the process to itself. */
export const shardingTrial = (seed: number): Promise<JournalResult> => new Trial(seed).run()

class Trial {
  readonly #world: World
  readonly #hosts: Hosts
  readonly #random: () => number
  readonly #model: Model
  readonly #environment: Environment
  readonly #services: Service[] = []
  readonly #shardHosts: Service[] = []
  /** Set while a crash is to happen in the middle of the next handover. */
  #onHandover: ((from: Service, to: string) => void) | undefined

  constructor(seed: number) {
    const mode = (['deploys', 'deploys', 'crashes', 'deploys', 'crashes', 'splits'] as const)[seed % 6] satisfies
      | Mode
      | undefined
    this.#world = new World({ seed })
    this.#random = this.#world.random('case')
    const maxDelayMs = this.#oneOf([1, 5, 30])
    this.#hosts = new Hosts(this.#world, { delayMs: () => 0.1 + this.#random() * maxDelayMs })
    this.#model = new Model(this.#world, mode!)
    this.#environment = {
      model: this.#model,
      database: mode === 'deploys' && this.#random() < 0.5 ? new Map() : undefined,
      minMembers: mode === 'splits' ? this.#oneOf([1, 3]) : 1,
      maxLagMs: this.#oneOf([2, 20, 100]),
      isConfused: this.#random() < 0.5,
      replica: (name) => this.#services.findLast((service) => service.name === name),
      handingOver: (from, to) => this.#onHandover?.(from, to),
    }
  }

  run(): Promise<JournalResult> {
    const model = this.#model
    return model.record(async () => {
      model.count(`runs with ${model.mode}`)
      await this.#all('the start', this.#starts(model.mode === 'splits' ? 5 : 2 + this.#below(4)))
      if (this.#random() < 0.5) await this.#all('a client', [this.#start(undefined, false)])
      await advance(this.#world, 300)
      if (model.mode === 'splits') await this.#split()
      else for (let step = 0; step < 3; step++) await (model.mode === 'crashes' ? this.#crash() : this.#deploy())
      await this.#verify()
    })
  }

  /** Any number of hosts join and leave at about the same time. At least one stays. */
  async #deploy(): Promise<void> {
    const [, ...others] = this.#shuffled(this.#running(this.#shardHosts))
    const leaving = others.slice(0, this.#below(others.length + 1))
    const joinCount = this.#below(Math.min(3, MAX_HOSTS - others.length + leaving.length))
    const spreadMs = this.#oneOf([0, 50, 400])
    const leave = async (service: Service): Promise<void> => {
      await service.sleep(this.#random() * spreadMs)
      const startMs = this.#world.now
      await service.leave()
      const tookMs = this.#world.now - startMs
      this.#model.require(
        tookMs < MAX_LEAVE_MS || this.#model.mode !== 'deploys',
        'prompt-leave',
        () => `${service.label} took ${tookMs} ms`,
      )
      if (this.#random() < 0.2) await this.#start(service)
    }
    for (const service of leaving) service.isStopping = true
    await this.#all('a deploy', [...leaving.map(leave), ...this.#starts(joinCount, spreadMs)])
    await advance(this.#world, this.#oneOf([0, 100, 1500]))
  }

  /** Kills the sender or the receiver in the middle of a handover, or a bystander. */
  async #crash(): Promise<void> {
    const world = this.#world
    let victim: Service | undefined
    let skipped = this.#below(6)
    const joined = this.#start()
    const joiner = this.#services.at(-1)!
    const chosen = this.#oneOf(['sender', 'receiver', 'any'])
    this.#onHandover = (from, to) => {
      if (skipped-- > 0) return
      this.#onHandover = undefined
      const any = this.#oneOf(this.#running(this.#shardHosts))
      const target =
        chosen === 'sender' ? from : chosen === 'any' ? any : this.#services.findLast(({ name }) => name === to)!
      world.schedule(this.#random() * 10, () => {
        victim = target
        victim.crash()
      })
    }
    await runUntil(world, () => victim !== undefined, 3000)
    this.#onHandover = undefined
    await advance(world, 20)
    for (const service of this.#running(this.#services)) if (service.rooms) service.call(QUIET_MS)
    await this.#all('a start', [
      ...(joiner === victim ? [] : [joined]),
      ...(victim && this.#random() < 0.4 ? [this.#start(victim)] : []),
    ])
    await this.#settle()
    for (const service of this.#running(this.#services)) service.call(BUSY_MS)
    await advance(world, 300)
  }

  /** Pauses a host, or cuts one or two off, until they are declared dead. */
  async #split(): Promise<void> {
    const minority = this.#shuffled(this.#shardHosts).slice(0, 1 + this.#below(2))
    const isPause = this.#random() < 0.4
    const before = (): number[] => minority.map(({ servedAtMs }) => servedAtMs)
    this.#model.trace(`${isPause ? 'pause' : 'partition'} of ${minority.map(({ label }) => label)}`)
    for (const service of this.#services) service.call(QUIET_MS)
    for (const service of minority)
      if (isPause) service.process.pause(SPLIT_MS)
      else
        for (const other of this.#services)
          if (!minority.includes(other)) this.#hosts.network.cut(service.host.address, other.host.address, 'both')
    await advance(this.#world, DETECTION_MS)
    const served = before().join()
    await advance(this.#world, SPLIT_MS - DETECTION_MS)
    const isStopped = isPause || this.#environment.minMembers === 1 || before().join() === served
    this.#model.require(isStopped, 'minority-stops', () => 'the minority still runs methods')
    this.#hosts.network.heal()
    this.#model.trace('healed')
  }

  /** Waits until the members agree, and each shard has one holder. */
  async #settle(): Promise<void> {
    const running = this.#running(this.#services)
    const agrees = ({ node }: Service): boolean =>
      node.members().filter(({ status }) => status === 'alive' || status === 'suspect').length === running.length &&
      running.every(({ name }) => node.member(name)?.status === 'alive')
    const held = (): number => running.reduce((sum, { rooms }) => sum + rooms!.metrics().shards, 0)
    for (let waitedMs = 0, calmCount = 0; calmCount < 3; waitedMs += 500) {
      if (waitedMs > 120_000) return this.#model.require(false, 'converges', () => `${held()} shards are held`)
      await advance(this.#world, 500)
      calmCount = running.every(agrees) && held() === SHARD_COUNT ? calmCount + 1 : 0
    }
  }

  async #verify(): Promise<void> {
    const model = this.#model
    const { database } = this.#environment
    const running = this.#running(this.#services)
    await this.#all(
      'the last calls',
      running.map((service) => service.stopCalling()),
    )
    await this.#settle()
    const read = async (key: string): Promise<void> => {
      const { ops } = await this.#oneOf(running).rooms!.for(key).read(key)
      const missing = (model.acknowledged.get(key) ?? []).filter((op) => !ops.includes(op))
      model.require(missing.length === 0 || model.mode === 'crashes', 'nothing-lost', () => `${key} lacks ${missing}`)
    }
    await this.#all('the last reads', KEYS.map(read))
    if (database === undefined) return
    await this.#all(
      'the shutdown',
      running.map((service) => service.leave()),
    )
    for (const key of KEYS)
      model.require(
        `${database.get(key)?.ops ?? []}` === `${model.opsOf(key)}`,
        'saved-last',
        () => `${key} was not saved`,
      )
  }

  #starts(count: number, spreadMs = 0): Promise<void>[] {
    return Array.from({ length: count }, async () => {
      if (spreadMs > 0) await new Promise<void>((resolve) => this.#world.schedule(this.#random() * spreadMs, resolve))
      await this.#start()
    })
  }

  /** Starts a process, with the name and address of `predecessor` if there is one. */
  async #start(predecessor?: Service, isHost = true): Promise<void> {
    const number = this.#services.length
    const host = predecessor?.host ?? this.#hosts.add(hostAddress(number + 1))
    const name = predecessor?.name ?? `m${number}`
    const service = new Service(this.#environment, host, name, `${name}#${number}`)
    this.#services.push(service)
    if (isHost) this.#shardHosts.push(service)
    // Uses a single seed, so that members which start together discover each other late.
    const seeds = (): string[] => [this.#running(this.#services)[0]!.host.address]
    await service.start(seeds, isHost)
    service.call(BUSY_MS)
  }

  async #all(what: string, steps: readonly Promise<unknown>[]): Promise<void> {
    await finish(this.#world, what, Promise.all(steps), 120_000)
  }

  #running(services: readonly Service[]): Service[] {
    return services.filter(({ isStopping }) => !isStopping)
  }

  #below(count: number): number {
    return Math.floor(this.#random() * count)
  }

  #oneOf<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)]!
  }

  #shuffled<Item>(items: readonly Item[]): Item[] {
    const ranked = items.map((item) => ({ item, rank: this.#random() }))
    return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
  }
}
