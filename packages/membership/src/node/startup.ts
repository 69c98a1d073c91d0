/** The steps that the parts of a member, such as its store and its messaging, add to its start. */

/** The steps of one part. Each runs for all parts before the next begins. */
export interface StartSteps {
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

  add(steps: StartSteps): void {
    this.#parts.push(steps)
  }

  /** Runs a whole start. `listenAndJoin` starts the member, and tries its seeds. */
  async run(listenAndJoin: () => Promise<unknown>): Promise<void> {
    for (const part of this.#parts) part.hold?.()
    try {
      await listenAndJoin()
      await this.joined(undefined)
    } finally {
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
