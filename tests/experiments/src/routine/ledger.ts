/** Records what the applications observe, outside the nodes, and collects the violations. */
import type { Violation, World } from '@hearsay/simulator'

export interface RoutineViolation extends Violation {
  readonly checker:
    | 'no-warning'
    | 'no-gap'
    | 'no-loss'
    | 'no-slow-call'
    | 'no-failed-call'
    | 'converges'
    | 'fails-over'
    | 'whole-ring'
    | 'no-exception'
}

export class Ledger {
  readonly violations: RoutineViolation[] = []
  readonly lines: { readonly atMs: number; readonly text: string }[] = []
  readonly counts: Record<string, number> = {}
  /** The database of the sharded state. */
  readonly rows = new Map<string, readonly string[]>()
  /** For each acknowledged sharded call, its key and the process that ran it. */
  readonly appends = new Map<string, { readonly key: string; readonly holder: string; readonly atMs: number }>()
  /** The acknowledged writes to the store. */
  readonly writes = new Map<string, { readonly writer: string; readonly atMs: number }>()
  /** The labels of the processes that have crashed, with the time. */
  readonly crashes = new Map<string, number>()
  lastStartAtMs = 0
  lastVerdictAtMs = 0
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  get now(): number {
    return this.#world.now
  }

  trace(text: string): void {
    this.lines.push({ atMs: this.now, text })
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1
  }

  /** Records the first violation of each invariant. */
  violate(checker: RoutineViolation['checker'], what: string): void {
    this.trace(`VIOLATION ${checker}: ${what}`)
    if (!this.violations.some((each) => each.checker === checker))
      this.violations.push({ checker, atMs: this.now, node: undefined, what })
  }

  hasCrashSince(sinceMs: number, untilMs: number = this.now): boolean {
    return [...this.crashes.values()].some((atMs) => atMs >= sinceMs && atMs <= untilMs)
  }

  /** Whether a process crashed within `windowMs` after a time, and so may have been the only one with some data. */
  crashedSoonAfter(label: string, atMs: number, windowMs: number): boolean {
    return (this.crashes.get(label) ?? Infinity) <= atMs + windowMs
  }
}
