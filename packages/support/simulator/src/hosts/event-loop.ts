/**
 * The event loop of a simulated process. Every callback of the process passes through it, so it can be paused and
 * stopped.
 */
import { Fifo } from '@hearsay/runtime/internal'
import type { World } from '../world.ts'

/** Node.js reads at most this many datagrams from a socket in one turn of its event loop. */
const DATAGRAMS_PER_TURN = 32

export class EventLoop {
  readonly #world: World
  /** The cancel functions of all pending timers. */
  readonly #timers = new Set<() => void>()
  /** The callbacks that became due during a pause. As in Node.js, timers run first, then I/O, then immediates. */
  readonly #deferred = {
    timers: new Fifo<() => void>(),
    io: new Fifo<() => void>(),
    immediates: new Fifo<() => void>(),
  }
  /** Deferred datagrams that are left for later turns. */
  readonly #unread = new Fifo<() => void>()
  /** How many more datagrams the current turn may read. */
  #datagramsLeft = DATAGRAMS_PER_TURN
  /** How many immediates must still run before the next turn begins. */
  #immediatesLeft = 0
  #pausedUntil = 0
  /** Whether the loop is paused or still running deferred callbacks. */
  #isBehind = false
  #isStopped = false

  constructor(world: World) {
    this.#world = world
  }

  get isStopped(): boolean {
    return this.#isStopped
  }

  get isPaused(): boolean {
    return this.#isBehind && !this.#isStopped
  }

  get timerCount(): number {
    return this.#timers.size
  }

  arm(delayMs: number, run: () => void): () => void {
    if (this.#isStopped) return () => {}
    const fire = (): void => {
      if (this.#timers.delete(cancel)) run()
    }
    const unschedule = this.#world.schedule(delayMs, () => this.#enter(this.#deferred.timers, fire))
    const cancel = (): void => {
      this.#timers.delete(cancel)
      unschedule()
    }
    this.#timers.add(cancel)
    return cancel
  }

  afterIo(run: () => void): void {
    this.#world.afterIo(() => this.#enter(this.#deferred.immediates, run))
  }

  /** Runs the callback of an I/O event now, or after the pause. */
  deliver(run: () => void): void {
    this.#enter(this.#deferred.io, run)
  }

  /** Like {@link deliver}, but a process that is behind reads only {@link DATAGRAMS_PER_TURN} in each turn. */
  deliverDatagram(run: () => void): void {
    if (!this.isPaused) return this.deliver(run)
    this.#unread.push(run)
    this.#admitDatagrams()
  }

  /** Runs an I/O callback after a delay, as a separate event. */
  deliverAfter(delayMs: number, run: () => void): void {
    this.#world.post(delayMs, () => this.deliver(run))
  }

  /**
   * Forwards the result of `promise` through this event loop. The result is deferred during a pause and dropped after a
   * stop.
   */
  relay<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      promise.then(
        (value) => this.deliver(() => resolve(value)),
        (error: unknown) => this.deliver(() => reject(error)),
      )
    })
  }

  pause(durationMs: number): void {
    this.#pausedUntil = Math.max(this.#pausedUntil, this.#world.due(durationMs))
    if (this.#isBehind) return
    this.#isBehind = true
    this.#datagramsLeft = DATAGRAMS_PER_TURN
    this.#world.postAt(this.#pausedUntil, this.#catchUp)
  }

  stop(): void {
    this.#isStopped = true
    for (const cancel of this.#timers) cancel()
  }

  #enter(queue: Fifo<() => void>, run: () => void): void {
    if (this.#isStopped) return
    if (this.#isBehind) queue.push(run)
    else run()
  }

  #admitDatagrams(): void {
    for (; this.#datagramsLeft > 0 && this.#unread.length > 0; this.#datagramsLeft--)
      this.#deferred.io.push(this.#unread.shift()!)
  }

  /** Runs the immediates that are queued by now. Those that they add wait for the I/O of the next turn. */
  readonly #endTurn = (): void => {
    this.#immediatesLeft = this.#deferred.immediates.length
    this.#datagramsLeft = DATAGRAMS_PER_TURN
    this.#admitDatagrams()
    this.#catchUp()
  }

  /** Runs one deferred callback per world event, so that promises settle in between. */
  readonly #catchUp = (): void => {
    if (this.#isStopped) return
    if (this.#world.now < this.#pausedUntil) return this.#world.postAt(this.#pausedUntil, this.#catchUp)
    const { timers, io, immediates } = this.#deferred
    const run = this.#immediatesLeft > 0 ? immediates.shift() : (timers.shift() ?? io.shift())
    if (this.#immediatesLeft > 0) this.#immediatesLeft--
    if (run === undefined && immediates.length + this.#unread.length > 0) return this.#world.afterIo(this.#endTurn)
    this.#isBehind = run !== undefined
    if (run === undefined) return
    this.#world.post(0, this.#catchUp)
    run()
  }
}
