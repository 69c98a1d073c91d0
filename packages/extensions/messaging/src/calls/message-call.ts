import { droppable } from '@hearsay/runtime/internal'
import type { MessagingError } from '../errors.ts'
import type { Call } from '../sessions/call.ts'

/**
 * An in-flight message and the promise returned to its sender. Aborting it or closing the node causes no unhandled
 * rejection.
 */
export class MessageCall implements Call {
  readonly isMessage = true
  resolve!: () => void
  #reject!: (error: MessagingError) => void
  readonly promise = new Promise<void>((resolve, reject) => {
    this.resolve = resolve
    this.#reject = reject
  })

  reject(error: MessagingError): void {
    if (error.code === 'ABORTED' || error.code === 'CLOSED') droppable(this.promise)
    this.#reject(error)
  }
}
