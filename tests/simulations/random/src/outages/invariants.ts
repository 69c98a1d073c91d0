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
/** docs/reference/delivery.md, "Faults": the time after which a member without a connection counts as unreachable. */
const RECONNECT_MS = 3000
/**
 * docs/contributing/memberlist.md, "Failure detection": the timeout of a confirmed suspicion among up to ten members.
 */
const MIN_SUSPICION_MS = 4000
/** The timeout of a suspicion that no other member confirms. */
const MAX_SUSPICION_MS = 6 * MIN_SUSPICION_MS
/** Upper bound for the delay of one packet. */
const PACKET_MS = 100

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

  /**
   * Go members accept every death that they are told, so none may be sent before an ordinary suspicion has ended. Only
   * hearsay members keep verdicts local, and they must not forward one from a Go member either.
   */
  *'no-early-death-gossiped'({ case: { size, outage, complication }, replicas, goMembers }) {
    if (outage === undefined || complication || !isBrief(size, outage)) return
    for (const [observer, other] of pairs(replicas.slice(0, -1)))
      for (const { name, senderAddress, atMs } of observer.toldDeaths)
        if (name === other.name && !goMembers.some(({ address }) => address === senderAddress))
          yield [atMs, `${observer.name} was told that ${name} is dead`]
  },

  *'no-death-after-recovery'({ case: { size, outage, complication }, replicas, job, healMs }) {
    if (outage === undefined || complication || !isBrief(size, outage)) return
    const { name: observer, deaths } = replicas.at(-1)!
    for (const { name, atMs } of deaths)
      if (atMs > healMs + RECOVERY_MS && !(name === job?.name && job.state === 'crashed'))
        yield [atMs, `${observer} declared ${name} dead after its network had recovered`]
  },

  /**
   * docs/reference/membership.md, "Local verdicts": each survivor waits for its own timeout. If gossip has missed it,
   * that begins only with the confirmations that are forwarded at the first verdict. Confirmations depend on the
   * random probe order, so the first verdict is due only when the first suspicion reaches its maximum timeout.
   */
  *'crash-detected'({ case: { detectionLimitMs }, replicas }) {
    if (detectionLimitMs === undefined) return
    for (const [observer, other] of pairs(replicas)) {
      if (observer.state !== 'running' || other.state !== 'crashed') continue
      const limitMs = other.stoppedAtMs + detectionLimitMs
      const earliest = (events: Replica['deaths']): number =>
        Math.min(...events.filter(({ name }) => name === other.name).map(({ atMs }) => atMs))
      const firstMs = earliest(replicas.flatMap(({ deaths }) => deaths))
      const suspectedMs = earliest(replicas.flatMap(({ suspicions }) => suspicions))
      const firstDueMs = Math.min(suspectedMs, limitMs - MIN_SUSPICION_MS) + MAX_SUSPICION_MS
      const dueMs = firstMs > firstDueMs ? firstDueMs : Math.max(limitMs, firstMs + PACKET_MS + MIN_SUSPICION_MS)
      if (!observer.deaths.some(({ name, atMs }) => name === other.name && atMs <= dueMs))
        yield [dueMs, `${observer.name} has not declared ${other.name} dead`]
    }
  },

  *'delivered-or-reported'(outcome) {
    const { case: each, replicas } = outcome
    if (isBeyondModel(each)) return
    for (const [receiver, sender] of pairs(replicas)) {
      // docs/guarantees.md, "Limits": a sender addresses the subscriptions that it knows.
      const mayBeUnknown = receiver.subscribesLate && sender.state !== 'running' && !each.afterHeal
      const isExcused = areSeparated(outcome, receiver, sender) && (mayBeUnknown || wasWarned(sender))
      if (receiver.state !== 'running' || isExcused) continue
      for (const message of sender.sent.filter(({ atMs }) => atMs > receiver.subscribedAtMs))
        if (!receiver.received.has(message.id) && !hasGap(message, sender, receiver))
          yield [message.atMs, `${receiver.name} got neither the ${message.channel} message ${message.id} nor a gap`]
    }
  },

  /** A subscriber may never learn the job's name, so any later gap counts. */
  *'job-delivered-or-reported'({ case: each, replicas, job }) {
    if (job === undefined || isBeyondModel(each)) return
    const running = replicas.filter(({ state }) => state === 'running')
    for (const { name, received, gaps } of running)
      for (const { id, channel, atMs } of job.sent)
        if (!received.has(id) && !gaps.some((gap) => gap.channel === channel && gap.atMs >= atMs))
          yield [atMs, `${name} got neither the ${channel} message ${id} nor a gap`]
  },

  /** An outage of at most 30 s is within the retention time, and an ordinary crash or deploy loses nothing. */
  *'no-needless-gap'(outcome) {
    for (const [receiver, sender] of pairs(outcome.replicas))
      for (const { from, atMs } of receiver.gaps)
        if (from === sender.name && !mayHaveGap(outcome, receiver, sender, atMs))
          yield [atMs, `${receiver.name} got a gap from ${from}`]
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

  *'last-write-survives'({ case: { complication, ending, outage }, replicas }) {
    if (!complication || ending !== 'leave') return
    if (replicas.some((each) => each.state === 'running' && each.countValues(1) > 0)) return
    const writers = replicas.filter(({ state, subscribesLate }) => state === 'left' && !subscribesLate)
    // Writers that confirm each other's writes, and then leave while the other ports refuse, look like a full stop.
    const codes = [
      'WRITES_UNCONFIRMED',
      ...(outage?.mode === 'refuse' && writers.length > 1 ? ['HEARSAY_STORE_NOT_TRANSFERRED'] : []),
    ]
    if (writers.length > 0 && !writers.some(({ warnings }) => codes.some((code) => warnings.has(code))))
      yield [0, `a write before a leave was lost without ${codes.join(' or ')}`]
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

/** Checks the two main invariants. */
export function judgeChurn({ sender, near, far }: ChurnOutcome, each: OutageCase): OutageViolation[] {
  const violations: OutageViolation[] = []
  const add = (checker: OutageViolation['checker'], [atMs, what]: Finding): void =>
    void violations.push({ checker, atMs, node: undefined, what })
  for (const [observer, other] of [...pairs(near), ...pairs(far)])
    for (const { name, atMs } of observer.deaths)
      if (name === other.name && !(other instanceof Replica && atMs >= other.stoppedAtMs))
        add('no-false-death', [atMs, `${observer.name} declared ${name} dead`])
  // docs/guarantees.md, "Limits": a sender that stops may cause no gap event without a witness, or at a newcomer.
  const hasWitness = near.some((member) => member instanceof Replica && member.state === 'running')
  const isReported = sender.state === 'running' || (hasWitness && each.churn?.receiver === 'member')
  if (isBeyondModel(each) || !isReported || wasWarned(sender)) return violations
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
  const { delivery, connected = [], undisturbed = [] } = outcome
  const violations: OutageViolation[] = []
  for (const { name: observer, deaths } of connected)
    for (const { name, atMs } of deaths)
      violations.push({ checker: 'no-false-death', atMs, node: undefined, what: `${observer} declared ${name} dead` })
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

/** Whether the outage affects the link between two replicas. */
function areSeparated({ case: { outage, complication }, replicas }: Outcome, a: Replica, b: Replica): boolean {
  const cutOff = replicas.slice(-(complication?.cutOffCount ?? 1))
  return outage !== undefined && cutOff.includes(a) !== cutOff.includes(b)
}

/** The causes that docs/reference/delivery.md lists for gap events. Within the model, each needs a broken link. */
function mayHaveGap(outcome: Outcome, receiver: Replica, sender: Replica, atMs: number): boolean {
  const hasEnded = atMs >= sender.stoppingAtMs
  if (!areSeparated(outcome, receiver, sender)) return hasEnded && isBeyondModel(outcome.case)
  const wasSkipped = receiver.subscribesLate && sender.sent.some(({ id }) => !receiver.received.has(id))
  const canOnlyReceive = outcome.case.outage?.isBlackhole === true && receiver === outcome.replicas.at(-1)
  return hasEnded || wasSkipped || (canOnlyReceive && atMs <= outcome.healMs + RECONNECT_MS)
}

const hasGap = ({ channel, atMs }: Sent, sender: Replica, { gaps }: Replica): boolean =>
  gaps.some((gap) => gap.channel === channel && gap.from === sender.name && gap.atMs >= atMs)

/** docs/guarantees.md: under one fault, a loss is reported to the sender or the receiver. */
const wasWarned = ({ warnings }: Replica): boolean => warnings.has('HEARSAY_MESSAGES_UNDELIVERED')

/**
 * Whether a process crashes during an outage, or a whole side of it ends. docs/guarantees.md then promises no report.
 */
const isBeyondModel = ({ outage, ending, afterHeal, complication }: OutageCase): boolean =>
  outage !== undefined &&
  (ending === 'crash' || afterHeal?.ending === 'crash' || complication?.stopping.startsWith('all') === true)
