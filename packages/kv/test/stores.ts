/** Stores on one manual clock that exchange full states only when a test says so. */
import { KvStore } from '../src/kv-store.ts'
import type { KvStoreOptions } from '../src/options.ts'
import { VirtualSystem } from './virtual-system.ts'

export class Stores {
  readonly system = new VirtualSystem()

  start(writer: string, options: KvStoreOptions = {}): KvStore {
    return new KvStore({ system: this.system, writer, ...options })
  }

  async send(from: KvStore, to: KvStore): Promise<void> {
    to.delegate().mergeRemoteState(from.delegate().localState(false), false, { from: 'peer', channel: 'stream' })
    await this.system.settle()
  }

  /** Two rounds, so that what a store derives from the first also reaches the others. */
  async exchange(...stores: readonly KvStore[]): Promise<void> {
    for (const from of [...stores, ...stores]) for (const to of stores) if (to !== from) await this.send(from, to)
  }

  /** A new process that has only the snapshot of an earlier one. */
  restart(store: KvStore, writer: string): KvStore {
    const next = this.start(writer)
    next.restore(store.snapshot())
    return next
  }
}
