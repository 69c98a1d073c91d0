/**
 * Leases in etcd 3. Each lease is a key that is bound to a lease of etcd, which deletes it when its time is over. The fence is the revision that made
 * the key. etcd counts seconds and rounds up.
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
  SwapRecordRequest,
} from '../lease-store.ts'

/** What is used of an `Etcd3` of the package `etcd3`, or of a namespace of it. */
export interface EtcdClient {
  readonly prefix: Uint8Array
  readonly kv: {
    range(request: { key: Buffer }, call: EtcdCall): Promise<EtcdRange>
    txn(request: EtcdTransaction, call: EtcdCall): Promise<EtcdOutcome>
  }
  readonly leaseClient: {
    leaseGrant(request: { TTL: number }, call: EtcdCall): Promise<{ readonly ID: string; readonly TTL: string }>
    leaseRevoke(request: { ID: string }, call: EtcdCall): Promise<unknown>
    leaseTimeToLive(
      request: { ID: string },
      call: EtcdCall,
    ): Promise<{ readonly TTL: string; readonly grantedTTL: string }>
    leaseKeepAlive(call: EtcdCall): Promise<EtcdStream<{ ID: string }, { readonly TTL: string }>>
  }
  readonly watchClient: { watch(): Promise<EtcdStream<EtcdWatchRequest, EtcdWatchResponse>> }
}

/** Options of a request. */
export interface EtcdCall {
  readonly deadline: number
}

/** A key with its value. Revisions and ids are decimal numbers. */
export interface EtcdKey {
  readonly value: Uint8Array
  readonly create_revision: string
  readonly lease: string
}

/** Keys, as they were at a revision. */
export interface EtcdRange {
  readonly header: { readonly revision: string }
  readonly kvs: readonly EtcdKey[]
}

/** Puts a key if it has this value, or this create revision (0: the key does not exist). */
export interface EtcdTransaction {
  compare: (
    | { key: Buffer; target: 'Create'; result: 'Equal'; create_revision: string }
    | { key: Buffer; target: 'Value'; result: 'Equal'; value: Buffer }
  )[]
  success: { request_put: { key: Buffer; value: Buffer; lease: string } }[]
  failure: { request_range: { key: Buffer } }[]
}

/** What a transaction did. */
export interface EtcdOutcome {
  readonly header: { readonly revision: string }
  readonly succeeded: boolean
  readonly responses: readonly { readonly response_range: EtcdRange }[]
}

/** Messages in both directions. */
export interface EtcdStream<Request, Response> {
  write(request: Request): void
  end(): void
  cancel(): void
  on(event: 'data', listener: (response: Response) => void): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  on(event: 'end', listener: () => void): unknown
}

/** Asks for the changes of a key. */
export interface EtcdWatchRequest {
  create_request: { key: Buffer; start_revision: string }
}

/** Changes of a key, or that there will be no more. */
export interface EtcdWatchResponse {
  readonly created: boolean
  readonly canceled: boolean
  readonly cancel_reason: string
  readonly events: readonly { readonly type: 'Put' | 'Delete'; readonly kv: EtcdKey }[]
}

/** Options of {@link etcdLeases}. */
export interface EtcdLeasesOptions {
  /** Beginning of all keys. Default `hearsay/leases/`. */
  readonly prefix?: string | undefined
}

/** Bytes of a prefix in etcd. */
const MAX_PREFIX_BYTES = 200
/** A request is given up after this time, and `etcd3` connects again. */
const REQUEST_MS = 15_000
/** A watch without changes is compared with the key so often: a connection that was cut may stay silent for ever. */
const COMPARE_MS = 100_000
/** Keys that a process remembers, to save a question when it takes a lease or gives it back. */
const MAX_SEEN_KEYS = 10_000

/** Separates records from leases below one prefix. The byte 0xff never occurs in UTF-8, so no lease name can collide with a record. */
const RECORDS = Buffer.from('\xffrecords/', 'latin1')

const free: LeaseState = { holder: undefined, fence: 0, expiresInMs: 0 }

/** Leases in etcd 3.4 or newer, through an `Etcd3` of the package `etcd3`, the only client of etcd for Node.js that is in wide use. */
export function etcdLeases(client: EtcdClient, options: EtcdLeasesOptions = {}): LeaseStore {
  const { prefix = 'hearsay/leases/' } = options
  const problems = new OptionProblems()
  requireClient(problems, Object(client).kv ?? client, 'client', ['txn'], 'an `Etcd3` of `etcd3`')
  refuseWrongOptions('etcdLeases', options, { prefix: text(0, MAX_PREFIX_BYTES) }, problems)
  return new EtcdLeases(client, prefix)
}

class EtcdLeases implements LeaseStore {
  readonly name = 'etcd'
  readonly #client: EtcdClient
  readonly #prefix: string
  /** Keys as they were last seen; an entry that is `undefined`: there was none. The key that was seen the longest time ago comes first. */
  readonly #seen = new Map<string, { readonly entry: EtcdKey | undefined }>()

  constructor(client: EtcdClient, prefix: string) {
    this.#client = client
    this.#prefix = prefix
  }

  acquire({ lease, holder, durationMs, signal }: AcquireRequest): Promise<LeaseState> {
    return this.#run(lease, signal, async (key) => {
      const seen = this.#seen.get(key.toString())
      // As a watch tells when the key ends. If somebody else was faster, the transaction finds out.
      const isFree = seen !== undefined && seen.entry === undefined
      const { entry } = isFree ? seen : await this.#read(key)
      if (entry === undefined) return this.#put(key, '0', holder, durationMs, signal)
      return recordOf(entry).holder === holder ? this.#extend(key, entry, durationMs, signal) : this.#stateOf(entry)
    })
  }

  renew({ lease, holder, durationMs, signal }: RenewRequest): Promise<LeaseState> {
    return this.#run(lease, signal, async (key) => {
      const { entry } = await this.#read(key)
      const isOurs = entry && recordOf(entry).holder === holder
      return isOurs ? this.#extend(key, entry, durationMs, signal) : this.#stateOf(entry)
    })
  }

  /** The key ends with its lease of etcd. Another holder has another one. */
  release({ lease, holder, signal }: ReleaseRequest): Promise<void> {
    return this.#run(lease, signal, async (key) => {
      const end = async (entry: EtcdKey | undefined): Promise<boolean> =>
        entry !== undefined && recordOf(entry).holder === holder && this.#revoke(entry.lease)
      const seen = this.#seen.get(key.toString())
      this.#seen.delete(key.toString())
      if (!(await end(seen?.entry))) await end((await this.#read(key)).entry)
    })
  }

  read({ lease, signal }: ReadRequest): Promise<LeaseState> {
    return this.#run(lease, signal, async (key) => this.#stateOf((await this.#read(key)).entry))
  }

  async watch(lease: string, onChange: (state: LeaseState) => void, signal: AbortSignal): Promise<void> {
    const read = () => this.#run(lease, signal, async (key) => ({ key, ...(await this.#read(key)) }))
    try {
      const { key, revision, entry } = await read()
      const stream = await this.#client.watchClient.watch()
      const onEntry = (entry: EtcdKey | undefined): void => {
        this.#saw(key, entry)
        onChange(toldState(entry))
      }
      const watch = new Watch(stream, entry, onEntry, async () => (await read()).entry)
      stream.write({ create_request: { key, start_revision: String(BigInt(revision) + 1n) } })
      await unlessAborted(undefined, signal, watch.closing).finally(() => watch.close())
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }

  readRecord({ lease, signal }: ReadRequest): Promise<string | undefined> {
    return this.#run(lease, signal, async () => {
      const { kvs } = await this.#client.kv.range({ key: this.#recordKey(lease) }, call())
      return kvs[0] && Buffer.from(kvs[0].value).toString()
    })
  }

  swapRecord({ lease, expected, value, signal }: SwapRecordRequest): Promise<string | undefined> {
    return this.#run(lease, signal, async () => {
      const key = this.#recordKey(lease)
      const { succeeded, responses } = await this.#client.kv.txn(
        {
          compare: [
            expected === undefined
              ? { key, target: 'Create', result: 'Equal', create_revision: '0' }
              : { key, target: 'Value', result: 'Equal', value: Buffer.from(expected) },
          ],
          success: [{ request_put: { key, value: Buffer.from(value), lease: '0' } }],
          failure: [{ request_range: { key } }],
        },
        call(),
      )
      if (succeeded) return value
      const current = responses[0]?.response_range.kvs[0]
      return current && Buffer.from(current.value).toString()
    })
  }

  #recordKey(lease: string): Buffer {
    return Buffer.concat([this.#client.prefix, Buffer.from(this.#prefix), RECORDS, Buffer.from(lease)])
  }

  async #read(key: Buffer): Promise<{ revision: string; entry: EtcdKey | undefined }> {
    const { header, kvs } = await this.#client.kv.range({ key }, call())
    this.#saw(key, kvs[0])
    return { revision: header.revision, entry: kvs[0] }
  }

  #saw(key: Buffer, entry: EtcdKey | undefined): void {
    this.#seen.delete(key.toString())
    this.#seen.set(key.toString(), { entry })
    if (this.#seen.size > MAX_SEEN_KEYS) this.#seen.delete(this.#seen.keys().next().value!)
  }

  /** Makes the key, or binds it to a longer lease of etcd. `revision`: that of the key as it is now; 0: there is none. */
  async #put(
    key: Buffer,
    revision: string,
    holder: string,
    durationMs: number,
    signal: AbortSignal,
  ): Promise<LeaseState> {
    const { ID, TTL } = await this.#client.leaseClient.leaseGrant({ TTL: Math.ceil(durationMs / 1000) }, call())
    if (signal.aborted) await this.#revoke(ID)
    signal.throwIfAborted()
    const value = Buffer.from(JSON.stringify({ holder, seconds: Number(TTL) }))
    // If the answer is lost, the key may be there, and the next attempt relies on it. So the lease of etcd is left to end by itself then.
    const { succeeded, header, responses } = await this.#client.kv.txn(
      {
        compare: [{ key, target: 'Create', result: 'Equal', create_revision: revision }],
        success: [{ request_put: { key, value, lease: ID } }],
        failure: [{ request_range: { key } }],
      },
      call(),
    )
    const put = { value, lease: ID, create_revision: revision === '0' ? header.revision : revision }
    const entry = succeeded ? put : responses[0]?.response_range.kvs[0]
    this.#saw(key, entry)
    // `etcd3` repeats a request whose answer was lost, and finds its own key.
    if (entry?.lease === ID) return { holder, fence: fenceOf(entry), expiresInMs: Number(TTL) * 1000 }
    await this.#revoke(ID)
    // An earlier request of this holder made the key after all. Its time began then, and has to begin anew.
    const isOurs = entry && entry.create_revision !== revision && recordOf(entry).holder === holder
    return isOurs ? this.#extend(key, entry, durationMs, signal) : this.#stateOf(entry)
  }

  async #extend(key: Buffer, entry: EtcdKey, durationMs: number, signal: AbortSignal): Promise<LeaseState> {
    const stream = await this.#client.leaseClient.leaseKeepAlive(call())
    const { TTL } = await new Promise<{ readonly TTL: string }>((resolve, reject) => {
      stream.on('data', resolve)
      stream.on('error', reject)
      stream.write({ ID: entry.lease })
    }).finally(() => stream.end())
    const expiresInMs = Number(TTL) * 1000
    if (expiresInMs <= 0) return free
    const { holder } = recordOf(entry)
    if (expiresInMs >= durationMs) return { holder, fence: fenceOf(entry), expiresInMs }
    // A lease of etcd has one duration for ever.
    const state = await this.#put(key, entry.create_revision, holder, durationMs, signal)
    await this.#revoke(entry.lease)
    return state
  }

  /** Whether there was such a lease of etcd. */
  async #revoke(id: string): Promise<boolean> {
    try {
      await this.#client.leaseClient.leaseRevoke({ ID: id }, call())
      return true
    } catch (error) {
      if (!/lease not found/.test(String(error))) throw error
      return false
    }
  }

  async #stateOf(entry: EtcdKey | undefined): Promise<LeaseState> {
    if (entry === undefined) return free
    const { holder } = recordOf(entry)
    const { TTL } = await this.#client.leaseClient.leaseTimeToLive({ ID: entry.lease }, call())
    // Rounded down; -1 when the time is over, shortly before the key goes.
    return { holder, fence: fenceOf(entry), expiresInMs: (Math.max(0, Number(TTL)) + 1) * 1000 }
  }

  async #run<Result>(lease: string, signal: AbortSignal, ask: (key: Buffer) => Promise<Result>): Promise<Result> {
    signal.throwIfAborted()
    const key = Buffer.concat([this.#client.prefix, Buffer.from(`${this.#prefix}${lease}`)])
    try {
      return await unlessAborted(ask(key), signal)
    } catch (error) {
      throw explained(error, key.toString())
    }
  }
}

/**
 * Tells of a key. etcd says when a key is made and when it ends, but not that its lease is renewed. As long as the key does not end, its holder renews,
 * so we tell of that without a question.
 */
class Watch {
  readonly #closing = new AbortController()
  readonly #stream: EtcdStream<EtcdWatchRequest, EtcdWatchResponse>
  readonly #onEntry: (entry: EtcdKey | undefined) => void
  readonly #read: () => Promise<EtcdKey | undefined>
  #entry: EtcdKey | undefined
  #silentMs = 0
  #disarm: () => void

  constructor(
    stream: EtcdStream<EtcdWatchRequest, EtcdWatchResponse>,
    entry: EtcdKey | undefined,
    onEntry: (entry: EtcdKey | undefined) => void,
    read: () => Promise<EtcdKey | undefined>,
  ) {
    this.#stream = stream
    this.#entry = entry
    this.#onEntry = onEntry
    this.#read = read
    this.#disarm = nodeClock.arm(
      REQUEST_MS,
      () => this.close(new Error('etcd does not begin to tell of changes')),
      false,
    )
    stream.on('error', (error) => this.close(error))
    stream.on('end', () => this.close(new Error('etcd has ended its stream of changes')))
    stream.on('data', (response) => this.#heard(response))
  }

  /** Aborts when changes are not heard any more. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  close(reason?: Error): void {
    if (this.closing.aborted) return
    this.#closing.abort(reason)
    this.#disarm()
    // In this order: `etcd3` holds a server to be broken when a stream is cancelled that can still be written to.
    this.#stream.end()
    this.#stream.cancel()
  }

  #heard({ created, canceled, cancel_reason, events }: EtcdWatchResponse): void {
    if (canceled) return this.close(new Error(`etcd does not tell of changes: ${cancel_reason}`))
    this.#silentMs = 0
    for (const { type, kv } of events) this.#entry = type === 'Delete' ? undefined : kv
    if (created || events.length > 0) this.#tell()
  }

  #tell(): void {
    if (this.closing.aborted) return
    this.#disarm()
    const entry = this.#entry
    try {
      const pauseMs = entry ? toldState(entry).expiresInMs / 3 : COMPARE_MS
      this.#disarm = nodeClock.arm(pauseMs, () => void this.#heardNothing(pauseMs), false)
      this.#onEntry(entry)
    } catch (error) {
      this.close(error as Error)
    }
  }

  async #heardNothing(forMs: number): Promise<void> {
    this.#silentMs += forMs
    if (this.#silentMs < COMPARE_MS) return this.#tell()
    this.#silentMs = 0
    try {
      const entry = await this.#read()
      if (entry?.create_revision !== this.#entry?.create_revision) throw new Error('etcd did not tell of a change')
      this.#tell()
    } catch (error) {
      this.close(error as Error)
    }
  }
}

const call = (): EtcdCall => ({ deadline: nodeClock.wallNow() + REQUEST_MS })

const fenceOf = ({ create_revision }: EtcdKey): number => Number(create_revision)

/** What we store under a key. Throws if it is something else. */
function recordOf({ value, lease }: EtcdKey): { readonly holder: string; readonly seconds: number } {
  let record: { readonly holder?: unknown; readonly seconds?: unknown } = {}
  try {
    record = Object(JSON.parse(Buffer.from(value).toString()))
  } catch {
    // No JSON: not ours.
  }
  const { holder, seconds } = record
  if (lease === '0' || typeof holder !== 'string' || !(Number(seconds) > 0)) throw new Error(NOT_A_LEASE)
  return { holder, seconds: Number(seconds) }
}

/** The state of a lease that has just been renewed. */
function toldState(entry: EtcdKey | undefined): LeaseState {
  if (entry === undefined) return free
  const { holder, seconds } = recordOf(entry)
  return { holder, fence: fenceOf(entry), expiresInMs: seconds * 1000 }
}

const NOT_A_LEASE = 'there is something else than a lease'
const LEFT_ALONE =
  '`etcd3` leaves a server alone for five seconds after three errors: pass it `faultHandling: { host: () => noop }`, with `noop` of the package `cockatiel`'

/** Says what to do about an error that stays. */
function explained(error: unknown, key: string): unknown {
  const text = String((error as Error | undefined)?.message)
  if (/circuit breaker is open/.test(text)) return new Error(LEFT_ALONE, { cause: error })
  let advice: string | undefined
  if (text === NOT_A_LEASE) advice = 'delete this key, or pass another `prefix`'
  else if (/permission denied|authentication failed|user name is empty/.test(text))
    advice = 'give the client a user whose role may read and write the keys that begin with the `prefix`'
  else if (/authentication is not enabled/.test(text)) advice = 'leave out `auth`, or enable it in etcd'
  else if (/client was already closed/.test(text)) advice = 'call `leases.close()` before `client.close()`'
  if (advice === undefined) return error
  return new LeaseError('STORE_UNUSABLE', `etcd cannot keep the lease ${key} (${text}): ${advice}`, { cause: error })
}
