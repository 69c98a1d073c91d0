/** Packets: labels, encryption, checksums, types, wrappers. */
import { compressLzw, compressSnappy } from '@hearsay/encoding'
import { ack, alive, cat, hex, message, nil, ping, raw, suspect, text, u32, uint, user } from '../bytes.ts'
import { firstKey, foreignKey, secondKey } from '../group.ts'
import { checked, compound, compressed, labelled, sealed, wrapCompressed } from '../wrappers.ts'
import { type Case, packet } from './case.ts'

const unhurried = { group: 'unhurried' } as const
const CRASH = 'would crash'
const prod = text('prod')
const flipped = (bytes: Uint8Array, at: number): Uint8Array =>
  bytes.map((byte, index) => (index === at ? byte ^ 1 : byte))
const filled = (first: number, size: number): Uint8Array =>
  Uint8Array.from({ length: size }, (_, i) => (i === 0 ? first : 0x5a))

/** Codes of nine bits, least significant bit first. */
export function codes(...values: readonly number[]): Uint8Array {
  const bits = values.flatMap((value) => Array.from({ length: 9 }, (_, bit) => (value >> bit) & 1))
  const bytes = new Uint8Array(Math.ceil(bits.length / 8))
  for (const [index, bit] of bits.entries()) bytes[index >> 3]! |= bit << (index & 7)
  return bytes
}

/** Returns a highly compressible user message of exactly `size` bytes. */
const vast = (size: number): Uint8Array => new Uint8Array(size).fill(8, 0, 1)
const nested = (depth: number, innermost: Uint8Array): Uint8Array =>
  depth === 0 ? innermost : compound([nested(depth - 1, innermost)])

const labels: readonly Case[] = [
  packet('empty packet', 'an empty datagram', hex('')),
  packet('packet with a label cut short', 'a label header cut short', [hex('f4'), hex('f40561')]),
  packet('packet with a label cut short', 'a label header cut short', [hex('f4'), hex('f40561')], { group: 'label' }),
  packet('packet with an empty label', 'a label header with an empty label', hex('f400'), { group: 'label' }),
  packet('packet with an empty label', 'an empty label before a ping', cat([0xf4, 0], ping(1))),
  packet('label of a packet', 'a label where none is configured', labelled('prod', ping(1))),
  packet(
    'label of a packet',
    'another label',
    [labelled('test', ping(1)), labelled('prod2', ping(1)), labelled('Prod', ping(1))],
    {
      group: 'label',
    },
  ),
  packet('label of a packet', 'no label', ping(1), { group: 'label' }),
  packet('label of a packet', 'the right label', labelled('prod', ping(1)), { group: 'label' }),
  packet(
    'unchecked label of a packet',
    'any label, with SkipInboundLabelCheck',
    [labelled('prod', ping(1)), labelled('test', ping(1))],
    {
      group: 'proxy',
    },
  ),
  packet('unchecked label of a packet', 'no label, with SkipInboundLabelCheck', ping(1), { group: 'proxy' }),
  packet('packet with a label only', 'the label alone', labelled('prod', hex('')), { group: 'label' }),
  packet('encrypted packet with a label only', 'the label alone, with keys', labelled('prod', hex('')), {
    group: 'labelKeys',
  }),
]

const encryption: readonly Case[] = (['keys', 'lenient'] as const).flatMap((group): Case[] => [
  packet('packet that is not encrypted', 'plaintext', ping(1), { group }),
  packet('packet that is not encrypted', 'version 1 of 28 bytes', filled(1, 28), { group }),
  packet('packet that is not encrypted', 'version 0 of 44 bytes', filled(0, 44), { group }),
  packet(
    'unknown version of encryption',
    'versions 2, 3 and 255',
    [2, 3, 255].map((version) => sealed(ping(1), { key: firstKey, version })),
    { group },
  ),
  packet('key of a packet', 'a key that is not in the ring', sealed(ping(1), { key: foreignKey }), { group }),
  packet('key of a packet', 'another label authenticated', sealed(ping(1), { key: firstKey, aad: prod }), { group }),
  packet(
    'key of a packet',
    'a flipped bit in nonce, ciphertext and tag',
    [1, 13, 40].map((at) => flipped(sealed(ping(1), { key: firstKey }), at)),
    { group },
  ),
  packet('key of a packet', 'the second key of the ring', sealed(ping(1), { key: secondKey }), { group }),
  packet(
    'key of a packet',
    'version 0, either key',
    [sealed(ping(1), { key: firstKey, version: 0 }), sealed(ping(1), { key: secondKey, version: 0 })],
    { group },
  ),
  packet('encrypted packet without content', 'version 1 around nothing', sealed(hex(''), { key: firstKey }), { group }),
  packet(
    'encrypted packet without content',
    'version 0 around nothing',
    sealed(hex(''), { key: firstKey, version: 0 }),
    { group },
  ),
  packet(
    'padding of an encrypted packet',
    'version 0 padded beyond its length',
    [17, 255].map((pad) => sealed(cat(ping(1).subarray(0, 15), [pad]), { key: firstKey, version: 0, padded: true })),
    { group, oursOnly: { must: 'drop (×2)', because: CRASH } },
  ),
  packet(
    'padding of an encrypted packet',
    'version 0 with a last byte of 0',
    sealed(cat(ping(1), [0]), { key: firstKey, version: 0, padded: true }),
    { group },
  ),
])

const labelAndKeys: readonly Case[] = [
  packet(
    'key of a packet',
    'label and key as configured',
    labelled('prod', sealed(ping(1), { key: firstKey, aad: prod })),
    {
      group: 'labelKeys',
    },
  ),
  packet('key of a packet', 'the label not authenticated', labelled('prod', sealed(ping(1), { key: firstKey })), {
    group: 'labelKeys',
  }),
  packet('key of a packet', 'the label authenticated but not sent', sealed(ping(1), { key: firstKey, aad: prod }), {
    group: 'labelKeys',
  }),
  packet(
    'key of a packet',
    'encrypted, no key configured',
    [0, 1].map((version) => sealed(ping(1), { key: firstKey, version })),
  ),
]

const checksums: readonly Case[] = [
  packet('checksum cut short', 'a checksum cut short', [hex('0c'), hex('0c000000')]),
  packet('checksum without content', 'a checksum of nothing', hex('0c00000000')),
  packet('checksum', 'a wrong checksum', checked(ping(1), 1)),
  packet('checksum', 'a right checksum', checked(ping(1))),
  packet('nested checksum', 'a checksum inside a checksum', checked(checked(ping(1)))),
  packet('nested checksum', 'a checksum inside a compound', compound([checked(ping(1)), ping(2)])),
  packet('nested checksum', 'a checksum inside compressed data', compressed(checked(ping(1)))),
]

const types: readonly Case[] = [
  packet('type of a packet', 'a push/pull', cat(hex('06'), ping(1).subarray(1))),
  packet('type of a packet', 'an encrypted frame', cat(hex('0a'), u32(20), ping(1))),
  packet('type of a packet', 'an err', message(13, { Error: raw('boom') })),
  packet(
    'type of a packet',
    'types that are not assigned',
    [14, 15, 100, 243, 245, 255].map((type) => cat([type], ping(1).subarray(1))),
  ),
  packet('type of a packet', 'a second label', labelled('prod', labelled('prod', ping(1))), { group: 'label' }),
]

const compounds: readonly Case[] = [
  packet('compound cut short', 'a compound without a count', hex('07')),
  packet('compound cut short', 'a compound with too few lengths', [
    hex('070200'),
    hex('0702000100'),
    cat(hex('0703'), [0, 18, 0, 18], ping(1)),
  ]),
  packet(
    'compound with a part cut short',
    'a part longer than what is left',
    compound([ping(1), ping(2), ping(3)], { lengths: [ping(1).length, 9999, ping(3).length] }),
  ),
  packet('compound without parts', 'no parts, with and without bytes behind', [hex('0700'), cat(hex('0700'), ping(1))]),
  packet('bytes after a compound', 'bytes behind the last part', cat(compound([ping(1), ping(2)]), hex('ffff'))),
  packet('empty part of a compound', 'a part of no bytes', compound([ping(1), hex(''), ping(3)])),
  packet('nested wrappers', 'a compound in a compound', compound([compound([ping(1), ping(2)]), ping(3)])),
  packet('nested wrappers', 'compressed data in compressed data', compressed(compressed(ping(1)))),
  packet('nested wrappers', 'compressed data in a compound', compound([compressed(ping(1)), ping(2)])),
  packet('nested wrappers', 'a compound in compressed data', compressed(compound([ping(1), ping(2)]))),
  packet('nested wrappers', 'eight wrappers', nested(8, ping(1))),
  packet('nested wrappers', 'nine wrappers', nested(9, ping(1)), { differs: 'wrapper-depth' }),
  packet('many parts', '255 parts', compound(Array.from({ length: 255 }, (_, index) => user(`${index}`)))),
  packet('many parts', 'eight pings', compound(Array.from({ length: 8 }, (_, index) => ping(index)))),
  packet('many parts', 'nine pings', compound(Array.from({ length: 9 }, (_, index) => ping(index))), {
    differs: 'pings-per-packet',
  }),
  packet(
    'many parts',
    'messages that change nothing beside one that does',
    compound([suspect('nobody', 1), alive('fresh', 1), ack(9)]),
  ),
]

const body = compressLzw(ping(1))
const compression: readonly Case[] = [
  packet(
    'compression algorithm',
    'algorithms 2, 3 and 255',
    [2, 3, 255].map((algorithm) => compressed(ping(1), uint(algorithm))),
  ),
  packet('compression algorithm', 'algorithm 256', compressed(ping(1), uint(256))),
  packet('compression algorithm', 'algorithm 1, Snappy', wrapCompressed(raw(compressSnappy(ping(1))), uint(1)), {
    differs: 'snappy',
  }),
  packet('compression algorithm', 'algorithm 1, not Snappy', wrapCompressed(raw(body), uint(1))),
  packet('compression algorithm', 'no algorithm named', message(9, { Buf: raw(body) })),
  packet('compressed data cut short', 'no data, nil or empty', [
    wrapCompressed(nil),
    wrapCompressed(raw(hex(''))),
    hex('0980'),
    hex('09c0'),
    hex('09'),
  ]),
  packet('compressed data cut short', 'no End code', wrapCompressed(raw(codes(256, 8, 65)))),
  packet('compressed data cut short', 'cut short', [
    wrapCompressed(raw(body.subarray(0, 5))),
    compressed(ping(1)).subarray(0, 20),
  ]),
  packet(
    'invalid code in compressed data',
    'a code that is not defined yet',
    wrapCompressed(raw(codes(256, 8, 300, 257))),
  ),
  packet('invalid code in compressed data', 'a first code that is no literal', [
    wrapCompressed(raw(codes(256, 258, 257))),
    wrapCompressed(raw(codes(258, 257))),
  ]),
  packet('unusual compressed data', 'bytes after End', wrapCompressed(raw(cat(body, hex('ffff00'))))),
  packet('unusual compressed data', 'no Clear at the start', wrapCompressed(raw(codes(8, 65, 66, 257)))),
  packet(
    'unusual compressed data',
    'two Clears, and one in the middle',
    wrapCompressed(raw(codes(256, 256, 8, 65, 256, 66, 257))),
  ),
  packet('compressed data without content', 'nothing, compressed', hex('0982a4416c676f00a3427566a3000302')),
  packet('size of decompressed data', '40 MiB of output', compressed(vast(41_943_040)), unhurried),
  packet('size of decompressed data', '40 MiB and a byte of output', compressed(vast(41_943_041)), unhurried),
  packet(
    'size of decompressed data',
    '21 MiB of output, twice',
    compound([compressed(vast(22_020_096)), compressed(vast(22_020_096))]),
    {
      ...unhurried,
      differs: 'decompressed-size',
    },
  ),
  packet(
    'size of decompressed data',
    '40 MiB and a byte of output, in a compound with a ping',
    compound([compressed(vast(41_943_041)), ping(1)]),
    unhurried,
  ),
  packet('user message in a packet', 'a user message without payload', [user(''), compound([user(''), user('')])]),
]

/** Cases for packet framing, in table order. */
export const packetRows: readonly Case[] = [
  ...labels,
  ...encryption,
  ...labelAndKeys,
  ...checksums,
  ...types,
  ...compounds,
  ...compression,
]
