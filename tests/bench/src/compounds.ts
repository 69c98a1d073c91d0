/** Benchmarks building and splitting compound packets. */
import { equalBytes } from '@hearsay/encoding/internal'
import { encodePacket } from '@hearsay/wire'
import { splitCompound } from '@hearsay/wire/src/packet.ts'
import { aliveParts } from './inputs.ts'
import type { Item } from './item.ts'

const plain = { compression: 'none', checksum: false } as const

function pair(count: number): Item[] {
  const parts = aliveParts(count)
  const make = () => encodePacket(parts, plain)
  const packet = make()
  const subject = `compound-${count}`
  const shared = { group: 'compounds', library: 'memberlist', subject, inputs: () => ({ [subject]: packet }) } as const
  let seen = 0
  const visit = (start: number, end: number) => {
    seen += end - start
    return true
  }
  return [
    {
      ...shared,
      name: `make a compound of ${count}`,
      target: 0.7,
      operation: 'make',
      agrees: (golden) => equalBytes(make(), golden),
      work: () => make().length,
    },
    {
      ...shared,
      name: `split a compound of ${count}`,
      target: 1,
      operation: 'split',
      // Go returns only its last part. If that matches, the lengths of all earlier parts were read correctly too.
      agrees: (golden) => equalBytes(lastPart(packet), golden),
      work: () => {
        splitCompound(packet, 0, packet.length, visit)
        return seen
      },
    },
  ]
}

function lastPart(packet: Uint8Array): Uint8Array {
  let last = packet.subarray(0, 0)
  splitCompound(packet, 0, packet.length, (start, end) => {
    last = packet.subarray(start, end)
    return true
  })
  return last
}

/** Items for compounds of 2, 16 and the maximum of 255 parts. */
export const compoundItems = (): Item[] => [2, 16, 255].flatMap(pair)
