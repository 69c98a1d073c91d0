/**
 * Holds a member's keys. It watches the ring, acquires or accepts the shards that this member owns, and hands over the
 * rest.
 */
import type { HearsayNode, RequestHandler } from '@hearsay/node'
import { detached, pause } from '@hearsay/runtime/internal'
import type { Caller } from '../calls/caller.ts'
import { Claims } from '../handover/claims.ts'
import { Departure } from '../handover/departure.ts'
import { Incoming } from '../handover/incoming.ts'
import { Outgoing } from '../handover/outgoing.ts'
import { CallHandler } from '../keys/call-handler.ts'
import { pageOfKeys } from '../keys/key-list.ts'
import { Shards } from '../keys/shards.ts'
import { Unloading } from '../keys/unloading.ts'
import type { Settings } from '../options.ts'
import type { Placement } from '../placement/placement.ts'
import { parseTransferId, type RequestKind, requestName } from '../protocol.ts'
import { type Problem, problemsOf } from './problems.ts'

/** Interval between checks for idle keys, stalled handovers and calls waiting for a shard. */
const SWEEP_MS = 1000
/** Number of consecutive sweeps after which a problem is logged. Shorter ones are normal while a cluster starts. */
const SWEEPS_UNTIL_LOGGED = 30
const LEAVE_POLL_MS = 10
/** How long a host that has handed over all shards waits for calls in flight to drain. */
const LEAVING_TIMEOUT_MS = 2000

export class Host {
  readonly shards: Shards
  readonly departure: Departure
  readonly #node: HearsayNode
  readonly #calls: CallHandler
  readonly #claims: Claims
  readonly #outgoing: Outgoing
  readonly #incoming: Incoming
  readonly #unloading: Unloading

  constructor(node: HearsayNode, settings: Settings, placement: Placement, closed: AbortSignal) {
    const shards = new Shards(node, settings, placement, closed, () =>
      detached(() => queueMicrotask(() => this.rebalance())),
    )
    this.shards = shards
    this.#node = node
    this.#unloading = new Unloading(shards)
    this.#calls = new CallHandler(shards, this.#unloading)
    this.#claims = new Claims(node, shards)
    this.#outgoing = new Outgoing(node, shards, this.#claims)
    this.departure = new Departure(shards, this.#outgoing, this.#claims)
    this.#incoming = new Incoming(node, shards, this.#claims)
  }

  /** Registers the request handlers, and returns the functions that remove them. */
  listen(caller: Caller): (() => void)[] {
    const handlers: Record<Exclude<RequestKind, 'table'>, RequestHandler> = {
      call: (body, context) => this.#calls.handle(body, context),
      probe: (body, { from }) => this.#calls.probed(body, from),
      keys: (body) => pageOfKeys(this.shards, body),
      claim: (body, { from }) => this.#claims.answer(body, from),
      offer: (body, { from }) => this.#incoming.offered(body, from),
      deliver: (body) => this.#incoming.delivered(body),
      piece: (body) => this.#incoming.piece(body),
      status: (body) => this.#outgoing.has(parseTransferId(body)),
      leaving: async (_, { from, signal }) => {
        caller.avoid(from)
        const isInFlight = (): boolean => caller.isCalling(from) || this.#outgoing.isSendingTo(from)
        while (isInFlight() && !signal.aborted) await pause(this.shards.settings.system, LEAVE_POLL_MS, signal)
      },
    }
    return Object.entries(handlers).map(([kind, handler]) =>
      this.#node.handle(requestName(this.shards.settings.name, kind as keyof typeof handlers), handler),
    )
  }

  /** Starts handing over and acquiring shards to match the ring. Call it after refreshing the placement. */
  rebalance(): void {
    this.shards.review()
    if (!this.shards.isHosting) return
    this.#incoming.review()
    this.#outgoing.run()
    void this.#claims.run()
  }

  findLeaving(hosts: readonly string[]): Promise<string[]> {
    return this.#claims.findLeaving(hosts)
  }

  forget(member: string): void {
    this.#calls.forget(member)
  }

  problems(): Problem[] {
    return this.shards.closed.aborted ? [] : problemsOf(this.shards, this.#outgoing)
  }

  /** Runs the periodic checks. Resolves when the node closes. */
  async sweep(): Promise<void> {
    const { settings, closed } = this.shards
    let sweepCounts = new Map<string, number>()
    for (;;) {
      this.shards.partitions.poll()
      await pause(settings.system, SWEEP_MS, closed, false)
      if (closed.aborted) return
      // Polls the join state, because no event reports that the only seed turned out to be this member.
      if (!this.shards.placement.hasJoined) {
        this.shards.placement.refresh()
        this.rebalance()
      }
      this.#incoming.review()
      if (this.shards.all.some(({ obstacle }) => obstacle)) this.#outgoing.run()
      this.#unloading.run()
      const problems = this.problems()
      sweepCounts = new Map(problems.map(({ code }) => [code, (sweepCounts.get(code) ?? 0) + 1]))
      for (const { code, message } of problems)
        if (sweepCounts.get(code) === SWEEPS_UNTIL_LOGGED && !this.shards.isLeaving)
          settings.logger.warn(message, { code })
      // Rejects the queued calls so that their callers resend them. A later timeout then guarantees that the method did
      // not run.
      for (const shard of this.shards.all) if (!shard.isHeld) shard.refuseWaiting({ refused: 'unclaimed' })
    }
  }

  /**
   * Hands over or saves all shards, and resolves when none is left or the node closes. The ring must list this member
   * as leaving.
   */
  async leave(): Promise<void> {
    this.shards.isLeaving = true
    this.shards.placement.refresh()
    this.rebalance()
    await this.departure.run()
    await this.#stopCallers()
  }

  /**
   * Requests that other members drain their calls and deliveries, whose outcome would be unknown if this member closed
   * while they were in flight.
   */
  async #stopCallers(): Promise<void> {
    const name = requestName(this.shards.settings.name, 'leaving')
    const others = this.shards.placement.liveMembers().filter((member) => member !== this.#node.name)
    const notify = (member: string): Promise<unknown> =>
      this.#node.request(member, name, undefined, { timeoutMs: LEAVING_TIMEOUT_MS })
    await Promise.allSettled(others.filter((member) => !this.#claims.isSilent(member)).map(notify))
  }
}
