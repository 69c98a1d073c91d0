// The tables that remember peers, deletions and changes keep to their limits, and forget what has ended.
import { MAX_COMPARED_PEERS } from '@hearsay/runtime/internal'
import { describe, expect, it, vi } from 'vitest'
import {
  AntiEntropy,
  type ComparedStore,
  type ComparisonInput,
  MAX_DISAGREEMENTS,
} from '../src/anti-entropy/anti-entropy.ts'
import { MAX_UNAPPLIED_KEYS, UnappliedPairs } from '../src/anti-entropy/unapplied-pairs.ts'
import { MAX_COMPARED_TYPES } from '../src/connections/messages.ts'
import { asUnixMs, register } from '../src/index.ts'
import { encodePair } from '../src/replica/codec.ts'
import { bucketOf, digestOf, placeOf } from '../src/replica/digests.ts'
import { Deletions } from '../src/replica/unknown-deletions.ts'
import { PairQueue } from '../src/store/pair-queue.ts'
import { Receiver } from '../src/store/receiver.ts'
import { MAX_RETRY_HOLD_MS, RetryQueues } from '../src/store/retry-queues.ts'
import { PeerClocks } from '../src/store/warnings.ts'
import { Fragments, fragmentsOf, MAX_FRAGMENT_BYTES, MAX_WRITES_MESSAGE_BYTES } from '../src/sync/messages.ts'
import { MAX_TRACKED_MEMBERS, WriteLog } from '../src/sync/write-log.ts'
import { Counters } from '../src/telemetry/metrics.ts'
import { START } from './machine-peer.ts'
import { VirtualSystem } from './virtual-system.ts'

const keys = (count: number) => Array.from({ length: count }, (_, index) => `${index}`)
const now = asUnixMs(START)

describe('anti-entropy', () => {
  const members = (...names: string[]): ComparisonInput => ({ kind: 'members', names })
  const totals = (member: string): ComparisonInput => ({
    kind: 'message',
    member,
    message: { kind: 'totals', totals: new Map() },
  })

  /** Runs anti-entropy on a stand-in for a store whose keys have all just changed. */
  function start(storedKeys: readonly string[] = []) {
    const entries = storedKeys.map((key) => ({ key, type: register, digest: 1, updatedAt: now }))
    const store = {
      entries: () => entries,
      types: () => [register],
      digests: { update: () => [], of: () => [] },
      log: { sums: () => [] },
      unapplied: { differsByTime: () => false },
    } as unknown as ComparedStore
    const machine = new AntiEntropy(store, () => 0)
    const run = (inputs: ComparisonInput[], atMs = 0) => {
      const effects = inputs.flatMap((input) => machine.handle(input, atMs, now))
      while (machine.isWorking) effects.push(...machine.handle({ kind: 'work' }, atMs, now))
      return effects
    }
    run([members('a')])
    return { machine, run }
  }

  it('queues 4096 requests, and as many again once they are answered', () => {
    const { run } = start()
    for (const round of 'ab') expect(run(keys(4097).map((key) => totals(round + key))).length).toBe(4096)
  })

  it.each<[string, ComparisonInput[]]>([
    ['departs', [members(), members('a')]],
    ['reconnects and agrees', [{ kind: 'greeted', member: 'a' }, totals('a')]],
  ])('forgets the disagreements and repair attempts of a member that %s', (_, inputs) => {
    const { machine, run } = start()
    const buckets = [{ codec: digestOf(register.codecId), bucket: 0, digests: new Map([[0, 1]]) }]
    const differ = () => {
      run([{ kind: 'message', member: 'a', message: { kind: 'keys', isLossy: false, buckets } }])
      return machine.disagreementCount
    }
    for (let round = 0; round < 2; round++) {
      expect(keys(4).map(differ)).toEqual([0, 0, 0, 1])
      run(inputs)
      expect(machine.disagreementCount).toBe(0)
    }
  })

  /** A comparison in which a member has these key hashes. The store postpones its own keys, and repairs the others. */
  function differing(member: string, places: readonly number[]): ComparisonInput {
    const codec = digestOf(register.codecId)
    const buckets = [...new Set(places.map(bucketOf))].map((bucket) => {
      const inBucket = places.filter((place) => bucketOf(place) === bucket)
      return { codec, bucket, digests: new Map(inBucket.map((place) => [place, 2])) }
    })
    return { kind: 'message', member, message: { kind: 'keys', isLossy: false, buckets } }
  }

  /** Gives the member `peer` one entry in each of the tables of postponed keys, repair attempts and disagreements. */
  function startWithTables(storedKeys = ['0']) {
    const { run } = start(storedKeys)
    const input = differing('peer', [placeOf('0'), placeOf('absent')])
    run([members('peer')])
    // A leaked entry affects only memory, so the test captures the private tables.
    const set = vi.spyOn(Map.prototype, 'set')
    run([input])
    const tables = set.mock.contexts.filter((_, index) => /^peer/.test(`${set.mock.calls[index]![0]}`))
    set.mockRestore()
    const sizes = () => [...new Set(tables as Map<string, unknown>[])].map(({ size }) => size)
    return { run, input, sizes }
  }

  it.each<[string, (differs: ComparisonInput) => ComparisonInput[]]>([
    ['departs', () => [members()]],
    ['departs while its comparison is queued', (differs) => [differs, members()]],
    ['finds that the stores agree', () => [totals('peer')]],
    [
      'replies that the stores agree',
      () => [{ kind: 'message', member: 'peer', message: { kind: 'buckets', types: new Map() } }],
    ],
  ])('empties its tables of differences when the member %s', (_, inputsOf) => {
    const { run, input, sizes } = startWithTables()
    expect(sizes()).toEqual([1, 1, 1])
    run(inputsOf(input))
    expect(sizes()).toEqual([0, 0, 0])
  })

  it('keeps the repair attempts if an agreeing comparison may have omitted their type', () => {
    const { run, sizes } = startWithTables()
    const totals = new Map(keys(MAX_COMPARED_TYPES).map((_, codec) => [codec, 0]))
    run([{ kind: 'message', member: 'peer', message: { kind: 'totals', totals } }])
    expect(sizes()).toContain(1)
  })

  it('remembers up to MAX_DISAGREEMENTS postponed keys and repair attempts', () => {
    const storedKeys = keys(256)
    const { run, sizes } = startWithTables(storedKeys)
    const names = keys(MAX_DISAGREEMENTS / 256 + 1)
    const input = differing('', [...storedKeys, ...storedKeys.map((key) => `absent ${key}`)].map(placeOf))
    run([members(...names)])
    const inputs = names.map((member) => ({ ...input, member }))
    run(inputs.slice(1))
    expect(sizes().filter((size) => size === MAX_DISAGREEMENTS)).toHaveLength(2)
    run(inputs.slice(0, 1))
    expect(Math.max(...sizes())).toBeLessThanOrEqual(MAX_DISAGREEMENTS)
  })

  it.each<ComparisonInput>([{ kind: 'lost', member: 'a' }, { kind: 'deadline' }])(
    'turns to the next member if one departs after the input $kind',
    (input) => {
      const { run } = start()
      run([input, members('b')], 2000)
      expect(run([{ kind: 'deadline' }], 4000)[0]).toEqual({ kind: 'started', member: 'b' })
    },
  )
})

describe('deletions of unknown keys', () => {
  it('are trimmed to the newest three quarters of their limit', () => {
    const [deletions, all] = [new Deletions(0), keys(65_536)]
    for (const key of all) deletions.add(key, now, now)
    expect(deletions.has('0', now)).toBe(false)
    expect(all.slice(16_384).every((key) => deletions.has(key, now))).toBe(true)
  })

  it.each([1999, 2000])('are discarded after two timeouts of a second: %i ms', (ageMs) => {
    const [deletions, later] = [new Deletions(1000), asUnixMs(now + ageMs)]
    deletions.add('old', now, now)
    for (const key of keys(1024)) deletions.add(key, later, later)
    expect([deletions.has('old', now), deletions.has('0', later)]).toEqual([ageMs < 2000, true])
  })
})

it.each(['end', 'hang'])('retries that %s run in turn, and leave no queue or timer', async (outcome) => {
  const system = new VirtualSystem()
  const queues = new RetryQueues(system)
  const releases: (() => void)[] = []
  // A leaked queue affects only memory, so the test captures the private table.
  const set = vi.spyOn(Map.prototype, 'set')
  for (let index = 0; index < 2; index++) void queues.acquire('k').then((release) => releases.push(release))
  const table = set.mock.contexts[0] as Map<string, unknown>
  set.mockRestore()
  for (const count of [1, 2]) {
    await system.settle()
    expect([releases.length, table.size]).toEqual([count, 1])
    if (outcome === 'end') releases.at(-1)!()
    else await system.advance(MAX_RETRY_HOLD_MS)
  }
  expect([table.size, system.armedTimers]).toEqual([0, 0])
})

describe('the receiver', () => {
  /** Returns a function that gossips one change for each key, and resolves with the keys that were not skipped. */
  function start(isAccepted: boolean) {
    const system = new VirtualSystem()
    const merged: string[] = []
    const receiver = new Receiver(new PairQueue(), {
      system,
      counters: new Counters(),
      sliceMs: 4,
      reading: () => undefined,
      mayRepeat: () => true,
      reject() {},
      merge(batch) {
        merged.push(...batch.map(({ pair }) => pair.key))
        return isAccepted ? [] : batch
      },
    })
    const pair = { codecId: 'c', value: Uint8Array.of(1), deleted: false, updateTimeMs: now }
    return async (names: string[]) => {
      for (const key of names) receiver.broadcast(encodePair({ ...pair, key }))
      await system.settle()
      return merged.splice(0)
    }
  }

  it('skips duplicates of only the last 4096 changes', async () => {
    const gossip = start(true)
    await gossip(keys(4097))
    expect(await gossip(['4096', '1', '0'])).toEqual(['0'])
  })

  it('skips the duplicate of a change in its backlog, until that change is rejected', async () => {
    const gossip = start(false)
    for (let round = 0; round < 2; round++) expect(await gossip([...keys(50), '49'])).toEqual(keys(50))
  })
})

it('the write log forgets the progress of the oldest member beyond MAX_TRACKED_MEMBERS', () => {
  const log = new WriteLog({ size: 0, entry: () => undefined }, () => 1)
  for (const member of keys(MAX_TRACKED_MEMBERS + 1)) log.delivered(member, 0, 1)
  expect([log.countOf('0'), log.countOf('1')]).toEqual([0, 1])
})

it('the clock samples forget the oldest peer beyond MAX_COMPARED_PEERS', () => {
  const clocks = new PeerClocks()
  for (const writer of keys(MAX_COMPARED_PEERS + 1)) clocks.aheadOf(writer, now, 0, now)
  // A repeated timestamp is ignored only if the peer is remembered.
  expect(['1', '0'].map((writer) => clocks.aheadOf(writer, now, 0, now))).toEqual([undefined, 0])
})

describe('a fragmented message', () => {
  const [first, middle] = fragmentsOf({ type: 'queued', pairs: new Uint8Array(2 * MAX_FRAGMENT_BYTES) })

  it('is rejected if a fragment exceeds MAX_FRAGMENT_BYTES', () => {
    expect(() => new Fragments().add(Buffer.concat([first!, Uint8Array.of(0)]))).toThrow('too large')
  })

  it('is rejected with more fragments than MAX_WRITES_MESSAGE_BYTES needs, however small they are', () => {
    const fragments = new Fragments()
    const tiny = middle!.subarray(0, 3)
    fragments.add(first!)
    for (let count = 2; count * MAX_FRAGMENT_BYTES <= MAX_WRITES_MESSAGE_BYTES; count++) fragments.add(tiny)
    expect(() => fragments.add(tiny)).toThrow('too large')
  })
})

it('at most MAX_UNAPPLIED_KEYS rejected keys are fetched again', () => {
  const pairs = new UnappliedPairs()
  // The surplus makes up for keys whose hashes collide.
  for (const key of keys(MAX_UNAPPLIED_KEYS + 100))
    pairs.rejected(key, { member: 'a', codecId: 'c', awaits: 'capacity' })
  pairs.review(Number.POSITIVE_INFINITY)
  expect(pairs.wanted.size).toBe(MAX_UNAPPLIED_KEYS)
})
