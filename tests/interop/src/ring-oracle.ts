/** What the rings of the real dskit answer. Each topic adds its questions here, beside its file in `go/ring-oracle`. */
import type { RingDesc } from '@hearsay/ring'
import { ringDesc } from '@hearsay/ring'
import { GoPeer } from './go-peer.ts'

/** How dskit reads an instance ring. */
export interface OracleRingOptions {
  readonly replicationFactor: number
  readonly zoneAwareness: boolean
  readonly heartbeatTimeoutMs: number
  readonly excludedZones: readonly string[]
  readonly ignoreUnhealthy: boolean
}

/** What a replication set is asked of. */
interface OfOperation {
  readonly operation: number
}

/** One question about an instance ring; for a shard or a subring, several about it. */
export type RingQuestion =
  | ({ readonly ask: 'get'; readonly key: number; readonly replicationFactor: number } & OfOperation)
  | ({ readonly ask: 'all-healthy' | 'replication-set' } & OfOperation)
  | ({ readonly ask: 'subring'; readonly within: readonly RingQuestion[] } & OfOperation)
  | {
      readonly ask: 'shard'
      readonly identifier: string
      readonly size: number
      /** 0: without look-back. */
      readonly lookbackMs: number
      readonly nowMs: number
      readonly within: readonly RingQuestion[]
    }
  | { readonly ask: 'members'; readonly among: readonly string[] }
  | { readonly ask: 'token-ranges'; readonly instance: string }
  | { readonly ask: 'counts' }

/** A replication set, or why there is none. */
export interface OracleSet {
  readonly instances?: readonly string[]
  readonly maxErrors: number
  readonly maxUnavailableZones: number
  readonly zoneAware: boolean
  readonly error?: string
}

/** An answer, in the form that its question has in `go/ring-oracle/instance_ring.go`. */
export type RingAnswer =
  | OracleSet
  | readonly RingAnswer[]
  | readonly string[]
  | { readonly ranges: readonly number[] }
  | { readonly error: string }
  | Readonly<Record<string, readonly number[]>>

/** One process; it answers any number of questions at the same time. */
export class RingOracle extends GoPeer {
  static async start(): Promise<RingOracle> {
    const oracle = new RingOracle(GoPeer.spawn('ring-oracle', []))
    await oracle.ready()
    return oracle
  }

  /** Answers to several questions about one ring, in their order. Heartbeats are judged by the clock of the machine. */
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
