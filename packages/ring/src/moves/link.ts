/** What one member knows of a ring's layout, and its requests to the instances in it. */

import { ThrottledLogger } from '@hearsay/runtime'
import { codeOf, messageOf, pause, TimeLimit } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { handoverIn, isKept, lineageIn } from '../instances/marks.ts'
import type { RequestTime } from '../options/ask-instance.ts'
import { Endings } from './endings.ts'
import type { MovesHost } from './host.ts'
import { checkedLayout, isLater, isSameVersion, type Layout, seatOf, versionOf } from './layout.ts'
import { MissedWrites } from './missed-writes.ts'
import { Overdue } from './overdue.ts'
import { Placement } from './placement.ts'
import type {
  InstanceCalls,
  InstanceRequest,
  InstanceResponse,
  MemberCalls,
  Operation,
  Progress,
  Wish,
} from './protocol.ts'
import { Waits } from './waits.ts'

/** Timeout of a request that the receiver answers at once, or after saving a small file. */
export const CONTROL_TIMEOUT_MS = 2000
/** Maximum number of instances that are asked for their layout at once. */
const MAX_ASKED = 8

/** What the moves of one ring have cost this member since it started. */
export interface MoveCounters {
  /** The moves that this member has run. */
  movesCompleted: number
  movesAborted: number
  /** The repairs that this member's instances have finished. */
  repairsCompleted: number
  itemsSent: number
  bytesSent: number
  itemsReceived: number
  bytesReceived: number
}

/** The layout has changed during a request, which was therefore not carried out. */
export class Outdated extends Error {}

export class RingLink {
  // Invariant: within a lineage, `layout` only ever advances.
  readonly key: string
  readonly host: MovesHost
  layout: Layout | undefined
  /** The progress of the moves that this member is running, by their run. */
  readonly driving: Map<number, Progress> = new Map()
  /** Returns the move for which an instance of this member waits, by its id. */
  readonly wishes: Map<string, () => Wish | null> = new Map()
  readonly endings: Endings
  readonly missed: MissedWrites
  readonly overdue: Overdue = new Overdue()
  readonly waits: Waits
  readonly counters: MoveCounters = {
    movesCompleted: 0,
    movesAborted: 0,
    repairsCompleted: 0,
    itemsSent: 0,
    bytesSent: 0,
    itemsReceived: 0,
    bytesReceived: 0,
  }
  readonly #warnings: ThrottledLogger
  readonly #listeners = new Set<() => void>()
  /** The greetings in flight, by instance. */
  readonly #greetings = new Map<string, Promise<InstanceCalls['hello'][1] | undefined>>()

  /** The instances that this member runs. */
  readonly #local: ReadonlyMap<string, { readonly hasData: boolean }>

  constructor(key: string, host: MovesHost, local: ReadonlyMap<string, { readonly hasData: boolean }>) {
    this.#local = local
    this.key = key
    this.host = host
    this.#warnings = new ThrottledLogger(host.system, host.logger)
    this.endings = new Endings(this)
    this.missed = new MissedWrites(this)
    this.waits = new Waits(key, host)
  }

  get placement(): Placement | undefined {
    return this.layout && Placement.of(this.layout)
  }

  /** Calls `listener` synchronously after each change of the layout. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Resolves after `delayMs`, or when the layout changes or the signal aborts. */
  async pause(delayMs: number, signal?: AbortSignal, holdsProcess = true): Promise<void> {
    if (signal?.aborted) return
    const ended = new AbortController()
    const end = (): void => ended.abort()
    const unsubscribe = this.onChange(end)
    signal?.addEventListener('abort', end)
    await pause(this.host.system, delayMs, ended.signal, holdsProcess)
    signal?.removeEventListener('abort', end)
    unsubscribe()
  }

  /** Takes a layout that is later than the known one, or whose lineage has the better claim to be the ring. */
  adopt(layout: Layout, hasLocalData = false): void {
    const known = this.layout
    checkedLayout(layout)
    if (
      known &&
      !(known.lineage === layout.lineage ? isLater(layout, known) : this.#outranks(layout, known, hasLocalData))
    )
      return
    this.set(layout)
  }

  set(layout: Layout | undefined): void {
    this.layout = layout
    for (const listener of [...this.#listeners]) listener()
  }

  /** Returns the ids of the instances that have data of a lineage, by their entries. */
  holdersOf(lineage: number): string[] {
    const entries = this.host.view().instances.filter(({ id }) => !this.#local.has(id))
    const local = lineage === this.layout?.lineage ? [...this.#local].filter(([, { hasData }]) => hasData) : []
    return [
      ...entries
        .filter((entry) => lineageIn(entry.versions) === lineage && !this.endings.hasEnded(entry))
        .map(({ id }) => id),
      ...local.map(([id]) => id),
    ]
  }

  /** Returns the member to which an instance's requests go, or `undefined` if the instance is stopped. */
  routeTo(id: string): string | undefined {
    const { host, layout } = this
    if (this.#local.has(id)) return host.name
    const entry = host.view().instance(id)
    if (entry?.state === 'LEAVING' && isKept(entry.versions, false)) return undefined
    const member = entry && host.memberOf(entry)
    if (member !== undefined) return member
    // The entry may be older than the layout, or missing.
    const former = layout && seatOf(layout, id)?.member
    return former !== undefined && host.isLive(former) ? former : undefined
  }

  /**
   * Sends a request that holds only for one layout. If the instance has another, the side that is behind catches up.
   * Rejects with {@link Outdated} if that is this side, and with INSTANCE_UNREACHABLE if the instance is not running.
   */
  async call<Op extends Operation>(
    to: string,
    op: Op,
    args: InstanceCalls[Op][0],
    layout: Layout | undefined,
    time: RequestTime = { timeoutMs: CONTROL_TIMEOUT_MS },
  ): Promise<InstanceCalls[Op][1]> {
    const member = this.routeTo(to)
    const request: InstanceRequest = { ring: this.key, op, to, version: layout ? versionOf(layout) : null, args }
    for (const body of layout ? [request, { ...request, layout }] : [request]) {
      if (member === undefined) break
      const response = (await this.host.request(member, body, time)) as InstanceResponse
      if (response.kind === 'done') return response.result as InstanceCalls[Op][1]
      if (response.kind === 'absent') break
      if (response.layout) this.adopt(response.layout)
      if (!isSameVersion(this.layout, layout)) throw new Outdated()
    }
    throw new RingError('INSTANCE_UNREACHABLE', `${to} is not running in this ring`)
  }

  callMember<Op extends keyof MemberCalls>(member: string, op: Op, args: MemberCalls[Op][0]) {
    const response = this.host.request(member, { ring: this.key, op, args }, { timeoutMs: CONTROL_TIMEOUT_MS })
    return response as Promise<MemberCalls[Op][1]>
  }

  /** Brings an instance and this member to one layout. Resolves with `undefined` if it cannot be reached. */
  greet(id: string): Promise<InstanceCalls['hello'][1] | undefined> {
    return this.#greetings.getOrInsertComputed(id, () => this.hello(id, {}).finally(() => this.#greetings.delete(id)))
  }

  async hello(id: string, args: InstanceCalls['hello'][0]): Promise<InstanceCalls['hello'][1] | undefined> {
    for (;;)
      try {
        return await this.call(id, 'hello', args, this.layout)
      } catch (error) {
        if (!(error instanceof Outdated)) return undefined
      }
  }

  /** Resolves with the responses of these instances to `hello` that arrive within `waitMs`, by id. */
  async poll(ids: Iterable<string>, args: InstanceCalls['hello'][0] = {}, waitMs: number = CONTROL_TIMEOUT_MS) {
    const answers = new Map<string, InstanceCalls['hello'][1]>()
    const ask = async (id: string): Promise<void> => {
      const answer = await this.hello(id, args)
      if (answer) answers.set(id, answer)
    }
    await new TimeLimit(this.host.system, waitMs).allows(Promise.all(Array.from(ids, ask)))
    return new Map(answers)
  }

  /** Asks some running instances for their layout. Resolves when one has a later one, or all have responded. */
  async refresh(): Promise<void> {
    const { layout, host } = this
    const entries = host.view().instances.filter(({ versions }) => handoverIn(versions) !== undefined)
    const ids = new Set([...entries, ...(layout?.seats ?? [])].map(({ id }) => id))
    const asked = this.sample([...ids], MAX_ASKED)
    const hasChanged = new Promise<void>((resolve) => {
      for (const id of asked) void this.greet(id).then(() => this.layout !== layout && resolve())
    })
    await Promise.race([hasChanged, Promise.all(asked.map((id) => this.greet(id)))])
  }

  /** Returns up to `count` of the running instances among these, chosen at random. */
  sample(ids: readonly string[], count: number): string[] {
    const running = ids.filter((id) => this.routeTo(id) !== undefined)
    const ranked = running.map((id) => ({ id, rank: this.host.system.random() })).sort((a, b) => a.rank - b.rank)
    return ranked.slice(0, count).map(({ id }) => id)
  }

  /** Warns of a failure in the background, after which an instance of this member tries again. */
  reportFailure(instance: string, error: unknown): void {
    this.#warnings.warn(`${instance} ${codeOf(error)}`, 'this instance could not move its data, and tries again', {
      ring: this.key,
      instance,
      error: messageOf(error),
      code: 'HEARSAY_RING_MOVE_FAILED',
    })
  }

  randomId(): number {
    return Math.floor(this.host.system.random() * 2 ** 30)
  }

  /**
   * Two lineages exist if an instance has founded the ring while it could not reach the others. One that can serve
   * calls, now or when its kept instances return, wins, then one of which any instance is known, and then the older
   * one.
   */
  #outranks(a: Layout, b: Layout, hasDataOfA: boolean): boolean {
    const view = this.host.view()
    const mayServe = (id: string): boolean =>
      this.routeTo(id) !== undefined || isKept(view.instance(id)!.versions, false)
    const rankOf = (layout: Layout): number => {
      const holders = this.holdersOf(layout.lineage)
      const ownCount = Number(layout === a && hasDataOfA)
      const count = holders.filter(mayServe).length + (holders.length > 0 ? ownCount : 0)
      const canServe = count >= Placement.of(layout).quorum && 2 * count > layout.seats.length
      return canServe ? 2 : Number(holders.length + ownCount > 0)
    }
    return (rankOf(a) - rankOf(b) || b.lineage - a.lineage) > 0
  }
}
