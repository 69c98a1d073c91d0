/** The steps that the parts of a member, such as its store and its messaging, add to its start. */

/** The steps of one part. Each runs for all parts before the next begins. */
export interface StartSteps {
  /** Opens files, before the member listens. */
  open?(): Promise<void> | undefined
  /** Buffers what arrives for the application, before the member listens. */
  hold?(): void
  /** Resolves when the state of the seeds is readable. Runs once, after the first join. */
  loadState?(signal: AbortSignal | undefined): Promise<void>
  /** Resolves when the other members list this one. Runs after each join of a member that was alone. */
  announce?(signal: AbortSignal | undefined): Promise<void>
  /** Delivers what `hold` has buffered. */
  release?(): void
}

export class Startup {
  readonly #parts: StartSteps[] = []
  #hasLoadedState = false
  #isRunning = false

  /** Whether {@link run} is in progress. */
  get isRunning(): boolean {
    return this.#isRunning
  }

  add(steps: StartSteps): void {
    this.#parts.push(steps)
  }

  /** Runs a whole start. `listenAndJoin` starts the member, and tries its seeds. */
  async run(listenAndJoin: () => Promise<unknown>): Promise<void> {
    for (const part of this.#parts) part.hold?.()
    this.#isRunning = true
    try {
      for (const part of this.#parts) await part.open?.()
      await listenAndJoin()
      await this.joined(undefined)
    } finally {
      this.#isRunning = false
      for (const part of this.#parts) part.release?.()
    }
  }

  /** Runs the steps that follow a join. An abort ends the waiting, and is no error. */
  async joined(signal: AbortSignal | undefined): Promise<void> {
    if (!this.#hasLoadedState) for (const part of this.#parts) await part.loadState?.(signal)
    this.#hasLoadedState ||= !signal?.aborted
    for (const part of this.#parts) await part.announce?.(signal)
  }
}
