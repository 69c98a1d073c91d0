export type { Abortable, RequestContext } from './calls/call-types.ts'
export { defineRequest, type HandlerOf, type RequestSchemas } from './calls/define-request.ts'
export type { HandlerFailure, RequestHandler, UnfinishedCalls } from './calls/handlers.ts'
export type { Broadcast, MessagingOptions, StalledConsumer } from './calls/options.ts'
export type { RequestOptions } from './calls/requests.ts'
export { MessagingError, type MessagingErrorCode } from './errors.ts'
export { Messaging } from './node/member-messaging.ts'
export type {
  Presence,
  PresenceDiff,
  PresenceEntry,
  PresenceHandle,
  PresenceJoin,
  PresenceLeave,
} from './presence/types.ts'
export type { Call, RetainedCall } from './sessions/call.ts'
export type { KnownMember, MemberConnection, MessagingHost, PacketEndpoint } from './sessions/host.ts'
export type { ReplacedProcess } from './sessions/remote-process.ts'
export type { MessagingSystem } from './system.ts'
export type { BrokenLink, MessagingMetrics } from './telemetry/metrics.ts'
export type { RequestMetrics } from './telemetry/request-metrics.ts'
export type { Body } from './wire/bodies.ts'
export { decodeBody, encodeBody } from './wire/bodies.ts'
export { Format } from './wire/frames.ts'
export type { MessageHeaders } from './wire/headers.ts'
export { ReceivedMessages } from './wire/received-messages.ts'
