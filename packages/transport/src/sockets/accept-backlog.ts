/**
 * Detects a backlog in the accept queue. The queue length cannot be read, but libuv accepts a fixed number of
 * connections per listening handle in each event loop turn. If a turn reached that limit, more may be queued.
 */
import type { Schedule } from '../system.ts'

/** Minimum duration of a backlog that counts as persistent. */
export const PERSISTENT_BACKLOG_MS = 1000
/** Minimum number of event loop turns of a persistent backlog, so that a single long pause does not count. */
export const PERSISTENT_BACKLOG_TURNS = 4
/**
 * Maximum time spent waiting for a CPU that does not count towards a persistent backlog. Members that start together on
 * few cores all have a backlog, and a child process for each would prolong the overload.
 */
const EXCUSED_CPU_WAIT_MS = 10_000

export interface AcceptBacklogSystem {
  /** Returns monotonic time in milliseconds. */
  now(): number
  /** Returns the total time that this thread has waited for a CPU. */
  cpuWaitMs(): number
  /** Schedules a callback. With a delay of 0, it runs at the end of the current event loop turn. */
  readonly schedule: Schedule
  /** The number of connections that can be accepted in one turn. */
  acceptsPerTurn(): number
  /** Called in each turn of a persistent backlog. */
  onPersistent(): void
}

/** Monitors the accept queue of one listening socket. No timer is set while the socket is idle. */
export class AcceptBacklog {
  readonly #system: AcceptBacklogSystem
  // Invariant: one timer is set if `#isWatching`, and none otherwise. `#isWatching` is true exactly when
  // `#acceptedInTurn` or `#fullTurns` is above 0.
  #isWatching = false
  #acceptedInTurn = 0
  /** Consecutive turns that accepted as many connections as they could. */
  #fullTurns = 0
  #sinceMs = 0
  #cpuWaitBeforeMs = 0

  constructor(system: AcceptBacklogSystem) {
    this.#system = system
  }

  /** Whether the last turn may have left connections in the queue. */
  get exists(): boolean {
    return this.#fullTurns > 0
  }

  /** Records an accepted connection. */
  accepted(): void {
    this.#acceptedInTurn++
    if (this.#isWatching) return
    this.#sinceMs = this.#system.now()
    this.#watchTurn()
  }

  #watchTurn(): void {
    this.#isWatching = true
    // Read the count now, since a handle added during this turn starts accepting only in the next one.
    const capacity = this.#system.acceptsPerTurn()
    this.#system.schedule(0, () => this.#turnEnded(capacity))
  }

  #turnEnded(capacity: number): void {
    this.#fullTurns = this.#acceptedInTurn >= capacity ? this.#fullTurns + 1 : 0
    this.#acceptedInTurn = 0
    this.#isWatching = false
    if (!this.exists) return
    this.#watchTurn()
    // Not in the first turn, which every single connection fills.
    if (this.#fullTurns === 2) this.#cpuWaitBeforeMs = this.#system.cpuWaitMs()
    const lastedMs = this.#system.now() - this.#sinceMs
    if (this.#fullTurns < PERSISTENT_BACKLOG_TURNS || lastedMs < PERSISTENT_BACKLOG_MS) return
    const excusedMs = Math.min(this.#system.cpuWaitMs() - this.#cpuWaitBeforeMs, EXCUSED_CPU_WAIT_MS)
    if (lastedMs - excusedMs >= PERSISTENT_BACKLOG_MS) this.#system.onPersistent()
  }
}
