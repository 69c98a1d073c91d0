/**
 * Sends many new changes at once. Gossip sends some hundreds of small ones a second, so that thousands would take long. As soon as that is
 * clear, full states are exchanged with some members, one after the other.
 */

import type { Disarm, KvSystem } from '../system.ts'
import { type SentChanges, stateReceivers } from './queue.ts'

/** How long changes wait before states are exchanged. */
export const BURST_AFTER_MS = 500
/** Between two exchanges: encoding a large state takes long. */
const NEXT_EXCHANGE_MS = 50
/** With a smaller share of new changes in the state, merging all of it takes longer than gossip. */
const MIN_SHARE_OF_STATE = 1 / 20
/** Pause after a burst of full-state exchanges, per byte sent: 2 s per MiB, which takes about 0.5 s to merge. */
const PAUSE_MS_PER_BYTE = 2000 / 1024 / 1024

/** What {@link Bursts} needs of its store. */
export interface BurstsOptions {
  readonly system: Pick<KvSystem, 'arm' | 'now' | 'random'>
  /** The state of the store is not larger. */
  readonly stateBytes: () => number
  readonly sent: Pick<SentChanges, 'host' | 'lateBytes' | 'sentState'>
  /** Members that get each change at once. */
  readonly isReached?: ((member: string) => boolean) | undefined
}

export class Bursts {
  readonly #options: BurstsOptions
  /** Who still gets the state. */
  #members: string[] = []
  #notBeforeMs = 0
  #disarm: Disarm | undefined

  constructor(options: BurstsOptions) {
    this.#options = options
  }

  /** A local change waits for gossip. */
  changeWaits(): void {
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
    if (member !== undefined) sent.host?.exchangeWith?.(member)
    if (this.#members.length > 0) this.#arm(NEXT_EXCHANGE_MS)
    else if (sent.lateBytes > 0) this.changeWaits()
  }
}
