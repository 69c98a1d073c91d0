/** Leases in the memory of one process, for tests of your application. */
import { nodeClock } from '@hearsay/runtime/internal'
import type {
  AcquireRequest,
  LeaseState,
  LeaseStore,
  ReadRequest,
  ReleaseRequest,
  RenewRequest,
  SwapRecordRequest,
} from '../lease-store.ts'

interface Entry {
  readonly holder: string | undefined
  readonly fence: number
  readonly until: number
}

const none: Entry = { holder: undefined, fence: 0, until: 0 }

class MemoryLeases implements LeaseStore {
  readonly name = 'the memory of this process'
  readonly #clock: { now(): number }
  readonly #entries = new Map<string, Entry>()
  readonly #listeners = new Map<string, Set<(state: LeaseState) => void>>()
  readonly #records = new Map<string, string>()
  /**
   * The greatest fencing token of any released lease. Released entries are deleted, so all new tokens start above this
   * value.
   */
  #releasedFence = 0

  constructor(clock: { now(): number }) {
    this.#clock = clock
  }

  async acquire({ lease, holder, durationMs }: AcquireRequest): Promise<LeaseState> {
    const last = this.#entries.get(lease) ?? none
    const isOurs = last.holder === holder
    if (!isOurs && this.#stateOf(last).holder !== undefined) return this.#stateOf(last)
    return this.#set(lease, {
      holder,
      fence: isOurs ? last.fence : Math.max(last.fence, this.#releasedFence) + 1,
      until: this.#clock.now() + durationMs,
    })
  }

  async renew({ lease, holder, durationMs }: RenewRequest): Promise<LeaseState> {
    const last = this.#entries.get(lease) ?? none
    if (last.holder !== holder) return this.#stateOf(last)
    return this.#set(lease, { ...last, until: this.#clock.now() + durationMs })
  }

  async release({ lease, holder }: ReleaseRequest): Promise<void> {
    const last = this.#entries.get(lease) ?? none
    if (last.holder !== holder) return
    this.#releasedFence = Math.max(this.#releasedFence, last.fence)
    this.#set(lease, { ...last, holder: undefined })
  }

  async readRecord({ lease }: ReadRequest): Promise<string | undefined> {
    return this.#records.get(lease)
  }

  async swapRecord({ lease, expected, value }: SwapRecordRequest): Promise<string | undefined> {
    if (this.#records.get(lease) === expected) this.#records.set(lease, value)
    return this.#records.get(lease)
  }

  async read({ lease }: ReadRequest): Promise<LeaseState> {
    return this.#stateOf(this.#entries.get(lease) ?? none)
  }

  watch(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void> {
    const listeners = this.#listeners.getOrInsertComputed(lease, () => new Set())
    listeners.add(onChange)
    onChange(this.#stateOf(this.#entries.get(lease) ?? none))
    return new Promise((resolve) => {
      const stop = (): void => {
        listeners.delete(onChange)
        if (listeners.size === 0 && this.#listeners.get(lease) === listeners) this.#listeners.delete(lease)
        resolve()
      }
      if (signal.aborted) stop()
      else signal.addEventListener('abort', stop, { once: true })
    })
  }

  #set(lease: string, entry: Entry): LeaseState {
    if (entry.holder === undefined) this.#entries.delete(lease)
    else this.#entries.set(lease, entry)
    const state = this.#stateOf(entry)
    for (const listener of this.#listeners.get(lease) ?? []) listener(state)
    return state
  }

  #stateOf({ holder, fence, until }: Entry): LeaseState {
    const expiresInMs = holder === undefined ? 0 : until - this.#clock.now()
    return expiresInMs > 0 ? { holder, fence, expiresInMs } : { holder: undefined, fence, expiresInMs: 0 }
  }
}

/** Creates an in-memory lease store for tests, in which all contenders run in one process. */
export const memoryLeases = (clock: { now(): number } = nodeClock): LeaseStore => new MemoryLeases(clock)
