/** One process of a member: the production state machine and driver, running on a world's clock and network. */

import type { Delegate, NodeSystem } from '@hearsay/membership'
import {
  type Deadline,
  Delegates,
  type DrivenMachine,
  delegateHost,
  type Effect,
  type Input,
  type Machine,
  MembershipDriver,
  type MembershipHost,
  MergeDecisions,
} from '@hearsay/membership/internal'
import { Fifo } from '@hearsay/runtime/internal'
import type { StreamMessage } from '@hearsay/wire'
import { type InboundStream, PacketFlight, type Port } from './network.ts'
import type { NodeProcess, SimNode } from './node.ts'
import { SeedRetries } from './seed-retries.ts'
import { type Initiator, type StreamGround, Streams } from './streams.ts'
import { effectRecord, inputRecord, packetRecord, type Trace } from './trace.ts'
import { type Clock, type Task, TICKS_PER_MS, type World } from './world.ts'

/** What all processes of a cluster share. */
export interface Stage extends StreamGround {
  /** A clock that shows world time. */
  readonly clock: Clock
  readonly trace: Trace
  /** Counts a packet that a driver dropped because its queue was full. */
  overload(): void
}

export interface LifeOptions {
  readonly stage: Stage
  readonly node: SimNode
  readonly clock: Clock
  readonly port: Port
  /** Creates the process's state machine. Called at the end of the constructor. */
  readonly machine: (life: Life) => Machine
  readonly probeTimeoutMs: number
  readonly rejoinIntervalMs: number
  /** Whether to read pending input before suspecting a member or declaring it dead. */
  readonly drainsBeforeVerdicts: boolean
  readonly onEffect: ((effect: Effect) => void) | undefined
}

/** A queued input other than a packet, from a stream or the application. */
interface Parcel {
  readonly open: () => void
  /** Called if the process ends before the input is read. */
  readonly lost: (() => void) | undefined
}

/** Packets that a process reads before running other callbacks, as Node.js does. */
const PACKETS_PER_ROUND = 32

/** The input kinds that belong to the startup of a process. */
const beginnings: ReadonlySet<Input['kind']> = new Set(['start', 'join'])

const rethrow = (error: unknown): void => {
  throw error
}

/** One process of a member, from its start until it crashes, restarts or stops. */
export class Life implements DrivenMachine, MembershipHost, NodeProcess, Initiator, Task {
  // The fields that every packet and timer needs come first, so that they occupy few cache lines.
  readonly node: SimNode
  readonly machine: Machine
  readonly turn: MembershipDriver
  isRunning = true
  isUnderWay = false
  isJoining = false
  /** Whether the process is stalled or still has a backlog. New packets are then queued. */
  #isBehind = false
  #stalled = false
  activity = 0
  receivedBytes = 0
  readonly port: Port
  readonly #stage: Stage
  #clock: Clock
  readonly #onEffect: ((effect: Effect) => void) | undefined
  readonly #rejoinIntervalMs: number
  #seeds: SeedRetries | undefined
  /** The driver's single timer: whether it is armed, and its due time on the process clock and in world time. */
  #isArmed = false
  #timerAt = 0
  #timerDueAt = 0
  /** World time of the next scheduled wake-up. Wake-ups at other times are ignored. */
  #calledAt = Number.POSITIVE_INFINITY
  readonly #disarm = (): void => {
    this.#isArmed = false
  }
  readonly streams: Streams
  /** The backlog of inputs, in order of arrival. Only the number of packets is limited. */
  readonly #inbox = new Fifo<PacketFlight | Parcel>()
  #waitingPackets = 0
  /** Timers that became due during a stall, in order. */
  #late: (() => void)[] = []
  /** `afterIo` callbacks that became due during a stall. */
  #soon: (() => void)[] = []
  /** `afterIo` callbacks that are scheduled in the world, which runs one per call. */
  readonly #scheduledAfterIo: (() => void)[] = []
  readonly #runNextAfterIo = (): void => {
    const callback = this.#scheduledAfterIo.shift()!
    if (this.#stalled) this.#soon.push(callback)
    else if (this.isRunning) callback()
  }

  constructor(options: LifeOptions) {
    const { stage, node, clock, port, machine, probeTimeoutMs, drainsBeforeVerdicts, onEffect } = options
    this.#rejoinIntervalMs = options.rejoinIntervalMs
    this.#stage = stage
    this.node = node
    this.#clock = clock
    this.port = port
    this.#onEffect = onEffect
    this.streams = new Streams(stage, this)
    const watcher = { fault: rethrow, overload: stage.overload }
    this.turn = new MembershipDriver(this, this, this, probeTimeoutMs, watcher, { drainsBeforeVerdicts })
    this.machine = machine(this)
    port.life = this
  }

  get endpoint(): string {
    return this.port.endpoint
  }

  setSeeds(addresses: readonly string[]): void {
    const random = this.#stage.world.random('seeds', this.node.index, this.node.life)
    this.#seeds ??= new SeedRetries(this, this.#rejoinIntervalMs, random)
    this.#seeds.set(addresses.filter((address) => address !== this.endpoint))
  }

  submit(input: Input): void {
    this.turn.input(input)
  }

  // Implementation of `DrivenMachine`.

  handle(input: Input, now: number): readonly Effect[] {
    const { observers, trace, world } = this.#stage
    observers.beforeInput(this.node, input, world.now)
    if (!this.isUnderWay) {
      this.isUnderWay = !beginnings.has(input.kind)
      this.isJoining ||= input.kind === 'join'
    }
    trace.begin(world.now * TICKS_PER_MS, this.node.index, inputRecord(trace, input))
    const effects = this.machine.handle(input, now)
    observers.afterInput(this.node, input, effects, world.now)
    return effects
  }

  nextDeadline(): Deadline | undefined {
    return this.machine.nextDeadline()
  }

  // The driver's clock and timers.

  now(): number {
    return this.#clock.now
  }

  /** Sets the driver's timer. The driver is then woken directly, which avoids a closure per timer. */
  arm(delayMs: number): () => void {
    this.#isArmed = true
    this.#timerAt = this.#clock.now + delayMs
    this.#callAfter(delayMs / this.#clock.rate)
    return this.#disarm
  }

  afterIo(callback: () => void): void {
    this.#scheduledAfterIo.push(callback)
    this.#stage.world.afterIo(this.#runNextAfterIo)
  }

  /** Sets an additional timer. Returns a function that cancels it. */
  after(delayMs: number, callback: () => void): () => void {
    let isOff = false
    const ring = (): void => {
      if (!isOff && this.isRunning) callback()
    }
    const cancel = this.#stage.world.schedule(delayMs / this.#clock.rate, () => {
      if (this.#stalled) this.#late.push(ring)
      else ring()
    })
    return () => {
      // A timer that became due during a stall can no longer be cancelled in the world, hence the flag.
      isOff = true
      cancel()
    }
  }

  retime(clock: Clock): void {
    this.#clock = clock
    if (this.#isArmed) this.#callAfter(Math.max(0, this.#timerAt - this.#clock.now) / this.#clock.rate)
  }

  /** Called by the world when the timer expires. */
  fire(): void {
    const { now } = this.#stage.world
    if (now !== this.#calledAt) return
    this.#calledAt = Number.POSITIVE_INFINITY
    if (!this.#isArmed || !this.isRunning) return
    if (this.#timerDueAt > now) return this.#callAfter(this.#timerDueAt - now)
    if (this.#stalled) this.#late.push(() => this.#ring())
    else this.#ring()
  }

  // Implementation of `MembershipHost`.

  perform(effect: Effect): void {
    const { network, trace } = this.#stage
    if (effect.kind === 'send-packet') {
      const to = network.port(effect.to)
      packetRecord(trace, to.id, effect.parts)
      network.send(this, to, effect.parts, effect.checksum)
    } else {
      effectRecord(trace, effect)
      if (effect.kind === 'open-stream') this.streams.open(effect)
      else if (effect.kind === 'close-stream') this.streams.close(effect.exchange, effect.reply)
      this.#seeds?.observe(effect)
    }
    this.#onEffect?.(effect)
  }

  // Inbound traffic.

  get hasRoom(): boolean {
    return !this.#isBehind || this.#waitingPackets < this.#stage.network.receiveQueue
  }

  receive(flight: PacketFlight): void {
    if (!this.#isBehind) return this.#read(flight)
    this.#waitingPackets++
    this.#inbox.push(flight)
  }

  deliver(open: () => void, lost?: () => void): void {
    if (!this.isRunning) return lost?.()
    if (this.#isBehind) return this.#inbox.push({ open, lost })
    this.activity++
    open()
  }

  accept(stream: InboundStream, from: string, message: StreamMessage): void {
    this.turn.input({ kind: 'stream-request', exchange: this.streams.accept(stream), from, message })
  }

  stall(): void {
    this.#stalled = this.#isBehind = true
  }

  /**
   * Resumes after a stall: overdue timers fire first, then queued input is read in batches with other callbacks in
   * between.
   */
  resume(): void {
    this.#stalled = false
    for (const callback of this.#late.splice(0)) if (this.isRunning) callback()
    for (const callback of this.#soon.splice(0)) this.afterIo(callback)
    this.#readRound()
  }

  stop(): void {
    if (!this.isRunning) return
    this.isRunning = false
    if (this.port.life === this) this.port.life = undefined
    this.#stalled = false
    this.turn.stop()
    this.streams.stop()
    this.#late = []
    this.#soon = []
    for (let item = this.#inbox.shift(); item; item = this.#inbox.shift())
      if (item instanceof PacketFlight) this.#stage.network.release(item)
      else item.lost?.()
  }

  #read(flight: PacketFlight): void {
    this.activity++
    this.receivedBytes += flight.sizeBytes
    this.turn.input(this.#stage.network.read(flight))
  }

  #readRound(): void {
    for (let count = 0; count < PACKETS_PER_ROUND && this.isRunning && !this.#stalled; count++) {
      const item = this.#inbox.shift()
      if (item === undefined) break
      if (item instanceof PacketFlight) {
        this.#waitingPackets--
        this.#read(item)
      } else {
        this.activity++
        item.open()
      }
    }
    this.#isBehind = this.#stalled || this.#inbox.length > 0
    if (this.isRunning && this.#isBehind && !this.#stalled) this.afterIo(() => this.#readRound())
  }

  #ring(): void {
    if (!this.#isArmed) return
    this.#isArmed = false
    this.turn.wake()
  }

  #callAfter(delayMs: number): void {
    const { world } = this.#stage
    this.#timerDueAt = world.due(delayMs)
    if (this.#timerDueAt >= this.#calledAt) return
    this.#calledAt = this.#timerDueAt
    world.postAt(this.#timerDueAt, this)
  }
}

/* The system interface that a process offers to its delegates. */

/**
 * The clocks, timers and random source of one process. Its timers follow the process's clock, fire late after a stall,
 * and never fire after the process has ended.
 */
export type ProcessSystem = Omit<NodeSystem, 'resolver'>

/** One process of a member, as seen by its delegates. */
export interface SimProcess {
  readonly node: SimNode
  /** Number of restarts of the member; 0 for its first process. */
  readonly life: number
  readonly system: ProcessSystem
}

/** Application hooks of a simulated member. */
export interface NodeHooks {
  /**
   * Creates the delegates of a process, like calls to `Memberlist.use` before `start`. Called at the start and at every
   * restart, since a process loses its memory; the caller must keep any state that should survive. Members created by
   * `form` use the `meta` option as their metadata, since all peers already know it.
   */
  readonly delegates?: ((process: SimProcess) => readonly Delegate[]) | undefined
  /** Returns the application state for a push/pull when no delegate has any. Default: empty. */
  readonly localState?: ((join: boolean) => Uint8Array) | undefined
  /** Called for every effect of the machine. */
  readonly onEffect?: ((effect: Effect) => void) | undefined
}

/** Clock, timers and random numbers of one process. */
export function processSystem(life: Life, number: number, world: World): ProcessSystem {
  const { wallNow, random } = world.system(`process ${life.node.index} ${number}`)
  return {
    now: () => life.now(),
    // Round down to whole milliseconds, like `Date.now()`.
    wallNow: () => Math.floor(wallNow()),
    random,
    arm: (delayMs, callback) => life.after(delayMs, callback),
    afterIo: (callback) => life.afterIo(callback),
  }
}

/**
 * The delegates of one process. They are called as in `Memberlist`, but their errors end the run, so that tests see
 * them.
 */
export class ProcessDelegates extends Delegates {
  readonly #life: Life
  readonly #mergeDecisions: MergeDecisions

  /** `mergeTimeoutMs` limits a delegate's merge decision. A timeout counts as a veto. */
  constructor(delegates: readonly Delegate[], life: Life, mergeTimeoutMs: number) {
    super(rethrow, delegates)
    this.#life = life
    this.#mergeDecisions = new MergeDecisions({
      delegates: this,
      counters: { mergeTimeouts: 0, mergeVetoes: 0 },
      system: { arm: (delayMs, callback) => life.after(delayMs, callback) },
      timeoutMs: mergeTimeoutMs,
      answer: (ask, accept) => life.turn.input({ kind: 'merge-answer', ask, accept }),
    })
  }

  /** Attaches the delegates to their host. Call it before the process starts. */
  attachToProcess(): void {
    const { machine, turn } = this.#life
    const input = (each: Input): void => turn.input(each)
    this.attach(delegateHost(() => machine, input, this.#life.node.name))
  }

  perform(effect: Effect): void {
    switch (effect.kind) {
      case 'user-message':
        return this.message(effect.payload, effect.source)
      case 'remote-state':
        return this.remoteState(effect.state, effect.join, effect.source)
      case 'ping-complete':
        return this.pinged(effect.member, effect.rttMs, effect.payload.slice())
      case 'event': {
        const { member, claimedBy } = effect.event
        if (claimedBy !== undefined) this.conflict(member, claimedBy)
        return
      }
      case 'merge-ask':
        return this.#mergeDecisions.ask(effect.ask, effect.members, effect.from)
    }
  }
}
