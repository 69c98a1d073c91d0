/** Invariants of failure detection: which members must, and must not, be suspected and declared dead. */
import type { Fault } from '../faults/plan.ts'
import { isUp } from '../node.ts'
import { detectionBoundMs, gossipBoundMs, longestSuspicionMs, promise, reunionBoundMs, witnesses } from './checker.ts'
import { Interest } from './interest.ts'

export const crashDetection = promise(
  {
    name: 'crash-detection',
    law: 'A crashed member is soon dead or reaped everywhere, if the others are connected with at most 10% packet loss',
  },
  (beliefs, check, forecast) => ({
    lifecycle(node, what, now) {
      if (what !== 'crash') return
      const { life, name } = node
      const dueMs = now + detectionBoundMs(beliefs.setting.tuning, beliefs.nodes.length)
      if (dueMs > forecast.endsAtMs || !forecast.isConnected(now, dueMs)) return
      const stayed = witnesses(beliefs.nodes)
      beliefs.appointments.make(dueMs, () => {
        if (node.life !== life || node.state !== 'crashed') return
        for (const other of stayed()) {
          const { status = 'dead' } = other.machine.member(name) ?? {}
          const isGone = status === 'dead' || status === 'left'
          check(isGone, other, () => `${name} crashed at ${now}, and is still ${status}`)
        }
      })
    },
  }),
)

export const accuracy = promise(
  {
    name: 'accuracy',
    law: 'Without loss, delay, stalls, forged messages or departures, no member is ever suspected and all health scores stay 0',
    interest: Interest.probes | Interest.changes,
  },
  (beliefs, check, forecast) => {
    if (!forecast.isHarmless()) return {}
    return {
      afterInput(node, _input, effects) {
        for (const effect of effects)
          if (effect.kind === 'health') check(false, node, () => `the health score is ${effect.score}`)
        if (beliefs.probe.answered)
          check(node.machine.healthScore === 0, node, () => 'a probe was acknowledged, but the health score is not 0')
      },
      event(node, { type, member }) {
        if (type === 'suspect') check(false, node, () => `it suspects ${member.name}`)
      },
    }
  },
)

export const noFalseDeath = promise(
  {
    name: 'no-false-death',
    law: 'Some time after the last fault, all running members consider each other alive',
  },
  (beliefs, check, { healedAtMs }) => ({
    end(now) {
      const up = beliefs.nodes.filter(isUp)
      const healedMs = now - healedAtMs
      if (healedMs < reunionBoundMs(beliefs.setting.tuning, up.length)) return
      for (const node of up)
        for (const { name } of up) {
          const { status = 'unknown' } = node.machine.member(name) ?? {}
          check(
            status === 'alive',
            node,
            () => `${name} is up, but ${status} here, ${healedMs} ms after the last fault`,
          )
        }
    },
  }),
)

/**
 * Checks a member that can send but not receive. `convergence` checks that the members it wrongly suspects end up
 * alive.
 */
export const deafMember = promise(
  {
    name: 'deaf-member',
    law: 'A member that receives nothing for long enough is dead everywhere else, and has the worst health score',
  },
  (beliefs, check, forecast) => {
    const [cut, ...others] = forecast.isHarmless('cut') ? forecast.cuts.filter(isDeafness) : []
    if (!cut || others.length > 0) return {}
    beliefs.appointments.make(cut.atMs + cut.forMs - 1, () => {
      const n = beliefs.nodes.length
      const { tuning } = beliefs.setting
      const { intervalMs, awarenessMaxMultiplier } = tuning.probe
      const enoughMs = (3 * n + 30) * intervalMs + longestSuspicionMs(tuning, n) + gossipBoundMs(tuning, n)
      const node = beliefs.nodes[cut.to[0]!]
      // In a smaller cluster, suspicions are so short that the member runs out of probe targets before its health score
      // peaks.
      if (!node || cut.forMs < enoughMs || n < Math.max(4, tuning.suspicion.multiplier)) return
      const { healthScore, self } = node.machine
      const isWorst = healthScore === awarenessMaxMultiplier - 1
      check(isWorst, node, () => `it receives nothing, but its health score is ${healthScore}`)
      for (const other of beliefs.nodes) {
        if (other === node || !isUp(other)) continue
        const { status = 'dead' } = other.machine.member(self.name) ?? {}
        check(status === 'dead', other, () => `${self.name} receives nothing, but is ${status}`)
      }
    })
    return {}
  },
)

type Deafness = Extract<Fault, { readonly kind: 'cut' }> & { readonly to: readonly number[] }

const isDeafness = (fault: Fault): fault is Deafness =>
  fault.kind === 'cut' && fault.from === 'all' && fault.to !== 'all' && fault.to.length === 1
