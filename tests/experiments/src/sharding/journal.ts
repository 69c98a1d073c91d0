/** The trace, counters and violations of one run. */
import { createHash } from 'node:crypto'
import { inspect } from 'node:util'
import type { Violation, World } from '@hearsay/simulator'

export interface TrialResult {
  readonly violations: readonly Violation[]
  readonly trace: readonly string[]
  readonly digest: string
  readonly counts: Readonly<Record<string, number>>
}

export const described = ({ checker, atMs, what }: Violation): string => `${checker} at ${atMs.toFixed(1)} ms: ${what}`

/** Prints the trace of a run, and returns the exit status. */
export function printTrace({ trace, violations }: TrialResult): number {
  for (const line of [...trace, ...violations.map(described)]) console.log(line)
  return violations.length > 0 ? 1 : 0
}

export class Journal {
  readonly violations: Violation[] = []
  readonly trace: string[] = []
  readonly counts: Record<string, number> = {}
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  get now(): number {
    return this.#world.now
  }

  note(text: string): void {
    this.trace.push(`${this.#world.now.toFixed(1).padStart(9)}  ${text}`)
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1
  }

  /** Records the first violation of each invariant. */
  require(isTrue: boolean, checker: string, what: () => string): void {
    if (isTrue || this.violations.some((each) => each.checker === checker)) return
    this.violations.push({ checker, atMs: this.#world.now, node: undefined, what: what() })
    this.note(`VIOLATED ${checker}: ${what()}`)
  }

  /** Runs a scenario. Its exception, or any unhandled rejection in the process, is a violation. */
  async record(scenario: () => Promise<void>): Promise<TrialResult> {
    const fail = (error: unknown): void => this.require(false, 'no-exception', () => inspect(error))
    process.on('unhandledRejection', fail)
    await scenario().catch(fail)
    process.off('unhandledRejection', fail)
    const { violations, trace, counts } = this
    return { violations, trace, counts, digest: createHash('sha256').update(trace.join()).digest('hex').slice(0, 16) }
  }
}
