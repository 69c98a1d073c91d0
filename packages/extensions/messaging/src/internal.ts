/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

export { MAX_WAITING_MESSAGES } from './api/message-readers.ts'
export { MessagingCore } from './calls/core.ts'
export type { CoreOptions } from './calls/options.ts'
export type { RetainedCall } from './sessions/call.ts'
export type { MemberConnection, MessagingHost, PacketEndpoint } from './sessions/host.ts'
export type { MessagingSystem } from './system.ts'
export type { Body } from './wire/bodies.ts'
export { MAX_BODY_BYTES } from './wire/frames.ts'
