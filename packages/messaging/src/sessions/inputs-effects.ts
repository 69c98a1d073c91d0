/** Everything that can happen to the connections of a member, and everything that they ask for. */
import type { ClockFrame, Flow, Frame, ReceivedFrame } from '../wire/frames.ts'
import type { ReplacedProcess } from './peer.ts'
import type { Session } from './session.ts'

/** Why a frame was not taken by the other side. */
export type SendProblem =
  /** The member speaks only memberlist's protocol. */
  | 'memberlist-only'
  /** The call has headers of the application, and the member does not support headers. */
  | 'no-headers'
  /** No live member has this name. */
  | 'unknown-member'
  /** It could not be connected. */
  | 'unreachable'
  /** The connection was lost before the other side confirmed the frame. */
  | 'connection-lost'
  /** The member is dead, or has left. */
  | 'gone'
  /** More than `MAX_WAITING_BYTES` wait for it. */
  | 'too-slow'
  /** Its application has consumed no message for a long time. */
  | 'stalled'
  /** The frame is a broadcast that stays queued, although the member cannot acknowledge it now. */
  | 'retained'

/** Why a connection was not opened. */
export type NotOpened = 'memberlist-only' | 'unknown-member' | 'unreachable'

/** Why a connection was ended here. */
export type CloseReason = 'idle' | 'stalled' | 'gone' | 'replaced' | 'malformed' | 'overloaded'

/** Everything that can happen. `Call` stands for whoever waits until a frame was taken. */
export type ConnectionsInput<Call> =
  | {
      readonly kind: 'send'
      readonly member: string
      readonly frame: Frame
      readonly call?: Call | undefined
      /** The frame is kept while the member is away, and the member is told if it is discarded. */
      readonly isRetained?: boolean | undefined
      /** The frame holds encoded messages that never change, so it need not be copied. */
      readonly isShared?: boolean | undefined
      /** The frame is retained, but is no broadcast. */
      readonly isTopic?: boolean | undefined
    }
  /** Whether the application accepts messages of a member. */
  | { readonly kind: 'flow'; readonly member: string; readonly flow: Flow }
  /** A member says that it is back after an absence that this member may not have seen. `isListed`: membership knows that it is alive. */
  | { readonly kind: 'returned'; readonly member: string; readonly isListed?: boolean }
  /** A packet of membership, for which `packetFallback` has found no obstacle. With a `call` it is acknowledged. */
  | { readonly kind: 'packet'; readonly member: string; readonly packet: Uint8Array; readonly call: Call | undefined }
  /** A clock frame, which is written immediately, or dropped if no connection can take it. */
  | { readonly kind: 'clock'; readonly member: string; readonly frame: ClockFrame }
  /** Open a connection with nothing to send yet. */
  | { readonly kind: 'open'; readonly member: string }
  /** The answer to a request of this number is no longer wanted. */
  | { readonly kind: 'cancel'; readonly member: string; readonly id: number }
  /** An answer to a request, which goes back in the session of the request. */
  | { readonly kind: 'answer'; readonly session: Session<Call>; readonly frame: Frame & { readonly id: number } }
  /** A connection is open, whoever began it. `run` names the process at the other side. `attempt`: of the `connect` that asked for it. */
  | {
      readonly kind: 'opened'
      readonly connection: number
      readonly member: string
      readonly run: string
      readonly attempt: number | undefined
      /** Whether the connection passes through a third member. */
      readonly isRelayed?: boolean | undefined
      /** The address of the member, if both sides have agreed to carry packets. */
      readonly packetAddress?: string | undefined
      /** Whether the other side resumes its session on a new connection. */
      readonly hasSessions?: boolean | undefined
      /** Whether the other side accepts headers on requests. */
      readonly hasHeaders?: boolean | undefined
      /** Both sides accept ring keys on requests. */
      readonly hasRingKeys?: boolean | undefined
      /** Whether the other side discards store frames. */
      readonly lacksStore?: boolean | undefined
      /** Whether both sides have agreed to exchange clock frames. */
      readonly hasClocks?: boolean | undefined
    }
  /** What `connect` asked for failed, or the member knows only memberlist's protocol. */
  | {
      readonly kind: 'not-opened'
      readonly member: string
      readonly attempt: number
      readonly problem: NotOpened
      readonly detail: string
    }
  /** The frames of one batch. */
  | { readonly kind: 'batch'; readonly connection: number; readonly bytes: Uint8Array }
  /** The other side finished, or the connection broke. */
  | { readonly kind: 'closed'; readonly connection: number }
  /** Membership says that a member is dead or has left. */
  | {
      readonly kind: 'gone'
      readonly member: string
      readonly hasLeft?: boolean | undefined
      readonly incarnation?: number | undefined
    }
  /** A member is new, or has restarted: it may be another version. */
  | { readonly kind: 'restarted'; readonly member: string }
  /** The end of the turn in which something was to be written. */
  | { readonly kind: 'flush' }
  /** The end of everything. */
  | { readonly kind: 'shut-down' }

/** Everything that is asked for, in this order. */
export type ConnectionsEffect<Call> =
  /** `isForBroadcast`: many members may be dialled at once, so the attempt may wait for its turn. */
  | { readonly kind: 'connect'; readonly member: string; readonly attempt: number; readonly isForBroadcast?: true }
  /** Hand in `flush` when the current turn is over. */
  | { readonly kind: 'flush-soon' }
  | { readonly kind: 'write'; readonly connection: number; readonly batches: readonly Uint8Array[] }
  /** Close it when everything is written (`idle`), or at once. */
  | { readonly kind: 'close'; readonly connection: number; readonly reason: CloseReason }
  /** The last effect of a batch, except for its packets. */
  | { readonly kind: 'frames'; readonly session: Session<Call>; readonly frames: readonly ReceivedFrame[] }
  /** Packets of membership from the member at `from`. `wantsAck`: hand in `flush` at once, since its sender is timing the answer. */
  | {
      readonly kind: 'packets'
      readonly from: string
      readonly packets: readonly Uint8Array[]
      readonly wantsAck: boolean
    }
  | { readonly kind: 'clock'; readonly member: string; readonly frame: ClockFrame }
  /** The other side has taken what these calls sent. */
  | { readonly kind: 'taken'; readonly calls: readonly Call[] }
  | {
      readonly kind: 'not-taken'
      readonly calls: readonly Call[]
      readonly member: string
      readonly problem: SendProblem
      readonly detail: string
    }
  /** These requests get no answer, and those of the other side need none. */
  | {
      readonly kind: 'lost'
      readonly session: Session<Call>
      readonly isGone: boolean
      readonly asked: readonly number[]
    }
  /** A member has paused or resumed the messages of this one. */
  | { readonly kind: 'flow-changed' }
  /** A connection that acknowledged nothing for `silentMs` was replaced by one that works. */
  | { readonly kind: 'reconnected'; readonly member: string; readonly silentMs: number }
  /** A connection has led to another process of a member than the one before. */
  | { readonly kind: 'process-replaced'; readonly member: string; readonly previous: ReplacedProcess }
  /** A member had taken this one for dead. */
  | { readonly kind: 'declared-dead'; readonly member: string; readonly incarnation: number }
  | {
      readonly kind: 'ignored'
      readonly reason:
        | 'frame-unknown'
        | 'answer-unknown'
        | 'request-repeated'
        | 'packet-unexpected'
        | 'packet-too-large'
        | 'batch-repeated'
        | 'broadcasts-discarded'
      readonly count: number
    }
  /** The first connection to a member is open, or the last one is lost. */
  | { readonly kind: 'connected'; readonly member: string; readonly isConnected: boolean }
  /** The last effect. */
  | { readonly kind: 'shut-down' }
