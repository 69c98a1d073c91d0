/** Errors that end `hearsayd` or `hearsay run` with one sentence on stderr. */
import { isIPv6 } from 'node:net'

/** Stable codes of {@link StartError}. */
export type StartErrorCode =
  /** Another process has the address of the HTTP API. Fix: stop that process, or change `-server.http-listen-port`. */
  | 'HTTP_ADDRESS_IN_USE'
  /** This host does not have the address of the HTTP API. Fix: change `-server.http-listen-address`. */
  | 'HTTP_ADDRESS_NOT_AVAILABLE'
  /**
   * The system does not let the process use the port of the HTTP API. Fix: change `-server.http-listen-port` to 1024
   * or more.
   */
  | 'HTTP_PERMISSION_DENIED'
  /** The HTTP API cannot be served for another reason. Fix: see the message. */
  | 'HTTP_FAILED'
  /**
   * The member could not be created. The `cause` is the error of the node or of its transport. Fix: see the message.
   */
  | 'NODE_FAILED'
  /** The configuration is invalid. Fix: correct each setting that the message names. */
  | 'CONFIG_INVALID'

/** The daemon cannot start. The message also says what to do. */
export class StartError extends Error {
  readonly code: StartErrorCode
  /** The exit status: 2 for a wrong configuration, else 1. */
  readonly exitCode: 1 | 2

  constructor(code: StartErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'StartError'
    this.code = code
    this.exitCode = code === 'CONFIG_INVALID' ? 2 : 1
  }
}

/** Errors of `listen` by the code of the system. */
const listenErrors: Readonly<Record<string, readonly [code: StartErrorCode, sentence: string]>> = {
  EADDRINUSE: [
    'HTTP_ADDRESS_IN_USE',
    'the port is in use; choose another one with -server.http-listen-port (0 picks a free one)',
  ],
  EACCES: ['HTTP_PERMISSION_DENIED', 'not permitted; choose a port above 1023 with -server.http-listen-port'],
  EADDRNOTAVAIL: [
    'HTTP_ADDRESS_NOT_AVAILABLE',
    'this machine has no such address; choose another one with -server.http-listen-address',
  ],
}

/** A failure to serve HTTP as one sentence that names the flag to change. */
export function listenError(cause: NodeJS.ErrnoException, host: string, port: number): StartError {
  const where = `${host === '' ? 'all addresses' : isIPv6(host) ? `[${host}]` : host}, port ${port}`
  const errno = cause.code === 'EAFNOSUPPORT' ? 'EADDRNOTAVAIL' : String(cause.code)
  const [code, sentence] = listenErrors[errno] ?? ['HTTP_FAILED', cause.message]
  return new StartError(code, `cannot serve HTTP on ${where}: ${sentence}`, { cause })
}
