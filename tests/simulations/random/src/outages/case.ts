/** A case: a cluster, an outage of its last member's network, and what that member does in it. */
import type { Churn } from './churn.ts'
import type { Episode } from './episodes.ts'
import type { Moves } from './moves.ts'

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
  /** Whether `refuse` resets only the end of a connection that writes, as a firewall does. */
  readonly resetsOnWrite?: boolean
  /** Whether `drop` also hides that one end has closed a connection, until the outage ends. */
  readonly hidesCloses?: boolean
  /** Whether open connections keep working, as on a link that their data has congested. */
  readonly sparesConnections?: boolean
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

export interface OutageCase {
  readonly seed: number
  readonly size: number
  /** The number of additional, memberlist-only members. They never stop. */
  readonly goCount?: number
  /** Whether the outage affects the memberlist-only members instead. */
  readonly isGoCutOff?: boolean
  /** If set, the ending is that of its sender, and is delayed from the message. */
  readonly churn?: Churn
  readonly episode?: Episode
  readonly moves?: Moves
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
  /** If set, the time within which a crashed member is declared dead when its suspicion is confirmed promptly. */
  readonly detectionLimitMs?: number
  /** The number of members with steady traffic. With 0, a member sends nothing before it leaves either. */
  readonly senderCount?: number
  /** The only packets that pass between any members once the cluster has formed. A leave is sent as a death. */
  readonly passingPackets?: 'none' | 'deaths'
  /** Limits the connections to {@link SLOW_BYTES_PER_MS}, and fills the store with this many values first. */
  readonly slowValueCount: number
  /** If set, a proxy delays the successor's request, and the old replica leaves before it has seen the successor. */
  readonly requestLagMs?: number
}

/** What a scenario specifies. The rest of its case has defaults. */
export type PartialCase = Pick<OutageCase, 'size' | 'outage' | 'ending' | 'endingAfterMs'> & Partial<OutageCase>
/** Returns a uniform random integer, including both bounds. */
export type Between = (min: number, max: number) => number

/** The random choices of one seed. */
export interface Choices extends Pick<OutageCase, 'seed' | 'isBalanced'> {
  random(): number
}

export type Scenario = (between: Between, choices: Choices) => PartialCase

/** 0.5 Mbit/s. A tenth of a realistic rate keeps the store, and so the cost of a run, small. */
export const SLOW_BYTES_PER_MS = 62.5
/** Half of the outages end while the first suspicions time out, because members disagree most at that time. */
export const SHORT_OUTAGE_MS = 10_000

/** Whether the outage ends before any unconfirmed suspicion does. Those of three members need no confirmation. */
export const isBrief = (size: number, { durationMs }: Outage): boolean => size > 3 && durationMs <= SHORT_OUTAGE_MS
