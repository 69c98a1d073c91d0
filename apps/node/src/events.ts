/** The events that a node emits to its listeners. */
export type { GapEvent, MessagingEvents as NodeEvents, NodeMessage, RejoinEvent } from '@hearsay/messaging'
export { MAX_WAITING_MESSAGES } from '@hearsay/messaging/internal'
