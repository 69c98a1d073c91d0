/**
 * Empties a leaving host. Its shards are handed over, or released once their calls have ended if no host takes them.
 */
import { pause } from '@hearsay/runtime/internal'
import type { Shard, Shards } from '../keys/shards.ts'
import { HANDOVER_TIMEOUT_MS } from '../protocol.ts'
import type { Claims } from './claims.ts'
import type { Outgoing } from './outgoing.ts'

const POLL_MS = 10
/** How long idle keys remain callable, for the callbacks of other hosts and states that are stopping too. */
const LINGER_MS = 100

export class Departure {
  readonly #shards: Shards
  readonly #outgoing: Outgoing
  readonly #claims: Claims
  /** The lowest number of unfinished keys during the drain, and when it was reached. */
  #lowest = { count: Number.POSITIVE_INFINITY, atMs: 0 }
  #activeAtMs = 0

  constructor(shards: Shards, outgoing: Outgoing, claims: Claims) {
    this.#shards = shards
    this.#outgoing = outgoing
    this.#claims = claims
  }

  /** Resolves when no shard is left or the node closes. It waits for as long as there is progress. */
  async run(): Promise<void> {
    const shards = this.#shards
    const { all, placement, closed, settings } = shards
    const { system } = settings
    let sinceMs = system.now()
    const isEmpty = (): boolean =>
      this.#outgoing.isIdle && shards.nestedCallCount === 0 && all.every(({ isPresent }) => !isPresent)
    while (!closed.aborted && !isEmpty()) {
      const isLast = !placement.hasOwners && (await this.#claims.isLastHost())
      if (isLast && this.#outgoing.isIdle) sinceMs = system.now()
      shards.isHandoverStalled ||= system.now() - Math.max(sinceMs, this.#outgoing.progressAtMs) >= HANDOVER_TIMEOUT_MS
      if (isLast || shards.isHandoverStalled || this.#hasOnlySilentOwners()) this.#drain(isLast)
      else shards.admits = 'all'
      if (!isEmpty()) await pause(system, POLL_MS, closed)
    }
  }

  /** Reports the unsaved changes that the node still had when it closed. */
  reportRest(hasLeft: boolean): void {
    const { all, settings, placement } = this.#shards
    const error = new Error(
      hasLeft ? 'leave() ran out of time; raise its timeoutMs' : 'the node was closed without leave()',
    )
    // A lone process that never saves, such as a test, has no way to keep its state.
    if (hasLeft || settings.save || placement.hasHadPeers) this.#release(all, error, !hasLeft)
    this.#outgoing.reportRest(error)
  }

  /** Whether the remaining keys can only move through the database. */
  #hasOnlySilentOwners(): boolean {
    const { all, placement } = this.#shards
    const isStranded = (shard: Shard): boolean => this.#claims.isSilent(placement.owner(shard.index) ?? '')
    const rest = this.#outgoing.isIdle ? all.filter(({ isPresent }) => isPresent) : []
    return rest.length > 0 && rest.every(isStranded)
  }

  /**
   * One step of finishing all calls. Keys stay held meanwhile, so that callbacks can call them, and so that a new host
   * gets them by a handover instead of loading stale rows.
   */
  #drain(isLast: boolean): void {
    const shards = this.#shards
    const { all, settings } = shards
    const now = settings.system.now()
    const stranded = all.filter(({ isPresent, isFrozen }) => isPresent && !isFrozen)
    const entries = stranded.flatMap((shard) => shard.liveEntries())
    if (!shards.isDraining) this.#beginDrain(now)
    const count = entries.filter(({ isBusy, store }) => isBusy || store.copy?.isInherited).length
    if (count < this.#lowest.count) this.#lowest = { count, atMs: now }
    if (count + shards.nestedCallCount > 0) this.#activeAtMs = now
    // Stops admitting nested calls if the drain makes no progress, since keys could keep calling each other forever.
    const restlessMs = now - this.#lowest.atMs
    shards.admits = restlessMs < HANDOVER_TIMEOUT_MS / 6 ? 'nested' : 'none'
    if (shards.admits === 'none') for (const shard of stranded) shard.refuseWaiting({ refused: 'moved' })
    const isStalled = now - this.#lowest.atMs >= Math.max(HANDOVER_TIMEOUT_MS, settings.methodTimeoutMs)
    if (!isStalled && now - this.#activeAtMs < (settings.save ? LINGER_MS : POLL_MS)) return
    const stalled = new Error(`neither a handover nor a save has succeeded for ${HANDOVER_TIMEOUT_MS} ms`)
    this.#release(stranded, stalled, isLast)
  }

  #beginDrain(now: number): void {
    this.#lowest = { count: Number.POSITIVE_INFINITY, atMs: now }
    this.#activeAtMs = now
    this.#shards.admits = 'nested'
  }

  /** `isDeliberate`: a state without `save` ends by design, which deserves fewer log lines than a failure. */
  #release(shards: readonly Shard[], cause: unknown, isDeliberate: boolean): void {
    const { settings, reports } = this.#shards
    const ended: string[] = []
    for (const shard of shards) {
      shard.setHeld(false)
      for (const { key, store } of shard.liveEntries()) {
        if (settings.save || !isDeliberate) store.lose(cause)
        else if (store.copy?.isDirty()) ended.push(key)
        store.copy = undefined
      }
      shard.refuseWaiting({ refused: 'moved' })
    }
    reports.stoppedWith(ended)
  }
}
