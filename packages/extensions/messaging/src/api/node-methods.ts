/** The methods of a `Messaging`, bound so that they can be assigned to a node. */
import type { NodeActivity } from '@hearsay/runtime/internal'
import type { Abortable, NodeMessage } from '../calls/call-types.ts'
import type { MessagingEvents } from './listeners.ts'
import type { MessagingMethods } from './messaging-methods.ts'

type Listen<Result> = <Type extends keyof MessagingEvents>(
  type: Type,
  listener: (event: MessagingEvents[Type]) => void,
) => Result

/** Returns the object on which it is called. */
type Chained = <This, Type extends keyof MessagingEvents>(
  this: This,
  type: Type,
  listener: (event: MessagingEvents[Type]) => void,
) => This

interface Unchained extends MessagingMethods {
  readonly activity: NodeActivity
  messages(options?: Abortable): AsyncIterableIterator<NodeMessage>
}

/** `once` and `on` of `node:events` call `removeListener` when they are aborted, and end the process without it. */
export interface NodeMethods extends Unchained, Record<'on' | 'once' | 'off' | 'removeListener', Chained> {}

export function nodeMethods(messaging: Unchained & Record<'on' | 'once' | 'off', Listen<unknown>>): NodeMethods {
  const chained = (name: 'on' | 'once' | 'off'): Chained =>
    function (this, ...args) {
      messaging[name](...args)
      return this
    }
  return {
    activity: messaging.activity,
    send: messaging.send.bind(messaging),
    broadcast: messaging.broadcast.bind(messaging),
    handle: messaging.handle.bind(messaging),
    request: messaging.request.bind(messaging),
    notify: messaging.notify.bind(messaging),
    rpc: messaging.rpc.bind(messaging),
    stream: messaging.stream.bind(messaging),
    announce: messaging.announce.bind(messaging),
    presence: messaging.presence.bind(messaging),
    topic: messaging.topic.bind(messaging),
    messages: messaging.messages.bind(messaging),
    on: chained('on'),
    once: chained('once'),
    off: chained('off'),
    removeListener: chained('off'),
  }
}
