/** Gossip rounds: when queued broadcasts are sent, and to which members. */

import { SMALL_CLUSTER } from '../dissemination/outbox.ts'
import { pickForRound, pickPeers } from '../dissemination/peer-selection.ts'
import type { Context } from '../status/context.ts'
import { deadlineOrder, NEVER } from '../table/deadlines.ts'
import { isLive, type PeerIndex } from '../types/members.ts'

/** Delay before the first gossip round after an idle period, so that changes that arrive together are batched. */
export const PROMPT_GOSSIP_MS = 5

/**
 * Sends broadcasts in rounds at multiples of the interval, skipping rounds with nothing to send. With `promptGossip`,
 * the first round after an idle period runs almost immediately, and the next is skipped if it would follow within half
 * an interval. The number of rounds does not increase, but a change takes only milliseconds per hop.
 */
export class Gossip {
  readonly #context: Context
  /** The time of one regular round. All others are offset from it by multiples of the interval. */
  #phaseMs = NEVER
  #tickAt = NEVER
  /** Earliest time for the next round: half an interval after the latest one. */
  #notBeforeMs = 0
  #rounds = 0
  /** The latest round in which each live member was a target, in a small cluster. */
  readonly #latestRounds = new Map<PeerIndex, number>()

  constructor(context: Context) {
    this.#context = context
  }

  /** With `trueStagger` the phase is random. In memberlist the first round comes one interval after the start. */
  start(now: number): void {
    const { tuning, policy, random } = this.#context
    const { intervalMs, nodes } = tuning.gossip
    if (intervalMs > 0 && nodes > 0) this.#phaseMs = now + (policy.trueStagger ? intervalMs * random() : intervalMs)
  }

  /** Schedules a round unless one is already scheduled. Call it whenever the queue is not empty. */
  wake(now: number): void {
    if (this.#tickAt !== NEVER || this.#phaseMs === NEVER) return
    const { promptGossip, pacedGossip } = this.#context.policy
    const isPrompt = promptGossip && !pacedGossip && now >= this.#notBeforeMs
    this.#tickNext(isPrompt ? now + PROMPT_GOSSIP_MS : this.#roundAfter(now))
  }

  /** Runs one gossip round. Packets are filled from the queue separately for each target. */
  tick(now: number): void {
    const { tuning, policy, queue, table, out } = this.#context
    // With `guardedGossip` a dead member receives no payload, so it must not use up the transmissions for live ones.
    const hasLivePeer = table.liveCount > Number(isLive(table, table.selfIndex))
    const keepsPayloads = policy.guardedGossip && hasLivePeer
    for (const target of this.#targets(now, !keepsPayloads || queue.hasControl)) {
      const to = table.endpoint(target)
      const isWithheld = policy.guardedGossip && !isLive(table, target)
      // mutant: guard-gossip
      if (isWithheld) out.accuse(to, target, keepsPayloads)
      else out.gossip(to, target)
      if (!isWithheld || !keepsPayloads) this.#sendOversize(to, isWithheld)
    }
    if (policy.promptGossip) this.#notBeforeMs = now + tuning.gossip.intervalMs / 2
    this.#tickNext(queue.isEmpty ? NEVER : this.#roundAfter(now))
  }

  /** Chooses the targets of a round. Recently dead members are among them, so that they can refute their death. */
  #targets(now: number, includesDead: boolean): readonly PeerIndex[] {
    const { tuning, policy, table, random, routing } = this.#context
    const { nodes, toTheDeadMs } = tuning.gossip
    const isLiveTarget = (peer: PeerIndex): boolean => peer !== table.selfIndex && isLive(table, peer)
    const isDeadTarget = (peer: PeerIndex): boolean =>
      includesDead &&
      peer !== table.selfIndex &&
      // mutant: gossip-to-the-dead
      table.status(peer) === 'dead' &&
      now - table.statusSinceMs(peer) <= toTheDeadMs
    if (!policy.promptGossip || routing || table.liveCount > SMALL_CLUSTER)
      return pickForRound(table, nodes, (peer) => isLiveTarget(peer) || isDeadTarget(peer), random, routing)

    const latest = (peer: PeerIndex): number => this.#latestRounds.get(peer) ?? 0
    const live = pickPeers(table, table.liveCount, isLiveTarget, random)
      .sort((a, b) => latest(a) - latest(b))
      .slice(0, nodes)
    this.#rounds++
    for (const target of live) this.#latestRounds.set(target, this.#rounds)
    // Dead members take no turns, because a crash loop leaves more of them than a broadcast has transmissions. They get
    // the unused places, or one extra place.
    return [...live, ...pickPeers(table, Math.max(1, nodes - live.length), isDeadTarget, random)]
  }

  /**
   * Sends each broadcast that exceeds the packet size on its own stream. Streams cannot carry membership messages, so
   * an oversized one is sent alone in a packet.
   */
  #sendOversize(to: string, isWithheld: boolean): void {
    const { queue, out, tuning } = this.#context
    if (!queue.mayHoldOversize(out.maxGossipedPartBytes)) return
    const sent = new Set<number>()
    for (;;) {
      const item = queue.takeOversize(out.maxGossipedPartBytes, out.limits, sent)
      if (!item) return
      sent.add(item.id)
      if (isWithheld) continue
      const { message } = item.part
      if (message.type === 'user') out.openStream(to, message, tuning.streamTimeoutMs)
      else if (item.sizeBytes <= out.maxPartBytes) out.send(to, [message], 'gossip')
    }
  }

  #tickNext(at: number): void {
    this.#tickAt = at
    this.#context.deadlines.set(deadlineOrder.gossip, at)
  }

  /** Returns the time of the next regular round. Missed rounds are skipped. */
  #roundAfter(now: number): number {
    const { intervalMs } = this.#context.tuning.gossip
    const phaseMs = this.#phaseMs
    const after = Math.max(now, this.#notBeforeMs)
    return after < phaseMs ? phaseMs : phaseMs + (Math.floor((after - phaseMs) / intervalMs) + 1) * intervalMs
  }
}
