/** The life cycle of a replicated store: attaching it, waiting for the seeds' state, and leaving the cluster. */
import type { MemberEvent, Memberlist } from '@hearsay/membership'
import type { Messaging } from '@hearsay/messaging'
import {
  abortSignal,
  assertOptions,
  type Checks,
  type Leave,
  leaveDefaults,
  type MemberPart,
  must,
  pause,
  runsHearsay,
  startedAtMs,
} from '@hearsay/runtime/internal'
import type { KvDelegate, KvPeers } from '../contract/delegate.ts'
import { KvError } from '../contract/errors.ts'
import { invalidOptions } from '../contract/options.ts'
import { StoreHandover, type Unconfirmed } from '../handover/store-handover.ts'
import type { KvStore } from '../store/kv-store.ts'
import { ProbedMembers } from './probed-members.ts'
import { type Publishing, startPublishing } from './publishing.ts'
import { isStorePair } from './shared-channel.ts'

const POLL_MS = 10
/** Maximum number of hearsay members that a new member asks for the types that its Go seed lacks. */
const MAX_FETCH_ATTEMPTS = 3
/** Maximum number of peers in one message. */
const MAX_NAMED_PEERS = 10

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
  // Invariants: `#isHearsayByPeer` never has this member, and is empty unless `#hasHadPeer`. There is a `#handover`
  // only once the leave has begun.
  readonly publish: Publishing['publish']
  readonly unpublish: Publishing['unpublish']
  readonly published: Publishing['published']
  readonly watchPublished: Publishing['watchPublished']
  readonly #store: KvStore
  readonly #settings: Settings
  readonly #connections: ReturnType<Messaging['connectStore']> | undefined
  readonly #support: ReturnType<Memberlist['storeSupport']>
  readonly #probed = new ProbedMembers()
  /** The other live members according to the events so far, which lag behind the member list, with their kind. */
  readonly #isHearsayByPeer = new Map<string, boolean>()
  #hasHadPeer = false
  #isReady = false
  #fetching: Promise<void> | undefined
  #handover: StoreHandover | undefined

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
        ...(!messaging && { onPing: ({ name }) => this.#probed.answered(name) }),
        attach: (host) => {
          // Encryption keys may have been added since this constructor ran.
          store.useLimits(memberlist.storeSupport())
          delegate.attach({ ...host, peers: this.#connections?.peers ?? noConnections, isGossipOnly })
        },
      })
      memberlist.on('member', (event) => this.#memberChanged(delegate, event))
      store.link.propagations.expectsOthers = (isOnlyForHearsay) => this.#expectsOthers(isOnlyForHearsay)
    }
    if (!node) memberlist.skipSilentSeeds()
    memberlist.startup.add({ open: () => store.openFiles?.(), loadState: (signal) => this.#loadState(signal) })
    store.useLimits(this.#support)
    const writes = messaging && node?.replication !== 'none' ? store.link.orderWrites() : undefined
    this.#connections = messaging?.connectStore(delegate.onPeerMessage, isGossipOnly, writes)
    if (this.#connections) store.useClusterClock(this.#connections.clocks)
    const { shutdown } = memberlist
    shutdown.flushTimeoutMs = settings.flushTimeoutMs ?? shutdown.flushTimeoutMs
    shutdown.add(this.#steps())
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

  #steps(): MemberPart {
    const store = this.#store
    let needsSave = false
    return {
      prepare: (leave) => {
        if (!store.isAttached || store.codecIdsOfData().next().done) return
        leave.seedRetry = this.#isUnjoined && store.hasOwnWrites ? 'if-lost-or-unjoined' : 'if-lost'
      },
      startHandover: (leave) => this.#startHandover(leave),
      // The second wait covers what handlers and listeners have written during the drain.
      awaitHandover: ({ stored }) => stored.then(() => this.#handover?.wait()),
      finishHandover: async ({ isNameInUse }) => {
        await this.#handover?.finish()
        const unconfirmed = this.#handover?.unconfirmed((member) => this.#isReplaced(member))
        needsSave = store.isSaved && !this.#hasPeerWrites(unconfirmed)
        const loss = this.#report(unconfirmed, isNameInUse)
        if (loss) throw loss
      },
      closeStore: () => store.close(),
      closeFiles: async () => {
        const cause = await store.closeFiles?.()
        if (!cause || !needsSave) return
        const message = `this member has left, and its latest writes are lost, because no peer has confirmed them and they could not be saved: ${cause.message}. Give the member a dataDir that it can write to and that has free space, and repeat the writes.`
        throw new KvError('WRITES_UNCONFIRMED', message, { cause })
      },
    }
  }

  /** Whether another member has confirmed every write of this one. */
  #hasPeerWrites(unconfirmed: Unconfirmed | undefined): boolean {
    const { link, writeCount } = this.#store
    if (writeCount > link.ownWrites.count) return false
    if (link.ownWrites.areConfirmed) return true
    if (!this.#expectsOthers([...link.ownWrites.codecIds].some((id) => link.isOnlyForHearsay(id)))) return false
    return unconfirmed ? !unconfirmed.hasOwnWrites : this.#handover?.isHeld === true
  }

  #startHandover(leave: Leave): void {
    const { replicator } = this.#store
    // Peers reject a member whose name is in use, so there is nobody to hand the store to.
    if (leave.isNameInUse || !replicator) return
    const { memberlist } = this.#settings
    const { flushTimeoutMs } = memberlist.shutdown
    // An explicit default counts as unset, because flags and saved configuration files always pass a value.
    const isLimited = flushTimeoutMs !== 0 && flushTimeoutMs !== leaveDefaults.flushTimeoutMs
    const limit = isLimited ? leave.limit.part(flushTimeoutMs) : leave.limit
    this.#handover = new StoreHandover(this.#store, replicator, memberlist, limit)
    leave.stored = this.#handover.wait()
  }

  /** Returns an error if this member's own writes end with it. Warns if only its copy of others' data may. */
  #report(unconfirmed: Unconfirmed | undefined, isNameInUse: boolean): KvError | undefined {
    const store = this.#store
    // A saved store spreads its writes after the next start.
    if (store.isSaved || !store.isAttached || store.closing.aborted) return undefined
    if ((isNameInUse || this.#isUnjoined) && store.hasOwnWrites) {
      const [reason, remedy] = isNameInUse
        ? ['another member has its name', 'Give each member a unique name']
        : ['it never reached a seed', 'Check the seeds, the label and the encryption keys']
      return new KvError(
        'WRITES_UNCONFIRMED',
        `this member has left, and its writes are lost, because ${reason}. ${remedy}, and repeat the writes.`,
      )
    }
    if (unconfirmed === undefined) return undefined
    const peers = unconfirmed.peers.slice(0, MAX_NAMED_PEERS).join(', ')
    const remedy =
      'allow leave() more time, check the link and the clocks, limits, value types and kvTraffic of the peers, or use dataDir'
    if (unconfirmed.hasOwnWrites)
      return new KvError(
        'WRITES_UNCONFIRMED',
        `this member has left, and its writes may be lost, because no peer (${JSON.stringify(peers)}) has confirmed them. Repeat the writes; ${remedy}.`,
      )
    store.logger?.warn(
      `this member is leaving before a peer has confirmed its store, so data that the other members no longer have is lost; ${remedy}`,
      { peers, keys: store.keys().length, code: 'HEARSAY_STORE_NOT_TRANSFERRED' },
    )
    return undefined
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

  /** Whether this member has seeds, is not one of them, and has never been in a cluster. */
  get #isUnjoined(): boolean {
    return !this.#hasHadPeer && this.#settings.memberlist.hasOnlyOtherSeeds && this.#isAlone
  }

  /** Whether other members are meant to have a write: seeds that were never reached, or peers that may be running. */
  #expectsOthers(isOnlyForHearsay: boolean): boolean {
    for (const isHearsay of this.#isHearsayByPeer.values()) if (isHearsay || !isOnlyForHearsay) return true
    const missing = this.#store.replicator?.departures.missing(isOnlyForHearsay) ?? []
    return this.#isUnjoined || missing.some((member) => !this.#isReplaced(member))
  }

  #isReplaced(member: string): boolean {
    return (this.#connections ?? this.#probed).isReplaced(member)
  }

  #memberChanged(delegate: Required<KvDelegate>, { type, member }: MemberEvent): void {
    if (type !== 'join' && type !== 'fail' && type !== 'leave') return
    delegate.peersChanged(type === 'join')
    const startMs = startedAtMs(member.incarnation)
    this.#store.replicator?.departures.memberChanged(type, member.name, startMs)
    if (type === 'fail' && !this.#connections && this.#isAlone) this.#probed.lastPeerFailed(member.name)
    const { ownWrites, filter } = this.#store.link
    this.#isHearsayByPeer.delete(member.name)
    if (!member.isSelf) ownWrites.memberChanged(type, member.name)
    if (type !== 'join' || member.isSelf) return
    this.#hasHadPeer = true
    this.#isHearsayByPeer.set(member.name, startMs !== undefined)
    if (filter && this.#isReady && startMs !== undefined) void this.#fetchAllTypes()
    this.#probed.joined()
    this.#store.peerStarted(startMs ?? Number.POSITIVE_INFINITY)
  }

  get #isAlone(): boolean {
    return this.#settings.memberlist
      .members()
      .every(({ isSelf, status }) => isSelf || status === 'dead' || status === 'left')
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
