/** How often a missing address is tried, whether it is a seed's or that of a member that was declared dead. */

/** Time between the first attempts to contact a missing address, and between lookups of a missing seed's name. */
export const SOON_MS = 2000
/** How long an address is retried every {@link SOON_MS}. After that, `tuning.rejoin.intervalMs` applies. */
export const SOON_FOR_MS = 5 * 60_000
/**
 * Number of members or missing seeds above which the retry interval grows in proportion, since every member retries
 * every seed.
 */
export const SHARED_BY = 8
/**
 * Random variation of a pause, as a fraction of it, so that members that miss the same peer do not all dial at once.
 */
export const JITTER = 0.2

/** Returns the pause between two attempts. `count` is the number of members that are retrying or missing. */
export const retryPauseMs = (intervalMs: number, missingForMs: number, count: number): number =>
  missingForMs >= SOON_FOR_MS ? intervalMs : Math.min(intervalMs, SOON_MS * Math.max(1, count / SHARED_BY))
