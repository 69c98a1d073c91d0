/** The inputs and effects of the connection state machine. */
import type { ClockFrame, Flow, Frame, ReceivedFrame } from '../wire/frames.ts'
import type { Features } from '../wire/handshake.ts'
import type { ReplacedProcess } from './remote-process.ts'
import type { Session } from './session.ts'

/** The reason why a frame was not acknowledged. */
export type SendProblem =
  /** The member speaks only memberlist's protocol. */
  | 'memberlist-only'
  /** No live member has this name. */
  | 'unknown-member'
  /** No connection to the member could be opened. */
  | 'unreachable'
  /** The connection was lost before the peer acknowledged the frame. */
  | 'connection-lost'
  /** The member is dead, or has left. */
  | 'gone'
  /** The member's send queue would exceed `MAX_WAITING_BYTES`. */
  | 'too-slow'
  /** The member's application has stopped consuming messages. */
  | 'stalled'
  /** The frame is a broadcast that stays queued, although the member cannot acknowledge it now. */
  | 'retained'

/** Why a connection was not opened. */
export type NotOpened = 'memberlist-only' | 'unknown-member' | 'unreachable'

/** The reason why this side closed a connection. */
export type CloseReason = 'idle' | 'stalled' | 'gone' | 'replaced' | 'malformed' | 'overloaded'

/** An input of the state machine. `Call` is the type of the object that awaits a frame's acknowledgement. */
export type ConnectionsInput<Call> =
  | {
      readonly kind: 'send'
      readonly member: string
      readonly frame: Frame
      readonly call?: Call | undefined
      /** Whether the frame is retained while the member is absent. The member receives a gap if it is discarded. */
      readonly isRetained?: boolean | undefined
      /** Whether the frame holds immutable encoded messages, so that it need not be copied. */
      readonly isShared?: boolean | undefined
      /** Whether the frame holds topic messages, which are retained but do not count as broadcasts. */
      readonly isTopic?: boolean | undefined
    }
  /** Sets whether the application accepts messages from a member. */
  | { readonly kind: 'flow'; readonly member: string; readonly flow: Flow }
  /**
   * A member reports that it has rejoined after being declared dead, possibly unnoticed by this one. `isListed` is true
   * if membership lists it as alive.
   */
  | { readonly kind: 'returned'; readonly member: string; readonly isListed?: boolean }
  /** A membership packet that `packetFallback` has allowed. With a `call`, an acknowledgement is requested. */
  | { readonly kind: 'packet'; readonly member: string; readonly packet: Uint8Array; readonly call: Call | undefined }
  /** A clock frame, which is written immediately, or dropped if there is no suitable connection. */
  | { readonly kind: 'clock'; readonly member: string; readonly frame: ClockFrame }
  /** The member's `WriteChannel` may have another message. */
  | { readonly kind: 'writes-ready'; readonly member: string }
  /** Opens a connection without queuing a frame. */
  | { readonly kind: 'open'; readonly member: string }
  /** Cancels the request with this ID. */
  | { readonly kind: 'cancel'; readonly member: string; readonly id: number }
  /** An answer to a request, which is sent in the session in which the request arrived. */
  | { readonly kind: 'answer'; readonly session: Session<Call>; readonly frame: Frame & { readonly id: number } }
  /**
   * A connection has opened in either direction. `run` identifies the remote process, and `attempt` the `connect`
   * effect, if any.
   */
  | ({
      readonly kind: 'opened'
      readonly connection: number
      readonly member: string
      readonly run: string
      readonly attempt: number | undefined
      /** Whether the connection passes through a third member. */
      readonly isRelayed?: boolean | undefined
      /** The address of the member, if both sides have agreed to carry packets. */
      readonly packetAddress?: string | undefined
    } & Features)
  /** A `connect` effect failed, or the member supports only the memberlist protocol. */
  | {
      readonly kind: 'not-opened'
      readonly member: string
      readonly attempt: number
      readonly problem: NotOpened
      readonly detail: string
      /** The incarnation at which the member was listed when the attempt began. */
      readonly incarnation?: number | undefined
    }
  /** The frames of one batch. */
  | { readonly kind: 'batch'; readonly connection: number; readonly bytes: Uint8Array }
  /** Part of a batch has arrived, and the batch is taking long. */
  | { readonly kind: 'progress'; readonly connection: number }
  /** The peer closed the connection, or the connection broke. */
  | { readonly kind: 'closed'; readonly connection: number }
  /** Membership reports that a member is dead or has left. */
  | {
      readonly kind: 'gone'
      readonly member: string
      readonly hasLeft?: boolean | undefined
      readonly incarnation?: number | undefined
    }
  /** A member has joined or restarted, and may be running a different version. */
  | { readonly kind: 'joined'; readonly member: string }
  /** Writes pending data at the end of an event loop turn. */
  | { readonly kind: 'flush' }
  /** Closes all connections and fails all calls. */
  | { readonly kind: 'shut-down' }

export type InputOf<Call, Kind> = Extract<ConnectionsInput<Call>, { readonly kind: Kind }>

/** An effect of the state machine. Effects must be performed in order. */
export type ConnectionsEffect<Call> =
  /** Opens a connection. With `isForBroadcast`, many members may be dialled at once, so the attempt may be queued. */
  | { readonly kind: 'connect'; readonly member: string; readonly attempt: number; readonly isForBroadcast?: true }
  /** Requests a `flush` input at the end of the current event loop turn. */
  | { readonly kind: 'flush-soon' }
  | { readonly kind: 'write'; readonly connection: number; readonly batches: readonly Uint8Array[] }
  /** Closes a connection: after pending writes if the reason is `idle`, otherwise immediately. */
  | { readonly kind: 'close'; readonly connection: number; readonly reason: CloseReason }
  /** Delivers received frames. This is the last effect of a batch, except for its packets. */
  | { readonly kind: 'frames'; readonly session: Session<Call>; readonly frames: readonly ReceivedFrame[] }
  /**
   * Membership packets from the address `from`. With `wantsAck`, `flush` must follow immediately, because the sender is
   * timing the reply.
   */
  | {
      readonly kind: 'packets'
      readonly from: string
      readonly packets: readonly Uint8Array[]
      readonly wantsAck: boolean
    }
  | { readonly kind: 'clock'; readonly member: string; readonly frame: ClockFrame }
  /** The peer has acknowledged the frames of these calls. */
  | { readonly kind: 'taken'; readonly calls: readonly Call[] }
  | {
      readonly kind: 'not-taken'
      readonly calls: readonly Call[]
      readonly member: string
      readonly problem: SendProblem
      readonly detail: string
    }
  /** The outgoing requests in `asked` have failed, and the session's incoming requests no longer need answers. */
  | {
      readonly kind: 'lost'
      readonly session: Session<Call>
      readonly isGone: boolean
      readonly asked: readonly number[]
    }
  /** A member has started or stopped applying backpressure to this one. */
  | { readonly kind: 'flow-changed' }
  /** A direct connection has stalled on enough data to fill a packet. Repeated while that lasts. */
  | { readonly kind: 'test-path'; readonly member: string }
  /** A connection that acknowledged nothing for `silentMs` was replaced by one that works. */
  | { readonly kind: 'reconnected'; readonly member: string; readonly silentMs: number }
  /** A new connection shows that a member's process has been replaced. */
  | { readonly kind: 'process-replaced'; readonly member: string; readonly previous: ReplacedProcess }
  /** A member has connected for the first time, and may be the successor of the process for which a gap is queued. */
  | { readonly kind: 'maybe-replaced'; readonly member: string }
  /** A member reports that it had declared this one dead. */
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
  /** The final effect, after which the state machine stops. */
  | { readonly kind: 'shut-down' }
