/** The transport through which a ring sends requests to its instances. */
import { codeOf } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import type { InstanceView } from '../lookup/instance-view.ts'

export const DEFAULT_TIMEOUT_MS = 30_000

/** The terms of a request that only an instance whose state serves reads may answer. */
export const READ_TERMS = 'read'

/** Encodes a body, so that later changes to it have no effect. Messaging accepts the result in place of the body. */
export type CaptureBody = (body: unknown) => { decode(): unknown }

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
 * Sends a request to an instance's process. Rejects with an error whose `code` gives the reason.
 *
 * A request to a key's owner has `token`, the key's position in the ring. A receiver for which `ring.owns({ token })`
 * is false, with the caller's ring options, should not handle it: reject with the code NOT_OWNER, and it is retried. A
 * request to a replica has no token.
 */
export type AskInstance = (
  instance: InstanceView,
  name: string,
  body: unknown,
  time: RequestTime,
  token?: number,
  /** @internal What the caller assumes of a replica, which refuses the request otherwise. */
  terms?: string,
) => Promise<unknown>

/** The transport of a ring without the `ask` option. */
export const missingAsk = (): Promise<never> =>
  Promise.reject(
    new RingError(
      'OPTION_INVALID',
      'ask: this option is required for requests. Rings created by a node have it, as do those of MemberRings with messaging.',
    ),
  )

const MISTAKES: readonly unknown[] = ['OPTION_INVALID', 'INVALID_ARGUMENT', 'TOO_LARGE']

/** Whether a request failed because of a mistake that only the caller can fix. */
export const isMistake = (error: unknown): boolean => MISTAKES.includes(codeOf(error))
