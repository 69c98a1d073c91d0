/**
 * Client of the ring oracle, which answers queries with the real dskit. Each query type has a matching file in
 * `go/ring-oracle`.
 */
import type { RingDesc } from '@hearsay/ring'
import { ringDesc } from '@hearsay/ring'
import { GoPeer } from '@hearsay/test-kit/go/go-peer.ts'

/** How dskit reads an instance ring. */
export interface OracleRingOptions {
  readonly replicationFactor: number
  readonly zoneAwareness: boolean
  readonly heartbeatTimeoutMs: number
  readonly excludedZones: readonly string[]
  readonly ignoreUnhealthy: boolean
}

/** The operation for which a replication set is requested. */
interface OfOperation {
  readonly operation: number
}

/** A query about an instance ring. Shard and subring queries contain nested queries. */
export type RingQuestion =
  | ({ readonly ask: 'get'; readonly key: number; readonly replicationFactor: number } & OfOperation)
  | ({ readonly ask: 'all-healthy' | 'replication-set' } & OfOperation)
  | ({ readonly ask: 'subring'; readonly within: readonly RingQuestion[] } & OfOperation)
  | {
      readonly ask: 'shard'
      readonly identifier: string
      readonly size: number
      /** Look-back period, or 0 for none. */
      readonly lookbackMs: number
      readonly nowMs: number
      readonly within: readonly RingQuestion[]
    }
  | { readonly ask: 'members'; readonly among: readonly string[] }
  | { readonly ask: 'token-ranges'; readonly instance: string }
  | { readonly ask: 'counts' }

/** A replication set, or the lookup error. */
export interface OracleSet {
  readonly instances?: readonly string[]
  readonly maxErrors: number
  readonly maxUnavailableZones: number
  readonly zoneAware: boolean
  readonly error?: string
}

/** A query result, in the format defined in `go/ring-oracle/instance_ring.go`. */
export type RingAnswer =
  | OracleSet
  | readonly RingAnswer[]
  | readonly string[]
  | { readonly ranges: readonly number[] }
  | { readonly error: string }
  | Readonly<Record<string, readonly number[]>>

/** The oracle process, which accepts concurrent queries. */
export class RingOracle extends GoPeer {
  static async start(): Promise<RingOracle> {
    const oracle = new RingOracle(GoPeer.spawn('ring-oracle', []))
    await oracle.ready()
    return oracle
  }

  /**
   * Runs several queries on one ring, and returns the results in order. Heartbeats are evaluated against the system
   * clock.
   */
  askRing(ring: RingDesc, options: OracleRingOptions, questions: readonly RingQuestion[]): Promise<RingAnswer[]> {
    return this.ask('instance-ring', { ring: base64(ringDesc.encode(ring)), options, questions })
  }

  /** Where Loki and Mimir place each label set of a tenant, and the set as Loki prints it. */
  labelTokens(
    tenant: string,
    sets: readonly Readonly<Record<string, string>>[],
  ): Promise<{ text: string; loki: number; mimir: number }[]> {
    return this.ask('label-tokens', { tenant, sets })
  }

  /** The Unicode version of Go's tables, and the inclusive ranges of code points that `strconv.Quote` escapes. */
  unprintable(): Promise<{ version: string; ranges: Record<'unassigned' | 'unprintable', [number, number][]> }> {
    return this.ask('unprintable')
  }

  /** Merges rings one after the other: the end state, and what the last one changed. */
  async mergeRings(rings: readonly RingDesc[]): Promise<{ state: RingDesc; change: RingDesc | undefined }> {
    const encoded = rings.map((ring) => base64(ringDesc.encode(ring)))
    const { state, change } = await this.ask<{ state: string; change: string | null }>('merge-rings', {
      rings: encoded,
    })
    return { state: decoded(state), change: change === null ? undefined : decoded(change) }
  }
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64')
const decoded = (text: string): RingDesc => ringDesc.decode(Buffer.from(text, 'base64'))
