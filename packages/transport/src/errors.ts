import { brandError, isAccessDenied, permissionRemedy } from '@hearsay/runtime/internal'

/** Stable codes of {@link TransportError}. */
export type TransportErrorCode =
  /**
   * Another process is listening on the address. Fix: stop that process, or set another `bindPort`; 0 picks a free one.
   */
  | 'ADDRESS_IN_USE'
  /** Every port of `bindPortRange` is in use. Fix: widen the range to twice the number of processes on a host. */
  | 'PORT_RANGE_FULL'
  /**
   * This host does not have the address, or does not support IPv6. Fix: set `bindAddress` to a local address, or to
   * `0.0.0.0` for all interfaces.
   */
  | 'ADDRESS_NOT_AVAILABLE'
  /**
   * This process is not permitted to bind the port, or the system has reserved it. Fix: set another `bindPort`, of 1024
   * or higher, or grant the permission. Under the permission model of Node.js, add `--allow-net`.
   */
  | 'PERMISSION_DENIED'
  /** No interface has an address that peers could use. Fix: set `advertiseAddress`, or bind a specific address. */
  | 'NO_ADVERTISABLE_ADDRESS'
  /**
   * An address is not an IP address or has no port, or `advertiseAddress` does not select exactly one bound address.
   * Fix: correct the address.
   */
  | 'INVALID_ADDRESS'
  /** An option name is unknown. Fix: use the name that the message suggests. */
  | 'OPTION_UNKNOWN'
  /** An option is out of range. Fix: see the message. */
  | 'OPTION_INVALID'
  /** The connection attempt timed out. Fix: check that the peer is running, and open its port for TCP. */
  | 'DIAL_TIMEOUT'
  /** Nothing is listening at the address. Fix: start that member, or correct the port. */
  | 'DIAL_REFUSED'
  /**
   * The address is unreachable, or too many dials are queued; the message says which. Fix: check the route, or wait for
   * pending dials to finish.
   */
  | 'DIAL_FAILED'
  /** A certificate, key or other TLS option is invalid. Fix: see the message. */
  | 'TLS_INVALID'
  /** The TLS handshake failed; the message says why. Fix: compare the certificates of both sides. */
  | 'TLS_FAILED'
  /** The call was aborted by its signal. Fix: no action is needed. */
  | 'ABORTED'
  /** The transport or stream is closed. Fix: dial again if this was unintended. */
  | 'CLOSED'
  /** `listen` or a stream's `receive` was called twice. Fix: call each only once. */
  | 'ALREADY_STARTED'

/** An error from a transport operation. The message is one sentence that names the address. */
export class TransportError extends Error {
  static {
    brandError(TransportError, 'TransportError')
  }

  readonly code: TransportErrorCode
  readonly address: string | undefined
  /** @internal Set if either side has rejected the other's certificate. A hang-up does not show that. */
  declare isCertificateRejected?: true

  constructor(code: TransportErrorCode, message: string, address?: string, options?: ErrorOptions) {
    super(message, options)
    this.name = 'TransportError'
    this.code = code
    this.address = address
  }
}

export const invalidAddress = (to: string): TransportError =>
  new TransportError('INVALID_ADDRESS', `${JSON.stringify(to)} is not an IP address with a port.`, to)

export const notOpen = (to?: string): TransportError => new TransportError('CLOSED', 'The transport is not open.', to)

export const dialAborted = (to: string, signal: AbortSignal): TransportError =>
  new TransportError('ABORTED', `Dialling ${to} was aborted.`, to, { cause: signal.reason })

const openPort = 'start that member, or open its port for TCP'

export const dialTimedOut = (to: string, timeoutMs: number): TransportError =>
  new TransportError('DIAL_TIMEOUT', `${to} did not answer within ${timeoutMs} ms; ${openPort}`, to)

export function dialRefused(to: string, cause?: unknown): TransportError {
  const message = `${to} refused the connection: nothing is listening there; start that member, or correct the port${bindHint(to)}`
  return new TransportError('DIAL_REFUSED', message, to, { cause })
}

/** Returns a hint for the case that the peer is running but is not listening on this address. */
function bindHint(to: string): string {
  if (to.startsWith('127.') || to.startsWith('[::1]')) return ''
  // By default, a dual-stack member listens only on IPv4.
  const [what, value] = to.startsWith('[') ? ['IPv6, too', '::'] : ['this address', '0.0.0.0']
  return `; if it is running, make it listen on ${what} (bindAddress, -memberlist.bind-addr=${value})`
}

/** Converts a system error from a dial to a {@link TransportError}. */
export function dialFailed(to: string, cause: unknown): TransportError {
  const code = systemCode(cause)
  if (code === 'ECONNREFUSED') return dialRefused(to, cause)
  if (code === 'ETIMEDOUT')
    return new TransportError(
      'DIAL_TIMEOUT',
      `${to} did not answer: the connection attempt timed out; ${openPort}`,
      to,
      { cause },
    )
  if (code === 'EHOSTUNREACH' || code === 'ENETUNREACH') {
    const what =
      'no machine has this address, there is no route to it, or a firewall rejects it; correct the address, or check the network'
    return new TransportError('DIAL_FAILED', `${to} cannot be reached: ${what}`, to, { cause })
  }
  return new TransportError('DIAL_FAILED', `${to} cannot be reached: ${code}`, to, { cause })
}

export const alreadyReceiving = (remote: string): TransportError =>
  new TransportError('ALREADY_STARTED', `receive was already called on the stream with ${remote}.`)

export const closedEarly = (remote: string): TransportError =>
  new TransportError('CLOSED', `The stream with ${remote} was closed before both ends finished.`, remote)

/** Converts a system error from binding `address` to a {@link TransportError}. */
export function listenFailed(cause: unknown, kind: 'TCP' | 'UDP', address: string): TransportError {
  const error = (code: TransportErrorCode, message: string) => new TransportError(code, message, address, { cause })
  if (isAccessDenied(cause))
    return error('PERMISSION_DENIED', `${kind} address ${address} cannot be bound: ${permissionRemedy('--allow-net')}.`)
  const code = systemCode(cause)
  switch (code) {
    case 'EADDRINUSE':
      return error(
        'ADDRESS_IN_USE',
        `${kind} address ${address} is in use: stop the process that is using it, or set another bindPort (0 picks a free one).`,
      )
    case 'EACCES':
    case 'EPERM':
      return error(
        'PERMISSION_DENIED',
        `Permission denied to bind ${kind} address ${address}: ${denialRemedy(address)}.`,
      )
    case 'EAFNOSUPPORT':
      return error(
        'ADDRESS_NOT_AVAILABLE',
        `This host has no IPv6, so ${kind} address ${address} cannot be bound: set an IPv4 bindAddress.`,
      )
    case 'EADDRNOTAVAIL':
      return error(
        'ADDRESS_NOT_AVAILABLE',
        `No interface of this host has the address of ${address} (${kind}): set bindAddress to a local address, or to 0.0.0.0 for all interfaces.`,
      )
    default:
      return error('ADDRESS_NOT_AVAILABLE', `${kind} address ${address} cannot be bound: ${code}.`)
  }
}

function denialRemedy(address: string): string {
  const port = Number(address.slice(address.lastIndexOf(':') + 1))
  if (port === 0) return 'grant this process the permission'
  if (port < 1024) return 'set a bindPort of 1024 or higher, or grant this process the permission'
  return 'the system has reserved the port, or a security policy forbids it; set another bindPort (0 picks a free one)'
}

export const isPortInUse = (error: unknown): boolean =>
  error instanceof TransportError && error.code === 'ADDRESS_IN_USE'

/** Windows denies the ports that it has reserved, and those that another process has bound exclusively. */
export const isPortDenied = (error: unknown): boolean =>
  error instanceof TransportError && systemCode(error.cause) === 'EACCES'

/** Returns an error's code, such as `ECONNREFUSED`, or its message if it has no code. */
export function systemCode(cause: unknown): string {
  const { code, message } = (cause ?? {}) as { code?: unknown; message?: unknown }
  return typeof code === 'string' ? code : String(message ?? cause)
}
