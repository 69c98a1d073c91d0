/**
 * The two protocol policies. `faithful` behaves like memberlist v0.7.0, and `improved` corrects those of its weaknesses
 * that are visible to other members. Each switch enables one correction. docs/reference/differences.md describes them,
 * and the differences that have no switch.
 */

import type { Some } from '@hearsay/runtime'
import { given } from '@hearsay/runtime/internal'

/** Switches for hearsay's corrections to memberlist's behaviour. */
export interface Policy {
  /**
   * When a running member is recorded here as suspect, dead or left, sends it the suspect or dead message so that it
   * can refute it. Rate-limited per name.
   */
  readonly echoAccusations: boolean
  /**
   * Ignores messages with incarnations near the maximum, so that an attacker cannot exhaust a member's incarnations.
   */
  readonly incarnationCeiling: boolean
  /** Sends an ack to the reply address in a ping only if that address belongs to the sender or a known member. */
  readonly verifyReplyAddress: boolean
  /**
   * Remembers the highest incarnation seen for a member, including in ignored messages and for a while after its record
   * is removed, so that a stale alive message never resurrects it.
   */
  readonly evidenceMemory: boolean
  /** Sends nacks early enough to be counted, and waits for nacks that may still be in flight. */
  readonly earlyNacks: boolean
  /**
   * Drains received packets before treating an ack as missing, and ignores probes during which the event loop was
   * blocked.
   */
  readonly lagAwareness: boolean
  /**
   * Randomizes the phase of periodic work, so that members started together are not synchronized. Also avoids skipping
   * a probe at the end of a pass over the member list.
   */
  readonly trueStagger: boolean
  /**
   * Checks the old address before a name moves to a new one. After a restart, checks the member's own previous address.
   */
  readonly provenTakeover: boolean
  /** Prevents one member with incompatible versions from blocking push/pulls between other members. */
  readonly lenientVersions: boolean
  /**
   * Sends the leave message directly to up to 128 members, since gossip may miss some. Falls back to a stream for those
   * that do not acknowledge it. Also expects no confirmation of a suspicion from members that left.
   */
  readonly directGoodbye: boolean
  /** Verifies after a join that the peer accepted this member. */
  readonly confirmedJoin: boolean
  /**
   * Puts a member's updates about itself first in its packets, and piggybacks them on pings until every member has been
   * pinged once.
   */
  readonly ownNewsFirst: boolean
  /**
   * Probes a suspect once more before declaring it dead. Also piggybacks a refutation or this member's leave message on
   * acks, and probes many members at once after signs of a mass failure.
   */
  readonly hearings: boolean
  /**
   * Gossips the first change after an idle period within 5 ms instead of in the next regular round. The number of
   * rounds is unchanged. In clusters of up to nine live members, targets are chosen round-robin and a single change is
   * sent to all of them.
   */
  readonly promptGossip: boolean
  /** Repeats push/pulls at short intervals after one discovers new members, until two discover none. */
  readonly catchUp: boolean
  /**
   * Derives a shared probe schedule from the wall clock, so that every member is probed once per interval. With random
   * targets, a failed member can go unprobed for five intervals.
   */
  readonly probeRota: boolean
  /** Allows persistent streams to other hearsay members when the application requests them. */
  readonly peerConnections: boolean
  /** Sends a member several packets in one gossip round when the queued broadcasts do not fit in one. */
  readonly gossipBursts: boolean
  /** Adds a checksum to pings, indirect ping requests and their replies, as for other packets. */
  readonly checkedProbes: boolean
  /**
   * Sends a dead member only its own dead message, since a member of another cluster may have taken over its address.
   */
  readonly guardedGossip: boolean
  /**
   * Treats a gossiped dead message as a suspicion with the minimum timeout, unless the member has already ignored a
   * local probe, or probing is off. Keeps a verdict local if this member may have been cut off.
   */
  readonly verifiedDeaths: boolean
  /**
   * Asks up to 128 hearsay members to ping a target before a probe raises or confirms a suspicion, and prefers the one
   * that reached it in later probes.
   */
  readonly relaySearch: boolean
  /**
   * @internal Starts no gossip round early, and piggybacks no store change on probes, so that the gossip interval and
   * fan-out alone set the pace. It is not a correction, and neither policy has it.
   */
  readonly pacedGossip?: boolean
}

/** The default policy: all corrections are enabled. */
export const improved: Policy = {
  echoAccusations: true,
  incarnationCeiling: true,
  verifyReplyAddress: true,
  evidenceMemory: true,
  earlyNacks: true,
  lagAwareness: true,
  trueStagger: true,
  provenTakeover: true,
  lenientVersions: true,
  directGoodbye: true,
  confirmedJoin: true,
  ownNewsFirst: true,
  hearings: true,
  promptGossip: true,
  catchUp: true,
  probeRota: true,
  peerConnections: true,
  gossipBursts: true,
  checkedProbes: true,
  guardedGossip: true,
  verifiedDeaths: true,
  relaySearch: true,
}

/** Behaves like memberlist v0.7.0: all corrections are disabled. */
export const faithful: Policy = {
  ...improved,
  ...Object.fromEntries(Object.keys(improved).map((name) => [name, false])),
}

/**
 * Fills in missing switches from {@link improved}. A complete policy is returned unchanged, so that state machines can
 * share it.
 */
export const completePolicy = (policy: Some<Policy> = improved): Policy =>
  Object.keys(improved).every((name) => policy[name as keyof Policy] !== undefined)
    ? (policy as Policy)
    : { ...improved, ...given(policy) }

// `verifiedDeaths` switches five rules together. The code asks for each by its own name.
const hasVerifiedDeaths = (policy: Policy): boolean => policy.verifiedDeaths
/** Whether a gossiped death only raises a suspicion until the member has ignored a local probe. */
export const checksGossipedDeaths = hasVerifiedDeaths
/** Whether a verdict is not gossiped if the local member may have been cut off. */
export const keepsDoubtfulVerdictsLocal = hasVerifiedDeaths
/** Whether an ack, or data on a connection, from a suspect extends its suspicion. */
export const extendsHeardSuspicions = hasVerifiedDeaths
/** Whether members request and repeat the refutations that gossip has not delivered. */
export const recoversMissedRefutations = hasVerifiedDeaths

/** Switches that experiments use to measure the failure detectors of the SWIM and Lifeguard papers. */
export interface Research {
  /**
   * The local health score of `memberlist`, that of the Lifeguard `paper`, or none. In the paper it also scales the
   * probe timeout, missing nacks count at most once, and it can reach the multiplier itself.
   */
  readonly localHealth: 'memberlist' | 'paper' | 'off'
  /** Whether the suspicion timeout starts at its minimum. */
  readonly fixedSuspicion: boolean
  /** Whether a ping to a suspect carries the suspect message (Lifeguard's buddy system). */
  readonly buddy: boolean
  /**
   * Number of confirmations at which the timeout reaches its minimum. `undefined` means the suspicion multiplier minus
   * 2.
   */
  readonly expectedConfirmations: number | undefined
  /** Whether all members probe in phase, at multiples of the interval. */
  readonly synchronousPhases: boolean
}

/** The default research switches, with no experiment enabled. */
export const noResearch: Research = {
  localHealth: 'memberlist',
  fixedSuspicion: false,
  buddy: true,
  expectedConfirmations: undefined,
  synchronousPhases: false,
}
