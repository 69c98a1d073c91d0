/** Sends one request until it has a result, moving to another member when that is needed and safe. */
import { backoff, nodeClock, pause, unlessAborted } from '@hearsay/runtime/internal'
import type { Connection } from './connection.ts'
import { EtcdError } from './errors.ts'
import { isFailure } from './failures.ts'
import type { MemberSelector } from './member-selector.ts'
import type { Request } from './requests.ts'
import type { Decoder } from './responses.ts'

/**
 * Initial delay before an idempotent request is resent to a healthy member, which may have forwarded it to a dead
 * leader. The delay doubles with each resend.
 */
const RESEND_AFTER_MS = 1000
/** Backoff range after a failed attempt. */
const RETRY_MS = [5, 400] as const
/** Maximum number of hedged attempts of one repeatable request in flight. Another attempt cancels the oldest. */
const MAX_COPIES_IN_FLIGHT = 3

/** A request, and how to read its response. */
export interface Call<Result> {
  readonly request: Request
  readonly decoder: Decoder<Result>
  /** Whether the request may be processed more than once. */
  readonly isRepeatable: boolean
}

/**
 * Resolves with the first response. Rejects with an `EtcdError`, or with an `AttemptFailure` that concerns
 * authentication.
 *
 * @param deadline Aborts when the caller stops waiting. The rejection is then `UNAVAILABLE` or `OUTCOME_UNKNOWN`.
 */
export async function sendWithFailover<Result>(
  members: MemberSelector,
  { request, decoder, isRepeatable }: Call<Result>,
  token: string,
  deadline: AbortSignal,
): Promise<Result> {
  const inFlight = new Set<AbortController>()
  const done = new AbortController()
  let attemptFailed = new AbortController()
  let lastFailure = 'no response'

  const outcome = new Promise<Result>((resolve, reject) => {
    const send = (connection: Connection): void => {
      const attempt = new AbortController()
      if (inFlight.size === MAX_COPIES_IN_FLIGHT) inFlight.values().next().value?.abort()
      inFlight.add(attempt)
      lastFailure = `${connection.endpoint.url}: no response`
      connection.call(request, decoder, token, attempt.signal).then(resolve, (error: unknown) => {
        inFlight.delete(attempt)
        if (attempt.signal.aborted) return
        if (!isFailure(error, 'refused', 'tls', 'indeterminate')) return reject(error)
        lastFailure = `${connection.endpoint.url}: ${error.message}`
        members.suspect()
        if (error.kind === 'indeterminate' && !isRepeatable) reject(outcomeUnknown(lastFailure))
        else attemptFailed.abort()
      })
    }

    const sendUntilDone = async (): Promise<void> => {
      const nextPauseMs = backoff(...RETRY_MS, nodeClock.random)
      let last: { connection: Connection; sentAt: number } | undefined
      let resendAfterMs = RESEND_AFTER_MS
      while (!done.signal.aborted) {
        const connection = await members.connection(done.signal)
        if (done.signal.aborted) return
        const isOverdue = last !== undefined && nodeClock.now() - last.sentAt >= resendAfterMs
        const hasFailed = attemptFailed.signal.aborted
        attemptFailed = new AbortController()
        if (!last || hasFailed || (isRepeatable && (isOverdue || connection !== last.connection))) {
          if (isOverdue) resendAfterMs *= 2
          last = { connection, sentAt: nodeClock.now() }
          send(connection)
        }
        await pause(nodeClock, connection.responseTimeoutMs, attemptFailed.signal, false)
        if (done.signal.aborted) return
        if (attemptFailed.signal.aborted) await pause(nodeClock, nextPauseMs(), done.signal, false)
        else members.suspect()
      }
    }
    // If no healthy member is found while a write is still in flight, the outcome of that write is unknown.
    sendUntilDone().catch((error) => reject(isRepeatable || inFlight.size === 0 ? error : outcomeUnknown(lastFailure)))
  })

  try {
    return await unlessAborted(outcome, deadline)
  } catch (error) {
    if (!deadline.aborted || error !== deadline.reason) throw error
    const failure = members.problem ?? lastFailure
    // Start a failover now, because a short deadline may expire before the connection's response timeout would start
    // one.
    if (inFlight.size > 0) members.suspect()
    throw inFlight.size > 0 && !isRepeatable ? outcomeUnknown(lastFailure) : unavailable(failure)
  } finally {
    // A shared abort reason avoids building an exception with a stack trace for every call.
    done.abort(ENDED)
    attemptFailed.abort(ENDED)
    for (const attempt of inFlight) attempt.abort(ENDED)
  }
}

const ENDED = new Error('the call has ended')

export const unavailable = (failure: string): EtcdError =>
  new EtcdError(
    'UNAVAILABLE',
    `no etcd member responded in time (${failure}). Check the endpoints, whether they expect TLS, and that the cluster has a quorum.`,
  )

const outcomeUnknown = (failure: string): EtcdError =>
  new EtcdError(
    'OUTCOME_UNKNOWN',
    `a write to etcd may or may not have been applied (${failure}). Read the key to find out, or pass \`repeatable\` if a duplicate is harmless.`,
  )
