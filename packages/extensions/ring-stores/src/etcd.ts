/** Rings in etcd. */
import {
  createEtcdClient,
  type Entry,
  type EtcdClient,
  type EtcdClientOptions,
  EtcdError,
  type EtcdErrorCode,
  type RangeResult,
} from '@hearsay/etcd'
import { assertOptions } from '@hearsay/runtime/internal'
import { type Backend, type KeyState, type Snapshot, stateIn } from './backend.ts'
import { invalidOptions, RingStoreError, type RingStoreErrorCode } from './errors.ts'
import { RemoteRingStore, type RemoteStoreOptions, remoteStoreChecks } from './remote-store.ts'

/** Options of {@link etcdRingStore}. */
export interface EtcdRingStoreOptions extends EtcdClientOptions, RemoteStoreOptions {}

/** Creates a ring store backed by etcd 3.4 or newer. Throws `CONFIG_INVALID`. */
export function etcdRingStore(options: EtcdRingStoreOptions): RemoteRingStore {
  const { watchPrefix, logger, ...clientOptions } = { ...options }
  assertOptions({ watchPrefix, logger }, remoteStoreChecks, invalidOptions)
  try {
    // The client has checked that the endpoints contain no credentials.
    const backend = backendOf(createEtcdClient(clientOptions), `etcd at ${clientOptions.endpoints.join(',')}`)
    return new RemoteRingStore(backend, { watchPrefix, logger })
  } catch (error) {
    return rethrow(error)
  }
}

const codes: Partial<Record<EtcdErrorCode, RingStoreErrorCode>> = {
  CONFIG_INVALID: 'CONFIG_INVALID',
  UNAVAILABLE: 'UNAVAILABLE',
  OUTCOME_UNKNOWN: 'UNAVAILABLE',
  TLS_FAILED: 'TLS_FAILED',
  AUTH_FAILED: 'ACCESS_DENIED',
  PERMISSION_DENIED: 'ACCESS_DENIED',
  TOO_LARGE: 'TOO_LARGE',
}

const translate = (cause: EtcdError): RingStoreError =>
  new RingStoreError(codes[cause.code] ?? 'REJECTED', cause.message, { cause })

function rethrow(error: unknown): never {
  throw error instanceof EtcdError ? translate(error) : error
}

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })

const stateOf = ({ key, value, modRevision }: Entry): KeyState => ({
  key: utf8.decode(key),
  bytes: value,
  revision: modRevision,
})

const snapshotOf = ({ revision, entries }: RangeResult): Snapshot => ({ revision, states: entries.map(stateOf) })

function backendOf(client: EtcdClient, name: string): Backend {
  return {
    name,
    read: (scope, signal) => client.range(scope, { signal }).then(snapshotOf, rethrow),

    async swap({ key, bytes: former, revision: formerRevision }, bytes, signal) {
      const transaction = {
        // Compare the revision, which is never reused. dskit compares the key's version, which resets when the key is
        // deleted.
        compare: [{ key, modRevision: former ? formerRevision : 0 }],
        success: [{ type: 'put', key, value: bytes }],
        failure: [{ type: 'range', key }],
      } as const
      // The transaction is safe to retry: a duplicate fails its comparison, and ring edits are idempotent.
      const { succeeded, revision, results } = await client
        .txn(transaction, { signal, repeatable: true })
        .catch(rethrow)
      if (succeeded) return { isWritten: true, state: { key, bytes, revision } }
      const entries = results[0]?.type === 'range' ? results[0].entries : []
      return { isWritten: false, state: stateIn(snapshotOf({ revision, entries }), key) }
    },

    async watch(scope, listener, signal) {
      let revision = 0
      try {
        for await (const update of client.watch(scope, { signal })) {
          if (update.type === 'unavailable') {
            listener.onFailure(translate(update.error))
            continue
          }
          if (update.type === 'snapshot') listener.onSnapshot(snapshotOf(update), update.revision < revision)
          else
            listener.onChanges(
              update.changes.map(({ type, entry }) => ({
                ...stateOf(entry),
                ...(type === 'delete' && { bytes: undefined }),
              })),
            )
          listener.onLive(true)
          revision = update.revision
        }
      } catch (error) {
        rethrow(error)
      }
    },

    close: () => client.close(),
  }
}
