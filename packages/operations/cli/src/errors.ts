/** Errors that end `hearsay` with one sentence on stderr. */

/** Exit statuses of `hearsay`. */
export const exitCodes = {
  ok: 0,
  /** The daemon is unreachable or rejected the request. */
  failed: 1,
  /** Invalid arguments. */
  usage: 2,
  /** The key or ring does not exist. */
  notFound: 3,
  /** Conflict: the value has changed, or the key or instance cannot be removed. */
  conflict: 4,
  /** `doctor` found a fault. */
  findings: 5,
} as const

/** A `hearsay` command failed. */
export class CommandError extends Error {
  readonly exitCode: number

  constructor(message: string, exitCode: number = exitCodes.failed, options?: ErrorOptions) {
    super(message, options)
    this.name = 'CommandError'
    this.exitCode = exitCode
  }
}
