/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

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
export { MAX_WAITING_MESSAGES } from './node/message-readers.ts'
export { MessagingFacade, nameOf } from './node/messaging-facade.ts'
export type { BroadcastOptions, GossipOptions, MessagingMethods } from './node/messaging-methods.ts'
export { NodeListeners } from './node/node-listeners.ts'
export { bindRpc, type Rpc } from './node/rpc.ts'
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
export { MAX_BODY_BYTES } from './wire/frames.ts'
