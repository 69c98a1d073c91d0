/** The storage that keeps the incarnation across restarts. */

/**
 * Persists the incarnation across restarts. If either method rejects, its error becomes the `cause` of the resulting
 * `MemberlistError`.
 */
export interface IncarnationStore {
  /** Returns the last saved incarnation, or `undefined` if there is no usable one. */
  load(): Promise<number | undefined>
  /** Saves an incarnation durably: once the promise resolves, `load` must return it even after a crash. */
  save(incarnation: number): Promise<void>
}
