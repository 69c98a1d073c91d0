/**
 * The anomaly of the Lifeguard paper: some members block right before each send and right after each receive, over UDP
 * and TCP alike, all in lock-step. All blocked operations then resume at once.
 *
 * In this model, packets to and from an anomalous member are held until the anomaly ends. The member's timers run until
 * its probe loop sends a packet. A Go process would block in that send while its deadlines keep running, so from then
 * on the whole member is stalled. When the anomaly ends, the member finds its probe overdue and some suspicions
 * expired, exactly as a blocked Go process does, and then reads the queued packets.
 */
import { type Cluster, type DelayModel, logNormal, type Observer, type SimNode } from '@hearsay/simulator'

/** The timing of the anomalies. */
export interface AnomalySchedule {
  readonly startMs: number
  /** Duration of each anomaly (D in the paper). */
  readonly durationMs: number
  /** Interval of normal operation between anomalies (I in the paper). Default: a single anomaly. */
  readonly pauseMs?: number
  /** Time that an anomalous member needs to read one packet. Default {@link READING_MS}. */
  readonly readingMs?: number
}

/** The one-way delay of all experiments. */
const delay = logNormal({ medianMs: 0.25, p99Ms: 1 })

/**
 * Assumed time to read one packet, which the paper does not give. memberlist takes 0.047 ms for a full one in
 * tests/measurements/speed.md.
 */
export const READING_MS = 0.05

/** A member's progress through its queued packets. */
interface Reader {
  /** Time at which the member finishes reading the packets received so far. */
  freeAt: number
}

/** A scheduled anomaly. It must be created before its start time. */
export class Anomaly implements Observer {
  readonly members: ReadonlySet<SimNode>
  readonly #cluster: Cluster
  readonly #schedule: Required<AnomalySchedule>

  constructor(cluster: Cluster, members: readonly SimNode[], schedule: AnomalySchedule) {
    this.members = new Set(members)
    this.#cluster = cluster
    this.#schedule = { pauseMs: Number.POSITIVE_INFINITY, readingMs: READING_MS, ...schedule }
    const others = cluster.nodes.filter((node) => !this.members.has(node))
    const { network } = cluster
    network.setLink(members, others, { delay: this.#delay(true) })
    for (const member of members) {
      const reader: Reader = { freeAt: 0 }
      network.setLink(others, member, { delay: this.#delay(false, reader) })
      network.setLink(members, member, { delay: this.#delay(true, reader) })
    }
    cluster.observe(this)
  }

  /** Returns the end time of the anomaly that is active at `atMs`, or `undefined` if none is. */
  endAfter(atMs: number): number | undefined {
    const { startMs, durationMs, pauseMs } = this.#schedule
    if (atMs < startMs) return undefined
    const period = durationMs + pauseMs
    const round = period === Number.POSITIVE_INFINITY ? 0 : Math.floor((atMs - startMs) / period)
    const end = startMs + (round === 0 ? 0 : round * period) + durationMs
    return atMs < end ? end : undefined
  }

  packet: NonNullable<Observer['packet']> = (from, _to, fate, parts, now) => {
    if (fate !== 'sent' || !this.members.has(from) || from.state !== 'up') return
    const { type } = parts[0]!.message
    if (type !== 'ping' && type !== 'indirect-ping') return
    const end = this.endAfter(now)
    // The stall begins only after the current turn has finished.
    if (end !== undefined) this.#cluster.world.schedule(0, () => from.state === 'up' && from.stall(end - now))
  }

  #delay(isSenderBlocked: boolean, reader?: Reader): DelayModel {
    const { world } = this.#cluster
    const { readingMs } = this.#schedule
    return (random) => {
      const leavesAt = (isSenderBlocked ? this.endAfter(world.now) : undefined) ?? world.now
      const arrivesAt = leavesAt + delay(random)
      if (reader === undefined) return arrivesAt - world.now
      const turn = Math.max(arrivesAt, reader.freeAt)
      const readAt = this.endAfter(turn) ?? turn
      reader.freeAt = readAt + readingMs
      return readAt - world.now
    }
  }
}

/** Chooses `count` distinct members at random. */
export function choose(nodes: readonly SimNode[], count: number, random: () => number): readonly SimNode[] {
  const left = nodes.slice()
  return Array.from({ length: count }, () => left.splice(Math.floor(random() * left.length), 1)[0]!)
}
