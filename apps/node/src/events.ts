/** The events that a node emits to its listeners. */
import type { TaggedMemberEvent } from '@hearsay/membership/internal'
import type { GapEvent, NodeMessage, RejoinEvent } from '@hearsay/messaging/internal'

export { MAX_WAITING_MESSAGES } from '@hearsay/messaging/internal'
export type { GapEvent, NodeMessage, RejoinEvent }

/** The events of a node, by name. */
export interface NodeEvents {
  /** A message that another member sent or broadcast. */
  message: NodeMessage
  /** A membership change, with the reason why the member's status changed. */
  member: TaggedMemberEvent
  /** Broadcasts from a member may have been lost. Reload any state that depends on them. */
  gap: GapEvent
  /** This node was declared dead and has rejoined the cluster. */
  rejoin: RejoinEvent
}
