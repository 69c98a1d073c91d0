/** The interface through which a request to replicas runs in a ring with `handover`, whose layout places its keys. */
import type { Cancellation } from '@hearsay/runtime/internal'
import type { RequestTime } from '../options/ask-instance.ts'

export interface PlacedCalls {
  call(request: PlacedRequest): Promise<PlacedResponse[]>
  ask(to: PlacedTarget, name: string, body: unknown, time: RequestTime): Promise<unknown>
}

export interface PlacedRequest {
  /** The name of the request, for messages. */
  readonly name: string
  /** The hashes of the items' keys. Without them, the call is to all instances, or to `instance`. */
  readonly tokens: readonly number[] | undefined
  readonly instance?: string | undefined
  /** Whether the replicas that are still copying a key can do without the request. */
  readonly isRead: boolean
  readonly startedAtMs: number
  readonly timeoutMs: number
  /** Cancels the requests. */
  readonly cancellation: Cancellation
  /** Sends one instance the items with these indexes. `terms` names the caller's layout. */
  send(to: PlacedTarget, items: readonly number[], timeoutMs: number): Promise<unknown>
}

export interface PlacedTarget {
  readonly id: string
  readonly member: string
  readonly terms: string
}

export interface PlacedResponse {
  readonly instance: string
  readonly answer: unknown
}
