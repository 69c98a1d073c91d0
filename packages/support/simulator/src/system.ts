/** The only place of this package that touches the real event loop. */

/** Resolves after all pending promise callbacks have run. */
export const afterPromises = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
