/**
 * Keeps a host from using another table than the other hosts of its state, or the table of another state. A host uses
 * its table only while the hosts that have confirmed it are at least as many as those that differ or have not answered.
 */
import type { HearsayNode } from '@hearsay/node'
import { codeOf, detached, droppable, pause, shown } from '@hearsay/runtime/internal'
import type { TableAccess } from '../databases/table-access.ts'
import { markUnwritten, ShardingError } from '../errors.ts'
import type { Settings } from '../options.ts'
import type { Placement } from '../placement/placement.ts'
import { requestName } from '../protocol.ts'
import { inTime } from '../time-limit.ts'

/** A member's table, compared with this host's. `none` is an answer, and `unknown` is the lack of one. */
type Verdict = 'same' | 'other' | 'none' | 'unknown'

const REQUEST_TIMEOUT_MS = 2000
/** Time after which a host is asked again, by its latest verdict. */
const RECHECK_MS: Readonly<Record<Verdict, number>> = { same: Infinity, other: 5000, none: 5000, unknown: 250 }
/** Share of `methodTimeoutMs` for which a callback waits for verdicts. The rest is for its own query. */
const WAIT_SHARE = 0.7
/** Attempts of a comparison during which the identity of the own table changes. */
const MAX_COMPARISONS = 5

/** The guards of each node, in the order in which their states started. */
const guardsByNode = new WeakMap<object, Set<TableGuard>>()

export class TableGuard {
  readonly #node: HearsayNode
  readonly #settings: Settings
  readonly #placement: Placement
  readonly #table: TableAccess
  readonly #closed: AbortSignal
  readonly #verdicts = new Map<string, { readonly verdict: Verdict; readonly atMs: number }>()
  /** The comparisons in flight, by member. */
  readonly #asking = new Map<string, Promise<void>>()
  /** The hosts at the latest check, if all of them had this table. */
  #agreeing: readonly string[] | undefined
  /** The identity that the table had when it was last read. */
  #identity: string | undefined
  #isAdmitted = false
  #hasPassedCheck = false

  constructor(node: HearsayNode, settings: Settings, placement: Placement, table: TableAccess, closed: AbortSignal) {
    this.#node = node
    this.#settings = settings
    this.#placement = placement
    this.#table = table
    this.#closed = closed
  }

  /** Answers the other hosts and states, and returns the function that stops it. */
  listen(): () => void {
    const name = requestName(this.#settings.name, 'table')
    const stop = this.#node.handle(name, (theirs, { from }) => this.#answer(theirs, from))
    const guards = guardsByNode.getOrInsertComputed(this.#node, () => new Set())
    guards.add(this)
    return () => {
      guards.delete(this)
      stop()
    }
  }

  /** Rejects with CONFIG_INVALID if this member must not host. Without a verdict, each use checks again. */
  async admit(): Promise<void> {
    const check = async (): Promise<void> => {
      await this.#table.claim(this.#settings.name)
      await this.#assertUnshared()
      // The ring may not list a host that has just joined.
      const members = (): string[] => this.#others(this.#placement.liveMembers())
      await this.#ask(members())
      await this.#awaitMajority(members)
    }
    await inTime(check(), this.#settings).catch((error: unknown) => {
      if (codeOf(error) === 'CONFIG_INVALID') throw error
    })
    // A member that had no table may have been starting too.
    for (const [member, { verdict }] of this.#verdicts)
      if (verdict === 'none' || verdict === 'unknown') this.#verdicts.delete(member)
    this.#isAdmitted = true
  }

  /** Returns the settings with callbacks that fail on the wrong table. Hosts may meet only after they have started. */
  guarded(): Settings {
    const hosts = (): string[] => this.#others(this.#placement.hosts)
    const guard = <Callback extends ((...args: never[]) => unknown) | undefined>(callback: Callback): Callback => {
      if (callback === undefined) return callback
      const checked = async (...args: never[]): Promise<unknown> => {
        if (this.#agreeing !== this.#placement.hosts) await this.#awaitMajority(hosts)
        return await callback(...args)
      }
      // Keeps the marks of the ready-made storage.
      return Object.assign(checked, callback)
    }
    const settings = this.#settings
    return { ...settings, load: guard(settings.load), save: guard(settings.save), delete: guard(settings.delete) }
  }

  /** Asks new hosts before a call needs their verdict, so that no call has to wait if one of them crashes later. */
  hostsChanged(): void {
    if (!this.#isAdmitted) return
    this.#askInBackground(this.#others(this.#placement.hosts).filter((host) => !this.#verdicts.has(host)))
  }

  /** A new process may reuse the name of a member. */
  forget(member: string): void {
    this.#verdicts.delete(member)
  }

  /**
   * Resolves with the identity of the table, or with `null` if this host has none in use. A host that has never reached
   * its database says so, because its silence would stop the others. It needs their verdict before it can serve.
   */
  async #answer(theirs: unknown, from: string): Promise<string | null> {
    if (!this.#isAdmitted || (this.#identity === undefined && !this.#hasPassedCheck)) return null
    // A match needs no query, so it is also confirmed while this host has lost its database.
    const own = typeof theirs === 'string' && theirs === this.#identity ? theirs : await this.#identify()
    if (own === theirs) this.#record(from, 'same')
    else if (typeof theirs === 'string' && this.#verdictOf(from) !== 'other') {
      // Either identity may be outdated, so only a comparison of its own makes this host count a difference.
      this.forget(from)
      this.#agreeing = undefined
    }
    return own
  }

  /** Waits while the hosts that have not answered could leave this one without a majority. Rejects if it has none. */
  async #awaitMajority(voters: () => readonly string[]): Promise<void> {
    const { system, methodTimeoutMs } = this.#settings
    const untilMs = system.now() + WAIT_SHARE * methodTimeoutMs
    for (;;) {
      const { hosts } = this.#placement
      const others = this.#others(hosts)
      this.#askInBackground(others.filter((host) => this.#isDue(host)))
      const same = this.#having('same', voters())
      const differing = this.#having('other', voters())
      const unknown = this.#having('unknown', others)
      if (differing.length + unknown.length <= same.length) {
        if (this.#having('same', others).length === others.length) this.#agreeing = hosts
        this.#hasPassedCheck = true
        return
      }
      if (differing.length > same.length + unknown.length) throw this.#otherTableError(differing[0])
      if (system.now() >= untilMs || this.#closed.aborted) throw this.#unconfirmedError(unknown[0])
      const pending = unknown.flatMap((host) => this.#asking.get(host) ?? [])
      await Promise.race([...pending, pause(system, RECHECK_MS.unknown, this.#closed)])
    }
  }

  #otherTableError(host: string | undefined): Error {
    const message = `this host of ${this.#settings.name} has another database or table than the host ${shown(host)}. Give all hosts the same PostgreSQL database or SQLite file, and the same table`
    return markUnwritten(new ShardingError('CONFIG_INVALID', message))
  }

  #unconfirmedError(host: string | undefined): Error {
    const message = `the host ${shown(host)} has not confirmed that it has the same table as this host of ${this.#settings.name}. Check that both hosts respond, and can reach their database`
    return markUnwritten(new ShardingError('UNAVAILABLE', message))
  }

  /** An empty table has no row that names its state. */
  async #assertUnshared(): Promise<void> {
    const guards = Array.from(guardsByNode.get(this.#node) ?? [])
    const earlier = guards.slice(0, Math.max(0, guards.indexOf(this)))
    const owner = earlier[(await this.#compare(earlier.map((other) => () => other.#table.identify()))).indexOf('same')]
    if (owner === undefined) return
    throw new ShardingError(
      'CONFIG_INVALID',
      `the table ${this.#table.name} belongs to the sharded state ${owner.#settings.name}. Give ${this.#settings.name} its own table`,
    )
  }

  #askInBackground(hosts: readonly string[]): void {
    const unasked = hosts.filter((host) => !this.#asking.has(host))
    if (unasked.length === 0) return
    // The time limit keeps a query that hangs from blocking all later comparisons.
    const asking = detached(() => inTime(this.#ask(unasked), this.#settings)).finally(() => {
      for (const host of unasked) this.#asking.delete(host)
    })
    droppable(asking)
    for (const host of unasked) this.#asking.set(host, asking)
  }

  /** Rejects if this host cannot reach its own database. */
  async #ask(members: readonly string[]): Promise<void> {
    const found = await this.#compare(members.map((member) => (own) => this.#request(member, own)))
    for (const [index, member] of members.entries()) this.#record(member, found[index] ?? 'unknown')
  }

  /** The request carries this host's identity, so that one exchange gives both hosts a verdict. */
  async #request(member: string, own: string): Promise<unknown> {
    const name = requestName(this.#settings.name, 'table')
    try {
      return await this.#node.request(member, name, own, { timeoutMs: REQUEST_TIMEOUT_MS })
    } catch (error) {
      if (codeOf(error) === 'NO_HANDLER') return null
      throw error
    }
  }

  /** Identities change, as when a server restarts, so a difference counts only if the own one has not changed. */
  async #compare(sources: readonly ((own: string) => Promise<unknown>)[]): Promise<Verdict[]> {
    for (let attempt = 0; attempt < MAX_COMPARISONS && sources.length > 0; attempt++) {
      const own = await this.#identify()
      const theirs = await Promise.all(sources.map((identify) => identify(own).catch(() => undefined)))
      const found = theirs.map((identity) => verdictOn(identity, own))
      if (!found.includes('other') || own === (await this.#identify())) return found
    }
    return []
  }

  async #identify(): Promise<string> {
    this.#identity = await this.#table.identify()
    return this.#identity
  }

  /** Silence does not replace an earlier answer. */
  #record(member: string, found: Verdict): void {
    const verdict = found === 'unknown' ? this.#verdictOf(member) : found
    this.#verdicts.set(member, { verdict, atMs: this.#settings.system.now() })
  }

  #verdictOf(member: string): Verdict {
    return this.#verdicts.get(member)?.verdict ?? 'unknown'
  }

  #having(verdict: Verdict, members: readonly string[]): string[] {
    return members.filter((member) => this.#verdictOf(member) === verdict)
  }

  #isDue(host: string): boolean {
    const latest = this.#verdicts.get(host)
    return latest === undefined || this.#settings.system.now() - latest.atMs >= RECHECK_MS[latest.verdict]
  }

  #others(members: readonly string[]): string[] {
    return members.filter((member) => member !== this.#node.name)
  }
}

function verdictOn(theirs: unknown, own: string): Verdict {
  if (typeof theirs !== 'string') return theirs === null ? 'none' : 'unknown'
  return theirs === own ? 'same' : 'other'
}
