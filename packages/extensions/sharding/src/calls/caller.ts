/**
 * Sends calls to the holders of their keys. The calls for one key are pipelined to one member. When one is refused, so
 * are all later ones, and they are resent in their original order.
 */
import { decodeData, encodeData, type SizeLimit } from '@hearsay/encoding/plain-data'
import type { HearsayNode, MessagingError } from '@hearsay/node'
import { detached, droppable, Fifo, inCurrentContext, messageOf, shown } from '@hearsay/runtime/internal'
import { fromHandler, ShardingError, type ShardingErrorCode } from '../errors.ts'
import { DEFAULT_CALL_TIMEOUT_MS, type Settings } from '../options.ts'
import type { Placement } from '../placement/placement.ts'
import {
  type CallReply,
  DELETE,
  MAX_ARGUMENTS,
  MAX_RESULT_BYTES,
  type Refusal,
  requestName,
  SHARD_COUNT,
  shardOf,
  UNLOAD,
} from '../protocol.ts'
import type { Reports } from '../reports.ts'
import { type CallSource, runningFrame } from './call-chain.ts'
import { followNested } from './nested-calls.ts'

/** Bounds of the exponential backoff before refused calls are resent. */
const FIRST_RETRY_MS = 2
const LAST_RETRY_MS = 100
/** Final fraction of a call's timeout in which it is not resent, because a timeout would make its outcome unknown. */
const RESERVED_SHARE = 0.1
/** How long to avoid a member that announced its departure. By then the ring no longer lists it. */
const AVOID_MS = 5000
/** Time after which a call that no member has served is reported to `onLongWait`. */
const LONG_WAIT_MS = 2500
const MAX_ID = 0x7fff_ffff
/** Maximum calls of a sharded state in flight to one member. Further calls wait at the caller, until they time out. */
export const MAX_CALLS_IN_FLIGHT = 32_768
/**
 * Maximum calls of a sharded state that wait for one member at the caller. Further calls fail with UNAVAILABLE.
 * @limit
 */
export const MAX_BACKLOG_CALLS = 1_048_576

/** Error codes which mean that the handler did not run. */
const notHandled: ReadonlySet<string> = new Set(['UNKNOWN_MEMBER', 'UNREACHABLE', 'NO_HANDLER', 'TOO_MANY_REQUESTS'])

const reasons: Readonly<Record<Refusal['refused'], string>> = {
  moved: 'the members disagree about its owner',
  order: 'an earlier call was refused',
  unclaimed: 'its owner has not got it yet, because another member holds it or does not answer',
  unjoined:
    'this member has not reached any of its seeds; see node.seeds(), then start another member, or remove the seeds (the join option) to run alone in development or as the only host',
  minority: 'fewer hosts than minMembers are alive',
  full: 'its holder has maxKeys live keys, and is still unloading others',
}

const invalid = (message: string): Error => new TypeError(message)

const argumentsLimit: SizeLimit = {
  maxBytes: MAX_RESULT_BYTES,
  tooLarge: () =>
    new RangeError(`the arguments are too large: the limit is ${MAX_RESULT_BYTES} bytes (MAX_RESULT_BYTES)`),
}

/** Whether the request, rather than its response, was too large. The margin allows for the key and the chain. */
function isTooLarge(args: unknown): boolean {
  try {
    return encodeData(args, 'arguments', invalid, argumentsLimit).length > MAX_RESULT_BYTES - 64 * 1024
  } catch {
    return true
  }
}

/** Returns the arguments as they are now, since the call may wait or be resent. Throws unless they are plain data. */
function copyOf(args: unknown[]): ArrayLike<unknown> {
  const list = args.includes(undefined) ? { ...args, length: args.length } : args
  if (!args.some((arg) => typeof arg === 'object' && arg !== null)) return list
  return decodeData(encodeData(list, 'arguments', invalid, argumentsLimit), invalid) as ArrayLike<unknown>
}

class Call {
  readonly method: string
  readonly args: ArrayLike<unknown>
  /** The id with which the call was last sent. */
  id = 0
  readonly order: number
  readonly startMs: number
  readonly #settlers = Promise.withResolvers<unknown>()
  readonly promise: Promise<unknown> = this.#settlers.promise
  readonly resolve: (result: unknown) => void = this.#settlers.resolve
  readonly reject: (error: Error) => void = this.#settlers.reject
  /** Resends the call in its caller's async context. Set when the call is first queued. */
  send: (() => void) | undefined

  constructor(method: string, args: ArrayLike<unknown>, order: number, startMs: number) {
    this.method = method
    this.args = args
    this.order = order
    this.startMs = startMs
  }
}

/** The pipeline of unfinished calls from one caller to one key. */
class Lane {
  readonly key: string
  readonly shard: number
  readonly table: Map<string, Lane>
  /** The key whose callbacks make the calls, if any. */
  readonly source: CallSource | undefined
  target = ''
  inFlight = 0
  lastId = 0
  waiting: Call[] | undefined
  attempts = 0
  reason = ''

  constructor(key: string, table: Map<string, Lane>, source: CallSource | undefined) {
    this.source = source
    this.key = key
    this.shard = shardOf(key)
    this.table = table
  }
}

export class Caller {
  readonly #node: HearsayNode
  readonly #settings: Settings
  readonly #placement: Placement
  readonly #reports: Reports
  readonly #requestName: string
  readonly #lanes = new Map<string, Lane>()
  /**
   * Separate pipelines for the calls made by each key. Otherwise such a call could queue behind one that awaits its
   * method.
   */
  readonly #nestedLanes = new WeakMap<CallSource, Map<string, Lane>>()
  /** The member that last served each shard. It keeps serving after a ring change until the handover. */
  readonly #holders = new Array<string | undefined>(SHARD_COUNT)
  /** The number of calls in flight, by member. */
  readonly #inFlight = new Map<string, number>()
  /** The calls beyond {@link MAX_CALLS_IN_FLIGHT}, by member. Their pipelines count them as in flight. */
  readonly #backlogs = new Map<string, Fifo<readonly [Lane, Call, after: number]>>()
  /** For each leaving member, the time until which it is not called. */
  readonly #leavingUntilMs = new Map<string, number>()
  #lastId: number
  #lastOrder = 0
  readonly #onLongWait: () => void
  isClosed = false
  failedCalls = 0

  constructor(node: HearsayNode, settings: Settings, placement: Placement, reports: Reports, onLongWait: () => void) {
    this.#onLongWait = onLongWait
    this.#reports = reports
    this.#node = node
    this.#settings = settings
    this.#placement = placement
    this.#requestName = requestName(settings.name, 'call')
    // Ids start at a random value, because the holder may remember those of a previous process with this name.
    this.#lastId = Math.floor(settings.system.random() * MAX_ID)
  }

  call(key: string, method: string, args: unknown[]): Promise<unknown> {
    if (args.length > MAX_ARGUMENTS)
      return Promise.reject(new ShardingError('INVALID_ARGUMENT', `a method takes at most ${MAX_ARGUMENTS} arguments`))
    let copied: ArrayLike<unknown>
    try {
      copied = copyOf(args)
    } catch (cause) {
      this.failedCalls++
      const message = `${this.#describe({ key }, { method })}: ${messageOf(cause)}`
      return Promise.reject(new ShardingError('INVALID_ARGUMENT', message, { cause }))
    }
    const frame = runningFrame()
    const lane = this.#laneOf(key, frame?.source)
    const call = new Call(method, copied, ++this.#lastOrder, this.#settings.system.now())
    const { maxQueuedCalls, callTimeoutMs } = this.#settings
    const target = lane.waiting ? undefined : this.#route(lane)
    if (target !== undefined && (this.#backlogs.get(target)?.length ?? 0) >= MAX_BACKLOG_CALLS) {
      this.#fail(lane, call, 'UNAVAILABLE', `${MAX_BACKLOG_CALLS} calls are waiting for ${target}; await some first`)
      this.#continue(lane)
    } else if (target !== undefined && (lane.inFlight === 0 || target === lane.target)) {
      lane.target = target
      this.#send(lane, call, callTimeoutMs)
    } else if ((lane.waiting?.length ?? 0) >= maxQueuedCalls)
      this.#fail(lane, call, 'KEY_BUSY', `${maxQueuedCalls} calls are waiting for the key (maxQueuedCalls)`)
    else {
      const isFirst = lane.waiting === undefined
      this.#wait(lane, call)
      if (isFirst) this.#continue(lane)
    }
    if (frame === undefined) return call.promise
    const { name, system } = this.#settings
    const isToSelf = frame.source.key === key && frame.source.name === name
    const probe = (): void => {
      if (lane.inFlight > 0)
        droppable(this.#node.request(lane.target, requestName(name, 'probe'), [call.id, frame.chain]))
    }
    return followNested({ frame, promise: call.promise, isToSelf, probe }, system, this.#reports)
  }

  /** Sends no more calls to a member that is leaving. */
  avoid(member: string): void {
    this.#leavingUntilMs.set(member, this.#settings.system.now() + AVOID_MS)
  }

  isCalling(member: string): boolean {
    return this.#inFlight.has(member)
  }

  /** Stops avoiding a member whose process has ended, since a new process may reuse its name. */
  forget(member: string): void {
    this.#leavingUntilMs.delete(member)
  }

  #isCallable(member: string | undefined): boolean {
    if (member === undefined || !this.#placement.isCallable(member)) return false
    const untilMs = this.#leavingUntilMs.size > 0 ? this.#leavingUntilMs.get(member) : undefined
    return untilMs === undefined || untilMs <= this.#settings.system.now()
  }

  #laneOf(key: string, source: CallSource | undefined): Lane {
    const table = source ? this.#nestedLanes.getOrInsertComputed(source, () => new Map<string, Lane>()) : this.#lanes
    return table.getOrInsertComputed(key, () => new Lane(key, table, source))
  }

  #route({ shard, source, attempts }: Lane): string | undefined {
    const holder = this.#holders[shard]
    if (this.isClosed) return undefined
    if (this.#isCallable(holder)) return holder
    const { hosts } = this.#placement
    // While all hosts are leaving, one of them may still serve the key for a callback.
    const owner = this.#placement.owner(shard) ?? (source && hosts[attempts % hosts.length])
    return this.#isCallable(owner) ? owner : undefined
  }

  #send(lane: Lane, call: Call, timeoutMs: number): void {
    const { target } = lane
    const backlog = lane.source ? undefined : this.#backlogs.get(target)
    const after = lane.inFlight++ === 0 ? 0 : lane.lastId
    this.#lastId = lane.lastId = call.id = (this.#lastId % MAX_ID) + 1
    // The calls of callbacks never wait here, because those in flight may depend on them.
    if (lane.source || (!backlog && (this.#inFlight.get(target) ?? 0) < MAX_CALLS_IN_FLIGHT))
      return this.#request(lane, call, after, timeoutMs)
    this.#backlogs.getOrInsertComputed(target, () => new Fifo()).push([lane, call, after])
  }

  #sendBacklog(member: string): void {
    const { system, callTimeoutMs } = this.#settings
    const backlog = this.#backlogs.get(member)
    while (backlog?.first && (this.#inFlight.get(member) ?? 0) < MAX_CALLS_IN_FLIGHT) {
      const [lane, call, after] = backlog.shift()!
      if (backlog.length === 0) this.#backlogs.delete(member)
      const leftMs = callTimeoutMs - (system.now() - call.startMs)
      if (!lane.waiting && !this.isClosed && this.#isCallable(member) && leftMs > RESERVED_SHARE * callTimeoutMs) {
        detached(() => this.#request(lane, call, after, leftMs))
        continue
      }
      lane.reason ||= `too many calls to ${member} are in flight`
      detached(() => this.#wait(lane, call))
      lane.inFlight--
      this.#continue(lane)
    }
  }

  #request(lane: Lane, call: Call, after: number, timeoutMs: number): void {
    const { key, target } = lane
    this.#inFlight.set(target, (this.#inFlight.get(target) ?? 0) + 1)
    const body = [key, call.method, call.args, call.id, after]
    if (lane.source) body.push([])
    // Requests with the default timeout share a timer.
    const options = timeoutMs === DEFAULT_CALL_TIMEOUT_MS ? undefined : { timeoutMs }
    this.#node.request<CallReply>(target, this.#requestName, body, options).then(
      (reply) => this.#answered(lane, call, reply),
      (error: MessagingError) => this.#failed(lane, call, error),
    )
  }

  #answered(lane: Lane, call: Call, reply: CallReply): void {
    if (Array.isArray(reply) || reply instanceof Uint8Array) {
      this.#holders[lane.shard] = lane.target
      lane.attempts = 0
      if (Array.isArray(reply)) call.resolve(reply[0])
      else this.#resolveEncoded(lane, call, reply)
    } else {
      const { refused, to } = Object(reply) as Refusal
      if (refused !== 'order') {
        this.#holders[lane.shard] = to // mutant: follow-redirect
        lane.reason = reasons[refused]
      }
      this.#wait(lane, call)
    }
    this.#ended(lane)
  }

  #resolveEncoded(lane: Lane, call: Call, bytes: Uint8Array): void {
    try {
      call.resolve(decodeData(bytes, invalid))
    } catch (cause) {
      this.#fail(lane, call, 'METHOD_FAILED', 'the result cannot be decoded', cause)
    }
  }

  #failed(lane: Lane, call: Call, error: MessagingError): void {
    const { code, message, cause } = error
    // mutant: resend-unhandled
    if (notHandled.has(code)) {
      this.#holders[lane.shard] = undefined
      lane.reason = message
      this.#wait(lane, call)
    } else if (code === 'HANDLER_FAILED') {
      droppable(call.promise)
      this.failedCalls++
      call.reject(fromHandler(Object(cause) as Error, this.#describe(lane, call)))
    } else if (code === 'INVALID_ARGUMENT') this.#fail(lane, call, code, message, error)
    else if (code === 'TOO_LARGE')
      this.#fail(lane, call, isTooLarge(call.args) ? 'INVALID_ARGUMENT' : 'METHOD_FAILED', message, error)
    else this.#fail(lane, call, 'OUTCOME_UNKNOWN', `the method may have run: ${message}`, error)
    this.#ended(lane)
  }

  #ended(lane: Lane): void {
    const count = this.#inFlight.get(lane.target)! - 1
    if (count > 0) this.#inFlight.set(lane.target, count)
    else this.#inFlight.delete(lane.target)
    if (this.#backlogs.size > 0) this.#sendBacklog(lane.target)
    lane.inFlight--
    this.#continue(lane)
  }

  #wait(lane: Lane, call: Call): void {
    const { system, callTimeoutMs } = this.#settings
    call.send ??= inCurrentContext(() => this.#send(lane, call, callTimeoutMs - (system.now() - call.startMs)))
    lane.waiting ??= []
    lane.waiting.push(call)
  }

  /**
   * When no call for the key is in flight, resends the queued calls with backoff, or removes the pipeline if there are
   * none.
   */
  #continue(lane: Lane): void {
    if (lane.inFlight > 0) return
    if (lane.waiting === undefined) lane.table.delete(lane.key)
    else if (lane.attempts++ === 0) this.#resend(lane)
    else {
      const delayMs = Math.min(FIRST_RETRY_MS * 2 ** (lane.attempts - 2), LAST_RETRY_MS)
      this.#settings.system.arm(delayMs, () => this.#resend(lane))
    }
  }

  #resend(lane: Lane): void {
    const { system, callTimeoutMs } = this.#settings
    const oldestMs = system.now() - callTimeoutMs * (1 - RESERVED_SHARE)
    const target = this.#route(lane)
    if (target === undefined)
      lane.reason = this.#placement.hasOwners ? 'its owner is suspected of having failed' : 'no member hosts this state'
    const { hasOwners, hosts } = this.#placement
    // Fails a draining host's nested calls early if no owner is left, because they would delay its remaining saves.
    const isFutile = lane.source?.isDraining && !hasOwners && lane.attempts > 2 * hosts.length
    const calls: Call[] = []
    for (const call of lane.waiting!.sort((a, b) => a.order - b.order))
      if (this.isClosed) this.#fail(lane, call, 'CLOSED', 'the node is closed')
      else if (isFutile) this.#fail(lane, call, 'UNAVAILABLE', 'all hosts are leaving, and none has the key any more')
      else if (call.startMs > oldestMs) calls.push(call)
      else this.#fail(lane, call, 'UNAVAILABLE', `the key was not served within ${callTimeoutMs} ms: ${lane.reason}`)
    if (calls[0] && system.now() - calls[0].startMs >= LONG_WAIT_MS) this.#onLongWait()
    lane.waiting = target === undefined && calls.length > 0 ? calls : undefined
    if (target === undefined || calls.length === 0) return this.#continue(lane)
    lane.target = target
    for (const call of calls) call.send!()
  }

  /** Rejects a call. As with requests, only a caller's mistake can become an unhandled rejection. */
  #fail(lane: Lane, call: Call, code: ShardingErrorCode, message: string, cause?: unknown): void {
    if (code !== 'INVALID_ARGUMENT') droppable(call.promise)
    this.failedCalls++
    call.reject(new ShardingError(code, `${this.#describe(lane, call)}: ${message}`, cause ? { cause } : {}))
  }

  #describe({ key }: Pick<Lane, 'key'>, { method }: Pick<Call, 'method'>): string {
    return `${method === UNLOAD ? 'unload' : method === DELETE ? 'delete' : method} of ${shown(key)} in ${this.#settings.name}`
  }
}
