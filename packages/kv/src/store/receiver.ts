/**
 * Handles input from peers. Broadcasts and full states are split into pairs, which are queued and merged in slices of a
 * few milliseconds. Large states and large values are decoded in steps, interleaved with the merges of other keys.
 */
import { BytePages } from '@hearsay/encoding'
import { Fifo, invariant, sumOf } from '@hearsay/runtime/internal'
import { decodePair, FullStateReader, fullStateBytes, type KvPair, MAX_STATE_PAIRS } from '../replica/codec.ts'
import { digestOf } from '../replica/digests.ts'
import type { ChangeSource, PairChannel } from '../replica/inputs-effects.ts'
import { LARGE_VALUE_BYTES, type Reading } from '../replica/reading.ts'
import { NEVER } from '../rules/type-rules.ts'
import type { Counters } from '../telemetry/metrics.ts'
import type { KvSystem } from '../types/system.ts'
import type { Arrivals, PairQueue, QueuedPair } from './pair-queue.ts'
import type { KvRejection } from './subscribers.ts'

/**
 * Default time spent merging before yielding to I/O. For comparison, a peer waits 2 s for a direct probe's
 * acknowledgement.
 */
export const DEFAULT_MERGE_SLICE_MS = 4

/** During a backlog, a merge slice lasts this fraction of the time spent on other work since the previous slice. */
const BACKLOG_SHARE = 0.25
/** Maximum factor by which a merge slice grows while the event loop is busy. */
const MAX_SLICE_STRETCH = 10

/** Maximum total size of the full states being read at once: three states of the maximum size. */
export const MAX_STATE_BYTES = 192 * 1024 * 1024

/** Number of pairs read from a full state per step, which takes well under 1 ms. */
const PAIRS_PER_STEP = 256

/** Maximum number of pairs that are merged between two readings of the clock. */
const MAX_MERGED_PAIRS = 64

/** Maximum number of recent changes remembered in order to skip duplicates. */
const MAX_RECENT_CHANGES = 4096

/** Queue length from which duplicates are detected on arrival, instead of just before their merge. */
const BACKLOG_PAIRS = 32

/**
 * Delay before a peer's deletion log is applied to stored values, so that the peer's values arrive first. Otherwise a
 * set element that was removed and added again would briefly disappear.
 */
const APPLY_LOG_DELAY_MS = 2000

/** The parts of a store that the receiver depends on. */
export interface ReceiverOptions {
  readonly system: KvSystem
  readonly counters: Counters
  readonly sliceMs: number
  /** See `KvMachine.reading`. */
  readonly reading: (pair: KvPair) => Reading | undefined
  /** Whether duplicates of a change to this key may be skipped. */
  readonly mayRepeat?: ((key: string) => boolean) | undefined
  /** Merges pairs of distinct keys. Returns those that were rejected in whole or in part. */
  readonly merge: (batch: readonly QueuedPair[]) => readonly QueuedPair[]
  /**
   * Merges a deletion log in steps. The log is borrowed for the call. `onChanged` receives the keys to which it must be
   * applied.
   */
  readonly mergeLog?: ((log: Uint8Array, onChanged: (keys: readonly string[]) => void) => Iterator<void>) | undefined
  /** Called for input that cannot be decoded into pairs. */
  readonly reject: (rejection: KvRejection) => void
}

/** A full state that is being read. */
interface IncomingState {
  readonly reader: FullStateReader
  readonly sizeBytes: number
  readonly onPair: (pair: KvPair) => void
  readonly onEnd: () => void
  readonly arrivals: Arrivals
  /**
   * The remaining steps of merging the state's deletion log. Its key-value pairs wait, so that the log applies to them.
   */
  logSteps?: Iterator<void> | undefined
}

/** A large value that is being read. */
interface LargeValue {
  readonly item: QueuedPair
  readonly reading: Reading
  isAccepted: boolean
}

export class Receiver {
  // Invariants: `#stateBytes` is the size of `#states`, and `#recentOrder` lists exactly `#recent`.
  readonly #options: ReceiverOptions
  readonly #counters: Counters
  readonly #pairs: PairQueue
  readonly #pages = new BytePages()
  /** Full states waiting to be read. In this queue and in `#largeValues`, the first item is in progress. */
  #states = new Fifo<IncomingState>()
  #largeValues = new Fifo<LargeValue>()
  #mergingStateCount = 0
  #stateBytes = 0
  readonly #runSlice = (): void => this.#slice()
  #isScheduled = false
  #isClosed = false
  /** When the last slice ended, if it left a backlog. */
  #yieldedAt: number | undefined
  /** Hashes of the most recently merged changes. */
  readonly #recent = new Set<number>()
  /** The hashes in `#recent`, oldest first. Finding the first item of a `Set` is slow after many deletions. */
  readonly #recentOrder = new Fifo<number>()
  /** Hashes of changes that arrived during a backlog and are still in the queue, which bounds their number. */
  readonly #queuedChanges = new Set<number>()
  #arrivals: Arrivals = { waitingCount: 0, whenMerged: undefined }
  /** Earlier groups of arrivals that callers of {@link idle} are awaiting, oldest first. */
  readonly #awaited = new Fifo<Arrivals>()

  constructor(pairs: PairQueue, options: ReceiverOptions) {
    this.#pairs = pairs
    this.#options = options
    this.#counters = options.counters
  }

  /** @internal */
  assertInvariants(): void {
    if (this.#isClosed) return
    const waitingCount = sumOf([...this.#awaited.toArray(), this.#arrivals], (group) => group.waitingCount)
    invariant(waitingCount === this.#pairs.size + this.#states.length, 'the arrivals count all queued input')
    invariant(!this.#isBusy || this.#isScheduled, 'queued input has a slice scheduled')
    this.#pairs.assertInvariants()
    const stateBytes = sumOf(this.#states.toArray(), ({ sizeBytes }) => sizeBytes)
    invariant(this.#stateBytes === stateBytes, '#stateBytes is the size of #states')
    invariant(this.#queuedChanges.size <= this.#pairs.size, 'only queued pairs are in #queuedChanges')
    invariant(this.#recentOrder.length === this.#recent.size, '#recentOrder lists #recent')
    invariant(this.#recent.size <= MAX_RECENT_CHANGES, '#recent is within its limit')
  }

  /** Handles one gossiped pair. `payload` is borrowed. */
  broadcast(payload: Uint8Array, member?: string): void {
    this.#counters.receivedBroadcasts++
    this.#counters.receivedBroadcastsBytes += payload.length
    const message = this.#pages.copy(payload)
    const pair = decodePair(message)
    if (pair === undefined || pair.key === '') {
      this.#counters.receivedBroadcastsInvalid++
      if (pair === undefined) this.#reject('broadcast', 'malformed', 'the message is not a key-value pair')
      else this.#reject('broadcast', 'empty-key', undefined, pair.codecId)
    } else
      this.#queueBroadcast({
        pair,
        channel: 'broadcast',
        source: 'unrouted',
        member,
        message,
        arrivals: this.#arrivals,
      })
  }

  /**
   * Queues a gossiped pair. During a backlog, duplicates are skipped, because they would fill the queue of their key.
   */
  #queueBroadcast(item: QueuedPair): void {
    const digest = this.#pairs.size >= BACKLOG_PAIRS ? this.#digestIfRepeatable(item) : undefined
    if (digest !== undefined && (this.#recent.has(digest) || this.#queuedChanges.has(digest))) return this.#skip(item)
    item.digest = digest
    if (!this.#queue(item)) this.#counters.receivedBroadcastsDropped++
    else if (digest !== undefined) this.#queuedChanges.add(digest)
  }

  /** Handles a full state. `state` is borrowed. `onKeys` is called with its keys if it was decoded without error. */
  fullState(
    state: Uint8Array,
    member?: string,
    onKeys?: (keys: ReadonlySet<string>) => void,
    isDisseminated?: boolean,
  ): void {
    this.#counters.statePushes++
    this.#counters.statePushesBytes += state.length
    const sizeBytes = state.length
    if (this.#stateBytes + sizeBytes > MAX_STATE_BYTES) {
      this.#counters.statePushesMalformed++
      return this.#reject(
        'full-state',
        'malformed',
        `dropped a full state of ${sizeBytes} bytes: too many others are being read`,
      )
    }
    const keys = new Set<string>()
    const logged: (readonly string[])[] = []
    const mergeLog = (log: Uint8Array) => this.#options.mergeLog?.(log, (changed) => logged.push(changed))
    const arrivals = this.#arrivals
    // A full state may start with a deletion log. Exclude it from the copy, because it is large and most of its records
    // are known.
    const head = new FullStateReader(state, 1)
    const log = head.next()?.deletionLog
    const start = log ? fullStateBytes([head.message]) : 0
    const reader = new FullStateReader(new Uint8Array(state.subarray(start)), MAX_STATE_PAIRS)
    const incoming: IncomingState = {
      reader,
      sizeBytes,
      arrivals,
      logSteps: log && mergeLog(log),
      onPair: (pair) => {
        if (pair.deletionLog) {
          incoming.logSteps = mergeLog(pair.deletionLog)
          return
        }
        if (pair.remembered) return
        if (onKeys) keys.add(pair.key)
        const { message } = reader
        if (!this.#queue({ pair, channel: 'full-state', source: 'repair', member, message, arrivals, isDisseminated }))
          this.#counters.statePairsSkipped++
      },
      onEnd: () => {
        if (logged.length > 0) this.#runLogSteps(this.#applyLogInSteps(logged, arrivals), 0, arrivals)
        const { skippedCount, fault } = reader
        this.#counters.statePairsSkipped += skippedCount
        if (fault === undefined) onKeys?.(keys)
        else {
          this.#counters.statePushesMalformed++
          this.#reject('full-state', 'malformed', `byte ${start + fault.offset} of ${sizeBytes}: ${fault.detail}`)
        }
        if (skippedCount > 0) this.#reject('full-state', 'empty-key')
      },
    }
    this.#read(incoming)
    this.#mergingStateCount++
    void this.idle().then(() => this.#mergingStateCount--)
  }

  /** Whether a full state has arrived and is not completely merged. */
  get isMergingState(): boolean {
    return this.#mergingStateCount > 0
  }

  /** Handles part of a deletion log received over a connection. `records` is borrowed. */
  log(records: Uint8Array): void {
    const sizeBytes = records.length
    if (this.#stateBytes + sizeBytes > MAX_STATE_BYTES) return void this.#counters.peerMessagesDropped++
    const { system, mergeLog } = this.#options
    const logSteps = mergeLog?.(records, (keys) =>
      system.arm(APPLY_LOG_DELAY_MS, () => this.#isClosed || this.applyLog(keys)),
    )
    this.#runLogSteps(logSteps, sizeBytes, this.#arrivals)
  }

  /** Queues the steps of a deletion log as if they were a full state without pairs. */
  #runLogSteps(logSteps: Iterator<void> | undefined, sizeBytes: number, arrivals: Arrivals): void {
    const reader = new FullStateReader(new Uint8Array(0))
    this.#read({ reader, sizeBytes, arrivals, logSteps, onPair: () => {}, onEnd: () => {} })
  }

  *#applyLogInSteps(batches: readonly (readonly string[])[], arrivals: Arrivals): Generator<void, void> {
    for (const [index, keys] of batches.entries()) {
      if (index > 0) yield
      this.applyLog(keys, arrivals, 'after-values')
    }
  }

  /**
   * Handles changes or whole values received over a connection, in the full-state layout. The bytes are retained, not
   * copied. `onMerged` is called with the positions of the rejected pairs.
   */
  pairs(
    state: Uint8Array,
    {
      source,
      member,
      isDisseminated,
      onMerged,
    }: {
      source: ChangeSource
      member: string
      isDisseminated?: boolean | undefined
      onMerged?: ((refused: readonly number[]) => void) | undefined
    },
  ): void {
    const sizeBytes = state.length
    if (this.#stateBytes + sizeBytes > MAX_STATE_BYTES) return void this.#counters.peerMessagesDropped++
    const arrivals = this.#arrivals
    const reader = new FullStateReader(state, MAX_STATE_PAIRS)
    const refused: number[] = []
    let count = 0
    // The count starts at 1, so that `onMerged` is not called before all pairs have been read.
    let waitingCount = 1
    const done = (): void => {
      if (--waitingCount === 0) onMerged?.(refused)
    }
    const onDone = (isAccepted: boolean, position: number): void => {
      if (!isAccepted) refused.push(position)
      done()
    }
    const channel = source === 'repair' ? 'full-state' : 'broadcast'
    this.#read({
      reader,
      sizeBytes,
      arrivals,
      onPair: (pair) => {
        const position = count++ + reader.skippedCount
        waitingCount++
        const { message } = reader
        // `digest` is assigned later, and adding a property would change the shape of every item.
        const item: QueuedPair = {
          pair,
          channel,
          source,
          member,
          message,
          arrivals,
          onDone,
          position,
          isDisseminated,
          digest: undefined,
        }
        if (!this.#queue(item)) onDone(false, position)
      },
      onEnd: () => {
        const { fault } = reader
        if (fault === undefined) return done()
        this.#counters.peerMessagesInvalid++
        this.#reject('broadcast', 'malformed', `byte ${fault.offset} of ${sizeBytes}: ${fault.detail}`)
      },
    })
  }

  /** Like {@link pairs}, but merges a small batch of routed changes before it returns. */
  mergeNow(state: Uint8Array, member: string): void {
    const reader = new FullStateReader(state, MAX_STATE_PAIRS)
    for (let pair = reader.next(); pair && !this.#isClosed; pair = reader.next())
      this.#options.merge([{ pair, channel: 'broadcast', source: 'routed', member, message: reader.message }])
    if (reader.fault) this.#counters.peerMessagesInvalid++
  }

  /**
   * Queues keys to which the deletion log has to be applied. They are handled in slices, and {@link idle} waits for
   * them.
   */
  applyLog(
    keys: readonly string[],
    arrivals: Arrivals = this.#arrivals,
    appliesLog: NonNullable<QueuedPair['appliesLog']> = 'alone',
  ): void {
    const value = new Uint8Array(0)
    for (const key of keys) {
      const pair = { key, value, codecId: '', deleted: false, updateTimeMs: NEVER }
      if (!this.#queue({ pair, channel: 'full-state', member: undefined, arrivals, appliesLog }))
        this.#counters.statePairsSkipped++
    }
  }

  /** Reads the first step of a state synchronously, which completes most states, and queues the rest. */
  #read(incoming: IncomingState): void {
    if (readPairs(incoming)) return
    incoming.arrivals.waitingCount++
    this.#states.push(incoming)
    this.#stateBytes += incoming.sizeBytes
    this.#schedule()
  }

  /** Resolves when everything that was received so far is merged, whatever arrives in the meantime. */
  idle(): Promise<void> {
    if (!this.#isBusy) return Promise.resolve()
    const arrivals = this.#arrivals
    this.#arrivals = { waitingCount: 0, whenMerged: undefined }
    this.#awaited.push(arrivals)
    const { promise, resolve } = Promise.withResolvers<void>()
    arrivals.whenMerged = resolve
    return promise
  }

  /** Discards all queued input. */
  close(): void {
    this.#isClosed = true
    this.#states = new Fifo()
    this.#largeValues = new Fifo()
    this.#stateBytes = 0
    this.#pairs.clear()
    this.#queuedChanges.clear()
    for (let next = this.#awaited.shift(); next; next = this.#awaited.shift()) next.whenMerged?.()
  }

  get #isBusy(): boolean {
    return this.#pairs.size + this.#states.length > 0
  }

  #queue(item: QueuedPair): boolean {
    if (!this.#pairs.push(item)) return false
    if (item.arrivals) item.arrivals.waitingCount++
    this.#schedule()
    return true
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#options.system.afterIo(this.#runSlice)
  }

  #slice(): void {
    this.#isScheduled = false
    const { system, sliceMs } = this.#options
    let now = system.now()
    // With a fixed slice, the backlog would grow without bound in a process with long event loop turns.
    const restOfTurnMs = now - (this.#yieldedAt ?? now)
    const until = now + Math.min(Math.max(sliceMs, BACKLOG_SHARE * restOfTurnMs), MAX_SLICE_STRETCH * sliceMs)
    let count = 1
    do {
      const startedAt = now
      this.#step(count)
      now = system.now()
      // Batches grow only while they are fast, so that slow value types and listeners do not overrun the slice.
      count = now - startedAt < sliceMs / 8 ? Math.min(2 * count, MAX_MERGED_PAIRS) : 1
    } while (this.#isBusy && now < until)
    this.#yieldedAt = this.#isBusy ? now : undefined
    if (this.#isBusy) this.#schedule()
  }

  /** Decodes one step of the first state and of the first large value, and merges up to `count` pairs. */
  #step(count: number): void {
    const state = this.#states.first
    // Limit read-ahead, because pairs decoded long before their merge would survive several garbage collections.
    if (state && readPairs(state, this.#pairs.size < PAIRS_PER_STEP ? PAIRS_PER_STEP : 1)) {
      this.#states.shift()
      this.#stateBytes -= state.sizeBytes
      this.#done(state.arrivals)
    }
    const large = this.#largeValues.first
    if (large && this.#readLarge(large)) return
    const batch = this.#takeBatch(count)
    const rejected = this.#options.merge(batch)
    for (const item of batch) this.#finish(item, !rejected.includes(item))
  }

  /** Dequeues up to `count` pairs, and returns those that are neither duplicates nor need decoding in steps. */
  #takeBatch(count: number): QueuedPair[] {
    const batch: QueuedPair[] = []
    for (let taken = 0, sizeBytes = 0; taken < count && sizeBytes < LARGE_VALUE_BYTES; taken++) {
      const item = this.#pairs.take()
      if (item === undefined) break
      sizeBytes += item.pair.value.length
      if (item.digest !== undefined) this.#queuedChanges.delete(item.digest)
      const reading = this.#options.reading(item.pair)
      item.digest = reading ? undefined : this.#digestIfRepeatable(item)
      if (reading) {
        this.#pairs.hold(item)
        this.#largeValues.push({ item, reading, isAccepted: true })
      } else if (item.digest !== undefined && this.#recent.has(item.digest)) {
        this.#skip(item)
        this.#finish(item, true)
      } else batch.push(item)
    }
    return batch
  }

  /** Decodes one step of a large value. Returns true if the step also merged content. */
  #readLarge(large: LargeValue): boolean {
    const { item, reading } = large
    const content = reading.step()
    if (reading.isDone) this.#largeValues.shift()
    if (content && this.#options.merge([{ ...item, content, isPart: reading.isInParts }]).length > 0)
      large.isAccepted = false
    if (reading.isDone) this.#finish(item, large.isAccepted)
    return content !== undefined
  }

  #finish(item: QueuedPair, isAccepted: boolean): void {
    // A listener may have closed the store, which empties the queue.
    if (this.#isClosed) return
    this.#pairs.release(item)
    const { digest } = item
    if (isAccepted && digest !== undefined && !this.#recent.has(digest)) {
      this.#recent.add(digest)
      this.#recentOrder.push(digest)
      if (this.#recent.size > MAX_RECENT_CHANGES) this.#recent.delete(this.#recentOrder.shift()!)
    }
    item.onDone?.(isAccepted, item.position!)
    this.#done(item.arrivals)
  }

  #digestIfRepeatable({ pair, source, message, digest }: QueuedPair): number | undefined {
    if (message === undefined || source !== 'unrouted' || !this.#options.mayRepeat?.(pair.key)) return undefined
    return digest ?? digestOf(message)
  }

  /** Counts a duplicate. */
  #skip({ pair: { key, codecId }, channel }: QueuedPair): void {
    this.#counters.observe({ kind: 'received', key, codecId, channel, outcome: 'unchanged' })
  }

  /**
   * Records that one received pair or full state has been merged, and resolves the {@link idle} calls that were waiting
   * for it.
   */
  #done(arrivals: Arrivals | undefined): void {
    if (arrivals) arrivals.waitingCount--
    while (this.#awaited.first?.waitingCount === 0) this.#awaited.shift()!.whenMerged?.()
  }

  #reject(channel: PairChannel, outcome: 'malformed' | 'empty-key', detail?: string, codecId = ''): void {
    this.#options.reject({ key: '', codecId, channel, outcome, cause: detail && new Error(detail) })
  }
}

/** Reads up to `maxCount` pairs of a state. Returns true at the end of the state. */
function readPairs(incoming: IncomingState, maxCount: number = PAIRS_PER_STEP): boolean {
  const { reader, onPair, onEnd } = incoming
  for (let count = 0; count < maxCount; count++) {
    if (incoming.logSteps?.next().done === false) return false
    incoming.logSteps = undefined
    const pair = reader.next()
    if (pair === undefined) {
      onEnd()
      return true
    }
    onPair(pair)
  }
  return false
}
