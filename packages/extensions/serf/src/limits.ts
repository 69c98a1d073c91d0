/** Limits on messages from other members, and on the state that is kept about them. */

/** Total size of the encoded tags, which is memberlist's metadata limit. @limit */
export const MAX_TAGS_BYTES = 512
/** Size of an outgoing user event, as in Serf's default configuration. @limit */
export const MAX_SENT_EVENT_BYTES = 512
/** Size of a query response including its header, as in Serf's default configuration. @limit */
export const MAX_SENT_RESPONSE_BYTES = 1024
/** Members through which a query response is relayed: the most that an agent can request. */
export const MAX_RELAYS = 255
/** Payload size of a received user event or query: the most that an agent can be configured to send. */
export const MAX_RECEIVED_PAYLOAD_BYTES = 9 * 1024
/** Lamport times for which events or queries are remembered for deduplication, as in Serf. */
export const MAX_REMEMBERED_TIMES = 512
/** Events or queries remembered per Lamport time. */
export const MAX_REMEMBERED_PER_TIME = 16
/** Members whose latest intent is remembered. The oldest is evicted first. */
export const MAX_INTENTS = 65_536
/** Nesting depth of containers in an unknown field. */
export const MAX_DEPTH = 8
/** Total values in the maps and arrays of one message. */
export const MAX_VALUES = 2 ** 19
