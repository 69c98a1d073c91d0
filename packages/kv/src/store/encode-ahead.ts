/**
 * Encodes changed values in the background, in slices of a few milliseconds. Otherwise a push/pull would encode
 * everything that has changed since the last one in a single turn, and the member would not answer probes meanwhile.
 */

import type { Disarm } from '@hearsay/runtime'
import type { KvSystem } from '../types/system.ts'

/** Delay between a change and its background encoding, so that a burst of changes is encoded once. */
export const ENCODE_AFTER_MS = 1000

/** The parts of a store that {@link EncodeAhead} depends on. */
export interface EncodeAheadOptions {
  readonly system: KvSystem
  readonly sliceMs: number
  /** Encodes everything that is not encoded yet, in steps of about a millisecond. */
  readonly encode: () => Iterator<unknown>
}

export class EncodeAhead {
  // Invariant: `#steps` is set only while `#disarm` is not, and never after `close`.
  readonly #options: EncodeAheadOptions
  #steps: Iterator<unknown> | undefined
  #disarm: Disarm | undefined
  #hasChanged = false
  #isClosed = false

  constructor(options: EncodeAheadOptions) {
    this.#options = options
  }

  /** Schedules background encoding after a value was stored. */
  changed(): void {
    if (this.#steps) this.#hasChanged = true
    else if (!this.#isClosed) this.#disarm ??= this.#options.system.arm(ENCODE_AFTER_MS, () => this.#begin())
  }

  close(): void {
    this.#isClosed = true
    this.#disarm?.()
    this.#steps = undefined
  }

  #begin(): void {
    this.#disarm = undefined
    this.#hasChanged = false
    this.#steps = this.#options.encode()
    this.#slice()
  }

  #slice(): void {
    const { system, sliceMs } = this.#options
    const until = system.now() + sliceMs
    do {
      if (this.#steps === undefined) return
      if (!this.#steps.next().done) continue
      this.#steps = undefined
      if (this.#hasChanged) this.changed()
      return
    } while (system.now() < until)
    system.afterIo(() => this.#slice())
  }
}
