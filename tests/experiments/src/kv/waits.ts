/** Waits for edits to propagate, with `whenPropagated`. */
import { KvError, type Propagation } from '@hearsay/kv'
import type { Cluster } from '@hearsay/simulator'
import type { KvCounts } from './counts.ts'
import type { RunHistory } from './history.ts'
import type { Confirmation, KvObserver } from './observer.ts'
import { type Contents, holds } from './reading.ts'
import type { SimStore, Stores } from './stores.ts'

/** Parameters of one wait. */
export interface Patience {
  readonly fraction: number
  readonly patienceMs: number
  readonly exchange: boolean
  /** Whether to wait only for the edit, rather than for the key's whole value. */
  readonly changeOnly: boolean
}

/** Options of {@link Waits}. */
export interface WaitsOptions {
  readonly cluster: Cluster
  readonly stores: Stores
  readonly counts: KvCounts
  readonly history: RunHistory
  /** Notified of each confirmation. */
  readonly observer: Required<Pick<KvObserver, 'confirmed'>>
}

/** The fields of a confirmation that are known before the wait ends. */
type Expected = Omit<Confirmation, 'proven' | 'unprovenCount'>

/** Performs the propagation waits of a run. */
export class Waits {
  readonly #options: WaitsOptions

  constructor(options: WaitsOptions) {
    this.#options = options
  }

  /** Waits until an edit, or the key's whole value including the edit, has propagated. */
  forEdit(
    store: SimStore,
    key: string,
    edit: { readonly contents: Contents; readonly state: unknown },
    patience: Patience,
  ): Promise<void> {
    const { contents, state } = edit
    if (patience.changeOnly) return this.#wait(store, this.#expected(store, key, contents, patience), patience, state)
    return this.#wait(store, this.#expected(store, key, store.read(key) ?? contents, patience), patience)
  }

  /** Waits until the deletion of a key has propagated. */
  forDeletion(store: SimStore, key: string, patience: Patience): Promise<void> {
    const reading = store.read(key)
    // Another store has written to the key since the deletion.
    if (reading?.deletedAtMs === undefined) return Promise.resolve()
    const expected = this.#expected(store, key, reading, patience)
    return this.#wait(store, { ...expected, isDeletion: true, deletedAtMs: reading.deletedAtMs }, patience)
  }

  #expected(store: SimStore, key: string, { marks, removals }: Contents, { fraction }: Patience): Expected {
    return { store, key, fraction, marks, removals, isDeletion: false, sinceMs: this.#options.cluster.world.now }
  }

  async #wait(store: SimStore, expected: Expected, patience: Patience, change?: unknown): Promise<void> {
    const { cluster, counts } = this.#options
    const { fraction, patienceMs, exchange } = patience
    const called = new AbortController()
    cluster.world.schedule(patienceMs, () => called.abort())
    counts.count('wait for propagation')
    try {
      const options = { fraction, exchange, signal: called.signal, ...(change !== undefined && { change }) }
      this.#confirmed(expected, await store.store.whenPropagated(expected.key, options))
    } catch (error) {
      if (codeOf(error) !== 'NOT_PROPAGATED') throw error
      counts.count('not confirmed in time')
    }
  }

  #confirmed(expected: Expected, { proven, unproven }: Propagation): void {
    const { stores, counts, observer } = this.#options
    const view = stores.of(expected.store.member)!.node.machine
    const holders = proven.flatMap((member) => {
      const store = stores.of(member)
      return store ? [{ store, isKnown: (view.member(member)?.incarnation ?? 0) > store.formerIncarnation }] : []
    })
    counts.count('confirmed')
    this.#countLimits({ ...expected, proven: holders, unprovenCount: unproven.length })
    observer.confirmed({ ...expected, proven: holders, unprovenCount: unproven.length })
  }

  /** Counts confirmations that were true when a peer reported them, but no longer are. */
  #countLimits(confirmation: Confirmation): void {
    const { key, marks, isDeletion, proven } = confirmation
    const { counts, history } = this.#options
    for (const { store, isKnown } of proven) {
      const reading = store.read(key)
      if (isDeletion && history.outlives(reading, confirmation))
        counts.count('deletion confirmed by a store in which the key is alive')
      const isLost = (): boolean =>
        marks.some((mark) => !(reading && holds(reading, mark)) && !history.mayBeGone(key, mark))
      if (!isDeletion && !isKnown && isLost()) counts.count('confirmed by a store that is lost since')
    }
  }
}

export const codeOf = (error: unknown): string | undefined => (error instanceof KvError ? error.code : undefined)
