/** Decides which clocks disagree with the majority, and describes them. No I/O. */
import type { MemberProblem } from '@hearsay/membership'
import { type ClockEstimate, MAX_AGREEING_SKEW_MS } from './peer-clocks.ts'

/** A reported skew is cleared only below this threshold, so that a clock near the limit does not flap. */
const CORRECTED_SKEW_MS = 2000

export interface MemberClock extends ClockEstimate {
  readonly member: string
}

export interface Skew {
  readonly member: string
  /**
   * How far the member's clock is ahead of the majority's, or without a majority, of the local one. Negative if it is
   * behind.
   */
  readonly aheadMs: number
  readonly hasMajority: boolean
}

/**
 * Returns the members whose clocks differ from the majority's by more than the errors of the estimates explain. Without
 * a majority, it returns the peers that differ from the local clock.
 */
export function findSkews(
  own: MemberClock,
  peers: readonly MemberClock[],
  isReported: (member: string) => boolean,
): Skew[] {
  const clocks = [own, ...peers].sort((a, b) => a.originMs - b.originMs)
  const differingFrom = (reference: MemberClock): MemberClock[] =>
    clocks.filter(({ member, originMs, errorMs }) => {
      const limitMs = isReported(member) || isReported(reference.member) ? CORRECTED_SKEW_MS : MAX_AGREEING_SKEW_MS
      return Math.abs(originMs - reference.originMs) - errorMs - reference.errorMs > limitMs
    })
  // Any majority includes the median.
  const median = clocks[(clocks.length - 1) >> 1]!
  const hasMajority = 2 * differingFrom(median).length < clocks.length
  const reference = hasMajority ? median : own
  return differingFrom(reference).map(({ member, originMs }) => ({
    member,
    aheadMs: originMs - reference.originMs,
    hasMajority,
  }))
}

/** Describes a skew as a problem. `self` is the name of the local member. */
export function skewProblem({ member, aheadMs, hasMajority }: Skew, self: string): MemberProblem {
  const difference = `${duration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'}`
  const subject = member === self ? `this member, ${self},` : member
  return {
    code: 'HEARSAY_CLOCK_SKEW',
    message: hasMajority
      ? `the clock of ${subject} is ${difference} the majority of members; synchronize it (NTP)`
      : `the clocks of ${member} and ${self} disagree: ${member} is ${difference} this member, and no majority shows which is right; synchronize both (NTP)`,
  }
}

function duration(ms: number): string {
  const seconds = Math.round(ms / 1000)
  if (seconds < 120) return `${seconds} s`
  if (seconds < 7200) return `${Math.round(seconds / 60)} minutes`
  return seconds < 172_800 ? `${Math.round(seconds / 3600)} hours` : `${Math.round(seconds / 86_400)} days`
}
