/** Decides when a member's calls start: after its earlier writes of the same key, and only so many at a time. */
import { unlessAborted } from '@hearsay/runtime/internal'
import { MapError } from '../errors.ts'
import { CALL_MS } from '../protocol.ts'
import type { MapSystem } from '../system.ts'
import { Slots } from './slots.ts'

/** Maximum number of running calls. With more, the second request of each would wait behind the first of all others. */
const MAX_RUNNING_CALLS = 512

const abortable = <Result>(promise: Promise<Result>, signal: AbortSignal | undefined): Promise<Result> =>
  signal ? unlessAborted(promise, signal) : promise

export class Turns {
  readonly #system: MapSystem
  /** For each key with a write in flight, when the latest one settles. */
  readonly #writes = new Map<string, Promise<void>>()
  /** A call waits for at most {@link CALL_MS}, and then for one running call. */
  readonly #slots = new Slots(MAX_RUNNING_CALLS)

  constructor(system: MapSystem) {
    this.#system = system
  }

  read<Result>(key: string, signal: AbortSignal | undefined, call: () => Promise<Result>): Promise<Result> {
    const result = this.#run(this.#writes.get(key), signal, call)
    return abortable(result, signal)
  }

  write<Result>(key: string, signal: AbortSignal | undefined, call: () => Promise<Result>): Promise<Result> {
    const result = this.#run(this.#writes.get(key), signal, call)
    const forget = (): void => void (this.#writes.get(key) === settled && this.#writes.delete(key))
    const settled: Promise<void> = result.then(forget, forget)
    this.#writes.set(key, settled)
    return abortable(result, signal)
  }

  /** Resolves when the writes so far have settled. */
  flush(signal?: AbortSignal): Promise<unknown> {
    return abortable(Promise.all(this.#writes.values()), signal)
  }

  async #run<Result>(
    earlier: Promise<void> | undefined,
    signal: AbortSignal | undefined,
    call: () => Promise<Result>,
  ): Promise<Result> {
    const startMs = this.#system.now()
    if (earlier) await earlier // mutant: map-own-order
    const waiting = this.#slots.acquire()
    if (waiting) await waiting
    try {
      signal?.throwIfAborted()
      if (this.#system.now() - startMs < CALL_MS) return await call()
      throw new MapError(
        'TIMED_OUT',
        `the call waited ${CALL_MS / 1000} s for earlier ones. Await some calls before making more, and check the members`,
      )
    } finally {
      this.#slots.release()
    }
  }
}
