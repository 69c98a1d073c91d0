/** The hash rings of a node. */
import type { Memberlist } from '@hearsay/membership'
import type { DataDir } from '@hearsay/persistence'
import { TokensFile } from '@hearsay/persistence/internal'
import { type DeathWatch, type RingOptions as FullRingOptions, Ring } from '@hearsay/ring'
import { memberOfInstance } from '@hearsay/ring/internal'
import { isWildcard, parseAddress } from '@hearsay/transport'
import type { HearsayNode, RingOptions } from './node.ts'
import { type Settings, withUnixTime } from './options.ts'

/** In most rings of Mimir, a silent member is removed after ten heartbeat timeouts. */
const FORGET_AFTER_TIMEOUTS = 10

/** One ring object for each key and options. */
export class Rings {
  readonly #node: Pick<HearsayNode, 'name' | 'address' | 'kv' | 'request'>
  readonly #memberlist: Pick<Memberlist, 'member' | 'members'>
  readonly #settings: Settings
  readonly #deadMembers: DeathWatch
  readonly #dataDir: DataDir | undefined
  /** By key and options. */
  readonly #rings = new Map<string, Ring>()
  /** The newest ring of each key. */
  readonly #latest = new Map<string, Ring>()

  constructor(
    node: Pick<HearsayNode, 'name' | 'address' | 'kv' | 'request'>,
    memberlist: Pick<Memberlist, 'member' | 'members'>,
    settings: Settings,
    deadMembers: DeathWatch,
    dataDir: DataDir | undefined,
  ) {
    this.#dataDir = dataDir
    this.#node = node
    this.#memberlist = memberlist
    this.#settings = settings
    this.#deadMembers = deadMembers
  }

  /** Without options, the ring of that key in which we take part, or else the newest one. */
  get(key: string, options: RingOptions): Ring {
    const given = Object.entries(options).filter(([, value]) => value !== undefined)
    const usual = given.length === 0 ? this.#usual(key) : undefined
    if (usual) return usual
    const id = JSON.stringify([key, given.sort(([a], [b]) => (a < b ? -1 : 1))])
    const known = this.#rings.get(id)
    if (known) return known
    const ring = new Ring(this.#fullOptions(key, options))
    this.#rings.set(id, ring)
    this.#latest.set(key, ring)
    return ring
  }

  all(): readonly Ring[] {
    return [...this.#rings.values()]
  }

  #usual(key: string): Ring | undefined {
    const latest = this.#latest.get(key)
    if (latest === undefined || latest.isJoined) return latest
    return this.all().find((ring) => ring.key === key && ring.isJoined) ?? latest
  }

  #fullOptions(key: string, options: RingOptions): FullRingOptions {
    const { name, address: nodeAddress, kv } = this.#node
    const { logger, system, profile } = this.#settings
    const { instanceId = name, address = nodeAddress, zone = '', tokensFile, ...rest } = options
    // Clients would connect to their own host.
    if (isWildcard(parseAddress(address)?.ip ?? address))
      logger?.warn(
        'the address of an instance means "every address" and tells clients nothing; name one of this host',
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
      store: kv,
      deaths: this.#deadMembers,
      ask: (instance, request, body, time) =>
        this.#node.request(memberOfInstance(instance, this.#memberlist), request, body, time),
      instance: { id: instanceId, address, zone },
      ...(tokenStore && { tokenStore }),
      system: withUnixTime(this.#settings),
      ...(logger && { logger }),
    }
  }
}
