/** Tracks which method is making a call, so that a key that waits for itself gets an error instead of a deadlock. */
import { AsyncLocalStorage } from 'node:async_hooks'

let lastFrameId = 0

/** One run of a method or of `load`. */
export class Frame {
  readonly #name: string
  readonly #key: string
  readonly #callers: readonly string[] | undefined
  readonly #id = ++lastFrameId
  isFinished = false

  constructor(name: string, key: string, callers: readonly string[] | undefined) {
    this.#name = name
    this.#key = key
    this.#callers = callers
  }

  get link(): string {
    return prefixOf(this.#name, this.#key) + this.#id
  }

  /** The runs that may be waiting for a call from this one. */
  get chain(): readonly string[] {
    return [...(this.#callers ?? []), this.link].slice(-MAX_CHAIN_LENGTH)
  }
}

/** Nested calls of sharded states in which a cycle is detected. A longer cycle ends after `methodTimeoutMs`. */
export const MAX_CHAIN_LENGTH = 32

/** How the links of all runs of a key begin. */
export const prefixOf = (name: string, key: string): string => `${name}/${key}\0`

export const frames = new AsyncLocalStorage<Frame>()

export function runningFrame(): Frame | undefined {
  const frame = frames.getStore()
  return frame?.isFinished ? undefined : frame
}
