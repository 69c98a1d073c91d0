/**
 * Delegates: how an application, above all the key-value store, sends and receives with membership. The store has methods of
 * these names; neither package imports the other.
 */
import { shown } from '@hearsay/runtime'
import { MemberlistError } from './errors.ts'
import type { System } from './io/driver.ts'
import type { Counters } from './metrics.ts'
import type { Broadcast } from './protocol/broadcast-queue.ts'
import type { Input } from './protocol/inputs-effects.ts'
import type { Machine } from './protocol/machine.ts'
import type { Member } from './protocol/members.ts'
import { MAX_META_BYTES } from './protocol/tuning.ts'

/** Where a user message came from. The sender's name is not on the wire. */
export interface MessageSource {
  /** Address of the datagram or stream. */
  readonly from: string
  readonly channel: 'packet' | 'stream'
  /**
   * The member at that address. Known for packets, and for the answer to an exchange that we began; a peer that opens a stream
   * does so from any port.
   */
  readonly member?: string | undefined
}

/** What membership offers to a delegate. */
export interface DelegateHost {
  /** The name of the local member. */
  readonly name?: string | undefined
  /** Queues something for gossip. */
  broadcast(item: Broadcast): void
  /** Members that are alive or suspect, the local one included. */
  memberCount(): number
  /** Names of the other members that are alive or suspect. */
  memberNames(): readonly string[]
  /** The latest incarnation of a member. It rises when the member restarts, and when it refutes a suspicion. */
  incarnationOf(name: string): number | undefined
  /** Exchanges states now with this member, if it is alive or suspect. */
  exchangeWith(name: string): void
  /** Exchanges states now with so many random members that are alive, in addition to the schedule. */
  requestPushPull(count: number): void
  /** Sends a user message to a live member in one packet. A message that does not fit is dropped. The bytes must not change. */
  sendPacket?(name: string, payload: Uint8Array): void
}

/** A push/pull that asks to be merged. */
export interface MergeRequest {
  /** Always true: only exchanges of a join need an answer, on both sides. */
  readonly join: boolean
  /** The address of the other side's stream. */
  readonly from: string
}

/**
 * What an application may decide, add and learn. An error of a hook is counted and logged. It counts as a veto where a veto is
 * possible, and as no answer elsewhere.
 *
 * `alive`, `meta`, `pingPayload` and `localState` are called in the middle of a change. They are synchronous, and calls to the
 * member from inside of them take effect afterwards. Of several delegates the first one with an answer is taken; a veto of any
 * counts. `conflict` and `onPing` are called in order, after the change. `onMessage` and `mergeRemoteState` are called right
 * after the change, since their bytes are only lent.
 */
export interface Delegate {
  /** Called once, before any other hook. */
  attach?(host: DelegateHost): void
  /** A user message. `payload` is lent for the call. */
  onMessage?(payload: Uint8Array, source: MessageSource): void
  /**
   * Our part of a push/pull; may be empty. The wire has room for one, so the first delegate that has any is taken. The bytes are
   * sent a little later and must not change.
   */
  localState?(join: boolean): Uint8Array
  /** The other side's part of a push/pull, unless it is empty. `state` is lent for the call. Every delegate gets it. */
  mergeRemoteState?(state: Uint8Array, join: boolean, source: MessageSource): void
  /** Whether the application keeps a member's state up to date itself. Then periodic push/pulls with it carry only members. */
  keepsUp?(member: string): boolean
  /** Whether the application still waits for a current state. A join then exchanges it with each seed, not with one of each cluster. */
  needsState?(): boolean
  /** Whether to believe an `alive` message. Called for each one, also for stale ones; never for the local member. */
  alive?(member: Member): boolean
  /**
   * Whether to merge the members that the other side of a join knows. No answer within the stream timeout counts as a veto. The
   * other side has merged our members already, and gossip may still bring its members in: only `alive` keeps a member out.
   */
  merge?(members: readonly Member[], request: MergeRequest): boolean | Promise<boolean>
  /** The metadata of the local member, at most 512 bytes. Called by `start()`, and by `updateMeta()` without bytes. */
  meta?(): Uint8Array
  /** What the answer to a ping carries, at most 512 bytes. */
  pingPayload?(): Uint8Array
  /** A probe was answered directly and in time. `payload` is the other side's `pingPayload`. */
  onPing?(member: Member, rttMs: number, payload: Uint8Array): void
  /** Another address claims the name of a member, and is not believed. */
  conflict?(existing: Member, claimedBy: string): void
}

const noBytes = new Uint8Array(0)

/** Calls code of the application. What it throws, or rejects with, goes to `failed`. */
export function callGuarded<Argument, Result>(
  call: (argument: Argument) => Result,
  argument: Argument,
  failed: (error: unknown) => void,
): Result | undefined {
  try {
    const result = call(argument)
    // An async function is allowed where no answer is needed. Its failure must not end the process.
    if (result instanceof Promise) result.catch(failed)
    return result
  } catch (error) {
    failed(error)
    return undefined
  }
}

/** The delegates of a member. What any of them throws goes to `failed`, and no further. */
export class Delegates {
  readonly #all: Delegate[] = []
  readonly #failed: (error: unknown) => void

  /** `failed` may throw itself, to end a simulation. */
  constructor(failed: (error: unknown) => void, all: readonly Delegate[] = []) {
    this.#failed = failed
    this.#all.push(...all)
  }

  add(delegate: Delegate): void {
    this.#all.push(delegate)
  }

  /** Gives them their host: once, before any other hook. */
  attach(host: DelegateHost): void {
    this.#each((delegate) => delegate.attach?.(host))
  }

  /** Whether any of them has a hook. */
  has(hook: keyof Delegate): boolean {
    return this.#all.some((delegate) => delegate[hook] !== undefined)
  }

  /** The hooks that a machine calls. `maxPingBytes`: room for `pingPayload`. */
  hooks(maxPingBytes: number): MachineHooks {
    return {
      ...(this.has('alive') ? { alive: (member: Member) => this.believes(member) } : {}),
      ...(this.has('pingPayload') ? { ackPayload: () => this.pingPayload(maxPingBytes) } : {}),
      tellsPings: this.has('onPing'),
      asksBeforeMerge: this.has('merge'),
      keepsUp: (member) => this.#keepsUp(member),
      needsState: () =>
        this.#all.some((delegate) => callGuarded((each) => each.needsState?.(), delegate, this.#failed) === true),
    }
  }

  /** `payload` is lent. */
  message(payload: Uint8Array, source: MessageSource): void {
    this.#each((delegate) => delegate.onMessage?.(payload, source))
  }

  /** `state` is lent. */
  remoteState(state: Uint8Array, join: boolean, source: MessageSource): void {
    this.#each((delegate) => delegate.mergeRemoteState?.(state, join, source))
  }

  /** `payload` is theirs. */
  pinged(member: Member, rttMs: number, payload: Uint8Array): void {
    this.#each((delegate) => delegate.onPing?.(member, rttMs, payload))
  }

  conflict(member: Member, claimedBy: string): void {
    this.#each((delegate) => delegate.conflict?.(member, claimedBy))
  }

  /** The state of the first delegate that has any. */
  localState(join: boolean): Uint8Array {
    return this.#first((delegate) => delegate.localState?.(join))
  }

  /** The metadata of the first delegate that has any; `undefined` when none has. Throws `META_TOO_LONG`. */
  meta(): Uint8Array | undefined {
    const meta = this.#first((delegate) => delegate.meta?.())
    if (meta.length > MAX_META_BYTES)
      throw new MemberlistError(
        'META_TOO_LONG',
        `a delegate's metadata has ${meta.length} bytes; at most ${MAX_META_BYTES} are allowed`,
      )
    return meta.length > 0 ? meta : undefined
  }

  /** The ping payload of the first delegate that has any. More than `maxBytes` counts as nothing. */
  pingPayload(maxBytes: number): Uint8Array {
    const payload = this.#first((delegate) => delegate.pingPayload?.())
    if (payload.length <= maxBytes) return payload
    this.#failed(new Error(`pingPayload() gave ${payload.length} bytes; at most ${maxBytes} are sent`))
    return noBytes
  }

  /** Whether every delegate believes that the member is alive. */
  believes(member: Member): boolean {
    return this.#all.every((delegate) => {
      if (!delegate.alive) return true
      const answer: unknown = callGuarded((each) => each.alive?.(member) ?? true, delegate, this.#failed)
      // The message is judged now: an answer that comes later is too late.
      if (answer instanceof Promise) this.#failed(new Error('alive() has to answer at once, and gave a promise'))
      return answer === true
    })
  }

  /** Whether every delegate lets these members be merged. They are asked one after the other, until one refuses. */
  async takes(members: readonly Member[], request: MergeRequest): Promise<boolean> {
    for (const delegate of this.#all) {
      if (!delegate.merge) continue
      try {
        if ((await delegate.merge(members, request)) === false) return false
      } catch (error) {
        this.#failed(error)
        return false
      }
    }
    return true
  }

  /** Whether each delegate with a state keeps that of a member up to date. */
  #keepsUp(member: string): boolean {
    const ask = (delegate: Delegate): boolean | undefined => delegate.keepsUp?.(member)
    return this.#all.every((delegate) => !delegate.localState || callGuarded(ask, delegate, this.#failed) === true)
  }

  #each(call: (delegate: Delegate) => unknown): void {
    for (const delegate of this.#all) callGuarded(call, delegate, this.#failed)
  }

  #first(ask: (delegate: Delegate) => Uint8Array | undefined): Uint8Array {
    for (const delegate of this.#all) {
      const answer: unknown = callGuarded(ask, delegate, this.#failed)
      if (answer === undefined) continue
      if (!(answer instanceof Uint8Array))
        this.#failed(new Error(`a hook that has to give bytes gave ${shown(answer)}`))
      else if (answer.length > 0) return answer
    }
    return noBytes
  }
}

/** The request number of a command whose outcome nobody awaits. Calls are numbered from 1. */
const NO_REQUEST = 0

/** What delegates may do with a machine. Before it exists, the member is alone. */
export const delegateHost = (
  machine: () => Machine | undefined,
  input: (input: Input) => void,
  name?: string,
): DelegateHost => ({
  name,
  broadcast: (item) => input({ kind: 'broadcast', item }),
  memberCount: () => machine()?.memberCount() ?? 1,
  memberNames: () => machine()?.peerNames() ?? [],
  incarnationOf: (name) => machine()?.member(name)?.incarnation,
  exchangeWith: (node) => input({ kind: 'exchange', node }),
  requestPushPull: (count) => input({ kind: 'push-pull', count }),
  sendPacket: (to, payload) => input({ kind: 'send', request: NO_REQUEST, to, payload, reliable: false }),
})

/** What the machine calls while it handles an input. Hooks are synchronous and must not throw. Those that only inform are effects. */
export interface MachineHooks {
  /** Whether an `alive` message may be believed. Called for each one, also for stale ones; never for the local member. */
  readonly alive?: (candidate: Member) => boolean
  /** Payload of an ack. */
  readonly ackPayload?: () => Uint8Array
  /** Emit `ping-complete`. Default false. */
  readonly tellsPings?: boolean
  /** Whether a member needs no state of the application in periodic push/pulls. Default: each does. */
  readonly keepsUp?: (member: string) => boolean
  /** Whether a join exchanges the application's state with each seed. Default: with one of each cluster. */
  readonly needsState?: () => boolean
  /** Emit `merge-ask` before the members of a join exchange are merged. Default false. */
  readonly asksBeforeMerge?: boolean
}

/** What {@link MergeDecisions} needs. */
export interface MergeDecisionsOptions {
  readonly delegates: Pick<Delegates, 'takes'>
  readonly counters: Pick<Counters, 'mergeTimeouts' | 'mergeVetoes'>
  readonly system: Pick<System, 'arm'>
  /** How long a decision may take. */
  readonly timeoutMs: number
  readonly answer: (ask: number, accept: boolean) => void
}

/** Asks delegates whether to merge the members that the other side of a join knows. Every question is answered once. */
export class MergeDecisions {
  readonly #options: MergeDecisionsOptions
  /** Cancels the timer of each question. Bounded by the push/pulls that may run at once. */
  readonly #waiting = new Map<number, () => void>()

  constructor(options: MergeDecisionsOptions) {
    this.#options = options
  }

  /** No answer in time is a veto. */
  ask(ask: number, members: readonly Member[], from: string): void {
    const { delegates, counters, system, timeoutMs } = this.#options
    const disarm = system.arm(timeoutMs, () => {
      counters.mergeTimeouts++
      this.#settle(ask, false)
    })
    this.#waiting.set(ask, disarm)
    void delegates.takes(members, { join: true, from }).then((accept) => this.#settle(ask, accept))
  }

  /** Forgets all questions. */
  stop(): void {
    for (const disarm of this.#waiting.values()) disarm()
    this.#waiting.clear()
  }

  #settle(ask: number, accept: boolean): void {
    const disarm = this.#waiting.get(ask)
    if (!disarm) return
    this.#waiting.delete(ask)
    disarm()
    if (!accept) this.#options.counters.mergeVetoes++
    this.#options.answer(ask, accept)
  }
}
