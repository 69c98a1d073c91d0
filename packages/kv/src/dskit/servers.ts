/** Follows the dskit members in the member list, and fetches a server's state when they return. */
import { pause, runsHearsay, stableName } from '@hearsay/runtime/internal'
import type { KvMachine } from '../replica/machine.ts'
import type { KvHost } from '../types/delegate.ts'
import type { KvSystem } from '../types/system.ts'

/** Interval for retrying a fetch, and for reading the members of a host that reports no changes. */
const CHECK_EVERY_MS = 1000
/** Time without servers before a warning. A routine restart of all of them is shorter. */
const WARN_AFTER_MS = 60_000
/** Number of hearsay members to request the origins of entries from. Some may have crashed, or be new as well. */
const ASKED_PEERS = 3

interface DskitServersOptions {
  readonly host: KvHost
  readonly system: KvSystem
  readonly machine: KvMachine
  readonly closing: AbortSignal
  /** Passes `dskit-state-merged` to the state machine. */
  readonly finishRenewal: () => void
  readonly onRemembered: (key: string) => void
}

export class DskitServers {
  // Invariant: the foreign entries count as shared while `#known` has a server.
  readonly #options: DskitServersOptions
  /** The servers that were alive or suspect at the last check. */
  #known: ReadonlySet<string> = new Set()
  #warnAtMs: number | undefined
  #turn: number | undefined

  constructor(options: DskitServersOptions) {
    this.#options = options
    options.machine.runBesideDskit()
    void this.#run()
  }

  get isEmpty(): boolean {
    return this.#known.size === 0
  }

  has(name: string): boolean {
    return this.#known.has(name)
  }

  /** Call before the reply to a server that joins through this member. */
  serverJoins(): void {
    this.#options.machine.foreignEntries.serverJoins()
    this.#known = new Set()
  }

  /** Applies changes of the member list. */
  refresh(): void {
    const { host, system, machine } = this.#options
    const foreign = machine.foreignEntries
    const [servers, known] = [host.dskitMembers!(), this.#known]
    const hasNewcomer = servers.some(({ name }) => !known.has(name))
    // A peer may declare the old servers dead and join their replacements while this member only suspects them.
    const isReplaced = hasNewcomer && known.size > 0 && !servers.some(({ name, isAlive }) => isAlive && known.has(name))
    this.#known = new Set(servers.map(({ name }) => name))
    foreign.areServersSuspect = servers.length > 0 && !servers.some(({ isAlive }) => isAlive)
    if (hasNewcomer || servers.length < known.size) foreign.noteServers(new Set([...known].map(stableName)))
    if (foreign.isShared && (servers.length === 0 || isReplaced)) foreign.contactLost()
    else if (!foreign.isShared && hasNewcomer) foreign.firstServerFound()
    if (isReplaced || (hasNewcomer && known.size === 0)) system.afterIo(() => this.#fetch())
  }

  #fetch(): void {
    const { host, system, machine, closing } = this.#options
    if (closing.aborted || this.#known.size === 0) return
    const isFirstFetch = this.#turn === undefined
    // The clock spreads members over the servers, and each retry takes the next one.
    this.#turn = (this.#turn ?? Math.floor(system.wallNow())) + 1
    const first = this.#turn
    const exchangeWithSome = (names: readonly string[], count: number): void => {
      for (let at = 0; at < Math.min(count, names.length); at++)
        host.exchangeWith?.(names[(first + at) % names.length]!)
    }
    // Another process may answer at the address of a suspect.
    const alive = (): string[] => host.dskitMembers!().flatMap(({ name, isAlive }) => (isAlive ? [name] : []))
    if (machine.foreignEntries.isRemembering) exchangeWithSome(alive(), 1)
    if (!isFirstFetch) return
    // Only hearsay members can tell which entries are hearsay's, and in a deploy they are about to leave.
    exchangeWithSome(
      host.memberNames!().filter((name) => runsHearsay(host.incarnationOf!(name) ?? 0)),
      ASKED_PEERS,
    )
  }

  async #run(): Promise<void> {
    const { system, machine, closing, finishRenewal } = this.#options
    const foreign = machine.foreignEntries
    for (;;) {
      await pause(system, CHECK_EVERY_MS, closing, false)
      if (closing.aborted) return
      this.refresh()
      this.#fetch()
      if (foreign.isWithholding && !foreign.isRemembering) finishRenewal()
      this.#warnIfDue()
    }
  }

  #warnIfDue(): void {
    const { system, machine, onRemembered } = this.#options
    const foreign = machine.foreignEntries
    const isOld = foreign.isRemembering || foreign.areServersSuspect
    this.#warnAtMs = isOld ? (this.#warnAtMs ?? system.now() + WARN_AFTER_MS) : undefined
    if (this.#warnAtMs === undefined || system.now() < this.#warnAtMs) return
    this.#warnAtMs = Number.POSITIVE_INFINITY
    const key = [...machine.ringKeys].find((each) => foreign.remembered(each).length > 0)
    if (key !== undefined) onRemembered(key)
  }
}
