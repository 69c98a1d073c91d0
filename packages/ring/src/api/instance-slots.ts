/** The registrations that a member's `Ring` objects for one key share. */

import type { Registration } from '../lifecycler/registration.ts'
import type { AskPlaced } from '../moves/placed-fan-out.ts'
import type { RingMoves } from '../moves/ring-moves.ts'
import type { AskInstance } from '../options/ask-instance.ts'
import type { RingInstanceOptions } from '../options/ring-options.ts'
import type { CallQueue } from '../requests/call-queue.ts'

/** The state of one instance id. Invariant: `instance` and `registration` are set together, by each join. */
export interface InstanceSlot {
  instance?: RingInstanceOptions
  /** The latest registration, which may have ended. */
  registration?: Registration
  /** Number of calls to `leave`, used to cancel a join that is waiting. */
  leaves: number
}

export class InstanceSlots {
  // Invariant: an id keeps its slot, and `latest` is one of these.
  readonly #byId = new Map<string, InstanceSlot>()
  /** The slot of the latest join. */
  latest: InstanceSlot | undefined

  find(id: string): InstanceSlot | undefined {
    return this.#byId.get(id)
  }

  of(id: string): InstanceSlot {
    return this.#byId.getOrInsertComputed(id, () => ({ leaves: 0 }))
  }
}

/** What a `Ring` knows of the other objects that its member has for the same key. */
export interface RingHandles {
  /** Whether the id of this object's instance was left to its default. */
  readonly hasDefaultId: boolean
  /** The fields of the instance that were left to their defaults. A join takes them from the id's previous join. */
  readonly omitted: readonly ('zone' | 'address')[]
  readonly slots: InstanceSlots
  /** Shared by all rings of the member. */
  readonly calls?: CallQueue | undefined
  /** Set if the member has messaging. It is called like a request, with the key as the body. */
  readonly openStream?: AskInstance | undefined
  /** Set if the member can move data, and call the replicas that a layout names. */
  readonly handover?: { moves(): RingMoves; readonly ask: AskPlaced } | undefined
}
