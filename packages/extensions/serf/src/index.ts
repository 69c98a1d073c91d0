export * from './errors.ts'
export { MAX_SENT_RESPONSE_BYTES } from './limits.ts'
export {
  type Decoded,
  decodeMessage,
  type EventMessage,
  encodeMessage,
  type JoinIntent,
  type LeaveIntent,
  type Query,
  type QueryResponse,
  type Relay,
  type SerfMessage,
  type SerfMessages,
  type SharedState,
  type UserEvent,
  type WrittenMessage,
} from './messages.ts'
export { type KeyAnswer, type KeyRequest, matchesQuery } from './queries.ts'
export type { SerfInit } from './serf.ts'
export {
  type ReceivedQuery,
  Serf,
  type SerfBroadcast,
  type SerfDelegate,
  type SerfHost,
  type SerfOptions,
} from './serf.ts'
export * from './tags.ts'
