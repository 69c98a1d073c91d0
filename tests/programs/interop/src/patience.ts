/**
 * Timeouts for the interop tests. On a busy machine a response may take seconds, and the resulting suspicion would look
 * like an interoperability bug.
 */
import type { NodeOptions } from '@hearsay/node'

interface ProbeTimes {
  readonly intervalMs: number
  readonly timeoutMs: number
}

/** Slow probe timing, for tests that do not wait for a probe. */
export const seldom: ProbeTimes = { intervalMs: 5000, timeoutMs: 4500 }
/** Faster probe timing, for tests that wait for probes or for failure detection. */
export const often: ProbeTimes = { intervalMs: 2000, timeoutMs: 1800 }

/**
 * Limit of a wait for failed probes or a death. Each failed probe lengthens the prober's interval, up to
 * eight times, and an unconfirmed suspicion lasts up to 24 intervals: 48 s with {@link often}.
 */
export const detection = { timeoutMs: 90_000 }

/** Probe times as options of a Go member. */
export const goProbes = ({ intervalMs, timeoutMs }: ProbeTimes) => ({
  probeIntervalMs: intervalMs,
  probeTimeoutMs: timeoutMs,
})

/**
 * Fills in generous timeouts that the options do not set. Where each packet is a connection, a handshake may take
 * equally long.
 */
export const withPatience = <Options extends Pick<NodeOptions, 'joinTimeoutMs' | 'tuning' | 'tcp'>>(
  options: Options,
): Options => ({
  joinTimeoutMs: 60_000,
  ...options,
  tuning: { streamTimeoutMs: 20_000, ...options.tuning, probe: { ...seldom, ...options.tuning?.probe } },
  tcp: { acquireWriterTimeoutMs: 15_000, packetDialTimeoutMs: 15_000, packetWriteTimeoutMs: 20_000, ...options.tcp },
})
