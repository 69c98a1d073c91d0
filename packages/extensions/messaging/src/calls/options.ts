/** The options and callbacks of `MessagingCore`, and the interfaces of the services that attach to it. */

import type { MessagingError } from '../errors.ts'
import type { RetainedCall } from '../sessions/call.ts'
import type { ReplacedProcess } from '../sessions/remote-process.ts'
import type { WriteOrder } from '../sessions/write-order.ts'
import type { MessagingSystem } from '../system.ts'
import type { BrokenLink } from '../telemetry/metrics.ts'
import type { ClockFrame } from '../wire/frames.ts'
import type { ReceivedMessages } from '../wire/received-messages.ts'
import type { HandlerFailure, UnfinishedCalls } from './handlers.ts'

/** A message reader or notification handler that has stopped consuming. */
export interface StalledConsumer {
  /** The name of the notification handler, or `undefined` for a message reader. */
  readonly handler: string | undefined
}

export interface CoreOptions {
  /** Called with each batch of received messages. The batch may be kept and read later. */
  readonly onMessages?: ((messages: ReceivedMessages) => void) | undefined
  /**
   * Backpressure: while this returns false, messages wait and their senders are paused. Call
   * {@link MessagingCore.resume} after each read.
   */
  readonly acceptsMessages?: (() => boolean) | undefined
  /**
   * While this returns true, acknowledgements are delayed for a few milliseconds, so that senders do not outrun the
   * listeners.
   */
  readonly isBehind?: (() => boolean) | undefined
  /** Called when broadcasts from a member were discarded before delivery. Ordered with that member's messages. */
  readonly onGap?: ((member: string) => void) | undefined
  /** Called when a new connection shows that a member's process has been replaced. */
  readonly onProcessReplaced?: ((member: string, previous: ReplacedProcess) => void) | undefined
  /** @internal Called when a member that lost broadcasts before it ever connected may now be a new process. */
  readonly onMaybeReplaced?: ((member: string) => void) | undefined
  /** Called when a member reports that it had declared this one dead at `incarnation`. */
  readonly onDeclaredDead?: ((member: string, incarnation: number) => void) | undefined
  /** Called when a connection that acknowledged nothing for `silentMs` was replaced by a working one. */
  readonly onReconnected?: ((member: string, silentMs: number) => void) | undefined
  /** @internal Called when a member runs a version of hearsay that cannot connect to this one. */
  readonly onIncompatible?: ((member: string) => void) | undefined
  /** Called when the direct link to a member turns out to be broken, and when it works again. */
  readonly onLinkChange?: ((link: BrokenLink, isBroken: boolean) => void) | undefined
  /**
   * Called when a consumer has not consumed any of its queued messages for 30 s. From then on, calls from paused
   * senders fail.
   */
  readonly onStalled?: ((consumer: StalledConsumer) => void) | undefined
  /** Called when a handler starts rejecting requests because it has too many unfinished calls. */
  readonly onOverloaded?: ((calls: UnfinishedCalls) => void) | undefined
  /**
   * Called with data from another member's store. The bytes are valid only during the call. Default: other stores
   * gossip to this member.
   */
  readonly onStore?: ((bytes: Uint8Array, member: string) => void) | undefined
  /** Called when a connection to a member opens, or when the last one closes. */
  readonly onConnected?: ((member: string, isConnected: boolean) => void) | undefined
  /** Called for handler failures that are not fully reported to the caller, such as a failed notification. */
  readonly onHandlerFailed?: ((failure: HandlerFailure) => void) | undefined
  /** Called when another callback in these options throws. */
  readonly onFault?: ((error: unknown) => void) | undefined
  /** The clock and timers. Default: those of Node.js. */
  readonly system?: MessagingSystem | undefined
  /** Keeps idle connections open, which shows when a process ends. */
  readonly watchesProcesses?: boolean | undefined
}

/** The interface through which messaging uses topics. */
export interface TopicsPort {
  /** Whether all published messages have been added to their recipients' send queues. */
  readonly isFlushed: boolean
  /** Whether a listener is running or has queued messages. */
  readonly hasUnread: boolean
  /** Like {@link hasUnread}, but ignores `count` running listeners and the messages queued for them. */
  hasListenersBeyond(count: number): boolean
  /** Whether queued messages were discarded because the member is leaving. */
  readonly hasDiscarded: boolean
  /** Members for which messages are held until they have sent their subscriptions. */
  awaited(): readonly string[]
  /** Returns the topics that have a stalled listener. */
  stalled(): readonly string[]
  gauges(): { readonly subscriptions: number; readonly remoteSubscriptions: number }
  /** Receives the content of a topic frame. The bytes are valid only during the call. */
  receive(member: string, content: Uint8Array): void
  close(error: MessagingError): void
}

/** The interface through which messaging serves a member whose store is attached by `replicate`. */
export interface StorePort {
  /** Asks other stores to gossip to this member. */
  readonly isGossipOnly: boolean
  /** Receives data from another member's store. The bytes are valid only during the call. */
  receive(bytes: Uint8Array, member: string): void
  /** Set if the store is replicated. */
  readonly writes?: WriteOrder | undefined
}

/** The interface through which messaging uses the clock monitor. */
export interface ClocksPort {
  /** Called for each new connection. `isSupported` is true if the member exchanges clock frames. */
  opened(member: string, isSupported: boolean): void
  receive(member: string, frame: ClockFrame): void
  /** The offset in milliseconds of each clock that is reported as skewed, by member name. Positive means ahead. */
  skewsMs(): ReadonlyMap<string, number>
  close(): void
}

/** The recipients of a broadcast, and the calls that receive their results. */
export interface Broadcast {
  readonly members: readonly string[]
  /**
   * If set, later broadcasts in the same event loop turn may share the calls, and their senders receive this promise.
   */
  readonly promise?: Promise<unknown> | undefined
  callFor(member: string): RetainedCall
}
