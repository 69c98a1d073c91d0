/**
 * The calls of one key. Each first asks a quorum of its replicas, and then writes to a quorum if it has to, as in the
 * algorithm of Attiya, Bar-Noy and Dolev. A write is never repeated with another version, which could undo a later one.
 */
import type { ReplicaResponse, ReplicaRpc, Ring, RingError } from '@hearsay/ring'
import { codeOf, shown } from '@hearsay/runtime/internal'
import { type Entry, isNewer, markerOf, type Version } from '../entry.ts'
import { MapError } from '../errors.ts'
import { CALL_MS, type Clocks, EXPIRY_GRACE_MS, type Protocol } from '../protocol.ts'
import type { MapSystem } from '../system.ts'
import { type ClusterTime, clusterTime } from './cluster-time.ts'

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

function deadlineOf({ latestMs }: Survey, ttlMs: number): number | null {
  const deadlineMs = Math.ceil(latestMs + ttlMs)
  return Number.isSafeInteger(2 * deadlineMs) ? deadlineMs : null
}

export class Register {
  readonly #ring: Ring
  readonly #system: MapSystem
  readonly #read: ReplicaRpc<Protocol['read']>
  readonly #prepare: ReplicaRpc<Protocol['prepare']>
  readonly #merge: ReplicaRpc<Protocol['merge']>
  /** The highest counter that this member has used. A write that failed may be on a replica that no later one hears from. */
  #counter = 0
  /** The keys whose latest `set` by this member has failed, and may still take effect. */
  readonly #doubtful = new Set<string>()
  #mayAskAllAtMs = Number.NEGATIVE_INFINITY

  constructor(ring: Ring, protocol: Protocol, system: MapSystem) {
    this.#ring = ring
    this.#system = system
    this.#read = ring.rpc(protocol.read)
    this.#prepare = ring.rpc(protocol.prepare)
    this.#merge = ring.rpc(protocol.merge)
  }

  async get(key: string, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    const found = await this.#find(key, signal)
    await this.#writeBack(found) // mutant: map-read-repair
    return liveValueOf(found)
  }

  async set(key: string, value: Uint8Array, ttlMs: number, signal?: AbortSignal): Promise<void> {
    const startMs = this.#system.now()
    const body = { key, valueBytes: value.length }
    const responses = await this.#prepare.quorum(key, body, { op: 'read', withInstance: true, signal })
    const full = responses.find(({ answer }) => answer.maxBytes !== null)
    if (full) throw this.#fullError(full.instance, `has reached its maxBytes of ${full.answer.maxBytes}`)
    const survey = await this.#surveyOf(key, responses, startMs, signal)
    const deadlineMs = deadlineOf(survey, ttlMs)
    await this.#replace(survey, { ...this.#nextVersion(key, survey), extension: 0, deadlineMs, value })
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
    if (!isLive) return this.#writeBack(found).then(() => false)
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
    const responses = await this.#read.quorum(key, key, { op: 'read', withInstance: true, signal })
    let entry: Entry | null = null
    for (const { answer } of responses) if (isNewer(answer.entry, entry)) entry = answer.entry
    const isAgreed = responses.every(({ answer }) => !isNewer(entry, answer.entry))
    return { ...(await this.#surveyOf(key, responses, startMs, signal)), entry, isAgreed }
  }

  async #surveyOf(
    key: string,
    responses: readonly ReplicaResponse<Clocks>[],
    startMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Survey> {
    const counter = Math.max(...responses.map(({ answer }) => answer.counter))
    const time = this.timeOf(responses)
    const isDisputed = time.latestMs - time.earliestMs > MAX_CLOCK_DIFFERENCE_MS + this.#system.now() - startMs
    return {
      ...(isDisputed && startMs >= this.#mayAskAllAtMs ? await this.#askAllClocks(key, time) : time),
      startMs,
      signal,
      counter,
    }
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
    return this.#prepare.quorum(key, { key, valueBytes: 0 }, options).then(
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
      // Concurrent writes have all found the same free space.
      const full = (error as RingError).failures?.find((each) => codeOf(Object(each.error).cause) === 'MAP_FULL')
      throw full ? this.#fullError(full.instance, 'was filled by concurrent writes', { cause: error }) : error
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
  async #writeBack(found: Found): Promise<void> {
    const hasEnded = remainingMsOf(found) <= -EXPIRY_GRACE_MS // mutant: map-expiry-grace
    if (hasEnded) await this.#write(found, markerOf(found.entry!))
    else if (!found.isAgreed) await this.#write(found, found.entry!)
  }

  async #write({ startMs, signal }: Survey, entry: Entry): Promise<void> {
    // After a long pause, the marker of a later deletion may be gone, and would no longer stop this entry.
    const timeoutMs = Math.floor(startMs + CALL_MS - this.#system.now()) // mutant: map-call-limit
    if (timeoutMs <= 0)
      throw new MapError(
        'TIMED_OUT',
        `the replicas in ${this.#ring.key} took over ${CALL_MS / 1000} s. Check the members`,
      )
    await this.#merge.quorum(entry.key, [entry], { timeoutMs, signal })
  }
}
