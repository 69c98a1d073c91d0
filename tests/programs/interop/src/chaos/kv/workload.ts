/**
 * Random workload: each member writes its own entries in shared rings, any member removes any entry, and keys are
 * created and deleted. hearsay members also share a value of a hearsay-only type. Ring timestamps are in seconds, and
 * Go keeps its existing entry on a tie, so only the owner writes an entry, at most once every two seconds.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Chance } from '@hearsay/test-kit/chance.ts'
import type { Judge } from './judge.ts'
import { isOwnKey, ownKey, rings } from './keys.ts'
import { holds, isOurs, type KvCluster, kvNames } from './kv-cluster.ts'
import type { KvMember, ProofWanted } from './kv-member.ts'
import type { Operation, OperationKind } from './operation.ts'

/** Rates and confirmation settings of the workload. */
export interface WorkloadOptions {
  /** Operations a second by each member. */
  readonly perSecond: { readonly ours: number; readonly go: number }
  /** Keys created and deleted per second, across the cluster. */
  readonly keysPerSecond: number
  readonly proof: ProofWanted
  /** Confirmation settings for hearsay-only value types, which Go members do not store. */
  readonly ownProof: ProofWanted
}

/** An entry that one member writes repeatedly. */
interface Place {
  readonly key: string
  readonly owner: string
  name: string
  isWritten: boolean
  /** Earliest time of the next write. */
  freeAtMs: number
}

const placesPerRing = 10
const placesPerOwnKey = 4
/** Number of entries in the hearsay-only value that all hearsay members write, possibly concurrently. */
const commonPlaces = 2
const common = 'common '
const isCommon = (name: string): boolean => name.startsWith(common)
const removalShare = 0.12
/** Fraction of removed entries that are never rewritten, so that any reappearance is a resurrection. */
const retireShare = 0.5
const spacingMs = 2000
const tokenCount = 4

/** Drives the workload of all members. */
export class Workload {
  /** Time from each operation's response to its confirmation, with the active fault. */
  readonly latencies: { readonly fault: string; readonly ms: number }[] = []
  /** Counts of rejected and unanswered requests, by reason. */
  readonly refusals = new Map<string, number>()
  /** The active fault, to which new operations are attributed. */
  fault = 'calm'
  readonly #cluster: KvCluster
  readonly #judge: Judge
  readonly #chance: Chance
  readonly #options: WorkloadOptions
  readonly #places: Place[]
  readonly #underWay = new Set<Promise<unknown>>()
  #names = 0
  #keys = 0

  constructor(cluster: KvCluster, judge: Judge, chance: Chance, options: WorkloadOptions) {
    this.#cluster = cluster
    this.#judge = judge
    this.#chance = chance
    this.#options = options
    this.#places = kvNames.flatMap((owner) =>
      [...rings, ownKey]
        .filter((key) => holds(owner, key))
        .flatMap((key) =>
          Array.from({ length: key === ownKey ? placesPerOwnKey : placesPerRing }, (_, index): Place => {
            const name = key === ownKey && index < commonPlaces ? `${common}${index}` : this.#nextName(owner)
            return { key, owner, name, isWritten: false, freeAtMs: 0 }
          }),
        ),
    )
  }

  /** Runs the workload until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { perSecond, keysPerSecond } = this.#options
    await Promise.all([
      ...kvNames.map((name) =>
        this.#often(isOurs(name) ? perSecond.ours : perSecond.go, signal, () => this.#one(name)),
      ),
      this.#often(keysPerSecond, signal, () => this.#keyLife(signal)),
    ])
  }

  /** Resolves when all operations and all waits for confirmation have finished. */
  async settled(): Promise<void> {
    while (this.#underWay.size > 0) await Promise.all(this.#underWay)
  }

  /** Calls `begin` at random intervals, `perSecond` times a second on average, without awaiting it. */
  async #often(perSecond: number, signal: AbortSignal, begin: () => Promise<unknown>): Promise<void> {
    while (!signal.aborted) {
      await sleep((-Math.log(1 - this.#chance.next()) * 1000) / perSecond)
      if (!signal.aborted) this.#track(begin())
    }
  }

  #track(work: Promise<unknown>): void {
    const tracked: Promise<unknown> = work.finally(() => this.#underWay.delete(tracked))
    this.#underWay.add(tracked)
  }

  /** One operation of one member. */
  async #one(by: string): Promise<void> {
    if (this.#chance.often(removalShare)) await this.#removal(by)
    else await this.#write(by)
  }

  async #write(by: string): Promise<void> {
    const now = Date.now()
    const free = this.#places.filter(({ owner, freeAtMs }) => owner === by && freeAtMs <= now)
    if (free.length === 0) return
    const place = this.#chance.pick(free)
    place.freeAtMs = Number.POSITIVE_INFINITY
    const done = await this.#perform('write', by, place.key, place.name)
    place.isWritten ||= done
    place.freeAtMs = Date.now() + spacingMs
  }

  async #removal(by: string): Promise<void> {
    const written = this.#places.filter(({ key, isWritten }) => isWritten && holds(by, key))
    if (written.length === 0) return
    const place = this.#chance.pick(written)
    const { name } = place
    if (!(await this.#perform('remove', by, place.key, name)) || place.name !== name) return
    if (isCommon(name) || !this.#chance.often(retireShare)) return
    place.name = this.#nextName(place.owner)
    place.isWritten = false
  }

  /**
   * Lifecycle of a temporary key: two members write it, and a random member deletes it after a delay. It is never
   * rewritten.
   */
  async #keyLife(signal: AbortSignal): Promise<void> {
    const key = `passing/${++this.#keys}`
    const first = this.#chance.pick(kvNames)
    const second = this.#chance.pick(kvNames.filter((name) => name !== first))
    for (const by of [first, second]) await this.#perform('write', by, key, `${by} of ${key}`)
    await sleep(this.#chance.next() * 4000)
    if (!signal.aborted) await this.#perform('delete', this.#chance.pick(kvNames), key, '')
  }

  /** Resolves to true if the member applied the operation. The wait for confirmations continues in the background. */
  async #perform(kind: OperationKind, by: string, key: string, name: string): Promise<boolean> {
    const member = this.#cluster.member(by)
    if (member === undefined) return false
    const operation = this.#judge.began({ kind, by, key, name, fault: this.fault, startedMs: Date.now() })
    const { id } = operation
    // Each write uses unique tokens, because token conflicts are not under test here.
    const tokens = Array.from({ length: tokenCount }, (_, index) => id * tokenCount + index)
    const wanted = isOwnKey(key) ? this.#options.ownProof : this.#options.proof
    try {
      const timestamp = await member.perform(operation, { addr: `operation-${id}`, tokens }, wanted)
      // In hearsay's types, a removal that finds nothing still covers the writes that have not arrived.
      const mayCover = operation.kind !== 'write' && isOwnKey(operation.key)
      if (timestamp === null) this.#judge.ended(operation, mayCover ? 'unknown' : 'nothing', Date.now())
      else this.#judge.done(operation, timestamp, Date.now())
      if (timestamp !== null && member.isOurs) this.#track(this.#proof(member, operation, wanted))
      return timestamp !== null
    } catch (error) {
      this.#judge.ended(operation, 'unknown', Date.now())
      this.#refused(error)
      return false
    }
  }

  async #proof(member: KvMember, operation: Operation, { waitMs }: ProofWanted): Promise<void> {
    const since = performance.now()
    try {
      const { confirmed, proven } = await member.proof(operation, waitMs)
      if (!confirmed) {
        this.#judge.unconfirmed(operation)
        // The member starts its timeout slightly before `since`, hence the margin.
        const isEarly = performance.now() - since < waitMs - 2000
        return this.#refused(isEarly ? 'proof: the member left' : `proof: not within ${waitMs / 1000} s`)
      }
      this.#judge.confirmed(operation, proven, Date.now())
      this.latencies.push({ fault: operation.fault, ms: Math.round(performance.now() - since) })
    } catch (error) {
      this.#judge.unconfirmed(operation)
      this.#refused(error)
    }
  }

  #refused(error: unknown): void {
    const why = (error instanceof Error ? error.message : String(error)).replace(/\/\d+/g, '').slice(0, 160)
    this.refusals.set(why, (this.refusals.get(why) ?? 0) + 1)
  }

  #nextName(owner: string): string {
    return `${owner} ${++this.#names}`
  }
}
