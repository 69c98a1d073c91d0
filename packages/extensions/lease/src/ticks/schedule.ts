/**
 * Identifies the tick that a call belongs to. A tick is a scheduled time, so replicas agree on it even if their clocks
 * differ.
 */
import { type Checks, count, messageOf, must, shown, text } from '@hearsay/runtime/internal'
import { LeaseError } from '../errors.ts'
import { CronExpression, MAX_CRON_BYTES } from './cron.ts'
import { latestOccurrence, utcOffsetOf } from './time-zone.ts'

/** When a job is due. Pass exactly one of `cron`, `everyMs` and `tick`. */
export interface TickSchedule {
  /**
   * The cron expression that the scheduler uses: five fields, or six with seconds first. A call belongs to the latest
   * time that matches.
   */
  readonly cron?: string | undefined
  /** The IANA time zone of `cron`, such as `Europe/Berlin`. Default: that of the process. */
  readonly timeZone?: string | undefined
  /** For `setInterval`: ticks are the multiples of this period since 1970, and a call belongs to the latest one. */
  readonly everyMs?: number | undefined
  /** The scheduled time, if the scheduler provides it. It must be the same on every replica, and a whole second. */
  readonly tick?: Date | undefined
}

/** Tolerance for timers that fire early: a call up to this long before a scheduled time is assigned to that time. */
const MAX_EARLY_MS = 5000
/** For frequent schedules, the tolerance for early timers is limited to this fraction of the interval between ticks. */
const EARLY_FRACTION = 0.1

export const scheduleChecks: Checks<TickSchedule> = {
  cron: text(1, MAX_CRON_BYTES),
  timeZone: must('the name of an IANA time zone, such as "Europe/Berlin"', isTimeZone),
  everyMs: count(1),
  // Require a whole second to catch `new Date()`, which differs between replicas and would make each of them run the
  // job.
  tick: must(
    'the scheduled time as a Date with a whole second (pass `cron` or `everyMs` if you only have the current time)',
    (value) => value instanceof Date && value.getTime() % 1000 === 0,
  ),
}

/** The tick of a call at `nowMs`, in milliseconds since 1970. The schedule must have passed {@link scheduleChecks}. */
export function tickOf({ cron, timeZone, everyMs, tick }: TickSchedule, nowMs: number): number {
  if ([cron, everyMs, tick].filter((value) => value !== undefined).length !== 1)
    throw invalid("pass exactly one of `cron`, `everyMs` and `tick`, such as { cron: '0 3 * * *' }")
  if (timeZone !== undefined && cron === undefined) throw invalid('`timeZone` applies only to `cron`: remove it')
  if (tick !== undefined) return tick.getTime()
  if (everyMs !== undefined) return currentTick((atMs) => Math.floor(atMs / everyMs) * everyMs, nowMs)
  try {
    const expression = new CronExpression(cron!)
    const offsetAt = utcOffsetOf(timeZone)
    return currentTick((atMs) => latestOccurrence(expression, offsetAt, atMs), Math.floor(nowMs))
  } catch (error) {
    throw invalid(
      `the cron expression ${shown(cron)} is not supported: ${messageOf(error)}. Correct it, or pass the scheduled time as \`tick\`.`,
    )
  }
}

/**
 * Returns the tick for a call at `nowMs`, allowing for early timers. `latest` returns the latest tick at or before a
 * given time.
 */
function currentTick(latest: (atMs: number) => number, nowMs: number): number {
  let tick = latest(nowMs + MAX_EARLY_MS)
  while (tick > nowMs) {
    const previous = latest(tick - 1)
    if (tick - nowMs <= (tick - previous) * EARLY_FRACTION) break // mutant: early-timer
    tick = previous
  }
  return tick
}

function isTimeZone(value: unknown): boolean {
  try {
    return typeof value === 'string' && utcOffsetOf(value) !== undefined
  } catch {
    return false
  }
}

const invalid = (message: string): LeaseError => new LeaseError('CONFIG_INVALID', `runOnce: ${message}`)
