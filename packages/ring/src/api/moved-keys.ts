/** Tells the handlers of streams when their keys get another owner. */
import { detached } from '@hearsay/runtime/internal'
import type { OwnedKeys, OwnerKey } from './owned-keys.ts'
import type { Ring } from './ring.ts'

interface Watched {
  readonly key: OwnerKey
  readonly moved: () => void
}

interface Follower {
  readonly keys: Set<Watched>
  readonly stop: AbortController
}

export class MovedKeys {
  readonly #owned: OwnedKeys
  // Invariant: each follower has a key. All keys of a ring share one, so that a change is computed once.
  readonly #followers = new Map<Ring, Follower>()

  constructor(owned: OwnedKeys) {
    this.#owned = owned
  }

  /** Calls `moved` once, in a later turn, if this member stops owning the key. Returns a function that cancels it. */
  watch(key: OwnerKey, moved: () => void): () => void {
    const ring = this.#owned.ringOf(key)
    if (ring === undefined) return () => {}
    const watched = { key, moved }
    const follower = this.#followers.get(ring) ?? this.#follow(ring)
    follower.keys.add(watched)
    return () => this.#remove(ring, follower, watched)
  }

  #follow(ring: Ring): Follower {
    const follower: Follower = { keys: new Set(), stop: new AbortController() }
    this.#followers.set(ring, follower)
    const report = (hasMoved: (key: OwnerKey) => boolean): void => {
      for (const watched of follower.keys) {
        if (!hasMoved(watched.key)) continue
        this.#remove(ring, follower, watched)
        watched.moved()
      }
    }
    void detached(async () => {
      for await (const _ of ring.changes({ initial: false, signal: follower.stop.signal }))
        report((key) => !this.#owned.owns(key))
      // A closed ring sends no heartbeats, so its keys will move.
      report(() => true)
    })
    return follower
  }

  #remove(ring: Ring, { keys, stop }: Follower, watched: Watched): void {
    if (!keys.delete(watched) || keys.size > 0) return
    this.#followers.delete(ring)
    stop.abort()
  }
}
