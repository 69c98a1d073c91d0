/** Invariants of what an application observes: events, the settlement of requests, and no activity after a stop. */
import type { MemberEvent } from '@hearsay/membership'
import type { Input, Machine, RequestId } from '@hearsay/membership/internal'
import type { SimNode } from '../node.ts'
import { sameBytes } from '../overlay/storage.ts'
import type { Beliefs } from './beliefs.ts'
import { type Check, law } from './checker.ts'

type Type = MemberEvent['type']
type Standing = 'unknown' | 'alive' | 'suspect' | 'gone'

/** The allowed events in each state, and the state that each leads to. */
const next: Readonly<Record<Standing, Partial<Record<Type, Standing>>>> = {
  unknown: { join: 'alive' },
  alive: { update: 'alive', suspect: 'suspect', leave: 'gone', fail: 'gone' },
  suspect: { update: 'suspect', alive: 'alive', leave: 'gone', fail: 'gone' },
  gone: { join: 'alive', reap: 'unknown' },
}

export const eventGrammar = law(
  {
    name: 'event-grammar',
    law: 'The events of each member are join, then any updates and suspicions, then leave or fail, then join again or reap',
  },
  (beliefs, check) => {
    const standings = new WeakMap<Machine, Map<string, Standing>>()
    return {
      beforeInput(node, input) {
        if (input.kind !== 'start') return
        const known = new Map<string, Standing>()
        standings.set(node.machine, known)
        for (const { name, status } of beliefs.viewOf(node)?.records.values() ?? [])
          known.set(name, status === 'alive' || status === 'suspect' ? status : 'gone')
        // Starting emits a join event for the member itself, unless it is part of a formed cluster.
        known.delete(beliefs.view.self)
      },
      afterInput(node, input, effects) {
        const known = standings.get(node.machine)
        if (!known) return
        for (const effect of effects) {
          if (effect.kind !== 'event' || effect.event.type === 'conflict') continue
          const { type, member } = effect.event
          const before = known.get(member.name) ?? 'unknown'
          const after = next[before][type]
          check(after !== undefined, node, () => `${type} of ${member.name}, which was ${before}`)
          if (after === 'unknown') known.delete(member.name)
          else known.set(member.name, after ?? (member.status === 'alive' ? 'alive' : before))
        }
        if (input.kind === 'start' && !known.has(beliefs.view.self)) known.set(beliefs.view.self, 'alive')
      },
    }
  },
)

const statusAfter: Partial<Record<Type, string>> = {
  join: 'alive',
  suspect: 'suspect',
  alive: 'alive',
  leave: 'left',
  fail: 'dead',
}

export const eventOrder = law(
  {
    name: 'event-order',
    law: 'An event shows the member as it was at that time, the last event of an input shows its current state, and every status change has an event',
  },
  (beliefs, check) => ({
    afterInput(node, input, effects) {
      const last = new Map<string, MemberEvent>()
      for (const effect of effects) {
        if (effect.kind !== 'event' || effect.event.type === 'conflict') continue
        const { type, member } = effect.event
        last.set(member.name, effect.event)
        const must = statusAfter[type]
        if (must) check(member.status === must, node, () => `${type} shows ${member.name} as ${member.status}`)
      }
      for (const { name, before, after } of beliefs.touched) {
        const event = last.get(name)
        if (!event) {
          const [from, to] = [before?.status, after?.status]
          if (input.kind !== 'start')
            check(from === to, node, () => `${name} went from ${from} to ${to} without an event`)
        } else if (event.type === 'reap')
          check(after === undefined, node, () => `${name} was reaped, but is ${after?.status}`)
        else {
          const { status, incarnation, meta } = event.member
          const isSame =
            after?.status === status &&
            (after.incarnation > incarnation || (after.incarnation === incarnation && sameBytes(after.meta, meta)))
          check(isSame, node, () => {
            const is = `${after?.status}@${after?.incarnation}`
            return `${event.type} shows ${name} as ${status}@${incarnation}; it is ${is}`
          })
        }
      }
    },
  }),
)

interface Request {
  readonly kind: Input['kind']
  /** The deadline on the member's own clock, or `Infinity` if only stream timeouts bound the request. */
  readonly deadlineMs: number
  /** Whether it retries a seed. Those go on for ever, so one may be in flight when a run ends. */
  readonly isRetry: boolean
}

export const requestSettlement = law(
  {
    name: 'request-settlement',
    law: 'Every request settles exactly once, and has a timer for its deadline until then; leaves and metadata updates do not wait when there is no other member, except that a leave waits for push/pulls in flight',
  },
  (beliefs, check) => {
    const pending = new WeakMap<Machine, Map<RequestId, Request>>()
    return {
      beforeInput(node, input, now) {
        if (!('request' in input) || beliefs.viewOf(node)?.stopped) return
        const open = pending.getOrInsertComputed(node.machine, () => new Map<RequestId, Request>())
        const isRetry = input.kind === 'join' && input.purpose === 'retry'
        open.set(input.request, { kind: input.kind, deadlineMs: deadlineOf(input, beliefs, now), isRetry })
      },
      afterInput(node, input, effects) {
        const open = pending.get(node.machine)
        for (const effect of effects) {
          if (effect.kind !== 'settle') continue
          const isOpen = open?.delete(effect.request) ?? false
          // An unknown request is not a violation if it may have been submitted before the checker was attached.
          if (isOpen || beliefs.view.isWhole)
            check(isOpen, node, () => `request ${effect.request} settled, but was not pending`)
        }
        if (input.kind === 'stop') pending.delete(node.machine)
        else if (open && open.size > 0) checkWaiting(node, open, beliefs.view.meetings.size > 0, check)
      },
      end() {
        for (const { node, stopped, life } of beliefs.views()) {
          const open = pending.get(node.machine)
          if (!open || stopped || node.life !== life || node.state === 'crashed') continue
          const kinds = [...open.values()].flatMap(({ kind, isRetry }) => (isRetry ? [] : kind))
          check(kinds.length === 0, node, () => `${kinds.join(', ')} never settled`)
        }
      },
    }
  },
)

function deadlineOf(input: Input, beliefs: Beliefs, now: number): number {
  if (input.kind === 'leave' || input.kind === 'update-meta') return now + input.timeoutMs
  return input.kind === 'ping' ? now + beliefs.setting.tuning.probe.timeoutMs : Number.POSITIVE_INFINITY
}

function checkWaiting(node: SimNode, open: ReadonlyMap<RequestId, Request>, isMeeting: boolean, check: Check): void {
  const next = node.machine.nextDeadline()?.at ?? Number.POSITIVE_INFINITY
  const others = node.machine.memberCount() - (node.machine.self.status === 'alive' ? 1 : 0)
  for (const { kind, deadlineMs } of open.values()) {
    if (deadlineMs < Number.POSITIVE_INFINITY)
      check(next <= deadlineMs, node, () => `${kind} must settle by ${deadlineMs}, but no timer is set before ${next}`)
    if (kind === 'leave' || kind === 'update-meta')
      check(others > 0 || (kind === 'leave' && isMeeting), node, () => `${kind} waits, but there is no other member`)
  }
}

export const quietAfterStop = law(
  {
    name: 'quiet-after-stop',
    law: 'A stopped member has no further effects and no timer; a crashed member receives no input',
  },
  (beliefs, check) => {
    const stopped = new WeakSet<Machine>()
    const crashed = new WeakSet<Machine>()
    return {
      lifecycle(node, what) {
        if (what === 'crash') crashed.add(node.machine)
      },
      afterInput(node, input, effects) {
        if (crashed.has(node.machine)) check(false, node, () => `it received ${input.kind} after its crash`)
        if (input.kind === 'stop') stopped.add(node.machine)
        if (!stopped.has(node.machine)) return
        const timer = node.machine.nextDeadline()?.reason
        check(effects.length === 0 && !timer, node, () => {
          const done = effects.map(({ kind }) => kind).join(', ')
          return `after its stop it did ${done || 'nothing'}, with a timer for ${timer ?? 'nothing'}`
        })
      },
      end() {
        for (const { node } of beliefs.views())
          if (crashed.has(node.machine))
            check(node.state === 'crashed', node, () => `it crashed, but its state is ${node.state}`)
      },
    }
  },
)
