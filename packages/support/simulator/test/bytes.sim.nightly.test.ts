import { lan } from '@hearsay/membership'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { Keyring } from '@hearsay/wire'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../src/cluster.ts'
import type { Observer } from '../src/observer.ts'
import { eventful } from './scenario.ts'

const keyring = (): Keyring => new Keyring([new Uint8Array(32).fill(7)])

describe('encoding messages as bytes', () => {
  it('gives the same run as passing them by reference', () => {
    expect(eventful({ seed: 3, bytes: true }).trace.hash()).toBe(eventful({ seed: 3 }).trace.hash())
  })

  it('gives the same run with a label, encryption and compression', () => {
    const envelope = { label: 'blue', encryption: { keyring: keyring() }, compression: 'lzw' as const }
    const bytes = eventful({ seed: 3, bytes: true, envelope })
    const reference = eventful({ seed: 3, envelope })
    expect(bytes.trace.hash()).toBe(reference.trace.hash())
    expect(bytes.network.counts).toEqual(reference.network.counts)
  })

  it('produces the number of bytes that the network counts', () => {
    const tuning = { ...lan, pushPull: { intervalMs: 0, nodes: 1 } }
    const envelope = { label: 'blue', compression: 'none' as const }
    const partCounts = new Set<number>()
    const observer: Observer = { packet: (_from, _to, _fate, parts) => void partCounts.add(parts.length) }
    const cluster = new Cluster({ seed: varied(2), bytes: true, tuning, envelope, observers: [observer] })
    cluster.form(8)
    for (let at = 0; at < 40; at++)
      cluster.world.schedule(at * 100, () => cluster.nodes[at % 8]!.updateMeta(Uint8Array.of(1, 2, at)))
    cluster.run(5000)
    for (const count of [1, 2, 3]) expect(partCounts).toContain(count)
    expect(cluster.network.counts.streamsOpened).toBe(0)
    expect(cluster.madeBytes).toBe(cluster.network.counts.bytes)
    expect(cluster.network.counts.bytes).toBeGreaterThan(1000)
  })
})
