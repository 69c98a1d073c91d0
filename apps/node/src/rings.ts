/** The hash rings of a node. */
import type { Memberlist } from '@hearsay/membership'
import { clustersMerged, startedAtMs } from '@hearsay/membership/internal'
import { MessagingError } from '@hearsay/messaging'
import type { DataDir } from '@hearsay/persistence'
import { TokensFile } from '@hearsay/persistence/internal'
import { type RingOptions as FullRingOptions, PartitionRing, Ring, type RingStore } from '@hearsay/ring'
import { RingCache, RingMembers } from '@hearsay/ring/internal'
import { isWildcard, parseAddress } from '@hearsay/transport'
import type { HearsayNode, RingOptions } from './node.ts'
import { type Settings, withUnixTime } from './options.ts'

/** In most rings of Mimir, a silent member is removed after ten heartbeat timeouts. */
const FORGET_AFTER_TIMEOUTS = 10

type RingNode = Pick<HearsayNode, 'name' | 'address' | 'kv' | 'request'>

export class Rings {
  readonly store: RingStore
  readonly #node: RingNode
  readonly #settings: Settings
  readonly #members: RingMembers
  readonly #dataDir: DataDir | undefined
  readonly #rings = new RingCache()
  readonly #partitionRings = new Map<string, PartitionRing>()

  constructor(node: RingNode, memberlist: Memberlist, settings: Settings, dataDir: DataDir | undefined) {
    this.#dataDir = dataDir
    this.#node = node
    this.#settings = settings
    const { ringStore = node.kv } = settings
    this.store = typeof ringStore === 'function' ? ringStore(node.kv) : ringStore
    this.#members = new RingMembers({
      memberlist,
      store: node.kv,
      request: (...request) => node.request(...request),
      unreachable: (message) => new MessagingError('UNREACHABLE', message),
      runsHearsay: (incarnation) => startedAtMs(incarnation) !== undefined,
      // Instances in another store may belong to other clusters, where a marked one would count as dead.
      writesMarks: settings.allowForeignCodecs && this.store === node.kv,
      warnOfMerge: (message, fields) => settings.logger?.warn(message, { ...fields, ...clustersMerged }),
      system: withUnixTime(settings),
    })
  }

  get(key: string, options: RingOptions): Ring {
    return this.#rings.get(key, options, () => new Ring(this.#fullOptions(key, options)))
  }

  partitionRing(key: string): PartitionRing {
    const options = { key, store: this.store, logger: this.#settings.logger, system: withUnixTime(this.#settings) }
    const known = this.#partitionRings.get(key) ?? new PartitionRing(options)
    this.#partitionRings.set(key, known)
    return known
  }

  all(): readonly Ring[] {
    return this.#rings.all()
  }

  async close(): Promise<void> {
    this.#members.close()
    for (const ring of this.all()) await ring.close()
  }

  #fullOptions(key: string, options: RingOptions): FullRingOptions {
    const { name, address: nodeAddress } = this.#node
    const { logger, system, profile } = this.#settings
    const { instanceId = name, address = nodeAddress, zone = '', tokensFile, ...rest } = options
    // Clients would connect to their own host.
    if (isWildcard(parseAddress(address)?.ip ?? address))
      logger?.warn(
        'the ring instance has a wildcard address, which clients cannot connect to; set address to a routable address of this host',
        {
          ring: key,
          instance: instanceId,
          address,
          code: 'HEARSAY_RING_ADDRESS_WILDCARD',
        },
      )
    const tokenStore =
      tokensFile === undefined
        ? this.#dataDir?.tokenStore(key, instanceId)
        : new TokensFile(tokensFile, instanceId, logger, system?.disk)
    const { heartbeatTimeoutMs = 60_000 } = options
    const forgetAfterMs = profile === 'mimir' ? Number.POSITIVE_INFINITY : FORGET_AFTER_TIMEOUTS * heartbeatTimeoutMs
    return {
      ...rest,
      autoForgetAfterMs: options.autoForgetAfterMs ?? forgetAfterMs,
      key,
      store: this.store,
      deaths: this.#members,
      ask: (...request) => this.#members.ask(...request),
      instance: { id: instanceId, address, zone },
      ...(tokenStore && { tokenStore }),
      system: withUnixTime(this.#settings),
      ...(logger && { logger }),
    }
  }
}
