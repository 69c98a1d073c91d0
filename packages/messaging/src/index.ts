export { decodeBody, encodeBody } from './bodies.ts'
export { defineRequest, type HandlerOf, type RequestSchemas } from './define-request.ts'
export * from './errors.ts'
export { Format, MAX_BODY_BYTES, MAX_REQUEST_NAME_BYTES } from './frames.ts'
export type { Body, HandlerFailure, RequestContext, RequestHandler, UnfinishedCalls } from './handlers.ts'
export type { MessageHeaders } from './headers.ts'
export { Messaging } from './messaging.ts'
export type { MessagingMetrics } from './metrics.ts'
export type {
  Broadcast,
  Call,
  MemberConnection,
  MessagingHost,
  MessagingOptions,
  PacketEndpoint,
  RetainedCall,
  StalledConsumer,
} from './options.ts'
export type {
  Presence,
  PresenceDiff,
  PresenceEntry,
  PresenceHandle,
  PresenceJoin,
  PresenceLeave,
} from './presence/types.ts'
export { ReceivedMessages } from './received-messages.ts'
export type { RequestMetrics } from './request-metrics.ts'
export type { RequestOptions } from './requests.ts'
export type { MessagingSystem } from './system.ts'
