/** The hash rings of a node. */
import type { Memberlist } from '@hearsay/membership'
import { MessagingError } from '@hearsay/messaging'
import type { MessagingFacade } from '@hearsay/messaging/internal'
import type { DataDir } from '@hearsay/persistence'
import { TokensFile } from '@hearsay/persistence/internal'
import {
  type AskInstance,
  type MemberDeathWatch,
  PartitionRing,
  Ring,
  type RingStore,
  watchDeaths,
} from '@hearsay/ring'
import { OwnedKeys, RingCache, withOrigin, withRandomId } from '@hearsay/ring/internal'
import { given } from '@hearsay/runtime'
import { isClockIncarnation } from '@hearsay/runtime/internal'
import { isWildcard, parseAddress, type Transport } from '@hearsay/transport'
import type { HearsayNode, RingOptions } from './node.ts'
import type { Settings } from './options.ts'

/** Number of heartbeat timeouts after which an unresponsive instance is removed, as in most of Mimir's rings. */
const FORGET_AFTER_TIMEOUTS = 10
/** Stands for a random instance id in tokens files, so that the next process finds and accepts them. */
const RANDOM_ID_IN_FILES = '(default)'

type RingNode = Pick<HearsayNode, 'name' | 'address' | 'kv' | 'member' | 'members' | 'rings'>

export class Rings {
  readonly store: RingStore
  readonly #node: RingNode
  readonly #messages: MessagingFacade
  readonly #ownedKeys: OwnedKeys
  readonly #settings: Settings
  readonly #deaths: MemberDeathWatch
  readonly #dataDir: DataDir | undefined
  /**
   * Whether Go programs can register in these rings, which requires etcd, Consul, or gossip over dskit's TCP transport.
   */
  readonly #isShared: boolean
  readonly #rings = new RingCache()
  readonly #partitionRings = new Map<string, PartitionRing>()

  constructor(
    node: RingNode,
    memberlist: Memberlist,
    messages: MessagingFacade,
    transport: Transport,
    settings: Settings,
    dataDir: DataDir | undefined,
  ) {
    this.#dataDir = dataDir
    this.#node = node
    this.#messages = messages
    this.#settings = settings
    const { ringStore = node.kv } = settings
    this.store = typeof ringStore === 'function' ? ringStore(node.kv) : ringStore
    this.#isShared = this.store !== node.kv || transport.carriedPackets !== undefined
    this.#deaths = watchDeaths({
      isPartOfNode: true,
      memberlist,
      store: node.kv,
      // Entries in an external store do not record their member: readers in other clusters would not know it, and treat
      // it as dead.
      writesMarks: settings.allowForeignCodecs && this.store === node.kv,
      logger: settings.logger,
      system: settings.system,
    })
    const reading = { store: this.store, deaths: this.#deaths, system: settings.system }
    this.#ownedKeys = new OwnedKeys({
      deaths: this.#deaths,
      system: settings.system,
      address: () => node.address,
      receivesFor: (instance) => this.#deaths.memberOf(instance) === node.name,
      storedKeys: () => node.rings(),
      createReader: (key) => new Ring({ ...reading, key, instance: { id: node.name, address: node.address } }),
    })
    messages.messaging.ownsKey = (key) => this.#ownedKeys.owns(key)
  }

  get(key: string, options: RingOptions): Ring {
    return this.#rings.get(key, options, () => {
      const full = { ...this.#fullOptions(key, options), ask: this.#askIn(() => ring) }
      const ring: Ring = new Ring(full)
      return this.#ownedKeys.add(ring, full)
    })
  }

  partitionRing(key: string): PartitionRing {
    const options = { key, store: this.store, logger: this.#settings.logger, system: this.#settings.system }
    const known = this.#partitionRings.get(key) ?? new PartitionRing(options)
    this.#partitionRings.set(key, known)
    return known
  }

  all(): readonly Ring[] {
    return this.#rings.all()
  }

  async close(): Promise<void> {
    this.#deaths.close()
    for (const ring of this.all()) await ring.close()
  }

  #askIn(ring: () => Ring): AskInstance {
    return (instance, name, body, time, token) => {
      const member = this.#deaths.memberOf(instance)
      const key = this.#ownedKeys.requestKey(ring(), token!)
      if (this.#node.member(member)?.status !== 'suspect')
        return this.#messages.request(member, name, body, time, undefined, key)
      // Fail fast: a connection to a crashed host stays open, and a request sent on it could not be retried on the next
      // owner.
      const message = `${member} is suspected of having failed, so the request was not sent`
      return Promise.reject(new MessagingError('UNREACHABLE', message))
    }
  }

  /** Whether other programs may have ring entries: true if the ring store is external or the cluster has Go members. */
  readonly #sharesRings = (): boolean =>
    this.store !== this.#node.kv || this.#node.members().some(({ incarnation }) => !isClockIncarnation(incarnation))

  #fullOptions(key: string, options: RingOptions): ConstructorParameters<typeof Ring>[0] {
    const { name, address: nodeAddress } = this.#node
    const { logger, system, profile, hasRandomName, allowForeignCodecs } = this.#settings
    const own = { id: name, address: nodeAddress, zone: '', ...given(options.instance ?? {}) }
    const { instanceId = own.id, address = own.address, zone = own.zone, tokensFile, hasDefaultId, ...rest } = options
    // With a wildcard address, clients would connect to their own host.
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
    const isNamedAfterNode = (options.instanceId ?? options.instance?.id) === undefined
    const hasRandomId = isNamedAfterNode && hasRandomName
    const idInFiles = hasRandomId ? RANDOM_ID_IN_FILES : instanceId
    const tokenStore =
      tokensFile === undefined
        ? this.#dataDir?.tokenStore(key, idInFiles)
        : new TokensFile(tokensFile, idInFiles, logger, system?.disk)
    const { heartbeatTimeoutMs = 60_000 } = options
    const forgetAfterMs = profile === 'mimir' ? Number.POSITIVE_INFINITY : FORGET_AFTER_TIMEOUTS * heartbeatTimeoutMs
    // Under `mimir`, ring entries contain only the fields that dskit writes.
    let versions = options.instance?.versions
    if (this.#isShared && profile !== 'mimir') versions = withOrigin(versions)
    if (hasRandomId && (profile !== 'mimir' || (allowForeignCodecs && this.store === this.#node.kv)))
      versions = withRandomId(versions, this.#node)
    const isIdDefault = hasDefaultId || isNamedAfterNode
    return {
      ...rest,
      isPartOfNode: true,
      hasRandomId,
      sharesRing: isIdDefault && this.#isShared ? this.#sharesRings : undefined,
      autoForgetAfterMs: options.autoForgetAfterMs ?? forgetAfterMs,
      autoForgetOnlyHearsay: this.#isShared && options.autoForgetAfterMs === undefined,
      key,
      store: this.store,
      deaths: this.#deaths,
      instance: { ...own, ...(versions && { versions }), id: instanceId, address, zone },
      ...(tokenStore && { tokenStore }),
      system,
      ...(logger && { logger }),
    }
  }
}
