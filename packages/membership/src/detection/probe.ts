/**
 * The failure detector. It probes one member at a time: with a direct ping, then through a few members and over a
 * stream, and last through all members. A member that does not respond in time becomes suspect.
 */

import { invariant } from '@hearsay/runtime/internal'
import type { Bytes } from '@hearsay/wire'
import { pickPeers } from '../dissemination/peer-selection.ts'
import type { Context } from '../status/context.ts'
import type { LocalMember } from '../status/local-member.ts'
import type { StatusChanges } from '../status/status-changes.ts'
import { lacksConfirmers } from '../status/suspect-checks.ts'
import { isRedundant } from '../status/suspicion.ts'
import { type DeadlineReason, deadlineOrder, NEVER } from '../table/deadlines.ts'
import { snapshot } from '../table/member-table.ts'
import { isAlivePeer, isLive, type PeerIndex } from '../types/members.ts'
import { ProbeTargets } from './probe-schedule.ts'
import { ENOUGH_WITNESSES, type ProbeSweeps } from './probe-sweep.ts'
import { indirectPing, pingOnStream, type RelayRoutes } from './relay-routes.ts'

/** Allowance for the network delay of a nack, as a fraction of the probe timeout, on top of two probe timeouts. */
const NACK_GRACE = 0.2

const noBytes = new Uint8Array(0)

/** The nacks expected and received for one probe. */
interface ExpectedNacks {
  readonly seqNo: number
  expectedNacks: number
  readonly nackedBy: Set<string>
}

/** The current probe. */
interface Probe extends ExpectedNacks {
  /** Index of the target when the probe began. */
  readonly index: PeerIndex
  readonly name: string
  /**
   * The target's incarnation when the probe began, so that the suspect message is stale if the incarnation has
   * increased since.
   */
  readonly incarnation: number
  readonly isDecisive: boolean
  readonly startedAtMs: number
  readonly directUntilMs: number
  readonly deadlineMs: number
  phase: 'direct' | 'indirect'
  /** When relays are asked next. */
  relayAtMs: number
  /** The first relays. Those of a search send no nacks, and are not listed. */
  relays: readonly string[]
  /** The ID of the fallback stream ping, and whether the target acknowledged it. */
  exchange: number | undefined
  streamContact: boolean
  isRefused: boolean
}

/** A failed probe whose last nacks may still arrive. */
interface Settlement extends ExpectedNacks {
  readonly at: number
}

/** Probes members one at a time. */
export class FailureDetector {
  readonly #context: Context
  readonly #changes: StatusChanges
  readonly #localMember: LocalMember
  readonly #sweeps: ProbeSweeps
  readonly #routes: RelayRoutes
  readonly #targets: ProbeTargets
  // Invariant: the times ascend, the first is the `nack-settle` deadline, and none has more nacks than expected.
  readonly #settlements: Settlement[] = []
  /** Members that answered their latest successful probe only through a relay or on a stream. */
  readonly #withoutPackets = new Set<PeerIndex>()
  #probe: Probe | undefined
  // Invariant: this is the `probe-tick` deadline.
  #tickAt = NEVER
  #tickMissed = false
  #lagMs = 0

  constructor(
    context: Context,
    changes: StatusChanges,
    localMember: LocalMember,
    sweeps: ProbeSweeps,
    routes: RelayRoutes,
  ) {
    this.#context = context
    this.#changes = changes
    this.#localMember = localMember
    this.#sweeps = sweeps
    this.#routes = routes
    this.#targets = new ProbeTargets(context)
  }

  /** @internal */
  assertInvariants(): void {
    const { table, deadlines } = this.#context
    const isSet = (reason: DeadlineReason): number => Number(deadlines.at(deadlineOrder[reason]) !== NEVER)
    invariant(isSet('probe-direct') + isSet('probe-deadline') === (this.#probe ? 1 : 0), 'a probe has one deadline')
    // Otherwise a member that reuses the index would inherit the broken link.
    for (const peer of this.#withoutPackets) invariant(table.has(peer), 'each of #withoutPackets has a record')
  }

  start(now: number): void {
    const { tuning, policy, research, random } = this.#context
    const { intervalMs } = tuning.probe
    if (intervalMs <= 0) return
    const first = this.#targets.plan(now)
    if (first !== undefined) this.#tickNext(first)
    else if (research.synchronousPhases) this.#tickNext((Math.floor(now / intervalMs) + 1) * intervalMs)
    else this.#tickNext(now + (policy.trueStagger ? intervalMs * (0.5 + random()) : intervalMs))
  }

  /**
   * Starts the regular probe that is due. If a probe is still in flight, the new one is deferred; at most one is
   * deferred.
   */
  tick(now: number): void {
    const { intervalMs } = this.#context.tuning.probe
    this.#tickNext(this.#targets.plan(now) ?? Math.max(this.#tickAt + intervalMs, now + intervalMs / 2))
    if (this.#probe) this.#tickMissed = true
    else this.#begin(now, true)
  }

  /** Probes a member ahead of schedule, because another member announced the same name or address. */
  probeSoon(index: PeerIndex, now: number): void {
    if (this.#tickAt !== NEVER && this.#targets.addUrgent(index) && !this.#probe) this.#begin(now, false)
  }

  /** Handles the timeout of the direct ping by asking a few relays, and their timeout by searching for another. */
  goIndirect(now: number): void {
    const probe = this.#probe
    if (!probe) return
    const { table, policy } = this.#context
    const target = this.#targetOf(probe)
    const isFirst = probe.phase === 'direct'
    probe.phase = 'indirect'
    probe.relayAtMs = NEVER
    // Go relays piggyback gossip on their pings, and gossip must not go to the address of a member that is no longer
    // live.
    if (target >= 0 && (!policy.guardedGossip || isLive(table, target))) {
      if (isFirst) this.#askFirstRelays(probe, target, now)
      else if (this.#wouldAccuse(probe, target)) this.#routes.search(target, probe.seqNo, now)
    }
    this.#plan()
  }

  /** Handles an ack. Returns true if it acknowledges the current probe, directly or through a relay. */
  acked(seqNo: number, payload: Bytes, from: string, now: number): boolean {
    const probe = this.#probe
    if (!probe || probe.seqNo !== seqNo) return false
    const { table, out, hooks } = this.#context
    const target = this.#targetOf(probe)
    if (target >= 0) this.#changes.takeovers.settleClaim(target, true)
    if (probe.phase === 'direct') this.#withoutPackets.delete(target)
    else if (target >= 0) this.#withoutPackets.add(target)
    if (probe.phase === 'indirect') this.#routes.relayed(target, from, now)
    // A late ack shows how long this process was busy, not the round-trip time.
    if (target >= 0 && probe.phase === 'direct' && now <= probe.directUntilMs) {
      const rttMs = now - probe.startedAtMs
      table.setRtt(target, rttMs)
      if (hooks.tellsPings)
        out.push({
          kind: 'ping-complete',
          member: snapshot(table, target),
          rttMs,
          payload: payload?.slice() ?? noBytes,
        })
    }
    this.#finish(-1, now)
    return true
  }

  /**
   * Handles a nack from a relay that could not reach the target, counting each relay once. Returns true if it was
   * expected.
   */
  nacked(seqNo: number, from: string): boolean {
    const waiting = [this.#probe, ...this.#settlements].find((each) => each?.seqNo === seqNo)
    if (!waiting || waiting.nackedBy.size >= waiting.expectedNacks) return false
    waiting.nackedBy.add(from)
    return true
  }

  /** Handles the result of a fallback stream ping. Returns true if the stream belongs to the current probe. */
  streamAnswered(exchange: number, seqNo: number | undefined, isRefused = false): boolean {
    if (this.#probe?.exchange !== exchange) return false
    if (seqNo === this.#probe.seqNo) this.#probe.streamContact = true
    this.#probe.isRefused = isRefused
    return true
  }

  /** Whether {@link lacksPackets} holds for any live member. */
  get hasBrokenLinks(): boolean {
    const { table } = this.#context
    return [...this.#withoutPackets].some((peer) => isLive(table, peer))
  }

  /** Called before a member's record is removed, since another member may then get its index. */
  beforeRemoval(peer: PeerIndex): void {
    this.#withoutPackets.delete(peer)
  }

  /** Whether packets may not pass between this member and another, although it could be reached. */
  lacksPackets(peer: PeerIndex): boolean {
    return this.#withoutPackets.has(peer)
  }

  /** Records event loop lag during the current probe. */
  lagged(lagMs: number): void {
    this.#lagMs = Math.max(this.#lagMs, lagMs)
  }

  /** Handles the end of a probe that received no ack by packet. */
  expire(now: number): void {
    const probe = this.#probe
    if (!probe) return
    const { tuning, policy, health, reachability } = this.#context
    if (probe.streamContact) {
      reachability.missed(now)
      const target = this.#targetOf(probe)
      if (target >= 0) this.#withoutPackets.add(target)
      return this.#finish(-1, now)
    }
    if (this.#suggestsMassCrash(probe)) this.#sweeps.findCrashed(now)
    // The fault may be local, so raise the health score instead of suspecting the target.
    if (this.#hasLagged) {
      // A name or address conflict triggers only one early probe. Repeat it, or a dead member would get the maximum
      // suspicion timeout.
      const target = probe.isDecisive ? this.#targetOf(probe) : -1
      if (target >= 0) this.#targets.addUrgent(target)
      return this.#finish(1, now)
    }
    const { name, incarnation, isDecisive, startedAtMs, relays, exchange, expectedNacks, nackedBy } = probe
    const triedStream = exchange !== undefined
    const failure = { durationMs: now - startedAtMs, relays, nackCount: nackedBy.size, triedStream }
    this.#changes.probeFailed(name, incarnation, failure, isDecisive, now)
    const settlesAt = startedAtMs + (2 + NACK_GRACE) * tuning.probe.timeoutMs
    if (policy.earlyNacks && expectedNacks > 0 && settlesAt > probe.deadlineMs) {
      this.#settlements.push({ seqNo: probe.seqNo, expectedNacks, nackedBy, at: settlesAt })
      return this.#finish(0, now)
    }
    this.#finish(health.costOfFailure(expectedNacks, nackedBy.size), now)
  }

  /** Applies a failed probe's missing nacks to the health score once their grace period has ended. */
  settle(): void {
    const settlement = this.#settlements.shift()
    this.#plan()
    if (settlement)
      this.#addToScore(this.#context.health.costOfFailure(settlement.expectedNacks, settlement.nackedBy.size))
  }

  #begin(now: number, isRegular: boolean): void {
    const target = this.#targets.next(isRegular)
    if (isRegular) this.#tickMissed = target?.isDecisive === true
    if (!target) return
    const { table, tuning, health, self, out, research } = this.#context
    const { index, isDecisive } = target
    const name = table.name(index)
    const incarnation = table.incarnation(index)
    const seqNo = this.#context.nextSeqNo()
    const directUntilMs = now + health.probeTimeoutMs(tuning.probe.timeoutMs)
    this.#lagMs = 0
    this.#probe = {
      seqNo,
      index,
      name,
      incarnation,
      isDecisive,
      startedAtMs: now,
      directUntilMs,
      relayAtMs: directUntilMs,
      deadlineMs: now + health.scale(tuning.probe.intervalMs), // mutant: probe-window
      phase: 'direct',
      relays: [],
      expectedNacks: 0,
      nackedBy: new Set(),
      exchange: undefined,
      streamContact: false,
      isRefused: false,
    }
    this.#plan()
    const ping = this.#context.ping(name, seqNo)
    const to = table.endpoint(index)
    if (table.status(index) === 'alive' || !research.buddy)
      out.sendWithBroadcasts(to, ping, this.#localMember.introduction())
    // Lifeguard's buddy system: a ping to a suspect carries the suspect message, so that it can refute it.
    else out.send(to, [ping, { type: 'suspect', incarnation, node: name, from: self.name }], 'probe')
  }

  /**
   * Returns whether the target refused the connection while too few relays sent nacks. Always false in the smallest
   * clusters, whose suspicions need no confirmations anyway.
   */
  #suggestsMassCrash(probe: Probe): boolean {
    return (
      probe.isRefused &&
      probe.nackedBy.size < Math.max(probe.expectedNacks, ENOUGH_WITNESSES) &&
      !lacksConfirmers(this.#context, this.#targetOf(probe))
    )
  }

  /** Sends indirect pings, and a fallback ping over a stream. */
  #askFirstRelays(probe: Probe, target: PeerIndex, now: number): void {
    const { table, tuning, out, random, policy } = this.#context
    const known = this.#routes.known(target, now)
    const isOther = (peer: PeerIndex): boolean => isAlivePeer(table, peer) && peer !== target && !known.includes(peer)
    const relays = [...known, ...pickPeers(table, tuning.probe.indirectChecks - known.length, isOther, random)]
    probe.relays = relays.map((relay) => table.name(relay))
    if (policy.relaySearch && relays.length > 0)
      probe.relayAtMs = this.#routes.searchAtMs(target, now, probe.deadlineMs)
    const request = indirectPing(this.#context, target, probe.seqNo)
    for (const relay of relays) {
      const nack = (table.versions(relay)?.protocolMax ?? 0) >= 4
      if (nack) probe.expectedNacks++
      out.sendWithBroadcasts(table.endpoint(relay), { ...request, nack })
    }
    probe.exchange = pingOnStream(this.#context, target, probe.seqNo, Math.max(1, probe.deadlineMs - now))
  }

  /** Whether the probe would raise or confirm a suspicion if it ended now. Only such a probe is worth a search. */
  #wouldAccuse(probe: Probe, target: PeerIndex): boolean {
    const { suspicions, self } = this.#context
    const suspicion = suspicions.get(target)
    return !probe.streamContact && !this.#hasLagged && !(suspicion && isRedundant(suspicion, self.name))
  }

  /** Whether an ack of the current probe may have been missed while the event loop was blocked. */
  get #hasLagged(): boolean {
    const { policy, tuning } = this.#context
    return policy.lagAwareness && this.#lagMs > tuning.probe.timeoutMs / 2
  }

  /** Ends the current probe. Its stream stays open: the target would count one that ends early as an error. */
  #finish(scoreChange: number, now: number): void {
    this.#probe = undefined
    this.#plan()
    this.#addToScore(scoreChange)
    // If a regular probe is due right now, merge it with the deferred one instead of running both.
    if (this.#tickMissed && this.#tickAt <= now)
      this.#tickNext(this.#targets.plan(now) ?? this.#tickAt + this.#context.tuning.probe.intervalMs)
    if (this.#tickMissed || this.#targets.hasUrgent) this.#begin(now, this.#tickMissed)
  }

  #tickNext(at: number): void {
    this.#tickAt = at
    this.#context.deadlines.set(deadlineOrder['probe-tick'], at)
  }

  #plan(): void {
    const { deadlines } = this.#context
    const probe = this.#probe
    const asksRelays = probe !== undefined && probe.relayAtMs < probe.deadlineMs
    deadlines.set(deadlineOrder['probe-direct'], asksRelays ? probe.relayAtMs : NEVER)
    deadlines.set(deadlineOrder['probe-deadline'], probe !== undefined && !asksRelays ? probe.deadlineMs : NEVER)
    deadlines.set(deadlineOrder['nack-settle'], this.#settlements[0]?.at ?? NEVER)
  }

  #addToScore(change: number): void {
    const { health, out } = this.#context
    if (health.apply(change)) out.push({ kind: 'health', score: health.score })
  }

  /** Returns the current index of the target's record. Its original index may have been reused for another member. */
  #targetOf({ index, name }: Probe): PeerIndex {
    const { table } = this.#context
    return table.has(index) && table.name(index) === name ? index : table.find(name)
  }
}
