/** Compares dskit's and hearsay's query results, allowing for intentional differences. */
import { isDeepStrictEqual } from 'node:util'
import type { OracleSet, RingAnswer, RingQuestion } from '../ring-oracle.ts'

/** Aggregate results of the comparisons. */
export interface Tally {
  /** Number of matching results. */
  equal: number
  /**
   * Number of queries that only dskit rejects: token ranges of rings whose replica count differs from the zone count.
   */
  declined: number
  /** Results that differ. */
  readonly differences: Difference[]
}

export interface Difference {
  readonly question: RingQuestion
  readonly ours: RingAnswer
  readonly theirs: RingAnswer
}

/** Compares a result, including any nested results. */
export function compare(tally: Tally, question: RingQuestion, ours: RingAnswer, theirs: RingAnswer): void {
  if ('within' in question) {
    for (const [index, inner] of question.within.entries())
      compare(tally, inner, (ours as RingAnswer[])[index]!, (theirs as RingAnswer[])[index]!)
    return
  }
  if (question.ask === 'token-ranges' && isDeclined(theirs)) tally.declined++
  else if (isDeepStrictEqual(plain(question, ours), normal(question, ours, plain(question, theirs)))) tally.equal++
  else tally.differences.push({ question, ours, theirs })
}

const isDeclined = (theirs: RingAnswer): boolean =>
  'error' in theirs && /ring configuration|zone not set|no tokens for zone/.test(String(theirs.error))

/** Normalizes the wording of lookup errors, keeping the required and found counts and the unhealthy instances. */
function plain(question: RingQuestion, answer: RingAnswer): RingAnswer {
  const { error, ...set } = answer as OracleSet
  if (question.ask !== 'get' || error === undefined) return answer
  const words = /^at least (\d+) (live|healthy) replicas? required( across different availability zones)?/
  return {
    ...set,
    error: error.replace(/^per-call replication factor .*/, 'expanded replication').replace(words, 'needs $1'),
  }
}

function normal(question: RingQuestion, ours: RingAnswer, theirs: RingAnswer): RingAnswer {
  // Whole rings come from a Go map, in arbitrary order.
  if (question.ask === 'all-healthy' || question.ask === 'replication-set') {
    const { instances, ...set } = theirs as OracleSet
    return instances === undefined ? set : { ...set, instances: instances.toSorted(byBytes) }
  }
  // dskit loses a range that ends at key 0.
  if (question.ask === 'token-ranges' && 'ranges' in ours && 'ranges' in theirs) {
    const [first, last] = ours.ranges as readonly number[]
    const ranges = theirs.ranges as readonly number[]
    if (first === 0 && last === 0 && ranges[0] !== 0) return { ranges: [0, 0, ...ranges] }
  }
  return theirs
}

const byBytes = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b))
