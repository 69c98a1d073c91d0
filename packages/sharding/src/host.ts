/**
 * Holds a member's keys. It watches the ring, acquires or accepts the shards that this member owns, and hands over the
 * rest.
 */
import type { HearsayNode, RequestHandler } from '@hearsay/node'
import { pause } from '@hearsay/runtime/internal'
import { CallHandler } from './call-handler.ts'
import type { Caller } from './caller.ts'
import { Claims } from './claims.ts'
import { Incoming } from './incoming.ts'
import type { Settings } from './options.ts'
import { Outgoing } from './outgoing.ts'
import type { Placement } from './placement.ts'
import { HANDOVER_TIMEOUT_MS, parseTransferId, type RequestKind, requestName } from './protocol.ts'
import { reportLoss } from './reports.ts'
import { Shards } from './shards.ts'
import { Unloading } from './unloading.ts'

/** Interval between checks for idle keys, stalled handovers and calls waiting for a shard. */
const SWEEP_MS = 1000
const LEAVE_POLL_MS = 10
/** How long a host that has handed over all shards waits for calls in flight to drain. */
const LEAVING_TIMEOUT_MS = 2000

export class Host {
  readonly shards: Shards
  readonly #node: HearsayNode
  readonly #settings: Settings
  readonly #closed: AbortSignal
  readonly #calls: CallHandler
  readonly #claims: Claims
  readonly #outgoing: Outgoing
  readonly #incoming: Incoming
  readonly #unloading: Unloading

  constructor(node: HearsayNode, settings: Settings, placement: Placement, closed: AbortSignal) {
    const shards = new Shards(settings, placement, closed)
    this.shards = shards
    this.#node = node
    this.#settings = settings
    this.#closed = closed
    this.#unloading = new Unloading(settings, shards)
    this.#calls = new CallHandler(settings, shards, () => this.#unloading.keyAdded())
    this.#claims = new Claims(node, settings, shards, closed)
    this.#outgoing = new Outgoing(node, settings, shards, closed, () => this.#outgoing.run())
    this.#incoming = new Incoming(node, settings, shards)
  }

  /** Registers the request handlers, and returns the functions that remove them. */
  listen(caller: Caller): (() => void)[] {
    const handlers: Record<RequestKind, RequestHandler> = {
      call: (body, context) => this.#calls.handle(body, context),
      claim: (body, { from }) => this.#claims.answer(body, from),
      offer: (body, { from }) => this.#incoming.offered(body, from),
      deliver: (body) => this.#incoming.delivered(body),
      status: (body) => this.#outgoing.has(parseTransferId(body)),
      leaving: async (_, { from, signal }) => {
        caller.avoid(from)
        const isInFlight = (): boolean => caller.isCalling(from) || this.#outgoing.isSendingTo(from)
        while (isInFlight() && !signal.aborted) await pause(this.#settings.system, LEAVE_POLL_MS, signal)
      },
    }
    return Object.entries(handlers).map(([kind, handler]) =>
      this.#node.handle(requestName(this.#settings.name, kind as keyof typeof handlers), handler),
    )
  }

  /** Starts handing over and acquiring shards to match the ring. Call it after refreshing the placement. */
  rebalance(): void {
    this.shards.review()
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

  /** Runs the periodic checks. Resolves when the node closes. */
  async sweep(): Promise<void> {
    for (;;) {
      await pause(this.#settings.system, SWEEP_MS, this.#closed, false)
      if (this.#closed.aborted) return
      // Polls the join state, because no event reports that the only seed turned out to be this member.
      if (!this.shards.placement.hasJoined) {
        this.shards.placement.refresh()
        this.rebalance()
      }
      this.#incoming.review()
      void this.#unloading.run()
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
    const { system } = this.#settings
    const { all, placement } = this.shards
    const outgoing = this.#outgoing
    const untilMs = system.now() + HANDOVER_TIMEOUT_MS
    this.#claims.isLeaving = true
    placement.refresh()
    this.rebalance()
    while (!this.#closed.aborted && !(outgoing.isIdle && all.every(({ isPresent }) => !isPresent))) {
      outgoing.isStopped = system.now() >= untilMs
      const isStranded = outgoing.isStopped || (!placement.hasOwners && (await this.#claims.isLastHost()))
      const stranded = isStranded ? all.filter(({ isPresent, isFrozen }) => isPresent && !isFrozen) : []
      if (stranded.length > 0) await this.#unloading.retire(stranded)
      else await pause(system, LEAVE_POLL_MS, this.#closed)
    }
    outgoing.isStopped = false
    await this.#stopCallers() // mutant: stop-callers
  }

  /** Reports as lost the keys that the node still held when it left the cluster. */
  reportRest(): void {
    const error = new Error('leave() ran out of time; raise its timeoutMs')
    const kept = this.shards.all.flatMap((shard) => shard.liveEntries().map(({ key }) => key))
    for (const key of [...kept, ...this.#outgoing.unacknowledgedKeys()]) reportLoss(this.#settings, key, error)
  }

  /**
   * Requests that other members drain their calls and deliveries, whose outcome would be unknown if this member closed
   * while they were in flight.
   */
  async #stopCallers(): Promise<void> {
    const name = requestName(this.#settings.name, 'leaving')
    const others = this.shards.placement.liveMembers().filter((member) => member !== this.#node.name)
    const notify = (member: string): Promise<unknown> =>
      this.#node.request(member, name, undefined, { timeoutMs: LEAVING_TIMEOUT_MS })
    await Promise.allSettled(others.map(notify))
  }
}
