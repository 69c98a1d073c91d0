/** How a call finds the replicas of a ring, and decides its outcome. Each kind of ring has an implementation. */
import type { RingKey } from '../lookup/ring-view.ts'

/** The requests of one call. Only one of the first four methods is called, and only once. */
export interface FanOut {
  quorum(key: RingKey, body: unknown): Promise<unknown[]>
  all(body: unknown): Promise<unknown[]>
  instance(id: string, body: unknown): Promise<unknown>
  batch(items: readonly unknown[], keys: readonly RingKey[]): Promise<void>
  /** Returns the error with which the call rejects, in place of the one that ended it. */
  explained?(error: unknown): unknown
}
