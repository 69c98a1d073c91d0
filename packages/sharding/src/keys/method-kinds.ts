/** Decides which durable calls count as writes. One that changes nothing is checked against the row. */
import type { Settings } from '../options.ts'
import type { CallReply } from '../protocol.ts'

export class MethodKinds {
  readonly #isDeclared: boolean
  /** The methods that `reads` omits. Without that option, those that have changed a state on this host. */
  readonly #writing = new Set<unknown>()

  constructor({ methods, reads }: Settings) {
    this.#isDeclared = reads !== undefined
    if (reads) for (const [name, method] of methods) if (!reads.includes(name)) this.#writing.add(method)
  }

  isWriting(method: unknown): boolean {
    return this.#writing.has(method)
  }

  /** `reply` is `undefined` if the method has thrown. */
  isWrite(method: unknown, reply: CallReply | undefined): boolean {
    if (this.#isDeclared) return this.isWriting(method)
    return reply !== undefined && (this.isWriting(method) || (Array.isArray(reply) && reply.length === 0))
  }

  changedState(method: unknown): void {
    if (!this.#isDeclared) this.#writing.add(method)
  }
}
