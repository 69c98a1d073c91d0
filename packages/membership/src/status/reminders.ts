/** Resends suspect and dead messages to live members that must refute them. */

import { OrderedMap } from '@hearsay/runtime/internal'
import type { Alive, Dead, Suspect } from '@hearsay/wire'
import type { Context } from './context.ts'
import { remember } from './reaping.ts'

/**
 * Minimum interval for resending a suspect or dead message, as a fraction of `gossip.toTheDeadMs`. Refuting raises the
 * health score.
 */
const REMINDER_SHARE = 1 / 3

/**
 * Sends members the messages about them: suspect and dead messages to refute, and alive messages with their name at
 * another address.
 */
export class Reminders {
  readonly #context: Context
  readonly #intervalMs: number
  // Invariant: there are at most `MAX_TOMBSTONES`, whose expiry times ascend.
  /** For each name, the time until which further messages are suppressed. */
  readonly #reminded = new OrderedMap<string, { readonly untilMs: number }>()

  constructor(context: Context, intervalMs: number = context.tuning.gossip.toTheDeadMs * REMINDER_SHARE) {
    this.#context = context
    this.#intervalMs = intervalMs
  }

  /**
   * Sends a message only to the member that it is about. If it were gossiped, peers would accept an outdated suspect or
   * dead message.
   */
  send(claim: Suspect | Dead | Alive, endpoint: string, now: number): void {
    const { policy, out } = this.#context
    const { node } = claim
    if (!policy.echoAccusations || (this.#reminded.get(node)?.untilMs ?? now) > now) return
    remember(this.#reminded, node, { untilMs: now + this.#intervalMs }, now)
    out.send(endpoint, [claim], 'gossip')
  }
}
