/** Bit flags for the consequences of an input. They let checkers skip the most common inputs, pings and their acks. */
export const Interest = {
  /** A record, the health score or a request may have changed, an event was emitted, or a command was given. */
  changes: 1,
  /** A probe started or ended. */
  probes: 2,
  /** A packet was sent. */
  packets: 4,
  /** Replies were received. */
  answers: 8,
  /** The member acted as a relay for another one. */
  relays: 16,
  /** A push/pull started, or a packet was sent that contains more than a ping or its reply. */
  news: 32,
} as const
