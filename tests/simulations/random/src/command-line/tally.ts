/** Prints and counts the results of checks, in the format that the gate reads. */
export class Tally {
  #passedCount = 0
  #failedCount = 0

  pass(title: string): void {
    this.#passedCount++
    console.log(`ok   ${title}`)
  }

  /** Indents every line of the details, so that they cannot be mistaken for results. */
  fail(title: string, ...details: readonly string[]): void {
    this.#failedCount++
    console.log([`FAIL ${title}`, ...details].join('\n').replaceAll('\n', '\n  '))
  }

  /** Prints the totals, and returns the exit status. */
  finish(): number {
    console.log(`\n${this.#passedCount} passed, ${this.#failedCount} failed`)
    return this.#failedCount > 0 ? 1 : 0
  }
}
