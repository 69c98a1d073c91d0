/**
 * Detects that connections wait in the accept queue. The length of the queue cannot be read, but libuv accepts one connection for each
 * listening handle in a turn of the event loop: if every handle accepted one, more may be waiting.
 */
import type { Schedule } from '../system.ts'

/** A backlog is persistent when it has lasted this long. */
export const PERSISTENT_BACKLOG_MS = 1000
/** It must also have lasted this many turns, so that a single long pause does not count. */
export const PERSISTENT_BACKLOG_TURNS = 4

export interface AcceptBacklogSystem {
  /** Monotonic milliseconds. */
  now(): number
  /** A delay of 0 calls back at the end of the turn. */
  readonly schedule: Schedule
  /** The number of handles that listen on the socket. */
  handleCount(): number
  /** Called in each turn of a persistent backlog. */
  onPersistent(): void
}

/** Watches one listening socket. It has no timer while no connection arrives. */
export class AcceptBacklog {
  readonly #system: AcceptBacklogSystem
  #isWatching = false
  #acceptedInTurn = 0
  /** Consecutive turns in which every handle accepted a connection. */
  #fullTurns = 0
  #sinceMs = 0

  constructor(system: AcceptBacklogSystem) {
    this.#system = system
  }

  /** Whether the last turn may have left connections in the queue. */
  get exists(): boolean {
    return this.#fullTurns > 0
  }

  /** To be called for each accepted connection. */
  accepted(): void {
    this.#acceptedInTurn++
    if (this.#isWatching) return
    this.#sinceMs = this.#system.now()
    this.#watchTurn()
  }

  #watchTurn(): void {
    this.#isWatching = true
    // A handle that is added during the turn accepts only from the next one.
    const capacity = this.#system.handleCount()
    this.#system.schedule(0, () => this.#turnEnded(capacity))
  }

  #turnEnded(capacity: number): void {
    this.#fullTurns = this.#acceptedInTurn >= capacity ? this.#fullTurns + 1 : 0
    this.#acceptedInTurn = 0
    this.#isWatching = false
    if (!this.exists) return
    this.#watchTurn()
    const lastedMs = this.#system.now() - this.#sinceMs
    if (this.#fullTurns >= PERSISTENT_BACKLOG_TURNS && lastedMs >= PERSISTENT_BACKLOG_MS) this.#system.onPersistent()
  }
}
