// Tests that the fast path for push/pull entries gives the same results as the schema-based codec.
import { ByteReader, toHex } from '@hearsay/encoding'
import { runs } from '@hearsay/vitest-config/runs'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { KnownNames, NodeState, NodeStates, PushPull } from '../src/messages.ts'
import { nodeState } from '../src/messages.ts'
import { entryAt, entryEnd, maxEntrySize, PackedStates, putEntry, wordsOf } from '../src/push-pull-entries.ts'
import { join, nodeStates } from './property-samples.ts'
import { bySchema, damaged, entries, forms, message, streamed } from './push-pull-samples.ts'
import { versions } from './samples.ts'

describe('a push/pull entry', () => {
  it('is encoded identically by the fast path and the schema codec, within its estimated size', async () => {
    await fc.assert(
      fc.property(entries, fc.nat(30), (node, start) => {
        const bytes = new Uint8Array(start + maxEntrySize(node))
        const end = putEntry(wordsOf(bytes), start, node)
        expect(toHex(bytes.subarray(0, end))).toBe('00'.repeat(start) + toHex(bySchema(node)))
      }),
      { numRuns: runs(500) },
    )
  })

  it('in canonical form is accepted by the fast path only once it is complete', async () => {
    await fc.assert(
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

  it('that the fast path accepts decodes to the same value as with the schema codec, even after mutation', async () => {
    let byHand = 0
    await fc.assert(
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

  it('reuses the versions object of the previous entry if the versions are equal', async () => {
    await fc.assert(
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

function visited(nodes: NodeStates, known: KnownNames): NodeState[] {
  const seen: NodeState[] = []
  nodes.visit?.(known, (node) => seen.push(node))
  return seen
}

describe('the entries of a push/pull', () => {
  it('are packed to the same bytes as with the schema codec, and round-trip', async () => {
    await fc.assert(
      fc.property(fc.array(entries, { maxLength: 20 }), fc.nat(20), (nodes, guess) => {
        const packed = new PackedStates(guess)
        for (const node of nodes) packed.add(node)
        expect(toHex(packed.bytes)).toBe(nodes.map((node) => toHex(bySchema(node))).join(''))
        expect(packed.length).toBe(nodes.length)
        expect([...packed]).toEqual(nodes.map((node) => nodeState.read(new ByteReader(bySchema(node)))))
      }),
    )
  })

  it('expose a subset that covers every combination of state and versions', async () => {
    const few = fc.record({ state: fc.nat(2), protocolCurrent: fc.nat(2) })
    await fc.assert(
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

  it('are visited with the same values for any set and order of known names', async () => {
    const names = fc.oneof(
      fc.nat(9).map(String),
      fc.constantFrom('', 'é', 'Ã©', 'member-27-bytes-long-name-0', 'member-27-bytes-long-name-1'),
    )
    const few = fc.array(fc.tuple(names, forms), { maxLength: 40 })
    await fc.assert(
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
