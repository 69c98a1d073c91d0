/**
 * The numbers of the Socket.IO servers of one node and key, and their handlers. An application may have one for HTTP
 * and one for HTTPS.
 */
import type { RequestHandler } from '@hearsay/node'
import type { ClusterNode } from './cluster-node.ts'
import { encode } from './codec.ts'
import type { Directory } from './directory.ts'

/** What a handler returns when it has no answer. */
export const NO_RESULT: Uint8Array = encode([])

export class Slots {
  readonly #node: ClusterNode
  readonly #directory: Directory
  /** The receivers, indexed by server number minus one. The entry of a closed server is `undefined`. */
  readonly #receivers: (RequestHandler<Uint8Array> | undefined)[] = []

  constructor(node: ClusterNode, directory: Directory) {
    this.#node = node
    this.#directory = directory
  }

  /** Registers a server's message handler under the lowest free server number, and returns that number. */
  take(receiver: RequestHandler<Uint8Array>): number {
    let index = this.#receivers.indexOf(undefined)
    if (index === -1) {
      index = this.#receivers.length
      // The handler stays registered after its server closes. Otherwise the node would log a warning for each broadcast
      // still in flight.
      this.#node.handle<Uint8Array>(
        this.#directory.handlerOf(index + 1),
        (body, context) => this.#receivers[index]?.(body, context) ?? NO_RESULT,
      )
    }
    this.#receivers[index] = receiver
    return index + 1
  }

  free(number: number): void {
    this.#receivers[number - 1] = undefined
  }
}
