/**
 * Leases in Redis or Valkey. Each lease is a hash that never expires, so that no policy for expiring keys evicts it, and each operation is a script.
 * A lease is free when those who wait have seen no renewal for as long as it lasts: see {@link Silence}.
 */
import { OptionProblems, unlessAborted, whenAborted } from '@hearsay/runtime'
import { text } from '@hearsay/runtime/internal'
import { LeaseError, refuseWrongOptions, requireClient } from '../errors.ts'
import type {
  AcquireRequest,
  LeaseState,
  LeaseStore,
  ReadRequest,
  ReleaseRequest,
  RenewRequest,
} from '../lease-store.ts'
import { ChangeListener } from './change-listener.ts'
import { type LeaseRecord, Silence } from './silence.ts'

/** What is used of a `Redis` or a `Cluster` of `ioredis`. */
export interface IoredisClient {
  readonly status: string
  readonly options: object
  eval(script: string, keyCount: number, ...keysAndValues: string[]): Promise<unknown>
  duplicate(...options: never[]): unknown
}

/** What is used of a client or a cluster of `redis`. */
export interface NodeRedisClient {
  eval(script: string, input: { keys: string[]; arguments: string[] }): Promise<unknown>
  duplicate(): unknown
}

/** Options of {@link redisLeases}. */
export interface RedisLeasesOptions {
  /** Beginning of all keys and channels. Default `hearsay:lease:`. */
  readonly prefix?: string | undefined
}

/** Bytes of a prefix in Redis. */
const MAX_PREFIX_BYTES = 200

/** Who is named when Redis has just started, and may have forgotten a holder. */
const FORGOTTEN = 'a holder from before the start of Redis'

/**
 * `KEYS[1]`: the lease. `ARGV`: its channel, then what the operation needs. All scripts return the lease as `recordOf` reads it. Changes are published
 * first: if that is not allowed, nothing is written. Each change has a greater version than any before, which is the time in milliseconds unless the
 * clock was set back. So a version does not come again after Redis has lost some.
 */
const BEGINNING = `
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local entry = redis.call('HMGET', KEYS[1], 'holder', 'fence', 'version', 'duration')
local holder, fence, version, duration = entry[1] or '', tonumber(entry[2]), tonumber(entry[3]), tonumber(entry[4])
if not (fence and version and duration) then
  if redis.call('EXISTS', KEYS[1]) == 1 then return redis.error_reply('WRONGTYPE The hash is not a lease') end
  fence, version, duration = 0, 0, 0
end
local function record()
  return string.format('%.0f %.0f %.0f %.0f ', fence, version, duration, now - version) .. holder
end
local function store()
  version = math.max(version + 1, now)
  redis.call('PUBLISH', ARGV[1], record())
  redis.call('HSET', KEYS[1], 'holder', holder, 'fence', string.format('%.0f', fence),
    'version', string.format('%.0f', version), 'duration', string.format('%.0f', duration))
  return record()
end
`

const READ = `${BEGINNING}
return record()`

/**
 * `ARGV[4]`: the version whose holder was silent for as long as the lease lasts. A Redis that has just started may have forgotten leases whose holders
 * rely on them. So it gives none for as long as a lease lasts. The time since its start is in whole seconds. The fence also grows when Redis has
 * forgotten the last one.
 */
const ACQUIRE = `${BEGINNING}
if holder == '' or string.format('%.0f', version) == ARGV[4] then
  local info = redis.pcall('INFO', 'server')
  local uptime = type(info) == 'string' and tonumber(string.match(info, 'uptime_in_seconds:(%d+)'))
  local left = uptime and ARGV[3] - (uptime - 1) * 1000 or 0
  if left > 0 then return string.format('%.0f %.0f %.0f %.0f ', fence, now, left, left + 1) .. '${FORGOTTEN}' end
  holder, fence = ARGV[2], math.max(fence + 1, now)
elseif holder ~= ARGV[2] then
  return record()
end
duration = tonumber(ARGV[3])
return store()`

/** A greater fence than the one that is stored shows that Redis has lost what came after it. */
const RENEW = `${BEGINNING}
local given = tonumber(ARGV[4])
if given < fence or given == fence and holder ~= ARGV[2] then return record() end
holder, fence, duration = ARGV[2], given, tonumber(ARGV[3])
return store()`

const RELEASE = `${BEGINNING}
if holder ~= ARGV[2] then return record() end
holder = ''
return store()`

/**
 * Leases in Redis 5 or newer, or in Valkey, through a client of `ioredis` or `redis`. While somebody waits for a lease, one more connection listens for
 * changes.
 */
export function redisLeases(client: IoredisClient | NodeRedisClient, options: RedisLeasesOptions = {}): LeaseStore {
  const { prefix = 'hearsay:lease:' } = options
  const problems = new OptionProblems()
  requireClient(problems, client, 'client', ['eval', 'duplicate'], 'a client of `ioredis` or `redis`')
  refuseWrongOptions('redisLeases', options, { prefix: text(0, MAX_PREFIX_BYTES) }, problems)
  return new RedisLeases(client, prefix)
}

class RedisLeases implements LeaseStore {
  readonly name = 'Redis'
  readonly #client: IoredisClient | NodeRedisClient
  readonly #prefix: string
  readonly #silence = new Silence()
  #listener: RedisListener | undefined

  constructor(client: IoredisClient | NodeRedisClient, prefix: string) {
    this.#client = client
    this.#prefix = prefix
  }

  acquire({ lease, holder, durationMs, signal }: AcquireRequest): Promise<LeaseState> {
    return this.#run(ACQUIRE, lease, signal, holder, durationMs, this.#silence.endedVersion(lease) ?? '')
  }

  renew({ lease, holder, durationMs, fence, signal }: RenewRequest): Promise<LeaseState> {
    return this.#run(RENEW, lease, signal, holder, durationMs, fence)
  }

  async release({ lease, holder, signal }: ReleaseRequest): Promise<void> {
    await this.#run(RELEASE, lease, signal, holder)
  }

  read({ lease, signal }: ReadRequest): Promise<LeaseState> {
    return this.#run(READ, lease, signal)
  }

  async watch(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return
    this.#listener ??= new RedisListener(this.#client, () => {
      this.#listener = undefined
    })
    const tell = (text: string): void => onChange(this.#silence.stateOf(lease, recordOf(text)))
    try {
      await this.#listener.hear(this.#channelOf(lease), () => this.#ask(READ, lease, signal), tell, signal)
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  /** Channels are the same in all databases of a server, and `ioredis` puts its `keyPrefix` before keys alone. */
  #channelOf(lease: string): string {
    const { keyPrefix = '', db, database = db ?? 0 } = optionsOf(this.#client)
    return `${keyPrefix}${this.#prefix}${lease}@${database}`
  }

  async #run(script: string, lease: string, signal: AbortSignal, ...more: (string | number)[]): Promise<LeaseState> {
    return this.#silence.stateOf(lease, recordOf(await this.#ask(script, lease, signal, ...more)))
  }

  async #ask(script: string, lease: string, signal: AbortSignal, ...more: (string | number)[]): Promise<string> {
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
      throw explained(error, key, client)
    }
  }
}

/** Says what to do about an error that stays. */
function explained(error: unknown, key: string, client: IoredisClient | NodeRedisClient): unknown {
  const text = String((error as Error | undefined)?.message)
  const unusable = (advice: string): LeaseError =>
    new LeaseError('STORE_UNUSABLE', `Redis cannot keep the lease ${key} (${text}): ${advice}`, { cause: error })
  if (/\bWRONGTYPE\b/.test(text)) return unusable('delete what is stored under this key, or pass another `prefix`')
  // It connects again by itself until somebody closes it.
  if (isIoredis(client) && client.status === 'end') return unusable('call `leases.close()` before `client.quit()`')
  if (text === 'The client is closed') return unusable('call its `connect()` first')
  if (/\b(NOAUTH|WRONGPASS)\b/.test(text)) return unusable('give the client the right user name and password')
  if (/\bNOPERM\b|user executing the script can't|ACL failure/.test(text))
    return unusable('allow its user the commands, keys and channels that the README of @hearsay/lease lists')
  if (/\bMOVED\b/.test(text)) return unusable('connect with a client for Redis Cluster')
  if (/unknown command/i.test(text)) return unusable('take Redis 5 or newer, or Valkey')
  return error
}

/** `<fence> <version> <duration> <milliseconds since the last change> <holder>` */
function recordOf(text: string): LeaseRecord {
  const [, fence, version = '', durationMs, ageMs, holder] = /^(\d+) (\d+) (\d+) (-?\d+) (.*)$/s.exec(text) ?? []
  if (holder === undefined) throw new Error(`not a lease: ${text.slice(0, 100)}`)
  const [fenceNumber, duration, age] = [fence, durationMs, ageMs].map(Number) as [number, number, number]
  return { holder: holder || undefined, fence: fenceNumber, version, durationMs: duration, ageMs: age }
}

const isIoredis = (client: IoredisClient | NodeRedisClient): client is IoredisClient => 'status' in client

/** Options that decide where keys and channels lie. */
const optionsOf = (client: object): { readonly [Name in 'keyPrefix' | 'db' | 'database']?: unknown } =>
  Object((client as { readonly options?: unknown }).options)

/** A connection in subscriber mode. */
interface Subscriber {
  subscribe(channel: string): Promise<unknown>
  unsubscribe(channel: string): Promise<unknown>
}

/** What is used of a connection of `ioredis`. */
interface IoredisConnection extends Subscriber {
  duplicate(options: object): IoredisConnection
  on(event: 'message', listener: (channel: string, text: string) => void): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  on(event: 'close', listener: () => void): unknown
  connect(): Promise<void>
  disconnect(): void
}

/** What is used of a connection of `redis`. */
interface NodeRedisConnection {
  duplicate(): NodeRedisConnection
  on(event: 'error', listener: (error: Error) => void): unknown
  connect(): Promise<unknown>
  subscribe(channel: string, listener: (text: string) => void): Promise<unknown>
  unsubscribe(channel: string): Promise<unknown>
  /** From version 5 on. */
  destroy?(): void
  disconnect(): Promise<void>
}

/** Listens on a duplicate of the client's connection. In a cluster any node will do, since each passes on the messages of all. */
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
    // It would connect again by itself, and changes could be missed meanwhile.
    connection.on('error', (error) => this.close(error))
    whenAborted(this.closing, () => {
      // It rejects, or throws, when it is closed already.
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
