/**
 * Owns the takeover of a name by a process at a new address:
 *
 * 1. Peers refuse the claim while the name is held, and tell the claimant where it is listed (`claimed`).
 * 2. The claimant pings that address, and sends a leave message on its behalf if it is silent (`previous-address.ts`).
 *    An alive message may precede it, which only a dead record needs (`revival.ts`).
 * 3. That frees the name. At the next claim, peers ping the old address too (`address-changes.ts`), and move the name.
 *
 * `successions.ts` handles the converse, in which a new name takes over an address.
 */
import { runsHearsay } from '@hearsay/runtime/internal'
import { type Dead, formatAddress, type NodeState, Part } from '@hearsay/wire'
import { type CompleteAlive, hasGoMember, isLive, NO_PEER, type PeerIndex, type Source } from '../../types/members.ts'
import { addressOf, type Context, portOf } from '../context.ts'
import type { LocalMember } from '../local-member.ts'
import { Reminders } from '../reminders.ts'
import { AddressChanges, reportNameConflict } from './address-changes.ts'
import { type ClaimFacts, isNameFree, judgeClaim } from './judge-claim.ts'
import { PreviousAddress } from './previous-address.ts'
import { Successions } from './successions.ts'

/** Possible name conflicts that are pending while the existing member's liveness is checked. */
export const MAX_NAME_CLAIMS = 256

/** What a takeover needs from status changes and the failure detector. */
interface MemberActions {
  add(message: CompleteAlive, port: number, source: Source, now: number): void
  accept(peer: PeerIndex, message: CompleteAlive, source: Source, now: number): void
  declareDead(message: Dead, now: number): void
  probeSoon(peer: PeerIndex, now: number): void
}

export class Takeovers {
  readonly addressChanges: AddressChanges
  readonly previousAddress: PreviousAddress
  readonly successions: Successions
  readonly #context: Context
  readonly #localMember: LocalMember
  readonly #members: MemberActions
  // Invariant: each claimed name has a record, and there are at most `MAX_NAME_CLAIMS`.
  /** The claimant's endpoint for each name whose holder is being probed. */
  readonly #claimants = new Map<string, string>()
  /** The unanswered ping to a claimant that is not newer than the holder. One is sent per probe timeout. */
  #olderClaim: { name: string; endpoint: string; seqNo: number } | undefined
  #nextClaimPingAt = Number.NEGATIVE_INFINITY
  /** Each side has its own rate limit, so that a claim suppresses no other message about the name. */
  readonly #toHolders: Reminders
  readonly #toClaimants: Reminders

  constructor(context: Context, localMember: LocalMember, members: MemberActions) {
    this.addressChanges = new AddressChanges(context)
    this.previousAddress = new PreviousAddress(context, localMember, this.addressChanges)
    this.successions = new Successions(context, localMember, members.declareDead)
    this.#context = context
    this.#localMember = localMember
    this.#members = members
    this.#toHolders = new Reminders(context)
    // A claimant has nothing to refute, and its takeover waits for this message if an earlier one was lost.
    this.#toClaimants = new Reminders(context, context.tuning.probe.timeoutMs)
  }

  /** Handles an alive message that announces the name of `peer` from another address. */
  claimed(peer: PeerIndex, claim: CompleteAlive, port: number, source: Source, now: number, from?: string): void {
    const { table, out, queue } = this.#context
    const endpoint = formatAddress(claim.address, port)
    this.previousAddress.addRestarted(endpoint)
    const outcome = judgeClaim(this.#facts(peer, claim, now))
    if (outcome === 'move') return this.#move(peer, claim, port, source, now)
    if (outcome === 'ignore') return out.ignored('incarnation-zero', from)
    if (outcome === 'check-old-address') {
      const pending = this.addressChanges.ask(peer, claim, endpoint, source, now)
      // Rebroadcast immediately, so that other members check the old address in parallel. Skip this if there are Go
      // members, which would accept the change unchecked or log a conflict.
      if (!pending) out.ignored('address-change-pending', from)
      else if (!hasGoMember(table, isLive)) queue.control(peer, new Part(pending))
      return
    }
    if (outcome === 'refuse-and-report') reportNameConflict(this.#context, peer, endpoint, source)
    out.ignored('address-conflict', from)
    if (outcome === 'refuse' && isLive(table, peer)) this.#pingClaimant(claim.node, endpoint, now)
    if (outcome === 'refuse-and-probe') {
      this.#probeHolder(peer, endpoint, now)
      this.#notifyClaimant(peer, claim, endpoint, now)
    }
    if (claim.incarnation >= table.incarnation(peer)) this.#notifyHolder(peer, claim, now)
  }

  /** Ends a refused claim when the holder answers a probe or is gone. Only an answer proves a conflict. */
  settleClaim(peer: PeerIndex, hasAnswered: boolean): void {
    if (this.#claimants.size === 0) return
    const { table } = this.#context
    const claimedBy = this.#claimants.get(table.name(peer))
    if (claimedBy === undefined) return
    this.#claimants.delete(table.name(peer))
    if (hasAnswered && claimedBy !== table.endpoint(peer)) reportNameConflict(this.#context, peer, claimedBy)
  }

  /** Handles an alive message that announces the local member's name from another address. */
  ownNameClaimed(claim: CompleteAlive, port: number, source: Source, now: number, from?: string): void {
    const { table, out, policy, isAllowed } = this.#context
    if (isAllowed?.(claim.address) === false) return out.ignored('address-not-allowed', from)
    if (policy.provenTakeover) this.previousAddress.onReported({ ...claim, port }, false, now)
    else reportNameConflict(this.#context, table.selfIndex, formatAddress(claim.address, port), source)
    if (source === 'gossip' && from !== undefined) this.previousAddress.notify(from, claim.incarnation)
    out.ignored('address-conflict', from)
  }

  /** Handles a push/pull entry that accuses the local member's name. At another address, it is a previous process. */
  ownNameAccused({ address, port, incarnation }: NodeState, now: number): void {
    const { table, isAllowed } = this.#context
    if (this.#localMember.hasLeft || (address?.length !== 4 && address?.length !== 16)) return
    const boundPort = portOf(this.#context, port)
    if (table.isAt(table.selfIndex, address, boundPort) || isAllowed?.(address) === false) return
    this.previousAddress.onReported({ address, port: boundPort, incarnation }, true, now)
  }

  /** Returns true if an ack belongs to a takeover. An ack from a member's old address cancels the move of its name. */
  acked(seqNo: number, now: number): boolean {
    const { table, queue } = this.#context
    if (seqNo === this.#olderClaim?.seqNo) {
      const { name, endpoint } = this.#olderClaim
      this.#olderClaim = undefined
      const holder = table.find(name)
      if (holder !== NO_PEER && isLive(table, holder)) this.#probeHolder(holder, endpoint, now)
      return true
    }
    const change = this.addressChanges.acked(seqNo)
    if (!change) return this.previousAddress.acked(seqNo) || this.successions.acked(seqNo, now)
    const { message, source, endpoint } = change
    const peer = table.find(message.node)
    if (peer === NO_PEER) return true
    if (queue.about(peer)?.message === message) queue.dropControl(peer)
    reportNameConflict(this.#context, peer, endpoint, source)
    return true
  }

  /** Moves a name to its new address if it is still free. */
  oldAddressTimedOut(now: number): void {
    const { table, out } = this.#context
    const { message, source, evidence } = this.addressChanges.expire()
    const peer = table.find(message.node)
    const port = portOf(this.#context, message.port)
    if (peer === NO_PEER) return this.#members.add(message, port, source, now)
    // A suspect, dead or leave message may have superseded the claim during the check. A running member will refute it.
    const latest = table.evidence(peer)
    if (latest > evidence && latest >= message.incarnation) out.ignored('stale-alive')
    else if (isNameFree(this.#facts(peer, message, now))) this.#move(peer, message, port, source, now)
  }

  #facts(peer: PeerIndex, claim: CompleteAlive, now: number): ClaimFacts {
    const { table, tuning, policy } = this.#context
    return {
      status: table.status(peer),
      statusForMs: now - table.statusSinceMs(peer),
      listedIncarnation: table.incarnation(peer),
      claimedIncarnation: claim.incarnation,
      deadNodeReclaimMs: tuning.deadNodeReclaimMs,
      provenTakeover: policy.provenTakeover,
      isAuthenticated: this.#context.isAuthenticated(),
    }
  }

  #probeHolder(peer: PeerIndex, claimedBy: string, now: number): void {
    const name = this.#context.table.name(peer)
    if (this.#claimants.size < MAX_NAME_CLAIMS || this.#claimants.has(name)) this.#claimants.set(name, claimedBy)
    this.#members.probeSoon(peer, now)
  }

  /** Checks whether an older claim comes from a running process, and not from stale gossip about a previous one. */
  #pingClaimant(name: string, endpoint: string, now: number): void {
    if (now < this.#nextClaimPingAt) return
    const seqNo = this.#context.nextSeqNo()
    this.#olderClaim = { name, endpoint, seqNo }
    this.#nextClaimPingAt = now + this.#context.tuning.probe.timeoutMs
    this.#context.out.send(endpoint, [this.#context.ping(name, seqNo)], 'probe')
  }

  /** Forwards a refused claim, which is not gossiped, to the holder. A Go member would only log a conflict. */
  #notifyHolder(peer: PeerIndex, claim: CompleteAlive, now: number): void {
    const { table, policy } = this.#context
    // Another cluster may have reused a dead member's address, and would treat the alive message as a new member.
    if (policy.guardedGossip && !isLive(table, peer)) return
    if (!runsHearsay(table.incarnation(peer))) return
    this.#toHolders.send({ ...claim, address: claim.address.slice(), meta: null }, table.endpoint(peer), now)
  }

  /** Tells a hearsay claimant where its name is listed. It answers with its takeover, in case that was missed. */
  #notifyClaimant(peer: PeerIndex, claim: CompleteAlive, endpoint: string, now: number): void {
    const { table } = this.#context
    if (!runsHearsay(claim.incarnation)) return
    const listed = {
      incarnation: table.incarnation(peer),
      address: addressOf(this.#context, peer),
      port: table.port(peer),
    }
    this.#toClaimants.send({ ...claim, ...listed, meta: null }, endpoint, now)
  }

  #move(peer: PeerIndex, claim: CompleteAlive, port: number, source: Source, now: number): void {
    const { table, out, policy, self } = this.#context
    const evidence = table.evidence(peer)
    const from = table.status(peer) === 'left' ? claim.node : self.name
    // An ack from the new holder says nothing about claims against the previous one.
    this.#claimants.delete(claim.node)
    table.setEndpoint(peer, claim.address, port)
    // The member at the new address may have a lower incarnation.
    table.setEvidence(peer, claim.incarnation)
    this.#members.accept(peer, claim, source, now)
    // Suspect and dead messages about the previous holder are still being gossiped, so the new holder must refute one.
    if (policy.provenTakeover && claim.incarnation <= evidence)
      out.send(table.endpoint(peer), [{ type: 'dead', incarnation: evidence, node: claim.node, from }], 'gossip')
  }
}
