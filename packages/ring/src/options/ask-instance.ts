/** The transport through which a ring sends requests to its instances. */
import type { InstanceView } from '../lookup/instance-view.ts'

/** The timeout, abort signal and headers of a request. */
export interface RequestTime {
  /** Aborts the request. */
  readonly signal?: AbortSignal | undefined
  /** Timeout for the response, across all attempts. Default 30 s. */
  readonly timeoutMs?: number | undefined
  /** Metadata for the handler's `context.headers`, sent with every attempt. Default: none. */
  readonly headers?: Readonly<Record<string, string>> | undefined
}

/**
 * Sends a request to an instance's process. Rejects with an error whose `code` gives the reason. `token` is the key's
 * position in the ring, and is always passed. A receiver for which `ring.owns(token)` is false, with the caller's ring
 * options, should not handle the request: reject with the code NOT_OWNER, and it is retried.
 */
export type AskInstance = (
  instance: InstanceView,
  name: string,
  body: unknown,
  time: RequestTime,
  token?: number,
) => Promise<unknown>
