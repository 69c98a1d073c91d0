// Goal: a ring is defined once, and members notice settings that differ. Method: real members on virtual time.
import { describe, expect, it } from 'vitest'
import { Ring } from '../src/api/ring.ts'
import { ringDesc } from '../src/instances/merge-and-tombstones.ts'
import { packSettings, type RingSettings, unpackSettings } from '../src/instances/stated-settings.ts'
import { operations } from '../src/lookup/operations.ts'
import { defineRing } from '../src/options/ring-definition.ts'
import { doBatch } from '../src/requests/batch.ts'
import { Members } from './members.ts'

const ingesters = defineRing('ingesters', { replicationFactor: 2, zoneAwareness: true })
const kept = { keepOnLeave: true }
const invalid = (message: RegExp) => ({ code: 'OPTION_INVALID', message: expect.stringMatching(message) })

describe('defineRing', () => {
  it('gives its settings to the members that join and to those that only read', async () => {
    const members = new Members()
    for (const [name, zone] of Object.entries({ a: 'east', b: 'east', c: 'west' }))
      await members.finish((await members.start(name)).rings.get(ingesters, { zone }).join(kept))
    const { rings } = await members.start('reader')
    const ring = rings.get(ingesters)
    for (let key = 0; key < 100; key++)
      expect(
        ring
          .replicas(`${key}`)
          .instances.map(({ zone }) => zone)
          .sort(),
      ).toEqual(['east', 'west'])
    expect(rings.get(ingesters)).toBe(ring)
    expect(rings.get('ingesters')).toBe(ring)
  })

  it('means the defaults if it has no settings', async () => {
    const { rings } = await new Members().start('a')
    rings.get('jobs', { replicationFactor: 1 })
    expect(rings.get(defineRing('jobs')).reading.replicationFactor).toBeUndefined()
  })

  it('rejects an invalid key, invalid settings and the options of an instance', () => {
    expect(() => defineRing('')).toThrow(/non-empty string/)
    const options = { replicationFactor: 0, zoneAwareness: 'yes', heartbeatTimeoutMs: 60, zone: 'east' }
    for (const [name, value] of Object.entries(options))
      expect(() => defineRing('jobs', { [name]: value })).toThrow(name)
  })

  it('cannot be overridden by the options of one member', async () => {
    const { rings } = await new Members().start('a')
    expect(() => rings.get(ingesters, { replicationFactor: 1 })).toThrow(/set it in defineRing\('ingesters'/)
  })
})

describe('join()', () => {
  it.each<RingSettings>([{ replicationFactor: 3, zoneAwareness: false }, { zoneAwareness: true }])(
    'must state keepOnLeave in a ring defined with %j',
    async (settings) => {
      const members = new Members()
      const { rings } = await members.start('a')
      const ring = rings.get(defineRing('r', settings), { zone: 'east' })
      for (const join of [() => ring.join(), () => rings.get('r').join({ keepOnLeave: undefined })])
        await expect(members.finish(join())).rejects.toMatchObject(invalid(/keepOnLeave.*Pass true.*Pass false/))
      expect(ring.instances()).toEqual([])
      await members.finish(ring.join({ keepOnLeave: false }))
      await members.finish(rings.get(defineRing('jobs', { replicationFactor: 1 })).join())
      await members.finish(rings.get('undefined', { ...settings, zone: 'east' }).join())
    },
  )

  it('does not keep an instance with a random id in a defined ring', async () => {
    const members = new Members()
    const { rings } = await members.start('a', { node: { hasRandomName: true } })
    const ring = rings.get(ingesters, { zone: 'east' })
    await expect(members.finish(ring.join(kept))).rejects.toMatchObject(invalid(/random name/))
    await members.finish(ring.join({ keepOnLeave: false }))
    await members.finish(rings.get(ingesters, { zone: 'east', instanceId: 'fixed' }).join(kept))
    await members.finish(rings.get('undefined').join(kept))
  })

  it('needs a zone in a zone-aware ring, except under the mimir profile without a definition', async () => {
    const members = new Members()
    const { rings, store, system } = await members.start('a')
    const mimir = await members.start('b', { node: { followsMimir: true } })
    const refused = [
      rings.get(ingesters, { zone: undefined }),
      rings.get('r', { zoneAwareness: true, zone: '' }),
      new Ring({ key: 'r', store, system, zoneAwareness: true, instance: { id: 'a', address: 'a:1' } }),
      mimir.rings.get(ingesters),
    ]
    for (const ring of refused)
      await expect(members.finish(ring.join(kept))).rejects.toMatchObject(invalid(/zone: is required/))
    await members.finish(mimir.rings.get('r', { zoneAwareness: true }).join())
  })

  it.each([undefined, 'fixed'])('keeps the zone and address of the id %s on a second object', async (instanceId) => {
    const members = new Members()
    const { rings } = await members.start('a')
    const place = { zone: 'east', address: 'ingester:9095' }
    await members.finish(rings.get(ingesters, { instanceId, ...place }).join(kept))
    for (const stated of [{}, { zone: 'west' }]) {
      const second = rings.get(ingesters, { instanceId, ...stated })
      await members.finish(second.leave({ keepEntry: false }))
      await members.finish(second.join(kept))
      expect(second.instances()).toMatchObject([{ ...place, ...stated }])
    }
  })
})

it('a closed ring is replaced by one with the same options, until the member closes', async () => {
  const members = new Members()
  const { rings } = await members.start('a')
  const open = () => rings.get(ingesters, { zone: 'east' })
  for (const reopen of [open, () => rings.get('ingesters')]) {
    await members.finish(open().close())
    const ring = reopen()
    await members.finish(ring.join(kept))
    expect([ring.instance.zone, ring.reading.replicationFactor, ring === open()]).toEqual(['east', 2, true])
  }
  await members.finish(rings.close())
  await expect(members.finish(open().join(kept))).rejects.toMatchObject({ code: 'CLOSED' })
})

describe('settings that differ', () => {
  const DIFFER = 'HEARSAY_RING_SETTINGS_DIFFER'

  async function warningsOf(...settings: RingSettings[]): Promise<string[]> {
    const members = new Members()
    for (const [index, each] of settings.entries()) {
      const { rings } = await members.start(`m${index}`)
      await members.finish(rings.get(defineRing('r', each), { zone: each.zoneAwareness ? 'east' : '' }).join(kept))
    }
    await members.wait(120_000)
    return members.warnings
  }

  it.each<RingSettings>([{ replicationFactor: 2 }, { zoneAwareness: true }, { heartbeatTimeoutMs: 30_000 }])(
    'are reported once by both instances if only one has %j',
    async (settings) => expect(await warningsOf({}, settings)).toEqual([DIFFER, DIFFER]),
  )

  it('are not reported if one instance states the defaults', async () => {
    expect(await warningsOf({}, { zoneAwareness: false, heartbeatTimeoutMs: 60_000 })).toEqual([])
    expect(await warningsOf({ zoneAwareness: true }, { zoneAwareness: true, replicationFactor: 3 })).toEqual([])
  })

  it('are reported by the program that asks for replicas if the other has the same factor by default', async () => {
    expect(await warningsOf({}, { replicationFactor: 3 })).toEqual([DIFFER])
  })

  it('are reported by a reader at its lookup, unless the instance has stopped', async () => {
    const members = new Members()
    const a = await members.start('a')
    const ring = a.rings.get(ingesters, { zone: 'east' })
    await members.finish(ring.join({ keepOnLeave: true }))
    const { rings } = await members.start('reader')
    rings.get(ingesters).owner('key')
    expect(members.warnings).toEqual([])
    rings.get('ingesters', { replicationFactor: 1 }).owner('key')
    expect(members.warnings.splice(0)).toEqual([DIFFER])
    await members.finish(ring.leave())
    await members.wait(70_000)
    expect(rings.get('ingesters', { replicationFactor: 5 }).instances()).toHaveLength(1)
    expect(members.warnings).toEqual([])
  })

  it("are not published in an entry that may have only dskit's fields", async () => {
    const members = new Members()
    const { rings, store } = await members.start('a', { node: { followsMimir: true, allowForeignCodecs: false } })
    await members.finish(rings.get(ingesters, { zone: 'east' }).join(kept))
    expect(store.get('ingesters', ringDesc)!.get('a')!.versions.size).toBe(0)
  })

  it('are packed as the protocol page specifies', () => {
    const settings = { zoneAwareness: true, replicationFactor: 3, heartbeatTimeoutMs: 60_000 }
    const item = 2n | (3n << 2n) | (60_000n << 19n)
    expect(packSettings(settings)).toBe(item)
    expect(unpackSettings(item | (1n << 63n))).toEqual(settings)
    expect(unpackSettings(packSettings({ heartbeatTimeoutMs: Infinity }))).toEqual({ heartbeatTimeoutMs: Infinity })
  })
})

describe('a ring with zones', () => {
  const required = expect.objectContaining({ code: 'OPTION_INVALID', message: expect.stringMatching(/zoneAwareness/) })

  it('cannot be opened with a zone and replicas until zoneAwareness is stated', async () => {
    const { rings } = await new Members().start('a')
    expect(() => rings.get(defineRing('r', { replicationFactor: 3 }), { zone: 'east' })).toThrow(required)
    for (const settings of [{ replicationFactor: 3, zoneAwareness: false }, { replicationFactor: 1 }, {}])
      expect(rings.get(defineRing('r', settings), { zone: 'east' }).instance.zone).toBe('east')
  })

  it('has owners, but no replicas until zoneAwareness is stated', async () => {
    const members = new Members()
    for (const zone of ['east', 'north', 'west'])
      await members.finish((await members.start(zone)).rings.get('r', { zone }).join())
    const { rings } = await members.start('reader')
    const ring = rings.get('r')
    expect(ring.owner('key')).toBeDefined()
    const lookups = [
      () => ring.replicas('key'),
      () => ring.shard('tenant', 2).view.get('key'),
      () => ring.view().replicationSet(operations.read),
      () => ring.view().tokenRanges('east'),
      () => rings.get('r', { replicationFactor: 3 }).owner('key'),
    ]
    for (const lookUp of lookups) expect(lookUp).toThrow(required)
    await expect(async () => doBatch({ ring: ring.view(), keys: ['key'], send() {} })).rejects.toEqual(required)
    expect(ring.replicas('key', { reading: { zoneAwareness: false } }).instances).toHaveLength(3)
    expect(rings.get('r', { zoneAwareness: false }).replicas('key').instances).toHaveLength(3)
    expect(rings.get('r', { replicationFactor: 1 }).replicas('key').instances).toHaveLength(1)
  })
})
