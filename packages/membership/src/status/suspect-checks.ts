/** Checks on a suspect before it is declared dead, since gossip may not have reached it. */

import type { Suspect } from '@hearsay/wire'
import type { PeerIndex } from '../types/members.ts'
import { type Context, pickAliveEndpoints } from './context.ts'
import { wantedConfirmations } from './suspicion.ts'

/**
 * Returns whether too few members remain to confirm a suspicion, excluding those that left. Dead members are included:
 * they may be alive across a partition, and an isolated member must not shorten its suspicion timeouts as it declares
 * its peers dead.
 */
export function lacksConfirmers({ table, tuning, research }: Context, suspect: PeerIndex): boolean {
  let missing = wantedConfirmations(tuning, research)
  // Avoids the scan in all but the smallest clusters.
  if (table.liveCount - 2 >= missing) return false
  for (let peer = 0; peer < table.capacity && missing > 0; peer++)
    if (peer !== suspect && peer !== table.selfIndex && table.has(peer) && table.status(peer) !== 'left') missing--
  return missing > 0
}

/**
 * Probes the next suspect directly before it is declared dead. The ping carries a suspect message with the highest
 * known incarnation, because peers would ignore a refutation below that. Returns the suspect.
 */
export function probeSuspect(context: Context, seqNo: number, now: number): PeerIndex | undefined {
  const { suspicions, table, self, out } = context
  const peer = suspicions.nextToProbe(now)
  if (!table.has(peer)) return undefined
  const node = table.name(peer)
  const accusation: Suspect = { type: 'suspect', incarnation: table.evidence(peer), node, from: self.name }
  out.send(table.endpoint(peer), [context.ping(node, seqNo), accusation], 'probe')
  return peer
}

/** Builds the message that repeats a suspicion. It names the first accuser, so that it is no confirmation. */
export const repeatedSuspicion = ({ suspicions, table }: Context, peer: PeerIndex): Suspect => ({
  type: 'suspect',
  incarnation: table.incarnation(peer),
  node: table.name(peer),
  from: suspicions.get(peer)!.accuser,
})

/**
 * While links are broken, gossip occasionally fails to deliver a refutation. This repeats a suspicion to a few members,
 * which reply if they know that it was refuted.
 */
export function askForRefutation(context: Context, peer: PeerIndex): void {
  for (const to of pickAliveEndpoints(context, context.tuning.probe.indirectChecks))
    context.out.send(to, [repeatedSuspicion(context, peer)], 'gossip')
}
