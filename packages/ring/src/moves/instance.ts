/** The life of an instance with `handover`: how it gets its data, keeps its place, and hands the data over. */
import { codeOf, pause, shown, TimeLimit, whenAborted } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { InstanceState } from '../instances/instance-desc.ts'
import { HANDOVER_COMPONENT, handoverIn, LISTED_COMPONENT, lineageIn, NO_DATA } from '../instances/marks.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import { Absences } from './absences.ts'
import { doubtOfSeeds, found, obstaclesToFounding } from './founding.ts'
import type { Holder } from './holder.ts'
import { type Layout, moversOf, type Seat, seatOf } from './layout.ts'
import type { RingLink } from './link.ts'
import { checkMove, runMove, stoppedInstances } from './mover.ts'
import { Removals } from './removals.ts'
import { STALLED_HOOK_MS } from './timed-hooks.ts'
import { PEERS_PER_ROUND, VolumeCheck } from './volume-check.ts'

/** How long a join may go without progress. Other instances may still be starting. */
export const JOIN_STALL_MS = 60_000
/** How long a leave may go without progress. An orchestrator usually kills the process after 30 s. */
export const LEAVE_STALL_MS = 15_000
/** Interval at which an instance compares layouts with a few others, and raises its generation if it has served. */
const ROUND_MS = 15_000
/** Interval of the routine while another instance is stopped, which its seeds' list may drop. */
const STOPPED_MS = 3000
/** How long a first start may wait before that is reported. DNS takes up to 30 s to list a new pod. */
const FOUNDING_REPORT_MS = 45_000
/** How long an instance that may not found a ring waits for another to do so, before it asks for `mayFound`. */
const UNSTATED_WAIT_MS = 2000
/** How long a ring may have fewer copies than before until that is reported. A deploy or a full stop takes less. */
const FEW_COPIES_MS = 60_000
/** Interval of the routine while something is unfinished, and its minimum. */
const BUSY_MS = 500
const MIN_PAUSE_MS = 50

const NAME_FOUNDER =
  "name the one instance that may start an empty ring, as in join({ keepOnLeave: true, handover, mayFound: name === 'store-0' })"
const PENDING_ENDINGS =
  'instances that its seeds no longer list may still be serving. It gives them up after ten minutes, or at once with ring.forget(id, { acceptLoss: true })'

/** The instance's entry, which shows others what it is doing. */
export interface EntryPort {
  /** Resolves when the entry has this state, and the instance's current marks and tokens. */
  show(state: number): Promise<void>
}

export interface InstanceSettings extends Pick<Layout, 'replicationFactor' | 'zoneAwareness'> {
  readonly zone: string
  /** See `JoinOptions.mayFound`. */
  readonly mayFound: boolean | undefined
  /** Resolves when no call of `drop` from an earlier join of this instance is running. */
  readonly earlierDrop: Promise<unknown> | undefined
  /** How long a dead instance that is not kept stays, unless another joins or leaves. */
  readonly forgetAfterMs: number
}

export class MovingInstance {
  // Invariant: at most one of the join, the routine and the leave is running a move.
  readonly holder: Holder
  readonly #link: RingLink
  readonly #settings: InstanceSettings
  readonly #volume: VolumeCheck
  readonly #removals: Removals
  readonly #absences: Absences
  #entry!: EntryPort
  #stopRoutine = new AbortController()
  #routine: Promise<unknown> = Promise.resolve()
  #shown: string | undefined
  /** When the instance would have founded the ring, if it had `mayFound`. */
  #ringlessSinceMs: number | undefined
  /** The drop whose failure will be reported, although the routine does not wait for it. */
  #watchedDrop: Promise<void> | undefined
  /** Set when the last instance of a ring leaves, and its data ends with its process. */
  #hasEnded = false

  constructor(link: RingLink, holder: Holder, settings: InstanceSettings) {
    this.holder = holder
    this.#link = link
    this.#settings = settings
    this.#volume = new VolumeCheck(link, holder)
    this.#removals = new Removals(link, settings.forgetAfterMs)
    this.#absences = new Absences(link, holder)
  }

  /** The items of the entry that say which data the instance has, and which list has had its address. */
  get marks(): (readonly [bigint, bigint])[] {
    const { hasData, record } = this.holder
    const { ownMark } = this.#link.endings
    const data = [HANDOVER_COMPONENT, hasData && !this.#hasEnded ? BigInt(record.layout!.lineage) : NO_DATA] as const
    return ownMark === undefined || record.isKept ? [data] : [data, [LISTED_COMPONENT, ownMark]]
  }

  get hasKeys(): boolean {
    return this.holder.hasData
  }

  /** Whether the ring counts on this instance, so that its entry has to stay. */
  get isSeated(): boolean {
    return this.holder.seat !== undefined || (this.holder.record.mustSpread && this.holder.record.isKept)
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
      await this.#awaitEarlierDrop()
      // A volume can turn out to be old, or the instance to have been removed in its absence.
      do await this.#acquire(signal).then(() => this.#volume.checkAtStart(signal))
      while (!this.hasKeys)
      await this.#greetRivals()
      if (this.#removals.isReplacing) await this.#removals.removeExpired(signal)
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
      // If another founding wins meanwhile, the instance's data has to reach that ring first.
      for (let lineage: number | undefined; lineage !== link.layout?.lineage;) {
        if (holder.record.mustSpread && !holder.hasData && link.layout) await this.#acquire(signal) // mutant: spread-before-leave
        lineage = link.layout?.lineage
        await this.#spread(signal)
        if (holder.hasData) await this.#removals.removeStopped(signal)
        // A kept entry that is LEAVING means that its instance has stopped, and callers would skip it.
        const onTurn = (): void => void (holder.record.isKept || this.#show(InstanceState.LEAVING))
        // The others may have left meanwhile, and made this instance the last.
        do
          await runMove(link, {
            kind: 'leave',
            id: holder.id,
            isOwn: true,
            isNeeded,
            onTurn,
            stallMs: LEAVE_STALL_MS,
            signal,
          })
        while (await this.#awaitJoiners(signal))
      }
    } catch (error) {
      holder.isLeaving = false
      this.#routine = this.#runRoutine(this.#stopRoutine.signal)
      throw error
    }
    this.#hasEnded = link.layout?.seats.length === 1 && holder.hasData && !holder.record.isKept
  }

  /**
   * Deletes the keys that the instance has lost, and goes on without a hook that takes long, since others have them.
   * Rejects with {@link RingError} HOOK_FAILED.
   */
  async dropSurplus(): Promise<void> {
    if (await new TimeLimit(this.#link.host.system, STALLED_HOOK_MS).allows(this.holder.dropSurplus())) return
    this.#noteSlowDrop(0)
  }

  /** Ends the routine, and tells the others the volume's last generation. */
  async stop(): Promise<void> {
    await this.#interrupt()
    if (this.holder.hasData) await this.#volume.compare(true).catch(() => {})
  }

  close(): Promise<void> {
    this.#stopRoutine.abort()
    for (const what of ['join', 'drop', 'copies']) this.#link.waits.end(`${what} ${this.holder.id}`)
    this.#removals.close()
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
    const { system } = link.host
    const subject = `join ${holder.id}`
    let wasFirstStart: boolean | undefined
    try {
      for (let untilMs = system.now() + JOIN_STALL_MS; !this.hasKeys;) {
        signal.throwIfAborted()
        this.#volume.reset()
        await this.#show(InstanceState.PENDING)
        await link.refresh()
        if (link.layout && (await this.#isAbandoned(link.layout))) link.set(undefined)
        // The tombstone of an earlier process hides the entry and its tokens until the next heartbeat.
        const hasTokens = this.#ownSeat().tokens.length > 0
        const obstacle = link.layout || !hasTokens ? undefined : await this.#found()
        if (link.layout && !this.hasKeys)
          await this.#fill(link.layout, signal).catch((error: unknown) => this.#waitForEndings(error))
        if (this.hasKeys) break
        const reason =
          obstacle ??
          (link.endings.isPending ? PENDING_ENDINGS : 'it has not learned of a running instance. Check the network')
        const message = `${shown(holder.id)} has not joined the ring ${link.key}, because ${reason}`
        if (link.endings.isPending) untilMs = system.now() + JOIN_STALL_MS
        if (system.now() > untilMs) throw new RingError('MOVE_BLOCKED', message)
        const isFirstStart =
          link.endings.lists?.every(({ unjoined }) => unjoined.length === 0) &&
          obstaclesToFounding(link, holder.id).length === 0
        // Members that DNS has just listed get the whole time to join.
        if (wasFirstStart && !isFirstStart) link.waits.end(subject)
        wasFirstStart = isFirstStart
        if (obstacle || link.endings.isPending)
          link.waits.note(subject, message, isFirstStart ? FOUNDING_REPORT_MS : undefined)
        await link.pause(MIN_PAUSE_MS + BUSY_MS * system.random(), signal)
      }
    } finally {
      link.waits.end(subject)
    }
    if (holder.isChecked) await this.#volume.compare(true)
    await this.#show(InstanceState.ACTIVE)
  }

  /** A join outlasts instances that are about to end. */
  #waitForEndings(error: unknown): void {
    if (codeOf(error) !== 'MOVE_BLOCKED' || !this.#link.endings.isPending) throw error
  }

  /** That call could delete what the instance is about to copy. */
  async #awaitEarlierDrop(): Promise<void> {
    const { earlierDrop } = this.#settings
    if (
      earlierDrop === undefined ||
      (await new TimeLimit(this.#link.host.system, JOIN_STALL_MS, this.#stopRoutine.signal).allows(earlierDrop))
    )
      return
    throw new RingError('MOVE_FAILED', `${this.#slowDrop}. Fix the hook, or restart the process`)
  }

  get #slowDrop(): string {
    return `the hook handover.drop of ${shown(this.holder.id)} in the ring ${this.#link.key} has not returned`
  }

  #noteSlowDrop(afterMs?: number): void {
    this.#link.waits.note(`drop ${this.holder.id}`, this.#slowDrop, afterMs)
  }

  async #fill({ lineage, replicationFactor, zoneAwareness }: Layout, signal: AbortSignal): Promise<void> {
    const [link, { holder }, settings] = [this.#link, this, this.#settings]
    if (replicationFactor !== settings.replicationFactor || zoneAwareness !== settings.zoneAwareness)
      throw new RingError(
        'OPTION_INVALID',
        `the ring ${link.key} has replicationFactor ${replicationFactor} and zoneAwareness ${zoneAwareness}. Share one defineRing() between all programs, and change its settings through a second ring`,
      )
    const kind = this.#kindAfterAbort()
    // mutant: new-zone
    if (kind === 'refill' && holder.seat!.zone !== settings.zone && link.layout!.seats.length > 1) {
      // Its keys would have two copies in one zone.
      const isNeeded = (): boolean => holder.seat !== undefined && !holder.hasData
      return void (await runMove(link, { kind: 'leave', id: holder.id, isNeeded, stallMs: JOIN_STALL_MS, signal }))
    }
    const seat = { ...(kind === 'refill' ? holder.seat! : this.#ownSeat()), member: link.host.name }
    if (seat.tokens.length === 0) return
    if (kind === 'join') await this.#removals.removeStopped(signal)
    const checkAtMs = link.host.system.now() + BUSY_MS
    await runMove(link, {
      kind,
      id: holder.id,
      seat,
      isOwn: kind === 'join',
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
    if (kind === 'join' && holder.hasData) await this.#removals.noteSilent()
  }

  /** A join of this instance's previous process may still be in the layout. */
  #kindAfterAbort(): 'join' | 'refill' {
    const move = this.#link.layout?.move
    return this.holder.seat && !(move?.kind === 'join' && moversOf(move).includes(this.holder.id)) ? 'refill' : 'join'
  }

  /** Whether no instance of the layout has data any more: all have restarted empty, or the last one has left. */
  async #isAbandoned(layout: Layout): Promise<boolean> {
    const link = this.#link
    if (layout.seats.some(({ id }) => link.routeTo(id) === undefined)) await link.endings.refresh()
    if (link.holdersOf(layout.lineage).length > 0) return false
    const isEmpty = async ({ id }: Seat): Promise<boolean> => {
      const answer = await link.greet(id)
      const entry = link.host.view().instance(id)
      if (answer) return answer.state === 'empty'
      return entry
        ? handoverIn(entry.versions) === NO_DATA || link.endings.hasEnded(entry)
        : link.routeTo(id) === undefined
    }
    return (await Promise.all(layout.seats.map(isEmpty))).every(Boolean) && link.layout === layout
  }

  /** Founds the ring, or resolves with what keeps this instance from doing so. */
  async #found(): Promise<string | undefined> {
    const [link, { holder }] = [this.#link, this]
    const { host, endings } = link
    const { replicationFactor, zoneAwareness, mayFound } = this.#settings
    await endings.refresh()
    const obstacles = obstaclesToFounding(link, holder.id)
    const stopped = obstacles.filter((id) => link.routeTo(id) === undefined)
    if (endings.isPending) return PENDING_ENDINGS
    if (obstacles.length > 0) return stopped.length > 0 ? stoppedInstances(stopped) : undefined
    // mutant: may-not-found
    if (mayFound === false)
      return 'no instance has founded the ring, and this one has mayFound: false. Start the one that may, or one that has data'
    // A volume that is attached late is in no list.
    const mustAsk = mayFound === undefined && holder.record.isKept && host.hasSeeds()
    if (mustAsk && host.isUnjoined())
      return `its member has not reached a seed. Check the seeds. For a first start, ${NAME_FOUNDER}`
    const doubt = mayFound || mustAsk ? undefined : doubtOfSeeds(link)
    if (doubt !== undefined) return doubt // mutant: no-second-founding
    const ended = host
      .view()
      .instances.filter(({ id, versions }) => id !== holder.id && lineageIn(versions) !== undefined)
    let isAsking = false
    await found(link, this.#ownSeat(), { replicationFactor, zoneAwareness }, (layout) => {
      isAsking = mustAsk
      if (mustAsk) return
      holder.record.filled = { lineage: layout.lineage, since: 0 }
      holder.isChecked = true
      link.set(layout)
      if (ended.length > 0)
        endings.reportLoss(
          ended.map(({ id }) => id),
          1,
        )
    })
    if (!isAsking) return undefined
    this.#ringlessSinceMs ??= host.system.now()
    if (host.system.now() - this.#ringlessSinceMs < UNSTATED_WAIT_MS) return undefined
    throw new RingError(
      'OPTION_INVALID',
      `mayFound: ${shown(holder.id)} has found no ring ${link.key}, and cannot tell a first start from volumes that are late: ${NAME_FOUNDER}`,
    )
  }

  #ownSeat(): Omit<Seat, 'since' | 'isLacking'> {
    const { id } = this.holder
    const tokens = [...(this.#link.host.view().instance(id)?.tokens ?? [])]
    return { id, zone: this.#settings.zone, tokens, member: this.#link.host.name }
  }

  /** Finishes what a crash, a partition or a failed hook has left unfinished. */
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
      let hasFailed = false
      await this.#tend(isRound, signal).catch((error: unknown) => {
        hasFailed = !signal.aborted
        if (hasFailed) link.reportFailure(holder.id, error)
      })
      const isBusy = hasFailed || link.layout?.move || !holder.isChecked || !holder.hasData
      await pause(host.system, hasFailed ? BUSY_MS : MIN_PAUSE_MS, signal, false)
      const isWatching = this.#removals.hasStopped || this.#absences.hasAny || link.endings.awaitsListing
      const idleMs = Math.min(roundAtMs - host.system.now(), isWatching ? STOPPED_MS : ROUND_MS)
      await link.pause(isBusy ? BUSY_MS : idleMs, wake.signal, false)
    }
    for (const stop of stops) stop()
  }

  async #tend(isRound: boolean, signal: AbortSignal): Promise<void> {
    const [link, { holder }] = [this.#link, this]
    this.#absences.observe()
    await this.#greetRivals()
    await this.#volume.check(signal)
    if (!this.hasKeys) await this.#acquire(signal)
    if (!holder.record.isKept && (link.endings.awaitsListing || (isRound && link.endings.mayBeListed)))
      await link.endings.refresh()
    await this.#show(InstanceState.ACTIVE)
    if (link.layout?.move) await checkMove(link, link.layout)
    if (link.layout?.move) await link.refresh()
    await this.#spread(signal)
    if (isRound) await this.#volume.compare(false)
    await this.#removals.tend(isRound, signal)
    this.#noteCopies()
    const dropping = holder.dropSurplus()
    if (await new TimeLimit(link.host.system, BUSY_MS, signal).allows(dropping))
      return link.waits.end(`drop ${holder.id}`)
    if (dropping !== this.#watchedDrop) void dropping.catch((error: unknown) => link.reportFailure(holder.id, error))
    this.#watchedDrop = dropping
    this.#noteSlowDrop()
  }

  #noteCopies(): void {
    const link = this.#link
    const [subject, count, most] = [
      `copies ${this.holder.id}`,
      link.placement?.copyCount ?? 0,
      link.layout?.copies?.most ?? 0,
    ]
    if (count >= most) return link.waits.end(subject)
    const lacking = link.layout!.zoneAwareness ? 'zones' : 'instances'
    const message = `the ring ${link.key} keeps ${count} of the ${most} copies that it has had of each key. Add ${lacking}`
    link.waits.note(subject, message, FEW_COPIES_MS, 'HEARSAY_RING_FEW_COPIES')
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

  /** Whether another instance of the layout may have data. One that seems dead may be behind a partition. */
  #hasSuccessor({ seats }: Layout): boolean {
    const link = this.#link
    const hasEnded = (id: string): boolean => {
      const entry = link.host.view().instance(id)
      return entry !== undefined && link.endings.hasEnded(entry) && link.routeTo(id) === undefined
    }
    return seats.some(({ id }) => id !== this.holder.id && !hasEnded(id))
  }

  /** The only instance of a ring waits for one that is joining, as in a deploy that starts the new process first. */
  async #awaitJoiners(signal: AbortSignal | undefined): Promise<boolean> {
    const link = this.#link
    const untilMs = link.host.system.now() + LEAVE_STALL_MS
    const isJoiner = ({ id, state }: InstanceView): boolean =>
      id !== this.holder.id && (state === 'PENDING' || state === 'JOINING') && link.routeTo(id) !== undefined
    const isAlone = (): boolean => this.holder.hasData && !this.#hasSuccessor(link.layout!)
    const mayWait = (): boolean => !signal?.aborted && link.host.system.now() < untilMs
    while (isAlone() && link.layout!.seats.length === 1 && link.host.view().instances.some(isJoiner) && mayWait())
      await link.pause(MIN_PAUSE_MS, signal)
    return this.holder.hasData && !isAlone()
  }

  #show(state: number): Promise<void> {
    const before = this.#shown
    this.#shown = `${state} ${this.marks} ${this.holder.seat?.since}`
    return before === this.#shown ? Promise.resolve() : this.#entry.show(state).catch(() => {})
  }
}
