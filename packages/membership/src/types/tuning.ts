/**
 * Intervals, timeouts and limits of the protocol: the configurable ones with their presets and validation, and the
 * fixed ones.
 */

import type { OptionProblems } from '@hearsay/runtime/internal'
import { type Check, type Checks, checkOptions, count, flag, group, number, required } from '@hearsay/runtime/internal'

/** Protocol settings. Times are in milliseconds. */
export interface Tuning {
  /** Failure detector. */
  readonly probe: {
    /** Time between probes, at least 10. 0 disables probing. */
    readonly intervalMs: number
    /** Timeout for the ack of a ping. Must be below `intervalMs`. */
    readonly timeoutMs: number
    /** Number of members asked to ping the target indirectly when a direct ping times out. */
    readonly indirectChecks: number
    /** Whether to also ping the target over a stream when a direct ping times out. */
    readonly streamFallback: boolean
    /** Exclusive upper bound of the local health score. At least 1. */
    readonly awarenessMaxMultiplier: number
  }
  /** Suspicion timeouts. */
  readonly suspicion: {
    /**
     * Scales the minimum suspicion timeout, which applies once enough members confirm the suspicion: `multiplier` ×
     * `probe.intervalMs` × max(1, log10(member count)).
     */
    readonly multiplier: number
    /** The timeout of an unconfirmed suspicion, as a multiple of the minimum timeout. */
    readonly maxTimeoutMultiplier: number
  }
  /** Gossip. */
  readonly gossip: {
    /**
     * Time between gossip rounds. With 0, broadcasts are only piggybacked on probes and their acks. Governs a node's
     * store and rings with `replication: 'gossip'`, which piggybacks none of their changes, and otherwise only towards
     * members without direct replication.
     */
    readonly intervalMs: number
    /**
     * Number of members to gossip to in each round. Governs a node's store and rings with `replication: 'gossip'`, and
     * otherwise only towards members without direct replication.
     */
    readonly nodes: number
    /** How long dead members still receive gossip, and how long records of dead and left members are kept. */
    readonly toTheDeadMs: number
    /** Each broadcast is transmitted `retransmitMultiplier` × ceil(log10(member count + 1)) times. */
    readonly retransmitMultiplier: number
    /** Fraction of each packet, 0 to 1, reserved for application payloads while membership messages are also queued. */
    readonly userShare: number
  }
  /** Periodic push/pulls (anti-entropy). */
  readonly pushPull: {
    /**
     * Time between push/pulls in small clusters. 0 disables them; joins still exchange state. Governs a node's store
     * and rings with `replication: 'gossip'`, and otherwise only towards members without direct replication.
     */
    readonly intervalMs: number
    /** Number of members to push/pull with in each interval. */
    readonly nodes: number
  }
  /**
   * Reconnection to members after a partition or restart. memberlist has no such mechanism, which corresponds to an
   * interval of 0.
   */
  readonly rejoin: {
    /**
     * Time between attempts to contact a dead member, or a seed that is not a live member. 0 disables the attempts. A
     * seed is retried every two seconds at first, and less often in a large cluster.
     */
    readonly intervalMs: number
    /** How long dead members are remembered for rejoin attempts. */
    readonly forgetAfterMs: number
  }
  /**
   * Timeout for connecting, and for each read or write step on a stream. A large state gets more time, as long as the
   * link carries 100 kB per second. With the `tcp` transport, the handshake of a persistent connection gets at least 10
   * s.
   */
  readonly streamTimeoutMs: number
  /**
   * Time after a member's failure before its name can be reclaimed from another address. With 0, only after its record
   * is removed.
   */
  readonly deadNodeReclaimMs: number
}

const rejoin: Tuning['rejoin'] = { intervalMs: 30_000, forgetAfterMs: 24 * 60 * 60 * 1000 }

/** memberlist's preset for a local network. */
export const lan: Tuning = {
  probe: { intervalMs: 1000, timeoutMs: 500, indirectChecks: 3, streamFallback: true, awarenessMaxMultiplier: 8 },
  suspicion: { multiplier: 4, maxTimeoutMultiplier: 6 },
  gossip: { intervalMs: 200, nodes: 3, toTheDeadMs: 30_000, retransmitMultiplier: 4, userShare: 0.2 },
  pushPull: { intervalMs: 30_000, nodes: 1 },
  rejoin,
  streamTimeoutMs: 10_000,
  deadNodeReclaimMs: 0,
}

/** memberlist's preset for wide area networks. */
export const wan: Tuning = {
  probe: { intervalMs: 5000, timeoutMs: 3000, indirectChecks: 3, streamFallback: true, awarenessMaxMultiplier: 8 },
  suspicion: { multiplier: 6, maxTimeoutMultiplier: 6 },
  gossip: { intervalMs: 500, nodes: 4, toTheDeadMs: 60_000, retransmitMultiplier: 4, userShare: 0.2 },
  pushPull: { intervalMs: 60_000, nodes: 1 },
  rejoin,
  streamTimeoutMs: 30_000,
  deadNodeReclaimMs: 0,
}

/** memberlist's preset for one machine. */
export const local: Tuning = {
  probe: { intervalMs: 1000, timeoutMs: 200, indirectChecks: 1, streamFallback: true, awarenessMaxMultiplier: 8 },
  suspicion: { multiplier: 3, maxTimeoutMultiplier: 6 },
  gossip: { intervalMs: 100, nodes: 3, toTheDeadMs: 15_000, retransmitMultiplier: 2, userShare: 0.2 },
  pushPull: { intervalMs: 15_000, nodes: 1 },
  rejoin,
  streamTimeoutMs: 1000,
  deadNodeReclaimMs: 0,
}

/** dskit's preset for Mimir, Loki and Tempo: packets over TCP, slower probes. */
export const mimir: Tuning = {
  probe: { intervalMs: 5000, timeoutMs: 2000, indirectChecks: 3, streamFallback: false, awarenessMaxMultiplier: 8 },
  suspicion: { multiplier: 4, maxTimeoutMultiplier: 6 },
  gossip: { intervalMs: 200, nodes: 3, toTheDeadMs: 30_000, retransmitMultiplier: 4, userShare: 0.2 },
  pushPull: { intervalMs: 30_000, nodes: 1 },
  rejoin,
  streamTimeoutMs: 2000,
  deadNodeReclaimMs: 0,
}

/** Marks every option as required, because a `Tuning` has no defaults of its own. */
const complete = <Options>(checks: Checks<Options>): Checks<Options> =>
  Object.fromEntries(Object.entries<Check>(checks).map(([name, check]) => [name, required(check)])) as Checks<Options>

const probeChecks = complete<Tuning['probe']>({
  intervalMs: number(0),
  timeoutMs: number(1),
  indirectChecks: count(0),
  streamFallback: flag,
  awarenessMaxMultiplier: count(1),
})
const gossipChecks = complete<Tuning['gossip']>({
  intervalMs: number(0),
  nodes: count(0),
  toTheDeadMs: number(0),
  retransmitMultiplier: count(1),
  userShare: number(0, 1),
})
const rejoinChecks = complete<Tuning['rejoin']>({ intervalMs: number(0), forgetAfterMs: number(0) })

/** Shortest probe interval. With less, ordinary pauses of the event loop would get healthy members declared dead. */
const MIN_PROBE_INTERVAL_MS = 10

const checks = complete<Tuning>({
  probe: group(probeChecks, (problems, { intervalMs = 0, timeoutMs = 0 }, path) => {
    problems.require(
      intervalMs === 0 || intervalMs >= MIN_PROBE_INTERVAL_MS,
      `${path}.intervalMs`,
      `must be 0 or at least ${MIN_PROBE_INTERVAL_MS} milliseconds (one second is 1000), not ${intervalMs}`,
    )
    // The timeout must be below the interval, or a probe would end before its indirect pings are sent.
    const wanted = `must be below probe.intervalMs (${intervalMs}), not ${timeoutMs}`
    problems.require(intervalMs === 0 || timeoutMs < intervalMs, `${path}.timeoutMs`, wanted)
  }),
  suspicion: group(complete<Tuning['suspicion']>({ multiplier: count(1), maxTimeoutMultiplier: number(1) })),
  gossip: group(gossipChecks),
  pushPull: group(complete<Tuning['pushPull']>({ intervalMs: number(0), nodes: count(1) })),
  rejoin: group(rejoinChecks, (problems, { intervalMs = 0, forgetAfterMs = 0 }, path) => {
    // A shorter `forgetAfterMs` would drop failed members before the first attempt to reconnect.
    const wanted = `must not be below rejoin.intervalMs (${intervalMs}), unless it is 0, not ${forgetAfterMs}`
    problems.require(forgetAfterMs === 0 || forgetAfterMs >= intervalMs, `${path}.forgetAfterMs`, wanted)
  }),
  streamTimeoutMs: number(1),
  deadNodeReclaimMs: number(0),
})

/** Validates a tuning and records every problem with its path. */
export function checkTuning(tuning: unknown, problems: OptionProblems): void {
  checkOptions(problems, tuning, checks, 'tuning')
}

/** Maximum length of a member name, in bytes. @limit */
export const MAX_NAME_BYTES = 255
/** Maximum size of a member's metadata, in bytes. @limit */
export const MAX_META_BYTES = 512
/** Minimum packet budget of a transport, in bytes. A member's alive message must fit in one packet. */
export const MIN_PACKET_BUDGET_BYTES = 512
/** Largest `packetSizeBytes`: the largest payload of a UDP datagram over IPv4. */
export const MAX_PACKET_SIZE_BYTES = 65_507
/** Maximum size of the application payload in an ack, in bytes. It is also limited to half a packet. @limit */
export const MAX_PING_PAYLOAD_BYTES = 512
/** Notifications queued for listeners and hooks. Above the limit, the oldest is delivered immediately. */
export const MAX_WAITING_NOTICES = 4096
/** Total size of the messages queued for listeners and hooks. */
export const MAX_WAITING_NOTICE_BYTES = 64 * 1024 * 1024
/** Seeds remembered for rejoining. The oldest is evicted first. */
export const MAX_REMEMBERED_SEEDS = 256
/** Total addresses of all remembered seeds. */
export const MAX_SEED_ADDRESSES = 256
/** Size of the member table. Messages about further members are ignored. @limit */
export const MAX_MEMBERS = 65_536
/** Entries in a received push/pull. A Go peer may know more dead members than this one keeps. */
export const MAX_RECEIVED_STATES = 131_072
/** Indirect pings in flight on behalf of other members. */
export const MAX_RELAYS = 256
/**
 * Concurrent inbound push/pulls. Above the limit, the one with the least progress is closed once its grace period has
 * passed.
 */
export const MAX_INBOUND_PUSH_PULLS = 127
/** How long a peer may take to send or read before its push/pull can be evicted for another. */
export const PUSH_PULL_GRACE_MS = 250
/**
 * Total bytes buffered for incomplete stream requests. Above the limit, the stream with the largest request is closed.
 */
export const MAX_UNFINISHED_REQUEST_BYTES = 256 * 1024 * 1024
/** Addresses that one join contacts concurrently. */
export const JOIN_CONCURRENCY = 8
/** Addresses that one join contacts before resolving the seeds again. */
export const MAX_JOIN_BATCH = 100
/** Broadcasts queued in each class other than `control`. @limit */
export const MAX_QUEUED_ITEMS = 16_384
/** Bytes queued in each class other than `control`. @limit */
export const MAX_QUEUED_BYTES = 32 * 1024 * 1024
/** Suspect and dead messages with this incarnation or a higher one are ignored. */
export const ACCUSATION_CEILING = 2 ** 32 - 2 ** 16
/** Highest incarnation that is accepted or announced. */
export const MAX_INCARNATION = 2 ** 32 - 2

/** Peer count up to which a probe round has one interval per peer. */
export const MAX_WHOLE_ROUND = 64
/** Default size of the inbound packet queue. When it is full, new packets are dropped. */
export const WAITING_PACKETS_LIMIT = 4096
