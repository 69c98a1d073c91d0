/** Sends results from a worker to its parent process. */

/** Sends a message to the parent. Errors are ignored, because the parent may have been terminated with Ctrl-C. */
export const answer = (message: unknown): void => {
  process.send?.(message, undefined, undefined, () => {})
}
