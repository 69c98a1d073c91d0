/** The list of built-in invariants, and the observer that checks them on a cluster. */
import type { Effect, Input } from '@hearsay/membership/internal'
import type { LifecycleStep, SimNode } from '../node.ts'
import { type Observer, Observers } from '../observer.ts'
import { Beliefs, type Setting } from './beliefs.ts'
import type { Checker, CheckerFactory, Violation } from './checker.ts'
import * as convergence from './convergence.ts'
import * as detection from './detection.ts'
import * as events from './events.ts'
import * as gossip from './gossip.ts'
import * as probing from './probing.ts'
import * as records from './records.ts'
import * as suspicion from './suspicion.ts'

const isLaw = (value: object): value is CheckerFactory => 'about' in value

/** All built-in invariants. */
export const allLaws: readonly CheckerFactory[] = [records, suspicion, probing, gossip, events, detection, convergence]
  .flatMap((file): object[] => Object.values(file))
  .filter(isLaw)

/**
 * Combines the checkers of one cluster into a single observer. Inputs are reported with the time of the member's own
 * clock.
 */
export class Laws extends Observers {
  readonly beliefs: Beliefs
  readonly checkers: readonly Checker[]
  /**
   * The `afterInput` callbacks, cached by the input's {@link Interest} bits. Most inputs concern only two or three
   * checkers.
   */
  readonly #after = new Map<number, readonly NonNullable<Observer['afterInput']>[]>()

  constructor(setting: Setting, factories: readonly CheckerFactory[] = allLaws) {
    super()
    this.beliefs = new Beliefs(setting)
    this.checkers = factories.map((factory) => factory(this.beliefs))
    for (const checker of this.checkers) this.add(checker)
  }

  /** All violations, in chronological order. */
  get violations(): readonly Violation[] {
    return this.checkers.flatMap(({ violations }) => violations).sort((a, b) => a.atMs - b.atMs)
  }

  override beforeInput(node: SimNode, input: Input, now: number): void {
    const ownMs = this.#own(node, now)
    this.beliefs.beforeInput(node, input)
    super.beforeInput(node, input, ownMs)
  }

  override afterInput(node: SimNode, input: Input, effects: readonly Effect[], now: number): void {
    const ownMs = this.#own(node, now)
    this.beliefs.afterInput(node, input, effects, ownMs)
    const { facts } = this.beliefs
    const interested = this.#after.get(facts) ?? this.#interestedIn(facts)
    for (let at = 0; at < interested.length; at++) interested[at]!(node, input, effects, ownMs)
  }

  #interestedIn(facts: number): readonly NonNullable<Observer['afterInput']>[] {
    const interested = this.checkers.flatMap(({ afterInput, interest }) =>
      afterInput && (interest & facts) !== 0 ? [afterInput] : [],
    )
    this.#after.set(facts, interested)
    return interested
  }

  /** Runs due checks, and returns the time on the member's own clock, which its deadlines and snapshots use. */
  #own(node: SimNode, now: number): number {
    this.beliefs.worldMs = now
    this.beliefs.appointments.keep(now)
    return node.running?.now() ?? now
  }

  override lifecycle(node: SimNode, what: LifecycleStep, now: number): void {
    this.beliefs.worldMs = now
    super.lifecycle(node, what, now)
  }

  override end(now: number): void {
    this.beliefs.worldMs = now
    this.beliefs.appointments.keep(now)
    super.end(now)
  }
}

/** The fingerprint by which two runs of the same seed are compared. */
export interface RunPrint {
  readonly hash: string
  readonly count: number
}

/** Calls `run` twice and compares the fingerprints. Returns `undefined` if they are equal. */
export function determinism(run: () => RunPrint): Violation | undefined {
  const [first, second] = [run(), run()]
  if (first.hash === second.hash && first.count === second.count) return undefined
  return {
    checker: 'determinism',
    atMs: 0,
    node: undefined,
    what: `two runs of one seed differ: ${first.hash} after ${first.count} records, ${second.hash} after ${second.count}`,
  }
}
