/**
 * Keeps the deletion logs of two members equal. Every comparison of anti-entropy begins with `totals`, which has the digest of the log under a
 * name that no value type has. Older releases skip it, and are never sent the messages that follow.
 */
import type { DeletionLog } from '../replication/deletion-log.ts'
import { digestOf, totalOf } from '../replication/digests.ts'
import { type LogBucketsMessage, type LogRecordsMessage, MAX_QUESTION_BYTES } from './messages.ts'

/** Stands for the log in `totals`. A codec id is never empty. */
export const LOG_CODEC: number = digestOf('')

/** The answer to the total of another member's log; nothing when the logs are equal. */
export function answerLogTotal(log: DeletionLog, total: number): LogBucketsMessage | undefined {
  const sums = log.sums()
  return totalOf(sums) === total ? undefined : { kind: 'log-buckets', isAnswer: false, sums }
}

/** The records that the other member may lack, and a request for those that this one may lack. */
export function* answerLogBuckets(
  log: DeletionLog,
  { sums, isAnswer }: LogBucketsMessage,
): Generator<LogBucketsMessage | LogRecordsMessage, void> {
  // One byte is the kind of the message.
  for (const records of log.encodeUnlike(sums, MAX_QUESTION_BYTES - 1)) yield { kind: 'log-records', records }
  if (!isAnswer) yield { kind: 'log-buckets', isAnswer: true, sums: log.sums() }
}
