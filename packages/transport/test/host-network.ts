/** Probes what this host's network can do. A test that needs a missing capability skips itself. */
import { createSocket } from 'node:dgram'

/** Whether a socket can bind `ip`, and send a datagram to itself. It uses none of the code under test. */
function canSend(ip: string, sizeBytes = 1): Promise<boolean> {
  const socket = createSocket({ type: ip.includes(':') ? 'udp6' : 'udp4', sendBufferSize: 65_536 })
  return new Promise((resolve) => {
    const settle = (error: Error | null) => socket.close(() => resolve(error === null))
    socket.once('error', settle)
    socket.bind(0, ip, () => socket.send(new Uint8Array(sizeBytes), socket.address().port, ip, settle))
  })
}

export const hasIpv6 = await canSend('::1')

/** Whether all of 127.0.0.0/8 is local. macOS has only 127.0.0.1, and any aliases that its user has added. */
export const hasLoopbackRange = await canSend('127.255.255.254')

/** Whether a datagram of the maximum size can be sent, given a large enough send buffer. */
export const hasLargeDatagrams = await canSend('127.0.0.1', 65_507)
