/** The trace, counts and violations of one run. Each simulation extends it with what its invariants need. */
import { createHash } from 'node:crypto'
import { inspect } from 'node:util'
import type { Violation, World } from '@hearsay/simulator'
import type { TraceLine } from './trace.ts'

export interface JournalResult {
  /** The first violation of each invariant. */
  readonly violations: readonly Violation[]
  readonly lines: readonly TraceLine[]
  readonly counts: Readonly<Record<string, number>>
  /** Digest of the counts and the whole trace, including times. */
  readonly digest: string
}

export class Journal<Checker extends string = string> {
  readonly violations: Violation[] = []
  readonly #lines: TraceLine[] = []
  readonly #counts: Record<string, number> = {}
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  get now(): number {
    return this.#world.now
  }

  trace(text: string, isTraffic = false): void {
    this.#lines.push({ atMs: this.now, text, isTraffic })
  }

  count(name: string, amount = 1): void {
    this.#counts[name] = (this.#counts[name] ?? 0) + amount
  }

  /** Traces every violation, and reports the first of each invariant. */
  violate(checker: Checker | 'no-exception', what: string, atMs = this.now): void {
    this.#lines.push({ atMs, text: `VIOLATED ${checker}: ${what}` })
    if (!this.violations.some((each) => each.checker === checker))
      this.violations.push({ checker, atMs, node: undefined, what })
  }

  require(isTrue: boolean, checker: Checker, what: () => string): void {
    if (!isTrue) this.violate(checker, what())
  }

  /**
   * Runs a scenario. Its exception is a violation, and so is any unhandled rejection in the process, so runs must not
   * overlap.
   */
  async record(scenario: () => Promise<void>): Promise<JournalResult> {
    const fail = (error: unknown): void => this.violate('no-exception', inspect(error))
    process.on('unhandledRejection', fail)
    await scenario().catch(fail)
    process.off('unhandledRejection', fail)
    // An invariant that is checked at the end may report an earlier time.
    const lines = this.#lines.toSorted((a, b) => a.atMs - b.atMs)
    const counts = this.#counts
    const hash = createHash('sha256').update(JSON.stringify([lines, counts]))
    return { violations: this.violations, lines, counts, digest: hash.digest('hex').slice(0, 16) }
  }
}
