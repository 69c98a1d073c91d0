/** Sends results from a worker to its parent process. */

/** Sends a message to the parent. Errors are ignored, because the parent may have been terminated with Ctrl-C. */
export const answer = (message: unknown, said: () => void = () => {}): void => {
  process.send?.(message, undefined, undefined, said)
}
