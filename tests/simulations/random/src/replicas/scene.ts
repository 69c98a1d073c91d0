/** What all parts of one run share. */
import { World } from '@hearsay/simulator'
import { sleep } from '@hearsay/test-kit/simulation/time.ts'
import { pick } from '../harness/pick.ts'
import type { ReplicasCase } from './case.ts'
import { Ledger } from './ledger.ts'

export type Hook = 'read' | 'write' | 'drop'

export class Scene {
  readonly case: ReplicasCase
  readonly world: World
  readonly ledger: Ledger
  readonly random: () => number
  readonly isVerbose: boolean
  /** Asks for some calls soon. Calls are costly, so most are made while something changes. */
  stir: (callCount: number) => void = () => {}
  readonly #hookWaiters = new Map<Hook, () => void>()

  constructor(each: ReplicasCase, isVerbose: boolean) {
    this.case = each
    this.world = new World({ seed: each.seed })
    this.ledger = new Ledger(this.world)
    this.random = this.world.random('replicas')
    this.isVerbose = isVerbose
  }

  /** Traces a line of the verbose trace. */
  detail(text: () => string): void {
    if (this.isVerbose) this.ledger.trace(text(), true)
  }

  /** Resolves when an instance next runs this hook. */
  nextHook(hook: Hook): Promise<void> {
    return new Promise((resolve) => this.#hookWaiters.set(hook, resolve))
  }

  onHook(hook: Hook): void {
    this.ledger.count(`hook ${hook}`)
    this.#hookWaiters.get(hook)?.()
    if (this.chance(0.5)) this.stir(1)
  }

  chance(probability: number): boolean {
    return this.random() < probability
  }

  pick<const Item>(items: readonly Item[]): Item {
    return pick(this.random, items)
  }

  shuffled<Item>(items: readonly Item[]): Item[] {
    const ranked = items.map((item) => ({ item, rank: this.random() }))
    return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
  }

  /** A time from 1 ms to `maxMs`, in which each order of magnitude is equally likely. */
  anyMs(maxMs: number): number {
    return maxMs ** this.random()
  }

  sleep(durationMs: number): Promise<void> {
    return sleep(this.world, durationMs)
  }

  /** Resolves with whether the condition came to hold in time. */
  async until(isMet: () => boolean, limitMs: number): Promise<boolean> {
    const untilMs = this.world.now + limitMs
    while (!isMet() && this.world.now < untilMs) await this.sleep(100)
    return isMet()
  }
}
