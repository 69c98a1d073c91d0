/**
 * Drives the membership state machine. In addition to the shared driver loop, it limits the packets handled per event
 * loop turn, and drains pending input before the machine suspects a member or declares it dead.
 */

import type { System } from '@hearsay/runtime'
import { Driver, invariant } from '@hearsay/runtime/internal'
import { type Deadline, isVerdict } from '../table/deadlines.ts'
import type { Effect, Input } from '../types/inputs-effects.ts'
import { WAITING_PACKETS_LIMIT } from '../types/tuning.ts'

/** The part of the state machine that the driver uses. */
export interface DrivenMachine {
  handle(input: Input, now: number): readonly Effect[]
  nextDeadline(): Deadline | undefined
}

/** Performs the machine's effects, and reports inbound activity. */
export interface MembershipHost {
  /** Performs one effect. Any results are fed back as further inputs. */
  perform(effect: Effect): void
  /** A counter that increases with every inbound packet, connection, chunk or end of stream. */
  readonly activity: number
  /** Total bytes received. */
  readonly receivedBytes: number
  /** Whether the transport has packets queued that take further turns of the event loop to read. */
  readonly hasBacklog?: boolean
}

/** Receives the driver's reports of faults, overload and lag. */
export interface DriverWatcher {
  /** Called when the machine or an effect of `input` throws, which indicates a bug in hearsay. The driver continues. */
  readonly fault: (error: unknown, input: Input) => void
  /** Called when a packet is dropped because the inbound queue is full. */
  readonly overload: () => void
  /** Called when the event loop was blocked for `lagMs`. */
  readonly lag?: (lagMs: number) => void
}

/** Options for how the driver processes inputs. */
export interface DriverOptions {
  /**
   * Whether to read all pending input before suspecting a member or declaring it dead, which memberlist does not do.
   * Default true.
   */
  readonly drainsBeforeVerdicts?: boolean | undefined
  /** Size of the inbound packet queue. Default {@link WAITING_PACKETS_LIMIT}. */
  readonly waitingPackets?: number | undefined
}

/** Packets or due timers handled before yielding to the event loop. */
export const PACKETS_PER_TURN = 256
/** Maximum bytes drained from the sockets before a member is suspected or declared dead. */
export const DRAIN_LIMIT_BYTES = 16 * 1024 * 1024
/** Number of consecutive event loop turns without input after which the sockets count as drained. */
const QUIET_ROUNDS = 2
/** Fraction of the probe timeout that draining may take. */
const DRAIN_SHARE = 0.25
/** Timer delay below this threshold is normal jitter and is not reported as lag. */
const ORDINARY_LAG_MS = 5

const unwatched: DriverWatcher = {
  fault: (error) => {
    throw error
  },
  overload: () => {},
}

interface Drain {
  readonly startedAt: number
  readonly startedBytes: number
  activity: number
  quietRounds: number
}

/** Runs the state machine of one member. */
export class MembershipDriver extends Driver<Input, Effect> {
  declare protected readonly machine: DrivenMachine
  declare protected readonly handler: MembershipHost
  declare protected readonly system: Pick<System, 'now' | 'arm' | 'afterIo'>
  #packetsLeft = PACKETS_PER_TURN
  // Invariant: `#waitingPackets` is at most its limit, and 0 while the driver is idle.
  #waitingPackets = 0
  #isYielding = false
  readonly #waitingPacketsLimit: number
  readonly #drainsBeforeVerdicts: boolean
  readonly #probeTimeoutMs: number
  readonly #watcher: DriverWatcher
  /** All input that arrived up to this time has been handled. */
  #drainedUpTo = Number.NEGATIVE_INFINITY

  /** Draining pending input delays a suspicion or death by at most a quarter of `probeTimeoutMs`. */
  constructor(
    machine: DrivenMachine,
    host: MembershipHost,
    system: Pick<System, 'now' | 'arm' | 'afterIo'>,
    probeTimeoutMs: number,
    watcher: DriverWatcher = unwatched,
    { drainsBeforeVerdicts = true, waitingPackets = WAITING_PACKETS_LIMIT }: DriverOptions = {},
  ) {
    super(machine, host, system)
    this.#probeTimeoutMs = probeTimeoutMs
    this.#watcher = watcher
    this.#drainsBeforeVerdicts = drainsBeforeVerdicts
    this.#waitingPacketsLimit = waitingPackets
  }

  /** Submits an input. It is queued if submitted from within an effect or behind a long burst of packets. */
  override input(input: Input): void {
    if (input.kind === 'packet' && !this.isStopped) {
      if (this.#waitingPackets >= this.#waitingPacketsLimit) return this.#watcher.overload()
      this.#waitingPackets++
    }
    super.input(input)
  }

  /** Limits the number of packets handled before yielding to the event loop. */
  protected override mayTake(input: Input): boolean {
    if (input.kind !== 'packet') return true
    // Schedule the refill early, so that the packet budget is usually restored before it runs out.
    if (this.#packetsLeft <= PACKETS_PER_TURN / 2) this.#refillLater()
    if (this.#packetsLeft === 0) return false
    this.#packetsLeft--
    this.#waitingPackets--
    return true
  }

  /** @internal */
  assertInvariants(): void {
    invariant(
      this.#waitingPackets >= 0 && this.#waitingPackets <= this.#waitingPacketsLimit,
      'the packets are within their limit',
    )
    invariant(
      !this.isIdle || this.isStopped || this.#waitingPackets === 0,
      'no packet is counted while the queue is empty',
    )
  }

  #refillLater(): void {
    if (this.#isYielding) return
    this.#isYielding = true
    this.system.afterIo(() => {
      this.#isYielding = false
      this.#packetsLeft = PACKETS_PER_TURN
      if (!this.isIdle) this.takeWaiting()
    })
  }

  protected override failed(error: unknown, input: Input): void {
    this.#watcher.fault(error, input)
  }

  protected override fire(lateMs: number): void {
    // Report the lag before firing deadlines, so that the machine knows that its inputs may be delayed.
    if (lateMs >= ORDINARY_LAG_MS) this.#reportLag(lateMs)
    this.#fireDue()
  }

  #reportLag(lagMs: number): void {
    this.#watcher.lag?.(lagMs)
    this.input({ kind: 'lag', lagMs })
  }

  #fireDue(): void {
    for (let count = 0; this.nextAt <= this.system.now() && !this.isStopped; count++) {
      if (
        this.#drainsBeforeVerdicts &&
        this.#drainedUpTo < this.nextAt &&
        isVerdict(this.machine.nextDeadline()!.reason)
      )
        return this.#startDrain()
      if (count === PACKETS_PER_TURN) return this.system.afterIo(() => this.#fireDue())
      this.input({ kind: 'deadline' })
    }
    this.fired()
  }

  #startDrain(): void {
    const { activity, receivedBytes } = this.handler
    const drain = { startedAt: this.system.now(), startedBytes: receivedBytes, activity, quietRounds: 0 }
    this.system.afterIo(() => this.#drainRound(drain))
  }

  #drainRound(drain: Drain): void {
    if (this.isStopped) return
    const { activity, receivedBytes } = this.handler
    const isQuiet = activity === drain.activity && this.isIdle
    drain.activity = activity
    drain.quietRounds = isQuiet ? drain.quietRounds + 1 : 0
    if (drain.quietRounds >= QUIET_ROUNDS) return this.#drained(drain.startedAt)
    const spentMs = this.system.now() - drain.startedAt
    if (spentMs < this.#probeTimeoutMs * DRAIN_SHARE && receivedBytes - drain.startedBytes < DRAIN_LIMIT_BYTES)
      return this.system.afterIo(() => this.#drainRound(drain))
    // Some input is still unread. Report a lag of at least one probe timeout, which makes the current probe
    // inconclusive.
    this.#reportLag(Math.max(this.#probeTimeoutMs, spentMs))
    const now = this.system.now()
    // Waiting here for the backlog would also delay gossip and probes, so only suspicions are postponed.
    if (this.handler.hasBacklog) this.input({ kind: 'backlog' })
    this.#drained(now)
  }

  #drained(upTo: number): void {
    this.#drainedUpTo = upTo
    this.#fireDue()
  }
}
