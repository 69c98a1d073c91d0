// Goal: an entry or a ring that stands for data is removed only on request. Method: real members on virtual time.
import { describe, expect, it } from 'vitest'
import type { JoinOptions, NodeRingOptions } from '../src/options/ring-options.ts'
import { partitionRingDesc } from '../src/partitions/merge-and-tombstones.ts'
import { listed, Members } from './members.ts'

const TIMEOUT_MS = 4000
/** Longer than the ten timeouts after which an instance is forgotten by default. */
const OUTAGE_MS = 15 * TIMEOUT_MS

interface Outage {
  readonly stopped?: NodeRingOptions
  readonly survivor?: NodeRingOptions
  readonly join?: JoinOptions
  readonly leaves?: boolean
  readonly isExternal?: boolean
}

/** Stops one of two instances for a long time, and returns the other's ring. */
async function afterOutage({ stopped, survivor, join, leaves, isExternal }: Outage) {
  const members = new Members()
  const settings = isExternal ? { node: { ringStore: members.externalStore() } } : {}
  const [a, b] = [await members.start('a', settings), await members.start('b', settings)]
  const ring = a.rings.get('r', { heartbeatTimeoutMs: TIMEOUT_MS, ...survivor })
  const other = b.rings.get('r', { heartbeatTimeoutMs: TIMEOUT_MS, ...stopped })
  await members.finish(Promise.all([ring.join(), other.join(join)]))
  if (leaves) await members.finish(other.leave())
  await members.wait(2000)
  b.process.crash()
  await members.wait(OUTAGE_MS)
  return { members, ring }
}

describe('a stopped instance', () => {
  const kept = { join: { keepOnLeave: true } }
  const replicated = { stopped: { replicationFactor: 3 }, survivor: { replicationFactor: 3 } }
  const instance = { id: 'b', address: '10.0.0.2:1', versions: new Map([[0x6865_6177n, 1n]]) }
  const withHandover = { replicationFactor: 3, instance }

  it.each<[string, Outage]>([
    ['left with keepOnLeave', { ...kept, leaves: true }],
    ['crashed with keepOnLeave', kept],
    ['crashed with keepOnLeave in an external store', { ...kept, isExternal: true }],
    ['asked for replicas', { stopped: { replicationFactor: 3 } }],
    ['asked for zone awareness', { stopped: { zoneAwareness: true, zone: 'east' } }],
    ['is in a ring whose other program asks for replicas', { survivor: { replicationFactor: 2 } }],
    ['has replicas and has not stated keepOnLeave', replicated],
    ['has replicas and onLeaving', { ...replicated, join: { keepOnLeave: false, onLeaving() {} } }],
    [
      'has replicas and onLeaving, which the other program lacks',
      { ...replicated, survivor: {}, join: { keepOnLeave: false, onLeaving() {} } },
    ],
    ['has handover', { ...replicated, stopped: withHandover, join: { keepOnLeave: false } }],
    ['has handover, despite autoForgetAfterMs', { stopped: withHandover, survivor: { autoForgetAfterMs: 20_000 } }],
  ])('stays until it is forgotten on request if it %s', async (_, outage) => {
    const { members, ring } = await afterOutage(outage)
    expect(listed(ring)).toEqual(['a', 'b'])
    await members.finish(ring.forget('b'))
    expect(listed(ring)).toEqual(['a'])
  })

  it.each<[string, Outage]>([
    ['by default', {}],
    ['if it has replicas but no data', { ...replicated, join: { keepOnLeave: false } }],
    ['with one replica', { stopped: { replicationFactor: 1 }, survivor: { replicationFactor: 1 } }],
    ['with autoForgetAfterMs', { ...kept, survivor: { replicationFactor: 3, autoForgetAfterMs: 20_000 } }],
  ])('is forgotten %s', async (_, outage) => {
    expect(listed((await afterOutage(outage)).ring)).toEqual(['a'])
  })
})

describe('kv.delete()', () => {
  const inUse = { code: 'RING_IN_USE' }

  it('refuses a ring on any member until its instances have left', async () => {
    const members = new Members()
    const a = await members.start('a')
    const ring = a.rings.get('r')
    await members.finish(ring.join())
    const script = await members.start('script')
    for (const { store } of [a, script]) await expect(members.finish(store.delete('r'))).rejects.toMatchObject(inUse)
    expect(a.store.entry('r')?.deleted).toBe(false)
    await members.finish(ring.leave())
    expect(await members.finish(a.store.delete('r'))).toMatchObject({ changed: true })
  })

  it('deletes an abandoned ring, unless its entries are kept or hold replicas', async () => {
    const members = new Members()
    const { rings, store } = await members.start('a')
    const options = { heartbeatTimeoutMs: TIMEOUT_MS }
    await members.finish(rings.get('abandoned', options).join())
    await members.finish(rings.get('kept', options).join({ keepOnLeave: true }))
    await members.finish(rings.get('replicated', { ...options, replicationFactor: 3 }).join())
    for (const key of store.ringKeys()) await members.finish(rings.get(key).close())
    await members.wait(OUTAGE_MS)
    for (const key of ['kept', 'replicated'])
      await expect(members.finish(store.delete(key))).rejects.toMatchObject(inUse)
    expect(await members.finish(store.delete('abandoned'))).toMatchObject({ changed: true })
  })

  it('refuses a partition ring that has an owner or an Active partition', async () => {
    const members = new Members()
    const { store } = await members.start('a')
    const deleteRing = async (key: string, json: object) => {
      await members.finish(store.mergeIn(key, partitionRingDesc, partitionRingDesc.fromJson(json)))
      return members.finish(store.delete(key))
    }
    const partitions = (state: string) => ({ partitions: { 0: { state, stateTimestamp: 1 } } })
    const owners = { a: { ownedPartition: 0, state: 'Active', updatedTimestamp: 1 } }
    await expect(deleteRing('active', partitions('Active'))).rejects.toMatchObject(inUse)
    await expect(deleteRing('owned', { ...partitions('Inactive'), owners })).rejects.toMatchObject(inUse)
    expect(await deleteRing('retired', partitions('Inactive'))).toMatchObject({ changed: true })
  })
})
