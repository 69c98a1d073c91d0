// Addresses are stored unchanged, and match in both their IPv4 and IPv4-mapped forms. The column is compared with an
// array while it grows and receives 16-byte addresses. `formatAddress` defines which addresses are equal.

import { runs } from '@hearsay/vitest-config/runs'
import { formatAddress } from '@hearsay/wire'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { AddressColumn, hashEndpoint } from '../src/table/endpoint-index.ts'

const PORT = 7946
const v4 = fc.tuple(fc.constant(10), fc.nat(1), fc.nat(1), fc.nat(3)).map((bytes) => Uint8Array.from(bytes))
const mapped = v4.map((bytes) => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, ...bytes))
// Some IPv6 addresses differ from an IPv4-mapped one only in the first bytes, or share its last four.
const v6 = fc
  .tuple(fc.constantFrom(0, 0x20), fc.constantFrom(0, 0xff), v4)
  .map(([first, tenth, last]) => Uint8Array.of(first, 0, 0, 0, 0, 0, 0, 0, 0, 0, tenth, 255, ...last))
const short = fc.array(v4, { maxLength: 40 })
const mixed = fc.array(fc.oneof(v4, mapped, v6), { maxLength: 40 })

describe('AddressColumn', () => {
  it('matches an array model, and finds an address in both its 4-byte and 16-byte forms', async () => {
    await fc.assert(
      fc.property(short, mixed, fc.array(fc.nat(79), { maxLength: 20 }), (first, then, changed) => {
        const column = new AddressColumn()
        const model: Uint8Array[] = []
        for (const address of [...first, ...then]) {
          if (model.length % 7 === 0) column.resize(model.length + 7)
          column.set(model.length, address)
          model.push(address)
        }
        for (const [number, index] of changed.entries()) {
          if (index >= model.length) continue
          // Store a view borrowed from the column itself, which often aliases the storage being written.
          column.set(index, column.get(number % model.length))
          model[index] = model[number % model.length]!
        }
        for (const [index, address] of model.entries()) {
          expect(column.get(index)).toEqual(address)
          expect(column.hash(index, PORT)).toBe(hashEndpoint(address, PORT))
          for (const other of model) {
            const isSame = formatAddress(address, PORT) === formatAddress(other, PORT)
            expect(column.has(index, other)).toBe(isSame)
            if (isSame) expect(hashEndpoint(other, PORT)).toBe(hashEndpoint(address, PORT))
          }
        }
      }),
      { numRuns: runs(100) },
    )
  })

  it('gives different hashes for different ports and addresses', () => {
    const hashes = new Set<number>()
    for (let last = 0; last < 256; last++)
      for (const port of [1, 256, 7946, 7947]) hashes.add(hashEndpoint(Uint8Array.of(10, 0, 0, last), port))
    expect(hashes.size).toBe(256 * 4)
  })
})
