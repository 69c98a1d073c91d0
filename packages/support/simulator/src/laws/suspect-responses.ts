/** Tells the reference model when a suspect has responded, which extends its suspicion. */
import type { Effect, Input } from '@hearsay/membership/internal'
import type { Reference } from './reference.ts'

export class SuspectResponses {
  readonly #reference: Reference
  readonly #ackTimeoutMs: number
  /** The recent probes of suspects, by sequence number. */
  readonly #probes = new Map<number, { readonly name: string; readonly untilMs: number }>()

  constructor(reference: Reference, ackTimeoutMs: number) {
    this.#reference = reference
    this.#ackTimeoutMs = ackTimeoutMs
  }

  /** Records the ping among the effects of a `suspect-probe` timer. */
  probed(effects: readonly Effect[], now: number): void {
    for (const effect of effects) {
      const message = effect.kind === 'send-packet' ? effect.parts[0]?.message : undefined
      if (message?.type === 'ping')
        this.#probes.set(message.seqNo, { name: message.node, untilMs: now + this.#ackTimeoutMs })
    }
  }

  received(input: Input, now: number): void {
    if (input.kind === 'heard') this.#responded(input.name, now)
    if (input.kind !== 'packet' || this.#probes.size === 0) return
    for (const [seqNo, { untilMs }] of this.#probes) {
      if (untilMs > now) break
      this.#probes.delete(seqNo)
    }
    for (const message of input.messages) {
      const probe = message.type === 'ack' ? this.#probes.get(message.seqNo) : undefined
      if (probe) this.#responded(probe.name, now)
    }
  }

  #responded(name: string, now: number): void {
    const episode = this.#reference.records.get(name)?.episode
    if (episode) episode.heardAtMs = now
  }
}
