// Large messages wait for their turn, on a host whose clock advances during decoding.
import { describe, expect, it } from 'vitest'
import { LargePackets, MAX_WAITING_LARGE_PACKET_BYTES, MAX_WAITING_LARGE_PACKETS } from '../src/io/large-packets.ts'
import { type Arrival, READING_TURN_MS, ReadingTurns } from '../src/io/reading-turns.ts'
import { Host } from './host.ts'

describe('a decoding turn', () => {
  const start = () => {
    const host = new Host()
    const turns = new ReadingTurns(host)
    const read: number[] = []
    const arrival = (sizeBytes: number, tookMs: number): Arrival => ({
      sizeBytes,
      read: () => {
        read.push(sizeBytes)
        host.nowMs += tookMs
      },
    })
    return { host, turns, read, arrival }
  }

  it('ends after ten milliseconds, and the next one starts with the smallest message', () => {
    const { host, turns, read, arrival } = start()
    for (const sizeBytes of [7, 8, 3, 2, 1]) turns.take(arrival(sizeBytes, 6))
    expect(read).toEqual([7, 8])
    host.round()
    expect(read).toEqual([7, 8, 1, 2])
    host.round()
    expect(read).toEqual([7, 8, 1, 2, 3])
  })

  it('skips messages that were removed from the queue', () => {
    const { host, turns, read, arrival } = start()
    const gone = arrival(1, 1)
    for (const each of [arrival(9, 50), gone, arrival(2, 1)]) turns.take(each)
    turns.forget(gone)
    host.rounds()
    expect(read).toEqual([9, 2])
  })
})

it.each([
  ['count', 2, MAX_WAITING_LARGE_PACKETS],
  ['size', MAX_WAITING_LARGE_PACKET_BYTES / 64, 64],
])('large packets are queued up to a total %s, which is free again once they are read', (_, sizeBytes, limit) => {
  const host = new Host()
  const turns = new ReadingTurns(host)
  const results: string[] = []
  const packets = new LargePackets(host, turns, 2 * sizeBytes, (_from, { messages, drops }) =>
    results.push(messages[0]?.type ?? drops[0]!.reason),
  )
  const read = () => {
    host.nowMs += READING_TURN_MS
  }
  const userMessage = new Uint8Array(sizeBytes).fill(8, 0, 1)
  for (let round = 0; round < 2; round++) {
    turns.take({ sizeBytes: 1, read })
    for (let count = 0; count <= limit; count++) packets.add('10.0.0.2:7946', userMessage)
    expect(results.splice(0)).toEqual(['too-many-large-packets'])
    host.rounds()
    expect(results.splice(0)).toEqual(Array(limit).fill('user'))
  }
})
