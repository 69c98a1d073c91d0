/** Loggers that let a test see what a member warns about. */

type Log = (message: string, fields?: Record<string, unknown>) => void

/** Passes warnings and errors to `warn`, and drops the other levels. */
export const warningLogger = (warn: Log) => ({ debug() {}, info() {}, warn, error: warn })

/** Adds the code of each warning and error to `codes`. */
export const codeLogger = (codes: string[]) => warningLogger((_, fields) => void codes.push(String(fields?.code)))
