/** Types and helpers for defining a store invariant. */
import { MAX_VIOLATIONS, type Violation } from '@hearsay/simulator'
import type { RunHistory } from '../history.ts'
import type { KvObserver, StoreView } from '../observer.ts'

/** The name and description of an invariant. */
export interface KvAbout {
  readonly name: string
  readonly law: string
}

/** Observes a run, counts the evaluations of its invariant, and records violations. */
export interface KvChecker extends KvObserver, KvAbout {
  readonly evaluations: number
  readonly violations: readonly Violation[]
}

/** Creates the checker of an invariant for one run. */
export interface KvLaw {
  (history: RunHistory): KvChecker
  readonly about: KvAbout
}

/** Evaluates an invariant once. `what` builds the message, and is called only on failure. */
export type KvCheck = (holds: boolean, store: StoreView | undefined, what: () => string) => void

/** Defines an invariant from its description and an observer factory. */
export function kvLaw(about: KvAbout, watch: (history: RunHistory, check: KvCheck) => KvObserver): KvLaw {
  const make = (history: RunHistory): KvChecker => {
    let evaluations = 0
    const violations: Violation[] = []
    const check: KvCheck = (holds, store, what) => {
      evaluations++
      if (holds || violations.length >= MAX_VIOLATIONS) return
      violations.push({ checker: about.name, atMs: history.nowMs, node: store?.member, what: what() })
    }
    return {
      ...watch(history, check),
      ...about,
      get evaluations() {
        return evaluations
      },
      violations,
    }
  }
  return Object.assign(make, { about })
}
