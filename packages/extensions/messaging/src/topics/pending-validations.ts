/**
 * Applies a timeout to the asynchronous schema validation of a published message, which blocks all later messages of
 * its topic.
 */
import { shown } from '@hearsay/runtime/internal'
import { CONSUMER_STALL_MS } from '../calls/inbox.ts'
import { MessagingError } from '../errors.ts'
import type { MessagingSystem } from '../system.ts'

export class PendingValidations {
  readonly #system: MessagingSystem
  readonly #rejects = new Set<(error: MessagingError) => void>()

  constructor(system: MessagingSystem) {
    this.#system = system
  }

  /** Awaits a validation. Rejects with TIMEOUT if it takes too long, or with the error passed to {@link close}. */
  bounded<T>(topic: string, validation: PromiseLike<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        disarm()
        this.#rejects.delete(fail)
      }
      const fail = (error: unknown): void => {
        end()
        reject(error)
      }
      const disarm = this.#system.arm(CONSUMER_STALL_MS, () => fail(timeout(topic)))
      this.#rejects.add(fail)
      validation.then((result) => {
        end()
        resolve(result)
      }, fail)
    })
  }

  close(error: MessagingError): void {
    for (const reject of this.#rejects) reject(error)
  }
}

const timeout = (topic: string): MessagingError =>
  new MessagingError(
    'TIMEOUT',
    `the schema of the topic ${shown(topic)} has not finished for 30 s, so the message was not published. Find what it is waiting for.`,
  )
