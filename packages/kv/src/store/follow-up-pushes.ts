/**
 * Sends foreign entries to the servers that this member has brought into the cluster, since its join omitted them. An
 * ingester that restarts through such a server would otherwise find neither its tokens nor its partition.
 */
import type { KvHost } from '../contract/delegate.ts'
import type { KvSystem } from '../contract/system.ts'
import { stateReceivers } from '../gossip/queue.ts'
import type { ForeignEntries } from '../replication/foreign-entries.ts'

/** Number of servers that are asked to confirm the entries. */
const CONFIRMING_SERVERS = 3
/** Longest wait for the confirmation of all entries, after which only the confirmed ones are sent. */
const CONFIRMATION_TIMEOUT_MS = 2000
/** Minimum interval per server. One that keeps rejecting this member would otherwise cause a loop. */
const REPEAT_INTERVAL_MS = 10_000

export class FollowUpPushes {
  readonly #host: KvHost
  readonly #system: KvSystem
  readonly #foreign: ForeignEntries
  readonly #pending = new Set<string>()
  readonly #joinedAt = new Map<string, number>()

  constructor(host: KvHost, system: KvSystem, foreign: ForeignEntries) {
    this.#host = host
    this.#system = system
    this.#foreign = foreign
  }

  get hasPending(): boolean {
    return this.#pending.size > 0
  }

  /** Schedules a push to a server, and fetches the confirmation from the servers that were `known` before its reply. */
  add(server: string, known: readonly string[]): void {
    if (this.#joinedAt.has(server)) return
    this.#joinedAt.set(server, this.#system.now())
    const others = known.filter((name) => name !== server)
    const isOtherGroup = others.length === known.length
    if (others.length === 0 || !(isOtherGroup || this.#foreign.hasAny)) return
    const asked = this.hasPending ? [] : stateReceivers(others, this.#system.random).slice(0, CONFIRMING_SERVERS)
    for (const name of asked) this.#host.exchangeWith?.(name)
    // The rings may be in either group, so a seed that has answered first needs the push too.
    for (const name of isOtherGroup ? [...asked, ...this.#joinedAt.keys()] : [server]) {
      this.#pending.add(name)
      this.#joinedAt.set(name, this.#system.now())
    }
  }

  /** Call regularly, and after a state has been merged. */
  sendDue(): void {
    const isConfirmed = this.hasPending && this.#foreign.rememberedKeys().length === 0
    for (const [server, joinedAt] of this.#joinedAt) {
      const ageMs = this.#system.now() - joinedAt
      if ((isConfirmed || ageMs >= CONFIRMATION_TIMEOUT_MS) && this.#pending.delete(server))
        this.#host.pingDskit!(server, () => this.#host.pushToDskit!(server))
      if (ageMs >= REPEAT_INTERVAL_MS) this.#joinedAt.delete(server)
    }
  }
}
