/** Checks what the applications observed against the outage that was injected, without inspecting node internals. */
import type { Violation } from '@hearsay/simulator'
import { isBrief, type OutageCase } from './case.ts'
import type { ChurnOutcome } from './churn.ts'
import type { EpisodeOutcome } from './episodes.ts'
import type { GoMember } from './go-member.ts'
import type { MovesOutcome } from './moves.ts'
import { Replica, type Sent } from './replica.ts'

/** Time for a member to notice that its network has recovered. */
const RECOVERY_MS = 600
/** Time for a sender to notice that all of its traffic is lost. */
const NOTICE_MS = 6000

export interface Outcome {
  readonly case: OutageCase
  /** The members that ran from the start. The last is the affected one. */
  readonly replicas: readonly Replica[]
  readonly goMembers: readonly GoMember[]
  readonly job: Replica | undefined
  readonly successor: Replica | undefined
  /** The end of the outage. */
  readonly healMs: number
  /** Whether the last member counted as joined just after it had met its first peer. */
  readonly wasReady: boolean
}

export interface OutageViolation extends Violation {
  readonly checker: keyof typeof invariants | 'no-exception'
}

type Pair<Member> = readonly [Member, Member]
type Finding = readonly [atMs: number, what: string]

const invariants = {
  /** Members that could reach each other throughout never declare each other dead. */
  *'no-false-death'(outcome) {
    for (const [observer, other] of connectedPairs(outcome))
      for (const { name, atMs } of observer.deaths)
        if (name === other.name && other.state !== 'crashed') yield [atMs, `${observer.name} declared ${name} dead`]
  },

  /** Go members accept every death that they are told, so none may be sent before an ordinary suspicion has ended. */
  *'no-early-death-gossiped'({ case: { size, outage, complication }, replicas }) {
    if (outage === undefined || complication || !isBrief(size, outage)) return
    for (const [observer, other] of pairs(replicas.slice(0, -1)))
      for (const { name, atMs } of observer.toldDeaths)
        if (name === other.name) yield [atMs, `${observer.name} was told that ${name} is dead`]
  },

  *'no-death-after-recovery'({ case: { size, outage, complication }, replicas, job, healMs }) {
    if (outage === undefined || complication || !isBrief(size, outage)) return
    const { name: observer, deaths } = replicas.at(-1)!
    for (const { name, atMs } of deaths)
      if (atMs > healMs + RECOVERY_MS && !(name === job?.name && job.state === 'crashed'))
        yield [atMs, `${observer} declared ${name} dead after its network had recovered`]
  },

  *'crash-detected'({ case: { detectionLimitMs }, replicas }) {
    if (detectionLimitMs === undefined) return
    for (const [observer, other] of pairs(replicas)) {
      if (observer.state !== 'running' || other.state !== 'crashed') continue
      const dueMs = other.stoppedAtMs + detectionLimitMs
      if (!observer.deaths.some(({ name, atMs }) => name === other.name && atMs <= dueMs))
        yield [dueMs, `${observer.name} has not declared ${other.name} dead`]
    }
  },

  *'delivered-or-reported'({ case: { outage, complication, afterHeal }, replicas }) {
    // A process that loses packets and connections at once looks like a crashed one, so only it can know of the loss.
    const isLikeCrash = outage?.protocol === 'both' && outage.mode === 'refuse' && !outage.splitsNeighbors
    for (const [receiver, sender] of pairs(replicas)) {
      const cutOff = replicas.slice(-(complication?.cutOffCount ?? 1))
      // A receiver that has lost a majority knows that it may be the one that is cut off.
      const canKnow =
        cutOff.includes(receiver) &&
        2 * cutOff.length < replicas.length &&
        outage?.direction === 'both' &&
        !outage.isOneLink
      const mayBeUnknown = receiver.subscribesLate && !outage?.startsAtJoin && !afterHeal
      const isExcused = ((isLikeCrash && !canKnow) || mayBeUnknown) && wasWarned(sender)
      if (receiver.state !== 'running' || isExcused) continue
      for (const message of sender.sent.filter(({ atMs }) => atMs > receiver.subscribedAtMs))
        if (!receiver.received.has(message.id) && !hasGap(message, sender, receiver))
          yield [message.atMs, `${receiver.name} got neither the ${message.channel} message ${message.id} nor a gap`]
    }
  },

  /** A subscriber may never learn the job's name, so any later gap counts. A warning counts if no witness is left. */
  *'job-delivered-or-reported'({ replicas, goMembers, job, successor }) {
    const running = replicas.filter(({ state }) => state === 'running')
    const hasWitness = goMembers.length > 0 || successor !== undefined || running.length > 1
    if (job === undefined || (!hasWitness && wasWarned(job))) return
    for (const { name, received, gaps } of running)
      for (const { id, channel, atMs } of job.sent)
        if (!received.has(id) && !gaps.some((gap) => gap.channel === channel && gap.atMs >= atMs))
          yield [atMs, `${name} got neither the ${channel} message ${id} nor a gap`]
  },

  /** Its subscription tables are stale, and a subscriber that it has never met could get no gap. */
  *'isolated-publisher-warned'({ case: { goCount, outage, complication, ending, endingAfterMs }, replicas }) {
    if (outage?.protocol !== 'both' || outage.direction !== 'both' || outage.isOneLink) return
    if (complication?.subscribeAfterMs === undefined) return
    // A publisher that reaches only Go members is isolated too.
    const isAmongGo = goCount !== undefined && replicas.length === 2 && complication.stopping === 'one other'
    if (!isAmongGo && complication.stopping !== 'one cut off') return
    const isNoticeable =
      ending === 'leave' ? outage.durationMs - endingAfterMs > 3 * NOTICE_MS : endingAfterMs >= NOTICE_MS
    if (complication.cutOffCount === 1 && isNoticeable && !wasWarned(replicas.at(isAmongGo ? 0 : -1)!))
      yield [0, 'a publisher that was cut off stopped without a warning']
  },

  /** An outage of at most 30 s is within the retention time, and an ordinary crash or deploy loses nothing. */
  *'no-needless-gap'({ case: { outage, passingPackets }, replicas }) {
    // Without packets, a refutation can take longer than a member waits for it before it raises a gap.
    if (passingPackets) return
    for (const [receiver, sender] of pairs(replicas)) {
      // A sender that closes its connection while it is suspect, and is never heard again, may have crashed.
      if (outage?.isBlackhole && [receiver, sender].includes(replicas.at(-1)!)) continue
      // A subscription that is made during an outage does miss messages.
      if (receiver.subscribesLate) continue
      if (outage !== undefined && (sender.state !== 'running' || receiver.state !== 'running')) continue
      for (const { from, atMs } of receiver.gaps)
        if (from === sender.name) yield [atMs, `${receiver.name} got a gap from ${from}`]
    }
  },

  *'required-join'({ case: { dnsLagMs }, replicas }) {
    for (const { name, firstMemberCount } of replicas.slice(1, dnsLagMs > 0 ? -1 : undefined))
      if (firstMemberCount < 2) yield [0, `${name} passed requireJoin without knowing another member`]
  },

  *'ready-once-joined'({ wasReady }) {
    if (!wasReady) yield [0, 'a member of the cluster was not ready']
  },

  *'store-survives'({ case: { slowValueCount }, successor }) {
    const count = successor?.countValues(slowValueCount) ?? 0
    if (count < slowValueCount) yield [0, `only ${count} of ${slowValueCount} values reached the successor`]
  },

  *'last-write-survives'({ case: { complication, ending }, replicas }) {
    if (!complication || ending !== 'leave') return
    if (replicas.some((each) => each.state === 'running' && each.countValues(1) > 0)) return
    const writers = replicas.filter(({ state, subscribesLate }) => state === 'left' && !subscribesLate)
    if (writers.length > 0 && !writers.some(({ warnings }) => warnings.has('HEARSAY_STORE_NOT_TRANSFERRED')))
      yield [0, 'a write before a leave was lost without a warning']
  },

  *converges({ replicas, goMembers, successor }) {
    const running = [...replicas, ...goMembers, ...(successor ? [successor] : [])].filter(
      ({ state }) => state === 'running',
    )
    const expected = running.map(({ name }) => name).join()
    for (const { name, node } of running) {
      const live = node.members().filter(({ status }) => status === 'alive' || status === 'suspect')
      const names = running.flatMap(({ name }) => (live.some((member) => member.name === name) ? [name] : []))
      if (live.length !== running.length || names.join() !== expected)
        yield [Infinity, `${name} ends with the members ${live.map((member) => member.name)}`]
    }
  },
} satisfies Record<string, (outcome: Outcome) => Generator<Finding, void>>

/** Returns the earliest violation of each invariant. */
export function judge(outcome: Outcome): OutageViolation[] {
  return Object.entries(invariants).flatMap(([name, check]) => {
    const [first] = [...check(outcome)].sort(([a], [b]) => a - b)
    return first ? [{ checker: name as keyof typeof invariants, atMs: first[0], node: undefined, what: first[1] }] : []
  })
}

/** Checks the two main invariants. A warning from the sender's last witness counts like one from the sender. */
export function judgeChurn({ sender, near, far }: ChurnOutcome, { outage }: OutageCase): OutageViolation[] {
  const violations: OutageViolation[] = []
  const add = (checker: OutageViolation['checker'], [atMs, what]: Finding): void =>
    void violations.push({ checker, atMs, node: undefined, what })
  for (const [observer, other] of [...pairs(near), ...pairs(far)])
    for (const { name, atMs } of observer.deaths)
      if (name === other.name && !(other instanceof Replica && atMs >= other.stoppedAtMs))
        add('no-false-death', [atMs, `${observer.name} declared ${name} dead`])
  const witnesses = near.filter((each) => each instanceof Replica)
  const isWarned =
    wasWarned(sender) || (witnesses.every(({ state }) => state !== 'running') && witnesses.some(wasWarned))
  // While packets pass, the receivers can know.
  if (isWarned && outage?.protocol !== 'tcp') return violations
  for (const { name, received, gaps, subscribedAtMs } of far.filter((each) => each instanceof Replica))
    for (const { id, channel, atMs } of sender.sent)
      if (
        atMs > subscribedAtMs &&
        !received.has(id) &&
        !gaps.some((gap) => gap.channel === channel && gap.atMs >= atMs)
      )
        add('delivered-or-reported', [atMs, `${name} got neither the ${channel} message ${id} nor a gap`])
  return violations
}

/** Checks the two main invariants for processes whose network never fails. Only their predecessors may be dead. */
export function judgeMoves({ running, undisturbed, unaware }: MovesOutcome): OutageViolation[] {
  const violations: OutageViolation[] = []
  const add = (checker: OutageViolation['checker'], atMs: number, what: string): void =>
    void violations.push({ checker, atMs, node: undefined, what })
  for (const [observer, other] of pairs(running)) {
    const sinceMs = Math.max(observer.startedAtMs, other.startedAtMs)
    for (const { name, atMs } of observer.deaths)
      if (name === other.name && atMs > sinceMs + RECOVERY_MS)
        add('no-false-death', atMs, `${observer.name} declared ${name} dead`)
    const lost = other.sent.find(
      (message) => message.atMs >= sinceMs && !observer.received.has(message.id) && !hasGap(message, other, observer),
    )
    if (lost)
      add(
        'delivered-or-reported',
        lost.atMs,
        `${observer.name} got neither the ${lost.channel} message ${lost.id} nor a gap`,
      )
  }
  for (const { name, gaps } of undisturbed)
    for (const { from, atMs } of gaps) add('no-needless-gap', atMs, `${name} got a gap from ${from}`)
  for (const [observer, successor, atMs] of unaware)
    add('converges', atMs, `${observer} does not list ${successor} at its new address`)
  return violations
}

export function judgeEpisode(outcome: EpisodeOutcome): OutageViolation[] {
  const { delivery, warned = [], connected = [], undisturbed = [] } = outcome
  const violations: OutageViolation[] = []
  for (const { name: observer, deaths } of connected)
    for (const { name, atMs } of deaths)
      violations.push({ checker: 'no-false-death', atMs, node: undefined, what: `${observer} declared ${name} dead` })
  for (const [{ name, warnings, stoppedAtMs: atMs }, code] of warned) {
    const checker = code.includes('STORE') ? 'last-write-survives' : 'delivered-or-reported'
    if (!warnings.has(code)) violations.push({ checker, atMs, node: undefined, what: `${name} did not log ${code}` })
  }
  for (const { name, gaps } of undisturbed)
    for (const { from, atMs } of gaps)
      violations.push({ checker: 'no-needless-gap', atMs, node: undefined, what: `${name} got a gap from ${from}` })
  if (delivery === undefined) return violations
  const { sender, receiver } = delivery
  for (const message of sender.sent) {
    const { id, atMs } = message
    if (atMs < receiver.startedAtMs || receiver.received.has(id) || hasGap(message, sender, receiver)) continue
    const what = `${receiver.name} got neither ${id} nor a gap`
    violations.push({ checker: 'delivered-or-reported', atMs, node: undefined, what })
  }
  return violations
}

const pairs = <Member>(members: readonly Member[]): Pair<Member>[] =>
  members.flatMap((a) => members.flatMap((b) => (a === b ? [] : [[a, b] as const])))

/** Returns the pairs that a probe could connect throughout: by UDP, by TCP, or through a third member. */
function connectedPairs({ case: each, replicas, goMembers }: Outcome): Pair<Replica | GoMember>[] {
  const { outage, complication, isGoCutOff } = each
  if (isGoCutOff) return [...pairs(replicas), ...pairs(goMembers)]
  const isIsolated = outage?.protocol === 'both' && (!outage.isOneLink || complication !== undefined)
  const split = isIsolated ? -(complication?.cutOffCount ?? 1) : 0
  const members = [...goMembers, ...replicas]
  return [...pairs(members.slice(0, split)), ...pairs(members.slice(split))]
}

const hasGap = ({ channel, atMs }: Sent, sender: Replica, { gaps }: Replica): boolean =>
  gaps.some((gap) => gap.channel === channel && gap.from === sender.name && gap.atMs >= atMs)

/** Whether a process that has stopped was told that its messages might not arrive. */
const wasWarned = ({ state, warnings }: Replica): boolean =>
  state !== 'running' && warnings.has(`HEARSAY_MESSAGES_${state === 'left' ? 'UNDELIVERED' : 'UNACKNOWLEDGED'}`)
