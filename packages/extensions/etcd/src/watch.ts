/** Follows keys across failovers, restarts and compactions, without losing or repeating a change. */
import { backoff, nodeClock, pause, unlessAborted, whenAborted, withTimeout } from '@hearsay/runtime/internal'
import type { Authenticator } from './authenticator.ts'
import { unavailable } from './failover.ts'
import { AttemptFailure, failureOf, hasCode } from './failures.ts'
import type { MemberSelector } from './member-selector.ts'
import { watchRequest } from './requests.ts'
import { decode, type WatchResponse, watchResponse } from './responses.ts'
import type { Keys, RangeResult, WatchUpdate } from './types.ts'

/** Backoff range before a watch is resumed. */
const RESUME_MS = [5, 1000] as const
/** A stream that lasted this long resets the resume backoff. */
const STABLE_MS = 2000
/**
 * The gRPC status UNKNOWN, used to classify a watch cancellation. A watch cancelled for an unrecognized reason is
 * retried.
 */
const UNKNOWN_STATUS = 2

/** The parts of the client that a watch uses. */
export interface WatchContext {
  readonly members: MemberSelector
  readonly authenticator: Authenticator
  readonly timeoutMs: number
  readonly range: (signal: AbortSignal) => Promise<RangeResult>
}

/** A watch that a member has confirmed. */
interface WatchStream {
  /** The revision of the member when it confirmed the watch. */
  readonly revision: number
  readonly responses: AsyncIterable<WatchResponse>
  readonly close: () => void
}

/** Yields updates until `signal` aborts. Throws only errors that need a change of configuration. */
export async function* watchKeys(
  context: WatchContext,
  keys: Keys,
  signal: AbortSignal,
): AsyncGenerator<WatchUpdate, void> {
  /** The revision up to which all changes were yielded, or `undefined` if a snapshot is needed. */
  let revision: number | undefined
  let isReportedUnavailable = false
  let hasRetriedDenial = false
  let nextPauseMs = backoff(...RESUME_MS, nodeClock.random)
  while (!signal.aborted) {
    const startedAt = nodeClock.now()
    let stream: WatchStream | undefined
    try {
      const isResuming = revision !== undefined
      if (revision === undefined) {
        const snapshot = await context.range(signal)
        revision = snapshot.revision
        isReportedUnavailable = false
        yield { type: 'snapshot', ...snapshot }
      }
      // Resumes one revision early. If history is compacted at the start revision, etcd 3.4 omits a deletion at that
      // revision without an error.
      stream = await openStream(context, keys, isResuming ? revision : revision + 1, signal)
      hasRetriedDenial = false
      // A lower revision means a restore from a backup. Take a new snapshot, as the watch would be silent until the
      // revision caught up.
      if (stream.revision < revision) revision = undefined
      else {
        if (isReportedUnavailable) yield { type: 'changes', revision, changes: [] }
        isReportedUnavailable = false
        for await (const response of stream.responses) {
          const known: number = revision
          const changes = response.changes.filter(({ entry }) => entry.modRevision > known)
          if (response.isCompacted) {
            revision = undefined
            break
          }
          if (changes.length === 0 || signal.aborted) continue
          // Uses the highest revision, not the last: if changes are out of order, a resumed watch would otherwise
          // repeat one.
          revision = changes.reduce((highest, { entry }) => Math.max(highest, entry.modRevision), known)
          yield { type: 'changes', revision, changes }
        }
      }
    } catch (error) {
      if (signal.aborted) return
      if (hasCode(error, 'UNAVAILABLE')) {
        if (!isReportedUnavailable) yield { type: 'unavailable', error }
        isReportedUnavailable = true
      } else if (stream && hasCode(error, 'TOO_LARGE')) revision = undefined
      else if (hasCode(error, 'PERMISSION_DENIED') && !hasRetriedDenial) {
        // etcd 3.4 reports an expired token of a watch as a missing permission.
        hasRetriedDenial = true
        context.authenticator.discardToken()
      } else if (error instanceof AttemptFailure) context.members.suspect()
      else throw error
    } finally {
      stream?.close()
    }
    if (stream && nodeClock.now() - startedAt >= STABLE_MS) nextPauseMs = backoff(...RESUME_MS, nodeClock.random)
    await pause(nodeClock, nextPauseMs(), signal)
  }
}

/** Tries members until one confirms the watch. Rejects with `UNAVAILABLE` after `timeoutMs`. */
function openStream(
  context: WatchContext,
  keys: Keys,
  startRevision: number,
  signal: AbortSignal,
): Promise<WatchStream> {
  const { members, authenticator, timeoutMs } = context
  const nextPauseMs = backoff(...RESUME_MS, nodeClock.random)
  let lastFailure = 'no response'

  const attempt = async (token: string, deadline: AbortSignal): Promise<WatchStream> => {
    const connection = await members.connection(deadline)
    const ending = new AbortController()
    const close = (): void => {
      ending.abort(new AttemptFailure('refused', 'the connection was closed'))
      for (const stop of stopListening) stop()
    }
    const stopListening = [signal, connection.retired].map((each) => whenAborted(each, () => close()))
    const responses = decodeAll(connection.stream(watchRequest(keys, startRevision), token, ending.signal, 'keep-open'))
    try {
      const first = await unlessAborted(responses.next(), deadline)
      if (first.done) throw new AttemptFailure('refused', 'the watch ended before it was confirmed')
      return { revision: first.value.revision, responses, close }
    } catch (error) {
      close()
      throw error
    }
  }

  return withTimeout(nodeClock, timeoutMs, signal, async (deadline) => {
    while (!deadline.aborted) {
      try {
        return await authenticator.withToken(deadline, (token) => attempt(token, deadline))
      } catch (error) {
        if (error instanceof AttemptFailure) lastFailure = error.message
        else if (!deadline.aborted) throw error
        if (!signal.aborted) members.suspect()
        await pause(nodeClock, nextPauseMs(), deadline)
      }
    }
    throw unavailable(members.problem ?? lastFailure)
  })
}

async function* decodeAll(messages: AsyncIterable<Uint8Array>): AsyncGenerator<WatchResponse, void> {
  for await (const message of messages) {
    const response = decode(message, watchResponse)
    if (response.isCanceled && !response.isCompacted) throw failureOf(UNKNOWN_STATUS, response.cancelReason)
    yield response
  }
}
