import { droppable } from '@hearsay/runtime/internal'
import type { MessagingError } from '../errors.ts'
import type { Call } from '../sessions/call.ts'

/**
 * An in-flight message and the promise returned to its sender. Aborting it or closing the node causes no unhandled
 * rejection.
 */
export class MessageCall implements Call {
  readonly isMessage = true
  readonly #settlers = Promise.withResolvers<void>()
  readonly promise: Promise<void> = this.#settlers.promise
  readonly resolve: () => void = this.#settlers.resolve

  reject(error: MessagingError): void {
    if (error.code === 'ABORTED' || error.code === 'CLOSED') droppable(this.promise)
    this.#settlers.reject(error)
  }
}
