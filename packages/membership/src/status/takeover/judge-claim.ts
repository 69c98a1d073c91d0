/** Decides about a claim: an alive message that announces another member's name from a new address. */
import type { MemberStatus } from '../../types/members.ts'

/** The record of the holder, which is the member listed under the name, and the claim. */
export interface ClaimFacts {
  readonly status: MemberStatus
  readonly statusForMs: number
  readonly listedIncarnation: number
  readonly claimedIncarnation: number
  readonly deadNodeReclaimMs: number
  readonly provenTakeover: boolean
  readonly isAuthenticated: boolean
}

export type ClaimOutcome = 'refuse' | 'refuse-and-report' | 'refuse-and-probe' | 'ignore' | 'check-old-address' | 'move'

export function judgeClaim(facts: ClaimFacts): ClaimOutcome {
  // memberlist checks nothing: it moves a free name, and reports any other claim as a conflict.
  if (!facts.provenTakeover) return isNameFree(facts) ? 'move' : 'refuse-and-report'
  // The holder may be running, so it keeps its name. Only a newer claim is worth a probe of the holder, because an
  // older one most likely comes from its previous process.
  if (!isNameFree(facts)) return facts.claimedIncarnation > facts.listedIncarnation ? 'refuse-and-probe' : 'refuse'
  // memberlist accepts incarnation 0 here, and then ignores the member's messages until its incarnation increases.
  if (facts.claimedIncarnation === 0) return 'ignore'
  // Without authentication anyone can forge a leave message. So the name moves only if the old address is silent.
  return facts.status === 'left' && !facts.isAuthenticated ? 'check-old-address' : 'move'
}

/** Whether the holder has left, or has been dead for longer than a `deadNodeReclaimMs` that is not 0. */
export const isNameFree = ({ status, statusForMs, deadNodeReclaimMs }: ClaimFacts): boolean =>
  status === 'left' || (status === 'dead' && deadNodeReclaimMs > 0 && statusForMs > deadNodeReclaimMs)
