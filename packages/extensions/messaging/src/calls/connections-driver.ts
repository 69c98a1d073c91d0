/** Passes inputs to the state machine of the connections in call order, and flushes it once per event loop turn. */

import type { StateMachine } from '@hearsay/runtime/internal'
import { Driver, isDisposable, markDisposable } from '@hearsay/runtime/internal'
import type { MessagingError } from '../errors.ts'
import type { Call } from '../sessions/call.ts'
import type { ConnectionsEffect, ConnectionsInput } from '../sessions/inputs-effects.ts'
import type { MessagingSystem } from '../system.ts'
import { type Frame, hasOneReader, withOwnBody } from '../wire/frames.ts'
import { MessageBatcher } from './message-batcher.ts'

/** Maximum time that an acknowledgement is delayed while listeners catch up. */
const MAX_ACK_DELAY_MS = 20

interface DriverHost {
  readonly system: MessagingSystem
  readonly machine: StateMachine<ConnectionsInput<Call>, ConnectionsEffect<Call>>
  perform(effect: ConnectionsEffect<Call>): void
  /** Whether listeners are catching up, which delays the flush and its acknowledgements. */
  isBehind(): boolean
}

export class ConnectionsDriver {
  /** The pending batch. It goes before any later input, which keeps the send order. */
  readonly batcher = new MessageBatcher()
  /** The error for calls after {@link close}. Further inputs are ignored. */
  closed: MessagingError | undefined
  /** Whether an effect is being performed. Inputs are queued during that time. */
  isPerforming = false
  readonly #host: DriverHost
  readonly #driver: Driver<ConnectionsInput<Call>, ConnectionsEffect<Call>>
  readonly #sharedErrors = new Map<string, MessagingError>()
  #isFlushScheduled = false
  #behindSinceMs: number | undefined

  constructor(host: DriverHost) {
    this.#host = host
    const perform = (effect: ConnectionsEffect<Call>): void => {
      this.isPerforming = true
      try {
        host.perform(effect)
        if (effect.kind === 'shut-down') this.#driver.stop()
      } finally {
        this.isPerforming = false
      }
    }
    this.#driver = new Driver(host.machine, { perform }, host.system)
  }

  input(input: ConnectionsInput<Call>): void {
    if (this.closed) return
    this.batcher.send()
    this.#driver.input(input)
  }

  /** Copies the body if the input will be queued, because the caller may reuse its buffer. */
  copyIfQueued<F extends Frame>(frame: F): F {
    if (!this.isPerforming || (hasOneReader(frame) && isDisposable(frame.body))) return frame
    const copy = withOwnBody(frame)
    if (hasOneReader(copy)) markDisposable(copy.body)
    return copy
  }

  /** Returns one error for all calls of a turn that fail alike, because an error uses more memory than a call. */
  sharedError(key: string, make: () => MessagingError): MessagingError {
    const error = this.#sharedErrors.getOrInsertComputed(key, make)
    this.flushSoon()
    return error
  }

  /** Stops accepting inputs, calls `closeParts`, and shuts the state machine down. */
  close(error: MessagingError, closeParts: () => void): void {
    this.batcher.send()
    this.closed = error
    closeParts()
    // Queued after earlier sends, so that their calls are rejected too.
    this.#driver.input({ kind: 'shut-down' })
  }

  /** Schedules a flush for the end of the current event loop turn. */
  flushSoon(): void {
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    this.#host.system.afterIo(this.#flush)
  }

  readonly #flush = (): void => {
    const { system } = this.#host
    if (this.#host.isBehind()) {
      this.#behindSinceMs ??= system.now()
      if (system.now() - this.#behindSinceMs < MAX_ACK_DELAY_MS) return system.afterIo(this.#flush)
    }
    this.#behindSinceMs = undefined
    this.batcher.send()
    this.#isFlushScheduled = false
    this.input({ kind: 'flush' })
    if (this.#sharedErrors.size > 0) this.#sharedErrors.clear()
  }
}
