/**
 * Fetches a refutation that gossip has not delivered. A Go member refutes each incarnation only once, and acknowledges
 * later probes without repeating its alive message.
 */
import { OrderedMap } from '@hearsay/runtime/internal'
import type { Context } from '../status/context.ts'
import { remember } from '../status/reaping.ts'
import type { StatusChanges } from '../status/status-changes.ts'
import type { Inquiries } from '../sync/inquiries.ts'
import { NO_PEER, StateNumber } from '../types/members.ts'
import { extendsHeardSuspicions, recoversMissedRefutations } from '../types/policy.ts'

/** Concurrent requests for the state of suspects that answer probes. A Go member replies with its whole store. */
export const MAX_REFUTATION_FETCHES = 4

export class MissedRefutations {
  readonly #context: Context
  readonly #changes: StatusChanges
  readonly #inquiries: Inquiries
  /** The recent probes of suspects, by sequence number. */
  readonly #probes = new OrderedMap<number, { readonly node: string; readonly untilMs: number }>()
  // Invariant: there are at most `MAX_REFUTATION_FETCHES`, each with an inquiry in flight.
  readonly #inFlight = new Set<string>()

  constructor(context: Context, changes: StatusChanges, inquiries: Inquiries) {
    this.#context = context
    this.#changes = changes
    this.#inquiries = inquiries
  }

  /** Records the probe of a suspect. Its ack may come from another address than the advertised one. */
  probed(seqNo: number, node: string, now: number): void {
    remember(this.#probes, seqNo, { node, untilMs: now + this.#context.tuning.streamTimeoutMs }, now)
  }

  /** Returns the suspect that an ack belongs to, if any. Frees expired probes, since no further probe may follow. */
  suspectOf(seqNo: number, now: number): string | undefined {
    const probes = this.#probes
    while (probes.size > 0 && probes.oldest![1].untilMs <= now) probes.delete(probes.oldest![0])
    return probes.get(seqNo)?.node
  }

  /** Called after a packet that acknowledges the probe of a suspect, and may have refuted the suspicion. */
  acked(node: string, now: number): void {
    const { table, policy, suspicions } = this.#context
    const peer = table.find(node)
    if (peer === NO_PEER || table.status(peer) !== 'suspect') return
    if (extendsHeardSuspicions(policy)) suspicions.heard(peer, now)
    if (!recoversMissedRefutations(policy)) return
    const from = table.endpoint(peer)
    if (this.#inFlight.has(from) || this.#inFlight.size >= MAX_REFUTATION_FETCHES) return
    this.#inFlight.add(from)
    // A push/pull would spread this member's other suspicions, which may be just as outdated.
    this.#inquiries.ask(from, (state, answeredAt) => {
      this.#inFlight.delete(from)
      const entry = state && this.#inquiries.senderEntry(state, node, from)
      if (entry?.state !== StateNumber.alive) return
      const { incarnation, address, port, meta, versions } = entry
      const alive = { type: 'alive', incarnation, node, address, port, meta, versions } as const
      this.#changes.alive(alive, 'push-pull', answeredAt, from)
    })
  }
}
