/**
 * Maps the local times of a cron expression to instants, across changes to and from daylight saving time.
 *
 * `cron-parser` 5.12 cannot do this: its `prev()` passes over a skipped time. For `30 2 * * *` in Berlin it returns
 * 30 March throughout 31 March 2024, so that day's job would count as already run.
 */
import { type CronExpression, DAY_MS } from './cron.ts'

/** The UTC offset of a time zone at an instant, in milliseconds. */
export type UtcOffset = (atMs: number) => number

/**
 * Returns the offset function of a time zone, or of the process's zone for `undefined`. Throws a `RangeError` for an
 * unknown zone.
 */
export function utcOffsetOf(timeZone: string | undefined): UtcOffset {
  if (timeZone === undefined) return (atMs) => -new Date(atMs).getTimezoneOffset() * 60_000
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })
  return (atMs) => {
    const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(format.format(atMs)) ?? []
    return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000
  }
}

/**
 * Returns the latest instant at or before `atMs` at which a cron expression is due. A local time skipped by daylight
 * saving time is due at the transition. A repeated local time is due only the first time, but an interval schedule
 * continues through the repeated hour.
 */
export function latestOccurrence(cron: CronExpression, offsetAt: UtcOffset, atMs: number): number {
  const offsetMs = offsetAt(atMs)
  const localMs = cron.latest(atMs + offsetMs)
  const candidate = localMs - offsetMs
  if (offsetAt(candidate) === offsetMs) {
    const formerOffsetMs = offsetAt(candidate - DAY_MS)
    const isRepeated = formerOffsetMs > offsetMs && offsetAt(localMs - formerOffsetMs) === formerOffsetMs
    if (!isRepeated || cron.isInterval) return candidate
    return latestOccurrence(cron, offsetAt, offsetChange(offsetAt, localMs - formerOffsetMs, candidate) - 1)
  }
  const changeAt = offsetChange(offsetAt, candidate, atMs)
  const isSkipped = localMs >= changeAt + offsetAt(changeAt - 1)
  return isSkipped && !cron.matchesEveryHour ? changeAt : latestOccurrence(cron, offsetAt, changeAt - 1)
}

/** Finds the instant at which the UTC offset changed between `beforeMs` and `afterMs`, by binary search. */
function offsetChange(offsetAt: UtcOffset, beforeMs: number, afterMs: number): number {
  const offsetMs = offsetAt(afterMs)
  let [low, high] = [beforeMs, afterMs]
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2)
    if (offsetAt(middle) === offsetMs) high = middle
    else low = middle
  }
  return high
}
