// A store logs rejected values once a minute per reason, and identifies the wrong clock.
import { LOG_PERIOD_MS, MAX_LOGGED_SUBJECTS } from '@hearsay/runtime/src/logging/process-warnings.ts'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { asUnixMs, KvStore, lastWriterMap, orSet, register } from '../src/index.ts'
import { encodeFullState, encodePair } from '../src/internal.ts'
import { nodeSystem } from '../src/types/system.ts'

const HOUR_MS = 3_600_000

/** Creates a store with a logger and a paused monotonic clock. Its wall clock is `aheadMs` ahead. */
function setUp({ aheadMs = 0 } = {}) {
  const lines: [string, Record<string, unknown>][] = []
  const warn = (message: string, fields?: unknown) => void lines.push([message, fields as Record<string, unknown>])
  const clock = { ms: 0 }
  const trueMs = () => Date.UTC(2026, 0, 1) + clock.ms
  const system = { ...nodeSystem, now: () => clock.ms, wallNow: () => asUnixMs(trueMs() + aheadMs) }
  const store = new KvStore({ logger: { warn }, system })
  const hear = async (...pairs: Uint8Array[]) => {
    store.delegate().mergeRemoteState(encodeFullState(pairs), false, { from: 'x', channel: 'stream' })
    await store.idle()
  }
  return { lines, clock, trueMs, hear, store }
}
const pair = (codecId: string, value: Uint8Array = Uint8Array.of(0xc1), key = 'k') =>
  encodePair({ key, value, codecId, deleted: false, updateTimeMs: asUnixMs(0) })
const written = (writer: string, timestampMs: number) =>
  pair(
    'hearsay.register',
    register.encode(register.fromJson({ value: 1, timestampMs, writer })),
    `${writer}-${timestampMs}`,
  )

describe("a store's logger", () => {
  it('receives one line per minute for each rejection reason, with the number of suppressed lines', async () => {
    const { lines, clock, hear } = setUp()
    for (let round = 0; round < 5; round++) await hear(pair('replicaDesc'), pair('hearsay.register'))
    const code = 'HEARSAY_VALUE_REFUSED'
    expect(lines).toEqual([
      [
        'rejected a value from a peer: declare its type on this member too, with the `types` option or `store.declare`',
        { reason: 'unknown-codec', key: 'k', codec: 'replicaDesc', channel: 'full-state', code },
      ],
      [
        'rejected a value from a peer',
        expect.objectContaining({ reason: 'decode-failed', codec: 'hearsay.register', error: expect.any(String) }),
      ],
    ])
    clock.ms = LOG_PERIOD_MS
    await hear(pair('replicaDesc'))
    expect(lines[2]![1]).toMatchObject({ reason: 'unknown-codec', alsoSinceThen: 4 })
  })

  it('names the writer of a value from the far future', async () => {
    const { lines, hear } = setUp()
    await hear(written('wrong', Date.UTC(2100, 0, 1)))
    expect(lines).toEqual([
      [
        expect.stringContaining('far in the future'),
        expect.objectContaining({ entry: 'value', writer: 'wrong', time: '2100-01-01T00:00:00.000Z', entries: 1 }),
      ],
    ])
  })

  it('names a value type that threw', async () => {
    const { lines, store } = setUp()
    const words = orSet<string>()
    const broken: typeof words = {
      ...words,
      codecId: 'broken',
      dropTombstones: (state, olderThan) => {
        if (olderThan === undefined) throw new Error('a fault of the type')
        return words.dropTombstones(state, olderThan)
      },
    }
    store.declare(broken)
    await store.mergeIn('k', broken, broken.empty().add('x'))
    expect(lines).toEqual([
      [
        'a value type threw an error; the value is unchanged',
        expect.objectContaining({
          key: 'k',
          codec: 'broken',
          error: expect.stringContaining('a fault of the type'),
        }),
      ],
    ])
  })

  it('receives a bounded number of lines when peers send many unknown codecs', async () => {
    const { lines, hear } = setUp()
    for (let index = 0; index < 3 * MAX_LOGGED_SUBJECTS; index++) await hear(pair(`invented-${index}`))
    expect(lines).toHaveLength(MAX_LOGGED_SUBJECTS + 1)
  })
})

describe('the local clock', () => {
  const codes = (lines: readonly [string, Record<string, unknown>][]) => new Set(lines.map(([, { code }]) => code))

  /** Makes peers write a new key every 15 s. `errors` holds each peer's clock offset from the true time. */
  async function hearPeers(aheadMs: number, errors: readonly number[]) {
    const { lines, clock, trueMs, hear } = setUp({ aheadMs })
    for (; clock.ms <= 60_000; clock.ms += 15_000)
      for (const [index, error] of errors.entries()) await hear(written(`peer-${index}`, trueMs() + error))
    return codes(lines)
  }

  it('is reported as wrong when it is ahead of most peers', async () => {
    expect(await hearPeers(24 * HOUR_MS, [0])).toEqual(new Set(['HEARSAY_CLOCK_AHEAD']))
    expect(await hearPeers(24 * HOUR_MS, [0, 0, 24 * HOUR_MS])).toEqual(new Set(['HEARSAY_CLOCK_AHEAD']))
  })

  it('is reported as wrong when it is behind most peers', async () => {
    expect(await hearPeers(-24 * HOUR_MS, [0, 0, 0])).toContain('HEARSAY_CLOCK_BEHIND')
  })

  it("is not reported when it is correct and one peer's clock is wrong", async () => {
    expect(await hearPeers(0, [0, 0, -24 * HOUR_MS])).toEqual(new Set())
    expect(await hearPeers(0, [0, 0, 24 * HOUR_MS])).toEqual(new Set(['HEARSAY_VALUE_FROM_FUTURE']))
  })

  it('is not reported when two old snapshots arrive as far apart as they were taken', async () => {
    const { lines, clock, trueMs, hear } = setUp()
    for (let count = 0; count < 2; count++, clock.ms += 5000) await hear(written('peer', trueMs() - 2 * HOUR_MS))
    expect(lines).toEqual([])
  })

  it('is not reported when old values arrive late', async () => {
    const { lines, clock, trueMs, hear } = setUp()
    for (let count = 0; count < 100; count++, clock.ms += 100)
      await hear(written('peer', trueMs() - 48 * HOUR_MS + count * 60_000))
    expect(lines).toEqual([])
  })
})

describe('a store without a logger', () => {
  afterEach(() => vi.restoreAllMocks())

  it.each([
    [undefined, 1],
    [false as const, 0],
  ])('with the logger option %s emits %i process warnings', async (logger, count) => {
    const warned = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    const store = new KvStore({ logger })
    for (let round = 0; round < 3; round++)
      store
        .delegate()
        .mergeRemoteState(encodeFullState([pair('nobody.knows')]), false, { from: 'x', channel: 'stream' })
    await store.idle()
    expect(warned).toHaveBeenCalledTimes(count)
  })

  it('rejects a logger without a warn method', () => {
    expect(() => new KvStore({ logger: {} as never })).toThrow('logger.warn: must be a function')
  })
})

it("a store also compares clocks by the timestamps of a peer's lastWriterMap entries", async () => {
  const { lines, clock, trueMs, hear } = setUp({ aheadMs: 24 * HOUR_MS })
  for (let round = 0; round < 3; round++, clock.ms += 15_000) {
    const entries = { [`name-${round}`]: { value: 1, timestampMs: trueMs(), writer: 'peer' } }
    await hear(pair('hearsay.lastWriterMap', lastWriterMap.encode(lastWriterMap.fromJson({ entries }))))
  }
  expect(lines).toHaveLength(1)
})
