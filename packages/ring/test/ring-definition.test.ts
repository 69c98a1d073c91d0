// Goal: a ring is defined once, and members notice settings that differ. Method: real members on virtual time.
import { describe, expect, it } from 'vitest'
import { defineRing } from '../src/options/ring-definition.ts'
import { Members } from './members.ts'

const ingesters = defineRing('ingesters', { replicationFactor: 2, zoneAwareness: true })

describe('defineRing', () => {
  it('gives its settings to the members that join and to those that only read', async () => {
    const members = new Members()
    for (const [name, zone] of Object.entries({ a: 'east', b: 'east', c: 'west' }))
      await members.finish((await members.start(name)).rings.get(ingesters, { zone }).join())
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
    const invalid = { replicationFactor: 0, zoneAwareness: 'yes', heartbeatTimeoutMs: 60, zone: 'east' }
    for (const [name, value] of Object.entries(invalid))
      expect(() => defineRing('jobs', { [name]: value })).toThrow(name)
  })

  it('cannot be overridden by the options of one member', async () => {
    const { rings } = await new Members().start('a')
    expect(() => rings.get(ingesters, { replicationFactor: 1 })).toThrow(/set it in defineRing\('ingesters'/)
  })
})
