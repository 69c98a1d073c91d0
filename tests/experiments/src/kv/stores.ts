/** The stores of a run: one production store per process, running on that process's virtual time. */
import { setMaxListeners } from 'node:events'
import { asUnixMs, type KvPeers, KvStore, type KvSystem } from '@hearsay/kv'
import type { Delegate, DelegateHost } from '@hearsay/membership'
import type { MessagingError } from '@hearsay/messaging'
import { ringDesc } from '@hearsay/ring'
import { type Cluster, isUp, type SimNode, type SimProcess } from '@hearsay/simulator'
import { StoreConnections } from '../store-connections/connections.ts'
import type { Depths, KvObserver, StoreView } from './observer.ts'
import { EntryReading, type Reading, readState } from './reading.ts'

/** Options for creating the stores of a run. */
export interface ShelfOptions {
  readonly cluster: Cluster
  /** Whether a member has connections. Others behave as members of memberlist. */
  readonly isConnected: (node: SimNode) => boolean
  readonly keptMs: number
  readonly inboxPairsPerKey: number
  readonly mergeSliceMs: number
  /** Returns the offset of a member's wall clock. */
  readonly skewMs: (node: SimNode) => number
  /** Whether a process restores the last snapshot of its predecessor. */
  readonly isRestored: (process: SimProcess) => boolean
  /** Notified of store events. */
  readonly observer: Required<Pick<KvObserver, 'queued' | 'changed' | 'purged'>>
}

/**
 * The store only logs a listener's error. This makes an error in an invariant fail the run, as an unhandled rejection
 * does.
 */
function loudly(observe: () => void): void {
  try {
    observe()
  } catch (error) {
    void Promise.reject(error)
  }
}

/** The store of one simulated process. */
export class SimStore implements StoreView {
  readonly store: KvStore
  readonly node: SimNode
  readonly life: number
  /** The last incarnation of the previous process. A member that knows a later incarnation knows this process. */
  readonly formerIncarnation: number
  readonly writer: string
  /** The clocks, timers and random source of the process. */
  readonly system: SimProcess['system']
  readonly wallNow: () => number
  /** Messages on connections that were acknowledged, and those that failed. */
  acknowledgedCount = 0
  failedCount = 0
  /** Members that this store is known to reach by gossip only. */
  #gossipOnly: () => readonly string[] = () => []

  constructor({ node, life, system }: SimProcess, options: ShelfOptions) {
    this.system = system
    this.node = node
    this.life = life
    this.formerIncarnation = life === 0 ? 0 : node.machine.self.incarnation
    this.writer = `${node.name}/${life}`
    const { keptMs, inboxPairsPerKey, mergeSliceMs, observer } = options
    const own: KvSystem = { ...system, wallNow: () => asUnixMs(system.wallNow() + options.skewMs(node)) }
    this.wallNow = own.wallNow
    this.store = new KvStore({
      system: own,
      writer: this.writer,
      types: [ringDesc],
      leftIngestersTimeoutMs: keptMs,
      obsoleteEntriesTimeoutMs: keptMs,
      inboxPairsPerKey,
      mergeSliceMs,
    })
    // Each pending wait listens for the store to close, and a run has many of them.
    setMaxListeners(0, this.store.closing)
    this.store.on('purged', (key) => loudly(() => observer.purged(this, key)))
    this.store.on('change', ({ key, codecId, change, origin }) =>
      loudly(() => {
        const type = this.store.type(codecId)
        const reading = this.read(key)
        if (type && reading) observer.changed({ store: this, key, origin, change: readState(type, change), reading })
      }),
    )
  }

  get member(): string {
    return this.node.name
  }

  get isUp(): boolean {
    return this.node.life === this.life && isUp(this.node)
  }

  get clockMs(): number {
    return this.system.now()
  }

  keys(): readonly string[] {
    return this.store.keys()
  }

  read(key: string): Reading | undefined {
    const entry = this.store.storedEntry(key)
    return entry && new EntryReading(entry)
  }

  isGossiping(): boolean {
    // Among members with connections, gossip is only the fallback, which has separate invariants.
    return this.#gossipOnly().length > 0
  }

  depths(): Depths {
    const { messagesInBroadcastQueue, messagesInBroadcastQueueBytes, inboxPairs, inboxBytes } = this.store.metrics()
    const { local, gossip } = messagesInBroadcastQueue
    return { local, relayed: gossip, queuedBytes: messagesInBroadcastQueueBytes, inboxPairs, inboxBytes }
  }

  /** Returns the delegates of the process: the store's own, and one that observes its gossip. */
  delegate({ observer: { queued }, isConnected }: ShelfOptions, connections: StoreConnections): Delegate {
    const own = this.store.delegate()
    return {
      ...own,
      attach: (host) => {
        this.#gossipOnly = host.memberNames
        own.attach({
          ...host,
          peers: isConnected(this.node) ? this.#connect(connections, host) : undefined,
          broadcast: (item) => {
            const { key, version, class: lane, names } = item
            queued({ store: this, key, version, class: lane, names })
            host.broadcast(item)
          },
        })
      },
    }
  }

  /**
   * A store learns from a refused connection that a member only gossips, and may forget it when that member fails or
   * leaves.
   */
  #connect(connections: StoreConnections, { memberNames }: DelegateHost): KvPeers {
    const { onPeerMessage, peersChanged } = this.store.delegate()
    const links = new Map<string, { isRefused: boolean }>()
    this.#gossipOnly = () => memberNames().filter((name) => links.get(name)?.isRefused)
    const peers = connections.open(this, {
      onPeerMessage,
      peersChanged: () => {
        for (const name of links.keys()) if (!memberNames().includes(name)) links.delete(name)
        peersChanged()
      },
    })
    const send: KvPeers['send'] = (member, payload) => {
      const link = links.get(member) ?? { isRefused: false }
      links.set(member, link)
      const sent = peers.send(member, payload)
      sent.then(
        () => this.acknowledgedCount++,
        ({ code }: MessagingError) => {
          link.isRefused = code === 'NOT_SUPPORTED'
          if (!link.isRefused) this.failedCount++
        },
      )
      return sent
    }
    return { ...peers, send }
  }
}

/** All stores created during a run, and their snapshots. */
export class Stores {
  readonly all: SimStore[] = []
  /** Numbers of processes that restored their predecessor's snapshot, and that started empty. */
  restoredCount = 0
  emptyCount = 0
  readonly #connections: StoreConnections
  readonly #options: ShelfOptions
  readonly #current = new Map<string, SimStore>()
  readonly #snapshots = new Map<number, Uint8Array>()

  constructor(options: ShelfOptions) {
    this.#options = options
    const { cluster } = options
    this.#connections = new StoreConnections({
      cluster,
      faultOf: (from, to) => (cluster.network.isCut(from, to) ? 'stalled' : undefined),
      hasRelays: true,
    })
  }

  /** Creates the store of a new process, and returns its delegates. */
  open(process: SimProcess): readonly Delegate[] {
    const store = new SimStore(process, this.#options)
    const snapshot = this.#snapshots.get(process.node.index)
    if (process.life > 0) {
      if (snapshot !== undefined && this.#options.isRestored(process)) {
        store.store.restore(snapshot)
        this.restoredCount++
      } else this.emptyCount++
    }
    this.all.push(store)
    this.#current.set(store.member, store)
    return [store.delegate(this.#options, this.#connections)]
  }

  /** The store of a member, or the one that its last process had. */
  of(member: string): SimStore | undefined {
    return this.#current.get(member)
  }

  /** The stores of the running members. */
  get up(): SimStore[] {
    return this.all.filter((store) => store.isUp)
  }

  /** Takes a snapshot of every store that can be saved. */
  save(): void {
    for (const { node, store } of this.up) this.#snapshots.set(node.index, store.snapshot())
  }
}
