/** Retries the seeds of a simulated process by the rules of a real member, which its `Seeds` would time. */
import type { Effect, Input, Machine, SeedOutcome } from '@hearsay/membership/internal'
import { SeedAddresses } from '@hearsay/membership/internal'

/** What {@link SeedRetries} needs of a process. */
export interface RetryingProcess {
  readonly machine: Machine
  now(): number
  /** Sets a timer, and returns a function that cancels it. */
  after(delayMs: number, callback: () => void): () => void
  submit(input: Input): void
}

export class SeedRetries {
  readonly #process: RetryingProcess
  readonly #addresses: SeedAddresses
  /** The retries in flight. Their requests count down, away from those of the application. */
  readonly #pending = new Map<number, (outcome: SeedOutcome) => void>()
  #lastRequest = 0
  #disarm: (() => void) | undefined

  constructor(process: RetryingProcess, intervalMs: number, random: () => number) {
    this.#process = process
    this.#addresses = new SeedAddresses({
      table: process.machine.table,
      intervalMs,
      random,
      isJoining: () => false,
      retry: (address, history, onOutcome) => {
        const request = --this.#lastRequest
        this.#pending.set(request, onOutcome)
        process.submit({ kind: 'join', request, addresses: [address], purpose: 'retry', history })
      },
    })
  }

  /** Replaces the seed addresses, none of which may be the process's own. */
  set(addresses: readonly string[]): void {
    this.#addresses.set(addresses, this.#process.now())
    this.#runIn(0)
  }

  /** Call it with every effect of the process. */
  observe(effect: Effect): void {
    if (effect.kind === 'event') return this.#runIn(0)
    if (effect.kind !== 'settle') return
    const { request, outcome } = effect
    const onOutcome = this.#pending.get(request)
    this.#pending.delete(request)
    onOutcome?.(outcome.type === 'join' ? outcome.seeds[0]! : { address: '', ok: false, reason: 'it has left' })
  }

  #runIn(delayMs: number): void {
    this.#disarm?.()
    if (!Number.isFinite(delayMs)) return
    this.#disarm = this.#process.after(delayMs, () => {
      const now = this.#process.now()
      this.#runIn(Math.ceil(this.#addresses.retryDue(now) - now))
    })
  }
}
