/**
 * Answers whether another member has this one's data, by making it so: {@link Sync.sync}. Calls, `whenPropagated` and
 * the handover of a leave all wait for it. A member without a connection confirms by push/pull instead.
 */
import type { Disarm } from '@hearsay/runtime'
import { droppable } from '@hearsay/runtime/internal'
import { EMPTY_BATCH, encodeStoreMessage, LEAVE_NOTICE, type SyncRequestOrReply } from '../connections/messages.ts'
import { type EncodedPair, encodeFullState, fullStateBytes } from '../replica/codec.ts'
import type { KvMachine } from '../replica/machine.ts'
import { rulesOf } from '../rules/resolve.ts'
import type { Counters } from '../telemetry/metrics.ts'
import type { KvSystem } from '../types/system.ts'
import { Channel } from './channel.ts'
import { SyncDigests } from './digests.ts'
import type { DirectReplicator } from './direct-replicator.ts'
import { type Check, MAX_FRAGMENT_BYTES } from './messages.ts'
import { Requests } from './requests.ts'
import { type Purpose, Transfer, type TransferStore } from './transfer.ts'
import { isComparable, payloadOf, type Wanted } from './wanted.ts'
import type { LoggedWrite, WriteLog } from './write-log.ts'

/** Size from which a value is compared instead of sent, which takes a second round trip if it differs. */
const MIN_COMPARED_BYTES = 16 * 1024
/** Minimum size of a value whose confirmed state is remembered. A smaller one is cheap to send again. */
const MIN_REMEMBERED_BYTES = 4096
/** Maximum number of large values whose confirmed states are remembered. Further ones are compared each time. */
export const MAX_CONFIRMED_KEYS = 256
/** How long a confirmed state is remembered after the key's last sync, since it keeps outdated entries in memory. */
const REMEMBER_MS = 60_000
/** How long a write may be sent again as it was. An old one could revive a value whose tombstone has been purged. */
const RESEND_MS = 5000
/** Number of older writes from which comparing digests costs less than sending them, since most have arrived. */
const MAX_RESENT_NAMES = 128
/** Maximum number of waiting comparisons of large values. Further ones are told that all buckets differ. */
export const MAX_WAITING_COMPARISONS = 256
/** Stands for the exchange of deletion logs, whose messages have no id. */
const LOG_REQUEST = 0

/** This member's writes after the first `after`, one value, or the whole store with its deletion log. */
export type Scope = { readonly after: number } | { readonly value: Wanted } | 'store'

/** The parts of a store that {@link Sync} depends on. */
export interface SyncStore extends Pick<TransferStore, 'pairOf'> {
  readonly machine: KvMachine
  readonly log: WriteLog
  readonly system: KvSystem
  readonly sliceMs: number
  readonly counters: Counters
  readonly closing: AbortSignal
  /** Returns the channel to the member's current process, if the two have ever been connected. */
  channelOf(member: string): Channel | undefined
  /** Returns what this store has of a key, as far as it can confirm it. */
  valueOf(key: string): Wanted | undefined
  /** Whether the values of a codec may be sent as they are stored. */
  sendsWhole(codecId: string): boolean
  /** Merges pairs, which the callee may keep: before it returns if `isImmediate`, and otherwise in slices. */
  merge(pairs: Uint8Array, member: string, isImmediate: boolean): void
  /** Resolves when everything that was received so far is merged. */
  idle(): Promise<void>
}

/** The latest state of a value that a member was asked to confirm. The next sync sends only the difference. */
interface Confirmation {
  readonly value: Wanted
  readonly refused: Promise<string[]>
  /** The connection on which the member has confirmed this state or an earlier one, once it has. */
  readonly series: { connectionId?: number | undefined }
}

/** The member has been reached, and takes no part in the store. */
export class NoStoreError extends Error {}

export class Sync {
  // Invariants: `#confirmations` has at most MAX_CONFIRMED_KEYS keys, each with a timer that removes it.
  // `#waitingCount` is at most MAX_WAITING_COMPARISONS.
  readonly #store: SyncStore & TransferStore
  readonly #peers: DirectReplicator
  readonly #confirmations = new Map<string, { readonly byMember: Map<string, Confirmation>; disarm?: Disarm }>()
  /** The pair that was last sent for a value, so that it is encoded once for all members. */
  readonly #pairs = new WeakMap<Wanted, { readonly base: Wanted | undefined; readonly pair: Uint8Array | undefined }>()
  #waitingCount = 0

  constructor(peers: DirectReplicator, store: SyncStore) {
    const { machine, system, sliceMs } = store
    this.#peers = peers
    this.#store = {
      ...store,
      digests: new SyncDigests(machine, system, sliceMs),
      requests: new Requests(system, (member) => peers.connectionId(member), peers.receiptOffset),
      connectionId: (member) => peers.connectionId(member),
      post: (member, payload) => peers.send(member, payload),
      largeValueOf: (key) => (this.#isLarge(key) ? this.#comparableValueOf(key) : undefined),
    }
    peers.onSyncMessage = (member, message) => this.#received(member, message)
    peers.onLogSent = (member) => this.#store.requests.answered(member, LOG_REQUEST, [])
  }

  /**
   * Resolves when one process of the member has merged or rejected everything in scope, with the keys that it has
   * rejected. A call does not depend on those, so they are not reported for the scope `after`. Rejects if the member
   * cannot be reached, has restarted meanwhile, or has no connected store (NOT_SUPPORTED).
   */
  sync(member: string, scope: Scope): Promise<string[]> {
    if (scope === 'store') return this.#syncStore(member)
    return 'value' in scope ? this.#syncValue(member, scope.value) : this.#syncWrites(member, scope.after)
  }

  /** See `WriteOrder.open`. */
  open(member: string, wake: () => void): Channel {
    const { log, counters, merge } = this.#store
    return new Channel(
      {
        count: () => log.count,
        smallWritesAfter: (count) => this.#smallWritesAfter(count),
        syncAfter: (after) => this.sync(member, { after }),
        merge: (pairs, isImmediate) => merge(pairs, member, isImmediate),
        answer: (check) => this.#answerCheck(check),
        onTaken: (sizeBytes) => this.#peers.progressed(sizeBytes),
        onInvalid: () => counters.peerMessagesInvalid++,
      },
      wake,
    )
  }

  close(): void {
    for (const { disarm } of this.#confirmations.values()) disarm?.()
    this.#confirmations.clear()
    this.#store.requests.close()
  }

  #transfer(member: string, purpose: Purpose): Transfer {
    return new Transfer(this.#store, member, this.#store.channelOf(member), purpose)
  }

  async #syncStore(member: string): Promise<string[]> {
    const { machine, log, requests, post } = this.#store
    // The notice precedes the confirmation, so two leaving members never rely on each other.
    const notice = droppable(this.#peers.sendAfterChanges(member, LEAVE_NOTICE))
    // It also opens the channel, and keeps a check from overtaking the latest changes.
    if (!this.#peers.dissemination.isIdle || this.#peers.connectionId(member) === undefined) await notice
    if (!this.#store.channelOf(member)) throw await notice.then(() => new NoStoreError(`${member} has no store`))
    const transfer = this.#transfer(member, 'leave')
    const deleted = log.removals.values().filter((key) => machine.entry(key) === undefined)
    const deletions = machine.staleData.log
    const request = encodeStoreMessage({ kind: 'log-buckets', isAnswer: false, sums: deletions.sums() })
    await Promise.all([
      notice,
      transfer.sendKeys([...Array.from(machine.entries(), ({ key }) => key), ...deleted]),
      deletions.isEmpty || requests.ask(member, () => post(member, request), LOG_REQUEST),
    ])
    return transfer.end()
  }

  async #syncWrites(member: string, after: number): Promise<string[]> {
    const { log } = this.#store
    const transfer = this.#transfer(member, 'call')
    const writes = log.writesAfter(after)
    const written = writes && this.#pairsOf(writes)
    await transfer.sendKeys(written ? [...written.keys()] : log.keysAfter(after), written)
    return transfer.end()
  }

  /** See `ChannelStore.smallWritesAfter`. */
  #smallWritesAfter(count: number): Uint8Array | undefined {
    const writes = this.#store.closing.aborted ? [] : this.#store.log.writesAfter(count)
    const written = writes && this.#pairsOf(writes, MAX_FRAGMENT_BYTES)
    const pairs = written && [...written.values()].flat()
    return pairs && fullStateBytes(pairs) < MAX_FRAGMENT_BYTES ? encodeFullState(pairs) : undefined
  }

  /**
   * Returns the pairs that carry some writes, by key: recent ones as they were made, and older ones as the written
   * entries are now. May return `undefined` if they exceed `maxBytes`, or many are old.
   */
  #pairsOf(writes: readonly LoggedWrite[], maxBytes = Infinity): Map<string, EncodedPair[]> | undefined {
    const recentFrom = this.#store.system.now() - RESEND_MS
    const pairs = new Map<string, EncodedPair[]>()
    const oldNames = new Map<string, Set<string>>()
    let sizeBytes = 0
    const add = (key: string, pair: EncodedPair | undefined): void => {
      if (pair) pairs.getOrInsert(key, []).push(pair)
      sizeBytes += pair?.length ?? 0
    }
    for (const { key, names, payload, atMs } of writes) {
      if (atMs > recentFrom) add(key, payload)
      else {
        const old = oldNames.getOrInsertComputed(key, () => new Set())
        for (const name of names) old.add(name)
      }
    }
    if ([...oldNames.values()].reduce((sum, { size }) => sum + (size || 1), 0) > MAX_RESENT_NAMES) return undefined
    try {
      for (const [key, names] of oldNames) {
        if (sizeBytes > maxBytes) return undefined
        const value = this.#comparableValueOf(key)
        add(key, value ? payloadOf(value, value.type.only!(value.state, [...names])) : this.#store.pairOf(key))
      }
    } catch {
      // The comparison leaves out a value that cannot be encoded.
      return undefined
    }
    return pairs
  }

  async #syncValue(member: string, value: Wanted): Promise<string[]> {
    const { key, type, isWhole } = value
    // Members discard the ring entries of lost servers, and a key whose deletion is sticky can be purged and written
    // again with equal contents. So only of other types does a member keep what it has confirmed.
    const isKept = type.without === undefined && !rulesOf(type).isDeletionSticky
    const isRemembered = isWhole && isKept && this.#peers.hasConnectionIds && this.#isLarge(key, MIN_REMEMBERED_BYTES)
    const byMember = isRemembered ? this.#confirmationsOf(key) : undefined
    if (byMember === undefined) return this.#sendValue(member, value)
    const last = byMember.get(member)
    const connectionId = (): number | undefined => this.#peers.connectionId(member)
    const continues =
      last?.value.type === type &&
      last.value.deleted === value.deleted &&
      last.value.deletedAt === value.deletedAt &&
      (last.series.connectionId ?? connectionId()) === connectionId() &&
      this.#isCheap(value, last.value)
    const series = continues ? last.series : {}
    const steps = continues
      ? [last.refused, this.#sendPair(member, value, last.value)]
      : [this.#sendValue(member, value)]
    const refused = Promise.all(steps).then((results) => {
      series.connectionId ??= connectionId()
      if (continues && series.connectionId !== connectionId()) throw new Error(`${member} may have restarted`)
      return results.flat().slice(0, 1)
    })
    const forget = (): unknown => byMember.get(member)?.series === series && byMember.delete(member)
    refused.then((keys) => keys.length > 0 && forget(), forget)
    byMember.set(member, { value, refused, series })
    return refused
  }

  /** Extends the retention of a key's confirmations, and returns them, unless too many keys have some. */
  #confirmationsOf(key: string): Map<string, Confirmation> | undefined {
    if (!this.#confirmations.has(key) && this.#confirmations.size < MAX_CONFIRMED_KEYS)
      this.#confirmations.set(key, { byMember: new Map() })
    const known = this.#confirmations.get(key)
    if (known === undefined) return undefined
    known.disarm?.()
    known.disarm = this.#store.system.arm(REMEMBER_MS, () => this.#confirmations.delete(key), false)
    // Members that have gone would otherwise stay for as long as the key is in use.
    if (known.byMember.size > 2 * this.#peers.links.overlay.members.length) known.byMember.clear()
    return known.byMember
  }

  /** Sends a small value, and compares a large one. */
  async #sendValue(member: string, value: Wanted): Promise<string[]> {
    const { key, isWhole } = value
    const hasBuckets = isWhole && this.#peers.hasConnectionIds && this.#isLarge(key) && isComparable(value)
    if (!hasBuckets && this.#isCheap(value)) return this.#sendPair(member, value)
    await this.#peers.sendAfterChanges(member, EMPTY_BATCH)
    const transfer = this.#transfer(member, 'confirmation')
    if (hasBuckets) await transfer.sendValue(value)
    else if (this.#store.channelOf(member)) await transfer.sendKeys([key])
    else return this.#sendPair(member, value)
    return transfer.end()
  }

  /** Whether the pair of {@link #sendPair} is small, or is about to be broadcast anyway. */
  #isCheap(value: Wanted, base?: Wanted): boolean {
    const payload = this.#pairOf(value, base)
    if (payload === undefined || payload.length < MIN_COMPARED_BYTES) return true
    return this.#peers.dissemination.isInNextBatch({ key: value.key, payload })
  }

  /** Sends a value, or what it adds to `base`. If the next broadcast has the same pair, that asks for the receipt. */
  async #sendPair(member: string, value: Wanted, base?: Wanted): Promise<string[]> {
    const payload = this.#pairOf(value, base)
    return payload === undefined || (await this.#peers.confirm(member, { key: value.key, payload })) ? [] : [value.key]
  }

  #pairOf(value: Wanted, base: Wanted | undefined): Uint8Array | undefined {
    const known = this.#pairs.get(value)
    if (known && known.base === base) return known.pair
    const state = base ? value.type.merge(base.state, value.state, this.#store.system.wallNow()).change : value.state
    const pair = state === undefined ? undefined : payloadOf(value, state)
    this.#pairs.set(value, { base, pair })
    return pair
  }

  #isLarge(key: string, minBytes = MIN_COMPARED_BYTES): boolean {
    return (this.#store.machine.entry(key)?.sentBytes ?? 0) >= minBytes
  }

  #comparableValueOf(key: string): Wanted | undefined {
    const value = this.#store.valueOf(key)
    return value && isComparable(value) && this.#store.sendsWhole(value.type.codecId) ? value : undefined
  }

  #received(member: string, message: SyncRequestOrReply): void {
    if (message.kind === 'value-buckets') void this.#answerValue(member, message)
    else if ('receipt' in message) this.#store.requests.answered(member, message.receipt, message.refused)
    else this.#store.requests.answered(member, message.id, message.positions)
  }

  async #answerCheck({ id, ...check }: Check & { readonly id: number }): Promise<Uint8Array> {
    const { idle, digests } = this.#store
    await idle()
    const own = await (check.type === 'keys' ? digests.ofKeys(check.keys) : digests.ofBuckets())
    const positions = check.digests.flatMap((digest, at) => (digest === own[at] ? [] : [at]))
    return encodeStoreMessage({ kind: 'check-result', id, positions })
  }

  /** Reports the buckets that differ. It waits for earlier changes, which would otherwise be sent twice. */
  async #answerValue(member: string, request: SyncRequestOrReply & { readonly kind: 'value-buckets' }): Promise<void> {
    const { id, key, digests } = request
    let own: readonly number[] | undefined
    if (this.#waitingCount < MAX_WAITING_COMPARISONS) {
      this.#waitingCount++
      await this.#store.idle()
      const value = this.#store.valueOf(key)
      if (value && isComparable(value)) own = (await this.#store.digests.ofValue(value, digests.length))?.digests
      this.#waitingCount--
    }
    // Entries that only this store has need no answer.
    const positions = digests.flatMap((digest, at) => (digest === 0 || digest === own?.[at] ? [] : [at]))
    const reply = encodeStoreMessage({ kind: 'value-differences', id, positions })
    // In the session's queue, the reply could wait behind a call that waits for the member's own reply.
    const channel = this.#store.channelOf(member)
    if (channel) channel.reply(reply)
    else this.#store.post(member, reply).catch(() => {})
  }
}
