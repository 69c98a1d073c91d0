/** The part of a member that holds keys. It follows the ring: it claims or accepts what it owns, and hands over the rest. */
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

/** Interval of the checks for idle keys, silent handovers and calls that wait for a shard. */
const SWEEP_MS = 1000
const LEAVE_POLL_MS = 10
/** How long a host that has handed everything over waits for the last calls to it. */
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

  /** Must be called after the placement was refreshed. */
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

  /** Resolves when the node closes. */
  async sweep(): Promise<void> {
    for (;;) {
      await pause(this.#settings.system, SWEEP_MS, this.#closed, false)
      if (this.#closed.aborted) return
      // No event reports that the only seed has turned out to be this member.
      if (!this.shards.placement.hasJoined) {
        this.shards.placement.refresh()
        this.rebalance()
      }
      this.#incoming.review()
      void this.#unloading.run()
      // The callers send them again, and know that they did not run if their time ends.
      for (const shard of this.shards.all) if (!shard.isHeld) shard.refuseWaiting({ refused: 'unclaimed' })
    }
  }

  /** Resolves when this member has nothing left, or the node closes. The ring must list it as leaving. */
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

  /** Reports the keys that a node has left the cluster with. */
  reportRest(): void {
    const error = new Error('leave() ran out of time; raise its timeoutMs')
    const kept = this.shards.all.flatMap((shard) => shard.liveEntries().map(({ key }) => key))
    for (const key of [...kept, ...this.#outgoing.unacknowledgedKeys()]) reportLoss(this.#settings, key, error)
  }

  /** A call or delivery that is in flight when this member closes would have an unknown outcome. */
  async #stopCallers(): Promise<void> {
    const name = requestName(this.#settings.name, 'leaving')
    const others = this.shards.placement.liveMembers().filter((member) => member !== this.#node.name)
    const tell = (member: string): Promise<unknown> =>
      this.#node.request(member, name, undefined, { timeoutMs: LEAVING_TIMEOUT_MS })
    await Promise.allSettled(others.map(tell))
  }
}
