/**
 * What an incarnation says about its member. hearsay starts at the seconds since 2020 and memberlist at 1, so the
 * number identifies a hearsay member and its start time without any extension of the wire format.
 */

/** 2020-01-01 UTC, from which the default incarnation counts seconds: 32 bits last until 2156. */
export const INCARNATION_EPOCH_MS = Date.UTC(2020, 0, 1)

/** A working clock always gives a higher incarnation, and a member that starts from 1 never reaches it. */
const MIN_HEARSAY_INCARNATION = 100_000_000

/** Whether the member with this incarnation runs hearsay. Any other member is treated as a Go program. */
export const runsHearsay = (incarnation: number): boolean => incarnation >= MIN_HEARSAY_INCARNATION

/**
 * Estimates when a hearsay member started, in Unix milliseconds by its own clock. Each later increment of its
 * incarnation adds a second. Returns `undefined` for other members.
 */
export const startedAtMs = (incarnation: number): number | undefined =>
  runsHearsay(incarnation) ? INCARNATION_EPOCH_MS + incarnation * 1000 : undefined
