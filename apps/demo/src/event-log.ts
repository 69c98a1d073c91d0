import { duration } from './duration.ts'

export interface LogLine {
  /** Milliseconds since the epoch. */
  readonly at: number
  readonly text: string
}

interface Expectation {
  readonly text: string
  readonly isTrue: () => boolean
  readonly isMoot: () => boolean
  readonly since: number
}

/** Maximum number of lines kept in the demo's event log. */
const MAX_LINES = 100

/** The demo's event log. It also measures how long the cluster takes to reach an expected state. */
export class EventLog {
  readonly lines: LogLine[] = []
  readonly #now: () => number
  readonly #onChange: () => void
  #expected: Expectation[] = []

  constructor(now: () => number, onChange: () => void) {
    this.#now = now
    this.#onChange = onChange
  }

  add(text: string): void {
    this.lines.push({ at: this.#now(), text })
    if (this.lines.length > MAX_LINES) this.lines.shift()
    this.#onChange()
  }

  /**
   * Logs the time until `isTrue` holds, unless it holds already or `isMoot` holds first. Replaces a pending expectation
   * with the same text.
   */
  expect(text: string, isTrue: () => boolean, isMoot: () => boolean = () => false): void {
    this.forget(text)
    if (!isTrue()) this.#expected.push({ text, isTrue, isMoot, since: this.#now() })
  }

  isExpecting(text: string): boolean {
    return this.#expected.some((each) => each.text === text)
  }

  /** Cancels the pending expectation with this text. */
  forget(text: string): void {
    this.#expected = this.#expected.filter((each) => each.text !== text)
  }

  /** Cancels all pending expectations. */
  forgetAll(): void {
    this.#expected = []
  }

  /** Logs and removes the expectations that now hold. Call it after every state change. */
  check(): void {
    this.#expected = this.#expected.filter(({ isMoot }) => !isMoot())
    const reached = this.#expected.filter(({ isTrue }) => isTrue())
    this.#expected = this.#expected.filter((each) => !reached.includes(each))
    for (const { text, since } of reached) this.add(`${text} after ${duration(this.#now() - since)}`)
  }
}
