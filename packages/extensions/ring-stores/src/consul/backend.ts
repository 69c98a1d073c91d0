/** Rings in Consul: compare-and-swap by `ModifyIndex`, and blocking queries as a watch. */
import { nodeClock, pause } from '@hearsay/runtime/internal'
import type { Backend, Scope, Snapshot } from '../backend.ts'
import type { ConsulApi, ReadOptions } from './api.ts'

interface WatchSettings {
  readonly consistentReads: boolean
  readonly watchRateLimit: number
  readonly watchBurstSize: number
}

export function consulBackend(api: ConsulApi, settings: WatchSettings): Backend {
  const read = async (scope: Scope, options: ReadOptions, signal: AbortSignal): Promise<Snapshot> => {
    const snapshot = await api.read(scope, options, signal)
    // A listing silently omits what the token may not read. Only the read of a single key reports the denial.
    if ('prefix' in scope && snapshot.states.length === 0)
      await api.read({ key: `${scope.prefix}ring` }, { consistency: 'stale' }, signal)
    return snapshot
  }
  return {
    name: api.name,
    read: (scope, signal) => read(scope, {}, signal),

    async swap({ key, bytes: former, revision }, bytes, signal) {
      if (!(await api.compareAndSet(key, former ? revision : 0, bytes, signal))) return { isWritten: false }
      // Consul does not return the new index. Its transactions do, but they accept only smaller values than dskit
      // writes.
      return { isWritten: true, state: { key, bytes, revision: revision + 1, isLowerBound: true } }
    },

    async watch(scope, listener, signal) {
      const consistency = settings.consistentReads ? 'consistent' : 'stale'
      const nextDelayMs = rateLimiter(settings.watchRateLimit, settings.watchBurstSize)
      let index = 0
      while (!signal.aborted) {
        const delayMs = nextDelayMs()
        if (delayMs > 0) {
          listener.onLive(false)
          await pause(nodeClock, delayMs, signal)
        }
        listener.onLive(index > 0)
        const snapshot = await read(scope, { consistency, index }, signal)
        // An index of 0 would not block. A lower index must replace the current one, or queries would block despite
        // changes.
        const next = Math.max(snapshot.revision, 1)
        listener.onSnapshot(snapshot, next < index)
        index = next
      }
    },

    close: () => api.close(),
  }
}

/** A token bucket. Each call takes a token and returns how long to wait for it. */
function rateLimiter(perSecond: number, burstSize: number): () => number {
  const intervalMs = perSecond > 0 ? 1000 / perSecond : 0
  let fullAt = Number.NEGATIVE_INFINITY
  return () => {
    const now = nodeClock.now()
    fullAt = Math.max(fullAt, now) + intervalMs
    return fullAt - now - burstSize * intervalMs
  }
}
