/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

export { isBytes } from './bodies.ts'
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
} from './member-calls.ts'
export { Messages, nameOf } from './member-messages.ts'
export type { MemberMessaging } from './member-messaging.ts'
export { MAX_WAITING_MESSAGES } from './message-readers.ts'
export { NodeListeners } from './node-listeners.ts'
export { Presences } from './presence/presences.ts'
export { bindRpc, type Rpc } from './rpc.ts'
export { storePeers } from './store-peers.ts'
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
