// Large messages do not block the event loop. The first tests use a fake host. The later ones run complete members
// on sockets and count the messages decoded per event loop turn.
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { udpTcpTransport } from '@hearsay/transport'
import { encodePacket, encodeStreamMessage, Part } from '@hearsay/wire'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Memberlist } from '../src/api/memberlist.ts'
import { LargePackets, type ReadPacket } from '../src/io/large-packets.ts'
import { READING_TURN_MS, ReadingTurns } from '../src/io/reading-turns.ts'
import { nodeSystem } from '../src/options/system.ts'
import { Host } from './host.ts'

describe('packets with a large decompressed size', () => {
  const MIB = 1024 * 1024
  const start = () => {
    const host = new Host()
    const heard: ReadPacket[] = []
    const packets = new LargePackets(host, new ReadingTurns(host), 40 * MIB, (_from, packet) => heard.push(packet))
    const encoded = new Map<number, Uint8Array>()
    /** Submits a packet whose user message expands to `expandedBytes`, and returns the result. */
    const send = (expandedBytes: number): string => {
      const part = Part.of({ type: 'user', payload: new Uint8Array(expandedBytes - 1) })
      const packet = encoded.get(expandedBytes) ?? encodePacket([part], { compression: 'snappy' })
      encoded.set(expandedBytes, packet)
      packets.add('10.0.0.2:7946', packet)
      const { messages, drops } = heard.at(-1)!
      return messages[0]?.type ?? drops[0]!.reason
    }
    return { host, packets, heard, send }
  }

  it('are rejected above the per-second byte budget, while smaller ones are still decoded', () => {
    const { host, send } = start()
    const large = Array.from({ length: 20 }, () => send(39 * MIB))
    const readCount = large.lastIndexOf('user') + 1
    expect(readCount).toBeGreaterThanOrEqual(2)
    // The budget is 192 MiB per second.
    expect(readCount).toBeLessThanOrEqual(4)
    expect(new Set(large.slice(readCount))).toEqual(new Set(['too-many-expanded-bytes']))
    host.nowMs += 100
    expect(send(MIB)).toBe('user')
    host.nowMs += 1000
    expect(send(40 * MIB)).toBe('user')
    host.nowMs += 1000
    expect(send(40 * MIB + 1)).toBe('too-large')
  })

  it('are rejected when their messages exceed the per-second budget', () => {
    const { packets, heard } = start()
    const messages = Array.from({ length: 255 }, () => Part.of({ type: 'user', payload: new Uint8Array(0) }))
    const part = encodePacket(messages)
    // A compound of 85 compounds of 255 messages.
    const lengths = Buffer.alloc(2 * 85, Buffer.of(part.length >> 8, part.length & 0xff))
    const packet = Buffer.concat([Uint8Array.of(7, 85), lengths, ...Array<Uint8Array>(85).fill(part)])
    for (let i = 0; i < 100; i++) packets.add('10.0.0.2:7946', packet)
    const read = heard.filter((each) => each.messages.length === 85 * 255)
    expect(read.length).toBeGreaterThan(10)
    expect(read.length).toBeLessThan(50)
    expect(heard.at(-1)!.drops).toMatchObject([{ reason: 'too-many-expanded-bytes' }])
  })

  it('are decoded at the rate that dskit members send them: 15 of 10 MiB per second', () => {
    const { send } = start()
    expect(Array.from({ length: 15 }, () => send(10 * MIB))).toEqual(Array(15).fill('user'))
  })
})

describe('a member that receives many large messages at once', () => {
  const payload = new Uint8Array(20_000_000)
  const packet = encodePacket([Part.of({ type: 'user', payload })], { compression: 'lzw' })
  const request = encodeStreamMessage({ type: 'user', payload }, { compression: 'lzw' })
  const byPacket = (port: number) => {
    const socket = createSocket('udp4')
    for (let i = 0; i < 8; i++) socket.send(packet, port, '127.0.0.1')
    return () => socket.close()
  }
  const byStream = (port: number) => {
    const sockets = Array.from({ length: 8 }, () => connect({ host: '127.0.0.1', port }).on('error', () => {}))
    const connected = sockets.map((socket) => new Promise((resolve) => socket.once('connect', resolve)))
    // Send only after the member has accepted all connections.
    const sending = Promise.all(connected).then(() =>
      setTimeout(() => sockets.map((socket) => socket.end(request)), 200),
    )
    return () => void sending.then(() => sockets.map((socket) => socket.destroy()))
  }

  it.each([
    ['packets', 'user', byPacket],
    ['streams', 'stream-user', byStream],
  ] as const)('reads them one by one: %s', async (_what, type, send) => {
    const transport = udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
    const member = new Memberlist({ name: 'a', transport, logger: false })
    await member.start()
    const stop = send(Number(member.address.split(':')[1]))
    let most = 0
    for (let count = 0; count < 8;) {
      await nextTurn()
      const now = member.metrics().messagesIn[type] ?? 0
      most = Math.max(most, now - count)
      count = now
    }
    expect(most).toBeLessThanOrEqual(2)
    stop()
    await member.close()
  })
})

it('a member that closes while a connection request is queued for decoding does not read it', async () => {
  const postponed: (() => void)[] = []
  const real = nodeSystem()
  let extraMs = 0
  const system = {
    ...real,
    now: () => real.now() + extraMs,
    afterIo: (callback: () => void) => (extraMs > 0 ? void postponed.push(callback) : real.afterIo(callback)),
  }
  const transport = udpTcpTransport({ bindAddress: '127.0.0.1', bindPort: 0 })
  const member = new Memberlist({ name: 'b', transport, system, logger: false })
  const answered: string[] = []
  member.acceptMembers({
    answer(name) {
      answered.push(name)
      // Exhaust this turn's time budget.
      extraMs += READING_TURN_MS
      return undefined
    },
    opened: () => {},
  })
  await member.start()
  const take = vi.spyOn(ReadingTurns.prototype, 'take')
  onTestFinished(() => take.mockRestore())
  const requestFrom = async (sourceNode: string) => {
    const source = { sourceNode, sourceAddress: Uint8Array.of(127, 0, 0, 1), sourcePort: 1 }
    const socket = connect(Number(member.address.split(':')[1]), '127.0.0.1').on('error', () => {})
    onTestFinished(() => void socket.destroy())
    const request = encodeStreamMessage({ type: 'ping', seqNo: 1, node: 'b', ...source, connection: Uint8Array.of(1) })
    take.mockClear()
    socket.write(request)
    await expect.poll(() => take.mock.calls.length).toBeGreaterThan(0)
  }
  await requestFrom('first')
  await requestFrom('second')

  // The sockets report that they have closed only in a later turn.
  const closing = member.close()
  for (const callback of postponed) callback()
  await closing
  expect(answered).toEqual(['first'])
})
