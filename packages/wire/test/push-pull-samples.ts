/** Push/pull entries in canonical, unusual and damaged encodings. */
import { ByteWriter, toHex } from '@hearsay/encoding'
import * as fc from 'fast-check'
import type { NodeState } from '../src/messages.ts'
import { nodeState, pushPullHeader } from '../src/messages.ts'
import { StreamReader } from '../src/stream.ts'
import { join, nodeStates } from './property-samples.ts'
import { edges, uint16, uint32, versions } from './samples.ts'

const lengths = fc.constantFrom(0, 1, 4, 16, 24, 31, 32, 255, 256, 2000)
export const filled = lengths.chain((length) => fc.uint8Array({ minLength: length, maxLength: length }))
export const entries: fc.Arbitrary<NodeState> = fc.oneof(
  nodeStates.map((node) => ({ ...node, state: node.state < 250 ? node.state % 4 : node.state })),
  fc.record({
    name: lengths.map((length) => 'member-'.repeat(300).slice(0, length)),
    address: fc.option(filled, { nil: null }),
    port: uint16,
    meta: fc.option(filled, { nil: null }),
    incarnation: uint32,
    state: edges(4),
    versions: fc.oneof(versions, fc.constant(null)),
  }),
)

export function bySchema(node: NodeState): Uint8Array {
  const writer = new ByteWriter()
  nodeState.write(writer, node)
  return writer.finish()
}

/** Rewrites an entry in equivalent non-canonical encodings, which only old or unusual peers produce. */
const otherForms: readonly ((hex: string) => string)[] = [
  (hex) => `de0007${hex.slice(2)}`,
  (hex) => hex.replace('a4506f7274', 'd904506f7274'),
  (hex) => hex.replace('a4506f7274cd', 'a4506f7274ce0001'),
  (hex) => hex.replace(/a44e616d65a5.{10}/, 'a44e616d65c0'),
  (hex) => hex.replace('a5537461746500', 'a55374617465cc00'),
  (hex) => hex.replace('a356736ea6', 'a356736ec406'),
  (hex) => hex.replace('ab496e6361726e6174696f6e', 'ab496e6361726e6174696f6ed3000000'),
  (hex) => `88a3466f6fc0${hex.slice(2)}`,
  (hex) => `86${hex.slice(2).replace(/a441646472(c0|a4.{8})/, '')}`,
]
const harms: readonly ((bytes: Uint8Array, at: number, value: number) => Uint8Array)[] = [
  (bytes) => bytes,
  (bytes, at, value) => bytes.with(at % bytes.length, value),
  (bytes, at, value) =>
    join(bytes.subarray(0, at % bytes.length), Uint8Array.of(value), bytes.subarray(at % bytes.length)),
  (bytes, at) => join(bytes.subarray(0, at % bytes.length), bytes.subarray((at % bytes.length) + 1)),
  (bytes, at) => bytes.slice(0, at % bytes.length),
]
// Replacement bytes for mutations, biased towards MessagePack tags and small changes.
const strange = fc.oneof(
  fc.nat(255),
  fc.constantFrom(0x7f, 0x80, 0x87, 0xa0, 0xa6, 0xbf, 0xc0, 0xc4, 0xcc, 0xcd, 0xce, 0xcf, 0xd1, 0xd9, 0xda, 0xdb, 0xff),
)
export const forms = fc.oneof(
  { weight: 3, arbitrary: fc.constant(undefined) },
  { weight: 1, arbitrary: fc.constantFrom(...otherForms) },
)
export const formed: fc.Arbitrary<Uint8Array> = fc
  .tuple(entries, forms)
  .map(([node, form]) => (form ? Uint8Array.from(Buffer.from(form(toHex(bySchema(node))), 'hex')) : bySchema(node)))
export const damaged: fc.Arbitrary<Uint8Array> = fc
  .tuple(formed, fc.constantFrom(...harms), fc.nat(3000), strange)
  .map(([bytes, harm, at, value]) => harm(bytes, at, value))

export function message(pieces: readonly Uint8Array[], userState: Uint8Array): Uint8Array {
  const writer = new ByteWriter()
  writer.u8(6)
  const header = { join: false, nodeCount: pieces.length, userStateBytes: userState.length }
  pushPullHeader.write(writer, {
    ...header,
    clock: 0,
    processId: 0,
    unjoined: 0,
    withoutUserState: 0,
    brokenLinks: '',
    moves: '',
  })
  return join(writer.since(0), ...pieces, userState)
}

export function streamed(bytes: Uint8Array, pieceBytes: number): ReturnType<StreamReader['next']> {
  const reader = new StreamReader({ role: 'initiator', label: '', labelMode: 'strict' })
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    reader.push(bytes.subarray(at, at + pieceBytes))
    if (reader.next().kind !== 'need-more') break
  }
  reader.end()
  return reader.next()
}
