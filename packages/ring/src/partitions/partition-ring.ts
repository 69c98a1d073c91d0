/** A partition ring in a gossip store: for applications that read it, for instances that own a partition, and for operators. */

import type { Driver, ProblemLogger } from '@hearsay/runtime'
import { RingError } from '../errors.ts'
import { driveLifecycler } from '../lifecycler/driver.ts'
import { deferred } from '../lifecycler/registration.ts'
import { changeStream } from '../ring-changes.ts'
import { demandStore, type RingLogger, type RingStore, ringLoggerOf } from '../ring-options.ts'
import { nodeSystem, type RingSystem } from '../system.ts'
import { partitionRingDesc } from './merge-and-tombstones.ts'
import {
  PartitionLifecycler,
  type PartitionLifecyclerEffect,
  type PartitionLifecyclerInput,
  type PartitionLifecyclerOptions,
} from './partition-lifecycler.ts'
import {
  changePartitionState,
  lockPartition,
  ownerName,
  PartitionRingDesc,
  PartitionState,
  removeOwner,
} from './partition-ring-desc.ts'
import { PartitionRingView } from './partition-ring-view.ts'

/** Where a partition ring is. */
export interface PartitionRingOptions {
  /** The store's key, such as `collectors/ingester-partitions`. */
  readonly key: string
  /** Holds the ring. */
  readonly store: RingStore
  /** For the owners that `own` makes; see {@link PartitionOwnerOptions}. */
  readonly logger?: RingLogger | false | undefined
}

interface ClockedPartitionRingOptions extends PartitionRingOptions {
  /** Clocks and timers of the editor and the owners. Default: those of Node. */
  readonly system?: RingSystem | undefined
}

/** A partition ring before and after a change. */
export interface PartitionRingChange {
  readonly before: PartitionRingView
  readonly view: PartitionRingView
}

/** A partition ring in a gossip store, to be read and edited. */
export class PartitionRing {
  readonly key: string
  /** For operators: changes states, locks and owners. */
  readonly editor: PartitionRingEditor
  readonly #store: RingStore
  readonly #logger: RingLogger | false | undefined
  readonly #system: RingSystem | undefined
  readonly #owners: PartitionOwner[] = []
  #viewed: { readonly ring: PartitionRingDesc; readonly view: PartitionRingView } | undefined

  constructor(options: ClockedPartitionRingOptions) {
    demandStore(options)
    const { key, store, logger, system } = options
    this.key = key
    this.#store = store
    this.#logger = logger
    this.#system = system
    this.editor = new PartitionRingEditor({ key, store, system })
  }

  /** Makes an instance an owner of a partition, from now on; see {@link PartitionOwner}. */
  own(options: Omit<PartitionOwnerOptions, 'key' | 'store'>): PartitionOwner {
    const { system = this.#system } = options
    const owner = new PartitionOwner({ logger: this.#logger, ...options, system, key: this.key, store: this.#store })
    this.#owners.push(owner)
    return owner
  }

  /** The owners that {@link own} made. */
  owners(): readonly PartitionOwner[] {
    return this.#owners
  }

  /** The ring as it is now, for any number of lookups that have to agree. */
  view(): PartitionRingView {
    const ring = this.#store.get(this.key, partitionRingDesc) ?? PartitionRingDesc.empty
    if (this.#viewed?.ring !== ring) this.#viewed = { ring, view: new PartitionRingView(ring, this.#viewed?.view) }
    return this.#viewed.view
  }

  /** Changes from this call on; several may come as one. Ends with the signal, and with the store. */
  changes({ signal }: { readonly signal?: AbortSignal | undefined } = {}): AsyncIterableIterator<PartitionRingChange> {
    let before = this.view()
    return changeStream({
      signals: [signal],
      watch: (ended) => this.#store.watch(this.key, { signal: ended }),
      read: () => {
        const change = { before, view: this.view() }
        before = change.view
        return change.before === change.view ? undefined : change
      },
    }).reader()
  }
}

/** What an owner of a partition needs. */
export interface PartitionOwnerOptions extends PartitionLifecyclerOptions {
  /** The store's key, such as `collectors/ingester-partitions`. */
  readonly key: string
  /** Holds the ring. */
  readonly store: RingStore
  /** Default: warnings become warnings of the process, unless `system` is given. `false`: silence. */
  readonly logger?: RingLogger | false | undefined
  /** Clocks and timers. Default: those of Node. */
  readonly system?: RingSystem | undefined
}

/** How often an owner looked after its partition and the abandoned ones, and how often that failed. */
export interface PartitionOwnerMetrics {
  readonly reconciles: number
  readonly ownedPartitionFailures: number
  readonly otherPartitionsFailures: number
}

/** Keeps an instance as an owner of a partition, from the constructor until {@link leave} or {@link close}. */
export class PartitionOwner {
  /**
   * Resolves when the ring has the owner; rejects with {@link RingError}: JOIN_FAILED when the store never took it, NOT_JOINED when
   * {@link leave} came first, CLOSED.
   */
  readonly joined: Promise<void>
  readonly #options: PartitionOwnerOptions
  readonly #logger: Pick<ProblemLogger, 'warn'>
  readonly #joining = deferred()
  readonly #leaving = deferred()
  readonly #driver: Driver<PartitionLifecyclerInput, PartitionLifecyclerEffect>
  #isLeaving = false
  #reconciles = 0
  #ownedPartitionFailures = 0
  #otherPartitionsFailures = 0

  constructor(options: PartitionOwnerOptions) {
    this.#options = options
    this.#logger = ringLoggerOf(options)
    this.joined = this.#joining.promise
    const { key, store, system = nodeSystem } = options
    store.declare?.(partitionRingDesc)
    this.#driver = driveLifecycler({
      key,
      type: partitionRingDesc,
      store,
      system,
      machine: new PartitionLifecycler(options),
      onEffect: (effect) => this.#handle(effect),
      isAwaited: () => this.#isLeaving || !this.#joining.isSettled,
    })
    this.#driver.input({ kind: 'start' })
  }

  get metrics(): PartitionOwnerMetrics {
    return {
      reconciles: this.#reconciles,
      ownedPartitionFailures: this.#ownedPartitionFailures,
      otherPartitionsFailures: this.#otherPartitionsFailures,
    }
  }

  /** Ends the ownership; `removeOwnerOnLeave` decides whether the entry goes. Rejects with {@link RingError} LEAVE_FAILED or CLOSED. */
  leave(): Promise<void> {
    if (!this.#isLeaving) {
      this.#isLeaving = true
      this.#joining.reject(this.#error('NOT_JOINED', 'left before it owned'))
      this.#driver.input({ kind: 'leave' })
    }
    return this.#leaving.promise
  }

  /** Stops; the ring stays as it is. */
  close(): void {
    this.#end(this.#error('CLOSED', 'was closed as the owner of'))
  }

  #handle(effect: Exclude<PartitionLifecyclerEffect, { kind: 'edit' }>): void {
    switch (effect.kind) {
      case 'joined':
        this.#joining.resolve()
        break
      case 'left':
        this.#end(undefined)
        break
      case 'failed':
        this.#end(
          effect.during === 'join'
            ? this.#error('JOIN_FAILED', 'did not become an owner of', effect.cause)
            : this.#error('LEAVE_FAILED', 'was not removed from the owners of', effect.cause),
        )
        break
      case 'reconciled':
        this.#reconciles++
        break
      case 'reconcile-failed': {
        const { key, partition, instanceId } = this.#options
        this.#reconciles++
        this.#ownedPartitionFailures++
        if (effect.what === 'all') this.#otherPartitionsFailures++
        const error = String(effect.cause)
        this.#logger.warn('a partition could not be reconciled', {
          ring: key,
          instance: instanceId,
          partition,
          error,
          code: 'HEARSAY_PARTITION_UPDATE_FAILED',
        })
        break
      }
    }
  }

  #end(error: RingError | undefined): void {
    this.#driver.stop()
    this.#joining.reject(error ?? this.#error('NOT_JOINED', 'left'))
    if (error === undefined) this.#leaving.resolve()
    else this.#leaving.reject(error)
  }

  #error(code: RingError['code'], what: string, cause?: unknown): RingError {
    const { instanceId, partition, key } = this.#options
    return new RingError(code, `${instanceId} ${what} partition ${partition} of ${key}`, { cause })
  }
}

/** What an editor of partition rings needs. */
export interface PartitionRingEditorOptions extends PartitionRingOptions {
  /** Clocks. Default: those of Node. */
  readonly system?: Pick<RingSystem, 'wallNow'> | undefined
}

/**
 * Changes a partition ring for an operator: each call is one edit of the store's value. When the ring refuses a change the call rejects
 * with {@link RingError}, when the store does with its error; the ring is then as it was.
 */
export class PartitionRingEditor {
  readonly #options: PartitionRingEditorOptions

  constructor(options: PartitionRingEditorOptions) {
    this.#options = options
    options.store.declare?.(partitionRingDesc)
  }

  /**
   * Pending partitions are neither read nor written, Active ones both, Inactive ones only read. Rejects with PARTITION_UNKNOWN,
   * PARTITION_STATE_REFUSED (back to Pending, for instance) and PARTITION_LOCKED.
   */
  changeState(partition: number, state: 'Pending' | 'Active' | 'Inactive'): Promise<void> {
    return this.#edit((ring, wallNow) => changePartitionState(ring, partition, PartitionState[state], wallNow))
  }

  /** While the state is locked nothing changes it, not even lifecyclers. Rejects with PARTITION_UNKNOWN. */
  setStateChangeLock(partition: number, isLocked: boolean): Promise<void> {
    return this.#edit((ring, wallNow) => lockPartition(ring, partition, isLocked, wallNow))
  }

  /** Removes an instance that owns several partitions from the owners of one of them. */
  removeMultiPartitionOwner(instanceId: string, partition: number): Promise<void> {
    return this.#edit((ring, wallNow) => removeOwner(ring, ownerName(instanceId, partition), wallNow))
  }

  async #edit(
    edit: (ring: PartitionRingDesc, wallNow: ReturnType<RingSystem['wallNow']>) => PartitionRingDesc,
  ): Promise<void> {
    const { key, store, system = nodeSystem } = this.#options
    let refusal: RingError | undefined
    try {
      await store.update(key, partitionRingDesc, (ring) => {
        try {
          return edit(ring, system.wallNow())
        } catch (error) {
          if (error instanceof RingError) refusal = error
          throw error
        }
      })
    } catch (error) {
      // Stores wrap what an edit throws.
      throw refusal ?? error
    }
  }
}
