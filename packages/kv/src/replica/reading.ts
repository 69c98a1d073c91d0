/** Minimum size of a value that is decoded in steps, if its type supports that. */
export const LARGE_VALUE_BYTES = 64 * 1024

/** Returns a previously decoded state, or rethrows the decoder's error. */
export type Content = () => unknown

/** An incremental decoder for a large value. The store may change between steps. */
export class Reading {
  /**
   * Whether each step yields a part to merge immediately. Otherwise only the last step yields content: the whole value.
   */
  readonly isInParts: boolean
  /** Whether decoding has finished or failed. */
  isDone = false
  readonly #begin: () => Iterator<unknown, unknown>
  #steps: Iterator<unknown, unknown> | undefined

  /** `begin` is called with the first {@link step}. */
  constructor(begin: () => Iterator<unknown, unknown>, isInParts = false) {
    this.#begin = begin
    this.isInParts = isInParts
  }

  /**
   * Decodes one step, and returns any content that it completed. A decoder error is returned as content that throws.
   */
  step(): Content | undefined {
    try {
      this.#steps ??= this.#begin()
      const { done, value } = this.#steps.next()
      this.isDone = done === true
      return this.isDone === this.isInParts ? undefined : () => value
    } catch (cause) {
      this.isDone = true
      return () => {
        throw cause
      }
    }
  }
}
