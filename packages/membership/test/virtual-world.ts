/** Runs complete `Memberlist`s on the simulator's virtual time. */

// By path, because a dependency on the simulator would be a cycle.
import { World as SimulatedWorld } from '@hearsay/simulator/src/world.ts'
import { varied } from '@hearsay/test-kit/simulation/seeds.ts'
import { type MemoryNetwork, type MemoryNetworkOptions, memoryNetwork, seededRandom } from '@hearsay/transport'
import { Memberlist } from '../src/api/memberlist.ts'
import type { MemberlistOptions } from '../src/options/options.ts'
import type { NodeSystem } from '../src/options/system.ts'
import { lan, type Tuning } from '../src/types/tuning.ts'

/** Tuning with a tenth of memberlist's LAN intervals and timeouts. */
export const brisk: Tuning = {
  ...lan,
  probe: { ...lan.probe, intervalMs: 100, timeoutMs: 50 },
  gossip: { ...lan.gossip, intervalMs: 20, toTheDeadMs: 3000 },
  pushPull: { intervalMs: 3000, nodes: 1 },
  streamTimeoutMs: 1000,
}

export class World extends SimulatedWorld {
  override network(options: MemoryNetworkOptions = {}): MemoryNetwork {
    return memoryNetwork({
      random: seededRandom(varied()),
      schedule: (delayMs, run) => this.schedule(delayMs, run),
      ...options,
    })
  }

  override system(seed: string | number = 1): NodeSystem {
    return {
      ...super.system(seed),
      random: seededRandom(varied(Number(seed))),
      afterIo: (callback) => this.post(0, callback),
    }
  }

  /** Creates a member without starting it. */
  member(name: string, network: MemoryNetwork, options: Partial<MemberlistOptions> = {}): Memberlist {
    const seed = [...name].reduce((sum, letter) => sum * 31 + letter.charCodeAt(0), 7)
    return new Memberlist({
      name,
      transport: network.transport(),
      tuning: brisk,
      system: this.system(seed),
      ...options,
    })
  }

  /** Starts members and joins each to the first. */
  async cluster(names: readonly string[], network: MemoryNetwork): Promise<Memberlist[]> {
    const members = names.map((name) => this.member(name, network))
    for (const member of members) await this.finish(member.start())
    for (const member of members.slice(1)) await this.finish(member.join([members[0]!.address]))
    return members
  }

  pass(durationMs: number): Promise<void> {
    return this.advance(durationMs)
  }

  override until(holds: () => boolean, limitMs = 20_000): Promise<void> {
    return super.until(holds, limitMs)
  }

  override finish<T>(promise: Promise<T>, limitMs = 20_000): Promise<T> {
    return super.finish(promise, limitMs)
  }
}
