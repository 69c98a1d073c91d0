/** A real dskit key-value store with a hash ring. */
import { execFileSync, spawn } from 'node:child_process'
import { decodeFullState, type KvPair } from '@hearsay/kv/internal'
import type { ReplicaDescJson } from '@hearsay/ring/src/mimir/ha-tracker.ts'
import { memberPort, type Place } from '../namespaces/network.ts'
import { goBinary } from './go-build.ts'
import { GoPeer } from './go-peer.ts'

/**
 * Each packet is a connection, with a handshake of its own under TLS, for which a busy machine may need longer than
 * dskit's defaults.
 */
const patience = {
  'acquire-writer-timeout': '15s',
  'packet-dial-timeout': '15s',
  'packet-write-timeout': '20s',
  'stream-timeout': '15s',
}

/** Startup flags of dskit, without their prefix. */
export type DskitFlags = Readonly<Record<string, string | number | boolean>>

/** A ring instance as dskit reports it. */
export interface GoInstance {
  readonly addr: string
  readonly timestamp: number
  readonly state: string
  readonly tokens: readonly number[]
  readonly zone: string
}

/** An edit of a partition ring. It applies to the owner if one is named, otherwise to the partition. */
export interface PartitionEdit {
  readonly partition?: number
  readonly state?: 'Pending' | 'Active' | 'Inactive'
  readonly locked?: boolean
  readonly owner?: string
  readonly remove?: boolean
}

/** An instance's placement in a ring. */
export interface RingSeat {
  readonly zone: string
  readonly port: number
  readonly tokens: number
}

/** Counts of ring lookups and their failures. */
export interface Lookups {
  readonly asked: number
  readonly failed: number
  /** The first few error messages. */
  readonly errors: readonly string[] | null
}

/** Description of a metric family, without its values. */
export interface MetricFamily {
  readonly kind: string
  readonly labels: readonly string[]
}

export class DskitPeer extends GoPeer {
  /** All flags of dskit's memberlist, with their defaults as Go writes them. */
  static flags(): Readonly<Record<string, string>> {
    return JSON.parse(execFileSync(goBinary('dskit-peer'), ['flags'], { encoding: 'utf8' }))
  }

  /** All keys of dskit's memberlist block in a configuration file, inner blocks with dots. */
  static yamlKeys(): readonly string[] {
    return JSON.parse(execFileSync(goBinary('dskit-peer'), ['keys'], { encoding: 'utf8' })).keys
  }

  /** Starts a member on a free port of 127.0.0.1, or in an isolated network. */
  static async start(name: string, flags: DskitFlags = {}, place?: Place): Promise<DskitPeer> {
    const bind = place && { 'memberlist.bind-addr': place.network.host(place.port), 'memberlist.bind-port': memberPort }
    const all: DskitFlags = { nodename: name, 'memberlist.randomize-node-name': false, ...patience, ...flags }
    const args = Object.entries({ 'memberlist.bind-port': 0, ...bind, ...all }).map(
      ([flag, value]) => `-${flag.startsWith('memberlist.') ? flag : `memberlist.${flag}`}=${value}`,
    )
    const command = place?.network.commandIn(place.port, goBinary('dskit-peer'), args)
    const peer = new DskitPeer(command ? spawn(command.program, command.args) : GoPeer.spawn('dskit-peer', args))
    await peer.ready()
    return peer
  }

  join(address: string): Promise<number> {
    return this.ask('join', { addrs: [address] })
  }

  register(
    key: string,
    instance: string,
    tokens: readonly number[],
    { addr = '127.0.0.1:9095', zone = '', state = 'ACTIVE', heartbeatAge = 0, registeredAt = 0 } = {},
  ): Promise<void> {
    return this.ask('register', { key, instance, addr, zone, tokens, state, heartbeatAge, registeredAt })
  }

  setState(key: string, instance: string, state: string): Promise<void> {
    return this.ask('setState', { key, instance, state })
  }

  unregister(key: string, instance: string): Promise<void> {
    return this.ask('unregister', { key, instance })
  }

  ring(key: string): Promise<Readonly<Record<string, GoInstance>> | null> {
    return this.ask('get', { key })
  }

  /** Reads a key as Go's JSON, or `null` if it does not exist. */
  value(key: string, codec: string): Promise<unknown> {
    return this.ask('value', { key, codec })
  }

  deleteKey(key: string): Promise<void> {
    return this.ask('deleteKey', { key })
  }

  editPartitions(key: string, edit: PartitionEdit): Promise<void> {
    return this.ask('editPartitions', { key, edit })
  }

  /** Writes a text into a `lastWriterMap`; needs the flag `application-maps`. */
  setText(key: string, name: string, text: string): Promise<void> {
    return this.ask('setText', { key, instance: name, state: text })
  }

  /** Sets a key of the HA tracker. */
  setReplica(key: string, replica: Partial<ReplicaDescJson>): Promise<void> {
    return this.ask('setReplica', { key, edit: { replica } })
  }

  /**
   * Runs dskit's classic ingester lifecycler in the peer, and resolves when the instance is ACTIVE. After it stops, its
   * entry stays LEAVING unless {@link giveUp} is asked to remove it.
   */
  takePart(key: string, instance: string, { zone, port, tokens }: RingSeat): Promise<void> {
    return this.ask('takePart', { key, instance, zone, port, count: tokens })
  }

  giveUp({ remove = false } = {}): Promise<void> {
    return this.ask('giveUp', { remove })
  }

  /**
   * Runs dskit's partition lifecycler. The partition becomes Active a second after it has `minOwners` owners. Other
   * partitions are removed a second after they become Inactive.
   */
  ownPartition(key: string, instance: string, partition: number, minOwners: number): Promise<void> {
    return this.ask('ownPartition', { key, instance, edit: { partition }, count: minOwners })
  }

  /** Stops the partition lifecycler and removes the owner. */
  disownPartition(): Promise<void> {
    return this.ask('disownPartition')
  }

  /** Starts a zone-aware ring client with three replicas, which continuously looks up random keys. */
  watch(key: string): Promise<void> {
    return this.ask('watch', { key })
  }

  /** Returns the results of the ring client's lookups since the last call. */
  lookups(): Promise<Lookups> {
    return this.ask('lookups')
  }

  /** Addresses of the replicas of each key, in the order of the ring. */
  pick(keys: readonly number[], operation: 'write' | 'write-no-extend' | 'read'): Promise<string[][]> {
    return this.ask('pick', { keys, lookup: operation })
  }

  /** dskit's own page of the ring. */
  async page(): Promise<{ readonly shards: readonly { readonly id: string; readonly state: string }[] }> {
    return JSON.parse(await this.ask<string>('page'))
  }

  /** Stops the store gracefully. */
  stop(): Promise<void> {
    return this.ask('stop')
  }

  /** Returns the full push/pull state, including tombstones. */
  async pairs(): Promise<readonly KvPair[]> {
    return decodeFullState(Buffer.from((await this.ask<string | null>('state')) ?? '', 'base64')).pairs
  }

  /** The metrics that have a value by now. */
  families(): Promise<Readonly<Record<string, MetricFamily>>> {
    return this.ask('families')
  }

  async metric(name: string): Promise<number> {
    return (await this.ask<Record<string, number>>('metrics', { names: [name] }))[name] ?? 0
  }
}
