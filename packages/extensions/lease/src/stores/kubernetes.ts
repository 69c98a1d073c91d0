/**
 * Stores leases as Kubernetes `Lease` objects in client-go's leader election format, so Go programs can compete for
 * them.
 */
import { nodeClock, OptionProblems, shown, whenAborted } from '@hearsay/runtime/internal'
import { assertValidOptions, LeaseError } from '../errors.ts'
import type {
  AcquireRequest,
  LeaseState,
  LeaseStore,
  ReadRequest,
  ReleaseRequest,
  RenewRequest,
  SwapRecordRequest,
} from '../lease-store.ts'
import { RetryAfterError } from '../retry-after.ts'
import { type ApiAnswer, type ApiRequest, ask, type KubeConfigLike } from './kubernetes-api.ts'
import { type CleanupOptions, cleanupChecks, type NameRemover, UnusedNames } from './unused-names.ts'

/** Options of {@link kubernetesLeases}. */
export interface KubernetesLeasesOptions extends CleanupOptions {
  /**
   * Namespace of the `Lease` objects. Default: the namespace of the `KubeConfig`, which inside a cluster is the pod's.
   */
  readonly namespace?: string | undefined
}

/** The fields of a `Lease` object that the store uses. Other fields are written back unchanged. */
interface LeaseObject {
  readonly metadata: {
    readonly name: string
    readonly resourceVersion: string
    /** Unique ID that changes when the object is deleted and recreated. */
    readonly uid?: string
    readonly annotations?: Readonly<Record<string, string>>
    readonly labels?: object
    readonly ownerReferences?: readonly object[]
    readonly finalizers?: readonly string[]
  }
  readonly spec?: LeaseSpec
}

interface LeaseSpec {
  readonly holderIdentity?: string
  readonly leaseDurationSeconds?: number
  readonly leaseTransitions?: number
  readonly acquireTime?: string
  readonly renewTime?: string
}

/** A version of a `Lease` object, and the time at which this process first observed it. */
interface Seen {
  readonly object: LeaseObject
  readonly fence: number
  readonly at: number
}

/** One watch of a lease, shared by all listeners in this process. */
interface Watch {
  readonly listeners: Set<(state: LeaseState) => void>
  readonly closing: AbortController
  /** Rejects when changes can no longer be received. */
  readonly ended: Promise<void>
  /** Whether the initial state of the lease has been received. */
  isReady: boolean
}

/**
 * Annotation with the fence of a holder that has renewed its lease, as `TRANSITIONS:FENCE`. The transition count
 * identifies the holder, because client-go leaves the annotations of a former holder in place.
 */
const FENCE_ANNOTATION = 'hearsay-fence'
/** Annotation with the durable record of a lease. client-go preserves unknown annotations. */
const RECORD_ANNOTATION = 'hearsay-record'
/** Page size of the scan for unused `Lease` objects. At most one page is requested per second. */
const LISTED_LEASES_PER_STEP = 250
/** Maximum number of leases for which a process tracks the time of the last change. */
const MAX_SEEN_LEASES = 10_000
/** Maximum number of attempts to write a lease under contention. */
const MAX_WRITES = 10
/** Duration after which the server ends a watch. The store then starts a new one. */
const WATCH_SECONDS = 300
/** A watch that ends sooner than this counts as failed, so that it is not restarted in a tight loop. */
const SHORTEST_WATCH_MS = 1000
/** Delay before a watch is retried after the server has denied permission. */
const REFUSED_MS = 60_000
/** Maximum length of the API server's message quoted in an error, in characters. */
const MAX_SHOWN_LENGTH = 500

/** A valid object name: dot-separated parts that begin and end with a letter or a digit. */
const nameFormat = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/
const nobody: LeaseState = { holder: undefined, fence: 0, expiresInMs: 0 }

class KubernetesLeases implements LeaseStore {
  readonly name = 'Kubernetes'
  readonly #config: KubeConfigLike
  readonly #namespace: string
  readonly #path: string
  readonly #seen = new Map<string, Seen>()
  readonly #watches = new Map<string, Watch>()
  /** The error with which the server denied a watch, cached until `until`. */
  #refusal: { readonly cause: unknown; readonly until: number } | undefined

  readonly #unused: UnusedNames
  /** The continuation token of the scan in progress. */
  #scanToken = ''

  constructor(config: KubeConfigLike, namespace: string, cleanup: CleanupOptions) {
    this.#unused = new UnusedNames(
      { scan: (signal) => this.#scanNames(signal), remove: (lease, signal) => this.#remove(lease, signal) },
      cleanup,
    )
    this.#config = config
    this.#namespace = namespace
    this.#path = `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`
  }

  problemOf(lease: string): string | undefined {
    if (nameFormat.test(lease)) return undefined
    return 'a Kubernetes lease name must consist of lower-case letters, digits, - and ., and each dot-separated part must start and end with a letter or digit'
  }

  acquire({ lease, holder, durationMs, signal }: AcquireRequest): Promise<LeaseState> {
    return this.#change(lease, signal, (seen) => {
      const last = seen?.object.spec ?? {}
      if (seen && last.holderIdentity === holder) return renewed(last, durationMs)
      if (seen && stateOf(seen).holder !== undefined) return undefined
      return {
        ...renewed(last, durationMs),
        holderIdentity: holder,
        acquireTime: timestamp(),
        leaseTransitions: seen ? (last.leaseTransitions ?? 0) + 1 : 0,
      }
    })
  }

  renew({ lease, holder, durationMs, signal }: RenewRequest): Promise<LeaseState> {
    return this.#change(lease, signal, (seen) => {
      const last = seen?.object.spec
      return last?.holderIdentity === holder ? renewed(last, durationMs) : undefined
    })
  }

  async release({ lease, holder, signal }: ReleaseRequest): Promise<void> {
    await this.#change(lease, signal, (seen) => {
      const last = seen?.object.spec
      // The duration must be positive. That causes no delay, because all clients treat a lease without a holder as
      // free.
      return last?.holderIdentity === holder
        ? { ...renewed(last, 1), holderIdentity: '', acquireTime: timestamp() }
        : undefined
    })
    this.#unused.released(lease)
  }

  async readRecord({ lease, signal }: ReadRequest): Promise<string | undefined> {
    return recordOf(await this.#get(lease, signal))
  }

  async swapRecord({ lease, expected, value, signal }: SwapRecordRequest): Promise<string | undefined> {
    let seen = this.#seen.get(lease)
    if (!seen || recordOf(seen) !== expected) seen = await this.#get(lease, signal)
    for (let writes = 0; writes < MAX_WRITES; writes++) {
      if (recordOf(seen) !== expected) return recordOf(seen)
      if (await this.#write(lease, seen, seen?.object.spec ?? {}, signal, { [RECORD_ANNOTATION]: value })) return value
      seen = await this.#get(lease, signal)
    }
    throw tooManyWrites(lease)
  }

  removeUnused(signal: AbortSignal): Promise<number> {
    return this.#unused.removeDue(signal)
  }

  async #scanNames(signal: AbortSignal): ReturnType<NameRemover['scan']> {
    const path = `${this.#path}?limit=${LISTED_LEASES_PER_STEP}&continue=${encodeURIComponent(this.#scanToken)}`
    // Restart the scan after a failure, because the continuation token may have expired.
    this.#scanToken = ''
    const answer = await ask(this.#config, { method: 'GET', path, signal })
    // Without the permission to list, a process still removes the leases that it has released.
    if (answer.status === 403) return { names: [], isComplete: true }
    if (answer.status !== 200) throw failure(answer)
    const list = JSON.parse(answer.text) as { metadata: { continue?: string }; items: LeaseObject[] }
    this.#scanToken = list.metadata.continue ?? ''
    return { names: list.items.filter(isRemovable).map(({ metadata }) => metadata.name), isComplete: !this.#scanToken }
  }

  /**
   * Deletes an unused `Lease` object. Fencing tokens are resource versions, so they keep increasing after the deletion.
   */
  async #remove(lease: string, signal: AbortSignal): Promise<number | undefined> {
    const seen = await this.#get(lease, signal)
    if (!seen || !isRemovable(seen.object)) return undefined
    const { holder, expiresInMs, isOverdue } = stateOf(seen)
    if (holder !== undefined) return isOverdue ? expiresInMs : undefined
    const ageMs = Math.max(
      nodeClock.now() - seen.at,
      nodeClock.wallNow() - Date.parse(seen.object.spec?.renewTime ?? '') || 0,
    )
    if (ageMs < this.#unused.keepMs) return this.#unused.keepMs - ageMs
    const { uid, resourceVersion } = seen.object.metadata
    const body = { apiVersion: 'v1', kind: 'DeleteOptions', preconditions: { uid, resourceVersion } }
    const answer = await this.#request({ method: 'DELETE', path: this.#pathOf(lease), body, signal })
    // 404 and 409: another process has removed or acquired it meanwhile.
    if (![200, 404, 409].includes(answer.status)) throw failure(answer)
    if (this.#seen.get(lease) === seen) this.#seen.delete(lease)
    return undefined
  }

  async read({ lease, signal }: ReadRequest): Promise<LeaseState> {
    return stateOf(await this.#get(lease, signal))
  }

  watch(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return Promise.resolve()
    const watch = this.#watches.get(lease) ?? this.#openWatch(lease)
    // Wrap the callback, because the same function may be registered twice.
    const listener = (state: LeaseState): void => onChange(state)
    watch.listeners.add(listener)
    if (watch.isReady) listener(stateOf(this.#seen.get(lease)))
    return new Promise((resolve, reject) => {
      const stopListening = whenAborted(signal, () => {
        watch.listeners.delete(listener)
        if (watch.listeners.size === 0) this.#closeWatch(lease, watch)
        resolve()
      })
      watch.ended.catch(reject).finally(stopListening)
    })
  }

  #openWatch(lease: string): Watch {
    const closing = new AbortController()
    const listeners: Watch['listeners'] = new Set()
    const notify = (state: LeaseState): void => {
      watch.isReady = true
      for (const listener of listeners) listener(state)
    }
    const ended = this.#listen(lease, notify, closing.signal).finally(() => this.#closeWatch(lease, watch))
    const watch: Watch = { listeners, closing, ended, isReady: false }
    this.#watches.set(lease, watch)
    return watch
  }

  #closeWatch(lease: string, watch: Watch): void {
    watch.closing.abort()
    if (this.#watches.get(lease) === watch) this.#watches.delete(lease)
  }

  /** Reports the changes of a lease through successive watches until one fails, and caches a denied permission. */
  async #listen(lease: string, notify: (state: LeaseState) => void, signal: AbortSignal): Promise<never> {
    if (this.#refusal && nodeClock.now() < this.#refusal.until) throw this.#refusal.cause
    try {
      return await this.#follow(lease, notify, signal)
    } catch (cause) {
      if (cause instanceof LeaseError) this.#refusal = { cause, until: nodeClock.now() + REFUSED_MS }
      throw cause
    }
  }

  async #follow(lease: string, notify: (state: LeaseState) => void, signal: AbortSignal): Promise<never> {
    const query = `${this.#path}?fieldSelector=metadata.name%3D${encodeURIComponent(lease)}`
    const list = await this.#request({ method: 'GET', path: query, signal })
    if (list.status !== 200) throw failure(list)
    const { metadata, items } = JSON.parse(list.text) as { metadata: LeaseObject['metadata']; items: LeaseObject[] }
    let version = metadata.resourceVersion
    notify(stateOf(this.#observe(lease, items[0])))
    const onLine = (line: string): void => {
      const { type, object } = JSON.parse(line) as { type: string; object: LeaseObject }
      // For example, the resource version has expired. The caller then starts a new watch.
      if (type === 'ERROR') {
        const text = JSON.stringify(object)
        throw errorWithDelay(`Kubernetes ended a watch: ${explanation(text)}`, delayInStatus(text))
      }
      version = object.metadata.resourceVersion
      if (type !== 'BOOKMARK') notify(stateOf(this.#observe(lease, type === 'DELETED' ? undefined : object)))
    }
    for (;;) {
      const startedAt = nodeClock.now()
      const path = `${query}&watch=true&allowWatchBookmarks=true&timeoutSeconds=${WATCH_SECONDS}&resourceVersion=${version}`
      const answer = await this.#request({
        method: 'GET',
        path,
        signal,
        silenceMs: (WATCH_SECONDS + 30) * 1000,
        onLine,
      })
      if (answer.status !== 200) throw failure(answer)
      if (nodeClock.now() - startedAt < SHORTEST_WATCH_MS) throw new Error('Kubernetes closed a watch immediately')
    }
  }

  /**
   * Writes the spec that `next` returns, if any, and returns the resulting state. The server rejects a write that is
   * based on a stale version, so the first attempt can use the cached version, and a delayed request has no effect.
   */
  async #change(
    lease: string,
    signal: AbortSignal,
    next: (seen: Seen | undefined) => LeaseSpec | undefined,
  ): Promise<LeaseState> {
    let seen = this.#seen.get(lease)
    if (!seen || !next(seen)) seen = await this.#get(lease, signal)
    for (let writes = 0; writes < MAX_WRITES; writes++) {
      const spec = next(seen)
      if (!spec) return stateOf(seen)
      const written = await this.#write(lease, seen, spec, signal)
      if (written) return stateOf(written)
      // Skip the read if a watch has already reported the winner. This saves requests when many contenders try at once.
      const last = this.#seen.get(lease)
      seen = versionOf(last) > versionOf(seen) ? last : await this.#get(lease, signal)
    }
    throw tooManyWrites(lease)
  }

  async #get(lease: string, signal: AbortSignal): Promise<Seen | undefined> {
    const answer = await this.#request({ method: 'GET', path: this.#pathOf(lease), signal })
    if (answer.status === 404) return this.#observe(lease, undefined)
    if (answer.status !== 200) throw failure(answer)
    return this.#observe(lease, JSON.parse(answer.text) as LeaseObject)
  }

  /** Creates or updates a `Lease` object. Resolves to `undefined` if another writer changed it first. */
  async #write(
    lease: string,
    seen: Seen | undefined,
    spec: LeaseSpec,
    signal: AbortSignal,
    record?: Readonly<Record<string, string>>,
  ): Promise<Seen | undefined> {
    // The server compares the version and the `uid` in the metadata. Without the `uid`, it would recreate a deleted
    // object.
    const isSameTerm = seen?.object.spec?.leaseTransitions === spec.leaseTransitions
    const annotations = seen && isSameTerm && { [FENCE_ANNOTATION]: `${spec.leaseTransitions ?? 0}:${seen.fence}` }
    const metadata = seen
      ? { ...seen.object.metadata, annotations: { ...seen.object.metadata.annotations, ...annotations, ...record } }
      : { name: lease, annotations: record }
    const answer = await this.#request({
      method: seen ? 'PUT' : 'POST',
      path: seen ? this.#pathOf(lease) : this.#path,
      body: { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec },
      signal,
    })
    if (answer.status === 409 || (seen && answer.status === 404)) return undefined
    if (answer.status === 404)
      throw new LeaseError('STORE_UNUSABLE', `create the namespace ${this.#namespace}: ${explanation(answer.text)}`)
    if (answer.status !== 200 && answer.status !== 201) throw failure(answer)
    return this.#observe(lease, JSON.parse(answer.text) as LeaseObject)
  }

  /**
   * Records when a version was first observed. Remote clocks are not trusted: a lease expires when it is unchanged for
   * its duration.
   */
  #observe(lease: string, object: LeaseObject | undefined): Seen | undefined {
    const last = this.#seen.get(lease)
    if (object && last?.object.metadata.resourceVersion === object.metadata.resourceVersion) return last
    this.#seen.delete(lease)
    if (!object) return undefined
    const seen = { object, fence: fenceOf(object, last), at: nodeClock.now() }
    this.#seen.set(lease, seen)
    if (this.#seen.size > MAX_SEEN_LEASES) this.#seen.delete(this.#seen.keys().next().value!)
    return seen
  }

  #pathOf(lease: string): string {
    return `${this.#path}/${encodeURIComponent(lease)}`
  }

  /**
   * Sends a request. A starting server returns 403 until it has loaded the roles, so a 403 is final only once the
   * server is ready.
   */
  async #request(request: ApiRequest): Promise<ApiAnswer> {
    const first = await ask(this.#config, request)
    if (first.status !== 403) return first
    const { status } = await ask(this.#config, { method: 'GET', path: '/readyz', signal: request.signal })
    if (status !== 200) return first
    const again = await ask(this.#config, request)
    if (again.status !== 403) return again
    throw new LeaseError(
      'STORE_UNUSABLE',
      `give the service account a Role in the namespace ${this.#namespace} with the rule { apiGroups: ["coordination.k8s.io"], resources: ["leases"], verbs: ["get", "list", "watch", "create", "update", "delete"] }: ${explanation(again.text)}`,
    )
  }
}

/** The specification of a lease after its holder has renewed it. */
const renewed = (last: LeaseSpec, durationMs: number): LeaseSpec => ({
  ...last,
  leaseDurationSeconds: Math.ceil(durationMs / 1000),
  renewTime: timestamp(),
})

/** Returns the current time with six fractional digits, as the server requires. */
const timestamp = (): string => new Date(nodeClock.wallNow()).toISOString().replace('Z', '000Z')

const recordOf = (seen: Seen | undefined): string | undefined => seen?.object.metadata.annotations?.[RECORD_ANNOTATION]

/**
 * Whether an object is a plain hearsay lease. Objects with a record, a foreign holder or foreign metadata are not
 * removed.
 */
function isRemovable({ metadata, spec }: LeaseObject): boolean {
  const { annotations = {}, labels, ownerReferences, finalizers } = metadata
  if (labels || ownerReferences || finalizers || Object.keys(annotations).some((key) => key !== FENCE_ANNOTATION))
    return false
  // Require the fence annotation as proof that the last holder was a hearsay process. A holder writes it with its first
  // renewal.
  return annotations[FENCE_ANNOTATION]?.startsWith(`${spec?.leaseTransitions ?? 0}:`) ?? false
}

const tooManyWrites = (lease: string): Error =>
  new Error(`writing the lease ${lease} failed ${MAX_WRITES} times because of concurrent updates`)

const versionOf = (seen: Seen | undefined): number => Number(seen?.object.metadata.resourceVersion ?? 0)

function stateOf(seen: Seen | undefined): LeaseState {
  if (!seen) return nobody
  const { holderIdentity, leaseDurationSeconds = 0, renewTime = '' } = seen.object.spec ?? {}
  const durationMs = leaseDurationSeconds * 1000
  const expiresInMs = seen.at + durationMs - nodeClock.now()
  if (!holderIdentity || expiresInMs <= 0) return { ...nobody, fence: seen.fence }
  const isOverdue = nodeClock.wallNow() > Date.parse(renewTime) + durationMs
  return { holder: holderIdentity, fence: seen.fence, expiresInMs, isOverdue }
}

/**
 * Returns the fence: the resource version of the write with which the current holder acquired the lease. Versions keep
 * increasing even if the object is recreated. A Go holder does not record its fence, so the first version that this
 * process observed is used.
 */
function fenceOf({ metadata, spec }: LeaseObject, last: Seen | undefined): number {
  const transitions = spec?.leaseTransitions ?? 0
  const [, noted, fence] = /^(\d+):(\d{1,15})$/.exec(metadata.annotations?.[FENCE_ANNOTATION] ?? '') ?? []
  if (Number(noted) === transitions) return Number(fence)
  const { holderIdentity, leaseTransitions = 0 } = last?.object.spec ?? {}
  const isSameTerm = holderIdentity === spec?.holderIdentity && leaseTransitions === transitions
  if (last && last.object.metadata.uid === metadata.uid && isSameTerm) return last.fence
  const version = Number(metadata.resourceVersion)
  if (Number.isSafeInteger(version) && version > 0) return version
  throw new LeaseError(
    'STORE_UNUSABLE',
    `use another store: this API server returned the resource version "${metadata.resourceVersion}", but fencing tokens must be integers`,
  )
}

function failure({ status, text, retryAfter = '' }: ApiAnswer): Error {
  const message = `Kubernetes answered ${status}: ${explanation(text)}`
  if (status === 401) return new Error(`${message}: give the KubeConfig a valid token or certificate`)
  if (status !== 429 && status < 500) return new Error(message)
  // As in client-go, the header counts only as a number of seconds. A date would depend on another machine's clock.
  return errorWithDelay(message, /^\d+$/.test(retryAfter) ? Number(retryAfter) : delayInStatus(text))
}

const errorWithDelay = (message: string, seconds: unknown): Error =>
  typeof seconds === 'number' && seconds > 0 ? new RetryAfterError(message, seconds * 1000) : new Error(message)

/** Parses the `Status` object in a response, if it has one. */
function parseStatus(text: string): { message?: unknown; details?: { retryAfterSeconds?: unknown } } | undefined {
  try {
    return JSON.parse(text)
  } catch {
    // The body may not be JSON, for example a proxy's error page.
    return undefined
  }
}

const delayInStatus = (text: string): unknown => parseStatus(text)?.details?.retryAfterSeconds

/** Returns the message of a `Status` object, or the raw text of any other response. */
function explanation(text: string): string {
  const message = parseStatus(text)?.message
  return (typeof message === 'string' ? message : text).slice(0, MAX_SHOWN_LENGTH)
}

/**
 * Creates a lease store in Kubernetes from a `KubeConfig` of `@kubernetes/client-node`. Go programs can compete for the
 * same leases with client-go's `leaderelection`.
 */
export function kubernetesLeases(
  config: KubeConfigLike,
  { namespace, cleanup, keepUnusedMs }: KubernetesLeasesOptions = {},
): LeaseStore {
  if (typeof (Object(config) as Partial<KubeConfigLike>).applyToHTTPSOptions !== 'function')
    throw new LeaseError('CONFIG_INVALID', 'kubernetesLeases requires a KubeConfig from @kubernetes/client-node')
  const place = namespace ?? config.getContextObject(config.getCurrentContext())?.namespace ?? 'default'
  if (typeof place !== 'string' || !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(place))
    throw new LeaseError('CONFIG_INVALID', `namespace must be the name of a namespace, not ${shown(place)}`)
  assertValidOptions('kubernetesLeases', { cleanup, keepUnusedMs }, cleanupChecks, new OptionProblems())
  return new KubernetesLeases(config, place, { cleanup, keepUnusedMs })
}
