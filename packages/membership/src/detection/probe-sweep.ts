/**
 * Probes many members at once. When most members fail together, the regular detector takes minutes: it probes one
 * member at a time, slows down as its relays stop responding, and has no members left to confirm its suspicions.
 *
 * A member that all others refuse cannot tell whether they crashed or its own network failed. So it gossips only
 * ordinary suspicions, and any packet from a member that refused cancels the verdicts that are still pending.
 */

import { pickPeers } from '../dissemination/peer-selection.ts'
import type { Context } from '../status/context.ts'
import type { LocalMember } from '../status/local-member.ts'
import type { StatusChanges } from '../status/status-changes.ts'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'
import { isAlivePeer, isLivePeer, NO_PEER, type PeerIndex } from '../types/members.ts'
import { indirectPing, MAX_SEARCHED_RELAYS, pingOnStream, type RelayRoutes } from './relay-routes.ts'

/** Members probed concurrently when a mass failure is suspected. In a larger cluster, a random subset is probed. */
export const MAX_SWEEP_TARGETS = 128
/** Minimum number of responsive peers for a single crash to be handled by the regular failure detector. */
export const ENOUGH_WITNESSES = 2

interface Target {
  readonly name: string
  readonly endpoint: string
  /**
   * The target's incarnation when the sweep began, so that the suspect message cannot affect a process that has
   * restarted since.
   */
  readonly incarnation: number
  readonly seqNo: number
  readonly relays: string[]
  nackCount: number
  exchange: number | undefined
  outcome: 'silent' | 'refused' | 'answered'
  /** Whether any packet has arrived from the target's address during the sweep. */
  isHeard: boolean
}

interface Sweep {
  readonly targets: readonly Target[]
  readonly startedAtMs: number
  /**
   * Whether a missing response is enough to suspect a target. True only if the caller has other evidence against each
   * target.
   */
  readonly suspectsSilent: boolean
  phase: 'direct' | 'stream' | 'indirect'
  hasLagged: boolean
  hasFoundRelay?: true
}

/**
 * Runs one probe sweep at a time. Each target is pinged directly, then over a stream, then indirectly through members
 * that responded, so that a firewall rejecting one link does not cause a suspicion. A sweep never changes the local
 * health score.
 */
export class ProbeSweeps {
  readonly #context: Context
  readonly #changes: StatusChanges
  readonly #localMember: LocalMember
  readonly #routes: RelayRoutes
  // Invariant: set exactly while the deadline is, with at most `MAX_SWEEP_TARGETS` and one nack for each relay.
  #sweep: Sweep | undefined
  /** The endpoints whose suspicions the latest sweep has shortened. */
  #accused: ReadonlySet<string> | undefined

  constructor(context: Context, changes: StatusChanges, localMember: LocalMember, routes: RelayRoutes) {
    this.#context = context
    this.#changes = changes
    this.#localMember = localMember
    this.#routes = routes
  }

  /** Starts a sweep for members whose process has exited. The resulting suspicions end at their minimum timeout. */
  findCrashed(now: number): void {
    this.#begin(() => true, false, now)
  }

  /**
   * Probes members from which the application has stopped receiving traffic, and suspects those that do not respond.
   */
  check(names: readonly string[], now: number): void {
    const { table } = this.#context
    const wanted = new Set(names)
    this.#begin((peer) => wanted.has(table.name(peer)), true, now)
  }

  /**
   * Records a packet. If its sender was presumed crashed, refused connections are unreliable evidence, so all shortened
   * suspicions get their normal timeouts back.
   */
  heardFrom(endpoint: string, now: number): void {
    const target = this.#sweep?.targets.find((each) => each.endpoint === endpoint)
    if (target) target.isHeard = true
    if (!this.#accused?.has(endpoint)) return
    this.#accused = undefined
    if (this.#context.suspicions.restoreShortened(now)) this.findCrashed(now)
  }

  /** Handles an ack. Returns true if it belongs to the sweep. */
  acked(seqNo: number, from: string, now: number): boolean {
    const sweep = this.#sweep
    const target = sweep?.targets.find((each) => each.seqNo === seqNo)
    if (!sweep || !target) return false
    const isRelayed = sweep.phase === 'indirect' && target.outcome !== 'answered' && from !== target.endpoint
    target.outcome = 'answered'
    if (isRelayed && !sweep.hasFoundRelay) this.#retryThrough(this.#context.table.findEndpoint(from), sweep, now)
    return true
  }

  /** Handles a nack. Returns true if it belongs to the sweep. */
  nacked(seqNo: number): boolean {
    const target = this.#sweep?.targets.find((each) => each.seqNo === seqNo && each.nackCount < each.relays.length)
    if (target) target.nackCount++
    return target !== undefined
  }

  /**
   * Handles the end of a stream ping. `seqNo` is that of its ack, if any. Returns true if the stream belongs to the
   * sweep.
   */
  streamEnded(exchange: number, seqNo: number | undefined, isRefused = false): boolean {
    const target = this.#sweep?.targets.find((each) => each.exchange === exchange)
    if (!target) return false
    if (seqNo === target.seqNo) target.outcome = 'answered'
    else if (isRefused && target.outcome === 'silent') target.outcome = 'refused'
    return true
  }

  /** Records event loop lag. A long lag makes the sweep inconclusive, since acks may have been missed. */
  lagged(lagMs: number): void {
    if (this.#sweep && lagMs > this.#context.tuning.probe.timeoutMs / 2) this.#sweep.hasLagged = true
  }

  /** Handles the timeout of the current phase: starts the next phase, or evaluates the sweep. */
  expire(now: number): void {
    const sweep = this.#sweep
    if (!sweep) return
    const { timeoutMs, intervalMs } = this.#context.tuning.probe
    const missing = this.#missingOf(sweep)
    if (missing.length === 0 || sweep.phase === 'indirect') {
      this.#sweep = undefined
      this.#continueAt(NEVER)
      if (!sweep.hasLagged && !this.#localMember.hasLeft) this.#judge(sweep, missing, now)
    } else if (sweep.phase === 'direct') {
      sweep.phase = 'stream'
      this.#continueAt(now + intervalMs - timeoutMs)
      for (const target of missing) this.#pingAgain(target, 2 * intervalMs - timeoutMs)
    } else {
      sweep.phase = 'indirect'
      this.#continueAt(now + intervalMs)
      this.#sendIndirectPings(sweep, missing)
      this.#searchRelays(missing)
    }
  }

  #begin(isWanted: (peer: PeerIndex) => boolean, suspectsSilent: boolean, now: number): void {
    const { table, tuning, policy, random } = this.#context
    if (this.#sweep || !policy.hearings || tuning.probe.intervalMs <= 0 || this.#localMember.hasLeft) return
    const peers = pickPeers(table, MAX_SWEEP_TARGETS, (peer) => isLivePeer(table, peer) && isWanted(peer), random)
    const targets = peers.map(
      (peer): Target => ({
        name: table.name(peer),
        endpoint: table.endpoint(peer),
        incarnation: table.incarnation(peer),
        seqNo: this.#context.nextSeqNo(),
        relays: [],
        nackCount: 0,
        exchange: undefined,
        outcome: 'silent',
        isHeard: false,
      }),
    )
    this.#sweep = { targets, startedAtMs: now, suspectsSilent, phase: 'direct', hasLagged: false }
    this.#continueAt(now + tuning.probe.timeoutMs)
    for (const target of targets) this.#ping(target)
  }

  /** Pings a target without piggybacked gossip, whose limited transmissions would be wasted on dead members. */
  #ping({ name, endpoint, seqNo }: Target): void {
    this.#context.out.send(endpoint, [this.#context.ping(name, seqNo)], 'probe')
  }

  #pingAgain(target: Target, timeoutMs: number): void {
    this.#ping(target)
    target.exchange = pingOnStream(this.#context, this.#peerOf(target), target.seqNo, timeoutMs)
  }

  #sendIndirectPings({ targets }: Sweep, missing: readonly Target[]): void {
    const { table, tuning, out, random } = this.#context
    const { indirectChecks } = tuning.probe
    const relays = targets
      .filter(({ outcome }) => outcome === 'answered')
      .map((target) => this.#peerOf(target))
      .filter((peer) => peer !== NO_PEER)
    const probed = new Set(targets.map(({ name }) => name))
    const isOther = (peer: PeerIndex): boolean => isAlivePeer(table, peer) && !probed.has(table.name(peer))
    if (relays.length < indirectChecks)
      relays.push(...pickPeers(table, indirectChecks - relays.length, isOther, random))
    let turn = 0
    for (const target of missing) {
      const request = indirectPing(this.#context, this.#peerOf(target), target.seqNo)
      for (let count = Math.min(indirectChecks, relays.length); count > 0; count--) {
        const relay = relays[turn++ % relays.length]!
        const nack = (table.versions(relay)?.protocolMax ?? 0) >= 4
        target.relays.push(table.name(relay))
        out.send(table.endpoint(relay), [{ ...request, nack }], 'probe')
      }
    }
  }

  /** Asks every other hearsay member to ping a few of the missing ones, in case it is the only route to them. */
  #searchRelays(missing: readonly Target[]): void {
    const { table, tuning, out, random } = this.#context
    const peers = missing.map((target) => this.#peerOf(target))
    const requests = missing.map(({ seqNo }, index) => indirectPing(this.#context, peers[index]!, seqNo))
    const isRelay = (peer: PeerIndex): boolean => this.#routes.isCandidate(peer) && !peers.includes(peer)
    let turn = 0
    for (const relay of pickPeers(table, MAX_SEARCHED_RELAYS, isRelay, random))
      for (let count = Math.min(tuning.probe.indirectChecks, missing.length); count > 0; count--) {
        const index = turn++ % missing.length
        const isAsked = missing[index]!.relays.includes(table.name(relay))
        if (!isAsked) out.send(table.endpoint(relay), [requests[index]!], 'probe')
      }
  }

  /** Asks a relay that has reached one missing member to ping the others, which may be beyond the same broken link. */
  #retryThrough(relay: PeerIndex, sweep: Sweep, now: number): void {
    const { table, out } = this.#context
    if (relay === NO_PEER || !this.#routes.isCandidate(relay)) return
    sweep.hasFoundRelay = true
    this.#routes.remember(relay, now)
    for (const target of this.#missingOf(sweep))
      out.send(table.endpoint(relay), [indirectPing(this.#context, this.#peerOf(target), target.seqNo)], 'probe')
  }

  #missingOf({ targets }: Sweep): Target[] {
    return targets.filter((target) => target.outcome !== 'answered' && this.#peerOf(target) !== NO_PEER)
  }

  #judge({ targets, startedAtMs, suspectsSilent }: Sweep, missing: readonly Target[], now: number): void {
    const count = (wanted: Target['outcome']): number => targets.filter(({ outcome }) => outcome === wanted).length
    const isMassCrash = !suspectsSilent && (count('refused') > 1 || count('answered') < ENOUGH_WITNESSES)
    const crashed = isMassCrash ? missing.filter(({ outcome }) => outcome === 'refused') : []
    if (crashed.some(({ isHeard }) => isHeard)) return this.findCrashed(now)
    if (crashed.length > 0) this.#accused = new Set(crashed.map(({ endpoint }) => endpoint))
    const { table, suspicions } = this.#context
    for (const target of suspectsSilent ? missing : crashed) {
      const { name: node, incarnation, relays, nackCount, exchange } = target
      const probe = { durationMs: now - startedAtMs, relays, nackCount, triedStream: exchange !== undefined }
      this.#changes.probeFailed(node, incarnation, probe, false, now)
      const peer = this.#peerOf(target)
      const suspicion = suspicions.get(peer)
      if (!suspectsSilent && suspicion && table.incarnation(peer) === incarnation) suspicions.shorten(suspicion, now)
    }
  }

  /** Returns the target's record, or {@link NO_PEER} if it has died, left or moved since the sweep began. */
  #peerOf({ name, endpoint }: Target): PeerIndex {
    const { table } = this.#context
    const peer = table.find(name)
    return peer !== NO_PEER && isLivePeer(table, peer) && table.endpoint(peer) === endpoint ? peer : NO_PEER
  }

  #continueAt(at: number): void {
    this.#context.deadlines.set(deadlineOrder['probe-sweep'], at)
  }
}
