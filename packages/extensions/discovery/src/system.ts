/** File and socket I/O for this package. */
import { createSocket } from 'node:dgram'
import { createReadStream } from 'node:fs'
import { isIPv6 } from 'node:net'
import { isAccessDenied, readFailure, unlessAborted } from '@hearsay/runtime/internal'

/**
 * Reads the first `maxBytes` of a file. The read is asynchronous, because it repeats in a running member, where a pipe
 * or a stalled network mount must not delay the answer to a probe.
 */
export async function readStart(file: string, maxBytes: number, signal: AbortSignal): Promise<Uint8Array> {
  try {
    return Buffer.concat(await createReadStream(file, { end: maxBytes - 1, signal }).toArray())
  } catch (cause) {
    throw isAccessDenied(cause) ? new Error(readFailure(cause, file), { cause }) : cause
  }
}

/**
 * Sends a UDP packet. Resolves with true on any reply, and with false if the port is closed. Rejects when `signal`
 * aborts.
 */
export function answersUdp(address: string, packet: Uint8Array, signal: AbortSignal): Promise<boolean> {
  const colon = address.lastIndexOf(':')
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '')
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
  const answer = new Promise<boolean>((resolve) => {
    socket.once('message', () => resolve(true))
    socket.on('error', () => resolve(false))
    // A callback of `connect` would also run after a failure, when `send` throws.
    socket.once('connect', () => socket.send(packet))
    // Only a connected UDP socket reports a closed port.
    if (!signal.aborted) socket.connect(Number(address.slice(colon + 1)), host)
  })
  return unlessAborted(answer, signal).finally(() => socket.close())
}
