/**
 * Reference figures for dissemination by periodic gossip alone, from a simulation of the queue and packets and from
 * analytical models.
 */

/** Means in seconds; `undefined` where the table has no figure. */
export interface TableRow {
  readonly size: number
  readonly p50: number
  readonly p99: number
  readonly last: number
  readonly last10: number
  readonly last30: number
  /** Time to reach 99.99 % of members, according to Serf's convergence simulator. */
  readonly serf: number
}

/** The reference table, for fanout f = 3 and gossip interval T_g = 0.2 s. */
export const published: readonly TableRow[] = [
  { size: 128, p50: 0.36, p99: 0.65, last: 0.71, last10: 0.8, last30: 1.01, serf: 1.88 },
  { size: 1000, p50: 0.51, p99: 0.82, last: 1.01, last10: 1.11, last30: 1.42, serf: 2.15 },
  { size: 10_000, p50: 0.7, p99: 1.0, last: 1.35, last10: 1.47, last30: 1.94, serf: 2.46 },
]

/** Copies that a member sends per second by periodic gossip: f/T_g. */
export const GOSSIP_RATE = 3 / 0.2
/** Copies that a member piggybacks per second: one on its ping and one on its ack. */
export const PROBE_RATE = 2

/** Factor by which piggybacking on probes shortens the times in the table. */
export const WITH_PROBES = GOSSIP_RATE / (GOSSIP_RATE + PROBE_RATE)

/** Lower bound for any schedule with f copies per tick and random phases: (T_g/f)·ln n. */
export const limitSeconds = (size: number): number => Math.log(size) / GOSSIP_RATE

/** Modelled time to reach the last member: (T_g/(f(1 − p)))·(2 ln n + 1.2), adjusted for probes. */
export const modelLast = (size: number, loss: number): number =>
  (2 * Math.log(size) + 1.2) / ((GOSSIP_RATE + PROBE_RATE) * (1 - loss))
