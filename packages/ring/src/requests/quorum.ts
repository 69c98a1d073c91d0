/** Calls the replicas of a key, or of all keys, until a quorum has responded. */
import { cancellable, guarded, inCurrentContext, warnOfCallback, whenAborted } from '@hearsay/runtime/internal'
import { assertKnownOptions } from '../arguments.ts'
import { RingError } from '../errors.ts'
import { nodeSystem, type RingSystem } from '../system.ts'

const REPLICA_CALL_OPTIONS = ['replicas', 'call', 'spareForMs', 'signal', 'system']
const QUORUM_OPTIONS = [
  ...['replicas', 'replicaSets', 'call', 'cleanup', 'signal', 'minimizeRequests', 'hedgeAfterMs'],
  ...['sortZones', 'isTerminal', 'keepSignals', 'system'],
]

/** The instances to call and how many may fail: a ring's `ReplicationSet`, or any other list. */
export interface Replicas<Instance> {
  /** All replicas. */
  readonly instances: readonly Instance[]
  /** How many instances may fail. 0 if failures are counted by zone. */
  readonly maxErrors: number
  /** How many zones may have failures. `undefined` if failures are counted by instance. */
  readonly maxUnavailableZones?: number | undefined
}

/** The part of an instance that is needed to count failures by zone. */
export interface InZone {
  readonly zone?: string
}

/** The context passed to each call. */
export interface CallContext {
  /** Aborts when the result is no longer needed. */
  readonly signal: AbortSignal
  /** Number of replicas that could be called. An instance may shed load sooner if others are available. */
  readonly replicaCount: number
  /** Aborts this call's signal. With `keepSignals`, call it when you have finished using the result. */
  abort(reason?: unknown): void
}

/** Options of {@link doUntilQuorum}. Times are in milliseconds. */
export interface QuorumOptions<Instance extends InZone, Result> {
  /** Calls one instance. An error counts as a failure of that instance. */
  readonly call: (instance: Instance, context: CallContext) => Promise<Result> | Result
  /**
   * Called once for each result that is not returned, including late ones. Must not throw. Default: such results are
   * discarded.
   */
  readonly cleanup?: ((result: Result) => void) | undefined
  /** Aborts all calls. The promise rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /**
   * Call only as many randomly chosen instances as the quorum needs, and add others when some fail or are slow.
   * Otherwise all are called at once. Default false.
   */
  readonly minimizeRequests?: boolean | undefined
  /**
   * With `minimizeRequests`, the interval after which a hedged request goes to another instance or zone; 0 disables
   * hedging. Default 0.
   */
  readonly hedgeAfterMs?: number | undefined
  /**
   * With `minimizeRequests` and zone-aware replicas, returns all zones in the order in which to call them. Default:
   * random order.
   */
  readonly sortZones?: ((zones: string[]) => readonly string[]) | undefined
  /**
   * Whether an error makes further calls pointless, so that it is thrown immediately. Default: no error is terminal.
   */
  readonly isTerminal?: ((error: unknown) => boolean) | undefined
  /**
   * Do not abort the signals of returned results, such as streams that are read later. The caller must abort each one.
   * Default false.
   */
  readonly keepSignals?: boolean | undefined
  /** Timers and random numbers. Default: those of Node.js. */
  readonly system?: Pick<RingSystem, 'arm' | 'random'> | undefined
}

/**
 * Calls the instances of a replication set until a quorum has responded, then aborts the remaining calls. Resolves with
 * the quorum's results in the order of the set. For zone-aware replicas, these are the results of every instance in the
 * required number of zones.
 *
 * Rejects with the error that made a quorum impossible, a terminal error, the signal's reason, or {@link RingError}
 * OPTION_INVALID.
 */
export function doUntilQuorum<Instance extends InZone, Result>(
  options: QuorumOptions<Instance, Result> & { readonly replicas: Replicas<Instance> },
): Promise<Result[]> {
  return cancellable(options?.signal, async () => {
    assertKnownOptions('doUntilQuorum()', options, QUORUM_OPTIONS)
    return new QuorumRun(options.replicas, options).start()
  })
}

/** Like {@link doUntilQuorum}, for calls that need no context. Their signals would cost more than their requests. */
export const untilQuorum = <Instance extends InZone, Result>(
  replicas: Replicas<Instance>,
  options: { readonly call: (instance: Instance) => Promise<Result>; readonly signal: AbortSignal | undefined },
): Promise<Result[]> => new QuorumRun(replicas, options, false).start()

/**
 * Like {@link doUntilQuorum} for several replication sets, each of which needs its own quorum. Results are grouped by
 * set, in the order in which the sets reached a quorum. The first set to fail aborts the others, and all results are
 * cleaned up. Rejects with {@link RingError} OPTION_INVALID if there are no sets.
 */
export function doMultiUntilQuorum<Instance extends InZone, Result>(
  options: QuorumOptions<Instance, Result> & { readonly replicaSets: readonly Replicas<Instance>[] },
): Promise<Result[]> {
  return cancellable(options?.signal, async () => {
    assertKnownOptions('doMultiUntilQuorum()', options, QUORUM_OPTIONS)
    const { replicaSets } = options
    if (replicaSets.length === 0) throw new RingError('OPTION_INVALID', 'replicaSets: must have at least one set')
    const runs = replicaSets.map((replicas) => new QuorumRun(replicas, options))
    const results: Result[] = []
    let failure: { readonly error: unknown } | undefined
    const ask = async (run: QuorumRun<Instance, Result>): Promise<void> => {
      try {
        results.push(...(await run.start()))
      } catch (error) {
        if (failure !== undefined) return
        failure = { error }
        for (const other of runs) other.end(notNeeded('another replication set has failed', error))
      }
    }
    await Promise.all(runs.map(ask))
    if (failure === undefined) return results
    for (const result of results) cleanUp(options, result)
    throw (failure as { readonly error: unknown }).error
  })
}

/** One quorum operation on one replication set. */
class QuorumRun<Instance extends InZone, Result> {
  readonly #instances: readonly Instance[]
  readonly #options: QuorumOptions<Instance, Result>
  readonly #quorum: Quorum
  // Invariant: each result is either returned or cleaned up, exactly once. No call stays in flight unaborted once
  // `#isSettled`.
  /**
   * Abort controllers by instance position, for calls in flight and for results still in use. `undefined` if the calls
   * get no context.
   */
  readonly #calls: Map<number, AbortController> | undefined
  /** The responses by instance position. */
  readonly #responses: ({ readonly result: Result } | undefined)[]
  #isSettled = false
  #disarm: (() => void) | undefined
  #stopListening: (() => void) | undefined
  readonly #settlers = Promise.withResolvers<Result[]>()

  /** Throws {@link RingError} OPTION_INVALID. */
  constructor(replicas: Replicas<Instance>, options: QuorumOptions<Instance, Result>, hasContexts = true) {
    const { hedgeAfterMs = 0 } = options
    if (!(hedgeAfterMs >= 0))
      throw new RingError('OPTION_INVALID', `hedgeAfterMs: must be 0 or more, not ${hedgeAfterMs}`)
    this.#instances = replicas.instances
    this.#options = options
    this.#quorum = quorumOf(replicas, options)
    this.#calls = hasContexts ? new Map() : undefined
    this.#responses = new Array(replicas.instances.length)
  }

  start(): Promise<Result[]> {
    const { signal } = this.#options
    if (signal?.aborted) this.end(signal.reason)
    else if (this.#quorum.isReached) this.#succeed()
    else {
      this.#stopListening = signal && whenAborted(signal, () => this.end(signal.reason))
      this.#hedge()
      for (const { positions } of this.#quorum.first) this.#callAll(positions)
    }
    return this.#settlers.promise
  }

  /** Rejects the run unless it has settled, and aborts all of its calls, including those whose results are in use. */
  end(reason: unknown): void {
    for (const position of [...(this.#calls?.keys() ?? [])]) this.#abort(position, reason)
    if (!this.#close()) return
    for (const response of this.#responses) if (response) cleanUp(this.#options, response.result)
    this.#settlers.reject(reason)
  }

  #callAll(positions: readonly number[]): void {
    for (const position of positions) if (!this.#isSettled) void this.#call(position)
  }

  #contextOf(position: number): CallContext {
    const controller = new AbortController()
    this.#calls!.set(position, controller)
    return {
      signal: controller.signal,
      replicaCount: this.#instances.length,
      abort: (reason?: unknown) => this.#abort(position, reason),
    }
  }

  async #call(position: number): Promise<void> {
    const context = this.#calls && this.#contextOf(position)
    let result: Result
    try {
      result = await this.#options.call(this.#instances[position]!, context!)
    } catch (error) {
      if (!this.#isSettled) this.#failed(position, error)
      return
    }
    if (this.#isSettled) return cleanUp(this.#options, result)
    this.#responses[position] = { result }
    this.#quorum.succeeded(position)
    if (this.#quorum.isReached) this.#succeed()
  }

  #failed(position: number, error: unknown): void {
    try {
      if (this.#options.isTerminal?.(error)) return this.end(error)
    } catch (thrown) {
      return this.end(thrown)
    }
    const others = this.#quorum.failed(position)
    const reason = this.#calls && notNeeded('this instance, or another in its zone, has failed', error)
    for (const spoiled of this.#quorum.zoneOf(position)) this.#abort(spoiled, reason)
    if (this.#quorum.isLost) this.end(error)
    else this.#callAll(others)
  }

  #succeed(): void {
    const used: Result[] = []
    const { keepSignals = false } = this.#options
    const reason = this.#calls && notNeeded('a quorum has been reached')
    this.#close()
    for (let position = 0; position < this.#instances.length; position++) {
      const response = this.#responses[position]
      const isUsed = response !== undefined && this.#quorum.counts(position)
      if (!(isUsed && keepSignals)) this.#abort(position, reason)
      if (isUsed) used.push(response.result)
      else if (response) cleanUp(this.#options, response.result)
    }
    this.#settlers.resolve(used)
  }

  #hedge(): void {
    const { minimizeRequests = false, hedgeAfterMs = 0, system = nodeSystem } = this.#options
    if (!minimizeRequests || hedgeAfterMs === 0) return
    const callNext = () => {
      this.#hedge()
      this.#callAll(this.#quorum.next())
    }
    this.#disarm = system.arm(hedgeAfterMs, inCurrentContext(callNext), true)
  }

  /** Marks the run as settled. Returns false if it already was. */
  #close(): boolean {
    if (this.#isSettled) return false
    this.#isSettled = true
    this.#disarm?.()
    this.#release()
    return true
  }

  #abort(position: number, reason: unknown): void {
    const controller = this.#calls?.get(position)
    this.#calls?.delete(position)
    this.#release()
    controller?.abort(reason)
  }

  /** Stops listening to the caller's signal, which would keep this run in memory, once nothing is left to abort. */
  #release(): void {
    if (this.#isSettled && !this.#calls?.size) this.#stopListening?.()
  }
}

/**
 * Runs the `cleanup` callback. Its errors become process warnings, because the caller's promise may have settled
 * already.
 */
const cleanUp = <Result>({ cleanup }: Pick<QuorumOptions<never, Result>, 'cleanup'>, result: Result): void =>
  void guarded(
    () => cleanup?.(result),
    (error) => warnOfCallback('cleanup', error),
  )

const notNeeded = (why: string, cause?: unknown): RingError => new RingError('RESULT_NOT_NEEDED', why, { cause })

interface Zone {
  readonly positions: readonly number[]
  /** Number of calls in the zone without a response. */
  waiting: number
  hasFailed: boolean
}

/**
 * Tracks responses to decide when a quorum is reached or impossible, and which instances to call next. A zone counts
 * only if all its instances succeed. When failures are counted by instance, each instance is its own zone. Instances
 * are identified by their positions in the set.
 */
class Quorum {
  /** The zones to call first. */
  readonly first: readonly Zone[]
  /** By instance position. */
  readonly #zones: Zone[] = []
  readonly #needed: number
  readonly #maxUnavailable: number
  readonly #held: Zone[]
  // Invariant: `#completed` counts the zones whose calls have all succeeded, and `#failed` those with a failed call.
  #completed = 0
  #failed = 0

  /**
   * `zones` lists the instance positions per zone, in call order. With `holdsBack`, the last `maxUnavailable` zones are
   * deferred.
   */
  constructor(zones: readonly (readonly number[])[], maxUnavailable: number, holdsBack: boolean) {
    const all = zones.map((positions): Zone => ({ positions, waiting: positions.length, hasFailed: false }))
    for (const zone of all) for (const position of zone.positions) this.#zones[position] = zone
    this.#needed = Math.max(0, zones.length - maxUnavailable) // mutant: quorum-size
    this.#maxUnavailable = maxUnavailable
    this.first = holdsBack ? all.slice(0, this.#needed) : all
    this.#held = all.slice(this.first.length)
  }

  get isReached(): boolean {
    return this.#completed >= this.#needed
  }

  /** Whether a quorum has become impossible because too many zones have failed. */
  get isLost(): boolean {
    return this.#failed > this.#maxUnavailable
  }

  /** Returns the instances of the next zone that has not been called yet, or none if all have been called. */
  next(): readonly number[] {
    return this.#held.shift()?.positions ?? []
  }

  succeeded(position: number): void {
    this.#zones[position]!.waiting--
    if (this.counts(position)) this.#completed++
  }

  /** Records a failure, and returns the instances to call instead. */
  failed(position: number): readonly number[] {
    const zone = this.#zones[position]!
    zone.waiting--
    // Further failures in the same zone are not counted.
    if (zone.hasFailed) return []
    zone.hasFailed = true
    this.#failed++
    return this.next()
  }

  /** Returns all instances in the same zone as this one. */
  zoneOf(position: number): readonly number[] {
    return this.#zones[position]!.positions
  }

  /** Whether an instance's result is part of the quorum, which requires its whole zone to have succeeded. */
  counts(position: number): boolean {
    const zone = this.#zones[position]!
    return zone.waiting === 0 && !zone.hasFailed
  }
}

/**
 * Creates the tracker for a set. Throws {@link RingError} OPTION_INVALID if the set counts both instances and zones, or
 * if `sortZones` does not return a permutation.
 */
function quorumOf(
  { instances, maxErrors, maxUnavailableZones }: Replicas<InZone>,
  { minimizeRequests = false, sortZones, system = nodeSystem }: Omit<QuorumOptions<InZone, never>, 'call'>,
  holdsBack = minimizeRequests,
): Quorum {
  const shuffled = <T>(list: readonly T[]): readonly T[] => (minimizeRequests ? shuffle(list, system) : list)
  if (maxUnavailableZones === undefined) {
    const ownZones = shuffled(instances.map((_, position) => [position]))
    return new Quorum(ownZones, maxErrors, holdsBack)
  }
  if (maxErrors > 0)
    throw new RingError(
      'OPTION_INVALID',
      `replicas: maxErrors must be 0 when failures are counted by zone, not ${maxErrors}`,
    )
  const positionsIn = new Map<string, number[]>()
  for (const [position, { zone = '' }] of instances.entries()) positionsIn.getOrInsert(zone, []).push(position)
  const zones = [...positionsIn.keys()]
  const sorted = minimizeRequests && sortZones ? sortZones([...zones]) : shuffled(zones)
  if (sorted.length !== zones.length || !zones.every((zone) => sorted.includes(zone)))
    throw new RingError('OPTION_INVALID', `sortZones: returned ${JSON.stringify(sorted)} for ${JSON.stringify(zones)}`)
  return new Quorum(
    sorted.map((zone) => positionsIn.get(zone)!),
    maxUnavailableZones,
    holdsBack,
  )
}

/** Returns a uniformly shuffled copy (Fisher-Yates). */
function shuffle<T>(list: readonly T[], { random }: Pick<RingSystem, 'random'>): T[] {
  const mixed = [...list]
  for (let last = mixed.length - 1; last > 0; last--) {
    const other = Math.floor(random() * (last + 1))
    ;[mixed[last], mixed[other]] = [mixed[other]!, mixed[last]!]
  }
  return mixed
}

/** Options of {@link doForReplicas}. */
export interface ReplicaCallOptions<Instance extends InZone, Result> {
  /** The instances to call, and how many of them may fail. */
  readonly replicas: Replicas<Instance>
  /** Calls one instance. `signal` aborts when the result is no longer needed. */
  readonly call: (instance: Instance, signal: AbortSignal) => Promise<Result> | Result
  /**
   * Delays the calls to the last `maxErrors` instances by this many milliseconds. Each failure starts one of them
   * early. Applies only if failures are counted by instance. Default 0.
   */
  readonly spareForMs?: number | undefined
  /** Aborts all calls. The promise rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Timers. Default: those of Node.js. */
  readonly system?: Pick<RingSystem, 'arm'> | undefined
}

/**
 * Calls all instances of a replication set, like dskit's `ReplicationSet.Do`. Once enough have responded, resolves with
 * the results so far in order of arrival. Rejects with the error that made a quorum impossible, or with the signal's
 * reason.
 *
 * In contrast, {@link doUntilQuorum} returns only the quorum's results and cleans up the rest.
 */
export function doForReplicas<Instance extends InZone, Result>(
  options: ReplicaCallOptions<Instance, Result>,
): Promise<Result[]> {
  return cancellable(options?.signal, async () => {
    assertKnownOptions('doForReplicas()', options, REPLICA_CALL_OPTIONS)
    const { replicas, call, spareForMs = 0, signal, system = nodeSystem } = options
    signal?.throwIfAborted()
    const isByZone = replicas.maxUnavailableZones !== undefined
    const quorum = quorumOf(replicas, {}, !isByZone && spareForMs > 0)
    const results: Result[] = []
    if (quorum.isReached) return results
    const calls = new AbortController()
    return new Promise((resolve, reject) => {
      const ask = (positions: readonly number[]): void => {
        for (const position of positions) if (!calls.signal.aborted) void answer(position)
      }
      const answer = async (position: number): Promise<void> => {
        try {
          const result = await call(replicas.instances[position]!, calls.signal)
          if (calls.signal.aborted) return
          results.push(result)
          quorum.succeeded(position)
          if (quorum.isReached) end(() => resolve(results))
        } catch (error) {
          if (calls.signal.aborted) return
          const others = quorum.failed(position)
          if (quorum.isLost) end(() => reject(error))
          else ask(others)
        }
      }
      const callSpares = (): void => {
        for (let next = quorum.next(); next.length > 0; next = quorum.next()) ask(next)
      }
      const disarm = spareForMs > 0 ? system.arm(spareForMs, inCurrentContext(callSpares), true) : undefined
      const stopListening = signal && whenAborted(signal, () => end(() => reject(signal.reason)))
      const end = (settle: () => void): void => {
        disarm?.()
        stopListening?.()
        calls.abort(notNeeded('a quorum has been reached, or has become impossible'))
        settle()
      }
      for (const { positions } of quorum.first) ask(positions)
    })
  })
}
