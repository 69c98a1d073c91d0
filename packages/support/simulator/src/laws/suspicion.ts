/** Invariants of suspicions: their duration, their confirmation, and their refutation. */
import type { Tuning } from '@hearsay/membership'
import type { Machine } from '@hearsay/membership/internal'
import type { Fault } from '../faults/plan.ts'
import { isUp } from '../node.ts'
import { law, longestSuspicionMs, probingBoundMs, promise, shortestSuspicionMs } from './checker.ts'
import { accusesElsewhere } from './claims.ts'
import { Interest } from './interest.ts'
import { extendedDeadlineOf, type ReferenceEpisode } from './reference.ts'

export const suspicionEpisode = law(
  {
    name: 'suspicion-episode',
    law: 'While a member is suspected, a timer is set for the end of the suspicion; such a timer fires only at the end of an active suspicion',
  },
  (beliefs, check) => ({
    afterInput(node, _input, effects, now) {
      if (beliefs.view.stopped) return
      if (beliefs.due?.reason === 'suspicion') {
        const verdicts = effects.filter((effect) => effect.kind === 'event' && effect.event.type === 'fail').length
        const isExtended = beliefs.touched.some(({ expected }) => expected?.episode?.heardAtMs !== undefined)
        check(verdicts === (isExtended ? 0 : 1), node, () => `the timer of a suspicion led to ${verdicts} verdicts`)
        for (const { isSelf, name, before, after } of beliefs.touched) {
          if (isSelf || before?.status !== 'suspect' || after?.status !== 'dead') continue
          const [from, to] = [before.incarnation, after.incarnation]
          check(to === from, node, () => `${name}, suspected at ${from}, died at ${to}`)
          check(after.statusSinceMs <= now, node, () => `${name} died in the future`)
        }
      }
      const first = beliefs.view.reference.firstToExpire()
      if (!first?.episode) return
      const { deadlineMs } = first.episode
      const { at = Number.POSITIVE_INFINITY } = node.machine.nextDeadline() ?? {}
      const what = (): string =>
        `the suspicion of ${first.name} ends at ${deadlineMs}, but no timer is set before ${at}`
      check(at <= deadlineMs, node, what)
    },
  }),
)

/** Tolerance for rounding errors in sums of times. */
const ROUNDING_MS = 0.001

export const suspicionDeadline = law(
  {
    name: 'suspicion-deadline',
    law: 'A suspicion lasts between its minimum and maximum timeout, exactly as its confirmations determine, and is extended only if the suspect responds',
  },
  (beliefs, check) => {
    const deadlines = new WeakMap<ReferenceEpisode, number>()
    return {
      beforeInput(node) {
        const { due } = beliefs
        if (due?.reason !== 'suspicion') return
        const reference = beliefs.viewOf(node)?.reference
        const { name, episode } = reference?.firstToExpire() ?? {}
        const isOpen = [...(reference?.records.values() ?? [])].some((record) => record.episode?.isOpen)
        const isExact = episode !== undefined && Math.abs(episode.deadlineMs - due.at) <= ROUNDING_MS
        const what = (): string =>
          `a suspicion expired at ${due.at}, but that of ${name} must expire at ${episode?.deadlineMs}`
        check(isExact || (isOpen && episode !== undefined), node, what)
        if (!episode || isOpen) return
        const { startedAtMs, minMs, maxMs, expected } = episode
        const lastedMs = due.at - startedAtMs
        const mostMs = expected > 0 || episode.heardAtMs !== undefined ? maxMs : minMs
        check(
          lastedMs >= minMs - ROUNDING_MS && lastedMs <= mostMs + ROUNDING_MS,
          node,
          () => `the suspicion of ${name} lasted ${lastedMs} ms, not ${minMs} to ${mostMs}`,
        )
      },
      record(node, { name, expected }) {
        const episode = expected?.episode
        if (!episode) return
        const before = deadlines.get(episode) ?? Number.POSITIVE_INFINITY
        const limitMs = Math.max(before, extendedDeadlineOf(episode))
        check(episode.deadlineMs <= limitMs, node, () => `the suspicion of ${name} was extended`)
        deadlines.set(episode, episode.deadlineMs)
      },
    }
  },
)

export const confirmations = law(
  {
    name: 'confirmations',
    law: 'Confirmers are distinct, exclude the first accuser, and at most k count; per suspicion, a member gossips at most k + 1 accusations and one echo',
    interest: Interest.news | Interest.changes,
  },
  (beliefs, check) => {
    /**
     * The gossiped accusers of each suspicion. Keyed by episode, because after a stall one may end and another start at
     * the same time.
     */
    const passedOn = new WeakMap<ReferenceEpisode, Set<string>>()
    return {
      event(node, { type, member, evidence: { confirmedBy } }) {
        if (type !== 'fail' || !confirmedBy) return
        const most = Math.max(0, beliefs.setting.tuning.suspicion.multiplier - 2)
        const isRight = new Set(confirmedBy).size === confirmedBy.length && confirmedBy.length <= most
        check(isRight, node, () => `the death of ${member.name} was confirmed by ${confirmedBy.join(', ')}`)
      },
      sent(node, { parts }) {
        const { reference, self } = beliefs.view
        // A ping to the suspect carries the suspect message, which does not count as gossip.
        const isPing = parts[0]?.message.type === 'ping' && parts.length === 2
        for (const { message } of parts) {
          if (message.type !== 'suspect' || (isPing && message.from === self)) continue
          const { from, node: accused } = message
          const episode = reference.records.get(accused)?.episode
          // The accuser is unknown if the reference model copied the suspicion from the machine.
          if (!episode || episode.isOpen) continue
          const accusers = passedOn.getOrInsertComputed(episode, () => new Set<string>())
          accusers.add(from)
          const echoes = beliefs.policyOf(node).echoAccusations ? 1 : 0
          const isFew = accusers.size <= episode.expected + 1 + echoes
          check(
            isFew,
            node,
            () => `it gossiped ${accusers.size} accusations of ${accused}: ${[...accusers].join(', ')}`,
          )
          const isNews = from === episode.accuser || episode.confirmers.has(from) || (echoes > 0 && from === self)
          check(isNews, node, () => `it gossiped a redundant accusation of ${accused} by ${from}`)
        }
      },
    }
  },
)

/** Margin added to the longest suspicion, because one that began during a fault may end in a death long afterwards. */
const MARGIN_MS = 10_000

/**
 * Upper bound for a suspect to receive the suspect message and refute it. Gossip may miss the suspect: with nine
 * members and memberlist's local preset, which sends everything twice, it does so in one case of eight. With the
 * `hearings` policy, the suspect is pinged before the minimum timeout. Otherwise the accuser's next probe carries the
 * suspect message.
 */
function latestMs(tuning: Tuning, n: number, withHearings: boolean): number {
  const shortestMs = shortestSuspicionMs(tuning, n)
  return withHearings ? shortestMs : Math.max(shortestMs, probingBoundMs(tuning, n))
}

/**
 * Whether a fault can legitimately make a suspicion end in death: packet loss, a change of address, or a forged dead
 * message.
 */
const isUnfit = (fault: Fault): boolean =>
  fault.kind === 'loss' ||
  (fault.kind === 'crash' && fault.address === 'new') ||
  (fault.kind === 'slander' && fault.claim === 'dead')
const unfitKinds = new Set(['loss', 'crash', 'slander'] as const)

export const refutation = promise(
  {
    name: 'refutation',
    law: 'Without packet loss, every suspicion of a live member is refuted before its minimum timeout',
  },
  (beliefs, check, forecast) => {
    const begun = new WeakMap<Machine, Map<string, { atMs: number; life: number }>>()
    return {
      event(node, { type, member: { name, address } }) {
        const suspicions = begun.getOrInsertComputed(
          node.machine,
          () => new Map<string, { atMs: number; life: number }>(),
        )
        const accused = beliefs.nodes.find((each) => each.name === name)
        const { tuning } = beliefs.setting
        const { worldMs } = beliefs
        // A suspicion of a member's former address cannot be refuted.
        if (type === 'suspect' && accused?.endpoint === address)
          suspicions.set(name, { atMs: worldMs, life: accused.life })
        if (type !== 'alive' && type !== 'fail') return
        const begin = suspicions.get(name)
        suspicions.delete(name)
        if (!begin || !accused || accused.life !== begin.life || !isUp(accused)) return
        const sinceMs = begin.atMs - longestSuspicionMs(tuning, beliefs.nodes.length) - MARGIN_MS
        if (!forecast.isFair(sinceMs, worldMs) || forecast.during(sinceMs, worldMs, unfitKinds).some(isUnfit)) return
        const lastedMs = worldMs - begin.atMs
        const withHearings = beliefs.policyOf(node).hearings && beliefs.policyOf(accused).hearings
        const isRefuted = type === 'alive' && lastedMs <= latestMs(tuning, beliefs.view.records.size, withHearings)
        check(isRefuted, node, () => `${name} is alive, but its suspicion ended in ${type} after ${lastedMs} ms`)
      },
    }
  },
)

/** Suspect and dead messages with this incarnation or a higher one are ignored. */
const CEILING = 2 ** 32 - 2 ** 16

/**
 * Checks that a member refutes suspect and dead messages about itself. The liveness properties depend on this
 * invariant.
 */
export const selfDefence = law(
  {
    name: 'self-defence',
    law: 'A member immediately refutes an accusation at or above its incarnation with a higher one; an older accusation at its current address changes nothing',
  },
  (beliefs, check) => {
    /** The processes that have repeated their takeover since they last joined. */
    const repeated = new WeakSet<object>()
    return {
      afterInput(node, input) {
        if (input.kind === 'leave') repeated.delete(node.machine)
        const self = beliefs.touched[0]
        if (!self?.isSelf || self.before?.status !== 'alive' || self.after?.status !== 'alive') return
        const accusations = self.claims.filter(({ type, incarnation }) => type !== 'alive' && incarnation < CEILING)
        if (accusations.length === 0 || self.claims.length > accusations.length) return
        const [before, after] = [self.before.incarnation, self.after.incarnation]
        const highest = Math.max(...accusations.map(({ incarnation }) => incarnation))
        // A member whose previous address is listed as failed may repeat its takeover once, with one new incarnation.
        const repeatsTakeover =
          after === before + 1 && beliefs.policyOf(node).provenTakeover && accusesElsewhere(input, self.before)
        const isRight =
          highest >= before ? after > highest : after === before || (repeatsTakeover && !repeated.has(node.machine))
        if (highest < before && repeatsTakeover) repeated.add(node.machine)
        check(isRight, node, () => `accused at ${highest}, it went from ${before} to ${after}`)
      },
    }
  },
)
