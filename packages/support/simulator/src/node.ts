/** One member of a simulated cluster, with all its restarts. */

import type { Input, Machine } from '@hearsay/membership/internal'
import { SimulatorError } from './errors.ts'
import type { Trace } from './trace.ts'
import { Clock, TICKS_PER_MS, type World } from './world.ts'

/** Whether the process is running, stalled or crashed, or the member has left. */
export type NodeState = 'up' | 'stalled' | 'crashed' | 'left'

/** A lifecycle event of a member's process. */
export type LifecycleStep = 'start' | 'crash' | 'restart' | 'stall' | 'resume' | 'leave' | 'retire'

/** Options of {@link SimNode.restart}. */
export interface RestartOptions {
  /**
   * The incarnation after the restart. `lower`: 1, as if nothing was persisted. `same`: the previous one. `higher`: the
   * previous one plus 1.
   */
  readonly incarnation: 'lower' | 'same' | 'higher'
  readonly address: 'same' | 'new'
  /** Members to join immediately. Default: none. */
  readonly seeds?: readonly SimNode[] | undefined
}

export interface Birth {
  readonly endpoint: string
  readonly incarnation: number
  /** Number of restarts. */
  readonly life: number
  /** Whether the member was created by `Cluster.form` and already knows all other members. */
  readonly isFormed: boolean
}

/** One process of a member, as the member controls it. */
export interface NodeProcess {
  /** The `ip:port` at which the process listens. */
  readonly endpoint: string
  readonly machine: Machine
  /** The driver of `machine`. */
  readonly turn: { input(input: Input): void }
  readonly isRunning: boolean
  /** Whether the process has received inputs since startup. If so, a new observer cannot know its pending requests. */
  readonly isUnderWay: boolean
  /** Whether the process has received a `join` input. */
  readonly isJoining: boolean
  now(): number
  /** Calls `open` once the process has read its backlog. */
  deliver(open: () => void): void
  /** Replaces the addresses that the process retries while no live member has them. */
  setSeeds(addresses: readonly string[]): void
  stall(): void
  resume(): void
  /** Reschedules timers after the clock or its rate has changed. */
  retime(clock: Clock): void
  stop(): void
}

/** The services that a cluster provides to its members. */
export interface Maker {
  readonly world: World
  /** A clock that shows world time. */
  readonly clock: Clock
  readonly trace: Trace
  /** Creates a process that listens at the endpoint of `birth`. */
  make(node: SimNode, clock: Clock, birth: Birth): NodeProcess
  /** Allocates an unused endpoint. */
  freshEndpoint(): string
  /** Returns the member whose process listens at an endpoint. */
  nodeAt(endpoint: string): SimNode | undefined
  /** Notifies the observers. */
  report(node: SimNode, step: LifecycleStep): void
}

/** Timeout for `leave` and `updateMeta` to propagate. */
const SPREAD_TIMEOUT_MS = 5000

/** A simulated member, created by `Cluster.form` or `Cluster.add`. */
export class SimNode {
  readonly index: number
  readonly name: string
  /** The random source for the network behaviour of its outgoing traffic. */
  readonly chance: () => number
  readonly #maker: Maker
  /** The member's clock. It is the shared world clock until its rate is changed. */
  #clock: Clock
  #ownRate = 1
  #faultRate: number | undefined
  #life: NodeProcess
  #lives = 0
  #isStalled = false
  /** Whether the process was stopped with `retire` instead of crashing. */
  #hasRetired = false
  #stalledUntil = 0
  #lastRequest = 0

  constructor(maker: Maker, index: number, name: string, birth: Omit<Birth, 'life'>) {
    const { world } = maker
    this.#maker = maker
    this.index = index
    this.name = name
    this.chance = world.random('network', index)
    this.#clock = maker.clock
    this.#life = maker.make(this, this.#clock, { ...birth, life: 0 })
  }

  /** Starts the first process. Called by its cluster, once. */
  begin(): void {
    this.#emit('start')
    const { trace } = this.#maker
    trace.add(this.name, this.endpoint, this.machine.self.meta)
    this.#life.turn.input({ kind: 'start' })
  }

  /** The `ip:port` of the member's current process. */
  get endpoint(): string {
    return this.#life.endpoint
  }

  /** The state machine of the current process, or of the last one. */
  get machine(): Machine {
    return this.#life.machine
  }

  get state(): NodeState {
    if (this.#isStalled) return 'stalled'
    if (!this.#life.isRunning) return this.#hasRetired ? 'left' : 'crashed'
    // A member that left is up again after a rejoin.
    return this.machine.self.status === 'left' ? 'left' : 'up'
  }

  /** Number of restarts. */
  get life(): number {
    return this.#lives
  }

  get clockRate(): number {
    return this.#clock.rate
  }

  /** The current process, or `undefined` if there is none. */
  get running(): NodeProcess | undefined {
    return this.#life.isRunning ? this.#life : undefined
  }

  /**
   * Submits an input to the machine. It is queued while the process is stalled. Throws `BAD_STATE` if no process is
   * running.
   */
  input(input: Input): void {
    const life = this.#required()
    life.deliver(() => life.turn.input(input))
  }

  /** Joins these members with a push/pull. */
  join(targets: readonly SimNode[]): void {
    this.input({ kind: 'join', request: ++this.#lastRequest, addresses: targets.map((target) => target.endpoint) })
  }

  /** Announces a graceful leave. The member keeps responding until `retire`. */
  leave(): void {
    this.input({ kind: 'leave', request: ++this.#lastRequest, timeoutMs: SPREAD_TIMEOUT_MS })
    this.#emit('leave')
  }

  updateMeta(meta: Uint8Array): void {
    this.input({ kind: 'update-meta', request: ++this.#lastRequest, meta, timeoutMs: SPREAD_TIMEOUT_MS })
  }

  /** Stops without leaving: packets to it are lost and streams are refused. Does nothing if no process is running. */
  crash(): void {
    if (!this.#life.isRunning) return
    this.#end()
    this.#emit('crash')
  }

  /** Stops the process after it has left. Does nothing if no process is running. */
  retire(): void {
    if (!this.#life.isRunning) return
    this.#life.turn.input({ kind: 'stop' })
    this.#end()
    this.#hasRetired = true
    this.#emit('retire')
  }

  /** Starts a new process, crashing the current one first if it is still running. */
  restart({ incarnation, address, seeds }: RestartOptions): void {
    this.crash()
    const last = this.machine.self.incarnation
    const next = { lower: 1, same: last, higher: last + 1 }[incarnation]
    const endpoint = address === 'new' ? this.#maker.freshEndpoint() : this.endpoint
    const other = this.#maker.nodeAt(endpoint)
    if (other !== undefined) throw new SimulatorError('BAD_STATE', `${endpoint} is now in use by ${other.name}`)
    this.#lives++
    this.#hasRetired = false
    this.#life = this.#maker.make(this, this.#clock, {
      endpoint,
      incarnation: next,
      life: this.#lives,
      isFormed: false,
    })
    this.#emit('restart')
    this.#life.turn.input({ kind: 'start' })
    if (seeds && seeds.length > 0) this.join(seeds)
  }

  /**
   * Blocks the event loop, so that inbound traffic is queued and timers fire late. A second stall may extend the first.
   */
  stall(durationMs: number): void {
    const life = this.#required()
    const { world } = this.#maker
    const until = world.due(durationMs)
    this.#stalledUntil = Math.max(this.#stalledUntil, until)
    if (!this.#isStalled) {
      this.#isStalled = true
      life.stall()
      this.#emit('stall')
    }
    world.post(durationMs, () => this.#resume(until))
  }

  /** Runs the monotonic clock at `rate` times world speed, unless a fault overrides the rate. */
  setClockRate(rate: number): void {
    this.#ownRate = assertValidRate(rate)
    this.#retime()
  }

  /** Sets the clock rate on behalf of a fault plan. `undefined` ends the fault. */
  setClockFault(rate: number | undefined): void {
    this.#faultRate = rate === undefined ? undefined : assertValidRate(rate)
    this.#retime()
  }

  #retime(): void {
    const rate = this.#faultRate ?? this.#ownRate
    const { clock, world } = this.#maker
    if (rate === this.#clock.rate) return
    if (this.#clock === clock) this.#clock = new Clock(world)
    this.#clock.setRate(rate)
    this.#life.retime(this.#clock)
  }

  /** Resumes the process, unless a longer stall is still in effect. */
  #resume(until: number): void {
    if (!this.#isStalled || until < this.#stalledUntil) return
    this.#isStalled = false
    this.#emit('resume')
    this.#life.resume()
  }

  #end(): void {
    this.#isStalled = false
    this.#stalledUntil = 0
    this.#life.stop()
  }

  #required(): NodeProcess {
    if (!this.#life.isRunning) throw new SimulatorError('BAD_STATE', `${this.name} is not running`)
    return this.#life
  }

  #emit(what: LifecycleStep): void {
    const { world, trace } = this.#maker
    trace.begin(world.now * TICKS_PER_MS, this.index, what.length)
    this.#maker.report(this, what)
  }
}

function assertValidRate(rate: number): number {
  if (rate > 0 && rate < Number.POSITIVE_INFINITY) return rate
  throw new SimulatorError('BAD_OPTION', `invalid clock rate: ${rate}`)
}

/** Returns whether a member is running, is not stalled and has not left. */
export const isUp = (node: SimNode): boolean =>
  node.running !== undefined && node.state !== 'stalled' && node.machine.self.status === 'alive'
