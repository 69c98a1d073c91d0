/** Streams between members, as applications see them. */
import type { Member } from '@hearsay/membership'
import { type Duplex, type StreamDefinition, shown } from '@hearsay/runtime/internal'
import type { Abortable } from '../calls/call-types.ts'
import { invalidArgument } from '../errors.ts'
import type { MessageHeaders } from '../wire/headers.ts'

/** The longest name of a stream, in bytes. @limit */
export const MAX_STREAM_NAME_BYTES = 200

/** The second argument of a stream's handler. */
export interface StreamContext {
  /** The name of the member that has opened the stream. */
  readonly from: string
  /** The opener's headers, including its trace context. */
  readonly headers: MessageHeaders
  /** The key to whose owner the stream was opened. `undefined` if it was opened to a member. */
  readonly key: string | { readonly token: number } | undefined
  /** Aborts when this member stops owning the key, or begins to leave. The stream stays open. */
  readonly moved: AbortSignal
  /** Aborts when the stream is cut. */
  readonly signal: AbortSignal
}

/**
 * Accepts a stream. If it throws or rejects, the stream is cut. A direction that it has not used is closed when its
 * promise resolves after the other direction, and otherwise after a minute.
 */
export type StreamHandler = (duplex: Duplex, context: StreamContext) => unknown

export interface StreamOptions extends Abortable {
  /** Aborts the opening, and afterwards cuts the stream. */
  readonly signal?: AbortSignal | undefined
  /** How long the opening may take. It does not limit the stream. Default 30 s. */
  readonly timeoutMs?: number | undefined
  /** Metadata for the handler's `context.headers`. Default: none. */
  readonly headers?: MessageHeaders | undefined
}

/** The methods for one stream from `defineStream`. */
export interface StreamMethods {
  /** Registers the handler. Returns a function that removes it, and leaves its streams open. */
  handle(handler: StreamHandler): () => void
  /** Opens a stream to a member, which may be this one. Resolves when its handler has started, like a request. */
  open(to: string | Pick<Member, 'name'>, options?: StreamOptions): Promise<Duplex>
}

/** Defines a stream for `node.stream()` and `ring.stream()`. Its name is apart from those of requests. */
export function defineStream(name: string): StreamDefinition {
  if (typeof name !== 'string' || name === '' || Buffer.byteLength(name) > MAX_STREAM_NAME_BYTES)
    throw invalidArgument(
      `the name of a stream must be a string of 1 to ${MAX_STREAM_NAME_BYTES} bytes, not ${shown(name)}`,
    )
  return Object.freeze({ kind: 'stream', name })
}
