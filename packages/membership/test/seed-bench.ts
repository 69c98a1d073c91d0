// A state machine together with the addresses of its seeds, which are retried as a member's `Seeds` would.

import { SeedAddresses } from '../src/seeds/seed-addresses.ts'
import type { Effect, Input, SeedOutcome } from '../src/types/inputs-effects.ts'
import { Bench, type BenchOptions, seeded } from './harness.ts'

export class SeedBench extends Bench {
  readonly addresses: SeedAddresses
  readonly #pending = new Map<number, (outcome: SeedOutcome) => void>()
  #lastRequest = 0
  #retryAt = 0

  constructor(options: BenchOptions & Required<Pick<BenchOptions, 'tuning'>>) {
    super(options)
    this.addresses = new SeedAddresses({
      table: this.machine.table,
      intervalMs: options.tuning!.rejoin.intervalMs,
      random: options.random ?? seeded(5),
      isJoining: () => false,
      retry: (address, history, onOutcome) => {
        const request = --this.#lastRequest
        this.#pending.set(request, onOutcome)
        this.give({ kind: 'join', request, addresses: [address], purpose: 'retry', history })
      },
    })
  }

  /** When the machine or a retry is due next. */
  get nextAt(): number {
    return Math.min(this.#retryAt, this.machine.nextDeadline()?.at ?? Number.POSITIVE_INFINITY)
  }

  setSeeds(addresses: readonly string[]): void {
    this.addresses.set(addresses, this.now)
    this.#retryAt = this.now
  }

  override give(input: Input): readonly Effect[] {
    const effects = super.give(input)
    for (const effect of effects) {
      if (effect.kind === 'event' && input.kind !== 'start') this.#retryAt = this.now
      if (effect.kind === 'settle' && effect.outcome.type === 'join')
        this.#pending.get(effect.request)?.(effect.outcome.seeds[0]!)
    }
    return effects
  }

  override runTo(at: number): void {
    while (this.nextAt <= at) {
      super.runTo(this.nextAt)
      if (this.#retryAt <= this.now) this.#retryAt = this.addresses.retryDue(this.now)
    }
    super.runTo(at)
  }
}
