/** Adapts a client of the `etcd3` package to the interface that the etcd lease store uses. */
import { messageOf, nodeClock, unlessAborted } from '@hearsay/runtime/internal'
import type { EtcdAccess, StoredKey } from './etcd-access.ts'

/** The subset of an `Etcd3` client or namespace from the `etcd3` package that the store uses. */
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

/** A key and its value. Revisions and IDs are decimal strings. */
export interface EtcdKey {
  readonly value: Uint8Array
  readonly create_revision: string
  readonly lease: string
}

/** The response to a range request: keys at one revision. */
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

/** The result of a transaction. */
export interface EtcdOutcome {
  readonly header: { readonly revision: string }
  readonly succeeded: boolean
  readonly responses: readonly { readonly response_range: EtcdRange }[]
}

/** A bidirectional stream. */
export interface EtcdStream<Request, Response> {
  write(request: Request): void
  end(): void
  cancel(): void
  on(event: 'data', listener: (response: Response) => void): unknown
  on(event: 'error', listener: (error: Error) => void): unknown
  on(event: 'end', listener: () => void): unknown
}

/** A request to watch a key. */
export interface EtcdWatchRequest {
  create_request: { key: Buffer; start_revision: string }
}

/** Changes to a watched key, or notice that the watch was canceled. */
export interface EtcdWatchResponse {
  readonly created: boolean
  readonly canceled: boolean
  readonly cancel_reason: string
  readonly events: readonly { readonly type: 'Put' | 'Delete'; readonly kv: EtcdKey }[]
}

/** Request timeout, after which `etcd3` reconnects. */
const REQUEST_MS = 15_000

const CIRCUIT_OPEN =
  'the circuit breaker of `etcd3` blocks a server for five seconds after three errors: pass `faultHandling: { host: () => noop }`, with `noop` from the `cockatiel` package'

/** Adapts an `etcd3` client. It cannot cancel requests, so only `watch` observes an abort signal. */
export function etcd3Access(client: EtcdClient): EtcdAccess {
  const { kv, leaseClient } = client
  const namespaced = (key: Buffer): Buffer => Buffer.concat([client.prefix, key])

  const send = async <Result>(request: (call: EtcdCall) => Promise<Result>): Promise<Result> => {
    const attempt = (): Promise<Result> => request({ deadline: nodeClock.wallNow() + REQUEST_MS })
    try {
      return await attempt().catch((error: unknown) => {
        // etcd did not process the request, so it is safe to repeat.
        if (/revision (of auth store|in header) is old/.test(messageOf(error)) && discardToken(client)) return attempt()
        throw error
      })
    } catch (error) {
      throw /circuit breaker is open/.test(messageOf(error)) ? new Error(CIRCUIT_OPEN, { cause: error }) : error
    }
  }

  const range = (key: Buffer): Promise<EtcdRange> => send((call) => kv.range({ key: namespaced(key) }, call))

  return {
    namespace: Buffer.from(client.prefix ?? []).toString(),

    get: async (key) => storedKeyOf((await range(key)).kvs[0]),

    async putIf(relativeKey, condition, value, lease) {
      const key = namespaced(relativeKey)
      const transaction: EtcdTransaction = {
        compare: [
          'value' in condition
            ? { key, target: 'Value', result: 'Equal', value: condition.value }
            : { key, target: 'Create', result: 'Equal', create_revision: String(condition.createRevision) },
        ],
        success: [{ request_put: { key, value, lease: String(lease) } }],
        failure: [{ request_range: { key } }],
      }
      const { succeeded, header, responses } = await send((call) => kv.txn(transaction, call))
      if (succeeded) return { succeeded, revision: Number(header.revision) }
      return { succeeded, current: storedKeyOf(responses[0]?.response_range.kvs[0]) }
    },

    async grant(ttlSeconds) {
      const { ID, TTL } = await send((call) => leaseClient.leaseGrant({ TTL: ttlSeconds }, call))
      return { id: BigInt(ID), ttlSeconds: Number(TTL) }
    },

    async renew(id) {
      const { TTL } = await send(async (call) => {
        const stream = await leaseClient.leaseKeepAlive(call)
        return new Promise<{ readonly TTL: string }>((resolve, reject) => {
          stream.on('data', resolve)
          stream.on('error', reject)
          stream.write({ ID: String(id) })
        }).finally(() => stream.end())
      })
      return Number(TTL) > 0 ? Number(TTL) : undefined
    },

    async timeToLive(id) {
      const { TTL } = await send((call) => leaseClient.leaseTimeToLive({ ID: String(id) }, call))
      return Number(TTL) >= 0 ? Number(TTL) : undefined
    },

    async revoke(id) {
      try {
        await send((call) => leaseClient.leaseRevoke({ ID: String(id) }, call))
        return true
      } catch (error) {
        if (!/lease not found/.test(String(error))) throw error
        return false
      }
    },

    async watch(key, onKey, signal) {
      const { header, kvs } = await unlessAborted(range(key), signal)
      const stream = await client.watchClient.watch()
      const failed = new AbortController()
      const fail = (reason: unknown): void => failed.abort(reason)
      const cancelTimer = nodeClock.arm(REQUEST_MS, () => fail(new Error('etcd did not confirm the watch')), false)
      let entry: EtcdKey | undefined = kvs[0]
      stream.on('error', fail)
      stream.on('end', () => fail(new Error('etcd ended the watch')))
      stream.on('data', ({ created, canceled, cancel_reason, events }) => {
        if (canceled) return fail(new Error(`etcd canceled the watch: ${cancel_reason}`))
        cancelTimer()
        for (const { type, kv } of events) entry = type === 'Delete' ? undefined : kv
        if (created || events.length > 0) onKey(storedKeyOf(entry))
      })
      stream.write({ create_request: { key: namespaced(key), start_revision: String(BigInt(header.revision) + 1n) } })
      await unlessAborted(undefined, signal, failed.signal).finally(() => {
        cancelTimer()
        // End the stream first: `etcd3` marks a server as broken when a stream is cancelled while it is still writable.
        stream.end()
        stream.cancel()
      })
    },

    remedyFor(error) {
      const message = messageOf(error)
      if (/permission denied|authentication failed|user name is empty/.test(message))
        return 'configure a user whose role can read and write the keys under `prefix`'
      if (/authentication is not enabled/.test(message)) return 'omit `auth`, or enable authentication in etcd'
      if (/client was already closed/.test(message)) return 'call `leases.close()` before `client.close()`'
      return undefined
    },
  }
}

/**
 * Makes `etcd3` log in again, and returns whether that was possible. A change of any user or role outdates all JWTs,
 * but `etcd3` keeps using its token and has no public way to replace it.
 */
function discardToken({ kv }: EtcdClient): boolean {
  const authenticator = Object(kv).client?.authenticator
  if (typeof authenticator?.invalidateMetadata !== 'function') return false
  authenticator.invalidateMetadata()
  return true
}

const storedKeyOf = (entry: EtcdKey | undefined): StoredKey | undefined =>
  entry && { value: entry.value, createRevision: Number(entry.create_revision), lease: BigInt(entry.lease) }
