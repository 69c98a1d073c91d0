/** What messaging needs, and what its owner gets from it. */
import type { ConnectionHandler, MemberConnection, PacketCarrier, PacketEndpoint } from '@hearsay/membership'
import type { Encryption } from '@hearsay/wire'
import type { MessagingError } from './errors.ts'
import type { HandlerFailure, UnfinishedCalls } from './handlers.ts'
import type { ReceivedMessages } from './received-messages.ts'
import type { MessagingSystem } from './system.ts'

export type { MemberConnection, PacketEndpoint }

/** What messaging needs of membership. A `Memberlist` of `@hearsay/membership` has all of it. */
export interface MessagingHost {
  readonly name: string
  /** The address of the local member, which messages to itself come from. */
  readonly address?: string
  readonly label: string
  readonly encryption: Encryption
  /** Resolves with `undefined` when the member speaks only memberlist's protocol. */
  connect(member: string, hello: Uint8Array): Promise<MemberConnection | undefined>
  acceptConnections(handler: ConnectionHandler): void
  /** Offers packets to `carrier`, which returns false for those it leaves to the transport. `undefined`: packets need no connections. */
  carryPackets?(carrier: PacketCarrier): PacketEndpoint | undefined
  /** Tells who comes and goes. Without it, {@link Messaging.memberGone} and {@link Messaging.memberJoined} have to be called. */
  on?(
    type: 'member',
    listener: (event: {
      readonly type: string
      readonly member: { readonly name: string; readonly incarnation?: number }
    }) => void,
  ): unknown
}

/** What does not consume its messages. */
export interface StalledConsumer {
  /** The name of a handler of notifications; `undefined` for a reader of messages. */
  readonly handler: string | undefined
}

export interface MessagingOptions {
  /** They may be kept and read later. */
  readonly onMessages?: ((messages: ReceivedMessages) => void) | undefined
  /** Backpressure: while this returns false, messages wait and their senders are paused. Call {@link Messaging.resume} after each read. */
  readonly acceptsMessages?: (() => boolean) | undefined
  /** While this returns true, acknowledgements are delayed for a few milliseconds, so that senders do not outrun the listeners. */
  readonly isBehind?: (() => boolean) | undefined
  /** Broadcasts of a member were discarded before they arrived. Called in order with its messages. */
  readonly onGap?: ((member: string) => void) | undefined
  /** A member had declared this one dead, at this incarnation. */
  readonly onDeclaredDead?: ((member: string, incarnation: number) => void) | undefined
  /** A connection acknowledged nothing for `silentMs`, and was replaced by one that works. */
  readonly onReconnected?: ((member: string, silentMs: number) => void) | undefined
  /** A consumer has taken none of the messages that wait for it for 30 s. The calls of paused senders fail from now on. */
  readonly onStalled?: ((consumer: StalledConsumer) => void) | undefined
  /** A handler begins to refuse requests, because too many of its calls have not finished. */
  readonly onOverloaded?: ((calls: UnfinishedCalls) => void) | undefined
  /** What the store of another member says. Lent for the call. */
  readonly onStore?: ((bytes: Uint8Array, member: string) => void) | undefined
  /** A connection to a member is open, or the last one was closed. */
  readonly onConnected?: ((member: string, isConnected: boolean) => void) | undefined
  /** A handler failed in a way of which its caller does not learn enough. */
  readonly onHandlerFailed?: ((failure: HandlerFailure) => void) | undefined
  /** A callback of these options threw. */
  readonly onFault?: ((error: unknown) => void) | undefined
  /** Clocks and timers. Default: those of Node. */
  readonly system?: MessagingSystem | undefined
}

/** What messaging needs of topics. */
export interface TopicsPort {
  /** Whether everything that was published has been queued for its members. */
  readonly isFlushed: boolean
  /** Whether a listener is running, or messages wait for one. */
  readonly hasUnread: boolean
  /** The topics with a listener that has finished nothing for a long time. */
  stalled(): readonly string[]
  gauges(): { readonly subscriptions: number; readonly remoteSubscriptions: number }
  /** The content of a topic frame, lent for the call. */
  receive(member: string, content: Uint8Array): void
  close(error: MessagingError): void
}

/** Whoever waits until a frame was taken. */
export interface Call {
  /** The name of the request, if the call is one. */
  readonly name?: string
  /** Whether it is a message or a notification of the application, whose failures are counted. */
  readonly isMessage?: boolean
  /** Further messages may share this call, and those who sent them get this promise. */
  readonly promise?: Promise<void>
  /** How many messages share it. */
  count?: number
  resolve(): void
  reject(error: MessagingError): void
}

/** Whoever waits until a broadcast was acknowledged by one member. */
export interface RetainedCall extends Call {
  /** The member cannot acknowledge it now. It stays queued for the member's return. */
  retained(): void
}

/** The recipients of a broadcast, and whoever waits for them. */
export interface Broadcast {
  readonly members: readonly string[]
  /** Further broadcasts of the same turn may share the calls, and their senders get this promise. */
  readonly promise?: Promise<unknown> | undefined
  callFor(member: string): RetainedCall
}
