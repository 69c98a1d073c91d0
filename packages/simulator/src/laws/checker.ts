/** Checkers: observers that hold every member of a cluster to one law each. */

import type { MemberEvent, Tuning } from '@hearsay/membership'
import type { Effect, Input } from '@hearsay/membership/internal'
import type { Forecast } from '../faults/forecast.ts'
import type { SimNode } from '../node.ts'
import type { Observer } from '../observer.ts'
import type { Beliefs, Touched } from './beliefs.ts'

/** One break of a law. */
export interface Violation {
  readonly checker: string
  /** World time, in milliseconds. */
  readonly atMs: number
  /** Whose machine; `undefined` where it takes the whole cluster to see it. */
  readonly node: string | undefined
  readonly what: string
}

/** Holds a cluster to one law, and remembers when it was broken. */
export interface Checker extends Observer, Required<About> {
  /** How often the law was put to the test. A law that was never tested was never kept. */
  readonly evaluations: number
  /** The first {@link MAX_VIOLATIONS} of them. */
  readonly violations: readonly Violation[]
}

/** Makes a checker for one cluster. All of one cluster share one {@link Beliefs}, which observes first. */
export interface CheckerFactory {
  (beliefs: Beliefs): Checker
  readonly about: About
  /** It promises something within a time; see {@link promise}. */
  readonly isPromise?: boolean
}

export interface About {
  readonly name: string
  /** As a sentence. */
  readonly law: string
  /** @deprecated Empty: numbers of a specification that is not published. */
  readonly invariants: readonly number[]
  /** Which inputs its `afterInput` is for: bits of {@link Interest}. Default: those that change something or tell of it. */
  readonly interest?: number
}

/** For {@link law}: what it needs to know. */
type Statement = Omit<About, 'invariants'> & Partial<About>

/** What may come of an input. Most inputs are a ping or its answer, of which few laws say anything. */
export const Interest = {
  /** A record, the health or a request changed or may have; something was told; a command was given. */
  changes: 1,
  /** A probe began or ended. */
  probes: 2,
  /** A packet was sent. */
  packets: 4,
  /** Answers were heard. */
  answers: 8,
  /** Something was done for another member. */
  relays: 16,
  /** A push/pull began, or a packet was sent that is more than a ping or its answer. */
  news: 32,
} as const

/** One test of the law: `what` is called only where it fails. */
export type Check = (holds: boolean, node: SimNode | undefined, what: () => string) => void

/** What a law watches: all that an observer is told, and one by one what an input touched and led to. */
export interface Watcher extends Observer {
  /** A member that the input was about, or whose record changed. */
  record?(node: SimNode, record: Touched, input: Input, now: number): void
  event?(node: SimNode, event: MemberEvent, input: Input, now: number): void
  sent?(node: SimNode, packet: Extract<Effect, { readonly kind: 'send-packet' }>): void
}

/** Violations that a checker keeps; more would say nothing new. */
export const MAX_VIOLATIONS = 20

/**
 * A checker from its law and what it does with what it sees. A machine that was under way before anybody watched is not judged:
 * what it does may follow from inputs that were not observed.
 */
export const law = (about: Statement, watch: (beliefs: Beliefs, check: Check) => Watcher): CheckerFactory =>
  factory(about, (beliefs, check) =>
    watch(beliefs, (holds, node, what) => {
      const { strangers } = beliefs
      if (strangers.size === 0 || !node || !strangers.has(node.machine)) check(holds, node, what)
    }),
  )

/** A checker for a law that promises something while certain things are well. It needs a forecast, and checks nothing without one. */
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
  const about: About = { invariants: [], ...statement }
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

/** Whether a member runs, is not stalled, and takes part. */
export const isUp = (node: SimNode): boolean =>
  node.running !== undefined && node.state !== 'stalled' && node.machine.self.status === 'alive'

/** Remembers which members are up. Returns a function that gives those that have been up since, without a restart. */
export function witnesses(nodes: readonly SimNode[]): () => SimNode[] {
  const there = nodes.filter(isUp).map((node) => ({ node, life: node.life }))
  return () => there.filter(({ node, life }) => isUp(node) && node.life === life).map(({ node }) => node)
}

/** Checks that are due later, by world time. */
export class Appointments {
  #waiting: { readonly atMs: number; readonly run: () => void }[] = []
  #nextMs = Number.POSITIVE_INFINITY

  make(atMs: number, run: () => void): void {
    this.#waiting.push({ atMs, run })
    this.#nextMs = Math.min(this.#nextMs, atMs)
  }

  /** Runs those that are due. Cheap while none is. */
  keep(nowMs: number): void {
    if (nowMs < this.#nextMs) return
    const due = this.#waiting.filter(({ atMs }) => atMs <= nowMs)
    this.#waiting = this.#waiting.filter(({ atMs }) => atMs > nowMs)
    this.#nextMs = this.#waiting.reduce((next, { atMs }) => Math.min(next, atMs), Number.POSITIVE_INFINITY)
    for (const { run } of due.sort((a, b) => a.atMs - b.atMs)) run()
  }
}

/* How long things may take at most, in milliseconds. */

/** Until gossip has reached all that it reaches: a round for each doubling, and as many again to spare. */
export function gossipBoundMs({ gossip, probe }: Tuning, n: number): number {
  const rounds = 2 * Math.ceil(Math.log2(Math.max(2, n))) + 4
  return rounds * (gossip.intervalMs > 0 ? gossip.intervalMs : probe.intervalMs)
}

/** Until each member has probed all others once, and was answered. */
export function probingBoundMs(tuning: Tuning, n: number): number {
  return (2 * n - 1) * tuning.probe.intervalMs + gossipBoundMs(tuning, n)
}

/** Until all have exchanged states twice: gossip alone may miss a member. */
export function disseminationBoundMs(tuning: Tuning, n: number): number {
  const { intervalMs } = tuning.pushPull
  let factor = 1
  while (32 * 2 ** (factor - 1) < n) factor++
  return gossipBoundMs(tuning, n) + 2 * intervalMs * factor + 2 * tuning.streamTimeoutMs
}

/** The longest that a suspicion lasts. */
export function longestSuspicionMs({ suspicion, probe }: Tuning, n: number): number {
  const scale = Math.floor(Math.max(1, Math.log10(Math.max(1, n))) * 1000) / 1000
  return suspicion.multiplier * scale * probe.intervalMs * suspicion.maxTimeoutMultiplier
}

export const shortestSuspicionMs = (tuning: Tuning, n: number): number =>
  longestSuspicionMs(tuning, n) / tuning.suspicion.maxTimeoutMultiplier

/** Until a crash is known everywhere, with the worst order of probes and the worst health. */
export function detectionBoundMs(tuning: Tuning, n: number): number {
  const { intervalMs, awarenessMaxMultiplier: m } = tuning.probe
  return (2 * n - 1) * intervalMs * m + m * intervalMs + longestSuspicionMs(tuning, n) + disseminationBoundMs(tuning, n)
}

/** Until separated members have found each other again. */
export function reunionBoundMs(tuning: Tuning, n: number): number {
  const doublings = Math.ceil(Math.log2(Math.max(2, n)))
  return 3 * tuning.rejoin.intervalMs * doublings + disseminationBoundMs(tuning, n)
}
