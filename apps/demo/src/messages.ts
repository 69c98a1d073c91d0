/** The IPC messages between the demo and its member processes. */
import type { HearsayNode, MemberStatus, NodeOptions, RingOptions } from '@hearsay/node'
import type { ReplicaState, StoreClient } from './store/protocol.ts'

/** Maximum number of keys that the visitor can write, and that a member reports. */
export const MAX_KEYS = 12

/** How a change reached a member's store. */
export type Route = Parameters<Parameters<HearsayNode['kv']['observeArrivals']>[0]>[1]

/** The parts of a ring entry that identify a change of its read-only flag. */
export interface EntryVersion {
  readonly timestamp: number
  readonly readOnly: boolean
}

/** Startup options of a member process. */
export interface MemberOptions {
  readonly name: string
  readonly join: readonly string[]
  /** Addresses on the other side of a partition. */
  readonly unreachable?: readonly string[]
  readonly replication: NodeOptions['replication']
  readonly tuning: NonNullable<NodeOptions['tuning']>
  readonly ring: Pick<RingOptions, 'heartbeatPeriodMs' | 'heartbeatTimeoutMs'>
}

/** A command from the demo to a member. */
export type Command =
  | { readonly do: 'report' }
  /** Join the ring. */
  | { readonly do: 'register'; readonly tokens: number }
  /** Remove the instance of a killed member from the ring. */
  | { readonly do: 'forget'; readonly id: string }
  /** Set the read-only flag of the member's ring instance. */
  | { readonly do: 'set-read-only'; readonly readOnly: boolean }
  | { readonly do: 'write'; readonly key: string; readonly value: string }
  | { readonly do: 'join'; readonly addresses: readonly string[] }
  /** Block all traffic to and from these addresses, to simulate a partition. */
  | { readonly do: 'cut'; readonly addresses: readonly string[] }
  /** Drop only the packets to and from these addresses. Probes still succeed over TCP. */
  | { readonly do: 'drop-packets'; readonly addresses: readonly string[] }
  /** Exchange the store with each member that lacks a part of this member's ring. */
  | { readonly do: 'propagate' }
  /** Block the event loop for `forMs`, like a process that is swapped out. */
  | { readonly do: 'stall'; readonly forMs: number }
  /** Serve the live page on a free port. */
  | { readonly do: 'serve-page'; readonly host: string; readonly apiToken: string }
  /** Join the replicated store. The `replica` notices report the progress. */
  | { readonly do: 'join-store' }
  /** Call a method of the member's {@link StoreClient}. The response is a `result`. */
  | { readonly do: 'call-store'; readonly method: keyof StoreClient; readonly argument: unknown }
  /** Leave the rings and the cluster, then exit. The member goes on if it cannot hand its keys over. */
  | { readonly do: 'leave' }

/** A command with the ID that its response will carry. */
export interface Request {
  readonly id: number
  readonly command: Command
}

/** The state of one member. */
export interface MemberReport {
  readonly name: string
  readonly address: string
  /** The URL of the member's live page, if it serves one. */
  readonly page: string | undefined
  readonly members: readonly { readonly name: string; readonly status: MemberStatus }[]
  /** The instances in this member's copy of the ring. */
  readonly instances: readonly {
    readonly id: string
    readonly state: string
    readonly tokens: number
    readonly healthy: boolean
    readonly readOnly: boolean
  }[]
  /** Hash of the ring. It is equal on members whose copies are equal. */
  readonly hash: string
  /** Encoded sizes of the ring, and of its latest change. */
  readonly ringBytes: number
  readonly changeBytes: number
  /** Figures from `node.metrics()`. */
  readonly counters: {
    readonly statesReceived: number
    readonly stateBytesReceived: number
    readonly queuedForGossip: number
    readonly indirectPings: number
    readonly suspicions: number
  }
}

/** Milliseconds since the epoch, comparable between the processes of a machine. */
export const now = (): number => performance.timeOrigin + performance.now()

/** A message from a member to the demo. `at` is a timestamp from {@link now}. */
export type Notice =
  | { readonly type: 'up'; readonly at: number; readonly report: MemberReport }
  | { readonly type: 'ring'; readonly at: number; readonly report: MemberReport }
  | { readonly type: 'answer'; readonly id: number; readonly at: number; readonly report: MemberReport }
  | {
      readonly type: 'member'
      readonly at: number
      readonly event: string
      readonly name: string
      /** The member's new status, or `undefined` if it was removed from the member list. */
      readonly status: MemberStatus | undefined
      readonly source: string | undefined
      readonly accuser: string | undefined
    }
  /** The member's copy of the ring has changed. `entries` has all of its instances, by ID. */
  | {
      readonly type: 'ring-stored'
      readonly at: number
      readonly route: Route | 'local'
      readonly entries: Readonly<Record<string, EntryVersion>>
    }
  /** The member's copy of the visitor's keys. */
  | { readonly type: 'values'; readonly values: readonly (readonly [key: string, value: string])[] }
  | ({ readonly type: 'replica' } & ReplicaState)
  /** The outcome of a call to the store. A failed call is an outcome like any other, and no `error`. */
  | { readonly type: 'result'; readonly id: number; readonly value?: unknown; readonly failure?: string }
  /** `id` is that of the request that failed, unless the member failed to start. */
  | { readonly type: 'error'; readonly id: number | undefined; readonly message: string }
