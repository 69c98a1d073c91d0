/** The rings of one member: their defaults, their link to membership, and the routing of their requests. */

import type { Capability } from '@hearsay/runtime/internal'
import {
  assertOptions,
  type Checks,
  callable,
  checkedLater,
  given,
  hasMethods,
  internal,
  type MemberShutdown,
  mustWithoutValue,
  required,
  runsHearsay,
  type TimeLimit,
} from '@hearsay/runtime/internal'
import { assertOptionsObject, invalidCall } from '../arguments.ts'
import { invalidOptions, RingError } from '../errors.ts'
import { routingMarkOf, withOrigin, withRandomId } from '../instances/marks.ts'
import { ringDesc } from '../instances/merge-and-tombstones.ts'
import { FORGET_AFTER_TIMEOUTS } from '../instances/stated-settings.ts'
import { withoutWildcard } from '../instances/wildcard.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import { DEFAULT_HEARTBEAT_TIMEOUT_MS } from '../lookup/view-options.ts'
import { type MemberDeathWatch, type WatchDeathsOptions, watchDeaths } from '../members/watch-deaths.ts'
import { replicaDesc } from '../mimir/ha-tracker.ts'
import type { RingProblem } from '../moves/waits.ts'
import type { AskInstance } from '../options/ask-instance.ts'
import {
  type DefinedRingOptions,
  isRingDefinition,
  type OpenOptions,
  optionsOfDefinition,
  type RingDefinition,
} from '../options/ring-definition.ts'
import { type NodeRingOptions, type RingOptions, type RingStore, ringLoggerOf } from '../options/ring-options.ts'
import { partitionRingDesc } from '../partitions/merge-and-tombstones.ts'
import { PartitionRing } from '../partitions/partition-ring.ts'
import { CallQueue } from '../requests/call-queue.ts'
import { nodeSystem, type RingSystem } from '../system.ts'
import type { TokenStore } from '../tokens/tokens.ts'
import type { RingHandles } from './instance-slots.ts'
import { leaveRing } from './leave-within.ts'
import { MemberMoves, type MemberMovesOptions, type MemberSeeds } from './member-moves.ts'
import { MovedKeys } from './moved-keys.ts'
import { OwnedKeys, type OwnerKey, type RequestKey } from './owned-keys.ts'
import { Ring } from './ring.ts'
import { RingCache } from './ring-cache.ts'

/** Stands for a random instance id in tokens files, so that the next process finds and accepts them. */
const RANDOM_ID_IN_FILES = '(default)'

type RingInit = ConstructorParameters<typeof Ring>[0]

const omitsId = ({ instanceId, instance }: NodeRingOptions): boolean => (instanceId ?? instance?.id) === undefined

const omittedIn = (options: NodeRingOptions): RingHandles['omitted'] =>
  (['zone', 'address'] as const).filter((field) => (options[field] ?? options.instance?.[field]) === undefined)

function unreachable(instance: InstanceView): RingError {
  const reason =
    routingMarkOf(instance) === undefined
      ? 'no hearsay member runs it. Its process has ended, or is a Go program, which cannot answer requests'
      : 'its member is not in the cluster'
  return new RingError('INSTANCE_UNREACHABLE', `${instance.id} was not called: ${reason}`)
}

type RequestOwner = (
  member: string,
  name: string,
  body: unknown,
  time: Parameters<AskInstance>[3],
  key: RequestKey,
) => Promise<unknown>

/** How long a leave waits for queued calls to start before it leaves the rings, and at most half of its time. */
const WAITING_CALLS_MS = 10_000

/** @internal What rings use of a `Messaging`. */
export interface RingMessaging {
  connectRings(
    ownsKey: (key: RequestKey) => boolean,
    handling: (key: RequestKey, handler: Promise<unknown> | undefined, request: { revoke(): void }) => void,
  ): RequestOwner
  connectRingStreams(watchKey: (key: OwnerKey, moved: () => void) => () => void): RequestOwner
  readonly captureBody: NonNullable<RingOptions['captureBody']>
  readonly methods: MemberMovesOptions['messaging']
}

interface MemberSupport
  extends Readonly<Record<'isDskitTransport' | 'hasRandomName' | 'isInProcess' | 'hasInjectedSystem', boolean>> {
  readonly system: RingInit['system']
  readonly logger: MemberRingsOptions['logger']
}

interface RingsPart {
  readonly api: object
  readonly methods: object
  readonly capabilities?: readonly Capability[]
  connect(): void
  problems(): readonly RingProblem[]
}

/** Options of {@link MemberRings}. */
export interface MemberRingsOptions extends Pick<WatchDeathsOptions, 'store' | 'logger'> {
  /** A `Memberlist` from `@hearsay/membership` that has not been started. */
  readonly memberlist: WatchDeathsOptions['memberlist'] & {
    readonly address: string
    /** @internal */
    readonly phase: string
    /** @internal */
    readonly seeds: MemberSeeds
    /** @internal */
    reportMoves(report: () => string): void
    /** @internal */
    readonly shutdown: MemberShutdown
    /** @internal */
    readonly parts: { readonly messaging?: { readonly api: object }; rings?: RingsPart }
    /** @internal */
    storeSupport(): MemberSupport
  }
  /** That memberlist's `Messaging` from `@hearsay/messaging`, which requests need. It is also used if it is omitted. */
  readonly messaging?: { send(member: string, body: never): Promise<void> } | undefined
  /** Returns where an instance saves its tokens. Default: in the store's `DataDir`, if it has one. */
  readonly tokenStore?: ((key: string, instanceId: string) => TokenStore | undefined) | undefined
  /** Clocks, timers and the random source. Default: those of the memberlist. */
  readonly system?: RingInit['system']
  /** @internal The settings that only a node has. */
  readonly node?:
    | {
        readonly ringStore: RingStore
        /** Whether entries contain only the fields that dskit writes, and are never forgotten by default. */
        readonly followsMimir: boolean
        readonly allowForeignCodecs: boolean
        readonly hasRandomName: boolean
        tokensFile(path: string, instanceId: string): TokenStore | undefined
      }
    | undefined
}

const SAME_VERSION = 'of the same version as @hearsay/ring'
const checks: Checks<MemberRingsOptions> = {
  memberlist: required(mustWithoutValue(`a Memberlist ${SAME_VERSION}`, (value) => hasMethods(value, 'storeSupport'))),
  messaging: mustWithoutValue(`a Messaging ${SAME_VERSION}`, (value) => hasMethods(value, 'connectRings')),
  tokenStore: callable,
  store: checkedLater,
  logger: checkedLater,
  system: checkedLater,
  node: internal(checkedLater),
}

/**
 * Creates a member's rings with the defaults of `node.ring`. An instance has the member's name and address, is skipped
 * as soon as its member is declared dead, and is forgotten after ten heartbeat timeouts unless it is kept or may have
 * replicas of data. Create one for each memberlist, in place of `watchDeaths`, and before `memberlist.start()`, so
 * that the store keeps the seeds' rings.
 */
export class MemberRings {
  /** @internal What the rings add to a node. */
  readonly methods: {
    ring: MemberRings['get']
    rings: MemberRings['keys']
    partitionRing: MemberRings['partitionRing']
    partitionRingKeys: MemberRings['partitionRingKeys']
  } = {
    ring: this.get.bind(this),
    rings: () => this.keys(),
    partitionRing: this.partitionRing.bind(this),
    partitionRingKeys: () => this.partitionRingKeys(),
  }
  readonly #options: MemberRingsOptions
  readonly #store: RingStore
  /** Whether the rings are in etcd or Consul instead of the member's own store. */
  readonly #isExternal: boolean
  readonly #writesMarks: boolean
  readonly #deaths: MemberDeathWatch
  readonly #ownedKeys: OwnedKeys
  readonly #calls: CallQueue
  #moves: MemberMoves | undefined
  #captureBody: RingOptions['captureBody']
  #requestOwner: RequestOwner | undefined
  #openStream: RequestOwner | undefined
  // Invariant: `#ownedKeys` has exactly these rings.
  readonly #rings = new RingCache((ring) => this.#ownedKeys.remove(ring))
  // Invariant: a key keeps its ring.
  readonly #partitionRings = new Map<string, PartitionRing>()

  /** Throws {@link RingError} OPTION_INVALID. */
  constructor(options: MemberRingsOptions) {
    assertOptions(options, checks, invalidOptions())
    const { memberlist, store, messaging, node } = options
    const support = memberlist.storeSupport()
    const { logger = support.logger ?? false, system = support.hasInjectedSystem ? support.system : undefined } =
      options
    const problem = memberlist.parts.rings
      ? 'the memberlist already has a MemberRings. Share that one.'
      : messaging && messaging !== memberlist.parts.messaging?.api
        ? 'messaging belongs to another memberlist. Pass new Messaging(memberlist).'
        : undefined
    if (problem) throw new RingError('OPTION_INVALID', problem)
    if (memberlist.phase !== 'new')
      throw new RingError(
        'OPTION_INVALID',
        'the memberlist has already been started. Create MemberRings before memberlist.start().',
      )
    this.#options = { ...options, logger, system }
    this.#store = node?.ringStore ?? store
    this.#isExternal = this.#store !== store
    // Entries in an external store do not record their member: readers in other clusters would not know it, and treat
    // it as dead.
    const writesMarks = node?.allowForeignCodecs !== false && !this.#isExternal
    const deaths = watchDeaths({ isPartOfNode: node !== undefined, memberlist, store, writesMarks, logger, system })
    this.#writesMarks = writesMarks
    this.#deaths = deaths
    this.#calls = new CallQueue((system ?? nodeSystem) as RingSystem)
    if (!node) for (const type of [ringDesc, partitionRingDesc, replicaDesc]) store.declare?.(type)
    const reading = { store: this.#store, deaths, system, logger: false as const }
    const createReader = (key: string): Ring =>
      new Ring({ ...reading, key, instance: { id: memberlist.name, address: memberlist.address } })
    this.#ownedKeys = new OwnedKeys({
      deaths,
      system,
      address: () => memberlist.address,
      receivesFor: (instance) => deaths.memberOf(instance) === memberlist.name,
      storedKeys: () => this.keys(),
      holderOf: (key, id) => this.#moves?.find(key)?.holder(id),
      createReader,
    })
    memberlist.shutdown.clients.add({ leave: (limit) => this.#leave(limit), close: () => this.#stop() })
    memberlist.parts.rings = {
      api: this,
      methods: this.methods,
      // A dskit program may join over its transport at any time, and would read old heartbeats until new ones arrive.
      capabilities: !writesMarks
        ? []
        : support.isDskitTransport
          ? ['movesTogether']
          : ['movesTogether', 'impliesHeartbeats'],
      connect: () => this.#connect(createReader),
      problems: () => this.#moves?.problems() ?? [],
    }
  }

  #connect(createReader: (key: string) => Ring): void {
    const { memberlist, system = nodeSystem } = this.#options
    const messaging = memberlist.parts.messaging?.api as RingMessaging | undefined
    if (messaging === undefined) return
    this.#captureBody = messaging.captureBody
    this.#requestOwner = messaging.connectRings(
      (key) => this.#ownedKeys.owns(key),
      (key, handler, request) => 'instance' in key && this.#ownedKeys.holderOf(key)?.handling(handler, request),
    )
    const movedKeys = new MovedKeys(this.#ownedKeys)
    this.#openStream = messaging.connectRingStreams((key, moved) => movedKeys.watch(key, moved))
    if (!this.#writesMarks) return
    this.#moves = new MemberMoves({
      isInProcess: memberlist.storeSupport().isInProcess,
      memberlist,
      messaging: messaging.methods,
      deaths: this.#deaths,
      system: system as RingSystem,
      logger: ringLoggerOf(this.#options),
      createReader,
    })
  }

  /**
   * Returns the ring with this definition or key, like `node.ring`. Call it after `memberlist.start()`, which
   * determines the member's address.
   */
  get(definition: RingDefinition, options?: Omit<DefinedRingOptions, 'tokensFile'>): Ring
  get(key: string | RingDefinition, options?: Omit<NodeRingOptions, 'tokensFile'>): Ring
  get(ring: string | RingDefinition, options: NodeRingOptions = {}): Ring {
    assertOptionsObject('node.ring()', options, 'an object, such as { zone }')
    if (isRingDefinition(ring)) return this.#open(ring.key, optionsOfDefinition(ring, options))
    return this.#rings.usual(ring, options) ?? this.#open(ring, options)
  }

  #open(key: string, options: OpenOptions): Ring {
    return this.#rings.get(key, options, () => {
      const request = this.#requestOwner
      const ask: AskInstance | undefined =
        request &&
        ((instance, name, body, time, token, terms) => {
          if (token !== undefined)
            return request(this.#deaths.memberOf(instance), name, body, time, this.#ownedKeys.requestKey(ring, token))
          const member = this.#deaths.hearsayMemberOf(instance)
          if (member === undefined) return Promise.reject(unreachable(instance))
          return request(member, name, body, time, this.#ownedKeys.instanceKey(ring, instance, terms))
        })
      const full = { ...this.#withDefaults(key, options), ask, captureBody: this.#captureBody }
      const moves = this.#moves
      const handover: RingHandles['handover'] = moves && {
        moves: () => moves.of(key),
        ask: (to, name, body, time) =>
          request!(to.member, name, body, time, this.#ownedKeys.instanceKey(ring, to, to.terms)),
      }
      const open = this.#openStream
      const openStream: AskInstance | undefined =
        open &&
        ((owner, name, key, time, token) =>
          open(this.#deaths.memberOf(owner), name, key, time, this.#ownedKeys.requestKey(ring, token!)))
      const slots = this.#rings.slotsOf(key)
      const handles = { hasDefaultId: omitsId(options), omitted: omittedIn(options), slots, handover, openStream }
      const ring: Ring = new Ring(full, { ...handles, calls: this.#calls })
      return this.#ownedKeys.add(ring, full)
    })
  }

  /** Returns the keys of the rings in the store. */
  keys(): readonly string[] {
    return this.#store.ringKeys?.() ?? []
  }

  /** @internal Returns the keys of the partition rings in the store. */
  partitionRingKeys(): readonly string[] {
    // A custom store may ignore the argument.
    return [...new Set(this.#store.ringKeys?.('partitionRingDesc')).difference(new Set(this.keys()))]
  }

  /** Returns the Mimir or Tempo partition ring stored under `key`, like `node.partitionRing`. */
  partitionRing(key: string): PartitionRing
  partitionRing(key: string, extra?: unknown): PartitionRing {
    // `keys.map(node.partitionRing)` passes an index.
    if (extra !== undefined && typeof extra !== 'number')
      throw invalidCall('partitionRing()', 'takes only a key: pass options to own()')
    const { memberlist, logger, system } = this.#options
    return this.#partitionRings.getOrInsertComputed(
      key,
      () => new PartitionRing({ key, store: this.#store, logger, system, shutdown: memberlist.shutdown }),
    )
  }

  /** Leaves every ring, and then throws the first error. */
  async #leave(limit: TimeLimit): Promise<void> {
    // These calls were made before the leave, and may need this member's instances.
    if (this.#calls.hasWaiting)
      await limit.part(limit.atMost(2 * WAITING_CALLS_MS) / 2).run((signal) => this.#calls.whenEmpty(signal))
    const results = await Promise.allSettled(this.#rings.all().map((ring) => leaveRing(ring, limit)))
    await this.#moves?.reportMisses(limit)
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  /** Closes every ring without leaving it, and stops following the memberlist. */
  async close(): Promise<void> {
    try {
      await this.#rings.close()
    } finally {
      this.#moves?.close()
      this.#deaths.close()
    }
  }

  async #stop(): Promise<void> {
    this.#calls.close()
    this.#deaths.stop()
    this.#moves?.close()
    await this.#rings.close()
  }

  /** Whether other programs may have ring entries: true if the ring store is external or the cluster has Go members. */
  readonly #sharesRings = (): boolean =>
    this.#isExternal || this.#options.memberlist.members().some(({ incarnation }) => !runsHearsay(incarnation))

  #withDefaults(key: string, options: OpenOptions): RingInit {
    const { memberlist, logger, system, node } = this.#options
    const { isDskitTransport, hasRandomName, isInProcess } = memberlist.storeSupport()
    // Go programs can register in a ring only through etcd, Consul, or gossip over dskit's transport.
    const isShared = this.#isExternal || isDskitTransport
    const own = { id: memberlist.name, address: memberlist.address, zone: '', ...given(options.instance ?? {}) }
    const { instanceId = own.id, address = own.address, zone = own.zone, tokensFile, ...others } = options
    const { hasDefaultId, hasHostId, ...rest } = others
    const reachable = withoutWildcard(address, memberlist.address)
    const isNamedAfterMember = omitsId(options)
    const hasRandomId = isNamedAfterMember && (node?.hasRandomName ?? hasRandomName)
    const tokenStore = this.#tokenStore(key, hasRandomId ? RANDOM_ID_IN_FILES : instanceId, tokensFile)
    const { heartbeatTimeoutMs = DEFAULT_HEARTBEAT_TIMEOUT_MS } = options
    const forgetAfterMs = node?.followsMimir ? Number.POSITIVE_INFINITY : FORGET_AFTER_TIMEOUTS * heartbeatTimeoutMs
    let versions = options.instance?.versions
    if (isShared && !node?.followsMimir) versions = withOrigin(versions, memberlist)
    if (hasRandomId && (!node?.followsMimir || this.#writesMarks)) versions = withRandomId(versions, memberlist)
    return {
      ...rest,
      isPartOfNode: true,
      hasRandomId,
      needsSavedStore: !this.#isExternal && !isInProcess,
      isZoneOptional: options.isZoneOptional ?? (node?.followsMimir && !options.isDefined),
      isNamedAfterHost: hasHostId,
      sharesRing: (hasDefaultId || isNamedAfterMember) && isShared ? this.#sharesRings : undefined,
      autoForgetAfterMs: options.autoForgetAfterMs ?? forgetAfterMs,
      autoForgetOnlyHearsay: isShared && options.autoForgetAfterMs === undefined,
      autoForgetSparesData: options.autoForgetAfterMs === undefined,
      key,
      store: this.#store,
      deaths: this.#deaths,
      instance: { ...own, ...(versions && { versions }), id: instanceId, address: reachable, zone },
      ...(tokenStore && { tokenStore }),
      system,
      logger,
    }
  }

  #tokenStore(key: string, instanceId: string, path: string | undefined): TokenStore | undefined {
    const { store, tokenStore = (store as RingStore).files?.tokenStore, node } = this.#options
    if (path === undefined) return tokenStore?.(key, instanceId) as TokenStore | undefined
    if (node) return node.tokensFile(path, instanceId)
    throw new RingError('OPTION_INVALID', 'tokensFile: only a node has this option. Pass tokenStore to MemberRings.')
  }
}
