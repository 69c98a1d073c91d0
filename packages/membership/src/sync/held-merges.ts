/** Received states that await the application's approval of a join. */
import type { PushPull } from '@hearsay/wire'
import type { Outbox } from '../dissemination/outbox.ts'
import { memberOf, statuses } from '../types/members.ts'

/** Remote states awaiting the application's merge decision. Each may be large. */
export const MAX_HELD_MERGES = 8

/** Holds received states until the application has approved or vetoed their members. */
export class HeldMerges<Merge extends { readonly remote: PushPull; readonly from: string }> {
  readonly #out: Outbox
  // Invariant: there are at most `MAX_HELD_MERGES`, with numbers below `#nextAsk`.
  readonly #held = new Map<number, Merge>()
  #nextAsk = 1

  constructor(out: Outbox) {
    this.#out = out
  }

  /** Requests the application's decision. Returns false if too many states are already pending. */
  ask(merge: Merge): boolean {
    if (this.#held.size >= MAX_HELD_MERGES) {
      this.#out.ignored('too-many-merges', merge.from)
      return false
    }
    const ask = this.#nextAsk++
    // Received bytes are valid only during the call.
    const nodes = Array.from(merge.remote.nodes, (node) => ({
      ...node,
      address: node.address?.slice() ?? null,
      meta: node.meta?.slice() ?? null,
    }))
    const remote = { ...merge.remote, nodes, userState: new Uint8Array(merge.remote.userState) }
    this.#held.set(ask, { ...merge, remote })
    // Entries with an unknown state are shown as dead. They are not merged.
    const members = nodes.map((node) => memberOf(node, statuses[node.state] ?? 'dead'))
    this.#out.push({ kind: 'merge-ask', ask, members, from: merge.from })
    return true
  }

  take(ask: number): Merge | undefined {
    const held = this.#held.get(ask)
    this.#held.delete(ask)
    return held
  }

  stop(): void {
    this.#held.clear()
  }
}
