/**
 * Falls back to full-state exchanges after a burst of changes. Gossip sends a few hundred small changes per second,
 * which is too slow for thousands, so the store exchanges its full state with a few members, one at a time.
 */

import type { Disarm } from '@hearsay/runtime'
import type { KvSystem } from '../types/system.ts'
import { type SentChanges, stateReceivers } from './queue.ts'

/** How long changes stay in the backlog before full states are exchanged. */
export const BURST_AFTER_MS = 500
/** Delay between two full-state exchanges, because encoding a large state is expensive. */
const NEXT_EXCHANGE_MS = 50
/**
 * Minimum size of the backlog as a fraction of the full state. Below it, gossip is faster than merging the full state.
 */
const MIN_SHARE_OF_STATE = 1 / 20
/** Pause after a burst of full-state exchanges, per byte sent: 2 s per MiB, which takes about 0.5 s to merge. */
export const PAUSE_MS_PER_BYTE: number = 2000 / 1024 / 1024

/** The parts of a store that {@link FullStateFallback} depends on. */
export interface FullStateFallbackOptions {
  readonly system: Pick<KvSystem, 'arm' | 'now' | 'random'>
  /** Returns an upper bound of the size of the full state. */
  readonly stateBytes: () => number
  readonly sent: Pick<SentChanges, 'host' | 'lateBytes' | 'sentState'>
  /** Whether a member receives changes over direct connections, and so needs no full state. */
  readonly isReached?: ((member: string) => boolean) | undefined
}

export class FullStateFallback {
  // Invariant: `#members` has no duplicates, and is empty unless `#disarm` is set.
  readonly #options: FullStateFallbackOptions
  /** Members that have yet to be sent the full state. */
  #members: string[] = []
  #notBeforeMs = 0
  #disarm: Disarm | undefined

  constructor(options: FullStateFallbackOptions) {
    this.#options = options
  }

  /** Called when a local change is added to the gossip backlog. */
  changeWaits(): void {
    if (this.#options.sent.host?.isGossipOnly) return
    this.#arm(Math.max(BURST_AFTER_MS, this.#notBeforeMs - this.#options.system.now()))
  }

  close(): void {
    this.#disarm?.()
    this.#members = []
  }

  #arm(delayMs: number): void {
    this.#disarm ??= this.#options.system.arm(delayMs, () => {
      this.#disarm = undefined
      this.#next()
    })
  }

  #next(): void {
    const { system, stateBytes, sent, isReached } = this.#options
    if (this.#members.length === 0) {
      const { lateBytes } = sent
      if (lateBytes === 0 || lateBytes < MIN_SHARE_OF_STATE * stateBytes()) return
      this.#members = stateReceivers(
        (sent.host?.memberNames?.() ?? []).filter((name) => !isReached?.(name)),
        system.random,
      )
      this.#notBeforeMs = system.now() + PAUSE_MS_PER_BYTE * stateBytes() * this.#members.length
      sent.sentState()
    }
    const member = this.#members.pop()
    if (member !== undefined) sent.host?.exchangeWith?.(member) // mutant: burst-exchange
    if (this.#members.length > 0) this.#arm(NEXT_EXCHANGE_MS)
    else if (sent.lateBytes > 0) this.changeWaits()
  }
}
