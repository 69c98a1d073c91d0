/** Runs one move: takes the turn, has the data copied, stops the replaced replicas, and commits. */
import { shown } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { handoverIn } from '../instances/marks.ts'
import {
  afterStep,
  type CopyHistory,
  checkedLayout,
  type Layout,
  type Move,
  type Seat,
  type Step,
  WITH_COMPANIONS,
} from './layout.ts'
import { CONTROL_TIMEOUT_MS, Outdated, type RingLink } from './link.ts'
import { Placement, quorumOf, rangesOfGroups } from './placement.ts'
import { copiesOf, missingSources, missingTargets } from './plan.ts'
import type { Progress } from './protocol.ts'
import { seal } from './sealing.ts'
import { Blocked, superviseCopies } from './supervision.ts'
import { type MoveRequest, Turn } from './turn.ts'
import { decide } from './votes.ts'
import { named } from './waits.ts'

/** Interval at which a move checks whether it can go on, unless the layout changes earlier. */
const POLL_MS = 250
/** Pause after a turn that was given up for lack of sources, in which other moves can take theirs. */
const BLOCKED_PAUSE_MS = 1000
/** The pauses of a blocked move grow up to this, because each attempt asks every instance. */
const MAX_BLOCKED_PAUSE_MS = 3000
/** How long a hook that has already stalled holds up a move before that is reported. */
const STALL_REPORT_MS = 10_000
/** How long a ring has had a number of copies before it reports having fewer. */
const LASTING_COPIES_MS = 60_000
/** How long a finished move waits for the other instances to drop what they have lost. */
const SETTLE_TIMEOUT_MS = 5000

/**
 * Resolves with whether the move was committed for this call. Rejects with {@link RingError} MOVE_FAILED, MOVE_BLOCKED or
 * MOVE_UNSUPPORTED, after which the ring is as it was.
 */
export async function runMove(link: RingLink, request: MoveRequest): Promise<boolean> {
  const mover = new Mover(link, request)
  link.driving.set(mover.move.run, { items: 0, bytes: 0, share: 0 })
  if (request.isOwn) link.wishes.set(request.id, () => mover.turn.wish)
  try {
    return await mover.run()
  } finally {
    link.driving.delete(mover.move.run)
    if (request.isOwn) link.wishes.delete(request.id)
    link.waits.end(mover.subject)
    if (link.layout?.move?.run === mover.move.run) await mover.abort(link.layout)
  }
}

/** Aborts the layout's move if its driver has stopped running it. Resolves with the progress of one that runs. */
export async function checkMove(link: RingLink, layout: Layout): Promise<Progress | undefined> {
  const { driver, run } = layout.move!
  const progress = link.host.isLive(driver) ? await link.callMember(driver, 'driving', { run }).catch(() => {}) : null
  if (progress === null) {
    await decide(link, layout, { kind: 'abort', stamp: link.randomId() })
    if (link.layout !== layout) void announce(link, 'hello')
  }
  return progress ?? undefined
}

/** Tells the layout to every running instance. Resolves with the ids of those that have it. */
async function announce(link: RingLink, op: 'hello' | 'settle'): Promise<string[]> {
  const { layout, host } = link
  const entries = host.view().instances.filter(({ versions }) => handoverIn(versions) !== undefined)
  const ids = [...new Set([...entries, ...(layout?.seats ?? [])].map(({ id }) => id))]
  const time = { timeoutMs: op === 'settle' ? SETTLE_TIMEOUT_MS : CONTROL_TIMEOUT_MS }
  const tell = (id: string): Promise<boolean> =>
    link.call(id, op, {}, layout, time).then(
      () => true,
      (error: unknown) => error instanceof Outdated,
    )
  const results = await Promise.all(ids.map(tell))
  return ids.filter((_, at) => results[at])
}

/** Names the instances that a move lacks. Giving up an instance is a remedy only if it does not answer. */
async function reasonOfBlock(link: RingLink, missing: readonly string[]): Promise<string> {
  const answers = await link.poll(missing)
  const [silent, running] = [missing.filter((id) => !answers.has(id)), missing.filter((id) => answers.has(id))]
  if (silent.length > 0) return stoppedInstances(silent)
  return `it needs instances that run, but lack their data, hang in a hook or cannot write their dataDir (${named(running)}). See their logs, and restart them with their volumes. If a volume is lost, stop its instance`
}

export const stoppedInstances = (ids: readonly string[]): string =>
  `it needs instances that are stopped or unreachable (${named(ids)}). Start them, or give up their data with ring.forget(id, { acceptLoss: true })`

class Mover {
  move: Move
  readonly turn: Turn
  /** Identifies the move among the waits of the ring. */
  readonly subject: string
  readonly #link: RingLink
  readonly #request: MoveRequest
  readonly #startedAtMs: number
  #progressAtMs: number
  /** Since when the move has lacked instances. Copying the same keys again is no progress then. */
  #blocked: { readonly sinceMs: number; readonly reason: string } | undefined
  /** Set if the move accepts a loss because these instances have no data any more. */
  #gone: readonly string[] | undefined
  /** The fraction of the keys whose writes may be lost, and the replicas that had them. */
  #loss: { readonly share: number; readonly ids: readonly string[] } | undefined
  /** Whether another instance's move has included this one. */
  #wasCompanion = false
  /** The stamp of the commit that was proposed last, which another proposer may complete. */
  #commit: { readonly stamp: number; readonly epoch: number } | undefined

  constructor(link: RingLink, request: MoveRequest) {
    const { kind, id, acceptsLoss = false } = request
    this.#link = link
    this.#request = request
    this.#startedAtMs = link.host.system.wallNow()
    this.#progressAtMs = link.host.system.now()
    this.move = { kind, id, acceptsLoss, driver: link.host.name, run: link.randomId() }
    this.turn = new Turn(link, request, this.move.run)
    this.subject = `move ${id}`
  }

  async run(): Promise<boolean> {
    const link = this.#link
    const { isNeeded, signal } = this.#request
    for (let { layout } = link; layout; { layout } = link) {
      const isOwn = layout.move?.run === this.move.run
      const isCommitted = layout.stamp === this.#commit?.stamp && layout.epoch === this.#commit.epoch
      // Once its last instance is removed, a ring has no voter for any step, and has to be founded anew.
      if (isCommitted || layout.seats.length === 0 || (!isOwn && !isNeeded(layout))) return this.#finish()
      this.#assertMayGoOn()
      try {
        if (isOwn) await this.#carryOut(layout)
        else if (layout.move) await this.#awaitTurn(layout)
        else await this.#begin(layout)
      } catch (error) {
        if (error instanceof Outdated) continue
        if (!(error instanceof Blocked)) throw error
        if (isOwn) await this.abort(layout)
        if (this.turn.dismissCompanions(error.missing) || (await this.#acceptsEndings(error.missing))) continue
        const reason = await reasonOfBlock(link, error.missing)
        const sinceMs = this.#blocked?.sinceMs ?? link.host.system.now()
        this.#blocked = { sinceMs, reason }
        this.turn.wasBlocked = true
        this.#noteWait(reason)
        if (link.layout === layout || isOwn) this.#assertMayGoOn()
        const pauseMs = Math.min((link.host.system.now() - sinceMs) / 4, MAX_BLOCKED_PAUSE_MS)
        await link.pause(Math.max(pauseMs, isOwn ? BLOCKED_PAUSE_MS : POLL_MS), signal)
        // Those that are missing may have left since.
        await link.refresh()
      }
    }
    return false
  }

  async abort(layout: Layout): Promise<void> {
    await decide(this.#link, layout, { kind: 'abort', stamp: this.#link.randomId() }, this.move.acceptsLoss)
    if (this.#link.layout === layout) return
    this.#link.counters.movesAborted++
    await announce(this.#link, 'hello')
  }

  /** The decision must outlive this member, which may be about to exit, and whose vote it may otherwise depend on. */
  async #finish(): Promise<boolean> {
    const link = this.#link
    const isCarried = this.#wasCompanion && this.move.kind === 'leave'
    if (this.#commit === undefined && !isCarried) return this.#wasCompanion
    if (this.#loss && this.#loss.share > 0) link.endings.reportLoss(this.#loss.ids, this.#loss.share)
    for (;;) {
      const told = await announce(link, 'settle')
      const running = link.layout?.seats.filter(({ id }) => link.routeTo(id) !== undefined) ?? []
      if (running.length === 0 || running.some(({ id }) => told.includes(id))) break
      this.#assertMayGoOn()
      await link.pause(POLL_MS, this.#request.signal)
    }
    if (!isCarried) link.counters.movesCompleted++
    return true
  }

  async #begin(layout: Layout): Promise<void> {
    const link = this.#link
    const { seat } = this.#request
    this.#assertAllHaveHooks()
    const companions = this.move.acceptsLoss ? [] : await this.turn.companionsIn(layout)
    if (link.layout !== layout) return
    if (companions === undefined) {
      this.#progressed()
      await link.pause(POLL_MS, this.#request.signal)
      return link.layout === layout ? link.refresh() : undefined
    }
    const placed = (each: NonNullable<typeof seat>): Seat => ({ ...each, since: 0, isLacking: true })
    const alone: Step = { kind: 'begin', move: this.move, seat: seat ? placed(seat) : null, stamp: link.randomId() }
    const step: Step =
      companions.length === 0
        ? alone
        : {
            ...alone,
            move: { ...this.move, companions: companions.map(({ id, run }) => ({ id, run })) },
            companions: companions.flatMap((each) => (each.seat ? placed(each.seat) : [])),
            stamp: alone.stamp + WITH_COMPANIONS,
          }
    const placement = Placement.of(checkedLayout(afterStep(layout, step)))
    const copies = copiesOf(placement)
    const isUp = (id: string): boolean => link.routeTo(id) !== undefined
    const absent = [...new Set(copies.map(({ target }) => target))].filter((id) => !isUp(id))
    const missing = [...copies.flatMap((copy) => missingSources(copy, isUp)), ...missingTargets(placement, absent)]
    // A move that cannot finish would only keep the others from their turn.
    if (missing.length > 0 && !this.move.acceptsLoss) throw new Blocked(missing)
    await this.#decide(layout, step)
  }

  async #decide(layout: Layout, step: Step): Promise<void> {
    // An instance that has fallen silent meanwhile still has its vote and its data.
    if (this.#gone && (await this.#link.endings.gone()).length === 0) {
      this.#gone = undefined
      this.move = { ...this.move, acceptsLoss: false }
      if (layout.move?.run === this.move.run) await this.abort(layout)
      if (this.#link.layout === layout && layout.move?.acceptsLoss)
        throw new Blocked([...Placement.of(layout).seats.keys()].filter((id) => !this.#link.routeTo(id)))
      throw new Outdated()
    }
    const silent = await decide(this.#link, layout, step, this.move.acceptsLoss)
    if (silent.length > 0) throw new Blocked(silent)
  }

  /** Lets the move go on without instances whose data is gone for good, if it lacks no others. */
  async #acceptsEndings(missing: readonly string[]): Promise<boolean> {
    const { kind, isOwn } = this.#request
    // An instance that gives its data away would drop what an ended successor has not taken. It waits for the removal.
    if (this.move.acceptsLoss || kind === 'spread' || (kind === 'leave' && isOwn)) return false
    const gone = await this.#link.endings.gone()
    if (gone.length === 0 || !missing.every((id) => gone.includes(id))) return false
    this.#gone = gone
    this.move = { ...this.move, acceptsLoss: true }
    return true
  }

  /** Returns what is lost if a quorum of some keys' replicas has no data to offer. */
  #lossIn({ movedGroups }: Placement): { share: number; ids: string[] } {
    const { kind, id } = this.move
    const gone = new Set([...(this.#gone ?? []), ...(kind === 'refill' ? [id] : [])])
    const lost = movedGroups.filter(
      ({ current }) => current.filter((each) => gone.has(each)).length >= quorumOf(current),
    )
    return { share: rangesOfGroups(lost).share, ids: [...gone].sort() }
  }

  /** Whether the move goes on without a quorum of some key's replicas. */
  #isLossy({ movedGroups, seats }: Placement): boolean {
    const isMissing = (id: string): boolean => seats.get(id)!.isLacking || this.#link.routeTo(id) === undefined
    return (
      this.move.acceptsLoss && movedGroups.some(({ current }) => current.filter(isMissing).length >= quorumOf(current))
    )
  }

  async #awaitTurn(layout: Layout): Promise<void> {
    const link = this.#link
    if (layout.move!.companions?.some(({ run }) => run === this.move.run)) {
      this.#wasCompanion = true
      this.#request.onTurn?.()
    } else if (this.turn.interrupts(layout)) await this.abort(layout) // mutant: leave-interrupts
    if (link.layout !== layout) return
    // That move has its own limit.
    if (await checkMove(link, layout)) this.#progressed()
    else if (this.move.acceptsLoss || this.#hasLostDriver(layout))
      await this.#decide(layout, { kind: 'abort', stamp: link.randomId() })
    if (link.layout !== layout) return
    await link.pause(POLL_MS, this.#request.signal)
    if (link.layout === layout) await link.refresh()
  }

  /** A driver that has ended can take the majority for the abort of its move with it. */
  #hasLostDriver(layout: Layout): boolean {
    return this.#link.layout === layout && !this.#link.host.isLive(layout.move!.driver) // mutant: ended-driver
  }

  async #carryOut(layout: Layout): Promise<void> {
    const placement = Placement.of(layout)
    this.#request.onTurn?.()
    void announce(this.#link, 'hello')
    const absent = await this.#copy(placement)
    await this.#seal(placement) // mutant: release-before-commit
    this.#commit = { stamp: this.#link.randomId(), epoch: layout.epoch + 1 }
    this.#loss = this.#lossIn(placement)
    const copies = this.#copiesAfter(placement)
    await this.#decide(layout, {
      kind: 'commit',
      absent,
      copies,
      stamp: this.#commit.stamp,
      ...(this.#isLossy(placement) && { isLossy: true }),
    })
  }

  #copiesAfter(placement: Placement): CopyHistory {
    const { most = 0, sinceMs = 0 } = placement.layout.copies ?? {}
    const { current, future } = placement.replicasOf(0)
    const hasLasted = this.#startedAtMs - sinceMs >= LASTING_COPIES_MS
    return {
      most: hasLasted ? Math.max(most, current.length) : most,
      sinceMs: future.length === current.length ? sinceMs : this.#link.host.system.wallNow(),
    }
  }

  #copy(placement: Placement): Promise<string[]> {
    const link = this.#link
    return superviseCopies(link, placement, {
      signal: this.#request.signal,
      assertMayGoOn: () => this.#assertMayGoOn(),
      onProgress: () => (this.#progressAtMs = link.host.system.now()),
      onStall: ({ hook, instance }) =>
        this.#noteWait(
          `the hook handover.${hook} of ${instance}${hook === 'read' ? ', or a request handler that it waits for,' : ''} has not returned`,
          STALL_REPORT_MS,
        ),
      failure: (reason) => this.#error('MOVE_FAILED', `${reason}. Fix the hook, and try again`),
    })
  }

  async #seal(placement: Placement): Promise<void> {
    const missing = await seal(this.#link, placement)
    if (this.#link.layout !== placement.layout) throw new Outdated()
    if (missing.length > 0 && !this.move.acceptsLoss) throw new Blocked(missing)
  }

  #noteWait(reason: string, afterMs?: number): void {
    const { kind, id } = this.move
    this.#link.waits.note(
      this.subject,
      `the ${kind} of ${shown(id)} in the ring ${this.#link.key} is waiting, because ${reason}`,
      afterMs,
    )
  }

  #progressed(): void {
    this.#progressAtMs = this.#link.host.system.now()
    this.#blocked = undefined
    this.#link.waits.end(this.subject)
  }

  #assertMayGoOn(): void {
    const { stallMs, blockedMs = stallMs, signal } = this.#request
    if (signal?.aborted) throw this.#error('MOVE_FAILED', 'its time has run out. Allow it more time')
    const now = this.#link.host.system.now()
    // A copy that is under way gets its chance, even if earlier ones lacked instances.
    const isBlocked =
      this.#blocked && this.#link.layout?.move?.run !== this.move.run && now - this.#blocked.sinceMs >= blockedMs
    if (!isBlocked && now - this.#progressAtMs < stallMs) return
    if (this.#blocked === undefined)
      throw this.#error(
        'MOVE_FAILED',
        `it has made no progress for ${stallMs / 1000} s. Check the hooks and the network`,
      )
    throw this.#error('MOVE_BLOCKED', this.#blocked.reason)
  }

  /** Their callers place keys by the entries, and so would read a replica that has dropped its data. */
  #assertAllHaveHooks(): void {
    const { instances } = this.#link.host.view()
    const other = instances.find(
      ({ id, tokens, versions }) => tokens.length > 0 && handoverIn(versions) === undefined && id !== this.move.id,
    )
    if (other) throw unsupported(this.#link.key, other.id)
  }

  #error(code: 'MOVE_FAILED' | 'MOVE_BLOCKED', reason: string): RingError {
    const { kind, id } = this.move
    const subject = `the data of ${shown(id)} was not moved ${kind === 'leave' ? 'out of' : 'into'} the ring`
    return new RingError(code, `${subject} ${this.#link.key}, because ${reason}`)
  }
}

export const SECOND_RING = 'To add or remove the hooks, move the data to a ring with another key'

export const unsupported = (key: string, id: string): RingError =>
  new RingError(
    'MOVE_UNSUPPORTED',
    `no data can move in the ring ${key} while its instance ${shown(id)} has no handover hooks. ${SECOND_RING}, or forget that instance`,
  )
