/**
 * The inputs of the state machine, and the effects that it returns to the driver. Inbound messages are already decoded.
 */
import type { PacketMessage, Part, PushPull, StreamMessage } from '@hearsay/wire'
import type { Broadcast } from './broadcast.ts'
import type { MessageSource } from './hooks.ts'
import type { Member, MemberEvent } from './members.ts'

/**
 * Identifies a stream. The machine assigns positive IDs to outbound streams, and the driver negative IDs to inbound
 * ones.
 */
export type ExchangeId = number

/** Identifies an application command. The driver assigns it and receives it back in `settle`. */
export type RequestId = number

/** The inputs of the state machine. */
export type Input =
  /** The first input. Announces the local member and starts the periodic work. */
  | { readonly kind: 'start' }
  /** The messages of one packet, in order. Byte arrays are valid only during the call. */
  | { readonly kind: 'packet'; readonly from: string; readonly messages: readonly PacketMessage[] }
  /** A request on an incoming stream. */
  | {
      readonly kind: 'stream-request'
      readonly exchange: ExchangeId
      readonly from: string
      readonly message: StreamMessage
    }
  /** The reply on an outgoing stream. */
  | { readonly kind: 'stream-reply'; readonly exchange: ExchangeId; readonly message: StreamMessage }
  /**
   * An outbound stream got no usable reply. `contacted` is true if it connected, and `isTooLarge` if the message was
   * too large to send.
   */
  | {
      readonly kind: 'stream-failed'
      readonly exchange: ExchangeId
      readonly contacted: boolean
      readonly reason: string
      readonly isTooLarge?: boolean
      /** Whether the connection was refused, because nothing listens at the address or a firewall rejected it. */
      readonly isRefused?: boolean
      /** Whether the peer sent something that cannot be used, such as a reply with another encryption key. */
      readonly isRejected?: boolean
      /** Whether the local member itself answered. */
      readonly reachedSelf?: boolean
    }
  /** A message on a stream without a reply was handed to the operating system. */
  | { readonly kind: 'stream-done'; readonly exchange: ExchangeId }
  /** The next deadline is due. Each such input handles one deadline, after which the driver queries the next. */
  | { readonly kind: 'deadline' }
  /** The event loop was delayed by `lagMs`. */
  | { readonly kind: 'lag'; readonly lagMs: number }
  /** Queued packets cannot be read before the due deadlines fire. They may include a refutation. */
  | { readonly kind: 'backlog' }
  /** Data has arrived on a persistent connection with a member. Needed only while there are suspects. */
  | { readonly kind: 'heard'; readonly name: string }
  /** The last persistent connection with a member has closed. Needed only while there are suspects. */
  | { readonly kind: 'disconnected'; readonly name: string }
  /** Requests an immediate probe of members from which the application has stopped receiving traffic. */
  | { readonly kind: 'check-members'; readonly names: readonly string[] }
  /** The application's response to a `merge-ask` effect. */
  | { readonly kind: 'merge-answer'; readonly ask: number; readonly accept: boolean }
  | Command
  /** Stops the state machine. Produces no effects. */
  | { readonly kind: 'stop' }

/** The result for one address of a join. */
export type SeedOutcome =
  /** `confirmed` is true if the peer lists this member as alive. */
  | { readonly address: string; readonly ok: true; readonly confirmed: boolean }
  | {
      readonly address: string
      readonly ok: false
      readonly reason: string
      /** Set if the address is the local member's own. */
      readonly isSelf?: true
      /** Set if the address is not the local member's own, but every connection to it led back to the local member. */
      readonly reachedSelf?: true
      /** Set if waiting cannot help: the peer's reply, or this member's configuration, rules out a join. */
      readonly isRejected?: true
      /** Set if a member has answered a retry, but was not joined. */
      readonly isDeclined?: true
      /** Set if the member has answered, and the join continues in the background. */
      readonly isTransferring?: true
      /** The address of another live member with the local member's name, if that caused the failure. */
      readonly nameHolder?: string
    }

/** The result of a command. */
export type Outcome =
  | { readonly type: 'join'; readonly seeds: readonly SeedOutcome[] }
  | { readonly type: 'leave'; readonly result: 'transmitted' | 'superseded' | 'no-peers' | 'timeout' }
  | { readonly type: 'rejoin'; readonly result: 'done' | 'not-left' }
  | { readonly type: 'update-meta'; readonly result: 'transmitted' | 'superseded' | 'no-peers' | 'timeout' }
  | {
      readonly type: 'send'
      readonly result: 'sent' | 'unknown-member' | 'failed' | 'too-large'
      readonly reason?: string
    }
  | { readonly type: 'ping'; readonly result: 'answered' | 'no-answer'; readonly rttMs?: number }
  | {
      readonly type: 'rejected'
      readonly code: 'LEFT' | 'STOPPED' | 'META_TOO_LONG' | 'INCARNATION_EXHAUSTED'
      readonly reason: string
    }

export type { PushPull }

/** What a member remembers of a seed address. */
export interface SeedHistory {
  /** The name of the last member that had the address. */
  readonly name?: string | undefined
  readonly missingSinceMs?: number | undefined
  /** Whether the address has ever led back to the local member. */
  readonly hasReachedSelf?: boolean | undefined
}

/** Performs a push/pull with each of these endpoints. */
export interface JoinCommand {
  readonly kind: 'join'
  readonly request: RequestId
  readonly addresses: readonly string[]
  readonly purpose?: JoinPurpose | undefined
  /** For `retry` and `last`, which have one endpoint. */
  readonly history?: SeedHistory | undefined
  /** @internal Performs one ordinary push/pull with the first endpoint, even if the local member has left. */
  readonly isExchangeOnly?: boolean
}

/** Inputs that come from the application. */
export type Command =
  | JoinCommand
  | { readonly kind: 'leave'; readonly request: RequestId; readonly timeoutMs: number }
  /** Rejoins the cluster after `leave`. */
  | { readonly kind: 'rejoin'; readonly request: RequestId }
  /** Starts push/pulls with `count` random members. */
  | { readonly kind: 'push-pull'; readonly count: number }
  /** Starts a push/pull with a member, if it is alive or suspect. `isIdentified` is ignored. */
  | { readonly kind: 'exchange'; readonly node: string; readonly isIdentified?: boolean }
  /** Send the local member's status to an address that a join has skipped. */
  | { readonly kind: 'introduce'; readonly to: string }
  | { readonly kind: 'update-meta'; readonly request: RequestId; readonly meta: Uint8Array; readonly timeoutMs: number }
  | { readonly kind: 'broadcast'; readonly item: Broadcast }
  /** Send a message to a member: in a packet, or reliably on a stream. */
  | {
      readonly kind: 'send'
      readonly request: RequestId
      readonly to: string
      readonly payload: Uint8Array
      readonly reliable: boolean
    }
  | {
      readonly kind: 'ping'
      readonly request: RequestId
      readonly node: string
      readonly address: string
      /** Whether the packet begins with the local member's status, so that the ack confirms its arrival. */
      readonly isIntroduction?: boolean
    }

/** Why a message was ignored. */
export type IgnoreReason = string

/** The type, member name and incarnation of an alive, suspect or dead message. */
export interface IncarnationClaim {
  readonly type: 'alive' | 'suspect' | 'dead'
  readonly node: string
  readonly incarnation: number
}

/** The effects of the state machine, which the driver performs in order. */
export type Effect =
  /** Sends these parts in one packet. They are guaranteed to fit, including label and encryption overhead. */
  | {
      readonly kind: 'send-packet'
      readonly to: string
      readonly parts: readonly Part[]
      /** Whether to add a checksum. Set only if the recipient supports it. */
      readonly checksum: boolean
      readonly lane: 'probe' | 'gossip'
    }
  /** Connect, send a message, read a reply if `expectReply`, and close. `timeoutMs` applies to each step. */
  | {
      readonly kind: 'open-stream'
      readonly exchange: ExchangeId
      readonly to: string
      readonly message: StreamMessage
      readonly expectReply: boolean
      readonly timeoutMs: number
    }
  /** Send the reply on an incoming stream, if there is one, and close it. */
  | { readonly kind: 'close-stream'; readonly exchange: ExchangeId; readonly reply: StreamMessage | undefined }
  | { readonly kind: 'event'; readonly event: MemberEvent }
  /** Two live members have the same name: one at `address` and one at `claimedBy`. */
  | { readonly kind: 'name-in-use'; readonly name: string; readonly address: string; readonly claimedBy: string }
  /** A member has declared the local one dead. The dead message may have been refuted already. */
  | { readonly kind: 'declared-dead'; readonly by: string; readonly incarnation: number }
  /** Two clusters have merged. */
  | { readonly kind: 'clusters-merged'; readonly other: OtherCluster }
  /** An address leads to a separate group of dskit members, and is not joined. */
  | { readonly kind: 'rejoin-declined'; readonly address: string; readonly reason: 'unrelated' | 'expired' }
  /** The local member's reachability has changed. */
  | { readonly kind: 'reach'; readonly reach: Reach }
  /** A direct ping was acknowledged within the probe timeout. */
  | { readonly kind: 'ping-complete'; readonly member: Member; readonly rttMs: number; readonly payload: Uint8Array }
  /** Requests the application's approval to merge these members. The response is a `merge-answer` input. */
  | { readonly kind: 'merge-ask'; readonly ask: number; readonly members: readonly Member[]; readonly from: string }
  | { readonly kind: 'user-message'; readonly payload: Uint8Array; readonly source: MessageSource }
  | {
      readonly kind: 'remote-state'
      readonly state: Uint8Array
      readonly join: boolean
      readonly source: MessageSource
    }
  | { readonly kind: 'settle'; readonly request: RequestId; readonly outcome: Outcome }
  /** A message was ignored. `times` is the count if there were several. */
  | {
      readonly kind: 'ignored'
      readonly reason: IgnoreReason
      readonly from: string | undefined
      readonly times?: number
      /** The content of the message, if it was ignored for an incarnation near the maximum. */
      readonly claim?: IncarnationClaim
      /** The member that the message announced, if its address is outside the allowed networks. */
      readonly omitted?: { readonly name: string; readonly address: string }
    }
  | { readonly kind: 'health'; readonly score: number }

/**
 * The reason for a join that the application did not request. None connects dskit groups that should stay apart.
 *
 * - `round`: a join round in the background.
 * - `retry`: one attempt with a seed address whose member is missing, or may have been replaced.
 * - `last`: this member is about to leave, and looks for one that stays.
 */
export type JoinPurpose = 'round' | 'retry' | 'last'

/** Another cluster that has merged with the local member's. */
export interface OtherCluster {
  readonly memberCount: number
  /** A sample of its member names. */
  readonly members: readonly string[]
  /** Whether either cluster has just started, in which case the merge is most likely intended. */
  readonly isStarting: boolean
}

/**
 * The local member's reachability. `no-packets`: connections from peers arrive, but their packets do not.
 * `unreachable`: peers reply, but nothing that they initiate arrives. `unknown`: peers reply, but do not list this
 * member.
 */
export type Reach = 'reached' | 'no-packets' | 'unreachable' | 'unknown'
