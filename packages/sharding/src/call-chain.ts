/** Tracks which method is making a call, so that a call cycle back to the same key fails instead of deadlocking. */
import { AsyncLocalStorage } from 'node:async_hooks'

let lastFrameId = 0

/** One invocation of a method or of `load`. */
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

  /** The invocations that may be waiting for a call made by this one. */
  get chain(): readonly string[] {
    return [...(this.#callers ?? []), this.link].slice(-MAX_CHAIN_LENGTH)
  }
}

/**
 * Maximum depth of nested sharded state calls in which a cycle is detected. A longer cycle ends after
 * `methodTimeoutMs`.
 */
export const MAX_CHAIN_LENGTH = 32

/** Returns the prefix shared by the chain links of all invocations on a key. */
export const prefixOf = (name: string, key: string): string => `${name}/${key}\0`

export const frames = new AsyncLocalStorage<Frame>()

export function runningFrame(): Frame | undefined {
  const frame = frames.getStore()
  return frame?.isFinished ? undefined : frame
}
