/** Checkers: observers that each check one invariant on every member of a cluster. */

import type { MemberEvent, Tuning } from '@hearsay/membership'
import type { Effect, Input } from '@hearsay/membership/internal'
import type { Forecast } from '../faults/forecast.ts'
import { isUp, type SimNode } from '../node.ts'
import type { Observer } from '../observer.ts'
import type { Beliefs, Touched } from './beliefs.ts'
import { Interest } from './interest.ts'

/** One violation of an invariant. */
export interface Violation {
  readonly checker: string
  /** World time, in milliseconds. */
  readonly atMs: number
  /** The member that violated the invariant, or `undefined` for a cluster-wide violation. */
  readonly node: string | undefined
  readonly what: string
}

/** Checks one invariant on a cluster and records its violations. */
export interface Checker extends Observer, Required<About> {
  /** Number of times the invariant was evaluated. An invariant that was never evaluated has not been verified. */
  readonly evaluations: number
  /** The first {@link MAX_VIOLATIONS} violations. */
  readonly violations: readonly Violation[]
}

/** Creates a checker for one cluster. All checkers of a cluster share one {@link Beliefs}, which observes first. */
export interface CheckerFactory {
  (beliefs: Beliefs): Checker
  readonly about: About
  /** Whether this is a liveness property; see {@link promise}. */
  readonly isPromise?: boolean
}

export interface About {
  readonly name: string
  /** The invariant, stated as a sentence. */
  readonly law: string
  /**
   * The inputs for which `afterInput` is called, as {@link Interest} bits. Default: those that cause or report a
   * change.
   */
  readonly interest?: number
}

/** The description passed to {@link law}. */
type Statement = Omit<About, 'invariants'> & Partial<About>

/** Evaluates an invariant once. `what` describes the violation, and is called only if `holds` is false. */
export type Check = (holds: boolean, node: SimNode | undefined, what: () => string) => void

/**
 * The callbacks of a checker: those of an observer, plus one for each record that an input touched and each effect that
 * it caused.
 */
export interface Watcher extends Observer {
  /** Called for each record that the input referred to or changed. */
  record?(node: SimNode, record: Touched, input: Input, now: number): void
  event?(node: SimNode, event: MemberEvent, input: Input, now: number): void
  sent?(node: SimNode, packet: Extract<Effect, { readonly kind: 'send-packet' }>): void
}

/** Violations recorded per checker. */
export const MAX_VIOLATIONS = 20

/**
 * Defines a checker from an invariant and its callbacks. Machines that were already running when observation began are
 * not checked, since their behaviour may depend on unobserved inputs.
 */
export const law = (about: Statement, watch: (beliefs: Beliefs, check: Check) => Watcher): CheckerFactory =>
  factory(about, (beliefs, check) =>
    watch(beliefs, (holds, node, what) => {
      const { strangers } = beliefs
      if (strangers.size === 0 || !node || !strangers.has(node.machine)) check(holds, node, what)
    }),
  )

/**
 * Defines a checker for a liveness property that holds under certain preconditions. It checks nothing without a
 * forecast.
 */
export const promise = (
  about: Statement,
  watch: (beliefs: Beliefs, check: Check, forecast: Forecast) => Watcher,
): CheckerFactory => {
  const make = factory(about, (beliefs, check) => {
    const { forecast } = beliefs.setting
    return forecast ? watch(beliefs, check, forecast) : {}
  })
  return Object.assign(make, { isPromise: true })
}

function factory(statement: Statement, watch: (beliefs: Beliefs, check: Check) => Watcher): CheckerFactory {
  const about: About = statement
  const make = (beliefs: Beliefs): Checker => {
    let evaluations = 0
    const violations: Violation[] = []
    const check: Check = (holds, node, what) => {
      evaluations++
      if (holds || violations.length >= MAX_VIOLATIONS) return
      violations.push({ checker: about.name, atMs: beliefs.worldMs, node: node?.name, what: what() })
    }
    return {
      ...observer(watch(beliefs, check), beliefs),
      ...about,
      interest: about.interest ?? Interest.changes,
      get evaluations() {
        return evaluations
      },
      violations,
    }
  }
  return Object.assign(make, { about })
}

function observer({ record, event, sent, ...rest }: Watcher, beliefs: Beliefs): Observer {
  if (!record && !event && !sent) return rest
  return {
    ...rest,
    afterInput(node, input, effects, now) {
      rest.afterInput?.(node, input, effects, now)
      if (record) for (const touched of beliefs.touched) record(node, touched, input, now)
      if (!event && !sent) return
      for (const effect of effects)
        if (effect.kind === 'event') event?.(node, effect.event, input, now)
        else if (effect.kind === 'send-packet') sent?.(node, effect)
    },
  }
}

/** Snapshots the members that are up. The returned function lists those that are still up and have not restarted. */
export function witnesses(nodes: readonly SimNode[]): () => SimNode[] {
  const there = nodes.filter(isUp).map((node) => ({ node, life: node.life }))
  return () => there.filter(({ node, life }) => isUp(node) && node.life === life).map(({ node }) => node)
}

/* Upper bounds on protocol durations, in milliseconds. */

/** Upper bound for gossip to spread: log2(n) gossip rounds, plus a safety margin. */
export function gossipBoundMs({ gossip, probe }: Tuning, n: number): number {
  const rounds = 2 * Math.ceil(Math.log2(Math.max(2, n))) + 4
  return rounds * (gossip.intervalMs > 0 ? gossip.intervalMs : probe.intervalMs)
}

/** Upper bound for every member to probe all others once and receive their acks. */
export function probingBoundMs(tuning: Tuning, n: number): number {
  return (2 * n - 1) * tuning.probe.intervalMs + gossipBoundMs(tuning, n)
}

/** Upper bound for a change to reach every member. It includes two push/pulls, since gossip alone may miss a member. */
export function disseminationBoundMs(tuning: Tuning, n: number): number {
  const { intervalMs } = tuning.pushPull
  let factor = 1
  while (32 * 2 ** (factor - 1) < n) factor++
  return gossipBoundMs(tuning, n) + 2 * intervalMs * factor + 2 * tuning.streamTimeoutMs
}

/** The maximum duration of a suspicion. */
export function longestSuspicionMs({ suspicion, probe }: Tuning, n: number): number {
  const scale = Math.floor(Math.max(1, Math.log10(Math.max(1, n))) * 1000) / 1000
  return suspicion.multiplier * scale * probe.intervalMs * suspicion.maxTimeoutMultiplier
}

export const shortestSuspicionMs = (tuning: Tuning, n: number): number =>
  longestSuspicionMs(tuning, n) / tuning.suspicion.maxTimeoutMultiplier

/** Upper bound for a crash to be known everywhere, assuming the worst probe order and the worst health score. */
export function detectionBoundMs(tuning: Tuning, n: number): number {
  const { intervalMs, awarenessMaxMultiplier: m } = tuning.probe
  return (2 * n - 1) * intervalMs * m + m * intervalMs + longestSuspicionMs(tuning, n) + disseminationBoundMs(tuning, n)
}

/** Upper bound for separated members to reconnect. */
export function reunionBoundMs(tuning: Tuning, n: number): number {
  const doublings = Math.ceil(Math.log2(Math.max(2, n)))
  return 3 * tuning.rejoin.intervalMs * doublings + disseminationBoundMs(tuning, n)
}
