/**
 * The two behaviours of a member: `faithful` does everything as memberlist v0.7.0, `improved` corrects weaknesses of it that
 * other members can notice. Each switch is one correction; docs/reference/differences.md describes them, and those without a switch.
 */
import { given, type Some } from '@hearsay/runtime'

/** Switches for corrections of memberlist's behaviour. */
export interface Policy {
  /** Tells a member that is alive, but suspect, dead or left here, what it has to refute. Only now and then for each name. */
  readonly echoAccusations: boolean
  /** Ignores messages with incarnations near the end of the range, so that an attacker cannot use up the incarnations. */
  readonly incarnationCeiling: boolean
  /** Answers a ping at the address that it names only if the sender or a known member has that address. */
  readonly verifyReplyAddress: boolean
  /**
   * Remembers the highest incarnation of all messages about a member, also of those that changed nothing, and for a while after its
   * record was removed: an outdated alive message never brings a member back.
   */
  readonly evidenceMemory: boolean
  /** Sends nacks early enough to be counted, and waits for nacks that may still arrive. */
  readonly earlyNacks: boolean
  /** Reads everything that has arrived before a missing answer counts, and ignores probes during which this process was busy. */
  readonly lagAwareness: boolean
  /** Members that start together do their periodic work at different times, and the end of a pass costs no probe. */
  readonly trueStagger: boolean
  /** Asks at the old address before a name moves to another one, and after a restart at the previous address. */
  readonly provenTakeover: boolean
  /** A member with incompatible versions does not stop push/pulls between other members. */
  readonly lenientVersions: boolean
  /** Sends the leave message directly to up to 128 members, since gossip may miss some; on a stream to those that do not acknowledge it. */
  readonly directGoodbye: boolean
  /** Checks after a join whether the other side accepted this member. */
  readonly confirmedJoin: boolean
  /** What a member says about itself comes first in its packets, and goes with pings until each member was pinged once. */
  readonly ownNewsFirst: boolean
  /**
   * Probes a suspect again before it is declared dead, and adds to an ack what the sender of the ping should know: a refutation, or
   * that this member has left.
   */
  readonly hearings: boolean
  /**
   * Gossips the first change after a quiet time within 5 ms instead of in the next regular round. The number of rounds stays the same. In a
   * cluster of up to nine, members get gossip in turns, and each broadcast is sent to all of them.
   */
  readonly promptGossip: boolean
  /** Repeats push/pulls soon after one that found new members, until two find none. */
  readonly catchUp: boolean
  /**
   * Members agree by the wall clock on who probes whom, so that each is probed once in every interval. With random targets it can take
   * five intervals until a failed member is probed.
   */
  readonly probeRota: boolean
  /** Keeps streams open with other hearsay members, as the application asks for. */
  readonly peerConnections?: boolean
  /** Sends several packets to a member in one round of gossip when more broadcasts wait than fit into one. */
  readonly gossipBursts?: boolean
  /** Pings, requests to relays, and answers have a checksum, as other packets do. */
  readonly checkedProbes?: boolean
  /** Gossip to a dead member only says that it is dead, since a member of another cluster may have its address by now. */
  readonly guardedGossip?: boolean
}

/** The default. */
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
}

/** As memberlist v0.7.0: every switch is off. */
export const faithful: Policy = {
  ...improved,
  ...Object.fromEntries(Object.keys(improved).map((name) => [name, false])),
}

/** Adds the switches of {@link improved} that are not given. A complete policy is returned as it is, so that machines can share it. */
export const completePolicy = (policy: Some<Policy> = improved): Policy =>
  Object.keys(improved).every((name) => policy[name as keyof Policy] !== undefined)
    ? (policy as Policy)
    : { ...improved, ...given(policy) }

/** Changes that only experiments make, to measure the failure detectors of the SWIM and Lifeguard papers. */
export interface Research {
  /**
   * The local health score of `memberlist`, that of the Lifeguard `paper`, or none. In the paper it also scales the probe timeout,
   * missing nacks count at most once, and it can reach the multiplier itself.
   */
  readonly localHealth: 'memberlist' | 'paper' | 'off'
  /** The suspicion timeout is the minimum from the start. */
  readonly fixedSuspicion: boolean
  /** A ping to a suspect carries the accusation. */
  readonly buddy: boolean
  /** Confirmations that take the timeout to its minimum. `undefined`: the suspicion multiplier minus 2. */
  readonly expectedConfirmations: number | undefined
  /** All members probe at multiples of the interval. */
  readonly synchronousPhases: boolean
}

/** The behaviour without experiments. */
export const noResearch: Research = {
  localHealth: 'memberlist',
  fixedSuspicion: false,
  buddy: true,
  expectedConfirmations: undefined,
  synchronousPhases: false,
}
