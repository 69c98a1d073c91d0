/** The life cycle of a replicated store: attaching it, waiting for the seeds' state, and leaving the cluster. */

import type { MemberEvent, Memberlist } from '@hearsay/membership'
import {
  abortSignal,
  advertises,
  assertOptions,
  type Checks,
  must,
  pause,
  runsHearsay,
  startedAtMs,
} from '@hearsay/runtime/internal'
import type { PublishedState } from '../published/published-state.ts'
import { type Publishing, publishedState, publishingOf } from '../published/publishing.ts'
import type { KvStore } from '../store/kv-store.ts'
import type { Standing } from '../store/own-writes.ts'
import type { Channel } from '../sync/channel.ts'
import type { KvDelegate, KvPeers } from '../types/delegate.ts'
import { KvError } from '../types/errors.ts'
import { invalidOptions } from '../types/options.ts'
import { register } from '../values/register.ts'
import { awaitDelivery } from './delivery.ts'
import { ExpectedMembers } from './expected-members.ts'
import type { StoreConnections, StoreMessaging } from './messaging-port.ts'
import { isStorePair } from './shared-channel.ts'
import { StoreLeave } from './store-leave.ts'
import { WriteSafety } from './write-safety.ts'

const POLL_MS = 10
/** Maximum number of hearsay members that a new member asks for the types that its Go seed lacks. */
const MAX_FETCH_ATTEMPTS = 3

export interface LeaveOptions {
  /** Maximum time for the whole leave, in milliseconds. Default: each step has its own timeout. */
  readonly timeoutMs?: number | undefined
  /** Ends the waiting at once, like an expired timeout. */
  readonly signal?: AbortSignal | undefined
}

export const leaveChecks: Checks<LeaveOptions> = {
  timeoutMs: must('a number of at least 0', (value) => typeof value === 'number' && value >= 0),
  signal: abortSignal,
}

/** The result of `replicate`. It needs no closing: replication ends when the store or the memberlist closes. */
export interface Replication extends Publishing {
  /**
   * Resolves when the state of the seeds that have answered is readable. `memberlist.start({ join })` and
   * `memberlist.join()` wait for this themselves. Rejects with NO_HOST before the start, and with STOPPED after a
   * close.
   */
  ready(): Promise<void>
  /**
   * Does the same as `memberlist.leave()`, which hands the store to a member that stays, and stops all parts. Rejects
   * like {@link ready}, and with WRITES_UNCONFIRMED if other members or a `DataDir` were meant to have this member's
   * writes, and they are neither confirmed nor saved.
   */
  leave(options?: LeaveOptions): Promise<void>
}

/** The settings that only a node has. */
export interface NodeRole {
  /** With `none`, the store stays local, and only messaging takes part in the leave. */
  readonly replication: 'direct' | 'gossip' | 'none'
}

/** What the store adds to a node. */
export interface StoreMethods extends Publishing {
  readonly kv: KvStore
  readonly isGossipOnly: boolean
  sends(): boolean
}

interface Settings {
  readonly memberlist: Memberlist
  readonly flushTimeoutMs?: number | undefined
  readonly node?: NodeRole | undefined
}

/** Without messaging, the store treats every member as it treats a Go member. */
const noConnections: KvPeers = {
  names: () => [],
  send: () => Promise.reject(Object.assign(new Error('this member has no messaging'), { code: 'NOT_SUPPORTED' })),
}

/** @internal Kept out of the declarations, because this package does not depend on membership. */
export class StoreReplication implements Replication {
  readonly publish: Publishing['publish']
  readonly unpublish: Publishing['unpublish']
  readonly published: Publishing['published']
  readonly watchPublished: Publishing['watchPublished']
  /** What the store adds to a node. */
  readonly methods: StoreMethods
  readonly #store: KvStore
  readonly #settings: Settings
  readonly #delegate: Required<KvDelegate>
  readonly #published: PublishedState
  #connections: StoreConnections | undefined
  readonly #support: ReturnType<Memberlist['storeSupport']>
  readonly #expected: ExpectedMembers
  readonly #safety: WriteSafety
  #isReady = false
  #fetching: Promise<void> | undefined

  constructor(store: KvStore, settings: Settings) {
    const { memberlist, flushTimeoutMs, node } = settings
    this.#store = store
    this.#settings = settings
    this.#support = memberlist.storeSupport()
    this.#delegate = store.delegate()
    this.#expected = new ExpectedMembers(memberlist, store.link)
    this.#safety = new WriteSafety(store, memberlist, this.#expected)
    if (node?.replication !== 'none') this.#attach()
    store.useLimits(this.#support)
    store.member = this.#support.member
    store.shutdown = memberlist.shutdown
    store.whenDelivered = async (_, signal) => store.link.peers && awaitDelivery(store.link.peers, memberlist, signal)
    this.#published = publishedState(store, memberlist)
    const publishing = publishingOf(this.#published, node ? 'node' : 'replication')
    this.publish = publishing.publish
    this.unpublish = publishing.unpublish
    this.published = publishing.published
    this.watchPublished = publishing.watchPublished
    const sends = (): boolean => store.link.maySend(register.codecId)
    this.methods = { ...publishing, kv: store, sends, isGossipOnly: node?.replication === 'gossip' }
    const leave = new StoreLeave(store, memberlist, this.#expected, this.#safety)
    memberlist.parts.store = {
      api: store,
      methods: this.methods,
      flushTimeoutMs,
      get isMergingState() {
        return store.isMergingState
      },
      get hasRestoredData() {
        return store.hasRestoredData
      },
      get capabilities() {
        return store.isSaved && node?.replication !== 'none' ? (['savesStore'] as const) : []
      },
      get files() {
        return store.files
      },
      problems: () => store.files?.problems() ?? [],
      metrics: () => ({ kv: store.metrics() }),
      connect: () => this.#connect(),
      loadState: (signal) => this.#loadState(signal),
      unpublish: () => this.#published.unpublishAll(),
      seedRetry: () => leave.seedRetry(),
      // The default limits only the calls, because a transfer that is making progress should finish.
      startHandover: (limit, isNameInUse) =>
        leave.startHandover(limit.part(flushTimeoutMs || Number.POSITIVE_INFINITY), isNameInUse),
      awaitHandover: () => leave.awaitHandover(),
      finishHandover: () => leave.finishHandover(),
      close: () => leave.close(),
      closeFiles: () => leave.closeFiles(),
    }
  }

  #attach(): void {
    const [store, delegate, { memberlist }] = [this.#store, this.#delegate, this.#settings]
    memberlist.use({
      ...delegate,
      ownsMessage: isStorePair,
      attach: (host) => {
        // Encryption keys may have been added since the constructor ran.
        store.useLimits(memberlist.storeSupport())
        const isGossipOnly = this.#connections === undefined || this.methods.isGossipOnly
        delegate.attach({ ...host, peers: this.#connections?.peers ?? noConnections, isGossipOnly })
      },
    })
    memberlist.on('member', (event) => this.#memberChanged(delegate, event))
    store.link.propagations.withoutHolder = this.#safety
    store.link.writes.standing = () => this.#standing
  }

  #connect(): void {
    const [store, { memberlist, node }] = [this.#store, this.#settings]
    const messaging = memberlist.parts.messaging?.api as StoreMessaging | undefined
    if (messaging === undefined)
      return void memberlist.use({ onPing: ({ name }) => this.#expected.probeAnswered(name) })
    const channelOf = (member: string): Channel | undefined => connections.channelOf(member) as Channel | undefined
    const writes = node?.replication === 'none' ? undefined : store.link.orderWrites(channelOf)
    const connections = messaging.connectStore(this.#delegate.onPeerMessage, this.methods.isGossipOnly, writes)
    connections.clocks.onSetBack = () => this.#published.clockJumped()
    store.useClusterClock(connections.clocks)
    this.#connections = this.#expected.connections = connections
  }

  async ready(): Promise<void> {
    this.#assertRunning('ready')
    await this.#loadState(undefined)
  }

  async #loadState(signal: AbortSignal | undefined): Promise<void> {
    const store = this.#store
    const { memberlist } = this.#settings
    // A stalled transfer ends with its stream.
    while (memberlist.isFetchingState && !this.#isClosed && !signal?.aborted) await pause(this.#support.system, POLL_MS)
    if (this.#isClosed || signal?.aborted) return
    // If clocks are skewed, measure the offset first. Otherwise peers would reject the first write, or it would lose to
    // older writes.
    if (store.isAttached && memberlist.hasMetFarClock) await this.#connections?.clocks.measured()
    this.#isReady = true
    if (store.link.filter) await this.#fetchAllTypes()
    await store.idle()
    if (this.#isClosed) return
    // A member without peers uses the values of an old snapshot, because no other member can have newer ones.
    if (memberlist.members().length === 1) store.useHints()
    store.finishJoin()
  }

  async leave(options: LeaveOptions = {}): Promise<void> {
    assertOptions(options, leaveChecks, invalidOptions)
    const { shutdown } = this.#settings.memberlist
    if (!shutdown.isLeaving) this.#assertRunning('leave')
    return shutdown.leave(options)
  }

  /** Fetches the state of a hearsay member, oldest first, if the seed was a Go member and so lacked most types. */
  async #fetchAllTypes(): Promise<void> {
    const { memberlist } = this.#settings
    const hasAllTypes = (): boolean => this.#store.link.filter?.hasReceivedAllTypes !== false
    if (hasAllTypes() || !this.#store.isAttached) return
    const members = memberlist
      .members()
      .filter(({ isSelf, status, incarnation }) => !isSelf && status === 'alive' && runsHearsay(incarnation))
      .toSorted((a, b) => a.incarnation - b.incarnation)
    if (members.length === 0) return
    this.#fetching ??= (async () => {
      for (const { name } of members.slice(0, MAX_FETCH_ATTEMPTS))
        if (!hasAllTypes()) await memberlist.exchangeWith(name).catch(() => false)
    })()
    return this.#fetching
  }

  #memberChanged(delegate: Required<KvDelegate>, event: MemberEvent): void {
    const { type, member } = event
    if ((type !== 'join' && type !== 'fail' && type !== 'leave') || member.isSelf) return
    delegate.peersChanged()
    const { departures, filter } = this.#store.link
    const startMs = startedAtMs(member.incarnation)
    departures.memberChanged(type, member.name, member.address, startMs, advertises(member, 'savesStore'))
    this.#expected.memberChanged(event)
    if (type !== 'join') return
    this.#safety.refusals.forget(member.address)
    if (filter && this.#isReady && startMs !== undefined) void this.#fetchAllTypes()
    this.#store.peerStarted(startMs ?? Number.POSITIVE_INFINITY)
  }

  get #standing(): Standing {
    const { phase, isStarting } = this.#settings.memberlist
    if (isStarting) return 'starting'
    if (phase === 'new') return 'new'
    return this.#expected.isUnjoinedJob ? 'unjoined-job' : 'settled'
  }

  get #isClosed(): boolean {
    return this.#store.closing.aborted || this.#settings.memberlist.phase === 'closed'
  }

  #assertRunning(method: 'ready' | 'leave'): void {
    if (this.#isClosed)
      throw new KvError('STOPPED', `the store or its memberlist is closed. Await ${method}() before you close them.`)
    if (this.#settings.memberlist.phase !== 'running')
      throw new KvError('NO_HOST', `the memberlist has not started. Await memberlist.start() before ${method}().`)
  }
}
