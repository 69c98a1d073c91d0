/** Benchmarks filling and draining the broadcast queue. `go/memberlist/queue_task_test.go` uses the same broadcasts. */
import { createHash } from 'node:crypto'
import { equalBytes } from '@hearsay/encoding/internal'
import { BroadcastQueue, transmitLimit } from '@hearsay/membership/src/dissemination/broadcast-queue.ts'
import { Part } from '@hearsay/wire'
import { MAX_COMPOUND_PARTS } from '@hearsay/wire/internal'
import { aliveOf } from '../inputs.ts'
import type { Item } from '../item.ts'
import { lazily } from './member.ts'

const PACKET_BYTES = 1400
const PART_BYTES = 2

/** Builds a user message of 60 to 120 bytes, including its type byte. */
function broadcast(index: number, factor: number): Part {
  const payload = new Uint8Array(59 + ((index * factor) % 61)).fill(index)
  payload[0] = index >> 8
  payload[1] = index >> 16
  return new Part({ type: 'user', payload })
}

function itemFor(count: number): Item {
  const scene = lazily(() => {
    const names: string[] = []
    const parts: Part[] = []
    const add = (index: number, factor: number): void => {
      names.push(aliveOf(index).node)
      parts.push(broadcast(index, factor))
    }
    for (let index = 0; index < count; index++) add(index, 7919)
    for (let index = 0; index < count; index += 4) add(index, 10_007)
    return { names, parts, peers: new Map(names.map((name, at) => [name, at])) }
  })
  const limit = transmitLimit(4, count)
  const limits = { control: limit, local: limit, relayed: limit, user: limit }
  const drain = (visit?: (part: Part) => void): number => {
    const { names, parts, peers } = scene()
    const queue = new BroadcastQueue()
    // The name lookup is timed here too, because Go's queue performs it internally.
    for (let at = 0; at < parts.length; at++) queue.control(peers.get(names[at]!)!, parts[at]!)
    for (let packets = 0; ; packets++) {
      const packet = queue.fill(PACKET_BYTES, PART_BYTES, MAX_COMPOUND_PARTS, 0.2, limits)
      if (packet.length === 0) return packets
      if (visit) for (const part of packet) visit(part)
    }
  }
  return {
    group: 'broadcasts',
    name: `queue ${count.toLocaleString('en')} broadcasts, and empty it`,
    target: 0.2,
    library: 'memberlist',
    operation: `queue/${count}`,
    subject: 'members',
    // Both sides must emit the same messages in the same order.
    agrees: (golden) => {
      const digest = createHash('sha256')
      drain(({ bytes }) => digest.update(bytes))
      return equalBytes(digest.digest(), golden)
    },
    work: drain,
    isLarge: count > 1000,
  }
}

/** Items for queues of 1,000 and 10,000 broadcasts. */
export const broadcastItems = (): Item[] => [1000, 10_000].map(itemFor)
