/**
 * Auto-forget: selects the instances that stopped sending heartbeats and may be removed from the ring, and logs each
 * removal.
 */
import type { UnixMs } from '@hearsay/kv/contract'
import { impliedHeartbeatMs, pauseOf } from '../instances/heartbeat-pause.ts'
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { HANDOVER_COMPONENT, hasNoData, isOfHearsay, markIn } from '../instances/marks.ts'
import { ringDesc } from '../instances/merge-and-tombstones.ts'
import type { RingDesc } from '../instances/ring-desc.ts'
import { asksForReplicas, holdsData } from '../instances/stated-settings.ts'
import { silencesFor } from '../members/watch-deaths.ts'
import { type RingOptions, ringLoggerOf } from '../options/ring-options.ts'
import { nodeSystem } from '../system.ts'
import { autoForget, type LifecyclerDelegate } from './own-entry.ts'
import { SilenceWatch } from './silence-watch.ts'

export class Forgetter {
  readonly #options: RingOptions
  // Invariant: exactly those of the latest edit, and none once a heartbeat is written.
  /** The entries removed by the latest edit. A store may run an edit several times, and may fail to write it. */
  readonly #removed = new Map<string, InstanceDesc>()

  constructor(options: RingOptions) {
    this.#options = options
  }

  /** Adds auto-forget to a delegate's heartbeats if the options enable it. */
  wrap(next: LifecyclerDelegate): LifecyclerDelegate {
    const {
      key,
      store,
      instance,
      system = nodeSystem,
      autoForgetAfterMs,
      autoForgetOnlyHearsay,
      deaths,
    } = this.#options
    if (autoForgetAfterMs === undefined) return next
    const silences = silencesFor(store)
    // A member that has not seen an instance stop cannot tell when in its pause that was.
    const lastSeenMs = (entry: InstanceDesc, wallNow: UnixMs): number => {
      const isKnown = pauseOf(entry) > 0 && silences?.silentSince(markIn(entry.versions)!) !== undefined
      return impliedHeartbeatMs(entry, wallNow, isKnown ? silences : undefined)
    }
    const watch = new SilenceWatch(system, deaths?.marks, lastSeenMs)
    const silentFor = (durationMs: number, ring: RingDesc, wallNow: UnixMs): ReadonlySet<string> => {
      const silent = new Set(watch.silentFor(durationMs, ring, wallNow))
      // A member that hears nobody is probably cut off, and its tombstones would later supersede paused heartbeats.
      if (silent.size === ring.size - 1) for (const id of silent) if (pauseOf(ring.get(id)!) > 0) silent.delete(id)
      // Spare other programs' instances while no dskit member is reachable, because their heartbeats cannot arrive.
      if (silent.size > 0) for (const id of store.remembered?.(key) ?? []) silent.delete(id)
      for (const id of silent) {
        const entry = ring.get(id)!
        if (!this.#mayExpire(entry) || wallNow - lastSeenMs(entry, wallNow) <= autoForgetAfterMs) silent.delete(id)
      }
      return autoForgetOnlyHearsay
        ? new Set([...silent].filter((id) => isOfHearsay(id, ring.get(id)!, deaths?.marks)))
        : silent
    }
    const delegate = autoForget(instance.id, autoForgetAfterMs, next, { silentFor })
    const heartbeat = (ring: RingDesc, wallNow: UnixMs): RingDesc => {
      const remaining = delegate.heartbeat?.(ring, wallNow) ?? ring
      this.#removed.clear()
      ring.forEachUnlike(remaining, (id, entry, kept) => {
        if (kept === undefined) this.#removed.set(id, entry)
      })
      return remaining
    }
    return { ...delegate, heartbeat }
  }

  #mayExpire(entry: InstanceDesc): boolean {
    // Only a move may remove such an entry, because it restores the replicas first.
    if (entry.versions.has(HANDOVER_COMPONENT)) return false
    if (!this.#options.autoForgetSparesData) return true
    // An entry that publishes no settings may have replicas too.
    return asksForReplicas(this.#options) ? hasNoData(entry.versions) : !holdsData(entry)
  }

  /** Logs the removals of a heartbeat that the store has accepted. */
  heartbeatWritten(): void {
    const { key, store, instance } = this.#options
    for (const [id, { addr, timestamp }] of this.#removed) {
      if (store.get(key, ringDesc)?.get(id)?.isTombstone === false) continue
      ringLoggerOf(this.#options).warn('removed an instance that stopped sending heartbeats from the ring', {
        ring: key,
        instance: instance.id,
        forgotten: id,
        address: addr,
        lastHeartbeat: new Date(Number(timestamp) * 1000).toISOString(),
        code: 'HEARSAY_RING_INSTANCE_FORGOTTEN',
      })
    }
    this.#removed.clear()
  }
}
