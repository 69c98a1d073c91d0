/** Queries a fault plan for the faults in a time interval. Some invariants hold only while there are none. */
import type { Effect, Input } from '@hearsay/membership/internal'
import { isUp, type SimNode } from '../node.ts'
import type { Observer } from '../observer.ts'
import { endOf, type Fault, type FaultKind, type FaultPlan, healedAt } from './plan.ts'

/** Faults of links, clocks and event loops, which make a live member look dead. */
const disturbing: ReadonlySet<FaultKind> = new Set<FaultKind>([
  'loss',
  'delay',
  'cut',
  'partition',
  'stream-refusal',
  'stream-stall',
  'clock',
  'stall',
])

/** Fault kinds that can cause a suspicion, besides link, clock and event loop faults. */
const harmful: ReadonlySet<FaultKind> = new Set<FaultKind>(['crash', 'leave', 'slander'])

export class Forecast {
  readonly plan: FaultPlan
  /** When the run ends, in world time. */
  readonly endsAtMs: number
  /** When the last fault ends. */
  readonly healedAtMs: number
  /** Returns whether no fault in the plan can cause a member to be suspected, ignoring faults of the kind `except`. */
  isHarmless: (except?: FaultKind) => boolean = isHarmless

  constructor(plan: FaultPlan, endsAtMs: number) {
    this.plan = plan
    this.endsAtMs = endsAtMs
    this.healedAtMs = healedAt(plan)
  }

  /** Returns the faults of the given kinds that overlap a time interval. */
  during(fromMs: number, toMs: number, kinds: ReadonlySet<FaultKind>): Fault[] {
    return this.plan.filter((fault) => kinds.has(fault.kind) && fault.atMs <= toMs && endOf(fault) >= fromMs)
  }

  /**
   * Returns whether an interval is free of link, clock and event loop faults. Members may still join, leave and crash.
   */
  isFair(fromMs: number, toMs: number): boolean {
    return this.during(fromMs, toMs, disturbing).length === 0
  }

  /** Like `isFair`, but allows up to 10% packet loss. */
  isConnected(fromMs: number, toMs: number): boolean {
    return this.during(fromMs, toMs, disturbing).every((fault) => fault.kind === 'loss' && fault.share <= 0.1)
  }

  /** Returns whether the plan contains any of these kinds. */
  has(...kinds: readonly FaultKind[]): boolean {
    return this.plan.some((fault) => kinds.includes(fault.kind))
  }

  /** Faults that cut links. */
  get cuts(): Fault[] {
    return this.plan.filter((fault) => fault.kind === 'cut' || fault.kind === 'partition')
  }
}

/**
 * Tracks which members each process knows and at which address, to decide whether members can find each other at all.
 */
export class Acquaintances implements Observer {
  readonly #known = new WeakMap<object, Map<string, string>>()

  beforeInput(node: SimNode): void {
    if (this.#known.has(node.machine)) return
    const known = node.machine.members().map(({ name, address }): [string, string] => [name, address])
    this.#known.set(node.machine, new Map(known))
  }

  afterInput(node: SimNode, _input: Input, effects: readonly Effect[]): void {
    const known = this.#known.get(node.machine)
    for (const effect of effects) {
      if (effect.kind !== 'event') continue
      const { type, member } = effect.event
      if (type === 'join') known?.set(member.name, member.address)
      // Members do not try to reconnect to a member that left.
      if (type === 'leave') known?.delete(member.name)
    }
  }

  /** Groups the running members into connected components of the "knows" relation. */
  circles(nodes: readonly SimNode[]): SimNode[][] {
    const up = nodes.filter(isUp)
    const circles: SimNode[][] = []
    const seen = new Set<SimNode>()
    for (const first of up) {
      if (seen.has(first)) continue
      const circle = [first]
      seen.add(first)
      for (const node of circle)
        for (const other of up) {
          if (seen.has(other) || !(this.#knows(node, other) || this.#knows(other, node))) continue
          seen.add(other)
          circle.push(other)
        }
      circles.push(circle)
    }
    return circles
  }

  #knows(node: SimNode, other: SimNode): boolean {
    return this.#known.get(node.machine)?.get(other.name) === other.endpoint
  }
}

/** Assigned as an own property of a forecast instead of a method, so that copies made with spread syntax keep it. */
function isHarmless(this: Forecast, except?: FaultKind): boolean {
  return !this.plan.some(({ kind }) => kind !== except && (disturbing.has(kind) || harmful.has(kind)))
}
