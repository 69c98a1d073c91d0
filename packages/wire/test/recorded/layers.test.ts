// Compression, checksums, compounds and labels recorded from five versions of memberlist, in both directions.
import {
  ByteReader,
  compressLzw,
  compressSnappy,
  DecodeError,
  fromHex,
  toHex,
  uncompressLzw,
  uncompressSnappy,
} from '@hearsay/encoding'
import { describe, expect, it } from 'vitest'
import { compressMessage, expandMessage } from '../../src/compression.ts'
import { labelHeader, readLabel } from '../../src/label.ts'
import { MAX_COMPOUND_PARTS, MAX_DECOMPRESSED_BYTES } from '../../src/limits.ts'
import { compressed } from '../../src/messages.ts'
import { decodePacket, encodePacket, Part, withChecksum } from '../../src/packet.ts'
import { differing } from './differences.ts'
import {
  type BytesForm,
  bytesOf,
  formOf,
  type Library,
  libraries,
  textOf,
  vectorsOf,
  vectorsOfType,
} from './vectors.ts'

const plain = { compression: 'none', checksum: false } as const
const of = (library: Library, type: string) => vectorsOfType(library, 'layers', type)
const isFork = ({ module }: Library) => module.includes('grafana')
const forks = libraries.filter(isFork)

/** Creates a user message from bytes that include the type byte. */
const part = (bytes: Uint8Array) => new Part({ type: 'user', payload: bytes.subarray(1) })
/** Returns the result of `act`, or `null` if it rejects its input. */
const unlessRefused = <T>(act: () => T): T | null => {
  try {
    return act()
  } catch (error) {
    if (error instanceof DecodeError) return null
    throw error
  }
}

/** Caches results that are the same for all library versions, since some inputs are large. */
const results = new Map<string, unknown>()
function once<T>(what: string, form: BytesForm, act: (input: Uint8Array) => T): T {
  const key = `${what} ${JSON.stringify(form)}`
  if (!results.has(key)) results.set(key, act(bytesOf(form)!))
  return results.get(key) as T
}

describe.each(libraries)('$vectors: compression', (library) => {
  it('LZW matches the recorded vectors', () => {
    for (const { in: fields, out } of of(library, 'lzw')) {
      const ours = once('lzw', fields.input, (input) => {
        const compact = compressLzw(input)
        return { compact: formOf(compact), input: formOf(input), back: formOf(uncompressLzw(compact, input.length)) }
      })
      expect(ours.compact, JSON.stringify(fields)).toEqual(out)
      expect(ours.back).toEqual(ours.input)
    }
  })

  it('unusual LZW streams are decoded or rejected as in Go', () => {
    for (const { id, in: fields, out } of of(library, 'lzw-expand'))
      expect(
        unlessRefused(() => formOf(uncompressLzw(fromHex(fields.bytes), 1 << 20))),
        id,
      ).toEqual(out)
  })

  it('compressed messages match Go, including when packets use compression', () => {
    for (const { in: fields, settings, out } of of(library, 'compress')) {
      const message = bytesOf(fields.message)!
      const wrapped = compressMessage(message, settings.compression ?? 'lzw')
      expect(formOf(wrapped)).toEqual(out)
      expect(formOf(expandMessage(compressed.read(new ByteReader(wrapped, 1)), message.length))).toEqual(
        formOf(message),
      )
      if (settings.packetsUseIt === undefined) continue
      const packet = encodePacket(
        decodePacket(message).messages.map((each) => new Part(each)),
        {
          compression: 'lzw',
          checksum: false,
        },
      )
      expect(toHex(packet)).toBe(settings.packetsUseIt ? out : fields.message)
    }
  })

  it('the decompressed size limit matches the recorded vectors', () => {
    const lines = of(library, 'limit')
    const disagreeing = lines.filter(({ in: fields, out }) => {
      const ours = once('limit', fields.input, (input) => {
        const data = compressLzw(input)
        const expanded = unlessRefused(() => expandMessage({ algorithm: 0, data }, MAX_DECOMPRESSED_BYTES))
        return { compressed: formOf(data), accepted: expanded?.length === input.length }
      })
      expect(ours.compressed).toEqual(out.compressed)
      return ours.accepted !== out.accepted
    })
    expect(disagreeing.map(({ id }) => id)).toEqual(differing(library, lines))
  })
})

describe.each(forks)('$vectors: Snappy', (library) => {
  it('blocks match the recorded vectors', () => {
    for (const { in: fields, settings, out } of of(library, 'snappy')) {
      const input = bytesOf(fields.input)!
      expect(settings.algorithm).toBe(1)
      const compact = compressSnappy(input)
      expect(formOf(compact), JSON.stringify(fields)).toEqual(out)
      expect(formOf(uncompressSnappy(compact, input.length))).toEqual(formOf(input))
    }
  })

  it('corrupt blocks are rejected as in Go', () => {
    for (const { in: fields, out } of of(library, 'snappy-expand'))
      expect(
        unlessRefused(() => formOf(uncompressSnappy(fromHex(fields.bytes), 22_020_096))),
        fields.bytes,
      ).toEqual(out)
  })
})

describe.each(libraries)('$vectors: checksums', (library) => {
  it('match the recorded packets for protocol version 5 recipients', () => {
    for (const { in: fields, settings, out } of of(library, 'message')) {
      const message = bytesOf(fields.message)!
      const { messages, drops } = decodePacket(message)
      const checksum = settings.recipientProtocolMax >= 5
      // Two of the recorded inputs are not valid messages, so only their wrapper is compared.
      const packet =
        drops.length === 0
          ? encodePacket(
              messages.map((each) => new Part(each)),
              { compression: settings.compression ? 'lzw' : 'none', checksum },
            )
          : checksum
            ? withChecksum(message)
            : message
      expect(toHex(packet)).toBe(out)
      expect(decodePacket(fromHex(out)).messages).toEqual(messages)
    }
  })

  it('reject a ping with any bit flipped, and accept an intact one', () => {
    for (const { id, in: fields, out } of of(library, 'answer')) {
      const answers = decodePacket(fromHex(fields.bytes)).messages.flatMap((message) =>
        message.type === 'ping' ? toHex(new Part({ type: 'ack', seqNo: message.seqNo, payload: null }).bytes) : [],
      )
      expect(answers, `${id} ${fields.bytes}`).toEqual(out === null ? [] : [out])
    }
  })
})

describe.each(libraries)('$vectors: compounds', (library) => {
  it('are encoded as in Go', () => {
    for (const { in: fields, out } of of(library, 'compound')) {
      const parts = (fields.parts as []).map((form) => bytesOf(form)!)
      // hearsay sends a single message without a compound wrapper, and never sends an empty part.
      if (parts.length > 1 && parts.every(({ length }) => length > 0))
        expect(formOf(encodePacket(parts.map(part), plain))).toEqual(out)
      if (typeof out !== 'string') continue
      const { messages, drops } = decodePacket(fromHex(out))
      expect(messages).toEqual(parts.filter(({ length }) => length > 0).map((each) => part(each).message))
      expect(drops.map(({ reason }) => reason)).toEqual(parts.some(({ length }) => length === 0) ? ['empty'] : [])
    }
  })

  it('are split as in Go, even if truncated or with an incorrect part count', () => {
    for (const { in: fields, out } of of(library, 'split')) {
      const { messages, drops } = decodePacket(fromHex(fields.bytes))
      const each = ((out?.parts ?? []) as string[]).map((one) => decodePacket(fromHex(one)))
      expect(messages, fields.bytes).toEqual(each.flatMap((one) => one.messages))
      const reasons = each.flatMap((one) => one.drops.map(({ reason }) => reason))
      if (out === null) reasons.push('truncated')
      else if (out.truncated > 0) reasons.push('compound-truncated')
      expect(
        drops.map(({ reason }) => reason),
        fields.bytes,
      ).toEqual(reasons)
    }
  })

  const numbered = (index: number) => part(Uint8Array.of(8, index >> 8, index & 0xff))

  it('are split across packets when gossip exceeds the part limit', () => {
    for (const { in: fields, out } of of(library, 'many'))
      compare(
        Array.from({ length: fields.count }, (_, index) => numbered(index)),
        out.packets,
      )
  })

  it('are split across packets when piggybacked broadcasts exceed the part limit', () => {
    const ack = new Part({ type: 'ack', seqNo: 7, payload: null })
    for (const { in: fields, out } of of(library, 'piggyback')) {
      // Among broadcasts of equal length, the newest is sent first.
      const parts = [ack, ...Array.from({ length: fields.count }, (_, index) => numbered(fields.count - 1 - index))]
      // HashiCorp's memberlist does not split such packets, so its part count overflows. An earlier test covers
      // decoding them.
      if (isFork(library) || parts.length <= MAX_COMPOUND_PARTS) compare(parts, out.packets)
      else expect(() => encodePacket(parts, plain)).toThrow(RangeError)
    }
  })

  it('handle a part above the maximum part size', () => {
    for (const { in: fields, out } of of(library, 'large')) {
      const parts = (fields.sizes as number[]).map((size) => part(new Uint8Array(size).fill(8)))
      expect(() => encodePacket(parts, plain)).toThrow(RangeError)
      if (!isFork(library)) continue
      const [first, large, last] = parts as [Part, Part, Part]
      expect(out.packets).toEqual([[large], [first, last]].map((each) => formOf(encodePacket(each, plain))))
    }
  })

  function compare(parts: readonly Part[], packets: readonly string[]) {
    const groups = packets.map((_, index) => parts.slice(index * MAX_COMPOUND_PARTS, (index + 1) * MAX_COMPOUND_PARTS))
    for (const [index, group] of groups.entries()) {
      expect(decodePacket(fromHex(packets[index]!)).messages).toEqual(group.map(({ message }) => message))
      // Go wraps a single remaining message in a compound, whereas hearsay sends it unwrapped.
      if (group.length > 1) expect(toHex(encodePacket(group, plain))).toBe(packets[index])
    }
    expect(groups.flat()).toHaveLength(parts.length)
  }
})

describe.each(libraries)('$vectors: labels', (library) => {
  it('are prepended to a message as in Go', () => {
    for (const { in: fields, out } of of(library, 'label')) {
      const label = textOf(fields.label)
      if (out === null) {
        expect(() => labelHeader(label)).toThrow(RangeError)
        continue
      }
      expect(toHex(labelHeader(label)) + fields.message).toBe(out)
      expect(readLabel(fromHex(out))).toMatchObject({ kind: 'label', sizeBytes: labelHeader(label).length })
    }
  })

  it('are removed from a message as in Go', () => {
    for (const { in: fields, out } of of(library, 'unlabel')) {
      const packet = fromHex(fields.bytes)
      const result = readLabel(packet)
      const ours =
        result.kind === 'label' ? { label: toHex(result.label), rest: toHex(packet.subarray(result.sizeBytes)) } : null
      expect(ours, fields.bytes).toEqual(out)
    }
  })
})

it('every type of compression, checksum, compound and label vector is covered by a test', () => {
  const known =
    'lzw lzw-expand compress limit snappy snappy-expand message answer compound split many piggyback large label unlabel'
  for (const library of libraries)
    for (const { in: fields } of vectorsOf(library, 'layers')) expect(known.split(' ')).toContain(fields.type)
})
