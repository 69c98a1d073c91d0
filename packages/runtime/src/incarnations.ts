/** The incarnation of a hearsay member starts from the clock, and that of a Go member from 1. */

/** No working clock gives less, and no member that started from 1 gets this far. */
const MIN_CLOCK_INCARNATION = 100_000_000

/** Whether an incarnation was derived from the clock, which identifies its member as hearsay. */
export const isClockIncarnation = (incarnation: number): boolean => incarnation >= MIN_CLOCK_INCARNATION
