/**
 * The calls of one key. Each first asks a quorum of its replicas, and then writes to a quorum if it has to, as in the
 * algorithm of Attiya, Bar-Noy and Dolev. A write is never repeated with another version, which could undo a later one.
 */
import type { ItemResponse, ReplicaResponse, ReplicaRpc, Ring, RingError } from '@hearsay/ring'
import { codeOf, shown } from '@hearsay/runtime/internal'
import { type Entry, entryOf, isNewer, markerOf, type Version } from '../entry.ts'
import { MapError } from '../errors.ts'
import {
  CALL_MS,
  type Clocks,
  EXPIRY_GRACE_MS,
  type Intent,
  type Prepared,
  type Protocol,
  type Read,
} from '../protocol.ts'
import type { MapSystem } from '../system.ts'
import { Batches } from './batches.ts'
import { type ClusterTime, clusterTime } from './cluster-time.ts'
import type { Slots } from './slots.ts'

/** The difference between the only two clocks of a call from which it asks for a third, and how long it waits for that. */
const MAX_CLOCK_DIFFERENCE_MS = 1000
const THIRD_CLOCK_MS = 150
/** How long calls do without a third clock after that wait has failed, so that a stopped replica does not delay them. */
const THIRD_CLOCK_PAUSE_MS = 10_000
/** Maximum number of keys that are remembered for a write with an unknown outcome. The oldest go first. */
const MAX_DOUBTFUL_KEYS = 4096

/** What a call has learned from a quorum. */
interface Survey extends ClusterTime {
  readonly startMs: number
  readonly signal: AbortSignal | undefined
  /** The highest counter of the replicas. */
  readonly counter: number
}

interface Found extends Survey {
  /** The newest entry, and whether every replica that has responded has it. */
  readonly entry: Entry | null
  readonly isAgreed: boolean
}

const remainingMsOf = ({ entry, earliestMs }: Found): number =>
  (entry?.deadlineMs ?? Number.POSITIVE_INFINITY) - earliestMs

const liveValueOf = (found: Found): Uint8Array | undefined =>
  remainingMsOf(found) > 0 ? (found.entry?.value ?? undefined) : undefined

const highestCounterOf = (responses: readonly ReplicaResponse<Clocks>[]): number =>
  responses.reduce((highest, { answer }) => Math.max(highest, answer.counter), 0)

const isOmitted = ({ answer, index }: ItemResponse<Read>): boolean => answer.states[index] === false

const isRefused = ({ answer, index }: ItemResponse<Prepared>): boolean => answer.full.includes(index)

/** Returns the replica that has failed a write because it is full, if any. */
const fullInstanceOf = (error: unknown): string | undefined =>
  (error as RingError).failures?.find((each) => codeOf(Object(each.error).cause) === 'MAP_FULL')?.instance

function deadlineOf({ latestMs }: Survey, ttlMs: number): number | null {
  const deadlineMs = Math.ceil(latestMs + ttlMs)
  return Number.isSafeInteger(2 * deadlineMs) ? deadlineMs : null
}

export class Register {
  readonly #ring: Ring
  readonly #system: MapSystem
  readonly #reads: Batches<string, Read>
  readonly #fetches: Batches<string, Read>
  readonly #intents: Batches<Intent, Prepared>
  readonly #merges: Batches<Entry, void>
  readonly #prepare: ReplicaRpc<Protocol['prepare']>
  /** The highest counter that this member has used. A write that failed may be on a replica that no later one hears from. */
  #counter = 0
  /** The keys whose latest `set` by this member has failed, and may still take effect. */
  readonly #doubtful = new Set<string>()
  #mayAskAllAtMs = Number.NEGATIVE_INFINITY

  constructor(ring: Ring, protocol: Protocol, system: MapSystem, loneSlots: Slots) {
    this.#ring = ring
    this.#system = system
    this.#reads = new Batches(ring, protocol.read, system, loneSlots, { isRead: true, key: (key) => key })
    this.#fetches = new Batches(ring, protocol.fetch, system, loneSlots, { isRead: true, key: (key) => key })
    this.#intents = new Batches(ring, protocol.prepare, system, loneSlots, { isRead: true, key: (intent) => intent[0] })
    this.#merges = new Batches(ring, protocol.merge, system, loneSlots, {
      key: ({ key }) => key,
      size: ({ value }) => value?.length ?? 0,
    })
    this.#prepare = ring.rpc(protocol.prepare)
  }

  async get(key: string, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    const found = await this.#find(key, signal)
    const repair = this.#writeBack(found) // mutant: map-read-repair
    if (repair) await repair
    return liveValueOf(found)
  }

  async set(key: string, value: Uint8Array, ttlMs: number, signal?: AbortSignal): Promise<void> {
    const startMs = this.#system.now()
    const responses = await this.#intents.send([key, value.length])
    const full = responses.find(isRefused)
    if (full) throw this.#fullError(full.instance, `has reached its maxBytes of ${full.answer.maxBytes}`)
    const known = this.timeOf(responses)
    const { earliestMs, latestMs } = this.#isDisputed(known, startMs) ? await this.#askAllClocks(key, known) : known
    const survey = { earliestMs, latestMs, startMs, signal, counter: highestCounterOf(responses) }
    const { counter, nonce } = this.#nextVersion(key, survey)
    await this.#replace(survey, { key, counter, nonce, extension: 0, deadlineMs: deadlineOf(survey, ttlMs), value })
  }

  /** A key that cannot have a value gets no marker, so that deleting unknown keys fills no memory. */
  async delete(key: string, signal?: AbortSignal): Promise<void> {
    const found = await this.#find(key, signal)
    if (found.entry?.value || this.#doubtful.has(key))
      await this.#replace(found, markerOf(this.#nextVersion(key, found)))
    else await this.#writeBack(found) // mutant: map-delete-repairs
  }

  async expire(key: string, ttlMs: number, signal?: AbortSignal): Promise<boolean> {
    const found = await this.#find(key, signal)
    const isLive = liveValueOf(found) !== undefined // mutant: map-expire-needs-key
    if (!isLive) {
      await this.#writeBack(found)
      return false
    }
    const entry: Entry = found.entry! // mutant: map-expire-keeps-version
    await this.#write(found, { ...entry, extension: entry.extension + 1, deadlineMs: deadlineOf(found, ttlMs) })
    return true
  }

  /** Replaces an expired entry with its marker. Resolves with the time after which that is possible, if it is not yet. */
  async sweep(key: string): Promise<number> {
    const found = await this.#find(key, undefined)
    await this.#writeBack(found)
    return remainingMsOf(found) + EXPIRY_GRACE_MS
  }

  async #find(key: string, signal: AbortSignal | undefined): Promise<Found> {
    const startMs = this.#system.now()
    let responses = await this.#reads.send(key)
    if (responses.some(isOmitted)) responses = await this.#fetches.sendAlone(key, startMs + CALL_MS)
    const entries = responses.map(({ answer, index }) =>
      answer.states[index] ? entryOf(key, answer.states[index]) : null,
    )
    const entry = entries.reduce((newest, each) => (isNewer(each, newest) ? each : newest))
    const isAgreed = entries.every((each) => !isNewer(entry, each))
    const known = this.timeOf(responses)
    const { earliestMs, latestMs } = this.#isDisputed(known, startMs) ? await this.#askAllClocks(key, known) : known
    return { earliestMs, latestMs, startMs, signal, counter: highestCounterOf(responses), entry, isAgreed }
  }

  /** Whether a call should ask for a third clock. */
  #isDisputed({ earliestMs, latestMs }: ClusterTime, startMs: number): boolean {
    const excessMs = latestMs - earliestMs - MAX_CLOCK_DIFFERENCE_MS
    return excessMs > 0 && excessMs > this.#system.now() - startMs && startMs >= this.#mayAskAllAtMs
  }

  /** Returns the time by the clocks of the responses, and by this member's. */
  timeOf(responses: readonly ReplicaResponse<Clocks>[]): ClusterTime {
    const clocks = responses.map(({ answer }) => answer.wallMs)
    if (responses.every(({ instance }) => instance !== this.#ring.instance.id)) clocks.push(this.#system.wallNow())
    return clusterTime(clocks)
  }

  /** Resolves with `known` unless all replicas respond soon. */
  #askAllClocks(key: string, known: ClusterTime): Promise<ClusterTime> {
    const options = { op: 'read', withInstance: true, everyReplica: true, timeoutMs: THIRD_CLOCK_MS } as const
    return this.#prepare.quorum(key, [], options).then(
      (responses) => this.timeOf(responses),
      () => {
        this.#mayAskAllAtMs = this.#system.now() + THIRD_CLOCK_PAUSE_MS
        return known
      },
    )
  }

  #nextVersion(key: string, { counter }: Survey): Version {
    this.#counter = Math.max(this.#counter, counter) + 1
    return { key, counter: this.#counter, nonce: Math.floor(this.#system.random() * Number.MAX_SAFE_INTEGER) }
  }

  /** Writes a new version. */
  async #replace(survey: Survey, entry: Entry): Promise<void> {
    const doubtful = this.#doubtful
    try {
      await this.#write(survey, entry)
      doubtful.delete(entry.key)
    } catch (error) {
      if (entry.value !== null) doubtful.add(entry.key)
      if (doubtful.size > MAX_DOUBTFUL_KEYS) doubtful.delete(doubtful.values().next().value!)
      throw error
    }
  }

  #fullError(member: string, what: string, options?: ErrorOptions): MapError {
    const remedy = 'Delete keys, shorten their TTLs, raise maxBytes, or add members'
    const markers = 'Deleted keys take space for two more minutes, and while a member that had them is stopped'
    return new MapError('MAP_FULL', `${shown(member)} ${what} in ${this.#ring.key}. ${remedy}. ${markers}`, options)
  }

  /**
   * Makes sure that no later call finds an older state. An expired entry ends for good only once no extension can be in
   * flight, and only on the word of a quorum, since one replica may have missed an extension.
   */
  #writeBack(found: Found): Promise<void> | undefined {
    const hasEnded = remainingMsOf(found) <= -EXPIRY_GRACE_MS // mutant: map-expiry-grace
    if (hasEnded) return this.#write(found, markerOf(found.entry!))
    return found.isAgreed ? undefined : this.#write(found, found.entry!)
  }

  async #write({ startMs, signal }: Survey, entry: Entry): Promise<void> {
    signal?.throwIfAborted()
    // After a long pause, the marker of a later deletion may be gone, and would no longer stop this entry.
    const untilMs = startMs + CALL_MS // mutant: map-call-limit
    try {
      await this.#merges.send(entry, untilMs)
    } catch (error) {
      if (fullInstanceOf(error) === undefined) throw error
      // Another entry of the batch may be the one that does not fit.
      await this.#merges.sendAlone(entry, untilMs).catch((cause: unknown) => {
        // Concurrent writes have all found the same free space.
        const full = fullInstanceOf(cause)
        throw full === undefined ? cause : this.#fullError(full, 'was filled by concurrent writes', { cause })
      })
    }
  }
}
