/** Stores on one manual clock that exchange full states only when a test says so. */

import { KvStore } from '../src/store/kv-store.ts'
import type { KvStoreOptions } from '../src/types/options.ts'
import { VirtualSystem } from './virtual-system.ts'

export class Stores {
  readonly system = new VirtualSystem()

  start(writer: string, options: KvStoreOptions = {}): KvStore {
    return new KvStore({ system: this.system, writer, versionBase: 0, ...options })
  }

  async send(from: KvStore, to: KvStore): Promise<void> {
    to.delegate().mergeRemoteState(from.delegate().localState(false), false, { from: 'peer', channel: 'stream' })
    await this.system.settle()
  }

  /** Exchanges full states twice, so that changes derived in the first round also reach the other stores. */
  async exchange(...stores: readonly KvStore[]): Promise<void> {
    for (const from of [...stores, ...stores]) for (const to of stores) if (to !== from) await this.send(from, to)
  }

  /** Simulates a restart: creates a store from the snapshot of an earlier one. */
  restart(store: KvStore, writer: string): KvStore {
    const next = this.start(writer)
    next.restore(store.snapshot())
    return next
  }
}
