/** Identifies the process at an address without revealing the local cluster. */
import type { NodeState, PushPull, StreamMessage } from '@hearsay/wire'
import { type Context, endpointOf } from '../status/context.ts'
import { StateNumber } from '../types/members.ts'

/** Receives the state of the process at the address, or `undefined` and the reason if it returned none. */
type OnAnswer = (state: PushPull | undefined, now: number, reason?: string) => void

/**
 * Queries an address before it is joined. A former member's address may now belong to another cluster, and memberlist
 * merges any state that it receives. An inquiry is therefore a push/pull with no members and no application state,
 * whose reply is not merged. A ping with the expected name would be cheaper, but memberlist logs a warning for each
 * ping addressed to another name.
 */
export class Inquiries {
  readonly #context: Context
  // Invariant: every inquiry has a number that the outbox has assigned.
  readonly #inFlight = new Map<number, OnAnswer>()

  constructor(context: Context) {
    this.#context = context
  }

  ask(to: string, onAnswer: OnAnswer): void {
    const { out, tuning } = this.#context
    const message: PushPull = { type: 'push-pull', join: false, nodes: [], userState: noBytes, membersOnly: true }
    this.#inFlight.set(out.openStream(to, message, tuning.streamTimeoutMs), onAnswer)
  }

  /**
   * Handles the end of a stream. `reply` is `undefined` if it failed. Returns true if the stream belongs to an inquiry.
   */
  ended(exchange: number, reply: StreamMessage | undefined, now: number, reason?: string): boolean {
    const onAnswer = this.#inFlight.get(exchange)
    this.#inFlight.delete(exchange)
    onAnswer?.(reply?.type === 'push-pull' ? reply : undefined, now, reply?.type === 'error' ? reply.error : reason)
    return onAnswer !== undefined
  }

  /**
   * Returns the named member's entry in a state received from `endpoint`, if that member is the sender. A sender lists
   * itself as alive or left at its own address. The name alone is not sufficient, since two clusters may both have an
   * `ingester-0`.
   */
  senderEntry(state: PushPull, name: string, endpoint: string): NodeState | undefined {
    for (const entry of state.nodes) {
      if (entry.name !== name) continue
      if (entry.state !== StateNumber.alive && entry.state !== StateNumber.left) return undefined
      return endpointOf(this.#context, entry) === endpoint ? entry : undefined
    }
    return undefined
  }
}

const noBytes = new Uint8Array(0)
