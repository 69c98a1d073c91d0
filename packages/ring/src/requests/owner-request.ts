/** Sends a request to a key's owner, and retries it if the key has moved. */

import type { Timers } from '@hearsay/runtime/internal'
import { assertOptions, type Checks, checkedLater, codeOf, droppableIf, must, pause } from '@hearsay/runtime/internal'
import { emptyRing, invalidOptions } from '../errors.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import { DEFAULT_TIMEOUT_MS, isMistake, type RequestTime } from '../options/ask-instance.ts'

export interface OwnerRequestOptions extends RequestTime {
  /**
   * Marks the request as idempotent. It is then retried on the new owner even if the previous owner may have processed
   * it before it died or the connection broke. Default false.
   */
  readonly repeatable?: boolean | undefined
}

/** Delay after a failed attempt before the owner is looked up again. */
const RETRY_MS = 50

/**
 * How long requests are retried after an instance's first NO_HANDLER, so that it can register its handler. A restarted
 * process that does not rejoin the ring loses its keys within this time.
 */
const HANDLER_WAIT_MS = 1000

/** Error codes which mean that the request did not reach the handler. */
const notHandled = ['UNKNOWN_MEMBER', 'UNREACHABLE', 'NOT_OWNER']
/** Error codes which mean that the request may have reached the handler. */
const uncertain = ['MEMBER_GONE', 'CONNECTION_LOST']

const checks: Checks<OwnerRequestOptions> = {
  signal: checkedLater,
  timeoutMs: must('a number of milliseconds', (value) => typeof value === 'number' && value >= 0),
  repeatable: checkedLater,
  headers: checkedLater,
}

type Ask = (owner: InstanceView, time: RequestTime) => Promise<unknown>

/**
 * Sends a request to the current owner, retrying until it responds, the timeout expires, or a retry would be unsafe.
 */
export function requestFromOwner(
  owner: () => InstanceView | undefined,
  ask: Ask,
  options: OwnerRequestOptions,
  system: Timers,
  ringKey?: string,
): Promise<unknown> {
  return droppableIf(
    (error) => !isMistake(error),
    () => requestWithRetries(owner, ask, options, system, ringKey),
  )
}

async function requestWithRetries(
  owner: () => InstanceView | undefined,
  ask: Ask,
  options: OwnerRequestOptions,
  system: Timers,
  ringKey: string | undefined,
): Promise<unknown> {
  assertOptions(options, checks, invalidOptions())
  const { signal, timeoutMs = DEFAULT_TIMEOUT_MS, repeatable = false, headers } = options
  const until = system.now() + timeoutMs
  let unhandled: { readonly id: string; readonly since: number } | undefined
  // The first attempt has the whole time, because requests with the default timeout share one timer.
  for (let leftMs = timeoutMs; ; leftMs = until - system.now()) {
    const instance = owner()
    let failure: unknown
    if (instance) {
      try {
        return await ask(instance, {
          timeoutMs: Math.max(0, leftMs),
          ...(signal && { signal }),
          ...(headers !== undefined && { headers }),
        })
      } catch (error) {
        const code = codeOf(error)!
        if (code !== 'NO_HANDLER') unhandled = undefined
        else if (unhandled?.id !== instance.id) unhandled = { id: instance.id, since: system.now() }
        const isEarly = unhandled !== undefined && system.now() - unhandled.since < HANDLER_WAIT_MS
        const mayRepeat = isEarly || notHandled.includes(code) || (repeatable && uncertain.includes(code))
        if (!mayRepeat) throw error
        failure = error
      }
    } else
      failure = emptyRing(
        ringKey,
        'no instance that is available for requests: none has joined it, or all have left or failed',
      )
    // An attempt with too little time for its response would turn a definite rejection into a TIMEOUT with an unknown
    // outcome.
    const neededMs = codeOf(failure) === 'NOT_OWNER' ? 2 * RETRY_MS : RETRY_MS
    if (signal?.aborted || until - system.now() < neededMs) throw failure
    await pause(system, RETRY_MS, signal)
  }
}
