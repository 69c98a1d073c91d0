/**
 * The calls of one key. Each first asks a quorum of its replicas, and then writes to a quorum if it has to, as in the
 * algorithm of Attiya, Bar-Noy and Dolev. A write is never repeated with another version, which could undo a later one.
 */
import type { ReplicaResponse, ReplicaRpc, Ring } from '@hearsay/ring'
import { shown } from '@hearsay/runtime/internal'
import { type Entry, isNewer, markerOf, type Version } from '../entry.ts'
import { MapError } from '../errors.ts'
import { CALL_MS, type Clocks, EXPIRY_GRACE_MS, type Protocol } from '../protocol.ts'
import type { MapSystem } from '../system.ts'
import { type ClusterTime, clusterTime } from './cluster-time.ts'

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
  return Number.isSafeInteger(deadlineMs + EXPIRY_GRACE_MS) ? deadlineMs : null
}

export class Register {
  readonly #ring: Ring
  readonly #system: MapSystem
  readonly #read: ReplicaRpc<Protocol['read']>
  readonly #prepare: ReplicaRpc<Protocol['prepare']>
  readonly #merge: ReplicaRpc<Protocol['merge']>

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
    if (full)
      throw new MapError(
        'MAP_FULL',
        `${shown(full.instance)} has reached its maxBytes of ${full.answer.maxBytes} in ${this.#ring.key}. Delete keys, shorten their TTLs, raise maxBytes, or add members`,
      )
    const survey = this.#surveyOf(responses, startMs, signal)
    const deadlineMs = deadlineOf(survey, ttlMs)
    await this.#write(survey, { ...this.#nextVersion(key, survey), extension: 0, deadlineMs, value })
  }

  /** A key without a value gets no marker, so deletions never need more space. */
  async delete(key: string, signal?: AbortSignal): Promise<void> {
    const found = await this.#find(key, signal)
    if (found.entry?.value) await this.#write(found, markerOf(this.#nextVersion(key, found)))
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
    return { ...this.#surveyOf(responses, startMs, signal), entry, isAgreed }
  }

  #surveyOf(responses: readonly ReplicaResponse<Clocks>[], startMs: number, signal: AbortSignal | undefined): Survey {
    const clocks = responses.map(({ answer }) => answer.wallMs)
    if (responses.every(({ instance }) => instance !== this.#ring.instance.id)) clocks.push(this.#system.wallNow())
    const counter = Math.max(...responses.map(({ answer }) => answer.counter))
    return { ...clusterTime(clocks), startMs, signal, counter }
  }

  #nextVersion(key: string, { counter }: Survey): Version {
    return { key, counter: counter + 1, nonce: Math.floor(this.#system.random() * Number.MAX_SAFE_INTEGER) }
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
