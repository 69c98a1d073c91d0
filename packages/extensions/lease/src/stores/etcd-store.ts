/**
 * Leases in etcd 3. Each lease is a key attached to an etcd lease, so the key is deleted on expiry. The fence is the
 * revision that created the key. etcd counts in seconds, so durations are rounded up.
 */
import { messageOf, unlessAborted } from '@hearsay/runtime/internal'
import { LeaseError } from '../errors.ts'
import type {
  AcquireRequest,
  LeaseState,
  LeaseStore,
  ReadRequest,
  ReleaseRequest,
  RenewRequest,
  SwapRecordRequest,
} from '../lease-store.ts'
import type { EtcdAccess, Limits, StoredKey } from './etcd-access.ts'
import { type WatchedKey, watchWithRenewals } from './etcd-watch.ts'

/** Maximum number of etcd keys that a process caches to avoid a read when it acquires or releases a lease. */
const MAX_SEEN_KEYS = 10_000
/**
 * Request timeout, as a fraction of the lease duration. It is just below the contender's timeout of one fifth, so that
 * the warning contains the client's error for each endpoint instead of a bare timeout.
 */
const TIMEOUT_PART = 0.19
/** Minimum request timeout. With a short lease, the caller's signal aborts the request first. */
const SHORTEST_TIMEOUT_MS = 1500

/**
 * Separates records from leases below one prefix. The byte 0xff never occurs in UTF-8, so no lease name can collide
 * with a record.
 */
const RECORDS = Buffer.from('\xffrecords/', 'latin1')

const NOT_A_LEASE = 'the key holds something other than a lease'

const free: LeaseState = { holder: undefined, fence: 0, expiresInMs: 0 }

export class EtcdStore implements LeaseStore {
  readonly name = 'etcd'
  readonly #etcd: EtcdAccess
  readonly #prefix: string
  /** The last observed key of each lease, least recent first. `entry` is `undefined` if the key did not exist. */
  readonly #seen = new Map<string, { readonly entry: StoredKey | undefined }>()

  constructor(etcd: EtcdAccess, prefix: string) {
    this.#etcd = etcd
    this.#prefix = prefix
  }

  acquire(request: AcquireRequest): Promise<LeaseState> {
    return this.#run(request, async () => {
      const seen = this.#seen.get(request.lease)
      // Skip the read if a watch has reported the deletion. If another process acquired the lease first, the
      // transaction fails.
      const isFree = seen !== undefined && seen.entry === undefined
      const entry = isFree ? undefined : await this.#read(request.lease, limitsOf(request))
      return entry === undefined ? this.#put(request, 0) : this.#extendIfOurs(request, entry)
    })
  }

  renew(request: RenewRequest): Promise<LeaseState> {
    return this.#run(request, async () =>
      this.#extendIfOurs(request, await this.#read(request.lease, limitsOf(request))),
    )
  }

  /**
   * Revokes the etcd lease, which deletes the key. A delayed request is harmless, because each holder has its own etcd
   * lease.
   */
  release(request: ReleaseRequest): Promise<void> {
    const { lease, holder, signal } = request
    return this.#run(request, async () => {
      const revoke = async (entry: StoredKey | undefined): Promise<boolean> =>
        entry !== undefined && contentOf(entry).holder === holder && this.#etcd.revoke(entry.lease, {})
      const seen = this.#seen.get(lease)
      this.#seen.delete(lease)
      if (!(await revoke(seen?.entry))) await revoke(await this.#read(lease, { signal }))
    })
  }

  read(request: ReadRequest): Promise<LeaseState> {
    const limits = { signal: request.signal }
    return this.#run(request, async () => {
      let endedLease: bigint | undefined
      for (;;) {
        const entry = await this.#read(request.lease, limits)
        if (entry === undefined || entry.lease === endedLease) return free
        const state = await this.#liveStateOf(entry, limits)
        if (state) return state
        // The holder may have moved the key to a longer etcd lease meanwhile.
        endedLease = entry.lease
      }
    })
  }

  async watch(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void> {
    const key: WatchedKey = {
      watch: (onKey, signal) =>
        this.#etcd.watch(
          this.#leaseKey(lease),
          (entry) => {
            this.#remember(lease, entry)
            onKey(entry)
          },
          signal,
        ),
      read: () => this.#read(lease, { signal }),
      stateOf: (entry) => (entry ? stateOf(entry, contentOf(entry).seconds) : free),
    }
    try {
      await this.#run({ lease, signal }, () => watchWithRenewals(key, onChange, signal))
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  readRecord(request: ReadRequest): Promise<string | undefined> {
    const { lease, signal } = request
    return this.#run(request, async () => textOf(await this.#etcd.get(this.#recordKey(lease), { signal })))
  }

  swapRecord(request: SwapRecordRequest): Promise<string | undefined> {
    const { lease, expected, value, signal } = request
    return this.#run(request, async () => {
      const condition = expected === undefined ? { createRevision: 0 } : { value: Buffer.from(expected) }
      const outcome = await this.#etcd.putIf(this.#recordKey(lease), condition, Buffer.from(value), 0n, { signal })
      return outcome.succeeded ? value : textOf(outcome.current)
    })
  }

  #leaseKey(lease: string): Buffer {
    return Buffer.from(`${this.#prefix}${lease}`)
  }

  #recordKey(lease: string): Buffer {
    return Buffer.concat([Buffer.from(this.#prefix), RECORDS, Buffer.from(lease)])
  }

  async #read(lease: string, limits: Limits): Promise<StoredKey | undefined> {
    const entry = await this.#etcd.get(this.#leaseKey(lease), limits)
    this.#remember(lease, entry)
    return entry
  }

  #remember(lease: string, entry: StoredKey | undefined): void {
    this.#seen.delete(lease)
    this.#seen.set(lease, { entry })
    if (this.#seen.size > MAX_SEEN_KEYS) this.#seen.delete(this.#seen.keys().next().value!)
  }

  /** Creates the key if `createRevision` is 0. Otherwise attaches the key with that revision to a new etcd lease. */
  async #put(request: AcquireRequest, createRevision: number): Promise<LeaseState> {
    const { lease, holder, durationMs, signal } = request
    const limits = limitsOf(request)
    const { id, ttlSeconds } = await this.#etcd.grant(Math.ceil(durationMs / 1000), limits)
    if (signal.aborted) await this.#etcd.revoke(id, {})
    signal.throwIfAborted()
    const value = Buffer.from(JSON.stringify({ holder, seconds: ttlSeconds }))
    // Do not revoke the etcd lease on failure: if only the response was lost, the key exists and the next attempt
    // relies on it.
    const outcome = await this.#etcd.putIf(this.#leaseKey(lease), { createRevision }, value, id, limits)
    const entry = outcome.succeeded
      ? { value, lease: id, createRevision: createRevision || outcome.revision }
      : outcome.current
    this.#remember(lease, entry)
    // The IDs also match if the client retried the transaction and the retry found the key that the first attempt
    // wrote.
    if (entry?.lease === id) return stateOf(entry, ttlSeconds)
    await this.#etcd.revoke(id, {})
    // An earlier request of this holder may have created the key. Its time to live started then, so it must be renewed.
    return this.#extendIfOurs(request, entry)
  }

  async #extendIfOurs(request: AcquireRequest, entry: StoredKey | undefined): Promise<LeaseState> {
    if (entry === undefined) return free
    const limits = limitsOf(request)
    // The key of an expired lease blocks others until etcd deletes it, which takes less than a second.
    if (contentOf(entry).holder !== request.holder) return (await this.#liveStateOf(entry, limits)) ?? stateOf(entry, 1)
    const ttlSeconds = await this.#etcd.renew(entry.lease, limits)
    if (ttlSeconds === undefined) return free
    if (ttlSeconds * 1000 >= request.durationMs) return stateOf(entry, ttlSeconds)
    // The duration of an etcd lease cannot be changed.
    const state = await this.#put(request, entry.createRevision)
    await this.#etcd.revoke(entry.lease, {})
    return state
  }

  /** Reads the remaining time to live. Resolves to `undefined` if the etcd lease no longer exists. */
  async #liveStateOf(entry: StoredKey, limits: Limits): Promise<LeaseState | undefined> {
    const { seconds } = contentOf(entry)
    const ttlSeconds = await this.#etcd.timeToLive(entry.lease, limits)
    // Add a second because etcd rounds down. Cap the value because etcd can report an unbounded TTL during a leader
    // change.
    return ttlSeconds === undefined ? undefined : stateOf(entry, Math.min(ttlSeconds, seconds) + 1)
  }

  /** Runs a request until its signal aborts, and adds a remedy to errors that no retry can fix. */
  async #run<Result>({ lease, signal }: ReadRequest, send: () => Promise<Result>): Promise<Result> {
    signal.throwIfAborted()
    try {
      return await unlessAborted(send(), signal)
    } catch (cause) {
      const reason = messageOf(cause)
      const remedy = reason === NOT_A_LEASE ? 'delete this key, or pass another `prefix`' : this.#etcd.remedyFor(cause)
      if (remedy === undefined) throw cause
      const key = `${this.#etcd.namespace}${this.#prefix}${lease}`
      throw new LeaseError('STORE_UNUSABLE', `etcd cannot keep the lease ${key} (${reason}): ${remedy}`, { cause })
    }
  }
}

const limitsOf = ({ signal, durationMs }: AcquireRequest): Limits => ({
  signal,
  timeoutMs: Math.max(durationMs * TIMEOUT_PART, SHORTEST_TIMEOUT_MS),
})

const textOf = (entry: StoredKey | undefined): string | undefined => entry && Buffer.from(entry.value).toString()

const stateOf = (entry: StoredKey, remainingSeconds: number): LeaseState => ({
  holder: contentOf(entry).holder,
  fence: entry.createRevision,
  expiresInMs: remainingSeconds * 1000,
})

/** Parses the key of a lease. Throws if it holds something else. */
function contentOf({ value, lease }: StoredKey): { readonly holder: string; readonly seconds: number } {
  let content: { readonly holder?: unknown; readonly seconds?: unknown } = {}
  try {
    content = Object(JSON.parse(Buffer.from(value).toString()))
  } catch {
    // Invalid JSON is reported by the check below.
  }
  const { holder, seconds } = content
  if (lease === 0n || typeof holder !== 'string' || !(Number(seconds) > 0)) throw new Error(NOT_A_LEASE)
  return { holder, seconds: Number(seconds) }
}
