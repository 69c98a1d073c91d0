/** Runs one history: production contenders on virtual time, a model of the store, and faults between them. */

import { Contender, type ContenderEffect, type ContenderInput } from '@hearsay/lease/src/contender.ts'
import type { Violation } from '@hearsay/simulator'
import { randomFrom } from '../statistics/random.ts'
import { type LeaseCase, SLOWEST, type Step } from './case.ts'
import { type LeaseCounts, LeaseJournal, noCounts } from './laws.ts'
import { type Member, newMember } from './member.ts'
import { ModelResource, ModelStore } from './model-store.ts'

/** Event limit beyond which a history is considered to be in an infinite loop. */
const MAX_EVENTS = 100_000
/** Delay after which `watch.ts` re-establishes a watch. */
const LISTEN_AGAIN_MS = 1000
/** Time allowed for the next holder to take over, in addition to the lease duration. */
const GRACE_MS = 1000
const HANDOVER_MS = 100
/** Length of the steady-state phase, in lease durations. */
const STEADY_LEASES = 2
/** Maximum renewals in the steady-state phase: those of the fastest clock, plus one already in flight. */
const MOST_RENEWALS = 8
/**
 * Maximum requests per waiting contender in the steady-state phase, without change notifications: one per expected
 * expiry.
 */
const MOST_ATTEMPTS = 5
/** Maximum duration of the work in the final handover phase. */
const MOST_WORK_MS = 20
const NEVER = Number.POSITIVE_INFINITY

interface Event {
  readonly at: number
  readonly run: () => void
}

/** Runs a case and returns its first violation, if any. Adds event counts to `counts`. */
export function leaseTrial(each: LeaseCase, counts: LeaseCounts = noCounts()): readonly Violation[] {
  counts.evaluations['no-exception']!++
  try {
    return new History(each, counts).run()
  } catch (error) {
    const what = error instanceof Error ? (error.stack ?? error.message) : String(error)
    return [{ checker: 'no-exception', atMs: 0, node: undefined, what }]
  }
}

class History {
  readonly #case: LeaseCase
  readonly #journal: LeaseJournal
  readonly #random: () => number
  readonly #members: readonly Member[]
  readonly #store: ModelStore
  readonly #resource = new ModelResource()
  /** Pending events, latest first. An array suffices, because there are few at any time. */
  readonly #events: Event[] = []
  #now = 0
  #awayUntil = 0
  #away: Extract<Step, { kind: 'away' }>['how'] = 'silent'
  #isCalm = false
  /**
   * Whether the final handover phase has begun, in which each holder releases the lease at once and stops contending.
   */
  #isLeaving = false
  #freedAt = 0
  #requests = 0
  #lastFence = 0
  #lastWriter = 0

  constructor(each: LeaseCase, counts: LeaseCounts) {
    this.#case = each
    this.#journal = new LeaseJournal(counts)
    this.#random = randomFrom(each.seed)
    this.#members = each.members.map(newMember)
    this.#store = new ModelStore(each.store, (holder) => this.#granted(holder))
  }

  run(): readonly Violation[] {
    const { steps, troubleMs, durationMs } = this.#case
    for (const member of this.#members) this.#after(this.#random() * durationMs, () => this.#begin(member))
    for (const step of steps) this.#after(step.atMs, () => this.#fault(step))
    this.#after(troubleMs, () => this.#calm())
    let events = 0
    while (this.#journal.violations.length === 0 && this.#next()) {
      events++
      if (events > MAX_EVENTS) this.#check('ends', false, undefined, 'the history has no end')
    }
    return this.#journal.violations
  }

  #next(): boolean {
    const event = this.#events.at(-1)
    let at = event?.at ?? NEVER
    let due: Member | undefined
    for (const member of this.#members)
      if (member.deadlineAt < at) {
        at = member.deadlineAt
        due = member
      }
    if (event === undefined) return false
    this.#now = at
    if (due) this.#fire(due)
    else {
      this.#events.pop()
      event.run()
    }
    return true
  }

  #after(delayMs: number, run: () => void): void {
    const at = this.#now + delayMs
    const events = this.#events
    let index = events.length
    while (index > 0 && events[index - 1]!.at <= at) index--
    events.splice(index, 0, { at, run })
  }

  #check(law: Parameters<LeaseJournal['check']>[0], holds: boolean, member: Member | undefined, what: string): void {
    this.#journal.check(law, holds, this.#now, member?.index, what)
  }

  // Processes

  /** Delivers an event to a process, or queues it while the process is paused. */
  #reach(member: Member, run: () => void): void {
    if (this.#now < member.stalledUntil) member.inbox.push(run)
    else run()
  }

  #wake(member: Member): void {
    if (this.#now < member.stalledUntil) return
    this.#arm(member)
    // After a pause, either timers or I/O may run first.
    if (this.#random() < 0.5 && member.deadlineAt <= this.#now) this.#fire(member)
    for (const run of member.inbox.splice(0)) run()
  }

  #begin(member: Member): void {
    if (member.contender || member.isDown || member.isWorking) return
    const { isPreferred, patienceMs } = member.traits
    const contender = new Contender({
      holder: `${member.index}.${++member.terms}`,
      durationMs: this.#case.durationMs,
      isPreferred: () => isPreferred,
      random: this.#random,
    })
    member.contender = contender
    member.holder = `${member.index}.${member.terms}`
    member.isEnding = member.wantsNews = false
    this.#input(member, { kind: 'start' })
    if (patienceMs > 0)
      this.#later(member, contender, patienceMs, () => {
        if (!member.isWorking && !this.#isCalm) this.#end(member)
      })
  }

  /** Schedules `run`, which is skipped if the process has replaced the contender by then. */
  #later(member: Member, contender: Contender, delayMs: number, run: () => void): void {
    this.#after(delayMs, () =>
      this.#reach(member, () => {
        if (member.contender === contender) run()
      }),
    )
  }

  /** Aborts the signal, ends the work and releases the lease. */
  #end(member: Member): void {
    member.isWorking = member.isOpen = false
    member.isEnding = true
    if (member.contender) this.#input(member, { kind: 'end' })
    else this.#beginAgain(member)
  }

  #beginAgain(member: Member): void {
    if (this.#isLeaving) return
    this.#after(this.#isCalm ? 0 : this.#random() * this.#case.durationMs, () => this.#begin(member))
  }

  #input(member: Member, input: ContenderInput | { readonly kind: 'deadline' }): void {
    const { contender } = member
    if (!contender) return
    member.clock = Math.max(member.clock, this.#now * member.traits.rate)
    for (const effect of contender.handle(input, member.clock)) this.#perform(member, contender, effect)
    this.#arm(member)
  }

  #arm(member: Member): void {
    const at = member.contender?.nextDeadline()?.at
    const isStalled = this.#now < member.stalledUntil
    member.deadlineAt = at === undefined || isStalled ? NEVER : Math.max(this.#now, at / member.traits.rate)
  }

  #fire(member: Member): void {
    // Rounding must not make a timer early.
    member.clock = Math.max(member.clock, member.contender?.nextDeadline()?.at ?? 0)
    this.#input(member, { kind: 'deadline' })
  }

  #perform(member: Member, contender: Contender, effect: ContenderEffect): void {
    switch (effect.kind) {
      case 'request':
        this.#ask(member, contender, effect)
        break
      case 'acquired':
        this.#work(member, effect.fence)
        break
      case 'refused':
        // As in `hold.ts`, a contender watches the lease only after it has been refused.
        if (this.#case.store.tells && !member.wantsNews) this.#listen(member, contender)
        member.wantsNews = true
        break
      case 'lost':
        this.#journal.saw('lease lost')
        member.isOpen = false
        if (member.traits.isDeaf && !this.#isCalm) break
        member.isWorking = false
        // `run` releases the lease in case it is still held, and `leader` waits for that release.
        if (this.#random() < 0.5) this.#later(member, contender, 1, () => this.#end(member))
        break
      case 'store-failed':
        // Mirrors the handling of a final store failure in `hold.ts`.
        if (effect.isFinal && !member.isOpen) this.#later(member, contender, 0, () => this.#end(member))
        break
      case 'ended':
        member.contender = undefined
        member.isListening = false
        if (!member.isWorking) this.#beginAgain(member)
        break
    }
  }

  #work(member: Member, fence: number): void {
    const { index, traits } = member
    this.#check('fences-grow', fence > this.#lastFence, member, `fence ${fence} after ${this.#lastFence}`)
    this.#lastFence = fence
    this.#journal.saw('lease held')
    member.isWorking = member.isOpen = true
    member.isListening = false
    if (this.#isLeaving) {
      const waitedMs = this.#now - this.#freedAt
      this.#check('handed-over', waitedMs <= this.#handoverMs, member, `it waited for ${waitedMs} ms`)
      this.#leave(member)
    }
    if (this.#isCalm) return
    const term = member.terms
    const grant = member.answeredGrant
    const isOver = (): boolean => this.#isCalm || !member.isWorking || member.terms !== term
    this.#after(traits.workMs * (0.5 + this.#random()), () =>
      this.#reach(member, () => {
        if (!isOver()) this.#end(member)
      }),
    )
    const write = (): void => {
      if (isOver()) return
      this.#after(this.#delay(member), () => {
        if (!this.#resource.write(fence)) return this.#journal.saw('late write refused')
        this.#check('late-writes', grant >= this.#lastWriter, member, `member ${index} wrote with the fence ${fence}`)
        this.#lastWriter = grant
      })
      this.#after((this.#random() * this.#case.durationMs) / 2, () => this.#reach(member, write))
    }
    write()
  }

  // The store and the network

  #granted(holder: string): void {
    for (const member of this.#members) {
      if (member.holder === holder) continue
      const until = member.contender?.heldUntil
      const hasIt = until !== undefined && this.#now * member.traits.rate < until
      this.#check('one-holder', !hasIt, member, `it holds the lease that ${holder} gets`)
      const isRunning = this.#now > member.stalledUntil
      if (!isRunning && member.isOpen) this.#journal.saw('lease gone during a stall')
      this.#check('signal-first', !(isRunning && member.isOpen), member, `it works, and ${holder} gets the lease`)
    }
  }

  /** Returns the latency of one message. Extra lag never extends past the end of the faults. */
  #delay(member: Member): number {
    const { latencyMs, troubleMs } = this.#case
    const delayMs = latencyMs * (0.3 + 0.7 * this.#random())
    if (this.#now >= member.lagUntil) return delayMs
    return Math.min(delayMs + this.#random() * member.lagMs, Math.max(delayMs, troubleMs - this.#now))
  }

  #news(member: Member, contender: Contender, run: () => void): void {
    const at = this.#now + this.#delay(member)
    member.newsAt = this.#now < member.lagUntil ? at : Math.max(at, member.newsAt)
    this.#later(member, contender, member.newsAt - this.#now, run)
  }

  #ask(member: Member, contender: Contender, effect: Extract<ContenderEffect, { kind: 'request' }>): void {
    const { holder } = member
    const { id, operation } = effect
    const arrive = (): void => {
      this.#requests++
      const isAway = this.#now < this.#awayUntil
      if (isAway && this.#away === 'silent') return
      const input = isAway
        ? ({ kind: 'failed', id, cause: this.#away, isFinal: this.#away === 'unusable' } as const)
        : ({ kind: 'answered', id, state: this.#decide(operation, holder) } as const)
      const { grants } = this.#store
      if (this.#now < member.cutUntil.answers) return this.#journal.saw('answer lost')
      this.#later(member, contender, this.#delay(member), () => {
        member.answeredGrant = grants
        this.#input(member, input)
      })
    }
    if (this.#now < member.cutUntil.requests) return this.#journal.saw('request lost')
    const delayMs = this.#delay(member)
    this.#after(delayMs, arrive)
    if (this.#now >= member.repeatUntil) return
    this.#journal.saw('request doubled')
    this.#after(Math.min(delayMs + this.#random() * member.repeatMs, this.#case.troubleMs - this.#now), arrive)
  }

  #decide(operation: 'acquire' | 'renew' | 'release', holder: string) {
    const { durationMs } = this.#case
    const store = this.#store
    let hasChanged: boolean
    if (operation === 'release') hasChanged = store.release(holder)
    else hasChanged = store[operation](this.#now, holder, durationMs)
    const state = store.state(this.#now)
    if (hasChanged)
      for (const member of this.#members) {
        const { contender } = member
        if (!member.isListening || !contender) continue
        if (this.#now < member.cutUntil.news) this.#journal.saw('news lost')
        else this.#news(member, contender, () => this.#input(member, { kind: 'changed', state }))
      }
    return state
  }

  #listen(member: Member, contender: Contender): void {
    this.#after(this.#delay(member), () => {
      if (member.contender !== contender || member.isWorking) return
      if (this.#now < this.#awayUntil || this.#now < member.cutUntil.requests) {
        this.#after(LISTEN_AGAIN_MS, () => this.#listen(member, contender))
        return
      }
      member.isListening = true
      const state = this.#store.state(this.#now)
      this.#news(member, contender, () => {
        this.#input(member, { kind: 'watching', isWatching: true })
        this.#input(member, { kind: 'changed', state })
      })
    })
  }

  // Faults, and the checks after recovery

  #fault(step: Step): void {
    const until = Math.min(this.#now + step.forMs, this.#case.troubleMs)
    if (until <= this.#now) return
    if (step.kind === 'away') {
      this.#awayUntil = until
      this.#away = step.how
      this.#journal.saw(`store ${step.how}`)
      if (step.how !== 'silent') this.#breakWatches()
      return
    }
    const member = this.#members[step.member]
    if (!member) return
    this.#journal.saw(step.kind)
    if (step.kind === 'cut')
      for (const way of ['requests', 'answers', 'news'] as const) {
        if (step.way === way || step.way === 'all') member.cutUntil[way] = until
      }
    else if (step.kind === 'lag') Object.assign(member, { lagUntil: until, lagMs: step.delayMs })
    else if (step.kind === 'repeat') Object.assign(member, { repeatUntil: until, repeatMs: step.delayMs })
    else if (step.kind === 'stall') {
      if (member.isDown) return
      member.stalledUntil = Math.max(until, member.stalledUntil)
      this.#arm(member)
      this.#after(member.stalledUntil - this.#now, () => this.#wake(member))
    } else this.#crash(member, until)
  }

  #breakWatches(): void {
    for (const member of this.#members) {
      const { contender } = member
      if (!member.isListening || !contender) continue
      member.isListening = false
      this.#news(member, contender, () => {
        this.#input(member, { kind: 'watching', isWatching: false })
        this.#after(LISTEN_AGAIN_MS, () => this.#listen(member, contender))
      })
    }
  }

  #crash(member: Member, until: number): void {
    member.contender = undefined
    member.inbox.length = 0
    member.stalledUntil = 0
    member.deadlineAt = NEVER
    member.isWorking = member.isOpen = member.isListening = false
    member.isDown = true
    this.#after(until - this.#now, () => {
      member.isDown = false
      this.#begin(member)
    })
  }

  /** Starts the fault-free phase, in which every process tries to hold the lease indefinitely. */
  #calm(): void {
    const { durationMs, members } = this.#case
    this.#isCalm = true
    for (const member of this.#members) {
      member.isDown = false
      if (member.isWorking && !member.isOpen) this.#end(member)
      this.#begin(member)
    }
    const soonMs = this.#soonMs
    this.#after(soonMs, () => {
      this.#check('held-soon', this.#holder !== undefined, undefined, 'nobody holds the lease')
      this.#requests = 0
    })
    this.#after(soonMs + STEADY_LEASES * durationMs, () => {
      this.#checkRequests()
      this.#check('held-soon', this.#holder !== undefined, undefined, 'nobody holds the lease any more')
      this.#isLeaving = true
      if (this.#holder) this.#leave(this.#holder)
      this.#after(members.length * (this.#handoverMs + MOST_WORK_MS), () => this.#finish())
    })
  }

  /** Ends the holder's work after a short random delay. */
  #leave(member: Member): void {
    this.#after(this.#random() * MOST_WORK_MS, () => {
      this.#freedAt = this.#now
      this.#end(member)
    })
  }

  #finish(): void {
    for (const member of this.#members) {
      const { contender, isEnding } = member
      this.#check('handed-over', !contender || isEnding, member, 'it still waits for the lease')
      this.#check('ends', !contender, member, 'it is not done with the lease')
    }
    this.#events.length = 0
  }

  get #soonMs(): number {
    return (this.#case.durationMs + GRACE_MS) / SLOWEST + 4 * this.#case.latencyMs
  }

  get #handoverMs(): number {
    return this.#case.store.tells ? HANDOVER_MS + 4 * this.#case.latencyMs : this.#soonMs
  }

  #checkRequests(): void {
    const { durationMs, members, store } = this.#case
    const polls = members.some(({ isPreferred }) => isPreferred) ? (STEADY_LEASES * durationMs) / (1000 * SLOWEST) : 0
    const most = MOST_RENEWALS + (store.tells ? 0 : (members.length - 1) * (MOST_ATTEMPTS + polls))
    this.#check('few-requests', this.#requests <= most, undefined, `${this.#requests} requests, not ${most}`)
  }

  get #holder(): Member | undefined {
    return this.#members.find(({ isOpen }) => isOpen)
  }
}
