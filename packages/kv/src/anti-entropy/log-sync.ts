/**
 * Synchronizes the deletion logs of two members. Every anti-entropy comparison starts with `totals`, which carries the
 * log's digest under an id that no value type has.
 */

import { type LogBucketsMessage, type LogRecordsMessage, MAX_QUESTION_BYTES } from '../connections/messages.ts'
import type { DeletionLog } from '../replica/deletion-log.ts'
import { digestOf, totalOf } from '../replica/digests.ts'

/** The id of the deletion log in `totals`. It cannot collide with a value type, because a codec id is never empty. */
export const LOG_CODEC: number = digestOf('')

/** Returns the reply to the total digest of another member's log, or `undefined` if the logs are equal. */
export function answerLogTotal(log: DeletionLog, total: number): LogBucketsMessage | undefined {
  const sums = log.sums()
  return totalOf(sums) === total ? undefined : { kind: 'log-buckets', isAnswer: false, sums }
}

/** Yields the records that the other member may lack, then a request for those that this member may lack. */
export function* answerLogBuckets(
  log: DeletionLog,
  { sums, isAnswer }: LogBucketsMessage,
): Generator<LogBucketsMessage | LogRecordsMessage, void> {
  // One byte is reserved for the message kind.
  for (const records of log.encodeUnlike(sums, MAX_QUESTION_BYTES - 1)) yield { kind: 'log-records', records }
  if (!isAnswer) yield { kind: 'log-buckets', isAnswer: true, sums: log.sums() }
}
