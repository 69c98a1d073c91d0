/**
 * Checks a history against the guarantees of `docs/messages.md`, `topics.md` and `presence.md`, without inspecting node
 * internals.
 */
import type { Violation } from '@hearsay/simulator'
import { timeText } from '../harness/trace.ts'
import { HANG_MS, REQUEST_TIMEOUT_MS } from './application.ts'
import { episodeText } from './case.ts'
import type { Call, History, Listener, Member, Period } from './history.ts'

/** Time allowed for full recovery after membership has converged again. */
export const SETTLE_MS = 12_000

/** Maximum duration of an operation that no fault affects. */
const PROMPT_MS = 1000
/**
 * The time to route around a broken link, and to notice that a member is unreachable: 1.5 s of silence, then 3 s
 * without a connection.
 */
const RECOVERY_MS = 5000
const RETENTION_MS = 60_000
const STUCK_MS = 30_000
/** The longest documented wait of each call. */
const LIMITS_MS: Readonly<Record<Call['kind'], number>> = {
  publish: 3500,
  subscribe: 3500,
  broadcast: RECOVERY_MS,
  request: REQUEST_TIMEOUT_MS + 1,
  // `flushTimeoutMs` and `goodbyeTimeoutMs`.
  leave: 30_000,
}

export interface DeliveryViolation extends Violation {
  readonly checker: keyof typeof invariants | 'no-exception'
}

type Finding = readonly [atMs: number, what: string]

const invariants = {
  *'once-in-order'({ listeners, calls, handled }) {
    for (const listener of listeners) {
      const last = new Map<Member, number>()
      for (const { call, atMs } of listener.messages) {
        const { caller } = calls[call]!
        if (call <= (last.get(caller) ?? -1))
          yield [atMs, `${listenerText(listener)} got ${callText(calls[call]!)} after call ${last.get(caller)}`]
        last.set(caller, call)
      }
    }
    const seen = new Set<number>()
    for (const call of handled) {
      if (seen.has(call)) yield [calls[call]!.startMs, `${callText(calls[call]!)} was handled twice`]
      seen.add(call)
    }
  },

  *'delivered-or-gap'(history) {
    for (const { listener, call, arrivalMs } of owedMessages(history)) {
      const { caller, startMs } = call
      const period = history.periods.find(({ endMs }) => startMs < endMs)
      if (arrivalMs < Infinity || !period || Math.min(listener.untilMs, listener.member.stopMs) < period.endMs) continue
      // A crash loses the calls in flight, and one inside a fault is beyond the failure model.
      if (
        caller.hasCrashed &&
        (call.endMs === Infinity || (caller.stopMs < period.endMs && separates(period, caller, listener.member)))
      )
        continue
      // One gap can cover several senders that have stopped, or whose gaps were queued for a busy listener.
      const mayNameOther = caller.stopMs < period.endMs || isQueued(listener)
      const isGap = ({ from, atMs }: Listener['gaps'][number]): boolean =>
        atMs >= startMs && atMs <= period.endMs && (from === caller.name || mayNameOther)
      if (!listener.gaps.some(isGap))
        yield [startMs, `${listenerText(listener)} got neither ${callText(call)} nor a gap`]
    }
  },

  *'resolved-arrives'({ floods }) {
    for (const { member, atMs, lostCount } of floods)
      if (lostCount > 0) yield [atMs, `the full queue of ${member.label} dropped ${lostCount} resolved messages`]
  },

  *'no-needless-gap'({ listeners, periods, members }) {
    for (const listener of listeners)
      for (const { from, atMs } of listener.gaps) {
        const period = periods.find(({ startMs, endMs }) => startMs <= atMs && atMs <= endMs)
        const senders = members.filter(({ name, isJob }) => name === from || isJob)
        // A sender whose exit was never observed may be presumed running until this member returns from a later fault.
        const hasVanished = (sender: Member): boolean =>
          periods.some(
            (each) => sender.stopMs < atMs && each.changed.includes(sender) && separates(each, sender, listener.member),
          )
        const isPossible = (sender: Member): boolean =>
          period !== undefined &&
          (mayLose(period, sender, listener.member) || (isIsolating(period) && hasVanished(sender)))
        if (!senders.some(isPossible))
          yield [atMs, `${listenerText(listener)} got a gap from ${from}, although nothing can have been lost`]
      }
  },

  *'bounded-wait'({ calls, periods, now }) {
    for (const call of calls) {
      const { kind, caller, channel, startMs, error } = call
      const endMs = Math.min(call.endMs, caller.hasCrashed ? caller.stopMs : now)
      const overlapping = periods.filter((period) => period.startMs <= endMs && startMs <= period.endMs)
      // A paused process sees the outcome only when it resumes.
      const pause = overlapping.find((period) => isPaused(period, caller) && startMs < period.healMs)
      const waitedMs = endMs - (pause?.healMs ?? startMs)
      const hasBackpressure = overlapping.some(
        ({ episode }) => channel === 're-entrant' && episode.change.kind === 'burst' && episode.fault.kind !== 'none',
      )
      // An unreachable member delays a publisher once, not with every message.
      const isFirst = overlapping.some(({ changesMs, healMs }) =>
        [...changesMs, healMs].some((atMs) => atMs <= endMs && startMs <= atMs + RECOVERY_MS),
      )
      const limitMs = hasBackpressure
        ? STUCK_MS + LIMITS_MS[kind]
        : kind === 'publish' && !isFirst
          ? PROMPT_MS
          : LIMITS_MS[kind]
      if (waitedMs > limitMs)
        yield [startMs, `${callText(call)} waited ${timeText(waitedMs)}, more than ${timeText(limitMs)}`]
      if (error !== undefined && kind !== 'request' && endMs < caller.stopMs)
        yield [startMs, `${callText(call)} rejected with ${error}`]
    }
  },

  *'messages-flow'(history) {
    for (const { listener, call, arrivalMs } of owedMessages(history)) {
      if (isQueued(listener)) continue
      const dueMs = deadline(history, call.caller, listener.member, call.startMs)
      if (arrivalMs > dueMs && listener.untilMs > dueMs)
        yield [call.startMs, `${listenerText(listener)} did not have ${callText(call)} by ${timeText(dueMs)}`]
    }
  },

  *'requests-work'(history) {
    for (const call of history.calls) {
      const { caller, target, startMs, endMs, error } = call
      if (target === undefined) continue
      const dueMs = deadline(history, caller, target, startMs)
      // Until a broken link is bypassed, a request may also be rejected.
      if (endMs > dueMs || (error !== undefined && dueMs === startMs + PROMPT_MS))
        yield [startMs, `${callText(call)} ended at ${timeText(endMs)} with ${error ?? 'its response'}`]
    }
  },

  *'state-spreads'(history) {
    for (const writer of history.members) {
      const goneMs = history.periods.find(({ agreedMs }) => agreedMs >= writer.stopMs)?.agreedMs ?? Infinity
      for (const { member, atMs, presence, store } of history.readings) {
        const users = presence.get(writer.label) ?? []
        const stored = store.get(writer.label) ?? -1
        const text = `${member.label} reads the users [${users}] and the stored version ${stored} of ${writer.label}`
        if (atMs > goneMs + SETTLE_MS && users.length > 0) yield [atMs, `${text}, which has stopped`]
        const due = writer.versionsMs.findLastIndex((writtenMs) => writtenMs < atMs - PROMPT_MS)
        if (due < 0 || deadline(history, writer, member, atMs - PROMPT_MS) > atMs) continue
        if (stored < due || users.length === 0 || users.some((user) => user < due)) yield [atMs, `${text}, not ${due}`]
      }
    }
  },

  *reported({ readings, periods, members }) {
    for (const period of periods) {
      const { episode, addresses, changesMs, healMs, endMs } = period
      for (const { member, atMs, problems } of readings) {
        if (atMs < period.startMs || atMs > endMs) continue
        const text = `${member.label} has the problems [${problems.join('; ')}]`
        if (atMs > endMs - PROMPT_MS && problems.length > 0) yield [atMs, `${text} after everything has healed`]
        if (episode.change.kind === 'hang' && member === period.changed[0]) {
          const hungMs = atMs - changesMs[1]!
          const isDue = hungMs > STUCK_MS + PROMPT_MS && hungMs < HANG_MS
          if (isDue && !text.includes('HEARSAY_CONSUMER_STALLED')) yield [atMs, `${text} while a listener hangs`]
        }
        if (episode.fault.kind !== 'link' || atMs >= healMs || !addresses.includes(member.address)) continue
        if (changesMs.some((changeMs) => changeMs <= atMs && atMs <= changeMs + RECOVERY_MS + PROMPT_MS)) continue
        const peer = members.find(
          (other) => separates(period, member, other) && other.readyMs <= atMs && atMs < other.stopMs,
        )
        if (peer && !problems.some((problem) => problem.includes(peer.name)))
          yield [atMs, `${text} while its link to ${peer.name} is broken`]
      }
    }
  },
} satisfies Record<string, (history: History) => Generator<Finding, void>>

/** Returns the earliest violation of each invariant. */
export function judge(history: History): DeliveryViolation[] {
  return Object.entries(invariants).flatMap(([name, check]) => {
    const [first] = [...check(history)].sort(([a], [b]) => a - b)
    if (first === undefined) return []
    const [atMs, text] = first
    const period = history.periods.find(({ endMs }) => atMs <= endMs)
    const what = period ? `${text} (${episodeText(period.episode)}, from ${timeText(period.startMs)})` : text
    return [{ checker: name as keyof typeof invariants, atMs, node: undefined, what }]
  })
}

/** Yields every message that was sent after a listener was established, with its arrival time at that listener. */
function* owedMessages({
  listeners,
  calls,
}: History): Generator<{ listener: Listener; call: Call; arrivalMs: number }> {
  for (const listener of listeners) {
    const arrivals = new Map(listener.messages.map(({ call, atMs }) => [call, atMs]))
    for (const [index, call] of calls.entries()) {
      if (call.channel !== listener.channel || call.startMs <= listener.sinceMs) continue
      // A listener can still publish while its member leaves. If that call fails, delivery is not guaranteed.
      if (call.error !== undefined || (call.kind === 'broadcast' && call.caller === listener.member)) continue
      yield { listener, call, arrivalMs: arrivals.get(index) ?? Infinity }
    }
  }
}

/** Whether a listener is slow or re-entrant, so that its messages are queued. */
const isQueued = ({ channel }: Listener): boolean => channel === 'slow' || channel === 're-entrant'

/** Whether the fault can get a member declared dead. */
const isIsolating = ({ episode: { fault } }: Period): boolean => fault.kind === 'partition' || fault.kind === 'pause'

const isPaused = ({ episode, addresses }: Period, { address }: Member): boolean =>
  episode.fault.kind === 'pause' && addresses.includes(address)

/** Whether the fault prevents two processes from communicating directly. */
function separates({ episode, addresses }: Period, a: Member, b: Member): boolean {
  const [hasA, hasB] = [addresses.includes(a.address), addresses.includes(b.address)]
  return episode.fault.kind === 'link' ? hasA && hasB && a.address !== b.address : hasA !== hasB
}

/** Whether a receiver may have missed a sender's messages in this period, or cannot rule out a loss. */
function mayLose(period: Period, sender: Member, receiver: Member): boolean {
  const { episode, changed } = period
  const { fault, change, durationMs } = episode
  // A partitioned witness detects a crash at a different time, and the receiver cannot determine which of them was
  // disconnected.
  if (sender.hasCrashed && changed.includes(sender) && fault.kind !== 'none') return true
  // A returning member can report to a successor that its predecessor is alive, and nothing disproves that until it is
  // corrected.
  if (isIsolating(period) && sender !== receiver && changed.includes(sender) && changed.includes(receiver)) return true
  if (!separates(period, sender, receiver)) return false
  // A broken link is bypassed, and a paused sender sends nothing that could expire.
  if (durationMs > RETENTION_MS && fault.kind !== 'link' && !isPaused(period, sender)) return true
  if (change.kind === 'burst') return false
  return changed.includes(receiver) || (change.kind !== 'resubscribe' && changed.includes(sender))
}

/**
 * Deadline by which an operation that starts at `startMs` must reach the other process, or `Infinity` if a fault
 * excuses it.
 */
function deadline({ periods, now }: History, from: Member, to: Member, startMs: number): number {
  let dueMs = startMs + PROMPT_MS
  if (startMs < Math.max(from.readyMs, to.readyMs) + PROMPT_MS) return Infinity
  for (const period of periods) {
    const { episode, changesMs, healMs, agreedMs } = period
    if (dueMs < period.startMs || startMs > agreedMs + RECOVERY_MS || episode.fault.kind === 'none') continue
    if (episode.fault.kind !== 'link') {
      // After the partition heals, suspicions from the other side can also affect members that were never separated.
      if (separates(period, from, to) || isPaused(period, from) || dueMs >= healMs) return Infinity
    } else if (separates(period, from, to))
      // A change may remove the member that relays.
      for (const changeMs of changesMs) if (changeMs <= dueMs) dueMs = Math.max(dueMs, changeMs + RECOVERY_MS)
  }
  return dueMs < Math.min(from.stopMs, to.stopMs, now) ? dueMs : Infinity
}

const callText = ({ caller, text }: Call): string => `${caller.label}'s ${text}`
const listenerText = ({ member, channel }: Listener): string => `the ${channel} listener of ${member.label}`
