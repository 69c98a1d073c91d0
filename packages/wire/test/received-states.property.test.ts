// Tests that the fast path for push/pull entries gives the same results as the schema-based codec.
import { ByteReader, ByteWriter, DecodeError, toHex } from '@hearsay/encoding'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { runs } from '../../../vitest.runs.ts'
import type { KnownNames, NodeState, NodeStates, PushPull } from '../src/messages.ts'
import { nodeState, pushPullHeader } from '../src/messages.ts'
import { entryAt, entryEnd, maxEntrySize, PackedStates, putEntry, wordsOf } from '../src/push-pull-entries.ts'
import { StreamReader } from '../src/stream.ts'
import { join, nodeStates } from './property-samples.ts'
import { edges, uint16, uint32, versions } from './samples.ts'

const lengths = fc.constantFrom(0, 1, 4, 16, 24, 31, 32, 255, 256, 2000)
const filled = lengths.chain((length) => fc.uint8Array({ minLength: length, maxLength: length }))
const entries: fc.Arbitrary<NodeState> = fc.oneof(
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

function bySchema(node: NodeState): Uint8Array {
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
const forms = fc.oneof(
  { weight: 3, arbitrary: fc.constant(undefined) },
  { weight: 1, arbitrary: fc.constantFrom(...otherForms) },
)
const formed: fc.Arbitrary<Uint8Array> = fc
  .tuple(entries, forms)
  .map(([node, form]) => (form ? Uint8Array.from(Buffer.from(form(toHex(bySchema(node))), 'hex')) : bySchema(node)))
const damaged: fc.Arbitrary<Uint8Array> = fc
  .tuple(formed, fc.constantFrom(...harms), fc.nat(3000), strange)
  .map(([bytes, harm, at, value]) => harm(bytes, at, value))

describe('a push/pull entry', () => {
  it('is encoded identically by the fast path and the schema codec, within its estimated size', () => {
    fc.assert(
      fc.property(entries, fc.nat(30), (node, start) => {
        const bytes = new Uint8Array(start + maxEntrySize(node))
        const end = putEntry(wordsOf(bytes), start, node)
        expect(toHex(bytes.subarray(0, end))).toBe('00'.repeat(start) + toHex(bySchema(node)))
      }),
      { numRuns: runs(500) },
    )
  })

  it('in canonical form is accepted by the fast path only once it is complete', () => {
    fc.assert(
      fc.property(entries, fc.uint8Array({ maxLength: 3 }), (node, tail) => {
        const bytes = bySchema(node)
        const isUsual = node.state < 0x80
        expect(entryEnd(wordsOf(join(bytes, tail)), 0, bytes.length + tail.length)).toBe(isUsual ? bytes.length : -1)
        for (let end = 0; end < bytes.length; end += bytes.length > 300 ? 13 : 1)
          expect(entryEnd(wordsOf(bytes), 0, end)).toBe(-1)
      }),
      { numRuns: runs(200) },
    )
  })

  it('that the fast path accepts decodes to the same value as with the schema codec, even after mutation', () => {
    let byHand = 0
    fc.assert(
      fc.property(damaged, fc.option(versions, { nil: null }), (bytes, latest) => {
        const end = entryEnd(wordsOf(bytes), 0, bytes.length)
        if (end < 0) return
        byHand++
        const reader = new ByteReader(bytes)
        expect(entryAt(bytes, 0, latest)).toEqual(nodeState.read(reader))
        expect(reader.offset).toBe(end)
      }),
      { numRuns: 3000 },
    )
    expect(byHand).toBeGreaterThan(500)
  })

  it('reuses the versions object of the previous entry if the versions are equal', () => {
    fc.assert(
      fc.property(nodeStates, versions, (node, latest) => {
        const { state, versions } = node
        const bytes = bySchema({ ...node, state: state % 4 })
        const same =
          versions !== null &&
          Object.entries(latest).every(([key, each]) => versions[key as keyof typeof latest] === each)
        expect(entryAt(bytes, 0, latest).versions === latest).toBe(same)
        expect(entryAt(bytes, 0, versions).versions).toBe(versions)
      }),
    )
  })
})

interface Read {
  readonly nodes: NodeStates
  readonly userState: Uint8Array
}

/** The test oracle, which decodes a whole message with the schema-based codec. Returns the DecodeError if it fails. */
function plainly(bytes: Uint8Array): Read | DecodeError {
  const reader = new ByteReader(bytes, 1)
  try {
    const { nodeCount, userStateBytes } = pushPullHeader.read(reader)
    const nodes = Array.from({ length: nodeCount }, () => nodeState.read(reader))
    return { nodes, userState: reader.take(userStateBytes) }
  } catch (error) {
    if (error instanceof DecodeError) return error
    throw error
  }
}

function message(pieces: readonly Uint8Array[], userState: Uint8Array): Uint8Array {
  const writer = new ByteWriter()
  writer.u8(6)
  const header = { join: false, nodeCount: pieces.length, userStateBytes: userState.length }
  pushPullHeader.write(writer, { ...header, clock: 0, processId: 0, withoutUserState: 0, brokenLinks: '' })
  return join(writer.since(0), ...pieces, userState)
}

function streamed(bytes: Uint8Array, pieceBytes: number): ReturnType<StreamReader['next']> {
  const reader = new StreamReader({ role: 'initiator', label: '', labelMode: 'strict' })
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    reader.push(bytes.subarray(at, at + pieceBytes))
    if (reader.next().kind !== 'need-more') break
  }
  reader.end()
  return reader.next()
}

const wholeMessages = fc
  .tuple(
    fc.array(fc.oneof({ weight: 4, arbitrary: formed }, { weight: 1, arbitrary: damaged }), { maxLength: 6 }),
    filled,
  )
  .map(([pieces, userState]) => message(pieces, userState))
// A damaged entry truncates only 2% of the messages, too few to reach the required count of each outcome with every
// seed.
const cutMessages = fc
  .tuple(wholeMessages, fc.nat())
  .map(([bytes, at]) => bytes.slice(0, 1 + (at % (bytes.length - 1))))
const messages = fc.oneof({ weight: 9, arbitrary: wholeMessages }, { weight: 1, arbitrary: cutMessages })
const pieceBytes = fc.constantFrom(1, 7, 64, 100_000)

function visited(nodes: NodeStates, known: KnownNames): NodeState[] {
  const seen: NodeState[] = []
  nodes.visit?.(known, (node) => seen.push(node))
  return seen
}

describe('the entries of a push/pull', () => {
  it('are packed to the same bytes as with the schema codec, and round-trip', () => {
    fc.assert(
      fc.property(fc.array(entries, { maxLength: 20 }), fc.nat(20), (nodes, guess) => {
        const packed = new PackedStates(guess)
        for (const node of nodes) packed.add(node)
        expect(toHex(packed.bytes)).toBe(nodes.map((node) => toHex(bySchema(node))).join(''))
        expect(packed.length).toBe(nodes.length)
        expect([...packed]).toEqual(nodes.map((node) => nodeState.read(new ByteReader(bySchema(node)))))
      }),
    )
  })

  it('decode to the same values as with the schema codec, or fail with the same reason and offset', () => {
    const outcomes = { message: 0, truncated: 0, malformed: 0 } as Record<string, number>
    fc.assert(
      fc.property(messages, pieceBytes, (bytes, size) => {
        const expected = plainly(bytes)
        const result = streamed(bytes, size)
        const outcome = result.kind === 'failed' ? result.drop.reason : result.kind
        outcomes[outcome] = (outcomes[outcome] ?? 0) + 1
        if (expected instanceof DecodeError) {
          expect(outcome).toBe(expected.reason)
          // For a truncated message, only the reason is compared.
          if (outcome !== 'truncated')
            expect(result).toMatchObject({ drop: { offset: expected.offset, detail: expected.message } })
          return
        }
        expect(outcome).toBe('message')
        const { nodes, userState } = (result as { message: PushPull }).message
        expect(nodes.length).toBe(expected.nodes.length)
        expect([...nodes]).toEqual(expected.nodes)
        // The entries can be iterated repeatedly.
        expect([...nodes]).toEqual(expected.nodes)
        expect(userState).toEqual(expected.userState)
      }),
      { numRuns: 1000 },
    )
    for (const count of Object.values(outcomes)) expect(count).toBeGreaterThan(30)
  })

  it('expose a subset that covers every combination of state and versions', () => {
    const few = fc.record({ state: fc.nat(2), protocolCurrent: fc.nat(2) })
    fc.assert(
      fc.property(fc.array(fc.tuple(few, forms), { maxLength: 40 }), (kinds) => {
        const pieces = kinds.map(([{ state, protocolCurrent }, form], index) => {
          const spoken = {
            protocolMin: 1,
            protocolMax: 5,
            protocolCurrent,
            delegateMin: 0,
            delegateMax: 0,
            delegateCurrent: 0,
          }
          const node = {
            name: `n${index}`,
            address: null,
            port: 1,
            meta: null,
            incarnation: 1,
            state,
            versions: spoken,
          }
          const hex = toHex(bySchema(node))
          return Uint8Array.from(Buffer.from(form ? form(hex) : hex, 'hex'))
        })
        const result = streamed(message(pieces, new Uint8Array(0)), 100_000)
        if (result.kind !== 'message') return
        const { nodes } = result.message as PushPull
        const all = [...nodes]
        const standing = [...(nodes.kinds ?? [])]
        const kindOf = ({ state, versions }: NodeState): string => JSON.stringify([state, versions])
        const place = ({ name }: NodeState): number => all.findIndex((each) => each.name === name)
        for (const node of all)
          expect(standing.some((each) => kindOf(each) === kindOf(node) && place(each) <= place(node))).toBe(true)
        for (const node of standing) expect(all).toContainEqual(node)
      }),
    )
  })

  it('are visited with the same values for any set and order of known names', () => {
    const names = fc.oneof(
      fc.nat(9).map(String),
      fc.constantFrom('', 'é', 'Ã©', 'member-27-bytes-long-name-0', 'member-27-bytes-long-name-1'),
    )
    const few = fc.array(fc.tuple(names, forms), { maxLength: 40 })
    fc.assert(
      fc.property(
        few,
        fc.array(fc.option(names, { nil: undefined }), { maxLength: 40 }),
        fc.boolean(),
        (sent, held, isAlike) => {
          const pieces = sent.map(([name, form]) => {
            const hex = toHex(
              bySchema({ name, address: null, port: 1, meta: null, incarnation: 1, state: 0, versions: null }),
            )
            return Uint8Array.from(Buffer.from(form ? form(hex) : hex, 'hex'))
          })
          const result = streamed(message(pieces, new Uint8Array(0)), 100_000)
          if (result.kind !== 'message') return
          const { nodes } = result.message as PushPull
          const list = isAlike ? [...nodes].map(({ name }) => name) : held
          const known = { find: (name: string) => list.indexOf(name), name: (index: number) => list[index] }
          expect(visited(nodes, known)).toEqual([...nodes])
        },
      ),
      { numRuns: runs(500) },
    )
  })

  it('reuse known name strings while the order matches, and resynchronize after a mismatch', () => {
    const list = Array.from({ length: 100 }, (_, index) => `member-27-bytes-long-name-${index}`)
    const sent = [...list.slice(50, 80), 'stranger', ...list.slice(80), ...list.slice(0, 50)]
    const pieces = sent.map((name) =>
      bySchema({ name, address: null, port: 1, meta: null, incarnation: 1, state: 0, versions: null }),
    )
    const { nodes } = (streamed(message(pieces, new Uint8Array(0)), 100_000) as { message: PushPull }).message
    const asked: number[] = []
    const searched: string[] = []
    const known = {
      find: (name: string) => {
        searched.push(name)
        return list.indexOf(name)
      },
      name: (index: number) => {
        asked.push(index)
        return list[index]
      },
    }
    expect(visited(nodes, known).map(({ name }) => name)).toEqual(sent)
    expect(searched).toEqual([list[50], 'stranger', list[0]])
    expect(asked).toHaveLength(sent.length)
  })

  it('report one entry in `kinds` if all have the same state and versions', () => {
    const node = { name: 'n', address: null, port: 1, meta: null, incarnation: 1, state: 0, versions: null }
    const result = streamed(
      message(
        Array.from({ length: 100 }, () => bySchema(node)),
        new Uint8Array(0),
      ),
      100_000,
    )
    const { nodes } = (result as { message: PushPull }).message
    expect(nodes.length).toBe(100)
    expect([...(nodes.kinds ?? [])]).toHaveLength(1)
  })

  describe('that repeat a known member', () => {
    const versions = {
      protocolMin: 1,
      protocolMax: 5,
      protocolCurrent: 2,
      delegateMin: 0,
      delegateMax: 4,
      delegateCurrent: 3,
    }
    const alive = {
      address: Uint8Array.of(10, 1, 2, 3),
      port: 7946,
      meta: null,
      incarnation: 70_000,
      state: 0,
      versions,
    }
    const names = ['a', 'b', 'c']
    const known: KnownNames = {
      find: (name) => names.indexOf(name),
      name: (index) => names[index],
      repeats: (_index, address, port, incarnation) =>
        toHex(address) === '0a010203' && port === alive.port && incarnation === alive.incarnation,
    }
    function visit(change: Partial<NodeState>) {
      const pieces = names.map((name) => bySchema({ ...alive, name, ...(name === 'c' && change) }))
      const { nodes } = (streamed(message(pieces, new Uint8Array(0)), 100_000) as { message: PushPull }).message
      const seen: string[] = []
      return { skipped: nodes.visit!(known, ({ name }) => seen.push(name)), seen }
    }

    it('are skipped and counted, except for the first', () => {
      expect(visit({})).toEqual({ skipped: 2, seen: ['a'] })
    })

    it.each<[string, Partial<NodeState>]>([
      ['name', { name: 'd' }],
      ['name length', { name: 'cc' }],
      ['address', { address: Uint8Array.of(10, 1, 2, 4) }],
      ['address family', { address: join(alive.address, new Uint8Array(12)) }],
      ['port', { port: 7947 }],
      ['incarnation', { incarnation: 70_001 }],
      ['state', { state: 1 }],
      ['metadata size', { meta: new Uint8Array(513) }],
      ...Object.keys(versions).map((key): [string, Partial<NodeState>] => [
        key,
        { versions: { ...versions, [key]: 9 } },
      ]),
    ])('are visited if they differ in %s', (_field, change) => {
      expect(visit(change)).toEqual({ skipped: 1, seen: ['a', change.name ?? 'c'] })
    })
  })
})
