/** Keeps a host from using another table than the other hosts of its state, or the table of another state. */
import type { HearsayNode } from '@hearsay/node'
import { codeOf, detached, droppable, shown } from '@hearsay/runtime/internal'
import type { TableAccess } from '../databases/table-access.ts'
import { markUnwritten, ShardingError } from '../errors.ts'
import type { Settings } from '../options.ts'
import type { Placement } from '../placement/placement.ts'
import { requestName } from '../protocol.ts'
import { inTime } from '../time-limit.ts'

const REQUEST_TIMEOUT_MS = 2000
/** Time after which a host that has another table, or has not said which, is asked again. */
const RECHECK_MS = 5000
/** Attempts of a comparison during which the identity of the own table changes. */
const MAX_COMPARISONS = 5

/** The guards of each node, in the order in which their states started. */
const guardsByNode = new WeakMap<object, Set<TableGuard>>()

export class TableGuard {
  readonly #node: HearsayNode
  readonly #settings: Settings
  readonly #placement: Placement
  readonly #table: TableAccess
  /** `isSame` is `undefined` for a member that has not identified a table. */
  readonly #verdicts = new Map<string, { readonly isSame: boolean | undefined; readonly atMs: number }>()
  /** The hosts at the latest check, if all of them had this table. */
  #agreeing: readonly string[] | undefined
  #asking: Promise<void> | undefined
  #isAdmitted = false

  constructor(node: HearsayNode, settings: Settings, placement: Placement, table: TableAccess) {
    this.#node = node
    this.#settings = settings
    this.#placement = placement
    this.#table = table
  }

  /** Answers the other hosts and states, and returns the function that stops it. */
  listen(): () => void {
    const name = requestName(this.#settings.name, 'table')
    const stop = this.#node.handle(name, () => (this.#isAdmitted ? this.#table.identify() : null))
    const guards = guardsByNode.get(this.#node) ?? new Set()
    guardsByNode.set(this.#node, guards.add(this))
    return () => {
      guards.delete(this)
      stop()
    }
  }

  /** Rejects with CONFIG_INVALID if this member must not host. If the database is down, its first use checks again. */
  async admit(): Promise<void> {
    const check = async (): Promise<void> => {
      await this.#table.claim(this.#settings.name)
      await this.#assertUnshared()
      // The ring may not list a host that has just joined.
      const members = this.#others(this.#placement.liveMembers())
      await this.#ask(members)
      this.#assertMajority(members)
    }
    await inTime(check(), this.#settings).catch((error: unknown) => {
      if (codeOf(error) === 'CONFIG_INVALID') throw error
    })
    for (const [member, { isSame }] of this.#verdicts)
      if (isSame === undefined && !this.#placement.hosts.includes(member)) this.#verdicts.delete(member)
    this.#isAdmitted = true
  }

  /** Returns the settings with callbacks that fail on the wrong table. Hosts may meet only after they have started. */
  guarded(): Settings {
    const guard = <Callback extends ((...args: never[]) => unknown) | undefined>(callback: Callback): Callback => {
      if (callback === undefined) return callback
      const checked = async (...args: never[]): Promise<unknown> => {
        if (this.#agreeing !== this.#placement.hosts) await this.#checkHosts()
        return await callback(...args)
      }
      // Keeps the marks of the ready-made storage.
      return Object.assign(checked, callback)
    }
    const settings = this.#settings
    return { ...settings, load: guard(settings.load), save: guard(settings.save), delete: guard(settings.delete) }
  }

  /** A new process may reuse the name of a member. */
  forget(member: string): void {
    this.#verdicts.delete(member)
  }

  async #checkHosts(): Promise<void> {
    for (;;) {
      const { hosts } = this.#placement
      const others = this.#others(hosts)
      const dueMs = this.#settings.system.now() - RECHECK_MS
      const open = others.filter((host) => !this.#verdicts.get(host)?.isSame)
      const due = open.filter((host) => (this.#verdicts.get(host)?.atMs ?? dueMs) <= dueMs)
      if (open.length === 0) this.#agreeing = hosts
      if (due.length > 0 && this.#asking === undefined) {
        this.#asking = detached(() => this.#ask(due)).finally(() => {
          this.#asking = undefined
        })
        droppable(this.#asking)
      }
      // Calls wait only for a first answer that could leave this host without a majority.
      const isAnyNew = open.some((host) => !this.#verdicts.has(host))
      if (!isAnyNew || open.length <= others.length - open.length) return this.#assertMajority(others)
      await this.#asking
    }
  }

  #assertMajority(members: readonly string[]): void {
    const having = (isSame: boolean): string[] => members.filter((each) => this.#verdicts.get(each)?.isSame === isSame)
    const differing = having(false)
    if (differing.length <= having(true).length) return
    const error = new ShardingError(
      'CONFIG_INVALID',
      `this host of ${this.#settings.name} has another database or table than the host ${shown(differing[0])}. Give all hosts the same PostgreSQL database or SQLite file, and the same table`,
    )
    throw markUnwritten(error)
  }

  /** An empty table has no row that names its state. */
  async #assertUnshared(): Promise<void> {
    const guards = Array.from(guardsByNode.get(this.#node) ?? [])
    const earlier = guards.slice(0, Math.max(0, guards.indexOf(this)))
    const owner = earlier[(await this.#compare(earlier.map((other) => () => other.#table.identify()))).indexOf(true)]
    if (owner === undefined) return
    throw new ShardingError(
      'CONFIG_INVALID',
      `the table ${this.#table.name} belongs to the sharded state ${owner.#settings.name}. Give ${this.#settings.name} its own table`,
    )
  }

  async #ask(members: readonly string[]): Promise<void> {
    const name = requestName(this.#settings.name, 'table')
    const found = await this.#compare(
      members.map((member) => () => this.#node.request(member, name, undefined, { timeoutMs: REQUEST_TIMEOUT_MS })),
    )
    const atMs = this.#settings.system.now()
    for (const [index, member] of members.entries()) this.#verdicts.set(member, { isSame: found[index], atMs })
  }

  /** Identities change, as when a server restarts, so a difference counts only if the own one has not changed. */
  async #compare(sources: readonly (() => Promise<unknown>)[]): Promise<(boolean | undefined)[]> {
    for (let attempt = 0; attempt < MAX_COMPARISONS && sources.length > 0; attempt++) {
      const own = await this.#table.identify()
      const theirs = await Promise.all(sources.map((identify) => identify().catch(() => undefined)))
      const found = theirs.map((identity) => (typeof identity === 'string' ? identity === own : undefined))
      if (!found.includes(false) || own === (await this.#table.identify())) return found
    }
    return []
  }

  #others(members: readonly string[]): string[] {
    return members.filter((member) => member !== this.#node.name)
  }
}
