/** Invariants for the time after the last change: members converge, and gossip stops. */
import type { Forecast } from '../faults/forecast.ts'
import { isUp, type SimNode } from '../node.ts'
import { sameBytes } from '../overlay/storage.ts'
import type { Beliefs } from './beliefs.ts'
import {
  type Check,
  detectionBoundMs,
  disseminationBoundMs,
  longestSuspicionMs,
  probingBoundMs,
  promise,
  reunionBoundMs,
  type Watcher,
  witnesses,
} from './checker.ts'
import { Interest } from './interest.ts'

export const convergence = promise(
  {
    name: 'convergence',
    law: 'Some time after the last fault, all running members agree on who is alive, and on the address, incarnation and metadata of each',
  },
  (beliefs, check, forecast) => ({
    end(now) {
      const up = beliefs.nodes.filter(isUp)
      if (now - forecast.healedAtMs < reunionBoundMs(beliefs.setting.tuning, up.length)) return
      // In memberlist, a member that left keeps responding, and does not correct peers that still list it as alive.
      const isSilent = (node: SimNode): boolean =>
        node.machine.self.status === 'left' && !beliefs.policyOf(node).hearings
      const silent = new Set(beliefs.nodes.filter(isSilent).map(({ name }) => name))
      for (const node of up) {
        const live = node.machine
          .members()
          .filter(({ name, status }) => (status === 'alive' || status === 'suspect') && !silent.has(name))
        check(live.length === up.length, node, () => {
          const names = new Set(up.map(({ name }) => name))
          const ghosts = live.filter(({ name }) => !names.has(name)).map(({ name }) => name)
          return `it sees ${live.length} live members, but ${up.length} are running; ghosts: ${ghosts.join(', ') || 'none'}`
        })
        for (const owner of up) {
          const held = node.machine.member(owner.name)
          const { address, incarnation, meta } = owner.machine.self
          const isRight = held?.address === address && held.incarnation === incarnation && sameBytes(held.meta, meta)
          check(isRight, node, () => {
            const known = `${held?.incarnation} at ${held?.address}`
            return `${owner.name} is ${incarnation} at ${address}, but is recorded as ${known}`
          })
        }
      }
    },
  }),
)

/**
 * Applies only while the departed member keeps responding. If it stops at once, peers that missed its leave may declare
 * it dead.
 */
export const gracefulLeave = promise(
  {
    name: 'graceful-leave',
    law: 'On a healthy network, a member that leaves is soon left or reaped everywhere, and dead nowhere',
  },
  (beliefs, check, forecast) => {
    const leaving = new Map<string, { readonly node: SimNode }>()
    return {
      lifecycle(node, what, now) {
        if (what === 'retire' || what === 'crash' || what === 'restart') leaving.delete(node.name)
        if (what !== 'leave') return
        const { tuning } = beliefs.setting
        const n = beliefs.nodes.length
        // A member that gossip missed receives the leave message in the next push/pull, or when it probes the departed
        // member.
        const untilMs = now + Math.max(disseminationBoundMs(tuning, n), probingBoundMs(tuning, n))
        // In memberlist, a member that gossip missed may never receive the leave message.
        if (!beliefs.policyOf(node).directGoodbye) return
        if (!forecast.isFair(now - longestSuspicionMs(tuning, n), untilMs)) return
        const { name } = node
        const departure = { node }
        leaving.set(name, departure)
        const stayed = witnesses(beliefs.nodes.filter((other) => other !== node))
        beliefs.appointments.make(untilMs, () => {
          if (leaving.get(name) !== departure || node.state !== 'left') return
          leaving.delete(name)
          for (const other of stayed()) {
            const status = other.machine.member(name)?.status
            check(status === undefined || status === 'left', other, () => `${name} left at ${now}, but is ${status}`)
          }
        })
      },
      afterInput(node, input) {
        if (input.kind === 'rejoin') leaving.delete(node.name)
      },
      event(node, { type, member: { name, address } }) {
        const left = type === 'fail' ? leaving.get(name)?.node : undefined
        // A death declared for the member's former address is correct.
        if (left?.state === 'left' && left.endpoint === address)
          check(false, node, () => `${name} left and still responds, but was declared dead`)
      },
    }
  },
)

/**
 * Checks that all members list a restarted member as alive within a bound. `hasMoved` selects restarts at a new
 * address.
 */
function afterRestart(
  { appointments, nodes }: Beliefs,
  check: Check,
  forecast: Forecast,
  hasMoved: boolean,
  boundMs: (n: number) => number,
): Watcher {
  const endpoints = new Map<SimNode, string>()
  return {
    lifecycle(node, what, now) {
      const { endpoint, life, name } = node
      const before = endpoints.get(node)
      if (what === 'start' || what === 'restart' || what === 'crash') endpoints.set(node, endpoint)
      if (what !== 'restart' || before === undefined || (before !== endpoint) !== hasMoved) return
      const dueMs = now + boundMs(nodes.length)
      if (dueMs > forecast.endsAtMs || !forecast.isFair(now, dueMs)) return
      const stayed = witnesses(nodes)
      appointments.make(dueMs, () => {
        if (node.life !== life || !isUp(node)) return
        for (const other of stayed()) {
          const { status = 'unknown', address } = other.machine.member(name) ?? {}
          const what = (): string => `${name} restarted at ${now} on ${endpoint}, but is ${status} at ${address}`
          check(status === 'alive' && address === endpoint, other, what)
        }
      })
    },
  }
}

export const restartRecovery = promise(
  {
    name: 'restart-recovery',
    law: 'A member that restarts at the same address, with any incarnation, is soon alive everywhere',
  },
  (beliefs, check, forecast) => {
    const { tuning } = beliefs.setting
    // Allow time for a peer to resend the dead message, followed by a push/pull from each member.
    const boundMs = (n: number): number => tuning.gossip.toTheDeadMs / 3 + disseminationBoundMs(tuning, n)
    return afterRestart(beliefs, check, forecast, false, boundMs)
  },
)

export const movedRestart = promise(
  {
    name: 'moved-restart',
    law: 'A member that restarts at another address is accepted everywhere once its old record can be replaced',
  },
  (beliefs, check, forecast) => {
    const { tuning } = beliefs.setting
    const boundMs = (n: number): number =>
      detectionBoundMs(tuning, n) + 1.25 * tuning.gossip.toTheDeadMs + disseminationBoundMs(tuning, n)
    return afterRestart(beliefs, check, forecast, true, boundMs)
  },
)

/** Length of the window at the end of a run in which traffic is counted. */
const WINDOW_MS = 30_000

export const quiescence = promise(
  {
    name: 'quiescence',
    law: 'Some time after the last change, all queues are empty, and members send only one ping per probe interval, acks and push/pulls',
    interest: Interest.packets,
  },
  (beliefs, check, { endsAtMs, healedAtMs }) => {
    const traffic = new Map<SimNode, { pings: number; rest: number }>()
    return {
      sent(node, { parts }) {
        if (beliefs.worldMs < endsAtMs - WINDOW_MS) return
        const counts = traffic.getOrInsertComputed(node, () => ({ pings: 0, rest: 0 }))
        const type = parts.length === 1 ? parts[0]?.message.type : 'compound'
        if (type === 'ping') counts.pings++
        else if (type !== 'ack') counts.rest++
      },
      end(now) {
        const { tuning } = beliefs.setting
        const up = beliefs.nodes.filter(isUp)
        if (now - healedAtMs - WINDOW_MS < reunionBoundMs(tuning, up.length)) return
        for (const node of up) {
          const { control, local, relayed, user } = node.machine.queueDepths()
          const items = control.items + local.items + relayed.items + user.items
          // A member without peers cannot drain its queues.
          if (up.length > 1) check(items === 0, node, () => `${items} items are still queued`)
          // If the run did not end at the planned time, the traffic was counted over the wrong window.
          if (now !== endsAtMs) continue
          const { pings, rest } = traffic.get(node) ?? { pings: 0, rest: 0 }
          const ticks = WINDOW_MS / tuning.probe.intervalMs
          // memberlist loses ticks at the end of each pass, up to every other one.
          const least = up.length < 2 ? 0 : beliefs.policyOf(node).trueStagger ? ticks - 1 : ticks / 2 - 1
          const isQuiet = pings >= Math.floor(least) && pings <= Math.ceil(ticks) + 1 && rest === 0
          const what = (): string => `in the last ${WINDOW_MS} ms it sent ${pings} pings and ${rest} other packets`
          check(isQuiet, node, what)
        }
      },
    }
  },
)
