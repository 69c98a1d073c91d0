/**
 * Confirms a large map, set or ring without sending it. The entries are hashed into buckets, a member reports the
 * buckets in which its own value differs, and receives only those. Tombstones count, unlike in anti-entropy, because a
 * member that lacks one has not confirmed the removal.
 */
import type { Disarm } from '@hearsay/runtime'
import { Fifo } from '@hearsay/runtime/internal'
import type { KvSystem } from '../contract/system.ts'
import { digestOf, placeOf } from '../replica/digests.ts'
import type { OnSettled } from './dissemination.ts'
import {
  COMPARISON_PROBE,
  encodeStoreMessage,
  MAX_VALUE_BUCKETS,
  type ValueBucketsMessage,
  type ValueDifferencesMessage,
} from './messages.ts'
import { isComparable, payloadOf, type Wanted } from './wanted.ts'

/** Time after which the answer to one comparison counts as lost, and the whole value is sent instead. */
const ANSWER_TIMEOUT_MS = 1000
/** Maximum number of waiting comparisons of large values. Further ones are told that all buckets differ. */
export const MAX_WAITING_COMPARISONS = 256
/** Number of names that are hashed per step, which takes about 1 ms. */
const NAMES_PER_STEP = 4096

/** The parts of a store that {@link ValueComparisons} depends on. */
export interface ValueComparisonsOptions {
  readonly system: KvSystem
  readonly sliceMs: number
  /** The id of the first request. It differs between processes, so that a late answer matches nothing. */
  readonly firstId: number
  /** Returns what this store has of a key, as far as it can confirm it. */
  readonly confirmableValue: (key: string) => Wanted | undefined
  /** Resolves when everything that was received so far is merged. */
  readonly idle: () => Promise<void>
  readonly connectionId: (member: string) => number | undefined
  readonly post: (member: string, payload: Uint8Array, onEnd?: (isAcknowledged: boolean) => void) => void
  /** Sends a pair with a request for a receipt. Returns false if it cannot be sent. */
  readonly confirm: (member: string, wanted: Wanted, payload: Uint8Array, onSettled: OnSettled) => boolean
}

/** The names in each bucket of a value, and the bucket's digest. */
interface Buckets {
  /** What the digests depend on besides the state. */
  readonly variant: string
  readonly names: readonly (readonly string[])[]
  readonly digests: readonly number[]
}

interface Request {
  readonly member: string
  readonly wanted: Wanted
  readonly buckets: Buckets | undefined
  readonly onSettled: OnSettled
  disarm?: Disarm
}

export class ValueComparisons {
  // Invariants: `#waitingCount` is at most MAX_WAITING_COMPARISONS, and each of `#requests` has a timer that removes
  // it.
  readonly #options: ValueComparisonsOptions
  readonly #buckets = new WeakMap<object, Buckets>()
  #jobs = new Fifo<Iterator<void>>()
  readonly #requests = new Map<number, Request>()
  #nextId: number
  #waitingCount = 0
  #isClosed = false

  constructor(options: ValueComparisonsOptions) {
    this.#options = options
    this.#nextId = options.firstId
  }

  /** Calls `onSettled` for each member, once it has compared the value and has merged what it lacked. */
  request(members: readonly string[], wanted: Wanted, onSettled: OnSettled): void {
    this.#run(this.#ask(members, wanted, onSettled))
  }

  /** Handles a member's request. It waits for earlier changes, which would otherwise be sent twice. */
  asked(member: string, message: ValueBucketsMessage): void {
    if (this.#waitingCount >= MAX_WAITING_COMPARISONS) return this.#reply(member, message, undefined)
    this.#waitingCount++
    void this.#options.idle().then(() => this.#run(this.#answer(member, message)))
  }

  answered(member: string, { id, positions }: ValueDifferencesMessage): void {
    const request = this.#requests.get(id)
    if (request?.member !== member) return
    this.#end(id)
    if (positions.size === 0) request.onSettled(member, true)
    else this.#send(request, positions)
  }

  /** Handles a member's statement that it cannot compare values. */
  declined(member: string): void {
    for (const [id, request] of this.#requests) if (request.member === member) this.#giveUp(id)
  }

  close(): void {
    this.#isClosed = true
    this.#jobs = new Fifo()
    for (const id of this.#requests.keys()) this.#end(id)
  }

  *#ask(members: readonly string[], wanted: Wanted, onSettled: OnSettled): Generator<void, void> {
    const { system, post } = this.#options
    const buckets = yield* this.#bucketsOf(wanted)
    for (const member of members) {
      const request: Request = { member, wanted, buckets, onSettled }
      if (buckets === undefined) {
        this.#send(request)
        yield
        continue
      }
      const id = this.#nextId++ >>> 0
      request.disarm = system.arm(ANSWER_TIMEOUT_MS, () => this.#giveUp(id))
      this.#requests.set(id, request)
      const payload = encodeStoreMessage({ kind: 'value-buckets', id, key: wanted.key, digests: buckets.digests })
      post(member, payload, (isAcknowledged) => isAcknowledged || this.#giveUp(id))
      post(member, COMPARISON_PROBE)
    }
  }

  *#answer(member: string, message: ValueBucketsMessage): Generator<void, void> {
    const value = this.#options.confirmableValue(message.key)
    const own = value && isComparable(value) ? yield* this.#bucketsOf(value, message.digests.length) : undefined
    this.#reply(member, message, own)
    this.#waitingCount--
  }

  /** Reports the buckets that differ from `own`. Without it, all do. */
  #reply(member: string, { id, digests }: ValueBucketsMessage, own: Buckets | undefined): void {
    // Entries that only this store has need no answer.
    const differing = digests.flatMap((digest, at) => (digest === 0 || digest === own?.digests[at] ? [] : [at]))
    this.#options.post(member, encodeStoreMessage({ kind: 'value-differences', id, positions: new Set(differing) }))
  }

  /** Sends the whole value, if the request is still pending. */
  #giveUp(id: number): void {
    const request = this.#requests.get(id)
    this.#end(id)
    if (request) this.#send(request)
  }

  /** Sends the entries in some buckets, or else the whole value. */
  #send({ member, wanted, buckets, onSettled }: Request, positions?: ReadonlySet<number>): void {
    const { connectionId, confirm } = this.#options
    const connection = connectionId(member)
    const isPart = positions !== undefined && connection !== undefined
    // A restarted process has another connection, and may lack the buckets that its predecessor had.
    const settle: OnSettled = (from, isAccepted) =>
      onSettled(from, isPart && connection !== connectionId(member) ? undefined : isAccepted)
    try {
      const names = isPart && buckets!.names.filter((_, at) => positions.has(at)).flat()
      const state = names ? wanted.type.only!(wanted.state, names) : wanted.state
      if (confirm(member, wanted, payloadOf(wanted, state), settle)) return
    } catch {
      // A value that cannot be encoded is never confirmed.
    }
    onSettled(member, false)
  }

  #end(id: number): void {
    this.#requests.get(id)?.disarm?.()
    this.#requests.delete(id)
  }

  /** Returns `undefined` if the type throws. By default, there is about one bucket for each entry, up to the limit. */
  *#bucketsOf(value: Wanted, askedCount?: number): Generator<void, Buckets | undefined> {
    const { key, type, state, deleted, deletedAt = 0 } = value
    try {
      const all = type.names(state)
      const count = askedCount ?? Math.min(2 ** Math.ceil(Math.log2(all.length || 1)), MAX_VALUE_BUCKETS)
      const variant = `${count} ${deleted} ${deletedAt} ${key}`
      const known = this.#buckets.get(state as object)
      if (known?.variant === variant) return known
      const names = Array.from({ length: count }, (): string[] => [])
      for (const [index, name] of all.entries()) {
        if (index % NAMES_PER_STEP === 0) yield
        names[placeOf(name) % count]!.push(name)
      }
      const digests: number[] = []
      for (const some of names) {
        yield
        digests.push(some.length === 0 ? 0 : digestOf(payloadOf(value, type.only!(state, some.sort()))))
      }
      const buckets = { variant, names, digests }
      this.#buckets.set(state as object, buckets)
      return buckets
    } catch {
      return undefined
    }
  }

  #run(job: Iterator<void>): void {
    if (this.#isClosed) return
    this.#jobs.push(job)
    if (this.#jobs.length === 1) this.#options.system.afterIo(() => this.#slice())
  }

  #slice(): void {
    const { system, sliceMs } = this.#options
    const until = system.now() + sliceMs
    do if (this.#jobs.first?.next().done) this.#jobs.shift()
    while (this.#jobs.length > 0 && system.now() < until)
    if (this.#jobs.length > 0) system.afterIo(() => this.#slice())
  }
}
