/**
 * Distinguishes hearsay members, whose initial incarnation is derived from the clock, from Go members, whose
 * incarnation starts at 1.
 */

/**
 * Lower bound of clock-derived incarnations. A working clock always gives more, and a member that starts from 1 never
 * reaches it.
 */
const MIN_CLOCK_INCARNATION = 100_000_000

/** Whether an incarnation was derived from the clock, which identifies its member as hearsay. */
export const isClockIncarnation = (incarnation: number): boolean => incarnation >= MIN_CLOCK_INCARNATION

/** 2020-01-01 UTC, from which the default incarnation counts seconds: 32 bits last until 2156. */
export const INCARNATION_EPOCH_MS: number = Date.UTC(2020, 0, 1)

/**
 * Estimates a member's start time in Unix milliseconds. Returns `undefined` if its incarnation is not clock-based, as
 * with Go members.
 */
export const startedAtMs = (incarnation: number): number | undefined =>
  isClockIncarnation(incarnation) ? INCARNATION_EPOCH_MS + incarnation * 1000 : undefined
