// Lists of uint32 values round-trip, whether they are encoded in one field or in several.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { FieldReader, FieldWriter, RepeatedUint32 } from '../src/protobuf.ts'

/** Runs of numbers of every varint width, long enough for lists to cross a page boundary. */
const run = fc
  .tuple(fc.constantFrom(0, 1, 5, 700, 5000), fc.constantFrom(7, 14, 21, 28, 32), fc.nat())
  .map(([length, bits, seed]) =>
    Array.from({ length }, (_, at) => Math.imul(at + seed + 1, 2_654_435_761) >>> (32 - bits)),
  )

it('repeated uint32 lists round-trip when split across fields and read interleaved', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(run, { maxLength: 3 }), { maxLength: 8 }), (lists) => {
      const collectors = lists.map(() => new RepeatedUint32())
      // Interleave the reads: the first field of every list, then the second, and so on.
      for (let turn = 0; turn < 3; turn++)
        for (const [index, fields] of lists.entries()) {
          const values = fields[turn]
          if (values === undefined || values.length === 0) continue
          const writer = new FieldWriter()
          writer.packedUint32(1, values)
          writer.uint(1, 9)
          const reader = new FieldReader(writer.finish())
          while (reader.next()) collectors[index]!.read(reader)
        }
      const read = collectors.map((collector) => collector.finish())
      for (const [index, fields] of lists.entries()) {
        const expected = Uint32Array.from(fields.flatMap((values) => (values.length === 0 ? [] : [...values, 9])))
        expect(Buffer.compare(Buffer.from(read[index]!.slice().buffer), Buffer.from(expected.buffer))).toBe(0)
      }
    }),
  )
})
