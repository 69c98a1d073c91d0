/** Benchmarks LZW in memberlist's wrapper, and snappy blocks as stores write them. */
import { ByteReader, compressSnappy, uncompressSnappy } from '@hearsay/encoding'
import { equalBytes } from '@hearsay/encoding/internal'
import { encodePacket, Part } from '@hearsay/wire'
import { compressMessage, expandMessage } from '@hearsay/wire/src/compression.ts'
import { MAX_DECOMPRESSED_BYTES } from '@hearsay/wire/src/limits.ts'
import { compressed } from '@hearsay/wire/src/messages.ts'
import { aliveParts, pushPullState, randomBytes, ringBytes } from './inputs.ts'
import type { Item } from './item.ts'
import { lazily } from './membership/member.ts'

const sender = {
  sourceAddress: Uint8Array.of(10, 0, 0, 1),
  sourcePort: 7946,
  sourceNode: 'member-27-bytes-long-name-2',
}
const ping = () => new Part({ type: 'ping', seqNo: 70_000, node: 'member-27-bytes-long-name-1', ...sender }).bytes
const alives = () => encodePacket(aliveParts(16), { compression: 'none', checksum: false })

interface Compressor {
  readonly group: string
  readonly target: number | undefined
  readonly guard?: number
  readonly library: Item['library']
  compress(plain: Uint8Array): Uint8Array
  expand(compact: Uint8Array): Uint8Array
}

const lzw: Compressor = {
  group: 'lzw',
  target: 0.8,
  library: 'memberlist',
  compress: (plain) => compressMessage(plain, 'lzw'),
  expand: (compact) => expandMessage(compressed.read(new ByteReader(compact, 1)), MAX_DECOMPRESSED_BYTES),
}

const snappy: Compressor = {
  group: 'snappy',
  target: 2,
  guard: 5,
  library: 'snappy',
  compress: compressSnappy,
  expand: (compact) => uncompressSnappy(compact, MAX_DECOMPRESSED_BYTES),
}

function pair(
  { group, target, guard, library, compress, expand }: Compressor,
  of: string,
  make: () => Uint8Array,
): Item[] {
  const plain = lazily(make)
  const compact = lazily(() => compress(plain()))
  const shared = { group, target, guard, library } as const
  const name = of.replaceAll(' ', '-')
  return [
    {
      ...shared,
      name: `compress ${of}`,
      operation: 'compress',
      subject: name,
      inputs: () => ({ [name]: plain() }),
      agrees: (golden) => equalBytes(compress(plain()), golden),
      work: () => compress(plain()).length,
    },
    {
      ...shared,
      name: `expand ${of}`,
      operation: 'expand',
      subject: `${name}-compressed`,
      inputs: () => ({ [`${name}-compressed`]: compact() }),
      agrees: (golden) => equalBytes(golden, plain()) && equalBytes(expand(compact()), plain()),
      work: () => expand(compact()).length,
    },
  ]
}

/** The compression and decompression items. */
export const compressionItems = (): Item[] =>
  [
    pair(lzw, 'a ping', ping),
    pair(lzw, '1.4 kB of alives', alives),
    pair(lzw, '90 kB of state', () => pushPullState(1000)),
    pair(lzw, '0.9 MB of state', () => pushPullState(10_000)),
    pair(lzw, '90 kB at random', () => randomBytes(90_000)),
    pair({ ...snappy, target: undefined }, '90 kB of state', () => pushPullState(1000)),
    pair(snappy, 'a ring of 2.6 MB', () => ringBytes(1000, 512)),
  ].flat()
