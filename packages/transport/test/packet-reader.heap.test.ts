// Tests the timeouts and memory limits for receiving a packet, with fake timers.
import type { Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { PacketReader, type PacketReaderLimits } from '../src/sockets/dskit-packets.ts'
import { v5 } from './recorded-packet.ts'

const limits: PacketReaderLimits = {
  maxPacketBytes: 10_000,
  maxUnfinishedBytes: 15_000,
  firstByteTimeoutMs: 10_000,
  idleTimeoutMs: 10_000,
  totalTimeoutMs: 30_000,
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
})
afterEach(() => {
  vi.useRealTimers()
})

function reader() {
  const packets = new PacketReader(limits)
  const log: string[] = []
  const accept = () => {
    const socket = new PassThrough()
    packets.accept(socket as unknown as Socket, {
      packetBegun: () => log.push('begun'),
      packetEnded: (payloadBytes, valid) => log.push(`ended ${payloadBytes} ${valid}`),
      packet: (from, payload) => log.push(`packet ${from} ${payload.length}`),
      stream: () => log.push('stream'),
      unknown: () => log.push('unknown'),
      dropped: (reason) => log.push(`dropped ${reason}`),
      active: () => {},
    })
    return socket
  }
  return { accept, log }
}

const turn = () => new Promise((resolve) => setImmediate(resolve))

describe('an inbound packet', () => {
  it('is delivered if it arrives slowly but steadily', async () => {
    const { accept, log } = reader()
    const socket = accept()
    for (let offset = 0; offset < v5.length; offset += 48) {
      socket.write(v5.subarray(offset, offset + 48))
      await turn()
      await vi.advanceTimersByTimeAsync(9000)
    }
    socket.end()
    await turn()
    expect(log).toEqual(['begun', 'ended 113 true', 'packet 10.0.0.7:7946 113'])
  })

  it('is dropped if it pauses for longer than the idle timeout', async () => {
    const { accept, log } = reader()
    const socket = accept()
    socket.write(v5.subarray(0, 48))
    await turn()
    await vi.advanceTimersByTimeAsync(9999)
    expect(log).toEqual(['begun'])
    await vi.advanceTimersByTimeAsync(1)
    expect(log).toEqual(['begun', 'ended 0 false', 'dropped receive-timeout'])
    expect(socket.destroyed).toBe(true)
  })

  it('is dropped after the total timeout, even if data keeps arriving', async () => {
    const { accept, log } = reader()
    const socket = accept()
    for (let i = 0; i < 3; i++) {
      socket.write(Uint8Array.of(1))
      await turn()
      await vi.advanceTimersByTimeAsync(9000)
    }
    socket.write(Uint8Array.of(1))
    await turn()
    await vi.advanceTimersByTimeAsync(3000)
    expect(log.at(-1)).toBe('dropped receive-timeout')
  })

  it('is dropped if it is the largest when incomplete packets exceed their shared memory limit', async () => {
    const { accept, log } = reader()
    const [large, small, third] = [accept(), accept(), accept()]
    large.write(new Uint8Array(9000).fill(1))
    small.write(v5.subarray(0, 48))
    third.write(new Uint8Array(8000).fill(1))
    await turn()
    expect(log).toEqual(['begun', 'begun', 'begun', 'ended 0 false', 'dropped queue-full'])
    expect([large.destroyed, small.destroyed, third.destroyed]).toEqual([true, false, false])
    // The dropped packet no longer counts towards the memory limit.
    accept().write(new Uint8Array(5000).fill(1))
    small.end(v5.subarray(48))
    await turn()
    expect(log.slice(5)).toEqual(['begun', 'ended 113 true', 'packet 10.0.0.7:7946 113'])
  })

  it('counts per-chunk overhead towards the memory limit', async () => {
    const { accept, log } = reader()
    const socket = accept()
    for (let i = 0; i < 100 && !socket.destroyed; i++) {
      socket.write(Uint8Array.of(1))
      await turn()
    }
    expect(log.at(-1)).toBe('dropped queue-full')
  })

  it('leaves no timers running after it is delivered or dropped', async () => {
    const { accept } = reader()
    accept().end(v5)
    accept().end(v5.subarray(0, 4))
    accept().end()
    accept().end('GET')
    accept().end('\x02')
    accept().destroy()
    await turn()
    await turn()
    expect(vi.getTimerCount()).toBe(0)
  })

  it.each<[string, (socket: PassThrough) => unknown]>([
    ['packet 10.0.0.7:7946 113', (socket) => socket.end()],
    ['dropped digest-mismatch', (socket) => socket.end('x')],
    ['dropped packet-too-large', (socket) => socket.write(new Uint8Array(10_000))],
    ['dropped receive-timeout', () => vi.advanceTimersByTime(10_000)],
    ['dropped frame-malformed', (socket) => socket.on('error', () => {}).destroy(new Error('reset'))],
    ['dropped closed', (socket) => socket.destroy()],
  ])('frees exactly its memory after the outcome: %s', async (outcome, finish) => {
    const { accept, log } = reader()
    const socket = accept()
    socket.write(v5)
    await turn()
    finish(socket)
    await turn()
    expect(log.splice(0).at(-1)).toBe(outcome)
    // With 256 bytes of overhead each, these two reach the limit.
    for (const each of [accept(), accept()]) each.write(new Uint8Array(7500 - 256).fill(1))
    await turn()
    expect(log).toEqual(['begun', 'begun'])
    accept().write(Uint8Array.of(1))
    await turn()
    expect(log.at(-1)).toBe('dropped queue-full')
  })
})
