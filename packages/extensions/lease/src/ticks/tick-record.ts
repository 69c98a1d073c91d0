/**
 * The durable record of a scheduled job: which ticks (scheduled times) replicas have claimed, and the status of the
 * latest run.
 *
 * A single high-water mark would let one replica with a clock in the future block the job until that time. So the
 * record keeps ranges of claimed ticks. Ranges never shrink, so no tick is claimed twice, and the ticks before a
 * far-future one remain available.
 */
import { LeaseError } from '../errors.ts'

/** The first and the last of a range of claimed ticks, in milliseconds since 1970. */
type Range = readonly [first: number, last: number]

/** One attempt to run a tick. */
export interface Claim {
  readonly tick: number
  /** The attempt number: 1, or more after a crash. */
  readonly attempt: number
  /** The unique suffix of the lease holder name of the process that runs this attempt. */
  readonly runner: string
  /** The status of the attempt. It stays `running` if the process crashes. */
  readonly status: 'running' | 'completed' | 'failed'
}

export interface TickRecord {
  /** The ranges of ticks that have been started, in ascending order and without overlaps. */
  readonly claimed: readonly Range[]
  readonly latest: Claim | undefined
}

/**
 * Maximum number of tick ranges in a scheduled job's record. Beyond it, the two least significant ranges are merged.
 */
const MAX_TICK_RANGES = 16
/**
 * Clock skew tolerance. A recorded tick further ahead of the local clock causes a warning, and does not supersede
 * earlier ticks.
 */
export const MAX_CLOCK_SKEW_MS = 60_000
const FORMAT_VERSION = 1

export const encodeRecord = (record: TickRecord): string => JSON.stringify({ version: FORMAT_VERSION, ...record })

export function decodeRecord(text: string | undefined, lease: string): TickRecord {
  if (text === undefined) return { claimed: [], latest: undefined }
  try {
    const { version, claimed, latest } = JSON.parse(text) as TickRecord & { readonly version: unknown }
    const { tick, attempt, runner, status } = latest!
    const numbers = [tick, attempt, ...claimed.flat()]
    const isValid =
      claimed.every((range) => range.length === 2) &&
      numbers.every(Number.isSafeInteger) &&
      typeof runner === 'string' &&
      typeof status === 'string'
    if (version === FORMAT_VERSION && isValid) return { claimed, latest }
  } catch {
    // Invalid JSON is reported below, like any other unrecognized record.
  }
  throw new LeaseError(
    'STORE_UNUSABLE',
    `the record of the job ${lease} has an unknown format. Upgrade @hearsay/lease on this replica, or give the job another name.`,
  )
}

export const isClaimed = ({ claimed }: TickRecord, tick: number): boolean =>
  claimed.some(([first, last]) => first <= tick && tick <= last)

/**
 * Whether a later tick has already been started. Ticks more than {@link MAX_CLOCK_SKEW_MS} ahead of `nowMs` are
 * ignored.
 */
export const isSuperseded = ({ claimed }: TickRecord, tick: number, nowMs: number): boolean =>
  claimed.some(([first]) => first > tick && first <= nowMs + MAX_CLOCK_SKEW_MS) // mutant: future-tick

/** Returns the job record with a new attempt added, merging tick ranges if there are too many. */
export function withClaim(record: TickRecord, claim: Claim, nowMs: number): TickRecord {
  if (isClaimed(record, claim.tick)) return { ...record, latest: claim }
  const claimed = [...record.claimed, [claim.tick, claim.tick] as const].sort(([a], [b]) => a - b)
  while (claimed.length > MAX_TICK_RANGES) {
    const index = leastUsefulGap(claimed, nowMs)
    const joined: Range = [claimed[index]![0], claimed[index + 1]![1]]
    claimed.splice(index, 2, joined)
  }
  return { claimed, latest: claim }
}

/**
 * Selects the two adjacent tick ranges to merge, and returns the index of the first. It picks the smallest gap relative
 * to its age, because a wide or recent gap may contain ticks that another replica has yet to run.
 */
function leastUsefulGap(claimed: readonly Range[], nowMs: number): number {
  const values = claimed.slice(1).map(([end], index) => (end - claimed[index]![1]) / Math.max(1, nowMs - end))
  return values.indexOf(Math.min(...values))
}
