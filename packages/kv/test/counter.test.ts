// Tests the counter's merge laws, and that no add is lost or counted twice.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { checkLaws } from '../src/laws.ts'
import { KvStore } from '../src/store/kv-store.ts'
import { asUnixMs } from '../src/types/system.ts'
import { Counter, counter } from '../src/values/counter.ts'
import { encodeValue, type PlainValue } from '../src/values/msgpack.ts'

const NOW = asUnixMs(1_700_000_000_000)
const at = (ms: number) => asUnixMs(NOW + ms)

checkLaws(counter, {
  describe,
  it,
  // Compare the counts, because the sum depends on the time at which it is computed.
  view: ({ counts }) => counter.toJson(new Counter(counts)).counts,
  arbitraryState: (random, wallNow) =>
    counter.fromJson({
      counts: Object.fromEntries(
        ['a', 'b', 'c']
          .filter(() => random() < 0.6)
          .map((writer) => [
            writer,
            {
              epochMs: wallNow - Math.floor(random() * 2) * 5000,
              added: Math.floor(random() * 4),
              subtracted: Math.floor(random() * 3),
              expiresAtMs: random() < 0.5 ? 0 : wallNow - 1500 + Math.floor(random() * 4) * 900,
              resetAtMs: random() < 0.8 ? 0 : wallNow - Math.floor(random() * 3) * 900,
            },
          ]),
      ),
    }),
})

const write = (state: Counter, edit: (state: Counter) => Counter, writer: string, ms: number) =>
  counter.replace(state, edit(counter.dropTombstones(state, undefined).state), at(ms), writer).state
const both = (a: Counter, b: Counter, ms = 0) => counter.merge(a, b, at(ms)).state

describe('a counter', () => {
  it('adds up the counts of all stores, in whatever order they arrive', () => {
    const a = write(
      write(counter.empty(), (c) => c.add(5), 'a', 0),
      (c) => c.add(-2),
      'a',
      1,
    )
    const b = write(counter.empty(), (c) => c.add(10).add(1), 'b', 0)
    expect([a.value, b.value, both(a, b).value, both(both(b, a), b).value]).toEqual([3, 11, 14, 14])
    expect(counter.merge(both(a, b), a, at(5)).change).toBeUndefined()
    expect(counter.toJson(both(a, b))).toEqual({
      value: 14,
      counts: { a: { epochMs: NOW, added: 5, subtracted: 2 }, b: { epochMs: NOW, added: 11 } },
    })
  })

  it('keeps the greater count of a store when an older one arrives later', () => {
    const older = write(counter.empty(), (c) => c.add(5), 'a', 0)
    const newer = write(older, (c) => c.add(2), 'a', 1)
    expect([both(newer, older).value, both(older, newer).value]).toEqual([7, 7])
  })

  it('includes a pending increment in its value, and rejects amounts that are not integers', () => {
    expect(counter.empty().add(3).value).toBe(3)
    for (const wrong of [0.5, Number.NaN, 2 ** 53])
      expect(() => counter.empty().add(wrong)).toThrowError(/must be an integer/)
    const full = write(counter.empty(), (c) => c.add(Number.MAX_SAFE_INTEGER), 'a', 0)
    expect(() => counter.replace(full, full.add(1), at(1), 'a')).toThrowError(/2\^53/)
  })

  it('restarts at 0 after a clear, including in a store that had not received the clear yet', () => {
    const a = write(counter.empty(), (c) => c.add(5), 'a', 0)
    const cleared = write(a, (c) => c.clear(), 'b', 10)
    expect(cleared.value).toBe(0)
    expect(both(a, cleared).value).toBe(0)
    const more = write(cleared, (c) => c.add(2), 'a', 5)
    expect(both(both(a, cleared), more).value).toBe(2)
  })

  it("drops a store's count when its TTL expires, unless the store adds again", () => {
    const a = write(counter.empty(), (c) => c.add(5, { ttlMs: 1000 }), 'a', 0)
    const b = write(counter.empty(), (c) => c.add(1), 'b', 0)
    const sum = both(a, b)
    expect(counter.nextExpiry!(sum)).toBe(at(1000))
    const { state, change } = counter.expire!(sum, at(1000))
    expect([state.value, counter.names(change!)]).toEqual([1, ['a']])
    expect(counter.nextExpiry!(state)).toBeUndefined()
    // The add at 900 renews the TTL, so the count has not expired at 1000.
    const renewed = write(a, (c) => c.add(1, { ttlMs: 1000 }), 'a', 900)
    expect(both(state, renewed, 1000).value).toBe(7)
    // The count has expired, so it restarts from the new amount.
    expect(write(a, (c) => c.add(1, { ttlMs: 1000 }), 'a', 1000).value).toBe(1)
  })

  it("counts under each store's writer name, so that several stores can share one type", async () => {
    const [a, b] = [new KvStore(), new KvStore()]
    await a.update('hits', counter, (hits) => hits.add(2))
    await b.update('hits', counter, (hits) => hits.add(3))
    await a.update('hits', counter, (hits) => hits.add(1))
    b.delegate().mergeRemoteState(a.delegate().localState(false), false, { from: 'a', channel: 'stream' })
    await b.idle()
    expect(b.get('hits', counter)?.value).toBe(6)
  })

  it('loses nothing and counts nothing twice, in whatever order replicas exchange their states', async () => {
    const step = fc.record({
      does: fc.constantFrom('add', 'hear'),
      who: fc.nat(2),
      from: fc.nat(2),
      amount: fc.integer({ min: -9, max: 9 }),
    })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
        const replicas = [0, 1, 2].map(() => counter.empty())
        let sum = 0
        for (const [ms, { does, who, from, amount }] of steps.entries())
          if (does === 'add') {
            sum += amount
            replicas[who] = write(replicas[who]!, (c) => c.add(amount), `w${who}`, ms)
          } else replicas[who] = both(replicas[who]!, counter.decode(counter.encode(replicas[from]!)), ms)
        expect(replicas.reduce((a, b) => both(a, b, 100)).value).toBe(sum)
      }),
    )
  })
})

describe('malformed counters', () => {
  it.each([
    ['a map', {}],
    ['no writer', [[1, 1]]],
    ['no epoch', [['a']]],
    ['a negative amount', [['a', 1, -1]]],
    ['a fraction', [['a', 1, 0.5]]],
    ['too many numbers', [['a', 1, 1, 1, 1, 1, 1]]],
    [
      'a writer twice',
      [
        ['a', 1],
        ['a', 2],
      ],
    ],
  ] as [string, PlainValue][])('are rejected: %s', (_, rows) => {
    expect(() => counter.decode(encodeValue(rows))).toThrowError(expect.objectContaining({ code: 'VALUE_INVALID' }))
  })

  it.each([
    [{}, '$: must have counts or add'],
    [{ add: 0.5 }, '$.add'],
    [{ counts: [] }, '$.counts'],
    [{ counts: { a: { epochMs: 1, added: -1 } } }, '$.counts["a"].added'],
    [{ counts: { a: {} } }, '$.counts["a"].epochMs'],
    [{ ttlMs: 5, counts: {} }, '$.ttlMs'],
  ])('are rejected as JSON, with the path in the error: %j', (json, path) => {
    expect(() => counter.fromJson(json)).toThrowError(path)
  })
})
