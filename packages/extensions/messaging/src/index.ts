export type { MessagingEvents } from './api/listeners.ts'
export { Messaging } from './api/messaging.ts'
export type { BroadcastOptions, GossipOptions, MessagingMethods, SendOptions } from './api/messaging-methods.ts'
export type { MessagingOptions } from './api/messaging-options.ts'
export type { Rpc } from './api/rpc.ts'
export type {
  Abortable,
  BroadcastResult,
  GapEvent,
  HandlerContext,
  NodeMessage,
  NotifyOptions,
  RejoinEvent,
  RequestContext,
  RequestHandler,
  RequestOptions,
} from './calls/call-types.ts'
export { defineRequest, type HandlerOf, type RequestSchemas } from './calls/define-request.ts'
export { MessagingError, type MessagingErrorCode } from './errors.ts'
export type {
  Presence,
  PresenceDiff,
  PresenceEntry,
  PresenceHandle,
  PresenceJoin,
  PresenceLeave,
} from './presence/types.ts'
export {
  defineStream,
  type StreamContext,
  type StreamHandler,
  type StreamMethods,
  type StreamOptions,
} from './streams/definition.ts'
export type { BrokenLink, MessagingMetrics } from './telemetry/metrics.ts'
export type { RequestMetrics } from './telemetry/request-metrics.ts'
export {
  defineTopic,
  type PublishOptions,
  type SubscribeOptions,
  type Subscription,
  type Topic,
  type TopicContext,
  type TopicDefinition,
  type TopicListener,
} from './topics/definition.ts'
export type { MessageHeaders } from './wire/headers.ts'
