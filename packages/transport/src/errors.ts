import { brandError } from '@hearsay/runtime/internal'
import type { Address } from './transport.ts'

/** Stable codes of {@link TransportError}. */
export type TransportErrorCode =
  /**
   * Another process listens on the address. Fix: stop that process, or give another `bindPort`; 0 chooses a free one.
   */
  | 'ADDRESS_IN_USE'
  /** Every port of `bindPortRange` is in use. Fix: widen the range to twice the number of processes on a host. */
  | 'PORT_RANGE_FULL'
  /** This host does not have the address, or no IPv6. Fix: give a `bindAddress` of this host, or `0.0.0.0` for all. */
  | 'ADDRESS_NOT_AVAILABLE'
  /** The system does not let this process use the port. Fix: give a `bindPort` of 1024 or more, or the permission. */
  | 'PERMISSION_DENIED'
  /** No interface has an address that others could use. Fix: give `advertiseAddress`, or bind one address. */
  | 'NO_ADVERTISABLE_ADDRESS'
  /** An address is not an IP address, or has no port. Fix: correct the address. */
  | 'INVALID_ADDRESS'
  /** There is no option of this name. Fix: use the name that the message suggests. */
  | 'OPTION_UNKNOWN'
  /** An option is out of range. Fix: see the message. */
  | 'OPTION_INVALID'
  /** The other side did not answer in time. Fix: open its port for TCP, and check that it runs. */
  | 'DIAL_TIMEOUT'
  /** Nothing listens at the address. Fix: start that member, or correct the port. */
  | 'DIAL_REFUSED'
  /**
   * The address cannot be reached; the message says why. Fix: check the route, or await some of the dials that wait.
   */
  | 'DIAL_FAILED'
  /** Certificates, keys or other options of TLS cannot be used. Fix: see the message. */
  | 'TLS_INVALID'
  /** The TLS handshake failed; the message says why. Fix: compare the certificates of both sides. */
  | 'TLS_FAILED'
  /** The signal aborted the call. Fix: nothing to do. */
  | 'ABORTED'
  /** The transport or the stream is closed. Fix: dial again if that was not intended. */
  | 'CLOSED'
  /** `listen`, or `receive` of a stream, was called twice. Fix: call each once. */
  | 'ALREADY_STARTED'

/** A transport could not do what it was asked. The message is one sentence that names the address. */
export class TransportError extends Error {
  static {
    brandError(TransportError, 'TransportError')
  }

  readonly code: TransportErrorCode
  readonly address: Address | undefined

  constructor(code: TransportErrorCode, message: string, address?: Address, options?: ErrorOptions) {
    super(message, options)
    this.name = 'TransportError'
    this.code = code
    this.address = address
  }
}

export const invalidAddress = (to: Address): TransportError =>
  new TransportError('INVALID_ADDRESS', `${JSON.stringify(to)} is not an IP address with a port.`, to)

export const notOpen = (to?: Address): TransportError => new TransportError('CLOSED', 'The transport is not open.', to)

export const dialAborted = (to: Address, signal: AbortSignal): TransportError =>
  new TransportError('ABORTED', `Dialling ${to} was aborted.`, to, { cause: signal.reason })

const openPort = 'start that member, or open its port for TCP'

export const dialTimedOut = (to: Address, timeoutMs: number): TransportError =>
  new TransportError('DIAL_TIMEOUT', `${to} did not answer within ${timeoutMs} ms; ${openPort}`, to)

export function dialRefused(to: Address, cause?: unknown): TransportError {
  const message = `${to} refused the connection: nothing listens there; start that member, or correct the port${bindHint(to)}`
  return new TransportError('DIAL_REFUSED', message, to, { cause })
}

/** What a member that runs, and refuses this address, has to change. */
function bindHint(to: Address): string {
  if (to.startsWith('127.') || to.startsWith('[::1]')) return ''
  // By default a member that has an IPv4 address, too, listens on that alone.
  const [what, value] = to.startsWith('[') ? ['IPv6, too', '::'] : ['this address', '0.0.0.0']
  return `; if it runs, let it listen on ${what} (bindAddress, -memberlist.bind-addr=${value})`
}

/** The error for what the system reported about a dial. */
export function dialFailed(to: Address, cause: unknown): TransportError {
  const code = systemCode(cause)
  if (code === 'ECONNREFUSED') return dialRefused(to, cause)
  if (code === 'ETIMEDOUT')
    return new TransportError('DIAL_TIMEOUT', `${to} did not answer: the system gave up; ${openPort}`, to, { cause })
  if (code === 'EHOSTUNREACH' || code === 'ENETUNREACH') {
    const what =
      'no machine has this address, there is no route to it, or a firewall rejects it; correct the address, or check the network'
    return new TransportError('DIAL_FAILED', `${to} cannot be reached: ${what}`, to, { cause })
  }
  return new TransportError('DIAL_FAILED', `${to} cannot be reached: ${code}`, to, { cause })
}

export const alreadyReceiving = (remote: Address): TransportError =>
  new TransportError('ALREADY_STARTED', `receive was already called on the stream with ${remote}.`)

export const closedEarly = (remote: Address): TransportError =>
  new TransportError('CLOSED', `The stream with ${remote} was closed before both ends finished.`, remote)

/** The error for what the system reported when `address` was bound. */
export function listenFailed(cause: unknown, kind: 'TCP' | 'UDP', address: Address): TransportError {
  const error = (code: TransportErrorCode, message: string) => new TransportError(code, message, address, { cause })
  const code = systemCode(cause)
  switch (code) {
    case 'EADDRINUSE':
      return error(
        'ADDRESS_IN_USE',
        `${kind} address ${address} is in use: stop the process that has it, or give another bindPort (0 picks a free one).`,
      )
    case 'EACCES':
    case 'EPERM':
      return error(
        'PERMISSION_DENIED',
        `The system does not let this process bind ${kind} address ${address}: give a bindPort of 1024 or more, or the permission.`,
      )
    case 'EAFNOSUPPORT':
      return error(
        'ADDRESS_NOT_AVAILABLE',
        `This host has no IPv6, so ${kind} address ${address} cannot be bound: give an IPv4 bindAddress.`,
      )
    case 'EADDRNOTAVAIL':
      return error(
        'ADDRESS_NOT_AVAILABLE',
        `No interface of this host has the address of ${address} (${kind}): give a bindAddress that one has, or 0.0.0.0 for all.`,
      )
    default:
      return error('ADDRESS_NOT_AVAILABLE', `${kind} address ${address} cannot be bound: ${code}.`)
  }
}

/** `ECONNREFUSED` and the like, or the message of an error without a code. */
export function systemCode(cause: unknown): string {
  const { code, message } = (cause ?? {}) as { code?: unknown; message?: unknown }
  return typeof code === 'string' ? code : String(message ?? cause)
}
