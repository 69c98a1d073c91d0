/**
 * The link faults of a case and their start times. They depend only on the seed, so both modes of a case see the same
 * faults.
 */
import type { Cluster, SimNode } from '@hearsay/simulator'
import type { StreamFault } from '../store-connections/streams.ts'
import type { DisseminationCase } from './case.ts'

interface DirectedFault {
  readonly fault: StreamFault
  /** Delay of the fault after the first write, or `undefined` if it exists from the start of the cluster. */
  readonly afterMs: number | undefined
}

export class LinkFaults {
  readonly #case: DisseminationCase
  readonly #cluster: Cluster
  readonly #drawn = new Map<number, DirectedFault | undefined>()
  #firstWriteAt = Number.POSITIVE_INFINITY

  constructor(each: DisseminationCase, cluster: Cluster) {
    this.#case = each
    this.#cluster = cluster
  }

  /** Marks the start of the writes. Packets are dropped only from then on, so that the cluster can form. */
  begin(): void {
    const { nodes, network, world } = this.#cluster
    this.#firstWriteAt = world.now
    if (!this.#case.links?.cutsPackets) return
    for (const from of nodes)
      for (const to of nodes) {
        const found = from === to ? undefined : this.#between(from, to)
        if (found) world.schedule(found.afterMs ?? 0, () => network.cut(from, to))
      }
  }

  /** Returns the current fault of the link from one member to another. */
  now(from: SimNode, to: SimNode): StreamFault | undefined {
    const { fault, afterMs } = this.#between(from, to) ?? {}
    return afterMs === undefined || this.#cluster.world.now >= this.#firstWriteAt + afterMs ? fault : undefined
  }

  #between(from: SimNode, to: SimNode): DirectedFault | undefined {
    if (this.#case.links === undefined) return undefined
    const pair = from.index * 2 ** 16 + to.index
    if (!this.#drawn.has(pair)) this.#drawn.set(pair, this.#draw(from.index, to.index))
    return this.#drawn.get(pair)
  }

  #draw(from: number, to: number): DirectedFault | undefined {
    const { links, changeCount, intervalMs } = this.#case
    const { share, faults, isolatedCount, isSudden } = links!
    const random = this.#cluster.world.random('link', Math.min(from, to), Math.max(from, to))
    // Member 0 is the seed.
    const isIsolated = (index: number): boolean => index >= 1 && index <= isolatedCount
    if (random() >= share && !isIsolated(from) && !isIsolated(to)) return undefined
    const fault = faults[Math.floor(random() * faults.length)]!
    const afterMs = isSudden ? random() * changeCount * intervalMs : undefined
    if (fault !== 'one-way') return { fault: fault === 'missing' ? 'refused' : fault, afterMs }
    return random() < 0.5 === from < to ? { fault: 'stalled', afterMs } : undefined
  }
}
