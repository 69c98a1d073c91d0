/** What a member's moves of one ring are waiting for. A wait that lasts is logged once, and listed as a problem. */
import type { ProblemFields, ProblemLogger } from '@hearsay/runtime'
import type { Timers } from '@hearsay/runtime/internal'

/** How long a wait lasts before it is reported. A restart, or the verdict on a crash, takes less. */
const REPORT_AFTER_MS = 20_000
/** Maximum number of instances or addresses in a message. */
const MAX_NAMED = 10

export const named = (names: readonly string[]): string =>
  `${names.slice(0, MAX_NAMED).join(', ')}${names.length > MAX_NAMED ? ' and others' : ''}`

export interface RingProblem {
  readonly code: ProblemFields['code']
  readonly message: string
}

interface WaitingMember {
  readonly system: Pick<Timers, 'now'>
  readonly logger: Pick<ProblemLogger, 'warn'>
}

export class Waits {
  readonly #key: string
  readonly #member: WaitingMember
  readonly #waits = new Map<string, { readonly sinceMs: number; problem?: RingProblem }>()

  constructor(key: string, member: WaitingMember) {
    this.#key = key
    this.#member = member
  }

  /** Call it for as long as the wait lasts. `subject` identifies the wait, and `message` says what to do about it. */
  note(
    subject: string,
    message: string,
    afterMs: number = REPORT_AFTER_MS,
    code: RingProblem['code'] = 'HEARSAY_RING_WAITING',
  ): void {
    const { system, logger } = this.#member
    const wait = this.#waits.getOrInsertComputed(subject, () => ({ sinceMs: system.now() }))
    if (system.now() - wait.sinceMs < afterMs) return
    if (wait.problem === undefined) logger.warn(message, { ring: this.#key, code })
    wait.problem = { code, message }
  }

  end(subject: string): void {
    this.#waits.delete(subject)
  }

  problems(): RingProblem[] {
    return [...this.#waits.values()].flatMap(({ problem }) => problem ?? [])
  }
}
