/** The error for an invalid command line. */

/** An invalid command line. The message is printed for the user, and the exit status is 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError'
}

/**
 * Whether `error` is a `UsageError` or a `parseArgs` error. Compares names, because each command bundles its own copy
 * of the class.
 */
export const isUsageError = (error: unknown): error is Error =>
  error instanceof Error &&
  (error.name === 'UsageError' || String((error as NodeJS.ErrnoException).code).startsWith('ERR_PARSE_ARGS_'))
