/**
 * One call to the replicas of a ring with `handover`. Each request names the caller's layout. A replica with another
 * refuses it, the side that is behind catches up, and the call continues with the responses that it has.
 */
import type { Disarm } from '@hearsay/runtime'
import { type Cancellation, codeOf, isThenable, messageOf, shown, warnOfCallback } from '@hearsay/runtime/internal'
import { type ReplicaFailure, RingError } from '../errors.ts'
import { isMistake } from '../options/ask-instance.ts'
import type { ItemResponse, OnQuorum } from '../requests/replica-call.ts'
import { type Attempt, Callee, indexOfSorted, type Outcome } from './callee.ts'
import { OUTGOING } from './holder.ts'
import { moversOf } from './layout.ts'
import type { RingLink } from './link.ts'
import { type Placement, quorumOf, type Replicas } from './placement.ts'

/** The errors after which the handler has not run. */
const NOT_RUN: readonly unknown[] = ['NOT_OWNER', 'UNKNOWN_MEMBER', 'UNREACHABLE', 'INSTANCE_UNREACHABLE']
/** How long a call that cannot reach a quorum tries stopped replicas again, since news of their restart may be late. */
const GRACE_MS = 2000
/** Interval at which a call that has not settled tries stopped replicas again. */
const RETRY_MS = 100
/**
 * The first pause before a replica that waits for the next layout is asked again. Each further one is twice as long.
 */
const MIN_PAUSE_MS = 2
/** Maximum number of instances in an error message. */
const MAX_NAMED = 10

export interface PlacedRequest {
  /** The name of the request, for messages. */
  readonly name: string
  /** The hashes of the items' keys. Without them, the call is to all instances, or to `instance`. */
  readonly tokens: readonly number[] | undefined
  readonly instance?: string | undefined
  /** Whether the replicas that are still copying a key can do without the request. */
  readonly isRead: boolean
  /** Whether the call needs every replica instead of a quorum. */
  readonly needsAll: boolean
  /** With it, each item is decided by itself. */
  readonly onQuorum: OnQuorum | undefined
  /** With it, only a quorum is asked at first, and the other replicas after this time or a failure. */
  readonly hedgeAfterMs: number | undefined
  readonly startedAtMs: number
  readonly timeoutMs: number
  /** Cancels the requests. */
  readonly cancellation: Cancellation
  /** Sends one instance the items with these indexes. `terms` names the caller's layout. */
  send(to: PlacedTarget, items: readonly number[], timeoutMs: number): Promise<unknown>
}

export interface PlacedTarget {
  readonly id: string
  readonly member: string
  readonly terms: string
}

export interface PlacedResponse {
  readonly instance: string
  readonly answer: unknown
}

type Settlers = Pick<PromiseWithResolvers<PlacedResponse[]>, 'resolve' | 'reject'>

const newCallee = (id: string): Callee => new Callee(id)
const isStopped = ({ outcome }: Attempt): boolean => outcome === 'stopped'

/** Returns a sentence of an error message, or nothing if there is no instance to name. */
const listed = (kind: string, instances: readonly string[]): string =>
  instances.length === 0 ? '' : ` ${kind} instances: ${instances.slice(0, MAX_NAMED).join(', ')}.`

export class PlacedCall {
  // Invariants: an item is sent to an instance again only if its handler has not run, or the instance has had to copy
  // the item's key since. The first `#metCount` of `#replicas` have a quorum, or are decided.
  readonly #link: RingLink
  readonly #request: PlacedRequest
  readonly #callees = new Map<string, Callee>()
  /** In the order of their first responses. */
  readonly #responders: Callee[] = []
  /** With `onQuorum`, whether it has been called for each item. */
  readonly #decided: boolean[] | undefined
  #errors: Map<string, unknown> | undefined
  /** Counts the calls of `#advance`. */
  #pass = 0
  #placement: Placement | undefined
  #replicas: readonly Replicas[] = []
  #metCount = 0
  #rankedCount = 0
  #refusalCount = 0
  #isRecovering = false
  #hasSent = false
  #hasSucceeded = false
  #disarmRetry: Disarm | undefined
  #disarmHedge: Disarm | undefined
  #settle: Settlers | undefined

  constructor(link: RingLink, request: PlacedRequest) {
    this.#link = link
    this.#request = request
    this.#decided = request.onQuorum && request.tokens!.map(() => false)
  }

  /** Resolves with the responses of the current replicas. Writes go on afterwards until every replica has them. */
  run(): Promise<PlacedResponse[]> {
    const { cancellation } = this.#request
    return new Promise((resolve, reject) => {
      this.#settle = { resolve, reject }
      cancellation.listen(() => this.#fail(cancellation.reason))
      this.#advance()
    })
  }

  get #leftMs(): number {
    return this.#request.startedAtMs + this.#request.timeoutMs - this.#link.host.system.now()
  }

  get #hasStopped(): boolean {
    return this.#callees.values().some(({ attempts }) => attempts.some(isStopped))
  }

  /** Whether all items may still reach a quorum, or with `onQuorum`, any that is undecided. */
  get #isPossible(): boolean {
    const decided = this.#decided
    const mayReach = (replicas: Replicas, item: number): boolean => this.#hasQuorum(replicas, item, this.#mayRespond)
    return decided
      ? this.#replicas.some((replicas, item) => !decided[item] && mayReach(replicas, item))
      : this.#replicas.every(mayReach)
  }

  /** Follows the member's layout, sends what is unsent, and settles the call if it is decided. */
  #advance(): void {
    const { placement } = this.#link
    const { cancellation, timeoutMs } = this.#request
    if (cancellation.aborted) return
    // The first pass has the whole time, because requests with the default timeout share one timer.
    const isFirst = this.#pass++ === 0
    const leftMs = isFirst ? timeoutMs : this.#leftMs
    if (placement && placement !== this.#placement) this.#follow(placement)
    // First, because only the items that remain undecided can keep the call waiting.
    if (!isFirst) this.#decide(this.#replicas.keys())
    // Nothing is sent while too few replicas are running, so that the caller can safely try elsewhere.
    const isPossible = placement !== undefined && this.#isPossible
    if (placement && (isPossible || this.#hasSent) && leftMs >= 0) this.#sendUnsent(placement, leftMs)
    if (!this.#settle || this.#succeeds()) return
    if (!isPossible || leftMs < 0) void this.#recover()
    else if (!isFirst && this.#hasStopped) this.#retrySoon()
  }

  #follow(placement: Placement): void {
    const { tokens, instance } = this.#request
    const isOtherLineage = placement.layout.lineage !== this.#placement?.layout.lineage
    this.#placement = placement
    this.#metCount = 0
    const only = instance === undefined ? undefined : [instance]
    this.#replicas = only
      ? [{ current: only, future: only, outgoing: [] }]
      : (tokens?.map((token) => placement.replicasOf(token)) ?? placement.groups)
    for (const { id, attempts } of this.#callees.values())
      for (const attempt of attempts) this.#dropOutdated(id, attempt, isOtherLineage)
    this.#forgetStopped()
  }

  /** Keeps only the items for which a response counts in the member's layout. */
  #dropOutdated(id: string, attempt: Attempt, isOtherLineage: boolean): void {
    const { outcome, items } = attempt
    if (typeof outcome === 'object')
      attempt.items = isOtherLineage ? [] : items.filter((item) => this.#stillCounts(id, item, outcome.epoch))
  }

  /** Whether a response from an earlier epoch counts in the member's layout. */
  #stillCounts(id: string, item: number, epoch: number): boolean {
    const { tokens, instance, isRead } = this.#request
    // A call to one instance is about no keys.
    return instance !== undefined || this.#link.placement!.hasHeldSince(id, epoch, tokens?.[item], isRead)
  }

  #forgetStopped(): void {
    for (const callee of this.#callees.values()) callee.forget(isStopped)
  }

  /** The call may be waiting for a replica that has crashed, while another is already back. */
  #retrySoon(): void {
    this.#disarmRetry ??= this.#link.host.system.arm(RETRY_MS, () => {
      this.#disarmRetry = undefined
      this.#forgetStopped()
      this.#advance()
    })
  }

  #callee(id: string): Callee {
    return this.#callees.getOrInsertComputed(id, newCallee)
  }

  #outcomeOf(callee: Callee, item: number): Outcome | undefined {
    return callee.attemptOf(this.#request.tokens ? item : 0)?.outcome
  }

  #memberOf(callee: Callee): string | undefined {
    if (callee.routedIn !== this.#pass) callee.member = this.#link.routeTo(callee.id)
    callee.routedIn = this.#pass
    return callee.member
  }

  /** Whether enough of an item's current replicas, and for a write of its future ones, pass a test. */
  #hasQuorum({ current, future }: Replicas, item: number, test: (callee: Callee, item: number) => boolean): boolean {
    const { seats } = this.#placement!
    const { instance, isRead, needsAll } = this.#request
    const passes = (id: string): boolean => test.call(this, this.#callee(id), item)
    if (instance !== undefined) return passes(instance) && (!isRead || seats.get(instance)?.isLacking === false)
    const quorum = needsAll ? current.length : quorumOf(current)
    let count = 0
    for (const id of current) if (count < quorum && passes(id) && !seats.get(id)!.isLacking) count++
    if (count < quorum) return false
    // mutant: future-quorum
    return isRead || future === current || future.filter(passes).length >= (needsAll ? future.length : quorumOf(future))
  }

  #mayRespond(callee: Callee, item: number): boolean {
    const outcome = this.#outcomeOf(callee, item)
    return outcome === undefined ? this.#memberOf(callee) !== undefined : outcome !== 'stopped' && outcome !== 'failed'
  }

  #hasResponded(callee: Callee, item: number): boolean {
    return typeof this.#outcomeOf(callee, item) === 'object'
  }

  /** Calls `onQuorum` for those of these items that have reached one. */
  #decide(items: Iterable<number>): void {
    const decided = this.#decided
    if (decided === undefined) return
    try {
      for (const item of items) {
        const replicas = this.#replicas[item]!
        if (!this.#settle || decided[item] || !this.#hasQuorum(replicas, item, this.#hasResponded)) continue
        decided[item] = true
        const result: unknown = this.#request.onQuorum!(item, this.#responsesOf(replicas, item))
        if (isThenable(result)) result.then(undefined, (error) => warnOfCallback('onQuorum', error))
      }
    } catch (error) {
      this.#fail(error)
    }
    if (this.#errors) this.#reportMisses()
  }

  #responsesOf({ current }: Replicas, item: number): ItemResponse[] {
    const responses: ItemResponse[] = []
    for (const id of current) {
      const attempt = this.#callee(id).attemptOf(item)
      if (typeof attempt?.outcome === 'object' && !this.#placement!.seats.get(id)!.isLacking)
        responses.push({ instance: id, answer: attempt.answer, index: indexOfSorted(attempt.sent, item) })
    }
    return responses
  }

  #isMet(item: number): boolean {
    return this.#decided?.[item] ?? this.#hasQuorum(this.#replicas[item]!, item, this.#hasResponded)
  }

  #succeeds(): boolean {
    const replicas = this.#replicas
    while (this.#metCount < replicas.length && this.#isMet(this.#metCount)) this.#metCount++
    if (this.#placement === undefined || this.#metCount < replicas.length) return false
    const { seats } = this.#placement
    const isCurrent = (callee: Callee): boolean =>
      this.#request.instance !== undefined ||
      (seats.get(callee.id)?.isLacking === false &&
        replicas.some(({ current }, item) => current.includes(callee.id) && this.#hasResponded(callee, item)))
    this.#close()?.resolve(this.#responders.filter(isCurrent).map(({ id, answer }) => ({ instance: id, answer })))
    this.#hasSucceeded = true
    if (this.#errors) this.#reportMisses()
    return true
  }

  /** Has the replicas that an acknowledged write has not reached repair its keys. */
  #reportMisses(): void {
    const { tokens, instance, isRead } = this.#request
    if (isRead || instance !== undefined) return
    for (const id of this.#errors!.keys())
      for (const [item, { current, future }] of this.#replicas.entries()) {
        if (!this.#hasSucceeded && !this.#decided?.[item]) continue
        const outcome = this.#outcomeOf(this.#callee(id), item)
        if (outcome === 'sent' || typeof outcome === 'object' || !(current.includes(id) || future.includes(id)))
          continue
        this.#link.missed.note(id, tokens?.[item]) // mutant: caller-hints
      }
  }

  #sendUnsent(placement: Placement, leftMs: number): void {
    const { isRead, tokens, hedgeAfterMs } = this.#request
    // Any later pass follows a failure, a new layout or the hedge's timer.
    const isHedged = hedgeAfterMs !== undefined && this.#pass === 1 && placement.copyCount > placement.quorum
    if (isHedged) this.#disarmHedge = this.#link.host.system.arm(hedgeAfterMs, () => this.#hedge())
    const called: Callee[] = []
    for (let item = 0; item < this.#replicas.length; item++) {
      const { current, future, outgoing } = this.#replicas[item]!
      const all = isRead || future === current ? current : [...new Set([...current, ...future])]
      for (const id of isHedged ? this.#bestQuorumOf(current) : all) {
        const callee = this.#callee(id)
        if (this.#outcomeOf(callee, item) !== undefined) continue
        // Its response could arrive after it has refilled, and would then count.
        if (isRead && placement.seats.get(id)?.isLacking) continue
        if (callee.unsent === undefined) {
          const items = [tokens ? item : 0]
          callee.unsent = { items, sent: items, outcome: 'sent', answer: undefined, isOutgoing: false }
          called.push(callee)
        } else if (tokens) callee.unsent.items.push(item)
        callee.unsent.isOutgoing ||= outgoing.includes(id)
      }
    }
    this.#hasSent = true
    const attempts = called.map((callee) => callee.begin())
    for (let at = 0; at < called.length; at++) void this.#send(placement, called[at]!, attempts[at]!, leftMs)
  }

  #bestQuorumOf(replicas: readonly string[]): string[] {
    const best = [...replicas]
    while (best.length > quorumOf(replicas)) {
      let worst = 0
      for (let at = 1; at < best.length; at++) if (this.#rankOf(best[worst]!) < this.#rankOf(best[at]!)) worst = at
      best.splice(worst, 1)
    }
    return best
  }

  /** Prefers this member's own instance, and then those that the call has met first, so that few requests are sent. */
  #rankOf(id: string): number {
    const callee = this.#callee(id)
    if (callee.rank !== undefined) return callee.rank
    const { host, overdue } = this.#link
    const member = this.#memberOf(callee)
    const order = member === host.name ? 0 : ++this.#rankedCount / (this.#rankedCount + 1)
    const isAvailable = member !== undefined && !this.#placement!.seats.get(id)!.isLacking
    callee.rank = isAvailable ? overdue.penaltyOf(id, this.#request.startedAtMs) + order : Number.POSITIVE_INFINITY
    return callee.rank
  }

  #hedge(): void {
    const { host, overdue } = this.#link
    for (const { id, attempts } of this.#callees.values())
      if (attempts.some(({ outcome }) => outcome === 'sent')) overdue.note(id, host.system.now())
    this.#advance()
  }

  async #send(placement: Placement, callee: Callee, attempt: Attempt, leftMs: number): Promise<void> {
    const link = this.#link
    const { id } = callee
    try {
      const member = this.#memberOf(callee)
      if (member === undefined) throw new RingError('INSTANCE_UNREACHABLE', `${id} was not called: it is stopped`)
      const terms = attempt.isOutgoing ? placement.version + OUTGOING : placement.version
      attempt.answer = await this.#request.send({ id, member, terms }, attempt.sent, leftMs)
      callee.answer = attempt.answer
      if (!callee.hasAnswered) this.#responders.push(callee)
      callee.hasAnswered = true
      this.#errors?.delete(id)
      attempt.outcome = { epoch: placement.layout.epoch }
      if (link.layout === placement.layout) return this.#responded(attempt)
      this.#dropOutdated(id, attempt, link.layout?.lineage !== placement.layout.lineage)
    } catch (error) {
      if (isMistake(error) || codeOf(error) === 'CLOSED') return this.#fail(error)
      this.#errors ??= new Map()
      this.#errors.set(id, error)
      if (codeOf(error) === 'NOT_OWNER' && (await this.#catchUp(placement, id)))
        callee.forget((each) => each === attempt)
      else attempt.outcome = NOT_RUN.includes(codeOf(error)) ? 'stopped' : 'failed'
    }
    this.#advance()
    if (this.#errors) this.#reportMisses()
  }

  /** Without a change of the layout, a response can only complete items. Those that remain may all be out of reach. */
  #responded({ items }: Attempt): void {
    this.#decide(items)
    if (this.#settle && !this.#succeeds() && this.#decided && !this.#isPossible) this.#advance()
  }

  /** Resolves with whether a replica that has refused a request may accept it now. */
  async #catchUp(placement: Placement, id: string): Promise<boolean> {
    const link = this.#link
    const { cancellation } = this.#request
    if (cancellation.aborted) return false
    const answer = link.placement === placement ? await link.greet(id) : undefined
    if (link.placement !== placement) return true
    const { move } = placement.layout
    if (answer === undefined || (answer.state === 'empty' && !(move && moversOf(move).includes(id)))) return false
    // It was behind, or else it is waiting for the next layout.
    if (this.#refusalCount++ >= placement.quorum)
      await link.pause(
        Math.min(MIN_PAUSE_MS * 2 ** (this.#refusalCount / 2), RETRY_MS),
        cancellation.signal,
        this.#settle !== undefined,
      )
    return true
  }

  /** The replicas that are missing may have left, or may have restarted on another member. */
  async #recover(): Promise<void> {
    const link = this.#link
    if (this.#isRecovering) return
    this.#isRecovering = true
    const before = link.placement
    await link.refresh()
    const graceMs = Math.min(this.#request.startedAtMs + GRACE_MS - link.host.system.now(), this.#leftMs)
    const mayWait = (this.#hasStopped || !this.#hasSent) && graceMs > RETRY_MS
    if (link.placement === before && mayWait) await link.pause(RETRY_MS, this.#request.cancellation.signal)
    this.#isRecovering = false
    if (this.#leftMs < 0 || (link.placement === before && !mayWait)) return this.#fail(this.#failure())
    this.#forgetStopped()
    this.#advance()
  }

  #fail(error: unknown): void {
    this.#close()?.reject(error)
  }

  /** Returns how to settle the call, unless it has settled. */
  #close(): Settlers | undefined {
    const settle = this.#settle
    this.#settle = undefined
    this.#disarmRetry?.()
    this.#disarmHedge?.()
    return settle
  }

  #notCalled(id: string): RingError {
    const { host, key } = this.#link
    return this.#placement?.seats.has(id) || host.view().instance(id)
      ? new RingError('INSTANCE_UNREACHABLE', `${id} was not called: it is stopped, or does not have its data yet`)
      : new RingError('INSTANCE_UNKNOWN', `there is no instance ${shown(id)} in the ring ${key}`)
  }

  #failure(): unknown {
    const { name, instance } = this.#request
    const subject = `${shown(name)} to the ring ${this.#link.key}`
    if (instance !== undefined) return this.#errors?.get(instance) ?? this.#notCalled(instance)
    const seats = this.#placement?.layout.seats ?? []
    const absent = seats.filter(({ id, isLacking }) => isLacking || this.#link.routeTo(id) === undefined)
    const unavailable = listed(
      'Unavailable',
      absent.map(({ id }) => id),
    )
    if (!this.#hasSent)
      return new RingError(
        'NOT_ENOUGH_REPLICAS',
        `${subject} was not sent: too few replicas are running.${unavailable}`,
      )
    const failures = Array.from(this.#errors ?? [], ([id, error]): ReplicaFailure => ({ instance: id, error }))
    const reasons = failures.map(({ instance: id, error }) => `${id} (${messageOf(error)})`)
    const message = `${subject} did not reach a quorum.${listed('Failed', reasons) || unavailable}`
    return Object.assign(new RingError('NO_QUORUM', message, { cause: failures.at(-1)?.error }), { failures })
  }
}
