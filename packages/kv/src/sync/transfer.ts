/** One run of a sync: finds what one process lacks, from coarse digests to fine ones, and sends only that. */
import { droppable } from '@hearsay/runtime/internal'
import { MAX_BATCH_BYTES } from '../connections/batches.ts'
import { encodeBatch, encodeStoreMessage, MAX_PAIR_BYTES } from '../connections/messages.ts'
import { type EncodedPair, encodeFullState } from '../replica/codec.ts'
import { bucketOf, placeOf } from '../replica/digests.ts'
import type { Channel } from './channel.ts'
import type { SyncDigests } from './digests.ts'
import { type Check, MAX_CHECKED_KEYS, MAX_FRAGMENT_BYTES } from './messages.ts'
import type { Requests } from './requests.ts'
import { payloadOf, type Wanted } from './wanted.ts'

/** Number of keys whose digests take about as many bytes as those of all buckets. */
const FEW_KEYS = 64
/** Maximum number of batches that await their receipt. */
const MAX_BATCHES_IN_FLIGHT = 8
/** Number of a large value's entries after which the next pair begins. */
const NAMES_PER_PAIR = 2048
/** Size from which a pair is sent in fragments, each of which shows that a slow link makes progress. */
const MIN_FRAGMENTED_BYTES = 1024 * 1024

/** The parts of a store that a {@link Transfer} depends on. */
export interface TransferStore {
  readonly digests: SyncDigests
  readonly requests: Requests
  /** Returns the whole value of a key or its deletion, if there is one that may be sent. Throws if the type does. */
  pairOf(key: string): EncodedPair | undefined
  /** Returns the value of a key if it is large, and its entries can be compared. */
  largeValueOf(key: string): Wanted | undefined
  connectionId(member: string): number | undefined
  /** Sends a message through the session's queue, and resolves when it is acknowledged. */
  post(member: string, payload: Uint8Array): Promise<void>
}

/**
 * Why a member is brought up to date. Before a `call`, all messages take the channel, and there are no receipts. Only
 * in a `leave` does the member pass the data on.
 */
export type Purpose = 'call' | 'confirmation' | 'leave'

export class Transfer {
  // Invariants: `#batchBytes` is the size of `#batch`. `#inFlight` has at most MAX_BATCHES_IN_FLIGHT promises.
  readonly #store: TransferStore
  readonly #member: string
  readonly #channel: Channel | undefined
  readonly #purpose: Purpose
  readonly #refused = new Set<string>()
  readonly #inFlight: Promise<void>[] = []
  #batch: { readonly key: string; readonly pair: EncodedPair }[] = []
  #batchBytes = 0
  #isBatchWhole = false
  #hasSent = false
  #largeCount: number | undefined
  /** The connection of the first reply. A restarted process has another, and may lack what its predecessor had. */
  #connectionId: number | undefined

  /** Without a channel, only {@link sendValue} is possible. */
  constructor(store: TransferStore, member: string, channel: Channel | undefined, purpose: Purpose) {
    this.#store = store
    this.#member = member
    this.#channel = channel
    this.#purpose = purpose
    this.#largeCount = channel?.largeCount
  }

  /** Sends what the member lacks of these keys. For a key that differs, `written` replaces its value. */
  async sendKeys(keys: readonly string[], written?: ReadonlyMap<string, readonly EncodedPair[]>): Promise<void> {
    const { digests, largeValueOf } = this.#store
    const candidates = written || keys.length <= FEW_KEYS ? keys : await this.#inDifferingBuckets(keys)
    for (let start = 0; start < candidates.length; start += MAX_CHECKED_KEYS) {
      const some = candidates.slice(start, start + MAX_CHECKED_KEYS)
      const own = await digests.ofKeys(some)
      const differing = await this.#check({ type: 'keys', keys: some, digests: own })
      for (const [index, key] of some.entries()) {
        // A recent deletion is sent even if the member lacks the key, because the deleted value may still be in flight.
        if (!differing.has(index) && !(written && own[index] === 0)) continue
        const pairs = written?.get(key)
        // Most of many writes have usually arrived by broadcast.
        const isFew = pairs && pairs.reduce((sum, { length }) => sum + length, 0) < MAX_FRAGMENT_BYTES
        const large = isFew ? undefined : largeValueOf(key)
        if (large) await this.sendValue(large)
        else if (pairs) for (const pair of pairs) await this.#send(key, () => pair, false)
        else await this.#send(key, () => this.#store.pairOf(key), true)
      }
    }
  }

  /** Sends the buckets of a value's entries in which the member's value differs. */
  async sendValue(value: Wanted): Promise<void> {
    const { key, type, state } = value
    const buckets = await this.#store.digests.ofValue(value)
    if (buckets === undefined) return void this.#refused.add(key)
    const differing = await this.#ask((id) => {
      const request = encodeStoreMessage({ kind: 'value-buckets', id, key, digests: buckets.digests })
      return this.#purpose === 'call' ? this.#channel!.send(request) : this.#store.post(this.#member, request)
    })
    const groups: string[][] = []
    for (const names of buckets.names.filter((_, at) => differing.has(at)))
      if (groups.length > 0 && groups.at(-1)!.length < NAMES_PER_PAIR) groups.at(-1)!.push(...names)
      else groups.push([...names])
    for (const names of groups) await this.#send(key, () => payloadOf(value, type.only!(state, names)), false)
  }

  /** Waits until the member has merged or rejected everything that was sent. Resolves with the rejected keys. */
  async end(): Promise<string[]> {
    // An empty batch asks for a receipt, which arrives after the leave notice of a member that is leaving too.
    if (this.#batch.length > 0 || this.#purpose === 'leave') await this.#flush()
    await Promise.all(this.#inFlight)
    if (this.#purpose === 'call' && this.#hasSent) await this.#check({ type: 'keys', keys: [], digests: [] })
    return [...this.#refused]
  }

  async #inDifferingBuckets(keys: readonly string[]): Promise<readonly string[]> {
    const differing = await this.#check({ type: 'buckets', digests: await this.#store.digests.ofBuckets() })
    return differing.size === 0 ? [] : keys.filter((key) => differing.has(bucketOf(placeOf(key))))
  }

  async #send(key: string, encode: () => EncodedPair | undefined, isWhole: boolean): Promise<void> {
    let pair: EncodedPair | undefined
    try {
      pair = encode()
    } catch {
      this.#refused.add(key)
    }
    if (pair === undefined) return
    if (pair.length >= MIN_FRAGMENTED_BYTES && (await this.#sendFragments(key, pair))) return
    if (pair.length > MAX_PAIR_BYTES) return void this.#refused.add(key)
    if (this.#batch.length > 0 && isWhole !== this.#isBatchWhole) await this.#flush()
    this.#isBatchWhole = isWhole
    this.#batch.push({ key, pair })
    this.#batchBytes += pair.length
    if (this.#batchBytes >= MAX_BATCH_BYTES) await this.#flush()
  }

  /** Resolves with whether nothing is left to do. Fragments have no receipt, but an equal digest serves as one. */
  async #sendFragments(key: string, pair: EncodedPair): Promise<boolean> {
    const channel = this.#channel
    if (channel === undefined) return false
    const isEqual = async (): Promise<boolean> =>
      (await this.#check({ type: 'keys', keys: [key], digests: await this.#store.digests.ofKeys([key]) })).size === 0
    if (this.#largeCount !== channel.largeCount && (await isEqual())) return true
    this.#largeCount = ++channel.largeCount
    await channel.send({ type: 'queued', pairs: encodeFullState([pair]) })
    return (await isEqual()) || this.#purpose === 'call'
  }

  async #flush(): Promise<void> {
    const keys = this.#batch.map(({ key }) => key)
    const pairs = encodeFullState(this.#batch.map(({ pair }) => pair))
    this.#batch = []
    this.#batchBytes = 0
    this.#hasSent = true
    if (this.#purpose === 'call') return this.#channel!.send({ type: 'queued', pairs })
    const isRouted = this.#purpose !== 'leave'
    const flags = { isWhole: this.#isBatchWhole && !isRouted, isRouted }
    const receipt = this.#ask((id) => this.#store.post(this.#member, encodeBatch(pairs, { ...flags, receipt: id })))
    const noteRefused = (positions: ReadonlySet<number>): void => {
      for (const [index, key] of keys.entries()) if (positions.has(index)) this.#refused.add(key)
    }
    if (this.#inFlight.push(droppable(receipt.then(noteRefused))) >= MAX_BATCHES_IN_FLIGHT) await this.#inFlight.shift()
  }

  /** Resolves with the positions of the digests that differ once the member has merged everything before. */
  #check(check: Check): Promise<ReadonlySet<number>> {
    const channel = this.#channel!
    const ask = (): Promise<ReadonlySet<number>> => this.#ask((id) => channel.send({ ...check, id }))
    const result = channel.lastCheck.then(ask, ask)
    channel.lastCheck = result
    return result
  }

  async #ask(send: (id: number) => Promise<void>): Promise<ReadonlySet<number>> {
    const positions = await this.#store.requests.ask(this.#member, send)
    const connectionId = this.#store.connectionId(this.#member)
    this.#connectionId ??= connectionId
    if (connectionId !== this.#connectionId) throw new Error(`the connection to ${this.#member} has changed`)
    return positions
  }
}
