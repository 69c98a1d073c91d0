/** Virtual time, a network and its hosts: the base of fixtures that start their members in their own way. */
import { World } from '@hearsay/simulator'
import type { MemoryNetwork } from '@hearsay/transport'
import { Hosts } from './hosts.ts'
import { varied } from './seeds.ts'
import { advance, finish, runUntil } from './time.ts'

export class Simulation {
  readonly world: World
  readonly hosts: Hosts
  readonly network: MemoryNetwork

  /** `delayMs` is the network's delay: a constant, or a function of a random number in [0, 1). */
  constructor(seed = 1, delayMs: number | ((random: number) => number) = (random) => 0.2 + random) {
    this.world = new World({ seed: varied(seed) })
    const random = this.world.random('delays')
    this.hosts = new Hosts(this.world, { delayMs: typeof delayMs === 'number' ? delayMs : () => delayMs(random()) })
    this.network = this.hosts.network
  }

  /** Advances time until a promise settles. Rejects after `limitMs`, by default a minute. */
  finish<T>(promise: Promise<T>, limitMs?: number): Promise<T> {
    return finish(this.world, 'a call', promise, limitMs)
  }

  wait(ms: number): Promise<void> {
    return advance(this.world, ms)
  }

  /** Waits for a condition, checking after every simulated event. Rejects if it does not hold within `limitMs`. */
  async until(condition: () => boolean, limitMs: number): Promise<void> {
    if (!(await runUntil(this.world, condition, limitMs))) throw new Error(`not within ${limitMs} ms: ${condition}`)
  }
}
