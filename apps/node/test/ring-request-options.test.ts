// Goal: the ownership check accepts exactly the caller's choice of owner, whatever the ring options of either side.
// Method: workers share one store, and the gateway has a copy that the test lets go stale.
import { KvStore } from '@hearsay/kv'
import { InstanceDesc, InstanceState, ringDesc } from '@hearsay/ring'
import { memoryNetwork } from '@hearsay/transport'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { RingOptions } from '../src/node.ts'
import { soon, start } from './nodes.ts'

const WORKERS = ['a', 'late', 'b', 'c']
/** One key for each worker, just before its only token. */
const KEYS = WORKERS.map((_, at) => at * 2 ** 30)
const zones = (count: number) => ['a', ...Array.from({ length: count - 1 }, (_, at) => `zone-${at}`)]

/** A new ring option fails to compile until it is listed here. */
const VALUES: { readonly [Name in keyof RingOptions]-?: readonly RingOptions[Name][] } = {
  excludedZones: [['a'], ['a', 'late', 'c'], zones(64)],
  heartbeatTimeoutMs: [3_600_000, Number.POSITIVE_INFINITY],
  replicationFactor: [1],
  zoneAwareness: [true],
  heartbeatPeriodMs: [1000],
  autoForgetAfterMs: [3_600_000],
  instance: [{ id: 'other', address: '10.1.1.1:80' }],
  instanceId: ['other'],
  address: ['10.1.1.1:80'],
  zone: ['a'],
  tokensFile: ['unused.json'],
  hasDefaultId: [true],
  hasHostId: [true],
  isZoneOptional: [true],
}
const CASES = Object.entries(VALUES).flatMap(([name, values]) => values.map((value) => ({ name, value })))

/** Each worker is in the zone of its name. The heartbeat of `late` is three minutes old, and `c` is JOINING. */
async function scene(ofGateway: RingOptions, ofWorkers: RingOptions | undefined) {
  const [store, copy] = [new KvStore({ types: [ringDesc] }), new KvStore({ types: [ringDesc] })]
  onTestFinished(async () => void (await Promise.all([store.close(), copy.close()])))
  // A node checks a ring that it has not opened only if its store lists it.
  Object.assign(store, { ringKeys: () => ['r'] })
  // Without probes, a busy machine cannot make a member suspect.
  const options = { transport: memoryNetwork(), tuning: { probe: { intervalMs: 600_000 } } }
  const gateway = await start({ ...options, name: 'gateway', ringStore: copy })
  const workers = await Promise.all(
    WORKERS.map((name) => start({ ...options, name, ringStore: store, join: [gateway.address] })),
  )
  const entries = workers.map(({ name, address }, at) => {
    const timestamp = BigInt(Math.floor(Date.now() / 1000) - (name === 'late' ? 180 : 5))
    const state = name === 'c' ? InstanceState.JOINING : InstanceState.ACTIVE
    return [name, new InstanceDesc({ addr: address, zone: name, timestamp, state, tokens: [KEYS[at]! + 1] })] as const
  })
  for (const each of [store, copy]) await each.update('r', ringDesc, (ring) => ring.with(entries))
  for (const worker of workers) {
    worker.handle('who', () => worker.name)
    if (ofWorkers) worker.ring('r', ofWorkers)
  }
  const ring = gateway.ring('r', ofGateway)
  const refusals = () => workers.filter((node) => node.metrics().messaging.drops.has('not-owner')).length
  const answers = () => Promise.all(KEYS.map((key) => ring.request({ token: key }, 'who', 1, { timeoutMs: 10_000 })))
  return { store, copy, ring, refusals, answers }
}

describe.each(['the caller', 'the receivers'])('ring.request with an option set only on %s', (side) => {
  it.each(CASES)('is handled by the owner, and refused by a former owner: $name $value', async ({ name, value }) => {
    const options = { [name]: value }
    const { store, copy, ring, refusals, answers } = await (side === 'the caller'
      ? scene(options, {})
      : scene({}, options))
    expect(await answers()).toEqual(KEYS.map((key) => ring.owner({ token: key })!.instance.id))
    expect(refusals()).toBe(0)

    // `b` stays ACTIVE, but loses a key to a new instance of its own zone, which runs on `a`.
    const before = store.get('r', ringDesc)!
    const { addr, timestamp } = before.get('a')!
    const added = new InstanceDesc({ addr, timestamp, zone: 'b', tokens: [KEYS[2]!] })
    await store.update('r', ringDesc, (stored) => stored.with([['added', added]]))
    const answer = ring.request({ token: KEYS[2]! - 1 }, 'who')
    await Promise.race([answer, soon(() => expect(refusals()).toBe(1))])
    await copy.update('r', ringDesc, (stored) => stored.with([['added', added]]))
    expect(await answer).toBe('a')
  })
})

it("a receiver that has not opened the ring applies the caller's options", async () => {
  const { answers } = await scene({ excludedZones: ['a'], heartbeatTimeoutMs: 3_600_000 }, undefined)
  expect(await answers()).toEqual(['late', 'late', 'b', 'late'])
})

it('a caller that excludes more zones than a request can carry is served', async () => {
  const { answers } = await scene({ excludedZones: zones(65) }, {})
  expect(await answers()).toEqual(['b', 'b', 'b', 'b'])
})

it("an owner does not apply the caller's shorter timeout to its own heartbeat", async () => {
  const { copy, answers } = await scene({ heartbeatTimeoutMs: 120_000 }, { heartbeatTimeoutMs: 3_600_000 })
  const timestamp = BigInt(Math.floor(Date.now() / 1000) - 30)
  await copy.update('r', ringDesc, (ring) => ring.with([['late', ring.get('late')!.with({ timestamp })]]))
  expect(await answers()).toEqual(['a', 'late', 'b', 'a'])
})

it('a caller is served after its list of excluded zones has changed', async () => {
  const excludedZones = ['b']
  const { copy, answers } = await scene({ excludedZones }, {})
  excludedZones[0] = 'a'
  const joining = new InstanceDesc({ timestamp: 1n, state: InstanceState.JOINING, tokens: [7] })
  await copy.update('r', ringDesc, (ring) => ring.with([['joining', joining]]))
  expect(await answers()).toEqual(['b', 'b', 'b', 'b'])
})
