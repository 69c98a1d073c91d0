/** The public methods of the client. */
import {
  abortSignal,
  assertOptions,
  type Checks,
  cancellable,
  checkedLater,
  flag,
  nodeClock,
  whenAborted,
  withTimeout,
} from '@hearsay/runtime/internal'
import { Authenticator } from './authenticator.ts'
import { EtcdError } from './errors.ts'
import { sendWithFailover } from './failover.ts'
import { hasCode } from './failures.ts'
import { MemberSelector } from './member-selector.ts'
import { type EtcdClientOptions, invalidArguments, settingsOf, timeout } from './options.ts'
import {
  deleteRequest,
  grantRequest,
  leaseRequest,
  putRequest,
  type Request,
  rangeRequest,
  txnRequest,
} from './requests.ts'
import {
  type Decoder,
  deleteResponse,
  leaseResponse,
  rangeResponse,
  revisionResponse,
  txnResponse,
} from './responses.ts'
import type {
  Bytes,
  CallOptions,
  Keys,
  PutOptions,
  RangeResult,
  Transaction,
  TransactionResult,
  WatchOptions,
  WatchUpdate,
  WriteOptions,
} from './types.ts'
import { watchKeys } from './watch.ts'

const callChecks: Checks<CallOptions> = { signal: abortSignal, timeoutMs: timeout }
const writeChecks: Checks<WriteOptions> = { ...callChecks, repeatable: flag }
const putChecks: Checks<PutOptions> = { ...writeChecks, lease: checkedLater }

/** A client for an etcd cluster. Create it with {@link createEtcdClient}. */
export class EtcdClient {
  readonly #closing = new AbortController()
  readonly #members: MemberSelector
  readonly #authenticator: Authenticator
  readonly #timeoutMs: number

  constructor(options: EtcdClientOptions) {
    const { endpoints, credentials, timeoutMs } = settingsOf(options)
    this.#members = new MemberSelector(endpoints, this.#closing.signal)
    this.#authenticator = new Authenticator(this.#members, credentials, this.#closing.signal)
    this.#timeoutMs = timeoutMs
  }

  /** The URL of the member that the client is connected to, if any. */
  get endpoint(): string | undefined {
    return this.#members.endpoint
  }

  /** Reads one key or all keys with a prefix. The read is linearizable. */
  range(keys: Keys, options: CallOptions = {}): Promise<RangeResult> {
    return cancellable(undefined, async () => {
      return this.#idempotent(rangeRequest(keys), rangeResponse, options)
    })
  }

  /** Writes a key. */
  put(key: Bytes, value: Bytes, options: PutOptions = {}): Promise<{ readonly revision: number }> {
    return cancellable(undefined, async () => {
      assertOptions(options, putChecks, invalidArguments)
      return this.#call(putRequest(key, value, options.lease), revisionResponse, options)
    })
  }

  /** Deletes one key or all keys with a prefix. */
  delete(keys: Keys, options: WriteOptions = {}): Promise<{ readonly revision: number; readonly deleted: number }> {
    return cancellable(undefined, async () => {
      assertOptions(options, writeChecks, invalidArguments)
      return this.#call(deleteRequest(keys), deleteResponse, options)
    })
  }

  /** Runs a transaction. */
  txn(transaction: Transaction, options: WriteOptions = {}): Promise<TransactionResult> {
    return cancellable(undefined, async () => {
      assertOptions(options, writeChecks, invalidArguments)
      return this.#call(txnRequest(transaction), txnResponse, options)
    })
  }

  /**
   * Creates a lease. etcd may grant a longer TTL than requested. A failover can leave a second lease behind, which has
   * no keys and expires after its TTL.
   */
  grantLease(
    ttlSeconds: number,
    options: CallOptions = {},
  ): Promise<{ readonly id: bigint; readonly ttlSeconds: number }> {
    return cancellable(undefined, async () => {
      return this.#idempotent(grantRequest(ttlSeconds), leaseResponse, options)
    })
  }

  /**
   * Renews a lease once. Resolves with its new TTL in seconds, or with `undefined` if it has expired or was revoked.
   */
  renewLease(id: bigint, options: CallOptions = {}): Promise<number | undefined> {
    return cancellable(undefined, async () => {
      const { ttlSeconds } = await this.#idempotent(leaseRequest('KeepAlive', id), leaseResponse, options)
      return ttlSeconds > 0 ? ttlSeconds : undefined
    })
  }

  /**
   * Resolves with a lease's remaining TTL in seconds, rounded down, or with `undefined` if it has expired or was
   * revoked.
   */
  leaseTimeToLive(id: bigint, options: CallOptions = {}): Promise<number | undefined> {
    return cancellable(undefined, async () => {
      const { ttlSeconds } = await this.#idempotent(leaseRequest('TimeToLive', id), leaseResponse, options)
      return ttlSeconds >= 0 ? ttlSeconds : undefined
    })
  }

  /**
   * Revokes a lease and deletes its keys. Resolves with `false` if it was already gone, possibly because of an earlier
   * attempt of this call.
   */
  revokeLease(id: bigint, options: CallOptions = {}): Promise<boolean> {
    return cancellable(undefined, async () => {
      try {
        await this.#idempotent(leaseRequest('Revoke', id), revisionResponse, options)
        return true
      } catch (error) {
        if (hasCode(error, 'LEASE_NOT_FOUND')) return false
        throw error
      }
    })
  }

  /**
   * Yields a snapshot of the keys and then their changes, until `signal` aborts or the client is closed. Keeps the
   * process alive meanwhile.
   */
  async *watch(keys: Keys, options: WatchOptions = {}): AsyncGenerator<WatchUpdate, void> {
    assertOptions(options, { signal: abortSignal }, invalidArguments)
    if (this.#closing.signal.aborted) throw closed()
    const { signal, end } = this.#scope(options.signal)
    if (signal.aborted) return end()
    // Monitoring stops on abort rather than in `finally`, which does not run while the generator is suspended at a
    // `yield`.
    whenAborted(signal, this.#members.monitor())
    const context = {
      members: this.#members,
      authenticator: this.#authenticator,
      timeoutMs: this.#timeoutMs,
      range: (signal: AbortSignal) => this.range(keys, { signal }),
    }
    try {
      yield* watchKeys(context, keys, signal)
    } finally {
      end()
    }
  }

  /** Ends all watches, rejects the calls in flight and closes the connection. Leases are left to expire. */
  close(): void {
    this.#closing.abort()
  }

  #idempotent<Result>(request: Request, decoder: Decoder<Result>, options: CallOptions): Promise<Result> {
    assertOptions(options, callChecks, invalidArguments)
    return this.#call(request, decoder, { ...options, repeatable: true })
  }

  async #call<Result>(request: Request, decoder: Decoder<Result>, options: WriteOptions): Promise<Result> {
    const call = { request, decoder, isRepeatable: options.repeatable ?? false }
    const { signal, end } = this.#scope(options.signal)
    try {
      return await withTimeout(nodeClock, options.timeoutMs ?? this.#timeoutMs, signal, (deadline) =>
        this.#authenticator.withToken(deadline, (token) => sendWithFailover(this.#members, call, token, deadline)),
      )
    } catch (error) {
      if (this.#closing.signal.aborted) throw closed()
      if (signal.aborted)
        throw new EtcdError('ABORTED', 'the call to etcd was aborted', { cause: options.signal?.reason })
      throw error
    } finally {
      end()
    }
  }

  /**
   * Returns a signal that aborts with `given`, `close()` or `end()`. `AbortSignal.any` would leak references in
   * long-lived signals.
   */
  #scope(given: AbortSignal | undefined): { readonly signal: AbortSignal; readonly end: () => void } {
    const scope = new AbortController()
    const parents = given ? [given, this.#closing.signal] : [this.#closing.signal]
    const end = (): void => {
      scope.abort(null)
      for (const stop of stopListening) stop()
    }
    const stopListening = parents.map((parent) => whenAborted(parent, () => end()))
    if (parents.some((parent) => parent.aborted)) end()
    return { signal: scope.signal, end }
  }
}

const closed = (): EtcdError => new EtcdError('CLOSED', 'the etcd client was closed. Await all calls before `close()`.')

/**
 * Creates a client for etcd 3.4 or newer. It connects on first use, and keeps the process alive only during calls and
 * watches.
 */
export function createEtcdClient(options: EtcdClientOptions): EtcdClient {
  return new EtcdClient(options)
}
