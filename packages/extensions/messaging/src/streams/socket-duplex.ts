/** The methods of a `net.Socket` that `node:http` calls on a connection, as a server, as a client and in an `Agent`. */
import { Duplex } from 'node:stream'
import { shown } from '@hearsay/runtime/internal'
import { invalidArgument } from '../errors.ts'
import type { MessagingSystem } from '../system.ts'

/** The default of Node.js, except on Windows. With its 16 KiB, `pipe` would pause after every read of a socket. */
const HIGH_WATER_BYTES = 64 * 1024

export class SocketDuplex extends Duplex {
  /** The last argument of {@link setTimeout}. An `Agent` reads it. */
  timeout: number | undefined
  protected readonly system: MessagingSystem
  #activeAt = 0
  #disarm: (() => void) | undefined

  constructor(system: MessagingSystem) {
    super({ allowHalfOpen: true, highWaterMark: HIGH_WATER_BYTES })
    this.system = system
  }

  /** Emits `timeout` whenever no data has been sent or received for `timeoutMs`, and leaves the stream open. 0 stops that. */
  setTimeout(timeoutMs: number, listener?: () => void): this {
    if (typeof timeoutMs !== 'number' || !(timeoutMs >= 0))
      throw invalidArgument(`the timeout must be a number of milliseconds, or 0 for none, not ${shown(timeoutMs)}`)
    if (this.destroyed) return this
    this.timeout = timeoutMs
    this.stopIdleTimer()
    this.markActive()
    if (listener && timeoutMs === 0) this.off('timeout', listener)
    else if (listener) this.once('timeout', listener)
    return this
  }

  /** Ends the stream, and destroys it once its data has arrived. */
  destroySoon(): void {
    if (this.writable) this.end()
    if (this.writableFinished) this.destroy()
    else this.once('finish', () => this.destroy())
  }

  /** Has no effect: a stream never delays a write. */
  setNoDelay(): this {
    return this
  }

  /** Has no effect: a stream always sends keepalives. */
  setKeepAlive(): this {
    return this
  }

  /** Has no effect: the member keeps the process alive, and its streams close with it. */
  ref(): this {
    return this
  }

  /** Has no effect, like {@link ref}. */
  unref(): this {
    return this
  }

  /** Restarts the idle time. A running timer is left alone, because this is called for every record. */
  protected markActive(): void {
    if (!this.timeout || this.destroyed) return
    this.#activeAt = this.system.now()
    this.#disarm ??= this.system.arm(this.timeout, this.#checkIdle)
  }

  protected stopIdleTimer(): void {
    this.#disarm?.()
    this.#disarm = undefined
  }

  readonly #checkIdle = (): void => {
    const leftMs = this.#activeAt + this.timeout! - this.system.now()
    this.#disarm = leftMs >= 1 ? this.system.arm(leftMs, this.#checkIdle) : undefined
    if (!this.#disarm) this.emit('timeout')
  }
}
