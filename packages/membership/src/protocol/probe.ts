/**
 * The failure detector. It probes one member at a time: with a direct ping, then through other members, then over a stream. A
 * member that does not answer in time becomes suspect. Also here: answers to pings, and pings on behalf of other members.
 */
import { type Ack, type Bytes, formatAddress, type IndirectPing, isAddressText, type Ping } from '@hearsay/wire'
import type { Context } from './context.ts'
import { DeadlineHeap, deadlineOrder, NEVER, type Timed } from './deadlines.ts'
import { pickPeers } from './gossip.ts'
import type { LocalMember } from './local-member.ts'
import { snapshot } from './member-table.ts'
import { type FailedProbe, hostOf, isAlivePeer, isLive, NO_PEER, type PeerIndex } from './members.ts'
import { ProbeTargets } from './probe-schedule.ts'
import { ENOUGH_WITNESSES, type ProbeSweeps } from './probe-sweep.ts'
import { portOf, type StatusChanges } from './status-changes.ts'
import { lacksConfirmers } from './suspicion.ts'
import { MAX_RELAYS } from './tuning.ts'

/** A relay's nack takes at most two probe timeouts, and this share of one on the way. */
const NACK_GRACE = 0.2

const noBytes = new Uint8Array(0)

/** Counts nacks. */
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
  /** The target's incarnation when the probe began. If it refuted something since, the accusation must be outdated. */
  readonly incarnation: number
  readonly isDecisive: boolean
  readonly startedAtMs: number
  readonly directUntilMs: number
  readonly deadlineMs: number
  phase: 'direct' | 'indirect'
  relays: readonly string[]
  /** The stream on which the target was pinged, and whether it answered there. */
  exchange: number | undefined
  streamContact: boolean
  isRefused: boolean
}

/** A failed probe whose last nacks may still arrive. */
interface Settlement extends ExpectedNacks {
  readonly at: number
}

/** Probes one member after the other. */
export class FailureDetector {
  readonly #context: Context
  readonly #changes: StatusChanges
  readonly #localMember: LocalMember
  readonly #sweeps: ProbeSweeps
  readonly #targets: ProbeTargets
  readonly #settlements: Settlement[] = []
  #probe: Probe | undefined
  #tickAt = NEVER
  #tickMissed = false
  #lagMs = 0

  constructor(context: Context, changes: StatusChanges, localMember: LocalMember, sweeps: ProbeSweeps) {
    this.#context = context
    this.#changes = changes
    this.#localMember = localMember
    this.#sweeps = sweeps
    this.#targets = new ProbeTargets(context)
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

  stop(): void {
    this.#tickNext(NEVER)
    this.#probe = undefined
    this.#settlements.length = 0
    this.#plan()
  }

  /** A regular probe is due. While another one is in progress it has to wait; only one can wait. */
  tick(now: number): void {
    const { intervalMs } = this.#context.tuning.probe
    this.#tickNext(this.#targets.plan(now) ?? Math.max(this.#tickAt + intervalMs, now + intervalMs / 2))
    if (this.#probe) this.#tickMissed = true
    else this.#begin(now, true)
  }

  /** Probes a member before its turn, since another one claims its name or address. */
  probeSoon(index: PeerIndex, now: number): void {
    if (this.#tickAt !== NEVER && this.#targets.addUrgent(index) && !this.#probe) this.#begin(now, false)
  }

  /** No direct answer came in time: asks other members, and tries a stream. */
  goIndirect(now: number): void {
    const probe = this.#probe
    if (!probe) return
    probe.phase = 'indirect'
    this.#plan()
    const { table, tuning, out, policy } = this.#context
    const target = this.#targetOf(probe)
    // Go relays add gossip to their pings, which must not go to the address of a member that is gone by now.
    if (target < 0 || (policy.guardedGossip && !isLive(table, target))) return
    this.#askRelays(probe, target)
    if (!tuning.probe.streamFallback || (table.versions(target)?.protocolMax ?? 0) < 3) return
    probe.exchange = this.#context.nextExchange()
    out.push({
      kind: 'open-stream',
      exchange: probe.exchange,
      to: table.endpoint(target),
      message: this.#context.ping(probe.name, probe.seqNo),
      expectReply: true,
      timeoutMs: Math.max(1, probe.deadlineMs - now),
    })
  }

  /** True if the ack answers the current probe, directly or through a relay. */
  acked(seqNo: number, payload: Bytes, now: number): boolean {
    const probe = this.#probe
    if (!probe || probe.seqNo !== seqNo) return false
    const { table, out } = this.#context
    const target = this.#targetOf(probe)
    if (target >= 0) this.#changes.answered(target)
    // A late ack shows how long this process was busy, not the round-trip time.
    if (target >= 0 && probe.phase === 'direct' && now <= probe.directUntilMs) {
      const rttMs = now - probe.startedAtMs
      table.setRtt(target, rttMs)
      if (this.#context.tellsPings)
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

  /** A relay did not reach the target. Each relay counts once. */
  nacked(seqNo: number, from: string): boolean {
    const waiting = [this.#probe, ...this.#settlements].find((each) => each?.seqNo === seqNo)
    if (!waiting || waiting.nackedBy.size >= waiting.expectedNacks) return false
    waiting.nackedBy.add(from)
    return true
  }

  /** The ping over a stream was answered, or failed. True if the stream belongs to the current probe. */
  streamAnswered(exchange: number, seqNo: number | undefined, isRefused = false): boolean {
    if (this.#probe?.exchange !== exchange) return false
    if (seqNo === this.#probe.seqNo) this.#probe.streamContact = true
    this.#probe.isRefused = isRefused
    return true
  }

  /** This process was busy for so long. */
  lagged(lagMs: number): void {
    this.#lagMs = Math.max(this.#lagMs, lagMs)
  }

  /** No ack came in time. */
  expire(now: number): void {
    const probe = this.#probe
    if (!probe) return
    const { self, tuning, policy, health, reachability } = this.#context
    if (probe.streamContact) {
      reachability.missed(now)
      return this.#finish(-1, now)
    }
    if (this.#suggestsMassCrash(probe)) this.#sweeps.findCrashed(now)
    // An answer may have been missed while this process was busy. So the target is not suspected, but the score rises.
    if (policy.lagAwareness && this.#lagMs > tuning.probe.timeoutMs / 2) {
      // A claim asks for an early probe only once. Without another, a dead member would get the longest suspicion.
      const target = probe.isDecisive ? this.#targetOf(probe) : -1
      if (target >= 0) this.#targets.addUrgent(target)
      return this.#finish(1, now)
    }
    const { name, incarnation, expectedNacks, nackedBy } = probe
    this.#changes.suspect(
      { type: 'suspect', incarnation, node: name, from: self.name },
      'probe',
      now,
      undefined,
      probe.isDecisive,
      {
        durationMs: now - probe.startedAtMs,
        relays: probe.relays,
        nackCount: nackedBy.size,
        triedStream: probe.exchange !== undefined,
      } satisfies FailedProbe,
    )
    const settlesAt = probe.startedAtMs + (2 + NACK_GRACE) * tuning.probe.timeoutMs
    if (policy.earlyNacks && expectedNacks > 0 && settlesAt > probe.deadlineMs) {
      this.#settlements.push({ seqNo: probe.seqNo, expectedNacks, nackedBy, at: settlesAt })
      return this.#finish(0, now)
    }
    this.#finish(health.costOfFailure(expectedNacks, nackedBy.size), now)
  }

  /** The nacks of a failed probe had their time, and are counted. */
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
    this.#lagMs = 0
    this.#probe = {
      seqNo,
      index,
      name,
      incarnation,
      isDecisive,
      startedAtMs: now,
      directUntilMs: now + health.probeTimeoutMs(tuning.probe.timeoutMs),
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
      out.sendWithBroadcasts(to, ping, 'probe', this.#localMember.introduction())
    // Lifeguard's buddy system: a suspect learns of the suspicion with the ping.
    else out.send(to, [ping, { type: 'suspect', incarnation, node: name, from: self.name }], 'probe')
  }

  /** The target's process has ended, and relays are silent or scarce. The smallest clusters wait for no confirmations anyway. */
  #suggestsMassCrash(probe: Probe): boolean {
    return (
      probe.isRefused &&
      probe.nackedBy.size < Math.max(probe.expectedNacks, ENOUGH_WITNESSES) &&
      !lacksConfirmers(this.#context, this.#targetOf(probe))
    )
  }

  #askRelays(probe: Probe, target: PeerIndex): void {
    const { table, tuning, out, random } = this.#context
    const isRelay = (peer: PeerIndex): boolean => isAlivePeer(table, peer) && peer !== target
    const relays = pickPeers(table, tuning.probe.indirectChecks, isRelay, random)
    probe.relays = relays.map((relay) => table.name(relay))
    const ping = this.#context.ping(probe.name, probe.seqNo)
    const address = table.address(target).slice()
    for (const relay of relays) {
      const nack = (table.versions(relay)?.protocolMax ?? 0) >= 4
      if (nack) probe.expectedNacks++
      out.sendWithBroadcasts(
        table.endpoint(relay),
        { ...ping, type: 'indirect-ping', target: address, port: table.port(target), nack },
        'probe',
      )
    }
  }

  /** Ends the current probe. Its stream stays open: the target would count one that ends early as an error. */
  #finish(scoreChange: number, now: number): void {
    this.#probe = undefined
    this.#plan()
    this.#addToScore(scoreChange)
    // A regular probe that is due right now is the one that waits, not another one.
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
    const isDirect = probe !== undefined && probe.phase === 'direct' && probe.directUntilMs < probe.deadlineMs
    deadlines.set(deadlineOrder['probe-direct'], isDirect ? probe.directUntilMs : NEVER)
    deadlines.set(deadlineOrder['probe-deadline'], probe !== undefined && !isDirect ? probe.deadlineMs : NEVER)
    deadlines.set(deadlineOrder['nack-settle'], this.#settlements[0]?.at ?? NEVER)
  }

  #addToScore(change: number): void {
    const { health, out } = this.#context
    if (health.apply(change)) out.push({ kind: 'health', score: health.score })
  }

  /** Where the target's record is now. Its index may belong to another member since. */
  #targetOf({ index, name }: Probe): PeerIndex {
    const { table } = this.#context
    return table.has(index) && table.name(index) === name ? index : table.find(name)
  }
}

/** Answers a ping. `isAccused`: an accusation of the local member came with it. `payload`: what the application adds to acks. */
export function answerPing(
  context: Context,
  localMember: LocalMember,
  payload: (() => Uint8Array) | undefined,
  ping: Ping,
  from: string,
  isAccused: boolean,
): void {
  const { out, policy, self } = context
  if (ping.node !== '' && ping.node !== self.name) return out.ignored('ping-for-another', from)
  const to = replyAddress(context, ping, from)
  if (to === undefined) return out.ignored('source-address', from)
  const ack: Ack = { type: 'ack', seqNo: ping.seqNo, payload: payload?.() ?? null }
  // The sender does not know that this member has left, or has refuted the accusation.
  const isOutdated = policy.hearings && (isAccused || localMember.hasLeft)
  out.sendWithBroadcasts(to, ack, 'probe', isOutdated ? localMember.unqueuedStatement() : undefined)
}

/**
 * Where the answer to a request goes: to the address that the request names, if that is trusted, otherwise to its sender.
 * `undefined` when the request names something that is no address.
 */
export function replyAddress(
  { policy, table }: Context,
  request: Pick<Ping, 'sourceAddress' | 'sourcePort'>,
  from: string,
): string | undefined {
  const { sourceAddress, sourcePort } = request
  if (sourceAddress === null || sourceAddress.length === 0 || sourcePort === 0) return from
  if (sourceAddress.length !== 4 && sourceAddress.length !== 16) return undefined
  // The usual case, and the fastest.
  if (isAddressText(from, sourceAddress, sourcePort)) return from
  const named = formatAddress(sourceAddress, sourcePort)
  if (!policy.verifyReplyAddress || hostOf(named) === hostOf(from)) return named
  return table.findEndpoint(named) === NO_PEER ? from : named
}

/** When a relay sends a nack, as a share of the time that it has. */
const NACK_SHARE = 0.8

interface Relay extends Timed {
  readonly seqNo: number
  readonly originSeqNo: number
  readonly origin: string
  readonly expiresAtMs: number
  /** A nack is still to be sent. */
  owesNack: boolean
}

/** Pings members on behalf of others. This changes neither records nor the health score. */
export class Relays {
  readonly #context: Context
  readonly #bySeqNo = new Map<number, Relay>()
  readonly #deadlines: DeadlineHeap<Relay>

  constructor(context: Context) {
    this.#context = context
    this.#deadlines = new DeadlineHeap(context.deadlines, deadlineOrder.relay)
  }

  get size(): number {
    return this.#bySeqNo.size
  }

  /** Pings the target. The answer goes to `origin`. */
  start(request: IndirectPing, origin: string, now: number): void {
    const { out, tuning, table, policy } = this.#context
    if (request.target === null || (request.target.length !== 4 && request.target.length !== 16))
      return out.ignored('address-length', origin)
    // Otherwise a stranger could have this member send packets to any address.
    if (this.#context.isAllowed?.(request.target) === false && !this.#context.isAuthenticated())
      return out.ignored('address-not-allowed', origin)
    if (this.#bySeqNo.size >= MAX_RELAYS) return out.ignored('too-many-relays', origin)
    const seqNo = this.#context.nextSeqNo()
    const expiresAtMs = now + tuning.probe.timeoutMs
    const relay: Relay = {
      at: request.nack ? now + this.#nackAfterMs : expiresAtMs,
      order: 0,
      position: -1,
      seqNo,
      originSeqNo: request.seqNo,
      origin,
      expiresAtMs,
      owesNack: request.nack,
    }
    this.#bySeqNo.set(seqNo, relay)
    this.#deadlines.add(relay)
    const to = formatAddress(request.target, portOf(this.#context, request.port))
    const ping = this.#context.ping(request.node, seqNo)
    // The address of a member that is dead, gone or unknown here may belong to another cluster.
    const target = table.findEndpoint(to)
    if (policy.guardedGossip && (target === NO_PEER || !isLive(table, target))) out.send(to, [ping], 'probe')
    else out.sendWithBroadcasts(to, ping, 'probe')
  }

  /** The target answered: tells the origin, without the payload. True if the ack belongs to a relay. */
  acked(seqNo: number): boolean {
    const relay = this.#bySeqNo.get(seqNo)
    if (!relay) return false
    this.#end(relay)
    const ack = { type: 'ack', seqNo: relay.originSeqNo, payload: null } as const
    this.#context.out.sendWithBroadcasts(relay.origin, ack, 'probe') // mutant: relay-ack
    return true
  }

  /** Sends the nack that is due, or ends the relay. A late ack between the two is still passed on. */
  expire(now: number): void {
    const relay = this.#deadlines.first
    if (!relay || relay.at > now) return
    if (relay.owesNack) {
      relay.owesNack = false
      this.#context.out.sendWithBroadcasts(relay.origin, { type: 'nack', seqNo: relay.originSeqNo }, 'probe')
      if (relay.at < relay.expiresAtMs) return this.#deadlines.move(relay, relay.expiresAtMs)
    }
    this.#end(relay)
  }

  stop(): void {
    this.#bySeqNo.clear()
    this.#deadlines.clear()
  }

  #end(relay: Relay): void {
    this.#deadlines.remove(relay)
    this.#bySeqNo.delete(relay.seqNo)
  }

  /** Early enough to arrive before the origin's probe ends. memberlist waits for the whole timeout. */
  get #nackAfterMs(): number {
    const { policy, tuning } = this.#context
    const { timeoutMs, intervalMs } = tuning.probe
    if (!policy.earlyNacks) return timeoutMs
    return NACK_SHARE * (intervalMs > timeoutMs ? Math.min(timeoutMs, intervalMs - timeoutMs) : timeoutMs)
  }
}
