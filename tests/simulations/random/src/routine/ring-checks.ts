/** The invariants of the ring after a restart. */

import type { Application } from './application.ts'
import type { ClusterMember } from './composed-member.ts'
import type { Ledger } from './ledger.ts'

/**
 * Time from a restarted process's first contact within which ring requests succeed. The contact can be gossip for its
 * old name, which precedes its first member list by up to half a second.
 */
const FAILOVER_MS = 1000
const KEYS = Array.from({ length: 12 }, (_, index) => `${index}-tenant`)

/** Times the ring requests that the survivors of a crash make when the restarted process joins. */
export class Failover {
  readonly #ledger: Ledger
  readonly #survivors: readonly Application[]
  #requests: Promise<void>[] = []

  constructor(ledger: Ledger, survivors: readonly Application[]) {
    this.#ledger = ledger
    this.#survivors = survivors
  }

  /** The only seed starts alone, and joins when another member finds it. */
  watch(restarted: ClusterMember): void {
    const onMember = (): void => {
      if (!this.#survivors.some(({ node }) => restarted.member(node.name))) return
      restarted.off('member', onMember)
      this.#requests = this.#survivors.flatMap((survivor) => KEYS.map((key) => this.#request(survivor, key)))
    }
    if (this.#survivors.length === 0) return
    restarted.on('member', onMember)
    onMember()
  }

  async finished(): Promise<void> {
    await Promise.all(this.#requests)
  }

  async #request({ label, node }: Application, key: string): Promise<void> {
    const ledger = this.#ledger
    const joinedAtMs = ledger.now
    ledger.count('requests after a restart')
    try {
      await node.ring('workers').request(key, 'echo', key)
      const tookMs = Math.round(ledger.now - joinedAtMs)
      if (tookMs > FAILOVER_MS) ledger.violate('fails-over', `a request of ${label} took ${tookMs} ms from the join`)
    } catch (error) {
      ledger.violate('fails-over', `a request of ${label}: ${error}`)
    }
  }
}

/** Checks that shards and replica sets are complete, and contain only running replicas. */
export function checkLookups(ledger: Ledger, replicas: readonly Application[]): void {
  const running = new Set<string | undefined>(replicas.map(({ node }) => node.name))
  ledger.count('checks of ring lookups')
  for (const { label, node } of replicas)
    try {
      const ring = node.ring('workers')
      for (const key of KEYS) {
        const owner = ring.shard(key, 1).owner(key)?.instance.id
        if (!running.has(owner)) throw new Error(`the shard of ${key} has the owner ${owner}`)
        // One instance is no quorum of the default three.
        if (running.size === 1) continue
        const ids = ring.replicas(key).instances.map(({ id }) => id)
        if (ids.length !== Math.min(3, running.size) || !ids.every((id) => running.has(id)))
          throw new Error(`${key} has the replicas ${ids}`)
      }
    } catch (error) {
      ledger.violate('whole-ring', `at ${label}: ${error}`)
    }
}
