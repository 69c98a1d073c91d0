/** Tracks which method is making a call, so that a key that waits for itself gets an error instead of a deadlock. */
import { AsyncLocalStorage } from 'node:async_hooks'

/** One run of a method or of `load`. */
export class Frame {
  readonly #name: string
  readonly #key: string
  readonly #callers: readonly string[] | undefined
  isFinished = false

  constructor(name: string, key: string, callers: readonly string[] | undefined) {
    this.#name = name
    this.#key = key
    this.#callers = callers
  }

  /** The keys that may be waiting for a call from this frame. */
  get chain(): readonly string[] {
    return [...(this.#callers ?? []), linkOf(this.#name, this.#key)].slice(-MAX_CHAIN_LENGTH)
  }
}

/** Nested calls of sharded states in which a cycle is detected. A longer cycle ends after `methodTimeoutMs`. */
export const MAX_CHAIN_LENGTH = 32

export const linkOf = (name: string, key: string): string => `${name}/${key}`

export const frames = new AsyncLocalStorage<Frame>()

export function runningFrame(): Frame | undefined {
  const frame = frames.getStore()
  return frame?.isFinished ? undefined : frame
}
