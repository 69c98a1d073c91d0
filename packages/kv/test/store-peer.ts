import { KvStore } from '../src/store/kv-store.ts'
import type { QueuedBroadcast } from '../src/types/delegate.ts'
import type { KvStoreOptions } from '../src/types/options.ts'
import { mapType } from './machine-peer.ts'
import { VirtualSystem } from './virtual-system.ts'

/** A store with a manual clock, and the broadcasts that it has queued. */
export class StorePeer {
  readonly system = new VirtualSystem()
  readonly store: KvStore
  readonly queued: QueuedBroadcast[] = []
  readonly pushPullRequests: number[] = []

  constructor(options: KvStoreOptions = {}) {
    this.store = new KvStore({ types: [mapType], system: this.system, versionBase: 0, ...options })
    this.delegate.attach({
      broadcast: (item) => this.queued.push(item),
      memberCount: () => 3,
      requestPushPull: (peerCount) => this.pushPullRequests.push(peerCount),
    })
  }

  get delegate() {
    return this.store.delegate()
  }

  /** Receives a broadcast, and merges it. */
  async receive(payload: Uint8Array): Promise<void> {
    this.delegate.onMessage(payload, { from: 'peer', channel: 'packet' })
    await this.system.settle()
  }
}

/** The error code that a promise rejects with. */
export async function codeOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
    return 'none'
  } catch (error) {
    return (error as { code?: string }).code ?? String(error)
  }
}
