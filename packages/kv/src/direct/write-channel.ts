/**
 * Brings one process up to date with this member's writes before a call reaches it, and serves that process in the same
 * way. It involves no third member, and so does not depend on the route by which the writes are replicated.
 *
 * A few small writes travel directly ahead of the call. Otherwise the call waits while the two stores compare digests,
 * so that only what the receiver lacks is sent, and is merged in slices.
 */
import type { KvSystem } from '../contract/system.ts'
import { type EncodedPair, encodeFullState, fullStateBytes } from '../replica/codec.ts'
import { BUCKETS, bucketOf, placeOf, selectEntries } from '../replica/digests.ts'
import type { KvMachine } from '../replica/machine.ts'
import type { Counters } from '../telemetry/metrics.ts'
import { addDigests } from '../values/common.ts'
import { MAX_BATCH_BYTES } from './batches.ts'
import type { Delta, WriteLog } from './write-log.ts'
import {
  CHECK_RESULT,
  type Check,
  decodeCheckResult,
  encodeCheckResult,
  FRAGMENT,
  Fragments,
  fragmentsOf,
  MAX_CHECKED_KEYS,
  MAX_FRAGMENT_BYTES,
  type WritesMessage,
} from './write-messages.ts'

/** What the store provides to messaging, so that a call is handled after its sender's earlier writes. */
export interface WriteOrder {
  /** The number of local writes so far. */
  count(): number
  /** Opens the channel to one process of a member. `wake` is called when it may have another message. */
  open(member: string, wake: () => void): Pick<WriteChannel, keyof WriteChannel>
}

/** The parts of a store that a {@link WriteChannel} depends on. */
export interface WriteChannelStore {
  readonly log: WriteLog
  readonly machine: Pick<KvMachine, 'entry' | 'digests' | 'types'>
  readonly system: Pick<KvSystem, 'now' | 'afterIo'>
  readonly counters: Pick<Counters, 'peerMessagesInvalid'>
  /** Returns the whole value of a key or its deletion, if there is one that may be sent. */
  pairOf(key: string): EncodedPair | undefined
  /** Merges pairs, which the callee may keep: before it returns if `isImmediate`, and otherwise in slices. */
  merge(pairs: Uint8Array, member: string, isImmediate: boolean): void
  /** Resolves when everything that was received so far is merged. */
  idle(): Promise<void>
}

/** Yields the messages to send, or `undefined` while it has to wait. */
type Steps<Result = void> = Generator<Uint8Array | undefined, Result>

export class WriteChannel {
  // Invariants: `sentCount` never decreases, and is at most the count of the log. `#received` is set only while
  // `#isAnswering`.
  /** The number of local writes that the process has merged or rejected by the time it reads the next frame. */
  sentCount = 0
  readonly #store: WriteChannelStore
  readonly #member: string
  readonly #wake: () => void
  readonly #fragments = new Fragments()
  #transfer: Steps | undefined
  #lastCheckId = 0
  /** The result of the latest check that this side has sent, once it has arrived. */
  #differing: ReadonlySet<number> | undefined
  /** The latest check of the other side, which supersedes any earlier one. */
  #received: (Check & { readonly id: number }) | undefined
  #isAnswering = false
  #result: Uint8Array | undefined

  /** `wake` is called when {@link take} may have another message. */
  constructor(store: WriteChannelStore, member: string, wake: () => void) {
    this.#store = store
    this.#member = member
    this.#wake = wake
  }

  /** Returns the next message, if one is ready. `isAwaited` says that a call waits for {@link sentCount} to grow. */
  take(isAwaited: boolean): Uint8Array | undefined {
    const result = this.#result
    this.#result = undefined
    if (result) return result
    if (isAwaited) this.#transfer ??= this.#sendWrites()
    const step = this.#transfer?.next()
    if (step?.done) this.#transfer = undefined
    return step?.value ?? undefined
  }

  /** Handles a borrowed store message. Returns false if it is of another kind. */
  receive(bytes: Uint8Array): boolean {
    if (bytes[0] !== FRAGMENT && bytes[0] !== CHECK_RESULT) return false
    let message: WritesMessage | undefined
    try {
      if (bytes[0] === FRAGMENT) message = this.#fragments.add(bytes)
      else this.#checked(decodeCheckResult(bytes))
    } catch {
      this.#store.counters.peerMessagesInvalid++
    }
    if (message === undefined) return true
    if ('pairs' in message) this.#store.merge(message.pairs, this.#member, message.type === 'immediate')
    else {
      this.#received = message
      if (!this.#isAnswering) void this.#answer()
    }
    return true
  }

  /** Frees the transfer to the process. The next call starts it again. */
  abandonSending(): void {
    this.#transfer = undefined
  }

  /** Frees a message that has arrived in part. */
  discardUnfinished(): void {
    this.#fragments.discard()
  }

  *#sendWrites(): Steps {
    const { log, system } = this.#store
    const { count } = log
    const deltas = log.deltasAfter(this.sentCount, system.now())
    const keys = deltas ? [] : log.keysAfter(this.sentCount)
    const pairs = deltas ? deltas.map(({ payload }) => payload) : this.#smallValues(keys)
    if (pairs && fullStateBytes(pairs) < MAX_FRAGMENT_BYTES) {
      if (pairs.length > 0) yield* fragmentsOf({ type: 'immediate', pairs: encodeFullState(pairs) })
    } else yield* this.#sendDifferences(deltas ? [...new Set(deltas.map(({ key }) => key))] : keys, deltas)
    this.sentCount = count
  }

  /** Returns the whole values of keys, unless they are clearly too large to be merged on arrival. */
  #smallValues(keys: readonly string[]): EncodedPair[] | undefined {
    let sizeBytes = 0
    for (const key of keys) {
      sizeBytes += key.length + (this.#store.machine.entry(key)?.sentBytes ?? 0)
      if (sizeBytes >= MAX_FRAGMENT_BYTES) return undefined
    }
    return [...this.#wholeValues(keys)]
  }

  *#wholeValues(keys: Iterable<string>): Generator<EncodedPair, void> {
    for (const key of keys) {
      const pair = this.#store.pairOf(key)
      if (pair !== undefined) yield pair
    }
  }

  *#sendDifferences(written: readonly string[], deltas: readonly Delta[] | undefined): Steps {
    const keys = deltas || written.length <= BUCKETS ? written : yield* this.#inDifferingBuckets(written)
    const missing = new Set<string>()
    for (let start = 0; start < keys.length; start += MAX_CHECKED_KEYS) {
      const some = keys.slice(start, start + MAX_CHECKED_KEYS)
      const digests = yield* this.#inTurns(this.#keyDigests(some))
      const differing = yield* this.#check({ type: 'keys', keys: some, digests })
      // A recent deletion is sent even if the receiver lacks the key, because the deleted value may still be in flight.
      for (const [index, key] of some.entries())
        if (differing.has(index) || (deltas && digests[index] === 0)) missing.add(key)
    }
    if (missing.size === 0) return
    const needed = deltas?.filter(({ key }) => missing.has(key)).map(({ payload }) => payload)
    for (const pairs of inBatches(needed ?? this.#wholeValues(missing))) yield* fragmentsOf({ type: 'queued', pairs })
    // The result says only that the pairs have been processed, so a write that the receiver rejects blocks no call.
    yield* this.#check({ type: 'keys', keys: [], digests: [] })
  }

  *#inDifferingBuckets(keys: readonly string[]): Steps<readonly string[]> {
    const differing = yield* this.#check({ type: 'buckets', digests: yield* this.#inTurns(this.#bucketDigests()) })
    return keys.filter((key) => differing.has(bucketOf(placeOf(key))))
  }

  *#check(check: Check): Steps<ReadonlySet<number>> {
    this.#differing = undefined
    this.#lastCheckId = (this.#lastCheckId + 1) >>> 0
    yield* fragmentsOf({ ...check, id: this.#lastCheckId })
    while (this.#differing === undefined) yield
    return this.#differing
  }

  #checked({ id, positions }: ReturnType<typeof decodeCheckResult>): void {
    if (id !== this.#lastCheckId) return
    this.#differing = positions
    this.#wake()
  }

  /** Runs one step of a computation per event loop turn. */
  *#inTurns<Result>(steps: Generator<void, Result>): Steps<Result> {
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done) return step.value
      let isDue = false
      this.#store.system.afterIo(() => {
        isDue = true
        this.#wake()
      })
      while (!isDue) yield
    }
  }

  async #answer(): Promise<void> {
    const { idle, system } = this.#store
    this.#isAnswering = true
    for (let check = this.#received; check; check = this.#received) {
      this.#received = undefined
      await idle()
      const steps = check.type === 'keys' ? this.#keyDigests(check.keys) : this.#bucketDigests()
      let step = steps.next()
      for (; !step.done; step = steps.next()) await new Promise<void>((resolve) => system.afterIo(resolve))
      const own = step.value
      const differing = check.digests.flatMap((digest, index) => (digest === own[index] ? [] : [index]))
      this.#result = encodeCheckResult(check.id, differing)
      this.#wake()
    }
    this.#isAnswering = false
  }

  *#keyDigests(keys: readonly string[]): Generator<void, number[]> {
    const entries = keys.map((key) => this.#store.machine.entry(key))
    yield* selectEntries(
      entries.filter((entry) => entry !== undefined),
      () => true,
    )
    return entries.map((entry) => entry?.digest ?? 0)
  }

  /** Computes the digest of each bucket over all value types. */
  *#bucketDigests(): Generator<void, number[]> {
    const { machine } = this.#store
    yield* machine.digests.update()
    // An update in steps can leave out keys, and a write that neither side counts would look delivered.
    Array.from(machine.digests.update())
    const sums = machine.types().map(({ codecId }) => machine.digests.of(codecId))
    return Array.from({ length: BUCKETS }, (_, bucket) => sums.reduce((sum, each) => addDigests(sum, each[bucket]!), 0))
  }
}

/** Encodes pairs lazily, in batches of about {@link MAX_BATCH_BYTES}. */
function* inBatches(pairs: Iterable<EncodedPair>): Generator<Uint8Array, void> {
  let batch: EncodedPair[] = []
  let sizeBytes = 0
  for (const pair of pairs) {
    batch.push(pair)
    sizeBytes += pair.length
    if (sizeBytes < MAX_BATCH_BYTES) continue
    yield encodeFullState(batch)
    batch = []
    sizeBytes = 0
  }
  if (batch.length > 0) yield encodeFullState(batch)
}
