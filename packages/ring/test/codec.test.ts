// Checks that the ring codec is byte-compatible with Go, using recorded rings, random rings and corrupt input.
import { compressSnappy, DecodeError, FieldWriter, uncompressSnappy } from '@hearsay/encoding'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeRing, decodeRingInSteps, InstanceReader, MAX_RING_INSTANCES } from '../src/instances/decode.ts'
import { encodeInstance, encodeRing, encodeRingMessage } from '../src/instances/encode.ts'
import { InstanceDesc, InstanceState } from '../src/instances/instance-desc.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { partitionRingDesc } from '../src/partitions/merge-and-tombstones.ts'
import { anyRing, decodeRingMessage, I, plain, ring } from './rings.ts'

/** Decodes one entry, even one that a ring would drop. */
const decodeInstance = (bytes: Uint8Array): InstanceDesc =>
  new InstanceReader(bytes.slice(), undefined, 0).read(0, bytes.length)

const hex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replace(/\s+/g, ''), 'hex'))
const bytes = (...parts: (Uint8Array | readonly number[])[]): Uint8Array =>
  Uint8Array.from(parts.flatMap((p) => [...p]))

const message = hex(`0a47 0a0a696e6765737465722d30 1239
  0a0d31302e302e302e313a39303935 1080e2cfaa06 320801ac02ffffffff0f 3a067a6f6e652d61 4098dacfaa06 4a0a696e6765737465722d30`)

const ingester0 = {
  addr: '10.0.0.1:9095',
  timestamp: 1700000000,
  state: InstanceState.ACTIVE,
  tokens: [1, 300, 4294967295],
  zone: 'zone-a',
  registeredTimestamp: 1699999000,
  id: 'ingester-0',
}

describe('rings encoded by dskit', () => {
  it('round-trip byte for byte', () => {
    expect(message).toHaveLength(73)
    const decoded = decodeRingMessage(message)
    expect(plain(decoded)).toEqual({
      'ingester-0': { ...ingester0, readOnly: false, readOnlyUpdatedTimestamp: 0, unknown: [], versions: [] },
    })
    expect(encodeRingMessage(decoded)).toEqual(message)
    expect(encodeRingMessage(ring({ 'ingester-0': new InstanceDesc(ingester0) }))).toEqual(message)
  })

  it('are decoded from snappy blocks with only literals, and with a copy element', () => {
    const literal = bytes([0x49, 0xf0, 0x48], message)
    const copied = bytes([0x49, 0xf0, 0x3e], message.subarray(0, 63), [0x19, 0x3b])
    expect(literal).toHaveLength(76)
    expect(copied).toHaveLength(68)
    for (const block of [literal, copied]) expect(plain(decodeRing(block))).toEqual(plain(decodeRingMessage(message)))
    expect(plain(decodeRing(encodeRing(decodeRingMessage(message))))).toEqual(plain(decodeRingMessage(message)))
  })

  it('are rejected if the snappy block has a copy at offset 0 or an invalid length', () => {
    const head = bytes([0x49, 0xf0, 0x3e], message.subarray(0, 63))
    expect(() => decodeRing(bytes(head, [0x19, 0x00]))).toThrow(DecodeError)
    expect(() => decodeRing(bytes([0x4a], head.subarray(1), [0x19, 0x3b]))).toThrow(DecodeError)
  })

  it('contain tombstones that have no tokens but keep all other fields', () => {
    const entry = new InstanceDesc({ ...ingester0, timestamp: 1700000060, state: InstanceState.LEFT })
    expect(encodeRingMessage(ring({ 'ingester-0': entry }))).toEqual(
      hex(`0a3f 0a0a696e6765737465722d30 1231 0a0d31302e302e302e313a39303935
        10bce2cfaa06 1804 3a067a6f6e652d61 4098dacfaa06 4a0a696e6765737465722d30`),
    )
  })

  it('are decoded with all of the newer fields', () => {
    const entry = hex('0a03613a31 1005 1801 320107 3a017a 4003 4a0169 5009 5801 620408011002 620508ac021004')
    const decoded = decodeInstance(entry)
    expect(decoded.fields()).toMatchObject({ timestamp: 5, state: 1, readOnlyUpdatedTimestamp: 9, readOnly: true })
    expect([...decoded.versions]).toEqual([
      [1n, 2n],
      [300n, 4n],
    ])
    expect(encodeInstance(decoded)).toEqual(entry)
    expect(encodeInstance(decoded.with({}))).toEqual(entry)
  })
})

describe('gossip store values encoded by dskit', () => {
  const v1 = hex(`0a450a0a696e6765737465722d301237 0a0d31302e302e302e373a3930393510 80e2cfaa06320664 80bcc1960b3a067a
    6f6e652d614098dacfaa064a0a696e67 65737465722d30`)
  const v2 = hex(`47500a450a0a696e6765737465722d30 12370a0d31302e0102b4373a39303935 1080e2cfaa0632066480bcc1960b3a06
    7a6f6e652d614098dacfaa064a0a696e 6765737465722d30`)

  it('are decoded and re-encoded', () => {
    const decoded = decodeRingMessage(v1)
    expect(decoded.get('ingester-0')).toMatchObject({ addr: '10.0.0.7:9095', timestamp: 1700000000, zone: 'zone-a' })
    expect([...decoded.get('ingester-0')!.tokens]).toEqual([100, 3000000000])
    expect(encodeRingMessage(decoded)).toEqual(v1)
  })

  it('are decoded from snappy blocks with a copy element', () => {
    expect(encodeRingMessage(decodeRing(v2))).toEqual(v1)
  })
})

describe('ring codec edge cases', () => {
  it('encodes the empty ring as the single byte 00', () => {
    expect(encodeRing(RingDesc.empty)).toEqual(Uint8Array.of(0))
    expect(decodeRing(Uint8Array.of(0)).size).toBe(0)
  })

  it('accepts unpacked tokens and re-encodes them packed', () => {
    expect(encodeInstance(decodeInstance(hex('30013002')))).toEqual(hex('32020102'))
    expect([...decodeInstance(hex('3009 32020103 3002')).tokens]).toEqual([1, 2, 3, 9])
  })

  it('accepts unsorted and duplicate tokens, and truncates those beyond 32 bits', () => {
    expect([...decodeInstance(hex('3204 28 1e 28 32')).tokens]).toEqual([30, 40, 50])
    expect([...decodeInstance(hex('3206 858080801001')).tokens]).toEqual([1, 5])
  })

  it('accepts fields in any order, and uses the last of a repeated field', () => {
    expect(decodeInstance(hex('1803 1005 0a0161 1006 0a0162'))).toMatchObject({ addr: 'b', timestamp: 6, state: 3 })
  })

  it('accepts map entries without a key or value, and uses the last of a repeated key', () => {
    expect(decodeRingMessage(hex('0a04 1202 1005')).get('')?.timestamp).toBe(5)
    // An entry without a value has timestamp 0, which no store accepts.
    expect(decodeRingMessage(hex('0a03 0a0161')).size).toBe(0)
    const twice = decodeRingMessage(hex('0a0a 0a0161 1205 1005 0a0178  0a07 0a0161 1202 1006'))
    expect(twice.get('a')).toMatchObject({ timestamp: 6, addr: '' })
  })

  it('accepts unknown and negative states, and any non-zero number as true', () => {
    expect(decodeInstance(hex('1809')).state).toBe(9)
    expect(encodeInstance(decodeInstance(hex('1809')))).toEqual(hex('1809'))
    const negative = hex('18ffffffffffffffffff01')
    expect(decodeInstance(negative).state).toBe(-1)
    expect(encodeInstance(decodeInstance(negative))).toEqual(negative)
    expect(encodeInstance(decodeInstance(hex('5802')))).toEqual(hex('5801'))
  })

  it('preserves timestamps beyond 2^53 exactly', () => {
    const far = new InstanceDesc({ timestamp: 2n ** 62n + 1n, registeredTimestamp: -1 })
    const read = decodeInstance(encodeInstance(far))
    expect(read.timestamp).toBe(2n ** 62n + 1n)
    expect(read.registeredTimestamp).toBe(-1)
  })

  it('preserves full 64-bit versions', () => {
    const read = decodeInstance(encodeInstance(new InstanceDesc({ versions: new Map([[2n ** 64n - 1n, 1n]]) })))
    expect([...read.versions]).toEqual([[2n ** 64n - 1n, 1n]])
  })

  it('round-trips names that are not valid UTF-8', () => {
    const pair = hex('0a08 0a02ff61 1202 1005')
    expect(encodeRingMessage(decodeRingMessage(pair))).toEqual(pair)
  })

  it('preserves unknown fields across an edit, and drops reserved fields', () => {
    const entry = decodeInstance(hex('1005 c00201 2001'))
    expect(encodeInstance(entry)).toEqual(hex('1005 c00201'))
    expect(encodeInstance(entry.with({ timestamp: 6 }))).toEqual(hex('1006 c00201'))
  })

  it.each([
    ['a truncated length', '0a05 0a01'],
    ['wire type 4', '0c'],
    ['field number 0', '02 00'],
    ['a known field with an invalid wire type', '0a05 0a0161 1001'],
  ])('rejects %s', (_what, text) => {
    expect(() => decodeRingMessage(hex(text))).toThrow(DecodeError)
  })

  it('rejects a known field with the wrong wire type, and an eleven-byte varint', () => {
    expect(() => decodeInstance(hex('0805'))).toThrow(DecodeError)
    expect(() => decodeInstance(hex('10 8080808080808080808001'))).toThrow(DecodeError)
  })

  it('rejects a ring with too many instances', () => {
    const many: number[] = []
    for (let index = 0; index <= MAX_RING_INSTANCES; index++) {
      const digits = [...String(index)].map((digit) => digit.charCodeAt(0))
      many.push(0x0a, digits.length + 6, 0x0a, digits.length, ...digits, 0x12, 2, 0x10, 1)
    }
    expect(() => decodeRingMessage(Uint8Array.from(many))).toThrow(DecodeError)
  })
})

describe('the ring codec', () => {
  it('round-trips any ring without loss', async () => {
    await fc.assert(
      fc.property(anyRing, (any) => {
        expect(plain(decodeRing(encodeRing(any)))).toEqual(plain(any))
      }),
    )
  })

  it('gives the same bytes for equal rings', async () => {
    await fc.assert(
      fc.property(anyRing, (any) => {
        const reversed = RingDesc.of([...any].reverse().map(([name, entry]) => [name, entry.with({})]))
        expect(encodeRing(reversed)).toEqual(encodeRing(any))
      }),
    )
  })

  it('keeps received bytes if they are canonical', async () => {
    await fc.assert(
      fc.property(anyRing, (any) => {
        for (const [, entry] of any) {
          const canonical = encodeInstance(entry)
          const read = decodeInstance(canonical)
          const asReceived = read.received?.bytes
          expect(asReceived).toEqual(canonical)
          expect(encodeInstance(read)).toBe(asReceived)
          expect(encodeInstance(read.with({}))).toEqual(canonical)
        }
      }),
    )
    // Non-canonical encodings of the same entry are rewritten canonically.
    for (const odd of ['1005 0a0161', '0a0161 108500', '0a0161 1005 1800', '0a0161 1005 3200', '0a8100 61 1005'])
      expect(encodeInstance(decodeInstance(hex(odd)))).toEqual(hex('0a0161 1005'))
    // A padded token varint, and a padded length varint.
    for (const odd of ['3202 8100', '328100 01'])
      expect(encodeInstance(decodeInstance(hex(odd)))).toEqual(hex('320101'))
    // The varint's fifth byte has bits beyond the 32nd, which are truncated. The encoding has the canonical length but
    // is not canonical.
    expect(encodeInstance(decodeInstance(hex('3205 808080807f')))).toEqual(hex('3205 80808080 0f'))
  })

  it('handles entries of any size', () => {
    const long = new InstanceDesc({
      ...ingester0,
      addr: '\u{1F600}'.repeat(200),
      unknown: hex(`c202${'64'}${'00'.repeat(100)}`),
    })
    const pair = decodeRingMessage(encodeRingMessage(ring({ ['n'.repeat(300)]: long })))
    expect(plain(pair)).toEqual(plain(ring({ ['n'.repeat(300)]: long })))
  })

  it('retains a received message only if the ring uses most of it', () => {
    const tokens = Array.from({ length: 400 }, (_, at) => (at + 1) * 10_000_000)
    const entry = new InstanceDesc({ ...ingester0, tokens })
    const ringBytes = encodeRingMessage(ring({ 'ingester-0': entry }))
    const other = hex(`1a8080 40 ${'00'.repeat(2 ** 20)}`)
    const bufferBehind = (message: Uint8Array): number =>
      decodeRing(compressSnappy(message)).get('ingester-0')!.received!.bytes.buffer.byteLength
    expect(bufferBehind(ringBytes)).toBe(ringBytes.length)
    expect(bufferBehind(bytes(ringBytes, other))).toBeLessThan(2 ** 15)
    expect(encodeRingMessage(decodeRing(compressSnappy(bytes(ringBytes, other))))).toEqual(ringBytes)
    // The token buffer sized for the whole message is not retained either.
    const { tokens: kept } = decodeRing(compressSnappy(bytes(ringBytes, other))).get('ingester-0')!
    expect([...kept]).toEqual(tokens)
    expect(kept.buffer.byteLength).toBeLessThan(2 ** 15)
  })

  it('keeps no reference to the input bytes', () => {
    const lent = compressSnappy(message)
    const decoded = decodeRing(lent)
    lent.fill(0xff)
    expect(encodeRingMessage(decoded)).toEqual(message)
  })
})

describe('decoding a ring with a known earlier version', () => {
  const inSteps = (bytes: Uint8Array, known: RingDesc): RingDesc => {
    const steps = decodeRingInSteps(bytes, known)
    for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value
  }
  const outcome = (decode: () => RingDesc): unknown => {
    try {
      return plain(decode())
    } catch (error) {
      expect(error).toBeInstanceOf(DecodeError)
      return 'refused'
    }
  }

  it('gives the same result as without the earlier version, even for corrupt bytes', async () => {
    await fc.assert(
      fc.property(anyRing, anyRing, fc.nat(), fc.nat({ max: 255 }), (before, now, place, byte) => {
        const message = encodeRingMessage(now)
        if (message.length > 0) message[place % message.length] = byte
        const known = [before, now, decodeRing(encodeRing(now))]
        for (const bytes of [encodeRing(now), compressSnappy(message)])
          for (const ring of known) {
            expect(outcome(() => decodeRing(bytes, ring))).toEqual(outcome(() => decodeRing(bytes)))
            expect(outcome(() => inSteps(bytes, ring))).toEqual(outcome(() => decodeRing(bytes)))
          }
      }),
      { numRuns: runs(1000) },
    )
  })

  it('uses the heartbeat fast path only if the whole message is a heartbeat', async () => {
    const later = fc.integer({ min: 0, max: 100 })
    const damage = fc.option(fc.tuple(fc.nat(), fc.nat({ max: 255 })), { nil: undefined })
    await fc.assert(
      fc.property(
        anyRing,
        fc.nat(),
        later,
        damage,
        fc.constantFrom('', '1005', '0a00'),
        (any, which, seconds, byte, more) => {
          fc.pre(any.size > 0)
          const known = decodeRing(encodeRing(any))
          const [name, entry] = [...known][which % known.size]!
          const timestamp = typeof entry.timestamp === 'number' ? entry.timestamp + seconds : entry.timestamp
          const beat = RingDesc.of([[name, entry.with({ timestamp })]])
          const message = bytes(encodeRingMessage(beat), hex(more))
          if (byte) message[byte[0] % message.length] = byte[1]
          const block = compressSnappy(message)
          const read = outcome(() => decodeRing(block, known))
          expect(read).toEqual(outcome(() => decodeRing(block)))
          if (!byte && !more) expect(read).toEqual(plain(beat))
        },
      ),
      { numRuns: runs(2000) },
    )
  })

  it('shares everything except the timestamp after a heartbeat, and encodes it canonically', () => {
    const first = new InstanceDesc(ingester0)
    const later = first.with({ timestamp: ingester0.timestamp + 15 })
    const before = decodeRing(encodeRing(ring({ i: first })))
    const read = decodeRing(encodeRing(ring({ i: later })), before).get('i')!
    expect(read.received).toBe(before.get('i')!.received)
    expect(read.tokens).toBe(before.get('i')!.tokens)
    expect(encodeInstance(read)).toEqual(encodeInstance(later))
    expect(encodeInstance(before.get('i')!)).toEqual(encodeInstance(first))
  })

  it('returns the same object for an unchanged entry', () => {
    const first = new InstanceDesc(ingester0)
    const before = decodeRing(encodeRing(ring({ i: first, other: I(5) })))
    expect(decodeRing(encodeRing(ring({ i: first })), before).get('i')).toBe(before.get('i'))
  })
})

describe('a ring with many tokens', () => {
  it('is written without compression, in a block that Go can read', () => {
    const tokens = (seed: number) => Array.from({ length: 400 }, (_, at) => Math.imul(at + seed, 2_654_435_761) >>> 0)
    const entries = Array.from(
      { length: 70 },
      (_, at) => [`i-${at}`, I(5, 'ACTIVE', at % 3 ? tokens(at * 999) : [at])] as const,
    )
    const any = RingDesc.of(entries)
    const block = encodeRing(any)
    expect(Buffer.compare(uncompressSnappy(block, 1e6), encodeRingMessage(any))).toBe(0)
    expect(block.length).toBeLessThan(1.05 * compressSnappy(encodeRingMessage(any)).length)
    expect(plain(decodeRing(block, any))).toEqual(plain(any))
  })
})

describe('an entry with very many tokens', () => {
  const withTokens = (count: number) =>
    ring({
      a: I(
        5,
        'ACTIVE',
        Array.from({ length: count }, (_, at) => 2 ** 32 - 1 - at),
      ),
    })

  it('is decoded with the maximum token count that a join allows', () => {
    expect(decodeRing(encodeRing(withTokens(65_536))).get('a')?.tokens).toHaveLength(65_536)
  })

  it('is rejected if a short message expands to millions of tokens', () => {
    const tokens = new Uint8Array(2_000_000).fill(1)
    const pair = (field: number, key: (pair: FieldWriter) => void) => {
      const message = new FieldWriter()
      message.message(1, (entry) => {
        key(entry)
        entry.message(2, (value) => value.bytes(field, tokens))
      })
      const bytes = compressSnappy(message.finish())
      expect(bytes.length).toBeLessThan(tokens.length / 20)
      return bytes
    }
    expect(() => decodeRing(pair(6, (entry) => entry.text(1, 'a')))).toThrow(/entry is too large: 2000004 bytes/)
    expect(() => partitionRingDesc.decode(pair(1, (entry) => entry.int(1, 1)))).toThrow(
      /entry is too large: 2000004 bytes/,
    )
  })
})

describe('decoding corrupt input', () => {
  const block = encodeRing(
    ring({
      a: I(5, 'LEAVING', [1, 2 ** 31, 2 ** 32 - 1], { versions: new Map([[1n, 2n]]), zone: 'z', addr: 'a:1' }),
      b: I(6, 'JOINING', [7], { unknown: hex('c00201'), id: 'b' }),
    }),
  )
  const onlyDecodeErrors = (garbage: Uint8Array): void => {
    for (const decode of [decodeRing, decodeRingMessage, decodeInstance]) {
      try {
        decode(garbage)
      } catch (error) {
        expect(error).toBeInstanceOf(DecodeError)
      }
    }
  }

  it('returns a ring or throws DecodeError for input truncated at any length', () => {
    for (const whole of [block, encodeRingMessage(decodeRing(block))])
      for (let length = 0; length < whole.length; length++) onlyDecodeErrors(whole.subarray(0, length))
  })

  it('returns a ring or throws DecodeError with any one byte changed', () => {
    for (const whole of [block, encodeRingMessage(decodeRing(block))])
      for (let index = 0; index < whole.length; index++)
        for (const flip of [0x01, 0x02, 0x04, 0x80, 0xff]) {
          const altered = whole.slice()
          altered[index]! ^= flip
          onlyDecodeErrors(altered)
        }
  })

  it('returns a ring or throws DecodeError for random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (garbage) => {
        onlyDecodeErrors(garbage)
      }),
    )
  })
})
