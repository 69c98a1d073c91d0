/** Invariants of probing: targets, timeouts, and the effect of a failed probe on the health score. */
import { MAX_SEARCHED_RELAYS, MAX_WHOLE_ROUND, type Machine } from '@hearsay/membership/internal'
import type { SimNode } from '../node.ts'
import { sameRecord } from './beliefs.ts'
import { law, promise } from './checker.ts'
import { Interest } from './interest.ts'

export const singleProbe = law(
  {
    name: 'single-probe',
    law: 'A member has at most one probe in flight',
    interest: Interest.probes,
  },
  (beliefs, check) => ({
    afterInput(node) {
      const { began, overlapping } = beliefs.probe
      const waiting = (): string => overlapping.map(({ target }) => target).join(', ')
      for (const { target } of began)
        check(overlapping.length === 0, node, () => `it probes ${target} while it still waits for ${waiting()}`)
    },
  }),
)

export const probeTargets = law(
  {
    name: 'probe-targets',
    law: 'No member probes itself or a dead or left member; relays are alive, distinct, and neither prober nor target',
    interest: Interest.probes | Interest.news,
  },
  (beliefs, check) => ({
    afterInput(node, _input, effects) {
      const { view, touched, probe } = beliefs
      // If this input changed the status, both the old and the new status are accepted.
      const statuses = (name: string): (string | undefined)[] => [
        view.records.get(name)?.status,
        touched.find((each) => each.name === name)?.before?.status,
      ]
      for (const { target } of probe.began) {
        const isLive = statuses(target).some((status) => status === 'alive' || status === 'suspect')
        check(target !== view.self && isLive, node, () => `it probes ${target}, which is ${statuses(target)[0]}`)
      }
      const asked = new Set<string>()
      for (const effect of effects) {
        const message = effect.kind === 'send-packet' ? effect.parts[0]?.message : undefined
        if (effect.kind !== 'send-packet' || message?.type !== 'indirect-ping') continue
        const { to } = effect
        check(!asked.has(to), node, () => `it asked ${to} twice to ping ${message.node}`)
        asked.add(to)
        const relay = [...view.records.values()].find(
          ({ address, name }) => address === to && name !== message.node && statuses(name).includes('alive'),
        )
        const isRelay = relay !== undefined && relay.name !== view.self
        check(isRelay, node, () => `it asked ${to} to ping ${message.node}, but no other live member has that address`)
      }
      if (asked.size === 0) return
      // Only a probe whose first relays have not answered may ask more.
      const isSearch = beliefs.policyOf(node).relaySearch && (view.probes.current?.relays.length ?? 0) > asked.size
      const limit = isSearch ? MAX_SEARCHED_RELAYS : beliefs.setting.tuning.probe.indirectChecks
      check(asked.size <= limit, node, () => `it asked ${asked.size} relays`)
    },
  }),
)

interface Turns {
  /** Number of probes since the membership last changed. */
  count: number
  /** The value of `count` when each member was last probed. */
  readonly last: Map<string, number>
}

export const probeFairness = law(
  {
    name: 'probe-fairness',
    law: 'While membership is stable, a member probes every other member at least once in 2n − 1 turns; with a shared schedule in a large cluster, at least one member does',
    interest: Interest.probes | Interest.changes,
  },
  (beliefs, check) => {
    const turns = new WeakMap<Machine, Turns>()
    return {
      afterInput(node, input) {
        const { view, touched, probe } = beliefs
        const followsRota = beliefs.policyOf(node).probeRota
        const mine: Turns = turns.getOrInsertComputed(node.machine, () => ({ count: 0, last: new Map() }))
        const isStable = touched.every(
          ({ before, after }) => before?.status === after?.status && before !== undefined && after !== undefined,
        )
        // With a shared probe schedule, probes missed during a pause are skipped.
        if (!isStable || (followsRota && input.kind === 'lag')) {
          mine.count = 0
          mine.last.clear()
        }
        for (const { target } of probe.began) {
          // A member with an address conflict may be probed ahead of schedule, and such probes are not counted.
          if (!view.reference.contested.has(target)) mine.count++
          mine.last.set(target, mine.count)
          const n = view.records.size
          if (mine.count < 2 * n - 1 || mine.count % n !== 0) continue
          if (n > MAX_WHOLE_ROUND + 1 && followsRota) continue
          for (const { name, status } of view.records.values()) {
            if (name === view.self || (status !== 'alive' && status !== 'suspect')) continue
            const gap = mine.count - (mine.last.get(name) ?? 0)
            check(gap < 2 * n - 1, node, () => `${name} was not probed in ${gap} turns, with ${n} records`)
          }
        }
      },
    }
  },
)

export const probeVerdict = law(
  {
    name: 'probe-verdict',
    law: 'A member is suspected only after its probe has timed out, and never while a timely ack is unread',
  },
  (beliefs, check) => {
    /** Counts of delivered but unread acks, by node and sequence number. */
    const unread = new Map<SimNode, Map<number, number>>()
    const count = (node: SimNode, seqNo: number, by: number): void => {
      const acks = unread.getOrInsertComputed(node, () => new Map<number, number>())
      const left = (acks.get(seqNo) ?? 0) + by
      if (left <= 0) acks.delete(seqNo)
      else acks.set(seqNo, left)
    }
    return {
      packet(_from, to, fate, parts) {
        if (fate !== 'delivered' || !to) return
        for (const { message } of parts) if (message.type === 'ack') count(to, message.seqNo, 1)
      },
      beforeInput(node, input) {
        if (input.kind !== 'packet') return
        for (const message of input.messages) if (message.type === 'ack') count(node, message.seqNo, -1)
      },
      lifecycle(node, what) {
        if (what === 'crash' || what === 'restart') unread.delete(node)
      },
      event(node, { type, member: { name }, evidence }, _input, now) {
        if (type !== 'suspect' || evidence.source !== 'probe') return
        const { expired } = beliefs.probe
        check(expired?.target === name, node, () => `it suspects ${name} without a probe in flight`)
        if (!expired) return
        const { deadlineMs, seqNo } = expired
        check(now >= deadlineMs, node, () => `it suspects ${name} at ${now}, but the probe lasts until ${deadlineMs}`)
        // memberlist does not read pending packets before suspecting a member. hearsay differs on purpose.
        if (beliefs.policyOf(node).lagAwareness)
          check(!unread.get(node)?.has(seqNo), node, () => `it suspects ${name}, whose ack is unread`)
      },
    }
  },
)

export const healthRange = law(
  {
    name: 'health-range',
    law: 'The health score stays in range, falls by 1 or rises by between 1 and the number of relays at a time, and is reported accurately',
  },
  (beliefs, check) => ({
    afterInput(node, _input, effects) {
      const { awarenessMaxMultiplier, indirectChecks } = beliefs.setting.tuning.probe
      let reported = beliefs.scoreBefore
      for (const effect of effects) {
        if (effect.kind !== 'health') continue
        const [before, after] = [reported, effect.score]
        const isStep = after === before - 1 || (after > before && after - before <= Math.max(1, indirectChecks))
        check(isStep, node, () => `the health score went from ${before} to ${after}`)
        reported = after
      }
      if (beliefs.view.stopped) return
      const { healthScore } = node.machine
      check(
        healthScore === reported && reported >= 0 && reported < awarenessMaxMultiplier,
        node,
        () =>
          `the health score is ${healthScore}, was reported as ${reported}, and must be below ${awarenessMaxMultiplier}`,
      )
    },
  }),
)

export const nackCount = law(
  {
    name: 'nack-count',
    law: 'A failed probe raises the health score by the number of missing nacks, counting each expected relay once',
    interest: Interest.probes,
  },
  (beliefs, check) => ({
    afterInput(node) {
      const { settled } = beliefs.probe
      if (!settled) return
      const { expectedNacks, nackedBy, target } = settled
      const missing = Math.max(0, expectedNacks - nackedBy.size)
      const worst = beliefs.setting.tuning.probe.awarenessMaxMultiplier - 1
      const must = Math.min(worst, beliefs.scoreBefore + missing)
      const { healthScore } = node.machine
      check(healthScore === must, node, () => {
        const nacks = `${nackedBy.size} of ${expectedNacks} nacks arrived for ${target}`
        return `${nacks}: the health score went from ${beliefs.scoreBefore} to ${healthScore}, expected ${must}`
      })
    },
  }),
)

export const relaySilence = law(
  {
    name: 'relay-silence',
    law: 'Relaying an indirect ping changes no record and no health score',
    interest: Interest.relays,
  },
  (beliefs, check) => ({
    afterInput(node, input, effects) {
      const isRelaying =
        (input.kind === 'packet' && input.messages.every((message) => message.type === 'indirect-ping')) ||
        beliefs.due?.reason === 'relay'
      if (!isRelaying) return
      const reports = effects.filter(({ kind }) => kind === 'event' || kind === 'health').map(({ kind }) => kind)
      const isUnchanged = beliefs.touched.every(({ before, after }) => before && after && sameRecord(before, after))
      const what = (): string => reports.join(', ') || 'a silent change'
      check(reports.length === 0 && isUnchanged, node, () => `relaying led to ${what()}`)
    },
  }),
)

export const indirectRescue = promise(
  {
    name: 'indirect-rescue',
    law: 'Two members that cannot reach each other, while all others reach both, never declare each other dead',
    interest: Interest.probes | Interest.changes,
  },
  (beliefs, check, forecast) => {
    const { cuts } = forecast
    const pair = new Set(
      cuts.flatMap((fault) =>
        fault.kind === 'cut' && fault.from !== 'all' && fault.to !== 'all' ? [...fault.from, ...fault.to] : [-1],
      ),
    )
    const hasRelays = beliefs.setting.tuning.probe.indirectChecks > 0
    if (cuts.length === 0 || pair.size !== 2 || pair.has(-1) || !hasRelays || !forecast.isHarmless('cut')) return {}
    const isMeant = (node: SimNode): boolean => pair.has(node.index) && beliefs.nodes.length >= 3
    return {
      afterInput(node) {
        if (!isMeant(node)) return
        const { answered, expired } = beliefs.probe
        const other = beliefs.nodes[[...pair].find((index) => index !== node.index) ?? -1]
        for (const round of [answered, expired])
          if (round && round.target === other?.name && round.relays.length > 0)
            check(round === answered, node, () => `no indirect ping reached ${round.target}`)
      },
      event(node, { type, member }) {
        if (type === 'fail' && isMeant(node)) check(false, node, () => `it declares ${member.name} dead`)
      },
    }
  },
)

export const pingHook = law(
  {
    name: 'ping-hook',
    law: 'A round-trip time is reported only for a probe that was acknowledged directly within the probe timeout, and is not negative',
    interest: Interest.probes | Interest.answers,
  },
  (beliefs, check) => ({
    afterInput(node, _input, effects, now) {
      for (const effect of effects) {
        if (effect.kind !== 'ping-complete') continue
        const { rttMs } = effect
        const { answered } = beliefs.probe
        check(answered !== undefined, node, () => 'a round trip is reported, but no probe was acknowledged')
        const isInTime = rttMs >= 0 && rttMs <= beliefs.setting.tuning.probe.timeoutMs
        check(isInTime, node, () => `a round trip of ${rttMs} ms is reported`)
        if (!answered) continue
        const isDirect = answered.relays.length === 0 && answered.startedAtMs <= now
        check(isDirect, node, () => `a round trip to ${answered.target} is reported after relays were asked`)
      }
    },
  }),
)

export const unknownAnswers = law(
  {
    name: 'unknown-answers',
    law: 'An ack or nack that matches no pending ping has no effect',
    interest: Interest.answers,
  },
  (beliefs, check) => ({
    afterInput(node, _input, effects) {
      if (!beliefs.isUnasked) return
      const kinds = effects.map(({ kind }) => kind).filter((kind) => kind !== 'ignored')
      check(kinds.length === 0, node, () => `an unsolicited reply led to ${kinds.join(', ')}`)
    },
  }),
)
