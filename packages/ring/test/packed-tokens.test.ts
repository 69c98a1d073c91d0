// Checks the fast token decoder and encoder against the general ones, with valid and corrupt lists.
import { DecodeError, FieldReader, FieldWriter, RepeatedUint32 } from '@hearsay/encoding'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { SpreadTokenReader } from '../src/instances/decode.ts'
import { packSpreadTokens } from '../src/instances/encode.ts'

const token = fc.oneof(
  fc.nat({ max: 0xffff_ffff }),
  fc.nat({ max: 40 }),
  fc.constantFrom(0x0fff_ffff, 0x1000_0000, 0x1000_0001, 0xffff_ffff),
)
const sorted = (tokens: readonly number[]): number[] => [...tokens].sort((a, b) => a - b)
const ascending = (tokens: readonly number[]): number[] => sorted([...new Set(tokens)])
const oneTwice = (tokens: readonly number[]): number[] => sorted([...ascending(tokens), ...tokens.slice(0, 1)])

/** Returns the encoded field and the offset of its content. */
function packed(tokens: readonly number[]) {
  const fields = new FieldWriter()
  fields.packedUint32(6, tokens)
  const field = fields.finish()
  const reader = new FieldReader(field)
  return { field, start: reader.next() ? reader.scalars().offset : 0 }
}

function readLongWay(field: Uint8Array): Uint32Array | undefined {
  const tokens = new RepeatedUint32()
  const fields = new FieldReader(field)
  try {
    while (fields.next()) tokens.read(fields)
    return tokens.finish()
  } catch (error) {
    expect(error).toBeInstanceOf(DecodeError)
    return undefined
  }
}

it('the fast token reader decodes ascending tokens like the general reader, and declines all other lists', async () => {
  const lists = fc.array(token, { maxLength: 60 })
  const order = fc.constantFrom(ascending, oneTwice, (tokens: readonly number[]) => tokens)
  await fc.assert(
    fc.property(lists, order, fc.option(fc.tuple(fc.nat(), fc.nat({ max: 255 }))), (any, inOrder, damage) => {
      const { field, start } = packed(inOrder(any))
      if (damage && field.length > start) field[start + (damage[0] % (field.length - start))] = damage[1]
      const list = new SpreadTokenReader(field).read(start, field.length)
      if (list === undefined) return
      expect(list).toEqual(readLongWay(field))
      expect([...list]).toEqual(ascending([...list]))
    }),
    { numRuns: runs(3000) },
  )
})

it('the fast token reader decodes each token list of a realistic ring separately', async () => {
  const spread = fc.array(fc.nat({ max: 0xffff_ffff }), { minLength: 128, maxLength: 1024 })
  const kept: (readonly [Uint32Array, number[]])[] = []
  await fc.assert(
    fc.property(spread, (any) => {
      const tokens = ascending(any.map((each, at) => Math.imul(each + at, 2_654_435_761) >>> 0))
      const { field, start } = packed(tokens)
      const list = new SpreadTokenReader(field).read(start, field.length)
      expect(list).toBeDefined()
      kept.push([list!, tokens])
    }),
  )
  for (const [list, tokens] of kept) expect([...list]).toEqual(tokens)
})

it('the fast token writer produces the same bytes as the general writer', async () => {
  await fc.assert(
    fc.property(fc.array(token, { minLength: 1, maxLength: 60 }), (any) => {
      const tokens = ascending(any)
      const { field, start } = packed(tokens)
      expect(packSpreadTokens(Uint32Array.from(tokens))).toEqual(field.subarray(start))
    }),
    { numRuns: runs(2000) },
  )
})
