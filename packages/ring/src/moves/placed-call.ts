/**
 * One call to the replicas of a ring with `handover`. Each request names the caller's layout. A replica with another
 * refuses it, the side that is behind catches up, and the call continues with the responses that it has.
 */
import type { Disarm } from '@hearsay/runtime'
import { codeOf, messageOf, shown, whenAborted } from '@hearsay/runtime/internal'
import { type ReplicaFailure, RingError } from '../errors.ts'
import { isMistake } from '../options/ask-instance.ts'
import type { PlacedRequest, PlacedResponse } from '../requests/placed.ts'
import { OUTGOING } from './holder.ts'
import type { RingLink } from './link.ts'
import type { Placement, Replicas } from './placement.ts'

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

/** What has become of one item at one instance. `stopped` is tried again, and `failed` may have run. */
type Outcome = 'sent' | 'stopped' | 'failed' | { readonly epoch: number }

export class PlacedCall {
  // Invariants: an item is sent to an instance again only if its handler has not run, or the instance has had to copy
  // the item's key since. The first `#metCount` of `#replicas` have a quorum.
  readonly #link: RingLink
  readonly #request: PlacedRequest
  readonly #startedAtMs: number
  /** By instance, and by the index of the item. A call to all instances has the one item 0. */
  readonly #outcomes = new Map<string, Map<number, Outcome>>()
  readonly #responses = new Map<string, unknown>()
  readonly #errors = new Map<string, unknown>()
  #placement: Placement | undefined
  #replicas: readonly Replicas[] = []
  #metCount = 0
  #refusalCount = 0
  #isRecovering = false
  #hasSent = false
  #disarmRetry: Disarm | undefined
  #settle: { resolve(responses: PlacedResponse[]): void; reject(error: unknown): void } | undefined

  constructor(link: RingLink, request: PlacedRequest) {
    this.#link = link
    this.#request = request
    this.#startedAtMs = link.host.system.now()
  }

  /** Resolves with the responses of the current replicas. Writes go on afterwards until every replica has them. */
  run(): Promise<PlacedResponse[]> {
    const { signal } = this.#request
    let stopListening: (() => void) | undefined
    return new Promise<PlacedResponse[]>((resolve, reject) => {
      this.#settle = { resolve, reject }
      stopListening = whenAborted(signal, () => this.#fail(signal.reason))
      this.#advance()
    }).finally(() => {
      stopListening?.()
      this.#disarmRetry?.()
    })
  }

  get #leftMs(): number {
    return this.#startedAtMs + this.#request.timeoutMs - this.#link.host.system.now()
  }

  get #hasStopped(): boolean {
    return [...this.#outcomes.values()].some((outcomes) => [...outcomes.values()].includes('stopped'))
  }

  /** Follows the member's layout, sends what is unsent, and settles the call if it is decided. */
  #advance(): void {
    const { placement } = this.#link
    if (this.#request.signal.aborted) return
    if (placement && placement !== this.#placement) this.#follow(placement)
    // Nothing is sent while too few replicas are running, so that the caller can safely try elsewhere.
    const isPossible = placement !== undefined && this.#replicas.every((each, item) => this.#mayMeet(each, item))
    if (placement && (isPossible || this.#hasSent) && this.#leftMs >= 0) this.#sendUnsent(placement)
    if (!this.#settle || this.#succeeds()) return
    if (!isPossible || this.#leftMs < 0) void this.#recover()
    else if (this.#hasStopped) this.#retrySoon()
  }

  #follow(placement: Placement): void {
    const { tokens, instance } = this.#request
    const isOtherLineage = placement.layout.lineage !== this.#placement?.layout.lineage
    this.#placement = placement
    this.#metCount = 0
    const only = instance === undefined ? undefined : [instance]
    this.#replicas = only
      ? [{ current: only, future: only, outgoing: undefined }]
      : (tokens?.map((token) => placement.replicasOf(token)) ?? placement.groups)
    for (const [id, outcomes] of this.#outcomes)
      for (const [item, outcome] of outcomes)
        if (typeof outcome === 'object' && (isOtherLineage || !this.#stillCounts(id, item, outcome.epoch)))
          outcomes.delete(item)
    this.#forgetStopped()
  }

  /** Whether a response from an earlier epoch counts in the member's layout. */
  #stillCounts(id: string, item: number, epoch: number): boolean {
    const { tokens, instance, isRead } = this.#request
    // A call to one instance is about no keys.
    return instance !== undefined || this.#link.placement!.hasHeldSince(id, epoch, tokens?.[item], isRead)
  }

  #forgetStopped(): void {
    for (const outcomes of this.#outcomes.values())
      for (const [item, outcome] of outcomes) if (outcome === 'stopped') outcomes.delete(item)
  }

  /** The call may be waiting for a replica that has crashed, while another is already back. */
  #retrySoon(): void {
    this.#disarmRetry ??= this.#link.host.system.arm(RETRY_MS, () => {
      this.#disarmRetry = undefined
      this.#forgetStopped()
      this.#advance()
    })
  }

  #outcomeOf(id: string, item: number): Outcome | undefined {
    return this.#outcomes.get(id)?.get(this.#request.tokens ? item : 0)
  }

  /** Whether enough of an item's current replicas, and for a write of its future ones, pass a test. */
  #hasQuorum({ current, future }: Replicas, passes: (id: string) => boolean): boolean {
    const { seats, quorum } = this.#placement!
    const { instance, isRead } = this.#request
    if (instance !== undefined) return passes(instance) && (!isRead || seats.get(instance)?.isLacking === false)
    const counts = (id: string): boolean => passes(id) && !seats.get(id)!.isLacking
    if (current.filter(counts).length < quorum) return false
    // mutant: future-quorum
    return isRead || future === current || future.filter(passes).length >= Math.min(quorum, future.length)
  }

  #mayMeet(replicas: Replicas, item: number): boolean {
    return this.#hasQuorum(replicas, (id) => {
      const outcome = this.#outcomeOf(id, item)
      return outcome === undefined
        ? this.#link.routeTo(id) !== undefined
        : outcome !== 'stopped' && outcome !== 'failed'
    })
  }

  #succeeds(): boolean {
    const replicas = this.#replicas
    const isMet = (item: number): boolean =>
      this.#hasQuorum(replicas[item]!, (id) => typeof this.#outcomeOf(id, item) === 'object')
    while (this.#metCount < replicas.length && isMet(this.#metCount)) this.#metCount++
    if (this.#placement === undefined || this.#metCount < replicas.length) return false
    const { seats } = this.#placement
    const isCurrent = (id: string): boolean =>
      this.#request.instance !== undefined ||
      (seats.get(id)?.isLacking === false &&
        replicas.some(({ current }, item) => current.includes(id) && typeof this.#outcomeOf(id, item) === 'object'))
    this.#settle?.resolve(
      [...this.#responses].flatMap(([instance, answer]) => (isCurrent(instance) ? [{ instance, answer }] : [])),
    )
    this.#settle = undefined
    return true
  }

  #sendUnsent(placement: Placement): void {
    const { isRead, tokens } = this.#request
    const unsent = new Map<string, { readonly items: number[]; isOutgoing: boolean }>()
    for (const [item, { current, future, outgoing }] of this.#replicas.entries())
      for (const id of isRead || future === current ? current : new Set([...current, ...future])) {
        if (this.#outcomeOf(id, item) !== undefined) continue
        // Its response could arrive after it has refilled, and would then count.
        if (isRead && placement.seats.get(id)?.isLacking) continue
        if (!unsent.has(id)) unsent.set(id, { items: tokens ? [] : [0], isOutgoing: false })
        const part = unsent.get(id)!
        if (tokens) part.items.push(item)
        part.isOutgoing ||= id === outgoing
      }
    this.#hasSent = true
    for (const [id, { items }] of unsent) this.#note(id, items, 'sent')
    for (const [id, { items, isOutgoing }] of unsent) void this.#send(placement, id, items, isOutgoing)
  }

  #note(id: string, items: readonly number[], outcome: Outcome | undefined): void {
    const outcomes = this.#outcomes.get(id) ?? new Map<number, Outcome>()
    this.#outcomes.set(id, outcomes)
    for (const item of items)
      if (outcome) outcomes.set(item, outcome)
      else outcomes.delete(item)
  }

  async #send(placement: Placement, id: string, items: readonly number[], isOutgoing: boolean): Promise<void> {
    const link = this.#link
    try {
      const member = link.routeTo(id)
      if (member === undefined) throw new RingError('INSTANCE_UNREACHABLE', `${id} was not called: it is stopped`)
      const terms = isOutgoing ? placement.version + OUTGOING : placement.version
      const answer = await this.#request.send({ id, member, terms }, items, Math.max(0, this.#leftMs))
      const isValid = link.placement?.layout.lineage === placement.layout.lineage
      const { epoch } = placement.layout
      this.#responses.set(id, answer)
      this.#errors.delete(id)
      this.#note(id, items, { epoch })
      // Without a change of the layout, a response can only complete the call.
      if (link.placement === placement) return void (this.#settle && this.#succeeds())
      const outdated = items.filter((item) => !isValid || !this.#stillCounts(id, item, epoch))
      this.#note(id, outdated, undefined)
    } catch (error) {
      if (isMistake(error) || codeOf(error) === 'CLOSED') return this.#fail(error)
      this.#errors.set(id, error)
      const mayRun = codeOf(error) === 'NOT_OWNER' && (await this.#catchUp(placement, id))
      this.#note(id, items, mayRun ? undefined : NOT_RUN.includes(codeOf(error)) ? 'stopped' : 'failed')
    }
    this.#advance()
  }

  /** Resolves with whether a replica that has refused a request may accept it now. */
  async #catchUp(placement: Placement, id: string): Promise<boolean> {
    const link = this.#link
    const { signal } = this.#request
    if (signal.aborted) return false
    const answer = link.placement === placement ? await link.greet(id) : undefined
    if (link.placement !== placement) return true
    if (answer === undefined || (answer.state === 'empty' && placement.layout.move?.id !== id)) return false
    // It was behind, or else it is waiting for the next layout.
    if (this.#refusalCount++ >= placement.quorum)
      await link.pause(
        Math.min(MIN_PAUSE_MS * 2 ** (this.#refusalCount / 2), RETRY_MS),
        signal,
        this.#settle !== undefined,
      )
    return true
  }

  /** The replicas that are missing may have left, or may have restarted on another member. */
  async #recover(): Promise<void> {
    const link = this.#link
    if (this.#isRecovering) return
    this.#isRecovering = true
    const before = this.#placement
    await link.refresh()
    const graceMs = Math.min(this.#startedAtMs + GRACE_MS - link.host.system.now(), this.#leftMs)
    const mayWait = (this.#hasStopped || !this.#hasSent) && graceMs > RETRY_MS
    if (link.placement === before && mayWait) await link.pause(RETRY_MS, this.#request.signal)
    this.#isRecovering = false
    if (this.#leftMs < 0 || (link.placement === before && !mayWait)) return this.#fail(this.#failure())
    this.#forgetStopped()
    this.#advance()
  }

  #fail(error: unknown): void {
    this.#settle?.reject(error)
    this.#settle = undefined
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
    if (instance !== undefined) return this.#errors.get(instance) ?? this.#notCalled(instance)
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
    const failures = Array.from(this.#errors, ([id, error]): ReplicaFailure => ({ instance: id, error }))
    const reasons = failures.slice(0, MAX_NAMED).map(({ instance: id, error }) => `${id} (${messageOf(error)})`)
    const message = `${subject} did not reach a quorum. Failed instances: ${reasons.join(', ')}.`
    return Object.assign(new RingError('NO_QUORUM', message, { cause: failures.at(-1)?.error }), { failures })
  }
}
