/** One instance's data in a ring with `handover`: which requests it accepts, and its part in the moves of all. */
import { droppable, messageOf, TimeLimit } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { KeyRanges } from '../lookup/range-set.ts'
import type { Handover } from '../options/handover.ts'
import type { RecordStore } from '../tokens/tokens.ts'
import { Cursors } from './cursors.ts'
import { isLater, isSameVersion, type Layout, MAX_SEATS, type Seat } from './layout.ts'
import type { RingLink } from './link.ts'
import { Placement } from './placement.ts'
import { copiesOf } from './plan.ts'
import type { InstanceCalls, InstanceRequest, InstanceResponse, PullOutcome, PullState, State } from './protocol.ts'
import { Pull } from './pull.ts'
import { formatRecord, type InstanceRecord } from './record.ts'
import { Repair } from './repair.ts'
import { keysToCopyAnew } from './stale-keys.ts'
import { MAX_HOOK_MS, STALLED_HOOK_MS, TimedHooks } from './timed-hooks.ts'
import type { Target } from './transfer.ts'
import { NO_VOTE, voted } from './votes.ts'

/** Appended to the version in a request for a key whose replica the receiver will no longer be. */
export const OUTGOING = '.outgoing'
/** How long the response to `pull` waits for the copies to end. */
const PULL_WAIT_MS = 250
/** How long the response to `settle` waits for a drop. */
const SETTLE_WAIT_MS = 4000
/** The age from which a handler counts as hung. Its request has timed out, unless that has a longer limit. */
const HUNG_HANDLER_MS = 30_000

interface Revocable {
  /** Makes the request fail even if its handler succeeds. */
  revoke(): void
}

type Calls = { [Op in keyof InstanceCalls]: (args: InstanceCalls[Op][0]) => Promise<InstanceCalls[Op][1]> }

export class Holder implements Target {
  // Invariants: `record.layout` is the link's. No response relies on a part of `record` that is not saved. No key is
  // copied or served while it is being dropped.
  readonly id: string
  readonly record: InstanceRecord
  readonly link: RingLink
  readonly hooks: TimedHooks
  readonly repair: Repair
  stored: KeyRanges = KeyRanges.none
  /** Whether the instance has made sure that its volume is not an old copy. */
  isChecked = false
  /** Whether a request has been handled since the generation was last raised. */
  hasServed = false
  /** Set by a leave, after which nothing is kept for a later join. */
  isLeaving = false
  readonly #file: RecordStore | undefined
  readonly #cursors: Cursors
  readonly #removesMarkers: boolean
  readonly #onClosed: () => void
  #unsubscribe: (() => void) | undefined
  /** The handlers that are running, with their start times, oldest first. */
  readonly #running = new Map<Promise<unknown>, { readonly startMs: number; readonly request: Revocable }>()
  /** Aborts when the layout changes. */
  #epoch = new AbortController()
  #pull: { readonly pull: Pull; absent: string | undefined; readonly outcome: Promise<PullOutcome> } | undefined
  #drop: Promise<void> | undefined
  #saving: Promise<void> = Promise.resolve()
  #savedText: string | undefined
  /** The keys that are being dropped, and whether the instance has gained some of them again meanwhile. */
  #dropping = KeyRanges.none
  #isDroppingOwn = false
  #isClosed = false

  constructor(
    link: RingLink,
    id: string,
    hooks: Handover,
    record: InstanceRecord,
    file: RecordStore | undefined,
    onClosed: () => void,
  ) {
    this.#onClosed = onClosed
    this.id = id
    this.record = record
    this.link = link
    this.hooks = new TimedHooks(hooks, link.host.system)
    this.#file = file
    this.#removesMarkers = hooks.removesMarkers === true
    this.repair = new Repair(this, {
      repairSignal: () => this.#repairSignal(),
      onFailure: (reason) => link.reportFailure(id, new RingError('MOVE_FAILED', reason)),
    })
    this.#cursors = new Cursors(link, this.hooks.scans, {
      // A write of an earlier layout is not sent to the reader, so it has to be among the items.
      prepare: async () => {
        await this.#awaitHandlers() // mutant: drain-source
        await this.save()
      },
      isBehind: (keys) => this.repair.isBehind(keys),
    })
  }

  /** Follows the member's layout from now on. */
  start(): void {
    const link = this.link
    const { layout, filled } = this.record
    if (layout) link.adopt(layout, filled?.lineage === layout.lineage)
    this.#unsubscribe = link.onChange(() => this.#layoutChanged())
    this.#layoutChanged()
    if (this.hasData) this.repair.add(KeyRanges.all) // mutant: restart-repairs
    // An earlier join may have left items.
    if (!this.hasData) this.stored = KeyRanges.all
  }

  get seat(): Seat | undefined {
    return this.link.placement?.seats.get(this.id)
  }

  /** Whether the instance has the data of its seat. */
  get hasData(): boolean {
    const { seat } = this
    const { filled, layout } = this.record
    return seat?.isLacking === false && filled?.lineage === layout?.lineage && filled?.since === seat.since
  }

  /** Whether the instance serves keys of which it may lack acknowledged writes. */
  get isBehind(): boolean {
    const { placement } = this.link
    return (
      this.hasData && placement!.copyCount > placement!.quorum && this.repair.isBehind(placement!.rangesOf(this.id))
    )
  }

  /** Resolves when no call of `drop` is running. */
  get dropped(): Promise<unknown> {
    return this.#drop?.catch(() => {}) ?? Promise.resolve()
  }

  onSourceBehind(keys: KeyRanges): void {
    this.repair.add(keys)
  }

  /** Whether a request for this instance may be handled. `terms` is the version of its caller's layout, if any. */
  admits(terms: string | undefined): boolean {
    const { layout, seal } = this.record
    if (!layout) return false
    // Such a caller places keys by the entries, which do not show a move.
    if (!terms?.includes('.')) return this.#state === 'serving' && layout.move === null
    const { version } = Placement.of(layout)
    const isOutgoing = terms === version + OUTGOING
    if (terms !== version && !isOutgoing) return false // mutant: fence-layout
    if (seal === 'whole' || (seal === 'outgoing' && isOutgoing) || this.#isDropInTheWay) return false
    return this.#state === 'serving' || this.#isFilling // mutant: empty-refuses
  }

  /** Called for each admitted request, with its handler's promise if that is asynchronous. */
  handling(handler: Promise<unknown> | undefined, request: Revocable): void {
    this.hasServed = true
    this.#noteServed()
    if (handler === undefined) return
    this.#running.set(handler, { startMs: this.link.host.system.now(), request })
    void handler.then(() => this.#running.delete(handler))
  }

  async answer({ op, version, layout: offered, args }: InstanceRequest): Promise<InstanceResponse> {
    if (offered) this.link.adopt(offered)
    const { layout } = this.record
    if (isSameVersion(layout, version)) {
      const result = await this.#calls[op](args as never)
      if (this.#isClosed) return { kind: 'absent' }
      if (this.record.layout === layout) return { kind: 'done', result }
    }
    const own = this.record.layout
    const isBehind = own !== null && own.lineage === version?.lineage && isLater(version, own)
    return { kind: 'differs', layout: isBehind ? null : own }
  }

  /** Saves the record if it has changed. Saves run one at a time, and each writes the latest record. */
  save(): Promise<void> {
    const write = async (): Promise<void> => {
      const text = formatRecord(this.record)
      if (text !== this.#savedText && !this.#isClosed) await this.#file!.save(text)
      this.#savedText = text
    }
    if (this.#file) this.#saving = droppable(this.#saving.then(write, write))
    return this.#saving
  }

  /** Drops the keys that the instance has lost. Rejects with {@link RingError} HOOK_FAILED. */
  dropSurplus(): Promise<void> {
    if (this.#drop === undefined && !this.#surplus.isEmpty) this.#drop = this.#dropAll()
    return this.#drop ?? Promise.resolve()
  }

  /** Resolves when the last save has ended. */
  close(): Promise<void> {
    if (!this.#isClosed) this.#onClosed()
    this.#isClosed = true
    this.#unsubscribe?.()
    this.#epoch.abort()
    this.#cursors.closeAll()
    this.repair.close()
    return this.#saving.catch(() => {})
  }

  get #state(): State {
    return this.hasData ? (this.isChecked ? 'serving' : 'starting') : 'empty'
  }

  /**
   * Whether the layout's move copies all of this instance's keys to it. It then receives their writes. A process takes
   * no part in the move of an earlier one, whose responses callers may have counted.
   */
  get #isFilling(): boolean {
    const move = this.record.layout?.move
    if (move?.kind !== 'join' && move?.kind !== 'refill') return false
    const own = move.id === this.id ? move : move.companions?.find(({ id }) => id === this.id)
    return own !== undefined && this.link.driving.has(own.run) // mutant: own-run-fills
  }

  get #isDropInTheWay(): boolean {
    return this.#isDroppingOwn || this.record.stale !== undefined
  }

  get #surplus(): KeyRanges {
    const { layout, held, mustSpread, stale } = this.record
    if (stale && !this.#isClosed) return KeyRanges.ofBounds(stale)
    // An instance that was removed in its absence keeps its data until it has joined again.
    const mayDrop = layout?.move === null && (this.hasData || (this.isLeaving && !this.seat)) && !mustSpread
    return mayDrop && !this.#isClosed
      ? KeyRanges.ofBounds(held).without(Placement.of(layout).rangesOf(this.id))
      : KeyRanges.none
  }

  async #dropAll(): Promise<void> {
    const { record } = this
    try {
      for (this.#dropping = this.#surplus; !this.#dropping.isEmpty; this.#dropping = this.#surplus) {
        await Promise.all([this.#awaitHandlers(), this.hooks.awaitWrites(), this.save()])
        await this.hooks.drop(this.#dropping)
        record.held = [...KeyRanges.ofBounds(record.held).without(this.#dropping).bounds]
        this.stored = this.stored.without(this.#dropping)
        this.#hold()
        if (record.stale) await this.#forgetStale()
        this.#isDroppingOwn = false
      }
    } catch (cause) {
      const message = `${this.id} has not dropped the keys that it has lost in the ring ${this.link.key}`
      throw new RingError('HOOK_FAILED', `${message}: ${messageOf(cause)}`, { cause })
    } finally {
      this.#dropping = KeyRanges.none
      this.#isDroppingOwn = false
      this.#drop = undefined
    }
  }

  /** A restart must not drop the keys again once writes or copies of them have been acknowledged. */
  async #forgetStale(): Promise<void> {
    this.#setStale(KeyRanges.ofBounds(this.record.stale!).without(this.#dropping))
    this.#isDroppingOwn = true
    await this.save()
  }

  #setStale(keys: KeyRanges): void {
    if (keys.isEmpty) delete this.record.stale
    else this.record.stale = [...keys.bounds]
  }

  #repairSignal(): AbortSignal | undefined {
    if (this.#state !== 'serving' || this.record.layout!.move || this.isLeaving || this.#isDropInTheWay)
      return undefined
    this.stored = this.stored.union(KeyRanges.ofBounds(this.record.held))
    return this.#epoch.signal
  }

  #layoutChanged(): void {
    const { record } = this
    const [before, layout] = [record.layout, this.link.layout ?? null]
    record.layout = layout
    if (!isSameVersion(before, layout)) Object.assign(record, { vote: NO_VOTE, seal: 'none' })
    // A founder of release 0.3 gave a seat to each instance with data from before the layout.
    if (layout && !before && record.mustSpread && record.isKept && this.seat?.since === 0)
      record.filled ??= { lineage: layout.lineage, since: 0 }
    if (before && record.filled?.lineage === before.lineage && layout?.lineage !== before.lineage) {
      record.mustSpread = true
      record.filled = null
    }
    this.#epoch.abort()
    this.#epoch = new AbortController()
    this.#pull = undefined
    this.#cursors.closeAll()
    this.stored = this.stored.union(KeyRanges.ofBounds(record.held))
    if (this.#removesMarkers && !isSameVersion(before, layout)) {
      const { placement } = this.link
      const copied = placement ? keysToCopyAnew(placement, this.id, this.hasData, record) : KeyRanges.none
      this.#setStale(copied.within(this.stored))
    }
    this.#noteServed()
    this.#hold()
    this.#isDroppingOwn = this.link.placement?.rangesOf(this.id).overlaps(this.#dropping) ?? false
    // The instance's own routine repeats and reports a drop that fails.
    void droppable(this.dropSurplus())
  }

  #noteServed(): void {
    if (this.#removesMarkers && this.#state === 'serving') this.record.servedEpoch = this.record.layout!.epoch
  }

  #hold(): void {
    const own = this.link.placement?.rangesOf(this.id) ?? KeyRanges.none
    this.record.held = [...KeyRanges.ofBounds(this.record.held).union(own).bounds]
  }

  /** Waits for the handlers that are running now. One that hangs is never acknowledged, so no write depends on it. */
  async #awaitHandlers(): Promise<void> {
    const { system } = this.link.host
    for (const [handler, { startMs, request }] of [...this.#running]) {
      const limit = new TimeLimit(system, startMs + HUNG_HANDLER_MS - system.now())
      if (!this.#running.has(handler) || (await limit.allows(handler))) continue
      request.revoke()
      this.#running.delete(handler)
    }
  }

  async #copyAll(pull: Pull, layout: Layout, absent: readonly string[]): Promise<PullOutcome> {
    if (this.#isDropInTheWay) await this.dropped // mutant: copy-after-drop
    const failure = this.record.stale && (await this.dropSurplus().catch(messageOf))
    if (this.record.layout !== layout) return { outcome: 'running' }
    if (this.record.stale) return { outcome: 'failed', reason: failure ?? `${this.id} is closed`, isOfWrite: true }
    const outcome = await pull.run(copiesOf(Placement.of(layout), absent).filter(({ target }) => target === this.id))
    if (outcome.outcome !== 'done' || this.record.layout !== layout) return outcome
    if (this.#isFilling) {
      this.record.filled = { lineage: layout.lineage, since: this.seat!.since }
      this.isChecked = true
      this.stored = KeyRanges.ofBounds(this.record.held)
    }
    this.hasServed = true
    return outcome
  }

  #pullState(pull: Pull): PullState {
    const hook = this.#isDropInTheWay ? 'drop' : 'write'
    const runningMs = hook === 'drop' ? this.hooks.runningDropMs : pull.writingMs
    const isHeldUp = runningMs !== undefined
    const { stalledSource } = pull
    const own = isHeldUp && runningMs >= STALLED_HOOK_MS ? ({ instance: this.id, hook } as const) : null
    const stalled = own ?? (stalledSource === undefined ? null : ({ instance: stalledSource, hook: 'read' } as const))
    return { isInHook: isHeldUp ? runningMs < MAX_HOOK_MS : pull.isReading, stalled }
  }

  readonly #calls: Calls = {
    hello: async ({ from, generation, missed, asksWish }) => {
      if (missed?.of !== undefined) this.link.missed.adopt(missed.of, KeyRanges.ofBounds(missed.bounds), missed.agoMs)
      else if (missed && this.seat) this.repair.add(KeyRanges.ofBounds(missed.bounds), missed.agoMs)
      const known = new Map(this.record.generations)
      const before = known.get(from!) ?? 0
      if (from !== undefined && generation! > before) {
        known.delete(from)
        this.record.generations = [...known.set(from, generation!)].slice(-MAX_SEATS)
        await this.save()
      }
      const wish = (asksWish && this.link.wishes.get(this.id)?.()) || null
      return { state: this.#state, generation: before, isBehind: this.isBehind, wish }
    },
    vote: async (request) => {
      const vote = voted(this.record.vote, request)
      this.record.vote = vote
      await this.save()
      return { ...vote, hasData: this.record.filled !== null }
    },
    pull: async ({ absent }) => {
      const layout = this.record.layout!
      if (!this.hasData && !this.#isFilling) return { outcome: 'empty', items: 0, bytes: 0 }
      if (this.#pull === undefined && this.#isFilling) this.repair.clear()
      const pull = this.#pull?.pull ?? new Pull(this, layout, this.#epoch.signal)
      if (this.#pull?.absent !== String(absent)) {
        const outcome = (this.#pull?.outcome ?? Promise.resolve()).then(() => this.#copyAll(pull, layout, absent))
        this.#pull = { pull, absent: String(absent), outcome }
      }
      const ended = new AbortController()
      const isRunning = this.link.pause(PULL_WAIT_MS, ended.signal).then((): PullOutcome => ({ outcome: 'running' }))
      const outcome = await Promise.race([this.#pull.outcome, isRunning]).finally(() => ended.abort())
      if (outcome.outcome === 'done') await this.save()
      // The driver decides whether to try again.
      if (outcome.outcome === 'failed' && this.#pull?.pull === pull) this.#pull.absent = undefined
      return { ...outcome, ...pull.progress, ...this.#pullState(pull) }
    },
    read: async (request) => {
      if (this.#state === 'empty') return 'empty'
      if (this.#state === 'starting') throw new RingError('MOVE_FAILED', `${this.id} is starting`)
      return this.#cursors.read(request)
    },
    skip: async (request) => {
      this.#cursors.skip(request)
      return null
    },
    close: async ({ cursor }) => {
      this.#cursors.close(cursor)
      return null
    },
    seal: async ({ isWhole }) => {
      if (this.record.seal !== 'whole') this.record.seal = isWhole ? 'whole' : 'outgoing'
      await this.save()
      return null
    },
    settle: async () => {
      const waitMs = SETTLE_WAIT_MS - (this.hooks.runningDropMs ?? 0)
      await Promise.all([this.#drop && new TimeLimit(this.link.host.system, waitMs).allows(this.dropped), this.save()])
      return null
    },
  }
}
