/** What the demo and its member processes send each other. */
import type { MemberStatus, NodeOptions, RingOptions } from '@hearsay/node'

/** How a member is started. */
export interface MemberOptions {
  readonly name: string
  readonly join: readonly string[]
  readonly tuning: NonNullable<NodeOptions['tuning']>
  readonly ring: Pick<RingOptions, 'heartbeatPeriodMs' | 'heartbeatTimeoutMs'>
}

/** What a member is told to do. */
export type Command =
  | { readonly do: 'report' }
  /** Join the ring. */
  | { readonly do: 'register'; readonly tokens: number }
  /** Take no new work in the ring. */
  | { readonly do: 'set-read-only' }
  /** Change the value that all members share. */
  | { readonly do: 'set-value'; readonly value: string }
  | { readonly do: 'join'; readonly addresses: readonly string[] }
  /** Exchange nothing with these addresses, as in a broken network. */
  | { readonly do: 'cut'; readonly addresses: readonly string[] }
  /** Stall for so long, as a process does that is swapped out. */
  | { readonly do: 'stall'; readonly forMs: number }
  /** Serve the live page. Port 0 picks one. */
  | { readonly do: 'serve-page'; readonly port: number }
  /** Leave the ring and the cluster, and end. */
  | { readonly do: 'leave' }

/** From the demo to a member. */
export interface Request {
  readonly id: number
  readonly command: Command
}

/** The state of one member. */
export interface MemberReport {
  readonly name: string
  readonly address: string
  /** The URL of its live page, if it serves one. */
  readonly page: string | undefined
  readonly members: readonly { readonly name: string; readonly status: MemberStatus }[]
  /** The ring as this member knows it. */
  readonly instances: readonly {
    readonly id: string
    readonly state: string
    readonly tokens: number
    readonly healthy: boolean
    readonly readOnly: boolean
  }[]
  /** Equal for two members that know the same ring. */
  readonly hash: string
  readonly counters: {
    /** What the stores of other members have sent over connections. */
    readonly storeMessagesReceived: number
    readonly storeBytesReceived: number
  }
}

/** Milliseconds since the epoch, comparable between the processes of a machine. */
export const now = (): number => performance.timeOrigin + performance.now()

/** From a member to the demo. `at` is by {@link now}. */
export type Notice =
  | { readonly type: 'up'; readonly at: number; readonly report: MemberReport }
  | { readonly type: 'ring'; readonly at: number; readonly report: MemberReport }
  | { readonly type: 'answer'; readonly id: number; readonly at: number; readonly report: MemberReport }
  | {
      readonly type: 'member'
      readonly at: number
      readonly event: string
      readonly name: string
      /** `undefined`: it is not in the list any more. */
      readonly status: MemberStatus | undefined
      readonly source: string | undefined
      readonly accuser: string | undefined
    }
  | { readonly type: 'value'; readonly value: string }
  | { readonly type: 'error'; readonly message: string }
