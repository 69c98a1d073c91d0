/**
 * Follows the ping to a claimant: a process that announces a live member's name from another address, with an
 * incarnation that is not newer. The ping is not a probe, and only its ack makes the claim an address conflict.
 */
import type { Effect, Input } from '@hearsay/membership/internal'
import type { Claim } from './claims.ts'
import type { Reference } from './reference.ts'

export class ClaimantPings {
  readonly #reference: Reference
  #latest: { readonly name: string; readonly seqNo: number } | undefined

  constructor(reference: Reference) {
    this.#reference = reference
  }

  /** The sequence number of the latest ping to a claimant. */
  get seqNo(): number | undefined {
    return this.#latest?.seqNo
  }

  /** Records the ping that a claim caused, if any. Call it before the reference model hears the claim. */
  claimed(claim: Claim, effects: readonly Effect[]): void {
    if (!this.#reference.isOlderClaim(claim)) return
    for (const effect of effects) {
      const message = effect.kind === 'send-packet' && effect.to === claim.address && effect.parts[0]?.message
      if (message && message.type === 'ping' && message.node === claim.node) {
        this.#latest = { name: claim.node, seqNo: message.seqNo }
        return
      }
    }
  }

  received(input: Input): void {
    const ping = this.#latest
    if (!ping || input.kind !== 'packet') return
    if (input.messages.some((message) => message.type === 'ack' && message.seqNo === ping.seqNo))
      this.#reference.claimantAnswered(ping.name)
  }
}
