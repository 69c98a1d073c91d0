import { createHash } from 'node:crypto'
import { concatBytes } from '@hearsay/encoding/internal'
import { describe, expect, it } from 'vitest'
import { compressMessage, looksRandom } from '../src/compression.ts'
import { encodeCompound, encodePacket, Part } from '../src/packet.ts'
import { encodeStreamMessage } from '../src/stream.ts'
import { aliveMessage, utf8 } from './samples.ts'

const noise = (seed: number, sizeBytes: number): Buffer =>
  createHash('shake128', { outputLength: sizeBytes }).update(`${seed}`).digest()

/** Builds an encoded ring entry: a text prefix followed by sorted random tokens as five-byte varints. */
function ringEntry(seed: number, tokenCount: number): Uint8Array {
  const tokens = new Uint32Array(new Uint8Array(noise(seed, 4 * tokenCount)).buffer).sort()
  const varints = Array.from(tokens).flatMap((token) => [
    ...[0, 7, 14, 21].map((shift) => (token >>> shift) | 0x80),
    token >>> 28,
  ])
  return concatBytes([
    utf8(`collectors/ring ingester-zone-a-${seed} 10.0.3.${seed}:9095 ringDesc`),
    Uint8Array.from(varints),
  ])
}

const alives = (seed: number, count: number): Uint8Array =>
  encodeCompound(
    Array.from({ length: count }, (_, index) => {
      const node = `ingester-${noise(seed * count + index, 8).toString('hex')}`
      return new Part({ ...aliveMessage, node, incarnation: seed + index })
    }),
  )

const json = (seed: number): Uint8Array =>
  utf8(JSON.stringify(Array.from(noise(seed, 40), (limit, id) => ({ id, limit, isEnabled: limit > 99 }))))

describe('looksRandom', () => {
  it.each<readonly [string, (seed: number) => Uint8Array, boolean]>([
    ['random bytes', (seed) => noise(seed, 1400), true],
    ['an instance with 128 tokens', (seed) => ringEntry(seed, 128), true],
    ['an instance with 512 tokens', (seed) => ringEntry(seed, 512), true],
    ['a few members before a large ring', (seed) => concatBytes([alives(seed, 10), ringEntry(seed, 2000)]), true],
    ['alive messages', (seed) => alives(seed, 16), false],
    ['JSON', json, false],
    ['random bytes before as many zeros', (seed) => concatBytes([noise(seed, 700), new Uint8Array(700)]), false],
  ])('predicts whether LZW shrinks %s', (_name, make, isRandom) => {
    for (let seed = 0; seed < 20; seed++) {
      const message = make(seed)
      expect(compressMessage(message, 'lzw').length >= message.length).toBe(isRandom)
      expect(looksRandom(message)).toBe(isRandom)
    }
  })

  it('makes packets and streams skip LZW, but not snappy', () => {
    // Repeated noise looks random although it shrinks, so the size shows whether compression was tried.
    const message = { type: 'user', payload: concatBytes(Array(40).fill(noise(1, 500))) } as const
    const part = new Part(message)
    expect(compressMessage(part.bytes, 'lzw').length).toBeLessThan(part.sizeBytes)
    for (const compression of ['lzw', 'snappy'] as const)
      for (const bytes of [encodePacket([part], { compression }), encodeStreamMessage(message, { compression })])
        expect(bytes.length < part.sizeBytes).toBe(compression === 'snappy')
  })
})
