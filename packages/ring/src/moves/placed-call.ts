/**
 * One call to the replicas of a ring with `handover`. Each request names the caller's layout. A replica with another
 * refuses it, the side that is behind catches up, and the call continues with the responses that it has.
 */
import type { Disarm } from '@hearsay/runtime'
import { type Cancellation, codeOf, messageOf, shown } from '@hearsay/runtime/internal'
import { type ReplicaFailure, RingError } from '../errors.ts'
import { isMistake } from '../options/ask-instance.ts'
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

/** What has become of a request. `stopped` is tried again, and `failed` may have run. */
type Outcome = 'sent' | 'stopped' | 'failed' | { readonly epoch: number }

type Settlers = Pick<PromiseWithResolvers<PlacedResponse[]>, 'resolve' | 'reject'>

/** One request to one instance. */
interface Attempt {
  /** The ascending indexes of the items for which the outcome holds. A call without keys has the one item 0. */
  items: number[]
  outcome: Outcome
  /** Whether the instance is losing one of the items in a move. */
  isOutgoing: boolean
}

/** What a call knows of one instance. */
class Callee {
  // Invariant: no item is in two attempts.
  readonly id: string
  attempts: Attempt[] = []
  /** The request that the current pass is filling. */
  unsent: Attempt | undefined
  /** The member that runs the instance, as it was looked up in the pass `routedIn`. */
  member: string | undefined
  routedIn = 0
  hasAnswered = false
  answer: unknown

  constructor(id: string) {
    this.id = id
  }

  outcomeOf(item: number): Outcome | undefined {
    for (const { items, outcome } of this.attempts) if (includesSorted(items, item)) return outcome
    return undefined
  }

  /** Records the unsent request as sent, and returns it. */
  begin(): Attempt {
    const attempt = this.unsent!
    this.unsent = undefined
    this.attempts = this.attempts.length === 0 ? [attempt] : [...this.attempts, attempt]
    return attempt
  }

  /** Forgets some attempts, so that their items are sent again. */
  forget(isForgotten: (attempt: Attempt) => boolean): void {
    this.attempts = this.attempts.filter((attempt) => !isForgotten(attempt))
  }
}

const newCallee = (id: string): Callee => new Callee(id)
const isStopped = ({ outcome }: Attempt): boolean => outcome === 'stopped'

function includesSorted(numbers: readonly number[], wanted: number): boolean {
  let low = 0
  for (let high = numbers.length; low < high;) {
    const middle = (low + high) >> 1
    if (numbers[middle]! < wanted) low = middle + 1
    else high = middle
  }
  return low < numbers.length && numbers[low] === wanted
}

export class PlacedCall {
  // Invariants: an item is sent to an instance again only if its handler has not run, or the instance has had to copy
  // the item's key since. The first `#metCount` of `#replicas` have a quorum.
  readonly #link: RingLink
  readonly #request: PlacedRequest
  readonly #callees = new Map<string, Callee>()
  /** In the order of their first responses. */
  readonly #responders: Callee[] = []
  #errors: Map<string, unknown> | undefined
  /** Counts the calls of `#advance`. */
  #pass = 0
  #placement: Placement | undefined
  #replicas: readonly Replicas[] = []
  #metCount = 0
  #refusalCount = 0
  #isRecovering = false
  #hasSent = false
  #hasSucceeded = false
  #disarmRetry: Disarm | undefined
  #settle: Settlers | undefined

  constructor(link: RingLink, request: PlacedRequest) {
    this.#link = link
    this.#request = request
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

  /** Follows the member's layout, sends what is unsent, and settles the call if it is decided. */
  #advance(): void {
    const { placement } = this.#link
    const { cancellation, timeoutMs } = this.#request
    if (cancellation.aborted) return
    // The first pass has the whole time, because requests with the default timeout share one timer.
    const isFirst = this.#pass++ === 0
    const leftMs = isFirst ? timeoutMs : this.#leftMs
    if (placement && placement !== this.#placement) this.#follow(placement)
    // Nothing is sent while too few replicas are running, so that the caller can safely try elsewhere.
    const isPossible =
      placement !== undefined && this.#replicas.every((each, item) => this.#hasQuorum(each, item, this.#mayRespond))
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
    return callee.outcomeOf(this.#request.tokens ? item : 0)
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

  #succeeds(): boolean {
    const replicas = this.#replicas
    while (
      this.#metCount < replicas.length &&
      this.#hasQuorum(replicas[this.#metCount]!, this.#metCount, this.#hasResponded)
    )
      this.#metCount++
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
    if (!this.#hasSucceeded || isRead || instance !== undefined) return
    for (const id of this.#errors!.keys())
      for (const [item, { current, future }] of this.#replicas.entries()) {
        const outcome = this.#outcomeOf(this.#callee(id), item)
        if (outcome === 'sent' || typeof outcome === 'object' || !(current.includes(id) || future.includes(id)))
          continue
        this.#link.missed.note(id, tokens?.[item]) // mutant: caller-hints
      }
  }

  #sendUnsent(placement: Placement, leftMs: number): void {
    const { isRead, tokens } = this.#request
    const called: Callee[] = []
    for (let item = 0; item < this.#replicas.length; item++) {
      const { current, future, outgoing } = this.#replicas[item]!
      for (const id of isRead || future === current ? current : [...new Set([...current, ...future])]) {
        const callee = this.#callee(id)
        if (this.#outcomeOf(callee, item) !== undefined) continue
        // Its response could arrive after it has refilled, and would then count.
        if (isRead && placement.seats.get(id)?.isLacking) continue
        if (callee.unsent === undefined) {
          callee.unsent = { items: [tokens ? item : 0], outcome: 'sent', isOutgoing: false }
          called.push(callee)
        } else if (tokens) callee.unsent.items.push(item)
        callee.unsent.isOutgoing ||= outgoing.includes(id)
      }
    }
    this.#hasSent = true
    const attempts = called.map((callee) => callee.begin())
    for (let at = 0; at < called.length; at++) void this.#send(placement, called[at]!, attempts[at]!, leftMs)
  }

  async #send(placement: Placement, callee: Callee, attempt: Attempt, leftMs: number): Promise<void> {
    const link = this.#link
    const { id } = callee
    try {
      const member = this.#memberOf(callee)
      if (member === undefined) throw new RingError('INSTANCE_UNREACHABLE', `${id} was not called: it is stopped`)
      const terms = attempt.isOutgoing ? placement.version + OUTGOING : placement.version
      callee.answer = await this.#request.send({ id, member, terms }, attempt.items, leftMs)
      if (!callee.hasAnswered) this.#responders.push(callee)
      callee.hasAnswered = true
      this.#errors?.delete(id)
      attempt.outcome = { epoch: placement.layout.epoch }
      // Without a change of the layout, a response can only complete the call.
      if (link.layout === placement.layout) return void (this.#settle && this.#succeeds())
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
    if (!this.#hasSent) {
      const seats = this.#placement?.layout.seats ?? []
      const absent = seats.filter(({ id, isLacking }) => isLacking || this.#link.routeTo(id) === undefined)
      const names =
        absent.length === 0
          ? ''
          : ` Unavailable instances: ${absent
              .slice(0, MAX_NAMED)
              .map(({ id }) => id)
              .join(', ')}.`
      return new RingError('NOT_ENOUGH_REPLICAS', `${subject} was not sent: too few replicas are running.${names}`)
    }
    const failures = Array.from(this.#errors ?? [], ([id, error]): ReplicaFailure => ({ instance: id, error }))
    const reasons = failures.slice(0, MAX_NAMED).map(({ instance: id, error }) => `${id} (${messageOf(error)})`)
    const message = `${subject} did not reach a quorum. Failed instances: ${reasons.join(', ')}.`
    return Object.assign(new RingError('NO_QUORUM', message, { cause: failures.at(-1)?.error }), { failures })
  }
}
