/**
 * Leases in Redis or Valkey. Each lease is a hash that never expires, so that no policy for expiring keys evicts it, and each operation is a script.
 * A lease is free when those who wait have seen no renewal for as long as it lasts: see {@link Silence}.
 */
import { nodeClock, OptionProblems, unlessAborted } from '@hearsay/runtime'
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
/** The connection for changes is kept for so long after the last one who watched. */
const IDLE_MS = 1000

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
  #changes: Changes | undefined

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
    this.#changes ??= new Changes(subscriberOf(this.#client), () => {
      this.#changes = undefined
    })
    const changes = this.#changes
    const tell = (text: string): void => onChange(this.#silence.stateOf(lease, recordOf(text)))
    try {
      await changes.hear(this.#channelOf(lease), () => this.#ask(READ, lease, signal), tell, signal)
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  /** Channels are the same in all databases of a server, and `ioredis` puts its `keyPrefix` before keys alone. */
  #channelOf(lease: string): string {
    const { keyPrefix = '', db, database = db ?? 0 } = optionsOf(this.#client)
    return `${keyPrefix}${this.#prefix}${lease}@${database}`
  }

  async #run(
    ...request: [script: string, lease: string, signal: AbortSignal, ...more: (string | number)[]]
  ): Promise<LeaseState> {
    return this.#silence.stateOf(request[1], recordOf(await this.#ask(...request)))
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

/** A connection that hears of changes. It is used once: when it breaks, another one follows. */
interface Subscriber {
  /** `onBroken` may be called several times. */
  connect(onMessage: (channel: string, text: string) => void, onBroken: (error: Error) => void): Promise<void>
  subscribe(channel: string): Promise<unknown>
  unsubscribe(channel: string): Promise<unknown>
  close(): void
}

interface Channel {
  readonly subscribed: Promise<unknown>
  readonly watchers: Set<(text: string) => void>
}

/** Hears of the changes of all leases that this process watches. */
class Changes {
  readonly #subscriber: Subscriber
  readonly #connected: Promise<void>
  readonly #onClose: () => void
  readonly #closing = new AbortController()
  readonly #channels = new Map<string, Channel>()
  #disarm = (): void => {}

  constructor(subscriber: Subscriber, onClose: () => void) {
    this.#subscriber = subscriber
    this.#onClose = onClose
    const close = (error: Error): void => this.#close(error)
    this.#connected = subscriber.connect((channel, text) => {
      for (const watcher of [...(this.#channels.get(channel)?.watchers ?? [])]) watcher(text)
    }, close)
    this.#connected.catch(close)
  }

  /** Tells of a lease now and after each change. Rejects when `signal` aborts or the connection breaks. */
  async hear(
    name: string,
    read: () => Promise<string>,
    onChange: (text: string) => void,
    signal: AbortSignal,
  ): Promise<never> {
    let hasHeard = false
    const watcher = (text: string): void => {
      hasHeard = true
      onChange(text)
    }
    this.#disarm()
    const channel = this.#channels.get(name) ?? { subscribed: this.#subscribe(name), watchers: new Set() }
    this.#channels.set(name, channel)
    channel.watchers.add(watcher)
    try {
      await unlessAborted(channel.subscribed, signal, this.#closing.signal)
      const text = await read()
      // What was heard meanwhile is newer, or will be followed by what is.
      if (!hasHeard) onChange(text)
      return await unlessAborted<never>(undefined, signal, this.#closing.signal)
    } finally {
      channel.watchers.delete(watcher)
      if (channel.watchers.size === 0) this.#leave(name)
    }
  }

  async #subscribe(name: string): Promise<void> {
    await this.#connected
    await this.#subscriber.subscribe(name)
  }

  #leave(name: string): void {
    this.#channels.delete(name)
    if (this.#closing.signal.aborted) return
    this.#connected.then(() => this.#subscriber.unsubscribe(name)).catch((error) => this.#close(error))
    if (this.#channels.size === 0)
      this.#disarm = nodeClock.arm(IDLE_MS, () => this.#close(new Error('nobody watches')), false)
  }

  #close(reason: Error): void {
    if (this.#closing.signal.aborted) return
    this.#disarm()
    this.#closing.abort(reason)
    this.#onClose()
    this.#subscriber.close()
  }
}

const isIoredis = (client: IoredisClient | NodeRedisClient): client is IoredisClient => 'status' in client

/** Options that decide where keys and channels lie. */
const optionsOf = (client: object): { readonly [Name in 'keyPrefix' | 'db' | 'database']?: unknown } =>
  Object((client as { readonly options?: unknown }).options)

const subscriberOf = (client: IoredisClient | NodeRedisClient): Subscriber =>
  isIoredis(client) ? new IoredisSubscriber(client) : new NodeRedisSubscriber(client)

/** What is used of a connection of `ioredis`. */
interface IoredisConnection {
  duplicate(options: object): IoredisConnection
  on(event: 'message', listener: (channel: string, text: string) => void): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  on(event: 'close', listener: () => void): unknown
  connect(): Promise<void>
  subscribe(channel: string): Promise<unknown>
  unsubscribe(channel: string): Promise<unknown>
  disconnect(): void
}

/** In a cluster, each node passes on the messages of all. */
class IoredisSubscriber implements Subscriber {
  readonly #client: Partial<{ nodes(role: 'master'): IoredisConnection[] }> & object
  #connection: IoredisConnection | undefined

  constructor(client: IoredisClient) {
    this.#client = client
  }

  async connect(onMessage: (channel: string, text: string) => void, onBroken: (error: Error) => void): Promise<void> {
    const node = this.#client.nodes ? this.#client.nodes('master')[0] : (this.#client as IoredisConnection)
    if (!node) throw new Error('no node of the Redis cluster is connected')
    this.#connection = node.duplicate({ lazyConnect: true, retryStrategy: null, keyPrefix: '' })
    this.#connection.on('message', onMessage)
    this.#connection.on('error', onBroken)
    this.#connection.on('close', () => onBroken(new Error('the connection to Redis was closed')))
    await this.#connection.connect()
  }

  async subscribe(channel: string): Promise<void> {
    await this.#connection?.subscribe(channel)
  }

  async unsubscribe(channel: string): Promise<void> {
    await this.#connection?.unsubscribe(channel)
  }

  close(): void {
    this.#connection?.disconnect()
  }
}

/** What is used of a connection of `redis`. */
interface NodeRedisConnection {
  duplicate(): NodeRedisConnection
  on(event: 'error', listener: (error: Error) => void): unknown
  connect(): Promise<unknown>
  subscribe(channel: string, listener: (text: string, channel: string) => void): Promise<unknown>
  unsubscribe(channel: string): Promise<unknown>
  /** From version 5 on. */
  destroy?(): void
  disconnect(): Promise<void>
}

/** In a cluster, each node passes on the messages of all. */
class NodeRedisSubscriber implements Subscriber {
  readonly #client: Partial<{ masters: object[]; nodeClient(node: object): Promise<NodeRedisConnection> }>
  #connection: NodeRedisConnection | undefined
  #onMessage = (_text: string, _channel: string): void => {}

  constructor(client: NodeRedisClient) {
    this.#client = client as object
  }

  async connect(onMessage: (channel: string, text: string) => void, onBroken: (error: Error) => void): Promise<void> {
    const { masters } = this.#client
    if (masters?.length === 0) throw new Error('no node of the Redis cluster is connected')
    const node = masters ? await this.#client.nodeClient!(masters[0]!) : (this.#client as NodeRedisConnection)
    this.#onMessage = (text, channel) => onMessage(channel, text)
    this.#connection = node.duplicate()
    // It would connect again by itself, and changes could be missed meanwhile.
    this.#connection.on('error', onBroken)
    await this.#connection.connect()
  }

  async subscribe(channel: string): Promise<void> {
    await this.#connection?.subscribe(channel, this.#onMessage)
  }

  async unsubscribe(channel: string): Promise<void> {
    await this.#connection?.unsubscribe(channel)
  }

  close(): void {
    const connection = this.#connection
    // It rejects, or throws, when it is closed already.
    Promise.resolve()
      .then(() => (connection?.destroy ? connection.destroy() : connection?.disconnect()))
      .catch(() => {})
  }
}
