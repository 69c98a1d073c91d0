/** Tracks which method is making a call, so that a call cycle back to the same key fails instead of deadlocking. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { ShardingError } from '../errors.ts'
import { onStoredRow, type RowVersionGuard } from '../row-versions.ts'

let lastFrameId = 0

/** A key whose callbacks make calls. */
export interface CallSource {
  readonly key: string
  /** The name of its sharded state. */
  readonly name: string
  /** Whether its holder is shutting down without a successor. */
  readonly isDraining: boolean
  /** Registers a call, and returns the function to call when it has settled. */
  trackCall(isToSelf: boolean): () => void
}

/** One invocation of a method or of another callback. */
export class Frame {
  readonly source: CallSource
  /** The method call during which this callback runs, if any. */
  readonly invocation: { readonly chain: readonly string[] | undefined } | undefined
  readonly #id = ++lastFrameId
  isFinished = false
  isDiscarding = false
  /** For a `save`, the invocations whose calls are queued behind it. */
  blocked: readonly string[] = []
  rowVersion: RowVersionGuard | undefined

  constructor(source: CallSource, invocation: Frame['invocation']) {
    this.source = source
    this.invocation = invocation
  }

  get link(): string {
    return prefixOf(this.source) + this.#id
  }

  /** This invocation, and those that are known to await it. */
  get chain(): readonly string[] {
    return [...(this.invocation ? (this.invocation.chain ?? []) : this.blocked), this.link].slice(-MAX_CHAIN_LENGTH)
  }
}

/**
 * Maximum depth of nested sharded state calls in which a cycle is detected. A longer cycle ends after
 * `methodTimeoutMs`.
 */
export const MAX_CHAIN_LENGTH = 32

/** Returns the prefix shared by the chain links of all invocations on a key. */
export const prefixOf = ({ name, key }: CallSource): string => `${name}/${key}\0`

export const frames = new AsyncLocalStorage<Frame>()

export function runningFrame(): Frame | undefined {
  const frame = frames.getStore()
  return frame?.isFinished ? undefined : frame
}

onStoredRow((row) => runningFrame()?.rowVersion?.stored(row))

/** The result of {@link methodContext}. */
export interface MethodContext {
  /** The key on which the method runs. */
  readonly key: string
  /** Drops the key's state without saving it when the method ends. The next call loads it again. */
  discard(): void
}

/** Returns the context of the running method. Throws a {@link ShardingError} NOT_IN_METHOD anywhere else. */
export function methodContext(): MethodContext {
  const frame = frames.getStore()
  const running = (): Frame => {
    if (frame && !frame.isFinished) return frame
    throw new ShardingError('NOT_IN_METHOD', 'no method is running. From a timer or a listener, call the key instead.')
  }
  return {
    key: running().source.key,
    discard() {
      running().isDiscarding = true
    },
  }
}
