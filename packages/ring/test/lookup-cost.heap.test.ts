// The cost of lookups and changes in a large ring does not follow its size, or the number of tenants.
import { KvStore } from '@hearsay/kv'
import { countSteps } from '@hearsay/test-kit/steps.ts'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { InstanceDesc } from '../src/instances/instance-desc.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { RingDesc } from '../src/instances/ring-desc.ts'
import { RingChange } from '../src/lookup/ring-changes.ts'
import { RingView } from '../src/lookup/ring-view.ts'
import { nodeSystem } from '../src/system.ts'

const TOKENS = 128
const nowS = Math.floor(Date.now() / 1000)

/** Multiplying by an odd number spreads the tokens, and keeps them unique. */
function instance(index: number, timestamp = nowS): [string, InstanceDesc] {
  const tokens = Uint32Array.from({ length: TOKENS }, (_, at) => Math.imul(index * TOKENS + at + 1, 0x9e3779b1)).sort()
  return [`instance-${index}`, new InstanceDesc({ timestamp, tokens })]
}
const ringOf = (size: number) => RingDesc.of(Array.from({ length: size }, (_, index) => instance(index)))

async function stored(desc: RingDesc, wallNow = () => nowS * 1000) {
  const store = new KvStore({ types: [ringDesc] })
  await store.cas('ring', ringDesc, () => desc)
  const ring = new Ring({
    key: 'ring',
    store,
    instance: { id: 'reader', address: '' },
    system: { ...nodeSystem, wallNow },
  })
  onTestFinished(() => store.close())
  return { store, ring }
}

describe('replicas() with `reading`', () => {
  const reading = { replicationFactor: 2, heartbeatTimeoutMs: 10_000 }

  it('takes no more steps among 1,000 instances than among 100', async () => {
    const stepsAmong = async (size: number) => {
      const { ring } = await stored(ringOf(size))
      const lookUp = () => {
        for (let key = 0; key < 100; key++) ring.replicas(`key ${key}`, { reading: { ...reading } })
      }
      // The first lookup of an instance creates its view.
      lookUp()
      return countSteps(lookUp)
    }
    expect(await stepsAmong(1000)).toBeLessThan(1.2 * (await stepsAmong(100)))
  })

  it('follows the options, the ring and the clock', async () => {
    let wallNow = nowS * 1000
    const { store, ring } = await stored(ringOf(5), () => wallNow)
    const healthyCount = (options = reading) =>
      ring.view(options).instances.filter((each) => each.isHeartbeatHealthy).length
    expect(healthyCount()).toBe(5)
    await store.cas('ring', ringDesc, (desc) => desc!.with([instance(5)]))
    expect(healthyCount()).toBe(6)
    wallNow += 20_000
    expect([healthyCount(), healthyCount({ ...reading, heartbeatTimeoutMs: 30_000 })]).toEqual([0, 6])
  })
})

it('`gained` takes fewer steps than a ring of 1,000 instances has tokens', () => {
  const desc = ringOf(1000)
  const before = new RingView(desc, nowS * 1000)
  const after = new RingView(desc.with([instance(1000)]), nowS * 1000, {}, before)
  after.owner('builds the index')
  const ids = { joined: ['instance-1000'], left: [], changed: [] }
  const change = new RingChange({ view: before, alive: before }, { view: after, alive: after }, 'instance-1000', ids)
  expect(countSteps(() => change.gained)).toBeLessThan(1000 * TOKENS)
  expect(change.gained.length).toBeGreaterThan(TOKENS / 2)
})

it('the shard of the first of 20,000 tenants is still cached, and takes no memory for tokens', () => {
  const view = new RingView(ringOf(1000), nowS * 1000)
  const first = view.shard('tenant 0', 9)
  for (let tenant = 1; tenant < 20_000; tenant++) view.shard(`tenant ${tenant}`, 9)
  expect(view.shard('tenant 0', 9) === first).toBe(true)

  const late = Array.from({ length: 100 }, (_, at) => view.shard(`tenant ${19_000 + at}`, 9))
  late[0]!.preferred('key', 1)
  const before = process.memoryUsage().arrayBuffers
  const owners = late.map((shard) => shard.preferred('key', 1)[0]!.id)
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(late.length * 9 * TOKENS * 4)
  expect(owners).toEqual(late.map((shard) => shard.owner('key')!.instance.id))
})

it('a heartbeat does not compute the hash again, and a change of state does', () => {
  const desc = ringOf(100)
  const id = 'instance-0'
  const entry = desc.get(id)!
  const next = (changed: InstanceDesc) => new RingView(desc.with([[id, changed]]), nowS * 1000, {}, view)
  const view = new RingView(desc, nowS * 1000)
  const hash = view.hash()
  const renewed = next(entry.withDate(nowS + 1))
  expect(countSteps(() => renewed.hash())).toBeLessThan(100)
  expect(renewed.hash()).toBe(hash)
  for (const change of [{ state: 1 }, { addr: 'elsewhere' }]) expect(next(entry.with(change)).hash()).not.toBe(hash)
})
