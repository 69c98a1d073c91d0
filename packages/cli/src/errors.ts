/** Errors that end `hearsay` with one sentence on stderr. */

/** Exit statuses of `hearsay`. */
export const exitCodes = {
  ok: 0,
  /** The daemon cannot be reached, or refused. */
  failed: 1,
  /** Wrong arguments. */
  usage: 2,
  /** The key or ring does not exist. */
  notFound: 3,
  /** A conditional write lost: the value has changed. */
  conflict: 4,
  /** `doctor` found a fault. */
  findings: 5,
} as const

/** A failure of `hearsay`. */
export class CommandError extends Error {
  readonly exitCode: number

  constructor(message: string, exitCode: number = exitCodes.failed, options?: ErrorOptions) {
    super(message, options)
    this.name = 'CommandError'
    this.exitCode = exitCode
  }
}
