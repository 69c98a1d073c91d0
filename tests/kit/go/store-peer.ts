/**
 * A real dskit process whose rings are in the store that Mimir's flags `-ingester.ring.*` select. Its keys have the
 * prefix `collectors/`.
 */

import { waitFor } from '../processes/wait-for.ts'
import type { GoInstance } from './dskit-peer.ts'
import { GoPeer } from './go-peer.ts'

/** A partition ring in Go's JSON. */
export interface GoPartitions {
  readonly partitions: Readonly<Record<string, { readonly state: number; readonly tokens: readonly number[] }>>
  readonly owners: Readonly<Record<string, unknown>>
}

/** What dskit logs when stopping its lifecycler cancels a heartbeat in flight. */
const CANCELLED_HEARTBEAT = /context canceled|failed to write to the KV store, sleeping.*failed to CAS/

export class StorePeer extends GoPeer {
  #complaintsBeforeLeave = Number.POSITIVE_INFINITY

  /** `environment` is all that the process gets, since Consul's client reads several variables. */
  static async start(flags: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<StorePeer> {
    const peer = new StorePeer(GoPeer.spawn('dskit-peer', ['stores', ...flags], {}, environment))
    await peer.ready()
    return peer
  }

  /** Runs an ingester's lifecycler, and resolves when the instance is ACTIVE. */
  async join(key: string, instance: string, { tokens = 16, periodMs = 500, port = 9095 } = {}): Promise<void> {
    await this.ask('join', { key, instance, count: tokens, periodMs, port })
    // The lifecycler reports its state before it has written it, with the tokens, to the store.
    await waitFor(`${instance} is stored as ACTIVE`, async () => (await this.ring(key))[instance]?.state === 'ACTIVE')
  }

  leave(): Promise<void> {
    this.#complaintsBeforeLeave = super.complaints().length
    return this.ask('leave')
  }

  override complaints(): string[] {
    return super.complaints().filter((line, at) => at < this.#complaintsBeforeLeave || !CANCELLED_HEARTBEAT.test(line))
  }

  /** Reads a ring from the configured store, or from one store of `multi`. */
  ring(key: string, store = ''): Promise<Readonly<Record<string, GoInstance>>> {
    return this.ask('ring', { key, store })
  }

  partitions(key: string, store = ''): Promise<GoPartitions | null> {
    return this.ask('partitions', { key, store })
  }

  ownPartition(key: string, instance: string, partition: number, minOwners: number): Promise<void> {
    return this.ask('ownPartition', { key, instance, partition, count: minOwners })
  }

  /** Starts a ring client that counts its healthy instances every 20 ms. */
  monitor(key: string, heartbeatTimeoutMs: number): Promise<void> {
    return this.ask('monitor', { key, periodMs: heartbeatTimeoutMs })
  }

  /** Returns the monitoring client's lowest count of healthy instances since the last call. */
  fewestHealthy(): Promise<number> {
    return this.ask('fewestHealthy')
  }

  /** Applies `multi_kv_config`. */
  switchTo({ primary, mirror }: { readonly primary?: string; readonly mirror?: boolean }): Promise<void> {
    return this.ask('switch', { store: primary, mirror })
  }

  /** Loads runtime configuration files, and returns their `multi_kv_config`. */
  runtimeConfig(files: readonly string[]): Promise<{ readonly primary?: string; readonly mirror?: boolean }> {
    return this.ask('runtimeConfig', { files })
  }

  /** Writes a value of Mimir's HA tracker. */
  electReplica(key: string, replica: string): Promise<void> {
    return this.ask('electReplica', { key, instance: replica })
  }

  /** Edits an existing instance `count` times. Returns the milliseconds until a second client saw each edit. */
  measure(key: string, instance: string, count: number, pauseMs: number): Promise<number[]> {
    return this.ask('measure', { key, instance, count, periodMs: pauseMs })
  }
}
