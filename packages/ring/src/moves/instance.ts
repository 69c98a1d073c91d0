/** The life of an instance with `handover`: how it gets its data, keeps its place, and hands the data over. */
import { ThrottledLogger } from '@hearsay/runtime'
import { codeOf, messageOf, pause, shown, whenAborted } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { InstanceState } from '../instances/instance-desc.ts'
import { handoverIn, isKept, lineageIn, NO_DATA, UNPLACED } from '../instances/marks.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import { found, obstaclesToFounding } from './founding.ts'
import type { Holder } from './holder.ts'
import { type Layout, type Seat, seatOf } from './layout.ts'
import type { RingLink } from './link.ts'
import { checkMove, runMove } from './mover.ts'

/** How long a join may go without progress. Other instances may still be starting. */
export const JOIN_STALL_MS = 60_000
/** How long a leave may go without progress. An orchestrator usually kills the process after 30 s. */
export const LEAVE_STALL_MS = 15_000
/** How long the removal of a dead instance may go without progress. */
export const FORGET_STALL_MS = 10_000
/** Interval at which an instance compares layouts with a few others, and raises its generation if it has served. */
const ROUND_MS = 15_000
const PEERS_PER_ROUND = 3
/** How long an instance that has joined waits for the verdict on those that were silent, which it may be replacing. */
const REPLACES_FOR_MS = 60_000
/** Interval of the routine while something is unfinished, and its minimum. */
const BUSY_MS = 500
const MIN_PAUSE_MS = 50
/** How long an instance that starts waits for further peers after the first has responded. */
const CHECK_WAIT_MS = 500

/** The instance's entry, which shows others what it is doing. */
export interface EntryPort {
  /** Resolves when the entry has this state, and the instance's current marks and tokens. */
  show(state: number): Promise<void>
}

export interface InstanceSettings extends Pick<Layout, 'replicationFactor' | 'zoneAwareness'> {
  readonly zone: string
  /** Whether the next process can have this instance's id and record. */
  readonly canReturn: boolean
  /** How long a dead instance that is not kept stays, unless another joins or leaves. */
  readonly forgetAfterMs: number
}

export class MovingInstance {
  // Invariant: at most one of the join, the routine and the leave is running a move.
  readonly holder: Holder
  readonly #link: RingLink
  readonly #settings: InstanceSettings
  readonly #warnings: ThrottledLogger
  #entry!: EntryPort
  #stopRoutine = new AbortController()
  #routine: Promise<unknown> = Promise.resolve()
  /** Since when each other instance has been stopped. */
  #stoppedSince = new Map<string, number>()
  #silentAtJoin: { readonly ids: readonly string[]; readonly untilMs: number } | undefined
  /**
   * Set if the data is from the volume. A generation between these two was reported by an earlier process after the
   * volume was written. `unasked` has the instances that have not said which they know.
   */
  #volume: { readonly savedGeneration: number; ownGeneration: number; readonly unasked: Set<string> } | undefined
  #shown: string | undefined
  /** Set when the last instance of a ring leaves, and its data ends with its process. */
  #hasEnded = false

  constructor(link: RingLink, holder: Holder, settings: InstanceSettings) {
    this.holder = holder
    this.#link = link
    this.#settings = settings
    this.#warnings = new ThrottledLogger(link.host.system, link.host.logger)
  }

  /** The item of the entry that says which data the instance has. */
  get mark(): bigint {
    const { hasData, record } = this.holder
    return hasData && !this.#hasEnded ? BigInt(record.layout!.lineage) : record.isUnplaced ? UNPLACED : NO_DATA
  }

  get hasKeys(): boolean {
    return this.holder.hasData || this.holder.record.isUnplaced
  }

  /** Whether the ring counts on this instance, so that its entry has to stay. */
  get isSeated(): boolean {
    return this.holder.seat !== undefined || this.holder.record.isUnplaced
  }

  /** The tokens of the instance's seat, which its entry repeats. */
  get tokens(): Uint32Array | undefined {
    const { seat } = this.holder
    return seat && Uint32Array.from(seat.tokens)
  }

  /** Resolves when the instance has its data, and serves it. Its entry must be in the ring. */
  join(entry: EntryPort): Promise<void> {
    this.#entry = entry
    const { signal } = this.#stopRoutine
    const joining = (async () => {
      // A volume can turn out to be old, or the instance to have been removed in its absence.
      do await this.#acquire(signal).then(() => this.#check(signal))
      while (!this.hasKeys)
      await this.#greetRivals()
      if (this.#replaced.length > 0) await this.#removeDead(this.#settings.forgetAfterMs, signal)
    })()
    this.#routine = joining.then(
      () => this.#runRoutine(signal),
      () => {},
    )
    return joining
  }

  /**
   * Moves the instance's keys to others, unless it is the last instance. If it rejects, the instance goes on serving.
   */
  async moveOut(signal: AbortSignal): Promise<void> {
    const [link, { holder }] = [this.#link, this]
    await this.#interrupt()
    const isLast = (layout: Layout): boolean => holder.hasData && !this.#hasSuccessor(layout)
    const isNeeded = (layout: Layout): boolean => seatOf(layout, holder.id) !== undefined && !isLast(layout)
    holder.isLeaving = true
    try {
      if (holder.record.isUnplaced) obstaclesToFounding(link, holder.id, false)
      await this.#spread(signal)
      if (holder.hasData) await this.#removeDead(0, signal)
      // A kept entry that is LEAVING means that its instance has stopped, and callers would skip it.
      const onTurn = (): void => void (holder.record.isKept || this.#show(InstanceState.LEAVING))
      await this.#awaitJoiners(signal)
      await runMove(link, { kind: 'leave', id: holder.id, isNeeded, onTurn, stallMs: LEAVE_STALL_MS, signal })
    } catch (error) {
      holder.isLeaving = false
      this.#routine = this.#runRoutine(this.#stopRoutine.signal)
      throw error
    }
    this.#hasEnded = link.layout?.seats.length === 1 && holder.hasData && !this.#settings.canReturn
  }

  /** Deletes the keys that the instance has lost. Rejects with {@link RingError} HOOK_FAILED. */
  dropSurplus(): Promise<void> {
    return this.holder.dropSurplus()
  }

  /** Ends the routine, and tells the others the volume's last generation. */
  async stop(): Promise<void> {
    await this.#interrupt()
    if (this.holder.hasData) await this.#compare(true).catch(() => {})
  }

  close(): Promise<void> {
    this.#stopRoutine.abort()
    return this.holder.close()
  }

  async #interrupt(): Promise<void> {
    this.#stopRoutine.abort()
    await this.#routine
    this.#stopRoutine = new AbortController()
  }

  /** Founds the ring, joins it or refills, unless the instance has its data. */
  async #acquire(signal: AbortSignal): Promise<void> {
    const [link, { holder }] = [this.#link, this]
    const untilMs = link.host.system.now() + JOIN_STALL_MS
    while (!this.hasKeys) {
      signal.throwIfAborted()
      this.#volume = undefined
      await this.#show(InstanceState.PENDING)
      await link.refresh()
      if (link.layout && (await this.#isAbandoned(link.layout))) link.set(undefined)
      // The tombstone of an earlier process hides the entry and its tokens until the next heartbeat.
      const hasTokens = this.#ownSeat().tokens.length > 0
      const obstacles = link.layout || !hasTokens ? [] : await this.#found()
      if (link.layout && !this.hasKeys) await this.#fill(link.layout, signal)
      if (this.hasKeys) break
      if (link.host.system.now() > untilMs) throw this.#blocked(obstacles)
      await link.pause(MIN_PAUSE_MS + BUSY_MS * link.host.system.random(), signal)
    }
    if (holder.isChecked) await this.#compare(true)
    await this.#show(InstanceState.ACTIVE)
  }

  async #fill({ lineage, replicationFactor, zoneAwareness }: Layout, signal: AbortSignal): Promise<void> {
    const [link, { holder }, settings] = [this.#link, this, this.#settings]
    if (replicationFactor !== settings.replicationFactor || zoneAwareness !== settings.zoneAwareness)
      throw new RingError(
        'OPTION_INVALID',
        `the ring ${link.key} has replicationFactor ${replicationFactor} and zoneAwareness ${zoneAwareness}. Share one defineRing() between all programs, and change its settings through a second ring`,
      )
    const kind = this.#kindAfterAbort()
    const seat = { ...(kind === 'refill' ? holder.seat! : this.#ownSeat()), member: link.host.name }
    if (seat.tokens.length === 0) return
    if (kind === 'join') await this.#removeDead(0, signal)
    const checkAtMs = link.host.system.now() + BUSY_MS
    await runMove(link, {
      kind,
      id: holder.id,
      seat,
      isNeeded: (layout) =>
        layout.lineage === lineage &&
        !holder.hasData &&
        this.#kindAfterAbort() === kind &&
        // Its instances may all have restarted empty meanwhile.
        (link.host.system.now() < checkAtMs || link.holdersOf(lineage).length > 0),
      onTurn: () => void this.#show(InstanceState.JOINING),
      stallMs: JOIN_STALL_MS,
      signal,
    })
    if (kind !== 'join' || !holder.hasData) return
    const { seats } = link.layout!
    const answers = await Promise.all(seats.map(({ id }) => link.greet(id)))
    const ids = seats.flatMap(({ id }, at) => (answers[at] ? [] : [id]))
    this.#silentAtJoin = { ids, untilMs: link.host.system.now() + REPLACES_FOR_MS }
  }

  /** A join of this instance's previous process may still be in the layout. */
  #kindAfterAbort(): 'join' | 'refill' {
    const move = this.#link.layout?.move
    return this.holder.seat && !(move?.kind === 'join' && move.id === this.holder.id) ? 'refill' : 'join'
  }

  /** Whether no instance of the layout has data any more: all have restarted empty, or the last one has left. */
  async #isAbandoned(layout: Layout): Promise<boolean> {
    const link = this.#link
    if (link.holdersOf(layout.lineage).length > 0) return false
    const isEmpty = async ({ id }: Seat): Promise<boolean> => {
      const answer = await link.greet(id)
      const entry = link.host.view().instance(id)
      if (answer) return answer.state === 'empty'
      return entry ? handoverIn(entry.versions) === NO_DATA || link.hasEnded(entry) : link.routeTo(id) === undefined
    }
    return (await Promise.all(layout.seats.map(isEmpty))).every(Boolean) && link.layout === layout
  }

  /** Resolves with the instances that keep this one from founding the ring. */
  async #found(): Promise<string[]> {
    const [link, { holder }] = [this.#link, this]
    const { isUnplaced } = holder.record
    const obstacles = obstaclesToFounding(link, holder.id, isUnplaced)
    if (obstacles.length > 0 || link.host.isUnjoined()) return obstacles // mutant: no-second-founding
    const earlier = link.host
      .view()
      .instances.filter(({ id, versions }) => id !== holder.id && handoverIn(versions) === UNPLACED)
      .map((entry) => ({
        id: entry.id,
        zone: entry.zone,
        tokens: [...entry.tokens],
        member: link.host.memberOf(entry) ?? '',
      }))
    const { replicationFactor, zoneAwareness } = this.#settings
    await found(link, [this.#ownSeat(), ...earlier], { replicationFactor, zoneAwareness }, isUnplaced, (layout) => {
      holder.record.filled = { lineage: layout.lineage, since: 0 }
      holder.isChecked = true
      link.set(layout)
    })
    return []
  }

  #ownSeat(): Omit<Seat, 'since' | 'isLacking'> {
    const { id } = this.holder
    const tokens = [...(this.#link.host.view().instance(id)?.tokens ?? [])]
    return { id, zone: this.#settings.zone, tokens, member: this.#link.host.name }
  }

  /**
   * Asks the other instances whether this one has run since its volume was written. It serves only after an answer, and
   * asks those that are stopped when they return.
   */
  async #check(signal: AbortSignal): Promise<void> {
    const [link, { holder }] = [this.#link, this]
    if (!holder.hasData) return
    const { isChecked, record } = holder
    const others = link.layout!.seats.flatMap(({ id }) => (id === holder.id ? [] : [id]))
    if (!isChecked)
      this.#volume ??= {
        savedGeneration: record.generation,
        ownGeneration: Number.POSITIVE_INFINITY,
        unasked: new Set(others),
      }
    const asked = isChecked ? others.filter((id) => this.#volume?.unasked.has(id) && link.routeTo(id)) : others
    if (isChecked && asked.length === 0) return
    let answerCount = 0
    const ended = new AbortController()
    const ask = async (id: string): Promise<void> => {
      if (!this.#learn(id, await link.hello(id, { from: holder.id }))) return
      if (++answerCount === 1) void pause(link.host.system, CHECK_WAIT_MS, ended.signal).then(() => ended.abort())
    }
    const stopListening = whenAborted(signal, () => ended.abort())
    await Promise.race([
      Promise.all(asked.map(ask)),
      new Promise((resolve) => whenAborted(ended.signal, () => resolve(null))),
    ])
    stopListening()
    ended.abort()
    if (isChecked) return
    // Alone, it is no quorum anyway.
    holder.isChecked = answerCount > 0 || others.length === 0 || link.placement?.quorum === 1
    if (holder.isChecked && holder.hasData) await this.#compare(true).catch(() => {})
  }

  /** Notes the generation that another instance knows of this one. Returns whether it has answered. */
  #learn(id: string, answer: { readonly generation: number } | undefined): boolean {
    if (answer === undefined) return false
    const [{ record }, volume, { generation }] = [this.holder, this.#volume, answer]
    const isOld = volume !== undefined && generation > volume.savedGeneration && generation < volume.ownGeneration
    if (isOld) record.filled = null // mutant: old-volume
    record.generation = Math.max(record.generation, generation)
    volume?.unasked.delete(id)
    return true
  }

  /** Compares layouts with other instances, and tells them the volume's generation. */
  async #compare(withAll: boolean): Promise<void> {
    const [link, { holder }] = [this.#link, this]
    const { record } = holder
    const others = (link.layout?.seats ?? []).flatMap(({ id }) => (id === holder.id ? [] : [id]))
    // The clock keeps it above the generations of a lost volume, which a stopped instance may remember.
    const raised = Math.max(record.generation + 1, Math.floor(link.host.system.wallNow()))
    if (holder.isChecked && (withAll || holder.hasServed)) record.generation = raised
    if (holder.isChecked && this.#volume) this.#volume.ownGeneration = Math.min(this.#volume.ownGeneration, raised)
    holder.hasServed = false
    const { generation } = record
    await holder.save()
    const asked = link.sample(others, withAll ? others.length : PEERS_PER_ROUND)
    const ended = new AbortController()
    const isDone = Promise.all(
      asked.map(async (id) => this.#learn(id, await link.hello(id, { from: holder.id, generation }))),
    )
    await Promise.race([isDone, pause(link.host.system, CHECK_WAIT_MS, ended.signal)]).finally(() => ended.abort())
    await holder.save()
  }

  /** Repairs what a crash, a partition or a failed hook has left unfinished. */
  async #runRoutine(signal: AbortSignal): Promise<void> {
    const [link, { holder }] = [this.#link, this]
    const { host } = link
    let roundAtMs = host.system.now() + ROUND_MS * host.system.random()
    let wake = new AbortController()
    const stops = [host.watch(() => wake.abort()), whenAborted(signal, () => wake.abort())]
    while (!signal.aborted) {
      wake = new AbortController()
      const isRound = host.system.now() >= roundAtMs
      if (isRound) roundAtMs = host.system.now() + ROUND_MS
      const hasFailed = await this.#repair(isRound, signal).then(
        () => false,
        (error: unknown) => !signal.aborted && this.#report(error),
      )
      const isBusy = hasFailed || link.layout?.move || !holder.isChecked || !holder.hasData
      await pause(host.system, hasFailed ? BUSY_MS : MIN_PAUSE_MS, signal, false)
      await link.pause(isBusy ? BUSY_MS : roundAtMs - host.system.now(), wake.signal, false)
    }
    for (const stop of stops) stop()
  }

  async #repair(isRound: boolean, signal: AbortSignal): Promise<void> {
    const [link, { holder }] = [this.#link, this]
    const { record } = holder
    await this.#greetRivals()
    if (record.isUnplaced) await this.#found()
    await this.#check(signal)
    if (!this.hasKeys) await this.#acquire(signal)
    await this.#show(InstanceState.ACTIVE)
    if (link.layout?.move) await checkMove(link, link.layout)
    if (link.layout?.move) await link.refresh()
    await this.#spread(signal)
    await holder.dropSurplus()
    if (isRound) await this.#compare(false)
    if (isRound || this.#replaced.length > 0) await this.#removeDead(this.#settings.forgetAfterMs, signal)
  }

  /** The instances that are removed as soon as they are dead. */
  get #replaced(): readonly string[] {
    const silent = this.#silentAtJoin
    return silent && this.#link.host.system.now() < silent.untilMs ? silent.ids : []
  }

  /** Settles which lineage is the ring, if the entries show another. */
  async #greetRivals(): Promise<void> {
    const link = this.#link
    const lineage = link.layout?.lineage
    const isRival = ({ versions }: InstanceView): boolean => (lineageIn(versions) ?? lineage) !== lineage
    const rivals = link.host.view().instances.flatMap((entry) => (isRival(entry) ? [entry.id] : []))
    await Promise.all(link.sample(rivals, PEERS_PER_ROUND).map((rival) => link.greet(rival)))
  }

  /** Has the replicas copy the data that the instance had before it got its seat. */
  async #spread(signal: AbortSignal): Promise<void> {
    const { holder } = this
    const isNeeded = (): boolean => holder.record.mustSpread && holder.hasData && holder.isChecked
    if (!(await runMove(this.#link, { kind: 'spread', id: holder.id, isNeeded, stallMs: JOIN_STALL_MS, signal })))
      return
    holder.record.mustSpread = false
    await holder.save()
  }

  /**
   * Removes the instances that are not kept and have been stopped for a while, since they would return empty. A removal
   * that lacks instances is left for later, or for `forget`.
   */
  async #removeDead(afterMs: number, signal: AbortSignal | undefined): Promise<void> {
    const link = this.#link
    const now = link.host.system.now()
    const isSeated = (id: string): boolean => link.layout !== undefined && seatOf(link.layout, id) !== undefined
    const isLeftOver = ({ id, versions }: InstanceView): boolean =>
      isSeated(id)
        ? !isKept(versions, false) && handoverIn(versions) !== undefined
        : handoverIn(versions) === NO_DATA || (link.layout !== undefined && lineageIn(versions) === link.layout.lineage)
    const isStopped = (entry: InstanceView): boolean =>
      (link.host.isDead(entry) || !entry.isHeartbeatHealthy || entry.state === 'LEAVING') && !link.routeTo(entry.id)
    const stopped = link.host.view().instances.filter((entry) => isLeftOver(entry) && isStopped(entry))
    this.#stoppedSince = new Map(stopped.map(({ id }) => [id, this.#stoppedSince.get(id) ?? now]))
    for (const [id, sinceMs] of this.#stoppedSince) {
      const isNeeded = (): boolean => isSeated(id) && link.routeTo(id) === undefined
      if (isSeated(id) && now - sinceMs < afterMs && !this.#replaced.includes(id)) continue
      await runMove(link, { kind: 'leave', id, isNeeded, stallMs: FORGET_STALL_MS, blockedMs: 0, signal }).catch(
        () => {},
      )
      if (!isSeated(id) && link.routeTo(id) === undefined) await link.host.removeEntry(id)
    }
  }

  /** Whether another instance of the layout may have data. One that seems dead may be behind a partition. */
  #hasSuccessor({ seats }: Layout): boolean {
    const link = this.#link
    const hasEnded = (id: string): boolean => {
      const entry = link.host.view().instance(id)
      return entry !== undefined && link.hasEnded(entry) && link.routeTo(id) === undefined
    }
    return seats.some(({ id }) => id !== this.holder.id && !hasEnded(id))
  }

  /** The only instance of a ring waits for one that is joining, as in a deploy that starts the new process first. */
  async #awaitJoiners(signal: AbortSignal | undefined): Promise<void> {
    const link = this.#link
    const untilMs = link.host.system.now() + LEAVE_STALL_MS
    const isJoiner = ({ id, state }: InstanceView): boolean =>
      id !== this.holder.id && state === 'PENDING' && link.routeTo(id) !== undefined
    const isAlone = (): boolean => this.holder.hasData && !this.#hasSuccessor(link.layout!)
    const mayWait = (): boolean => !signal?.aborted && link.host.system.now() < untilMs
    while (isAlone() && link.layout!.seats.length === 1 && link.host.view().instances.some(isJoiner) && mayWait())
      await link.pause(MIN_PAUSE_MS, signal)
  }

  #show(state: number): Promise<void> {
    const before = this.#shown
    this.#shown = `${state} ${this.mark} ${this.holder.seat?.since}`
    return before === this.#shown ? Promise.resolve() : this.#entry.show(state).catch(() => {})
  }

  #report(error: unknown): true {
    const fields = { ring: this.#link.key, instance: this.holder.id, error: messageOf(error) }
    this.#warnings.warn(codeOf(error) ?? '', 'this instance could not move its data, and tries again', {
      ...fields,
      code: 'HEARSAY_RING_MOVE_FAILED',
    })
    return true
  }

  #blocked(obstacles: readonly string[]): RingError {
    const reason = this.#link.host.isUnjoined()
      ? 'its member has not reached a seed. Check the seeds, the label and the encryption keys'
      : `the instances that have its data are stopped or unreachable (${obstacles.join(', ')}). Start them, or give up their data with ring.forget(id, { acceptLoss: true })`
    return new RingError(
      'MOVE_BLOCKED',
      `${shown(this.holder.id)} has not joined the ring ${this.#link.key}, because ${reason}`,
    )
  }
}
