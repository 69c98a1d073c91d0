/**
 * Pings a member as its peers do. The command `ping ADDRESS NAME MS` returns the median and p99 ack latency in
 * nanoseconds.
 */
import { createSocket } from 'node:dgram'
import { setTimeout as sleep } from 'node:timers/promises'
import { decodePacket, encodePacket, openPacket, Part, sealPacket } from '@hearsay/wire'
import { answerLines } from '../../processes/lines.ts'
import { quantiles } from './quantiles.ts'

const host = '127.0.0.1'
const EVERY_MS = 2
/** The latency recorded for an ack that is lost or arrives later than this. */
const LOST_MS = 1000

async function ping(address: string, node: string, ms: number): Promise<string> {
  const socket = createSocket('udp4')
  await new Promise<void>((resolve) => socket.bind(0, host, resolve))
  const source = { sourceAddress: Uint8Array.of(127, 0, 0, 1), sourcePort: socket.address().port, sourceNode: 'prober' }
  const sentAt: bigint[] = []
  const waits: number[] = []
  socket.on('message', (datagram) => {
    const now = process.hrtime.bigint()
    const opened = openPacket(datagram, { label: '', labelMode: 'strict' })
    const messages = opened.ok ? decodePacket(opened.payload).messages : []
    for (const message of messages)
      if (message.type === 'ack') waits[message.seqNo] = Number(now - sentAt[message.seqNo]!)
  })
  const port = Number(address.split(':')[1])
  for (const started = performance.now(); performance.now() - started < ms; await sleep(EVERY_MS)) {
    const part = new Part({ type: 'ping', seqNo: sentAt.length, node, ...source })
    const packet = sealPacket(encodePacket([part], { compression: 'none', checksum: false }), { label: '' })
    sentAt.push(process.hrtime.bigint())
    socket.send(packet, port, host)
  }
  const isAnswered = (): boolean => sentAt.every((_, seqNo) => seqNo in waits)
  for (const ended = performance.now(); !isAnswered() && performance.now() - ended < LOST_MS;) await sleep(EVERY_MS)
  socket.close()
  return quantiles(sentAt.map((_, seqNo) => waits[seqNo] ?? LOST_MS * 1e6)).join(' ')
}

answerLines({ ping: ([address, node, ms]) => ping(address!, node!, Number(ms)) })
