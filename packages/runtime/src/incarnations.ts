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
