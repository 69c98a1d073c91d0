/**
 * Leases in Redis or Valkey. Each lease is a hash that never expires, so that no policy for expiring keys evicts it,
 * and each operation is a script. A lease expires when waiters have seen no renewal for its whole duration: see
 * {@link Silence}.
 */
import { OptionProblems, text, unlessAborted, whenAborted } from '@hearsay/runtime/internal'
import { assertValidOptions, LeaseError, requireClient } from '../errors.ts'
import type {
  AcquireRequest,
  LeaseState,
  LeaseStore,
  ReadRequest,
  ReleaseRequest,
  RenewRequest,
  SwapRecordRequest,
} from '../lease-store.ts'
import { ChangeListener } from './change-listener.ts'
import * as scripts from './redis-scripts.ts'
import { type LeaseRecord, Silence } from './silence.ts'
import { type CleanupOptions, cleanupChecks, type NameRemover, UnusedNames } from './unused-names.ts'

/** The subset of an `ioredis` `Redis` or `Cluster` that the store uses. */
export interface IoredisClient {
  readonly status: string
  readonly options: object
  eval(script: string, keyCount: number, ...keysAndValues: string[]): Promise<unknown>
  duplicate(...options: never[]): unknown
}

/** The subset of a `redis` client or cluster that the store uses. */
export interface NodeRedisClient {
  eval(script: string, input: { keys: string[]; arguments: string[] }): Promise<unknown>
  duplicate(): unknown
}

/** Options of {@link redisLeases}. */
export interface RedisLeasesOptions extends CleanupOptions {
  /** Prefix of all keys and channels. Default `hearsay:lease:`. */
  readonly prefix?: string | undefined
}

/** Maximum length of the Redis key prefix, in bytes. @limit */
const MAX_PREFIX_BYTES = 200
/** Number of keys examined per step of the scan for unused leases. There is at most one step per second. */
const SCANNED_KEYS_PER_STEP = 1000
/** The name of the key that stores the greatest fencing token of all removed leases. It is not a valid lease name. */
const REMOVED_FENCES = ''

/**
 * Creates a lease store in Redis 5 or newer, or in Valkey, from an `ioredis` or `redis` client. While a caller waits
 * for a lease, the store opens one extra connection for notifications.
 */
export function redisLeases(client: IoredisClient | NodeRedisClient, options: RedisLeasesOptions = {}): LeaseStore {
  const { prefix = 'hearsay:lease:' } = options
  const problems = new OptionProblems()
  requireClient(problems, client, 'client', ['eval', 'duplicate'], 'a client of `ioredis` or `redis`')
  assertValidOptions('redisLeases', options, { prefix: text(0, MAX_PREFIX_BYTES), ...cleanupChecks }, problems)
  return new RedisLeases(client, prefix, options)
}

class RedisLeases implements LeaseStore {
  readonly name = 'Redis'
  readonly #client: IoredisClient | NodeRedisClient
  readonly #prefix: string
  readonly #silence = new Silence()
  readonly #unused: UnusedNames
  #listener: RedisListener | undefined
  #hasReachedPrimary = false
  #lastReleased = REMOVED_FENCES
  /**
   * The scan in progress. In a cluster it runs on the server that has the lease `via`, so successive scans reach
   * different servers.
   */
  #scan: { readonly via: string; readonly cursor: string } | undefined

  constructor(client: IoredisClient | NodeRedisClient, prefix: string, cleanup: CleanupOptions) {
    this.#client = client
    this.#prefix = prefix
    this.#unused = new UnusedNames(
      { scan: (signal) => this.#scanNames(signal), remove: (lease, signal) => this.#remove(lease, signal) },
      cleanup,
    )
  }

  async acquire({ lease, holder, durationMs, signal }: AcquireRequest): Promise<LeaseState> {
    const ask = (removedFence: number | ''): Promise<string> =>
      this.#eval(
        scripts.ACQUIRE,
        lease,
        signal,
        holder,
        durationMs,
        this.#silence.endedVersion(lease) ?? '',
        removedFence,
      )
    const text = (await ask('')) || (await ask(await this.#removedFence(signal)))
    this.#hasReachedPrimary = true
    const state = this.#silence.stateOf(lease, recordOf(text))
    return state.holder === scripts.FORGOTTEN ? { ...state, isStarting: true } : state
  }

  renew({ lease, holder, durationMs, fence, signal }: RenewRequest): Promise<LeaseState> {
    return this.#run(scripts.RENEW, lease, signal, holder, durationMs, fence)
  }

  async release({ lease, holder, signal }: ReleaseRequest): Promise<void> {
    await this.#run(scripts.RELEASE, lease, signal, holder)
    this.#lastReleased = lease
    this.#unused.released(lease)
  }

  read({ lease, signal }: ReadRequest): Promise<LeaseState> {
    return this.#run(scripts.READ, lease, signal)
  }

  async readRecord({ lease, signal }: ReadRequest): Promise<string | undefined> {
    return (await this.#eval(scripts.READ_RECORD, lease, signal)) || undefined
  }

  async swapRecord({ lease, expected = '', value, signal }: SwapRecordRequest): Promise<string | undefined> {
    return (await this.#eval(scripts.SWAP_RECORD, lease, signal, expected, value)) || undefined
  }

  async removeUnused(signal: AbortSignal): Promise<number> {
    try {
      return await this.#unused.removeDue(signal)
    } catch (error) {
      // Stop the cleanup silently if the client is closed, because an application may close it without calling
      // `leases.close()`.
      if (isRefusal(error, /\b(Connection|The client) is closed\b/)) return Number.POSITIVE_INFINITY
      throw error
    }
  }

  async watch(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return
    this.#listener ??= new RedisListener(this.#client, () => {
      this.#listener = undefined
    })
    const notify = (text: string): void => onChange(this.#silence.stateOf(lease, recordOf(text)))
    try {
      await this.#listener.hear(this.#channelOf(lease), () => this.#eval(scripts.READ, lease, signal), notify, signal)
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  /**
   * Returns the channel of a lease. It includes the database and `keyPrefix`, because neither applies to channels
   * automatically.
   */
  #channelOf(lease: string): string {
    const { keyPrefix = '', db, database = db ?? 0 } = optionsOf(this.#client)
    return `${keyPrefix}${this.#prefix}${lease}@${database}`
  }

  /**
   * Returns the greatest fence of any removed lease, or 0 if that key holds application data, in which case nothing was
   * removed.
   */
  async #removedFence(signal: AbortSignal): Promise<number> {
    try {
      return recordOf(await this.#eval(scripts.READ, REMOVED_FENCES, signal)).fence
    } catch (error) {
      if (isRefusal(error, /\bWRONGTYPE\b/)) return 0
      throw error
    }
  }

  async #scanNames(signal: AbortSignal): ReturnType<NameRemover['scan']> {
    const { via, cursor } = this.#scan ?? { via: this.#lastReleased, cursor: '0' }
    const page = await this.#eval(scripts.SCAN, via, signal, via, cursor, SCANNED_KEYS_PER_STEP)
    const [next = '0', ...names] = JSON.parse(page) as string[]
    this.#scan = next === '0' ? undefined : { via, cursor: next }
    return { names, isComplete: next === '0' }
  }

  /**
   * Removes a lease key that has been unused for `keepUnusedMs` by the server's clock. A new key's
   * fencing token may come from that clock alone, so it must have passed the old token.
   */
  async #remove(lease: string, signal: AbortSignal): Promise<number | undefined> {
    const text = await this.#eval(scripts.READ_REMOVABLE, lease, signal).catch((error) => {
      if (isRefusal(error, /\bWRONGTYPE\b/)) return ''
      throw error
    })
    if (text === '') return undefined
    const record = recordOf(text)
    const { holder, expiresInMs, isOverdue } = this.#silence.stateOf(lease, record)
    if (holder !== undefined) return isOverdue ? expiresInMs : undefined
    const ageMs = record.ageMs - Math.max(0, record.fence - Number(record.version))
    if (ageMs < this.#unused.keepMs) return this.#unused.keepMs - ageMs
    await this.#eval(scripts.RAISE_FENCE, REMOVED_FENCES, signal, record.fence)
    await this.#eval(scripts.REMOVE, lease, signal, record.version)
    return undefined
  }

  async #run(script: string, lease: string, signal: AbortSignal, ...more: (string | number)[]): Promise<LeaseState> {
    return this.#silence.stateOf(lease, recordOf(await this.#eval(script, lease, signal, ...more)))
  }

  async #eval(script: string, lease: string, signal: AbortSignal, ...more: (string | number)[]): Promise<string> {
    signal.throwIfAborted()
    const key = `${this.#prefix}${lease}`
    const values = [this.#channelOf(lease), ...more.map(String)]
    const client = this.#client
    const answer = isIoredis(client)
      ? client.eval(script, 1, key, ...values)
      : client.eval(script, { keys: [key], arguments: values })
    try {
      return String(await unlessAborted(answer, signal))
    } catch (error) {
      throw explained(error, key, client, this.#hasReachedPrimary)
    }
  }
}

/** Whether an error is a Redis error reply whose message matches `reason`. */
const isRefusal = (error: unknown, reason: RegExp): boolean =>
  error instanceof LeaseError && reason.test(String(error.cause))

/** Adds a remedy to an error that no retry can fix. Other errors are returned unchanged. */
function explained(
  error: unknown,
  key: string,
  client: IoredisClient | NodeRedisClient,
  hasReachedPrimary: boolean,
): unknown {
  const text = String((error as Error | undefined)?.message)
  const unusable = (advice: string): LeaseError =>
    new LeaseError('STORE_UNUSABLE', `Redis cannot keep the lease ${key} (${text}): ${advice}`, { cause: error })
  if (/\bWRONGTYPE\b/.test(text)) return unusable('delete what is stored under this key, or pass another `prefix`')
  if (/\bEVICTING\b/.test(text))
    return unusable(
      'an evicted lease gets a second holder. Set the policy to `noeviction` or a `volatile-` one, or use another server',
    )
  if (/\bUNCHECKED\b/.test(text))
    return unusable('grant its user `+info`, which shows whether the server evicts leases or has just restarted')
  // A client that has reached the primary before is in a failover, which a retry outlasts.
  if (/\bREADONLY\b/.test(text) && !hasReachedPrimary) return unusable('connect to the primary')
  // `ioredis` reconnects automatically, so the status `end` means that the application has closed the client.
  if (isIoredis(client) && client.status === 'end') return unusable('call `leases.close()` before `client.quit()`')
  if (text === 'The client is closed') return unusable('call its `connect()` first')
  if (/\b(NOAUTH|WRONGPASS)\b/.test(text)) return unusable("check the client's user name and password")
  if (/\bNOPERM\b|user executing the script can't|ACL failure/.test(text))
    return unusable('grant its user the commands, keys and channels listed in the README of @hearsay/lease')
  if (/\bMOVED\b/.test(text)) return unusable('connect with a client for Redis Cluster')
  if (/unknown command/i.test(text)) return unusable('use Redis 5 or newer, or Valkey')
  return error
}

/** Parses a script's reply: `<fence> <version> <duration> <milliseconds since the last change> <holder>`. */
function recordOf(text: string): LeaseRecord {
  const [, fence, version = '', durationMs, ageMs, holder] = /^(\d+) (\d+) (\d+) (-?\d+) (.*)$/s.exec(text) ?? []
  if (holder === undefined) throw new Error(`not a lease: ${text.slice(0, 100)}`)
  const [fenceNumber, duration, age] = [fence, durationMs, ageMs].map(Number) as [number, number, number]
  return { holder: holder || undefined, fence: fenceNumber, version, durationMs: duration, ageMs: age }
}

const isIoredis = (client: IoredisClient | NodeRedisClient): client is IoredisClient => 'status' in client

/** Returns the client options that affect the names of keys and channels. */
const optionsOf = (client: object): { readonly [Name in 'keyPrefix' | 'db' | 'database']?: unknown } =>
  Object((client as { readonly options?: unknown }).options)

/** A connection in subscriber mode. */
interface Subscriber {
  subscribe(channel: string): Promise<unknown>
  unsubscribe(channel: string): Promise<unknown>
}

/** The subset of an `ioredis` connection that the listener uses. */
interface IoredisConnection extends Subscriber {
  duplicate(options: object): IoredisConnection
  on(event: 'message', listener: (channel: string, text: string) => void): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  on(event: 'close', listener: () => void): unknown
  connect(): Promise<void>
  disconnect(): void
}

/** The subset of a `redis` connection that the listener uses. */
interface NodeRedisConnection {
  duplicate(): NodeRedisConnection
  on(event: 'error', listener: (error: Error) => void): unknown
  connect(): Promise<unknown>
  subscribe(channel: string, listener: (text: string) => void): Promise<unknown>
  unsubscribe(channel: string): Promise<unknown>
  /** Available in `redis` 5 and later. */
  destroy?(): void
  disconnect(): Promise<void>
}

/**
 * Listens on a duplicate of the client's connection. In a cluster any node works, because messages are forwarded to all
 * nodes.
 */
class RedisListener extends ChangeListener<string> {
  readonly #subscriber: Promise<Subscriber>

  constructor(client: IoredisClient | NodeRedisClient, onClose: () => void) {
    super()
    whenAborted(this.closing, onClose)
    this.#subscriber = isIoredis(client) ? this.#connectIoredis(client) : this.#connectNodeRedis(client)
    this.#subscriber.catch((error) => this.close(error))
  }

  protected async subscribe(channel: string): Promise<unknown> {
    return (await this.#subscriber).subscribe(channel)
  }

  protected async unsubscribe(channel: string): Promise<unknown> {
    return (await this.#subscriber).unsubscribe(channel)
  }

  #deliver(channel: string, text: string): void {
    for (const watcher of this.watchersOf(channel)) watcher(text)
  }

  async #connectIoredis(client: IoredisClient): Promise<Subscriber> {
    const cluster: Partial<{ nodes(role: 'master'): IoredisConnection[] }> = client as object
    const node = cluster.nodes ? cluster.nodes('master')[0] : (cluster as IoredisConnection)
    if (!node) throw new Error('no node of the Redis cluster is connected')
    const connection = node.duplicate({ lazyConnect: true, retryStrategy: null, keyPrefix: '' })
    connection.on('message', (channel, text) => this.#deliver(channel, text))
    connection.on('error', (error) => this.close(error))
    connection.on('close', () => this.close(new Error('the connection to Redis was closed')))
    whenAborted(this.closing, () => connection.disconnect())
    await connection.connect()
    return connection
  }

  async #connectNodeRedis(client: NodeRedisClient): Promise<Subscriber> {
    const cluster: Partial<{ masters: object[]; nodeClient(node: object): Promise<NodeRedisConnection> }> =
      client as object
    if (cluster.masters?.length === 0) throw new Error('no node of the Redis cluster is connected')
    const node = cluster.masters ? await cluster.nodeClient!(cluster.masters[0]!) : (cluster as NodeRedisConnection)
    this.closing.throwIfAborted()
    const connection = node.duplicate()
    // Close on any error: the client would reconnect automatically, and could miss changes in between.
    connection.on('error', (error) => this.close(error))
    whenAborted(this.closing, () => {
      // Disconnecting rejects or throws if the connection is already closed.
      Promise.resolve()
        .then(() => (connection.destroy ? connection.destroy() : connection.disconnect()))
        .catch(() => {})
    })
    await connection.connect()
    return {
      subscribe: (channel) => connection.subscribe(channel, (text) => this.#deliver(channel, text)),
      unsubscribe: (channel) => connection.unsubscribe(channel),
    }
  }
}
