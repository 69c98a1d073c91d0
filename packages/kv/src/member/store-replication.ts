/** The life cycle of a replicated store: attaching it, waiting for the seeds' state, and leaving the cluster. */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import type { Messaging } from '@hearsay/messaging'
import {
  abortSignal,
  assertOptions,
  type Checks,
  must,
  pause,
  runsHearsay,
  startedAtMs,
} from '@hearsay/runtime/internal'
import { type Publishing, startPublishing } from '../published/publishing.ts'
import type { KvStore } from '../store/kv-store.ts'
import type { Channel } from '../sync/channel.ts'
import type { KvDelegate, KvPeers } from '../types/delegate.ts'
import { KvError } from '../types/errors.ts'
import { invalidOptions } from '../types/options.ts'
import { ExpectedMembers } from './expected-members.ts'
import { isStorePair } from './shared-channel.ts'
import { StoreLeave } from './store-leave.ts'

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

interface Settings {
  readonly memberlist: Memberlist
  readonly messaging: Messaging | undefined
  readonly flushTimeoutMs?: number | undefined
  readonly node?: NodeRole | undefined
}

/** Without messaging, the store treats every member as it treats a Go member. */
const noConnections: KvPeers = {
  names: () => [],
  send: () => Promise.reject(Object.assign(new Error('this member has no messaging'), { code: 'NOT_SUPPORTED' })),
}

/** @internal Kept out of the declarations, because this package does not depend on membership and messaging. */
export class StoreReplication implements Replication {
  readonly publish: Publishing['publish']
  readonly unpublish: Publishing['unpublish']
  readonly published: Publishing['published']
  readonly watchPublished: Publishing['watchPublished']
  readonly #store: KvStore
  readonly #settings: Settings
  readonly #connections: ReturnType<Messaging['connectStore']> | undefined
  readonly #support: ReturnType<Memberlist['storeSupport']>
  readonly #expected: ExpectedMembers
  #isReady = false
  #fetching: Promise<void> | undefined

  constructor(store: KvStore, settings: Settings) {
    const { memberlist, messaging, node } = settings
    this.#store = store
    this.#settings = settings
    this.#support = memberlist.storeSupport()
    const delegate = store.delegate()
    const isGossipOnly = messaging === undefined || node?.replication === 'gossip'
    if (node?.replication !== 'none') {
      memberlist.use({
        ...delegate,
        ownsMessage: isStorePair,
        ...(!messaging && { onPing: ({ name }) => this.#expected.probeAnswered(name) }),
        attach: (host) => {
          // Encryption keys may have been added since this constructor ran.
          store.useLimits(memberlist.storeSupport())
          delegate.attach({ ...host, peers: this.#connections?.peers ?? noConnections, isGossipOnly })
        },
      })
      memberlist.on('member', (event) => this.#memberChanged(delegate, event))
      store.link.propagations.expectsOthers = (isOnlyForHearsay) => this.#expected.expectsOthers(isOnlyForHearsay)
    }
    if (!node) memberlist.skipSilentSeeds()
    memberlist.startup.add({ open: () => store.openFiles?.(), loadState: (signal) => this.#loadState(signal) })
    store.useLimits(this.#support)
    const channelOf = (member: string): Channel | undefined =>
      this.#connections?.channelOf(member) as Channel | undefined
    const writes = messaging && node?.replication !== 'none' ? store.link.orderWrites(channelOf) : undefined
    this.#connections = messaging?.connectStore(delegate.onPeerMessage, isGossipOnly, writes)
    if (this.#connections) store.useClusterClock(this.#connections.clocks)
    this.#expected = new ExpectedMembers(memberlist, store.link, this.#connections)
    const { shutdown } = memberlist
    shutdown.flushTimeoutMs = settings.flushTimeoutMs ?? shutdown.flushTimeoutMs
    shutdown.add(new StoreLeave(store, memberlist, this.#expected).steps(settings.flushTimeoutMs))
    store.shutdown = shutdown
    const publishing = startPublishing(store, memberlist, this.#connections?.clocks, node ? 'node' : 'replication')
    this.publish = publishing.publish
    this.unpublish = publishing.unpublish
    this.published = publishing.published
    this.watchPublished = publishing.watchPublished
    memberlist.asNode.provide({
      ...publishing,
      kv: store,
      sends: (codecId: string) => store.link.maySend(codecId),
      isGossipOnly,
    })
    memberlist.asNode.addProblemSource(() => store.fileProblems?.() ?? [])
    memberlist.asNode.addMetrics(() => ({ kv: store.metrics() }))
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
    departures.memberChanged(type, member.name, member.address, startMs)
    this.#expected.memberChanged(event)
    if (type !== 'join') return
    if (filter && this.#isReady && startMs !== undefined) void this.#fetchAllTypes()
    this.#store.peerStarted(startMs ?? Number.POSITIVE_INFINITY)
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
