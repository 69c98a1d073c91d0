/** Internals for the other packages of hearsay, and for tests. They may change with every release. */

export { isBytes } from './bodies.ts'
export type {
  Abortable,
  BroadcastResult,
  NodeMessage,
  RequestContext,
  RequestHandler,
  RequestOptions,
} from './member-calls.ts'
export { Messages, nameOf } from './member-messages.ts'
