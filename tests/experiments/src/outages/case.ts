/** Generates a case from a seed: a cluster, an outage of its last member's network, and what that member does in it. */
import { randomFrom, seedOf } from '../statistics/random.ts'
import { type Churn, churnCase, lateLossCase, longPartitionCase } from './churn.ts'
import { edgeCases, healCase, movedCase, recoveryCase, witnessCases } from './edge-cases.ts'
import { type Episode, episodeCase } from './episodes.ts'
import { type LoneStart, loneStartCase } from './lone-start.ts'
import { joinAndMoveCase, type Moves, movesCase } from './moves.ts'

export interface Outage {
  /** With the `tcp` transport, a fault of TCP affects packets too, which corresponds to `both`. */
  readonly protocol: 'tcp' | 'udp' | 'both'
  /** `refuse` resets open connections and refuses new ones, like a stopped proxy. `drop` stalls them silently. */
  readonly mode: 'refuse' | 'drop'
  /** Whose packets and dials fail. A connection fails in both directions if its dial would. */
  readonly direction: 'outbound' | 'inbound' | 'both'
  /** Whether only the link to the first member fails. */
  readonly isOneLink: boolean
  readonly durationMs: number
  /** Whether it ends early, just as the member declares another one dead. Random durations rarely hit that moment. */
  readonly endsAtVerdict?: boolean
  /** Whether the network drops the outbound traffic instead of the proxy, which stalls inbound connections too. */
  readonly isBlackhole?: boolean
  /** Whether it starts as soon as the member has joined. A member that crashes then publishes once first. */
  readonly startsAtJoin?: boolean
  /** Whether `refuse` resets only the end of a connection that writes, as a firewall does. */
  readonly resetsOnWrite?: boolean
  /** Whether `drop` also hides that one end has closed a connection, until the outage ends. */
  readonly hidesCloses?: boolean
  /** Whether open connections keep working, as on a link that their data has congested. */
  readonly sparesConnections?: boolean
  /** Whether the members that are cut off lose each other too. */
  readonly splitsNeighbors?: boolean
}

/** Further faults that coincide with an outage. */
export interface Complication {
  /** The number of members behind the failed network. They still reach each other. */
  readonly cutOffCount: number
  /** Whose ending it is: one member or all, of those that are cut off or of the others. */
  readonly stopping: 'one cut off' | 'all cut off' | 'one other' | 'all others'
  /** If set, members only publish, and subscribe this long after the start of the outage. */
  readonly subscribeAfterMs: number | undefined
}

/** A process that joins the healthy side, publishes and stops. The ending follows it, and the outage outlasts both. */
export interface Job {
  /** Delay of its start from the moment at which its seed suspects the last member. */
  readonly afterMs: number
  readonly ending: 'leave' | 'crash'
}

export interface OutageCase {
  readonly seed: number
  readonly size: number
  /** The number of additional, memberlist-only members. They never stop. */
  readonly goCount?: number
  /** Whether the outage affects the memberlist-only members instead. */
  readonly isGoCutOff?: boolean
  readonly job?: Job
  /** If set, the ending is that of its sender, and is delayed from the message. */
  readonly churn?: Churn
  readonly episode?: Episode
  readonly moves?: Moves
  readonly loneStart?: LoneStart
  /** A single message just after the outage, from the last member or from a job that has joined at its end. */
  readonly afterHeal?: {
    readonly sender: 'member' | 'job'
    readonly delayMs: number
    readonly channel: 'topic' | 'broadcast'
    readonly ending: 'leave' | 'crash'
  }
  readonly maxDelayMs: number
  /** Whether the only seed is a load balancer, which may send a connection back to its origin. */
  readonly isBalanced: boolean
  /** How long the name of the last member's seed does not resolve. */
  readonly dnsLagMs: number
  /**
   * What complicates that late join. `silent-seed`: a second seed never answers, which prolongs each join round.
   * `inbound`: the first member joins the last one, just as the name starts to resolve.
   */
  readonly lateJoin?: 'plain' | 'silent-seed' | 'inbound'
  readonly outage: Outage | undefined
  readonly complication?: Complication
  /** What the last member does. `replace` starts a successor on another host first, and then leaves. */
  readonly ending: 'stay' | 'leave' | 'crash' | 'replace'
  /** Delay of the ending from the start of the outage. For `replace`, delay of the leave from the successor's start. */
  readonly endingAfterMs: number
  /** If set, the member restarts under the same name this long after it has stopped. */
  readonly restartAfterMs?: number
  /** If set, it restarts at a new address, sends at once, and then stops in this way. */
  readonly movedEnding?: 'leave' | 'crash'
  /** If set, the time within which every survivor must declare a crashed member dead. */
  readonly detectionLimitMs?: number
  readonly leaveTimeoutMs?: number
  /** The number of members with steady traffic. With 0, a member sends nothing before it leaves either. */
  readonly senderCount?: number
  /** The only packets that pass between any members once the cluster has formed. A leave is sent as a death. */
  readonly passingPackets?: 'none' | 'deaths'
  /** Limits the connections to {@link SLOW_BYTES_PER_MS}, and fills the store with this many values first. */
  readonly slowValueCount: number
  /** If set, a proxy delays the successor's request, and the old replica leaves before it has seen the successor. */
  readonly requestLagMs?: number
}

/** 0.5 Mbit/s. A tenth of a realistic rate keeps the store, and so the cost of a run, small. */
export const SLOW_BYTES_PER_MS = 62.5
export const MAX_NODES = 20
/** The seeds whose outages have a complication. */
const COMPLICATED_SEEDS = { first: 1001, last: 1500 }
const LONE_START_SEEDS = { first: 1501, last: 1600 }
const LATE_REQUEST_SEEDS = { first: 1601, last: 1620 }
const JOIN_AND_MOVE_SEEDS = { first: 1621, last: 1650 }
const RECOVERY_SEEDS = { first: 1677, last: 1700 }
const EPISODE_SEEDS = { first: 3701, last: 3800 }
const MOVES_SEEDS = { first: 1701, last: 1950 }
const MOVED_SEEDS = { first: 1951, last: 2000 }
const EDGE_SEEDS = { first: 2001, last: 2300 }
const HEAL_SEEDS = { first: 2501, last: 2700 }
const FIRST_CHURN_SEED = 2701
const WITNESS_SEEDS = { first: 2301, last: 2500 }

const MIN_OUTAGE_MS = 1000
const MAX_OUTAGE_MS = 30_000
/** Half of the outages end while the first suspicions time out, because members disagree most at that time. */
const SHORT_OUTAGE_MS = 10_000

/** Whether the outage ends before any unconfirmed suspicion does. Those of three members need no confirmation. */
export const isBrief = (size: number, { durationMs }: Outage): boolean => size > 3 && durationMs <= SHORT_OUTAGE_MS

export function drawOutageCase(seed: number, maxNodes = MAX_NODES): OutageCase {
  const random = randomFrom(seedOf('outages', seed))
  const between = (min: number, max: number): number => min + Math.floor(random() * (max - min + 1))
  const oneOf = <const Item>(...items: Item[]): Item => items[between(0, items.length - 1)]!
  const common = { seed, maxDelayMs: between(1, 10), isBalanced: random() < 0.25, slowValueCount: 0, dnsLagMs: 0 }
  if (seed >= EPISODE_SEEDS.first && seed <= EPISODE_SEEDS.last)
    return { ...common, ...episodeCase(seed - EPISODE_SEEDS.first, random()) }
  if (seed >= FIRST_CHURN_SEED && seed % 250 === 0)
    return { ...common, ...longPartitionCase(between, seed % 500 === 0) }
  if (seed >= FIRST_CHURN_SEED) return { ...common, ...(seed % 50 === 48 ? lateLossCase : churnCase)(between) }
  if (seed >= EDGE_SEEDS.first && seed <= EDGE_SEEDS.last)
    return { ...common, ...edgeCases[(seed - EDGE_SEEDS.first) % edgeCases.length]!(between) }
  if (seed >= LONE_START_SEEDS.first && seed <= LONE_START_SEEDS.last) return { ...common, ...loneStartCase(between) }
  if (seed >= LATE_REQUEST_SEEDS.first && seed <= LATE_REQUEST_SEEDS.last) {
    const transfer = { slowValueCount: between(1, 100), requestLagMs: between(100, 1500), endingAfterMs: 50 }
    return { ...common, ...transfer, size: 1, isBalanced: false, outage: undefined, ending: 'replace' }
  }
  if (seed >= JOIN_AND_MOVE_SEEDS.first && seed <= JOIN_AND_MOVE_SEEDS.last)
    return { ...common, ...joinAndMoveCase(between) }
  if (seed >= RECOVERY_SEEDS.first && seed <= RECOVERY_SEEDS.last) return { ...common, ...recoveryCase(between) }
  if (seed >= MOVES_SEEDS.first && seed <= MOVES_SEEDS.last) return { ...common, ...movesCase(between) }
  if (seed >= MOVED_SEEDS.first && seed <= MOVED_SEEDS.last)
    return { ...common, isBalanced: false, ...movedCase(between) }
  if (seed >= HEAL_SEEDS.first && seed <= HEAL_SEEDS.last) return { ...common, isBalanced: false, ...healCase(between) }
  if (seed >= WITNESS_SEEDS.first && seed <= WITNESS_SEEDS.last) {
    const draw = witnessCases[(seed - WITNESS_SEEDS.first) % witnessCases.length]!
    return { ...common, isBalanced: false, ...draw(between) }
  }
  const size = Math.min(maxNodes, random() < 0.03 ? MAX_NODES : oneOf(2, 2, 2, 3, 3, 4, 5, 5, 6))
  const kind = oneOf('slow', 'calm', 'outage', 'outage', 'outage', 'outage', 'outage', 'outage', 'outage', 'outage')
  if (kind === 'slow') {
    const transfer = { slowValueCount: between(20, 800), endingAfterMs: between(0, 4000) }
    return { ...common, ...transfer, size: 1, isBalanced: false, outage: undefined, ending: 'replace' }
  }
  if (kind === 'calm')
    return {
      ...common,
      size,
      dnsLagMs: common.isBalanced ? 0 : oneOf(0, between(1, 40_000)),
      outage: undefined,
      ending: oneOf('leave', 'crash', 'replace'),
      endingAfterMs: between(0, 2000),
      lateJoin: oneOf('plain', 'silent-seed', 'inbound'),
    }
  const outage: Outage = {
    protocol: oneOf('both', 'both', 'tcp', 'tcp', 'udp'),
    mode: oneOf('refuse', 'refuse', 'drop'),
    direction: oneOf('both', 'both', 'outbound', 'inbound'),
    isOneLink: random() < 0.15 && size > 2,
    durationMs: between(MIN_OUTAGE_MS, oneOf(SHORT_OUTAGE_MS, MAX_OUTAGE_MS)),
  }
  if (seed >= COMPLICATED_SEEDS.first && seed <= COMPLICATED_SEEDS.last) {
    const endingAfterMs = between(0, oneOf(outage.durationMs, 1000))
    const complication: Complication = {
      cutOffCount: size > 3 ? between(1, 2) : 1,
      stopping: oneOf('one cut off', 'all cut off', 'one other', 'all others'),
      subscribeAfterMs: oneOf(undefined, undefined, between(0, endingAfterMs / 2)),
    }
    return { ...common, size, outage, complication, ending: oneOf('leave', 'crash'), endingAfterMs }
  }
  const ending = oneOf('stay', 'stay', 'stay', 'leave', 'leave', 'crash')
  const endsAtVerdict = ending === 'stay' && seed % 3 === 1
  return { ...common, size, outage: { ...outage, endsAtVerdict }, ending, endingAfterMs: between(0, outage.durationMs) }
}
