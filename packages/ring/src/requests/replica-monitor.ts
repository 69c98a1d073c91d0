/** Watches what a quorum hides from its caller: requests that outlast their call, and replicas that keep failing. */
import { codeOf, messageOf } from '@hearsay/runtime/internal'
import { RingError } from '../errors.ts'
import { InstanceState } from '../instances/instance-desc.ts'
import type { InstanceView } from '../lookup/instance-view.ts'
import { RecentMap } from '../lookup/shard-cache.ts'
import { type RingOptions, ringLoggerOf } from '../options/ring-options.ts'
import { nodeSystem } from '../system.ts'

/**
 * Size of the requests that one replica has yet to answer although their calls have settled. Further requests to it
 * fail with REPLICA_SLOW.
 * @limit
 */
export const MAX_REPLICA_BACKLOG_BYTES = 32 * 1024 * 1024
/** What a request adds to its body in a backlog. */
const REQUEST_BYTES = 2048
/** Maximum number of pairs of a replica and a request name whose failures are remembered. */
export const MAX_FAILING_REPLICAS = 4096

/** How long a replica must fail to be reported. Within this time, a member that has crashed is suspected. */
const REPORT_AFTER_MS = 30_000
const REPORT_AFTER_FAILURES = 3
/** The time without a failure after which a replica's failures, and their report, are forgotten. */
const FORGET_AFTER_MS = 600_000
/** A replica with a full backlog still answers old requests, so a response this soon after is no recovery. */
const SLOW_FOR_MS = 10_000

/** The failures of a running replica. The others are those of a restart, a move, a crash or a cancellation. */
const FAULTS: readonly unknown[] = [
  ...['HANDLER_FAILED', 'NO_HANDLER', 'BODY_INVALID', 'ANSWER_INVALID', 'TOO_LARGE'],
  ...['TIMEOUT', 'TOO_MANY_REQUESTS', 'MEMBER_SLOW', 'REPLICA_SLOW'],
]

/** The consecutive failures of one request name at one replica. */
class Failures {
  count = 0
  sinceMs = 0
  lastAtMs = Number.NEGATIVE_INFINITY
  slowAtMs = Number.NEGATIVE_INFINITY
  isReported = false
}

export class ReplicaMonitor {
  readonly #options: RingOptions
  readonly #instanceOf: (id: string) => InstanceView | undefined
  readonly now: () => number
  /** Bytes by instance id. Invariant: each is above 0. */
  readonly #backlogs = new Map<string, number>()
  /** By instance id and request name: a replica that refuses every write may still answer reads. */
  #failures: RecentMap<string, Failures> | undefined
  #lastFailureAtMs = 0

  constructor(options: RingOptions, instanceOf: (id: string) => InstanceView | undefined) {
    const { system = nodeSystem } = options
    this.#options = options
    this.#instanceOf = instanceOf
    this.now = () => system.now()
  }

  /** Throws {@link RingError} REPLICA_SLOW. */
  assertKeepsUp(id: string): void {
    if ((this.#backlogs.get(id) ?? 0) >= MAX_REPLICA_BACKLOG_BYTES)
      throw new RingError('REPLICA_SLOW', `${id} was not called: it has yet to answer too many earlier requests`)
  }

  addBacklog(id: string, bytes: number): void {
    const total = (this.#backlogs.get(id) ?? 0) + bytes
    if (total > 0) this.#backlogs.set(id, total)
    else this.#backlogs.delete(id)
  }

  succeeded(id: string, name: string): void {
    if (this.#failures === undefined) return
    const now = this.now()
    const failures = this.#failures.find(`${id} ${name}`)
    if (failures && now - failures.slowAtMs > SLOW_FOR_MS) failures.count = 0
    if (now - this.#lastFailureAtMs > FORGET_AFTER_MS) this.#failures = undefined
  }

  /** Records the failure of a request whose call has succeeded. */
  failed({ id, startedAtMs, error }: MonitoredRequest, name: string): void {
    const code = codeOf(error)
    if (code === 'ABORTED' || code === 'CLOSED') return
    const key = `${id} ${name}`
    if (!FAULTS.includes(code) || !this.#isRunning(id)) {
      const failures = this.#failures?.find(key)
      if (failures) failures.count = 0
      return
    }
    const now = this.now()
    this.#failures ??= new RecentMap(MAX_FAILING_REPLICAS)
    const failures = this.#failures.get(key, () => new Failures())
    if (now - failures.lastAtMs > FORGET_AFTER_MS) Object.assign(failures, new Failures())
    failures.sinceMs = failures.count++ === 0 ? startedAtMs : Math.min(failures.sinceMs, startedAtMs)
    failures.lastAtMs = this.#lastFailureAtMs = now
    if (code === 'REPLICA_SLOW') failures.slowAtMs = now
    if (failures.isReported || failures.count < REPORT_AFTER_FAILURES || now - failures.sinceMs < REPORT_AFTER_MS)
      return
    failures.isReported = true
    ringLoggerOf(this.#options).warn('a replica keeps failing, and calls succeed only because the others respond', {
      ring: this.#options.key,
      instance: id,
      request: name,
      error: messageOf(error),
      code: 'HEARSAY_RING_REPLICA_FAILING',
    })
  }

  #isRunning(id: string): boolean {
    const { deaths } = this.#options
    const instance = this.#instanceOf(id)
    if (instance?.stateNumber !== InstanceState.ACTIVE || !instance.isHeartbeatHealthy) return false
    const { memberMark } = instance
    return !deaths?.isDead(instance) && (memberMark === undefined || deaths?.marks?.isAlive(memberMark) !== false)
  }
}

interface MonitoredRequest {
  readonly id: string
  readonly sizeBytes: number
  readonly startedAtMs: number
  state: 'waiting' | 'succeeded' | 'failed' | 'cancelled'
  error: unknown
}

/** The requests of one call. Until it settles they are its caller's concern, who awaits it and sees its error. */
export class MonitoredCall {
  readonly #monitor: ReplicaMonitor
  readonly #name: string
  // Invariant: once `#hasSucceeded` is set, exactly the waiting requests are in a backlog.
  readonly #requests: MonitoredRequest[] = []
  readonly startedAtMs: number
  #hasSucceeded: boolean | undefined

  constructor(monitor: ReplicaMonitor, name: string) {
    this.#monitor = monitor
    this.#name = name
    this.startedAtMs = monitor.now()
  }

  /** `body` is a result of `captureBody`. */
  start(id: string, body: unknown): MonitoredRequest {
    const sizeBytes = REQUEST_BYTES + ((body as { readonly sizeBytes?: number } | undefined)?.sizeBytes ?? 0)
    const request: MonitoredRequest = {
      id,
      sizeBytes,
      startedAtMs: this.startedAtMs,
      state: 'waiting',
      error: undefined,
    }
    if (this.#hasSucceeded === undefined) this.#requests.push(request)
    else this.#monitor.addBacklog(id, sizeBytes)
    return request
  }

  succeeded(request: MonitoredRequest): void {
    this.#end(request, 'succeeded')
    this.#monitor.succeeded(request.id, this.#name)
  }

  failed(request: MonitoredRequest, error: unknown): void {
    this.#end(request, 'failed')
    request.error = error
    if (this.#hasSucceeded) this.#monitor.failed(request, this.#name)
  }

  cancelled(request: MonitoredRequest): void {
    this.#end(request, 'cancelled')
  }

  settle(hasSucceeded: boolean): void {
    if (this.#hasSucceeded !== undefined) return
    this.#hasSucceeded = hasSucceeded
    for (const request of this.#requests)
      if (request.state === 'waiting') this.#monitor.addBacklog(request.id, request.sizeBytes)
      else if (request.state === 'failed' && hasSucceeded) this.#monitor.failed(request, this.#name)
  }

  #end(request: MonitoredRequest, state: MonitoredRequest['state']): void {
    request.state = state
    if (this.#hasSucceeded !== undefined) this.#monitor.addBacklog(request.id, -request.sizeBytes)
  }
}
