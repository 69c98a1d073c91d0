/** One member of a simulated cluster, with all its restarts. */
import type { Delegate } from '@hearsay/membership'
import type { Effect, Input, Machine } from '@hearsay/membership/internal'
import { SimulatorError } from './errors.ts'
import type { Port } from './network.ts'
import type { LifecycleStep } from './observer.ts'
import type { Life, SimProcess, Stage } from './process.ts'
import { Clock, TICKS_PER_MS } from './world.ts'

/** The process runs, stands still or is gone; or the member has left. */
export type NodeState = 'up' | 'stalled' | 'crashed' | 'left'

/** How a member comes back. */
export interface RestartOptions {
  /** `lower`: 1, as without memory; `same`: its last one; `higher`: one more. */
  readonly incarnation: 'lower' | 'same' | 'higher'
  readonly address: 'same' | 'new'
  /** Members that it joins at once. Default: none. */
  readonly seeds?: readonly SimNode[] | undefined
}

export interface Birth {
  readonly port: Port
  readonly incarnation: number
  /** Counts the restarts. */
  readonly life: number
  /** It is part of a formed cluster and knows all others. */
  readonly isFormed: boolean
}

/** What a cluster does for one of its members. */
export interface Maker {
  readonly stage: Stage
  make(node: SimNode, clock: Clock, birth: Birth): Life
  /** A free endpoint. */
  freshPort(): Port
}

/** How long `leave` and `updateMeta` wait until the news has spread. */
const SPREAD_TIMEOUT_MS = 5000

/** Made by a cluster; see `Cluster.form` and `Cluster.add`. */
export class SimNode {
  readonly index: number
  readonly name: string
  /** Random numbers for what it sends. */
  readonly chance: () => number
  readonly #maker: Maker
  /** The world's own until its rate is changed. */
  #clock: Clock
  #ownRate = 1
  #faultRate: number | undefined
  #life: Life
  #lives = 0
  #isStalled = false
  /** It left before its end. */
  #hasRetired = false
  #stalledUntil = 0
  #lastRequest = 0

  constructor(maker: Maker, index: number, name: string, birth: Omit<Birth, 'life'>) {
    const { world } = maker.stage
    this.#maker = maker
    this.index = index
    this.name = name
    this.chance = world.random('network', index)
    this.#clock = maker.stage.clock
    this.#life = maker.make(this, this.#clock, { ...birth, life: 0 })
    birth.port.life = this.#life
  }

  /** Starts the first process. Called by its cluster, once. */
  begin(): void {
    this.#tell('start')
    const { trace } = this.#maker.stage
    trace.add(this.name, this.endpoint, this.machine.self.meta)
    this.#life.turn.input({ kind: 'start' })
  }

  /** `ip:port` of its current process. */
  get endpoint(): string {
    return this.#life.port.endpoint
  }

  /** Of its current process, or the last one. */
  get machine(): Machine {
    return this.#life.machine
  }

  get state(): NodeState {
    if (this.#isStalled) return 'stalled'
    if (!this.#life.isRunning) return this.#hasRetired ? 'left' : 'crashed'
    // After a rejoin it is up again.
    return this.machine.self.status === 'left' ? 'left' : 'up'
  }

  /** Counts restarts. */
  get life(): number {
    return this.#lives
  }

  get clockRate(): number {
    return this.#clock.rate
  }

  /** The process, while there is one. */
  get running(): Life | undefined {
    return this.#life.isRunning ? this.#life : undefined
  }

  /** Gives the machine an input; while the process is stalled, it waits. Throws `BAD_STATE` without a process. */
  input(input: Input): void {
    const life = this.#required()
    life.deliver(() => life.turn.input(input))
  }

  /** Exchanges states with these members. */
  join(targets: readonly SimNode[]): void {
    this.input({ kind: 'join', request: ++this.#lastRequest, addresses: targets.map((target) => target.endpoint) })
  }

  /** Announces its departure, and goes on answering until it retires. */
  leave(): void {
    this.input({ kind: 'leave', request: ++this.#lastRequest, timeoutMs: SPREAD_TIMEOUT_MS })
    this.#tell('leave')
  }

  updateMeta(meta: Uint8Array): void {
    this.input({ kind: 'update-meta', request: ++this.#lastRequest, meta, timeoutMs: SPREAD_TIMEOUT_MS })
  }

  /** Ends without leaving: packets to it vanish, streams are refused. Does nothing without a process. */
  crash(): void {
    if (!this.#life.isRunning) return
    this.#end()
    this.#tell('crash')
  }

  /** Ends after it has left. Does nothing without a process. */
  retire(): void {
    if (!this.#life.isRunning) return
    this.#life.turn.input({ kind: 'stop' })
    this.#end()
    this.#hasRetired = true
    this.#tell('retire')
  }

  /** Starts a new process; one that still runs crashes first. */
  restart({ incarnation, address, seeds }: RestartOptions): void {
    this.crash()
    const last = this.machine.self.incarnation
    const next = { lower: 1, same: last, higher: last + 1 }[incarnation]
    const port = address === 'new' ? this.#maker.freshPort() : this.#life.port
    if (port.life !== undefined)
      throw new SimulatorError('BAD_STATE', `${port.endpoint} belongs to ${port.life.node.name} now`)
    this.#lives++
    this.#hasRetired = false
    this.#life = this.#maker.make(this, this.#clock, { port, incarnation: next, life: this.#lives, isFormed: false })
    port.life = this.#life
    this.#tell('restart')
    this.#life.turn.input({ kind: 'start' })
    if (seeds && seeds.length > 0) this.join(seeds)
  }

  /** Its event loop stands still: what arrives waits, timers are late. A second stall may make it longer. */
  stall(durationMs: number): void {
    const life = this.#required()
    const { world } = this.#maker.stage
    const until = world.due(durationMs)
    this.#stalledUntil = Math.max(this.#stalledUntil, until)
    if (!this.#isStalled) {
      this.#isStalled = true
      life.stall()
      this.#tell('stall')
    }
    world.post(durationMs, () => this.#resume(until))
  }

  /** Runs its monotonic clock at `rate` times the speed of the world, unless a fault sets another rate. */
  setClockRate(rate: number): void {
    this.#ownRate = soundRate(rate)
    this.#retime()
  }

  /** Sets the rate at which a plan of faults runs its clock; `undefined`: the fault is over. */
  setClockFault(rate: number | undefined): void {
    this.#faultRate = rate === undefined ? undefined : soundRate(rate)
    this.#retime()
  }

  /** @deprecated Use {@link setClockFault}. */
  afflictClock(rate: number | undefined): void {
    this.setClockFault(rate)
  }

  #retime(): void {
    const rate = this.#faultRate ?? this.#ownRate
    const { clock, world } = this.#maker.stage
    if (rate === this.#clock.rate) return
    if (this.#clock === clock) this.#clock = new Clock(world)
    this.#clock.setRate(rate)
    this.#life.retime(this.#clock)
  }

  /** Does nothing while a later stall lasts. */
  #resume(until: number): void {
    if (!this.#isStalled || until < this.#stalledUntil) return
    this.#isStalled = false
    this.#tell('resume')
    this.#life.resume()
  }

  #end(): void {
    this.#isStalled = false
    this.#stalledUntil = 0
    const { port } = this.#life
    if (port.life === this.#life) port.life = undefined
    this.#life.stop()
  }

  #required(): Life {
    if (!this.#life.isRunning) throw new SimulatorError('BAD_STATE', `${this.name} does not run`)
    return this.#life
  }

  #tell(what: LifecycleStep): void {
    const { observers, world, trace } = this.#maker.stage
    trace.begin(world.now * TICKS_PER_MS, this.index, what.length)
    observers.lifecycle(this, what, world.now)
  }
}

/** The application's part of a member. */
export interface NodeHooks {
  /**
   * Makes what rides on a process of the member, as `Memberlist.use` would before its start. Called for each process, at
   * the start and at each restart, since memory goes with a process; what it is to find again, the caller keeps. A founder's
   * metadata is `meta` of the options: everybody knows it already.
   */
  readonly delegates?: ((process: SimProcess) => readonly Delegate[]) | undefined
  /** Its part of a push/pull, when no delegate has one. Default: nothing. */
  readonly localState?: ((join: boolean) => Uint8Array) | undefined
  /** Gets all effects of the machine. */
  readonly onEffect?: ((effect: Effect) => void) | undefined
}

function soundRate(rate: number): number {
  if (rate > 0 && rate < Number.POSITIVE_INFINITY) return rate
  throw new SimulatorError('BAD_OPTION', `a clock cannot run ${rate} times as fast`)
}
