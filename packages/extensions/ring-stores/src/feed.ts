import { backoff, messageOf, nodeClock, pause } from '@hearsay/runtime/internal'
import type { Backend, Scope, WatchListener } from './backend.ts'
import { RingStoreError } from './errors.ts'
import type { Replica } from './replica.ts'

/** Backoff range before a failed watch restarts. */
const RESTART_MS = [100, 5000] as const

/**
 * Keeps a replica up to date with one scope, and restarts the watch after any error, since access may be granted later.
 */
export class Feed {
  readonly scope: Scope
  /** Whether the replica has every change, except for those in transit. */
  isLive = false
  /** Why the replica may be out of date. */
  problem: RingStoreError | undefined
  /** Resolves after the first snapshot or failure, or when the feed ends. */
  readonly started: Promise<void>

  constructor(
    backend: Backend,
    scope: Scope,
    replica: Replica,
    signal: AbortSignal,
    onFailure: (error: RingStoreError) => void,
  ) {
    this.scope = scope
    this.started = new Promise((resolve) => void this.#run(backend, replica, signal, onFailure, resolve).then(resolve))
  }

  async #run(
    backend: Backend,
    replica: Replica,
    signal: AbortSignal,
    onFailure: (error: RingStoreError) => void,
    onStarted: () => void,
  ): Promise<void> {
    let nextPauseMs = backoff(...RESTART_MS, nodeClock.random)
    const listener: WatchListener = {
      onSnapshot: (snapshot, isRewound) => {
        // Revisions cannot be compared across an outage: the store may have been restored or replaced.
        replica.applySnapshot(this.scope, snapshot, isRewound || this.problem !== undefined)
        this.problem = undefined
        onStarted()
      },
      onChanges: (states) => {
        for (const state of states) replica.applyWatched(state)
        this.problem = undefined
      },
      onLive: (isLive) => {
        this.isLive = isLive
      },
      onFailure: (error) => {
        this.isLive = false
        this.problem = error
        onFailure(error)
        onStarted()
      },
    }
    while (!signal.aborted) {
      const startedAt = nodeClock.now()
      try {
        await backend.watch(this.scope, listener, signal)
      } catch (cause) {
        if (signal.aborted) return
        listener.onFailure(
          cause instanceof RingStoreError ? cause : new RingStoreError('REJECTED', messageOf(cause), { cause }),
        )
      }
      if (nodeClock.now() - startedAt > RESTART_MS[1]) nextPauseMs = backoff(...RESTART_MS, nodeClock.random)
      await pause(nodeClock, nextPauseMs(), signal)
    }
  }
}
