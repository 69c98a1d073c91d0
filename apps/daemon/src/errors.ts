/** Errors that end `hearsayd` or `hearsay run` with one sentence on stderr. */
import { isIPv6 } from 'node:net'

/** Stable codes of {@link StartError}. */
export type StartErrorCode =
  /** The HTTP API's address is in use. Fix: stop the process that uses it, or change `-server.http-listen-port`. */
  | 'HTTP_ADDRESS_IN_USE'
  /** The HTTP API's listen address does not belong to this host. Fix: change `-server.http-listen-address`. */
  | 'HTTP_ADDRESS_NOT_AVAILABLE'
  /**
   * The process lacks permission to bind the HTTP API's port. Fix: set `-server.http-listen-port` to 1024 or higher.
   */
  | 'HTTP_PERMISSION_DENIED'
  /** The HTTP server failed to start for another reason. Fix: see the message. */
  | 'HTTP_FAILED'
  /** The node could not be created. `cause` holds the error from the node or its transport. Fix: see the message. */
  | 'NODE_FAILED'
  /** The configuration is invalid. Fix: correct each setting that the message names. */
  | 'CONFIG_INVALID'

/** The daemon failed to start. The message includes the remedy. */
export class StartError extends Error {
  readonly code: StartErrorCode
  /** The exit status: 2 for an invalid configuration, otherwise 1. */
  readonly exitCode: 1 | 2

  constructor(code: StartErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'StartError'
    this.code = code
    this.exitCode = code === 'CONFIG_INVALID' ? 2 : 1
  }
}

/** Whether a leave has failed because this member's writes are neither saved nor confirmed. */
export const isLoss = (error: unknown): error is Error => Object(error).code === 'WRITES_UNCONFIRMED'

/** The `StartError` code and message for each system error code of `listen`. */
const listenErrors: Readonly<Record<string, readonly [code: StartErrorCode, sentence: string]>> = {
  EADDRINUSE: [
    'HTTP_ADDRESS_IN_USE',
    'the port is in use; choose another one with -server.http-listen-port (0 picks a free one)',
  ],
  EACCES: [
    'HTTP_PERMISSION_DENIED',
    'permission denied: the port is below 1024, or the system has reserved it; choose another one with -server.http-listen-port',
  ],
  EADDRNOTAVAIL: [
    'HTTP_ADDRESS_NOT_AVAILABLE',
    'this machine has no such address; choose another one with -server.http-listen-address',
  ],
  ENOTFOUND: [
    'HTTP_ADDRESS_NOT_AVAILABLE',
    'the name could not be resolved; check it and the name server, or give an IP address with -server.http-listen-address',
  ],
}

/** Converts an HTTP listen error to a `StartError` whose message names the flag to change. */
export function listenError(cause: NodeJS.ErrnoException, host: string, port: number): StartError {
  const where = `${host === '' ? 'all addresses' : isIPv6(host) ? `[${host}]` : host}, port ${port}`
  const errno =
    cause.syscall === 'getaddrinfo' ? 'ENOTFOUND' : cause.code === 'EAFNOSUPPORT' ? 'EADDRNOTAVAIL' : String(cause.code)
  const [code, sentence] = listenErrors[errno] ?? ['HTTP_FAILED', cause.message]
  return new StartError(code, `cannot serve HTTP on ${where}: ${sentence}`, { cause })
}
