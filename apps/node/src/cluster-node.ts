/** Composes the transport, membership, messaging, store and rings into a node. */

import { SeedJoiner } from '@hearsay/discovery'
import { CountingResolver, seedOptionNames } from '@hearsay/discovery/internal'
import { type Replication, replicate } from '@hearsay/kv'
import { Histogram, isStorePair, type StoreMethods } from '@hearsay/kv/internal'
import { type JoinResult, Memberlist, nodeSystem, type SpreadResult, type ZoneRouting } from '@hearsay/membership'
import { alertmanagerRelay, alertmanagerStateRelay, hasTags, invalidCall, NodeView } from '@hearsay/membership/internal'
import { Messaging } from '@hearsay/messaging'
import { DataDir } from '@hearsay/persistence'
import type { MemberRings } from '@hearsay/ring'
import { DelayTracker } from '@hearsay/ring/internal'
import { pick } from '@hearsay/runtime/internal'
import { decodeTags } from '@hearsay/serf'
import { SerfMember } from '@hearsay/serf/internal'
import { diagnostics } from './diagnostics.ts'
import { joinError, NodeError } from './errors.ts'
import type { Abortable, HearsayNode, LeaveOptions, NodeMetrics } from './node.ts'
import { checkLeaveOptions, memberlistOptions, otherProgram, type Settings, withZone, zoneRouting } from './options.ts'
import { createRings } from './rings.ts'
import { createStore } from './store.ts'
import { createTransport } from './transport.ts'

type PartMethods = Messaging['methods'] & StoreMethods & MemberRings['methods']

/** The constructor assigns the methods of the parts. */
const NodeWithParts = NodeView as new (memberlist: Memberlist) => NodeView & PartMethods

/** @internal */
export class ClusterNode extends NodeWithParts implements HearsayNode {
  readonly serf: SerfMember | undefined
  readonly #settings: Settings
  readonly #memberlist: Memberlist
  readonly #resolver: CountingResolver
  readonly #seeds: SeedJoiner
  readonly #delays: DelayTracker | undefined
  readonly #routing: ZoneRouting | undefined

  constructor(settings: Settings) {
    const { name, logger, dataDir: path, snapshotIntervalMs, propagationDelayTracker, system = nodeSystem() } = settings
    const program = otherProgram(settings)
    const routing = zoneRouting(settings)
    const transport = createTransport(settings, () => this.#seeds.ips())
    const seedOf = (host: string) => this.seeds().find(({ seed }) => seed.includes(host))?.seed
    const resolver = new CountingResolver(system.resolver, seedOf)
    const memberlist = new Memberlist({
      ...memberlistOptions(settings, transport, routing),
      system: { ...system, resolver },
      ...(program === 'serf' && { decodeTags }),
      hasInjectedSystem: settings.system !== undefined,
    })
    super(memberlist)
    this.#settings = settings
    this.#memberlist = memberlist
    this.#resolver = resolver
    this.#routing = routing

    const store = createStore(settings, memberlist.bootId)
    if (path !== undefined) new DataDir({ path, name, store, snapshotIntervalMs, logger, system })
    const messaging = new Messaging(memberlist, {
      node: {
        payloadError: (payload, isOnConnection) => payloadError(settings, payload, isOnConnection),
        unknownEvent: (message) => new NodeError('EVENT_UNKNOWN', message),
      },
    })
    const replication = replicate(store, {
      memberlist,
      flushTimeoutMs: settings.flushTimeoutMs,
      node: { replication: settings.kvTraffic ? (settings.replication ?? 'direct') : 'none' },
    }) as Replication & { readonly methods: StoreMethods }
    if (program === 'serf') this.serf = new SerfMember(memberlist, settings, system.random)
    if (program === 'alertmanager')
      memberlist.use(alertmanagerRelay(memberlist, system)).use(alertmanagerStateRelay(memberlist, system))
    const rings = createRings(settings, memberlist, store)
    const methods: PartMethods = { ...messaging.methods, ...replication.methods, ...rings.methods }
    Object.assign(this, methods)

    memberlist.on('member', (event) => diagnostics['hearsay:member'].publish({ node: this, event }))
    store.on(
      'change',
      (change) => diagnostics['hearsay:kv'].publish({ node: this, change }),
      () => diagnostics['hearsay:kv'].hasSubscribers,
    )
    if (propagationDelayTracker) {
      const delays = new DelayTracker(
        { name, kv: store, delays: new Histogram() },
        propagationDelayTracker,
        logger,
        system,
      )
      memberlist.shutdown.clients.add({ leave: async () => delays.close(), close: () => delays.close() })
      this.#delays = delays
    }
    this.#seeds = new SeedJoiner(memberlist, {
      ...pick(settings, ...seedOptionNames, 'logger', 'system'),
      onOutcome: (status) => diagnostics['hearsay:seed'].publish({ node: this, status }),
      onFailure: (failure) => settings.onJoinFailed?.(joinError(failure)),
    })
    memberlist.shutdown.goodbyeTimeoutMs = settings.goodbyeTimeoutMs
    memberlist.shutdown.onClosed = () => diagnostics['hearsay:close'].publish({ node: this })
  }

  /** Starts listening, tries each seed once, and keeps retrying in the background. */
  async start(): Promise<void> {
    await this.#memberlist.start({ join: this.#seeds })
    this.#delays?.start()
    diagnostics['hearsay:start'].publish({ node: this })
  }

  join(seeds: readonly string[], options?: Abortable): Promise<JoinResult> {
    return this.#memberlist.join(seeds, options)
  }

  updateMeta(meta: Uint8Array, options?: Abortable): Promise<SpreadResult> {
    if (!this.serf && hasTags(this.#settings))
      return Promise.reject(
        new NodeError(
          'CONFIG_INVALID',
          'updateMeta would erase the tags of this member. Use publish() for data that changes.',
        ),
      )
    return this.#memberlist.updateMeta(withZone(this.#settings, meta), options)
  }

  override metrics(): NodeMetrics {
    const { zone, role = 'member' } = this.#settings.zoneAwareRouting ?? {}
    return {
      ...(super.metrics() as Omit<NodeMetrics, 'nameLookups'>),
      nameLookups: this.#resolver.metrics,
      ...(this.#delays && { propagationDelay: this.#delays.metrics }),
      ...(this.#routing && zone !== undefined && { zoneRouting: { role, zone, ...this.#routing.metrics } }),
    }
  }

  async leave(options: LeaveOptions = {}): Promise<void> {
    checkLeaveOptions(options)
    return this.#memberlist.shutdown.leave(options)
  }

  close(options?: unknown): Promise<void> {
    // As a listener or a hook, this receives signal names, events and servers, so only likely options are rejected.
    if (Object.keys(Object(options)).some((name) => /^(graceful|force|leave|drain|timeoutMs)/.test(name)))
      return Promise.reject(
        invalidCall('node.close()', 'takes no options, and stops at once: use leave() to stop gracefully'),
      )
    return this.#memberlist.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#memberlist[Symbol.asyncDispose]()
  }

  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return { ...this.#memberlist.summary(), bootId: this.bootId, joined: this.joined }
  }
}

/** Rejects a payload that receivers would misinterpret. */
function payloadError(settings: Settings, payload: Uint8Array, isOnConnection: boolean): NodeError | undefined {
  const program = otherProgram(settings)
  const hint = program === 'serf' ? '. Use node.serf.event() instead.' : ''
  if (program !== undefined)
    return new NodeError(
      'PAYLOAD_FOREIGN',
      `cannot send application messages under the ${program} profile: its members would parse them as their own protocol${hint}`,
    )
  if (!isOnConnection && settings.kvTraffic && isStorePair(payload))
    return new NodeError(
      'PAYLOAD_AMBIGUOUS',
      'the payload is also a valid key-value store update, so receivers would merge it. Prefix it with an extra byte.',
    )
  return undefined
}
