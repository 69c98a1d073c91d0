/**
 * Asks the hosts whether they have saved a key during a partition or a pause. The row alone cannot show that: `load`
 * may filter or generate data, and two holders may write the same.
 */
import { createHash } from 'node:crypto'
import type { HearsayNode, MessagingError, TaggedMemberEvent } from '@hearsay/node'
import { pause } from '@hearsay/runtime/internal'
import type { Copy } from '../copies/copy.ts'
import type { Settings } from '../options.ts'
import { type RivalQuery, requestName } from '../protocol.ts'
import type { Placement } from './placement.ts'

/** How long the checks of one epoch wait for hosts that this member has yet to meet again. */
const REUNION_MS = 5000
const RETRY_MS = 250
const ANSWER_TIMEOUT_MS = 1000
/** Two saves that end this close together may have committed in either order. */
const CONCURRENT_MS = 100

interface Save {
  readonly origin: number
  readonly atMs: number
}

interface Success extends Save {
  /** Digest of the row on which the copy's first save on this host was based, and when that row was read. */
  readonly basis: string | undefined
  readonly basisAtMs: number
  readonly firstAtMs: number
}

export class Rivals {
  readonly #node: HearsayNode
  readonly #settings: Settings
  readonly #placement: Placement
  readonly #closed: AbortSignal
  /** The latest save of each key, with its latest successful one, oldest first. Limited to `maxKeys`. */
  readonly #saves = new Map<string, Save & { readonly success: Success | undefined }>()
  /** Earlier saves may have been forgotten, by this host or with one that has left. */
  #completeSinceMs: number
  /** The members that have been hosts. A host leaves the ring before it leaves the cluster. */
  readonly #hosts = new Set<string>()
  #reunion = { epoch: -1, untilMs: 0 }

  constructor(node: HearsayNode, settings: Settings, placement: Placement, closed: AbortSignal) {
    this.#node = node
    this.#settings = settings
    this.#placement = placement
    this.#closed = closed
    this.#completeSinceMs = settings.system.now()
  }

  /** Records the start of a save, since it may commit without a reply. Call the result if it succeeds. */
  saving(key: string, { lineage: [origin, ageMs], base }: Copy): () => void {
    const { system } = this.#settings
    const basisAtMs = system.now() - ageMs
    const last = this.#saves.get(key)?.success
    this.#record(key, origin, last)
    return () => {
      const atMs = system.now()
      const first = last?.origin === origin ? last : { origin, basis: digestOf(base), basisAtMs, firstAtMs: atMs }
      this.#record(key, origin, { ...first, atMs })
    }
  }

  #record(key: string, origin: number, success: Success | undefined): void {
    this.#saves.delete(key)
    this.#saves.set(key, { origin, atMs: this.#settings.system.now(), success })
    if (this.#saves.size <= this.#settings.maxKeys) return
    const [oldest, forgotten] = this.#saves.entries().next().value!
    this.#saves.delete(oldest)
    this.#completeSinceMs = Math.max(this.#completeSinceMs, forgotten.atMs)
  }

  ringChanged(): void {
    for (const host of this.#placement.hosts) this.#hosts.add(host)
  }

  memberChanged({ type, member: { name, isSelf } }: TaggedMemberEvent): void {
    if (type === 'leave' && !isSelf && this.#hosts.has(name)) this.#completeSinceMs = this.#settings.system.now()
    if (type === 'reap') this.#hosts.delete(name)
  }

  /**
   * Whether this host has saved the key since the asking copy was last loaded or saved, or `undefined` if unknown. The
   * answer is `continued` if it had loaded what that copy has saved, or a later row.
   */
  answer([key, origin, ageMs, saved]: RivalQuery): boolean | 'continued' | undefined {
    // The millisecond excludes the copy's own save, whatever the rounding.
    const sinceMs = this.#settings.system.now() - ageMs + 1
    const saves = this.#saves.get(key)
    const success = saves?.success
    // The asking copy knows its own attempts.
    const triedAtMs = saves && saves.origin !== origin ? saves.atMs : Number.NEGATIVE_INFINITY
    const isSuccessor = success !== undefined && success.origin !== origin && success.firstAtMs > sinceMs
    if (saved && isSuccessor && (success.basis === saved || success.basisAtMs > sinceMs)) return 'continued'
    // A copy of the same origin is left from a handover, and may have saved the asking copy's own changes.
    if (success && success.atMs > sinceMs - (saved ? CONCURRENT_MS : 0))
      return success.origin === origin ? undefined : true
    return Math.max(this.#completeSinceMs, triedAtMs) < sinceMs ? false : undefined
  }

  /**
   * Resolves with true if any host says so, and with false only if every host in the ring denies it. Hosts that count
   * as dead are asked only if `asksAll` is set, since that can take seconds.
   */
  async haveSaved(key: string, copy: Copy, epoch: number, asksAll: boolean): Promise<boolean | undefined> {
    this.#beginReunion(epoch)
    const hosts = this.#placement.ringMembers()
    const answers = await untilConfirmed(
      hosts.map(async (host) => (asksAll || this.#placement.isLive(host) ? this.#ask(host, key, copy) : undefined)),
    )
    if (answers.includes(true)) return true
    // A lone host may have lost the others from its ring.
    const hasAll = hosts.length > 1 || this.#hosts.size <= 1
    return hasAll && answers.every((answer) => answer === false) ? false : undefined
  }

  /**
   * Whether a host has saved the key after the copy's last save, without having loaded that save. After an absence of
   * this member, hosts that count as dead are asked too, because it may not have met them again yet.
   */
  async haveOverwritten(key: string, copy: Copy, absenceEpoch: number | undefined): Promise<boolean> {
    if (absenceEpoch !== undefined) this.#beginReunion(absenceEpoch)
    const saved = digestOf(copy.base)
    const hosts = absenceEpoch === undefined ? this.#placement.hosts : this.#placement.ringMembers()
    const answers = await untilConfirmed(hosts.map((host) => this.#ask(host, key, copy, saved)))
    return answers.includes(true)
  }

  #beginReunion(epoch: number): void {
    if (epoch > this.#reunion.epoch) this.#reunion = { epoch, untilMs: this.#settings.system.now() + REUNION_MS }
  }

  async #ask(host: string, key: string, copy: Copy, saved: string = ''): Promise<unknown> {
    const { name, system } = this.#settings
    for (;;) {
      const [origin, ageMs] = copy.lineage
      const query: RivalQuery = [key, origin, ageMs, saved]
      if (host === this.#node.name) return this.answer(query)
      try {
        return await this.#node.request(host, requestName(name, 'saved'), query, { timeoutMs: ANSWER_TIMEOUT_MS })
      } catch (error) {
        const isOver = this.#closed.aborted || system.now() >= this.#reunion.untilMs
        if (isOver || (error as MessagingError).code === 'NO_HANDLER') return undefined
      }
      await pause(system, RETRY_MS, this.#closed)
    }
  }
}

/** Resolves with all answers, or with the first `true`, which decides without waiting for hosts that have crashed. */
function untilConfirmed(requests: readonly Promise<unknown>[]): Promise<unknown[]> {
  const all = Promise.all(requests)
  return Promise.race([all, ...requests.map(async (request) => ((await request) === true ? [true] : all))])
}

const digestOf = (snapshot: Uint8Array | undefined): string | undefined =>
  snapshot && createHash('sha256').update(snapshot).digest('base64')
