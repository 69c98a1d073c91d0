/** Adapts a client of `@hearsay/etcd` to the interface that the etcd lease store uses. */
import { type EtcdClient, EtcdError, type EtcdErrorCode } from '@hearsay/etcd'
import type { EtcdAccess } from './etcd-access.ts'

const NEEDS_USER = 'configure a user whose role can read and write the keys under `prefix`'

const remedies: Readonly<Partial<Record<EtcdErrorCode, string>>> = {
  AUTH_FAILED: NEEDS_USER,
  PERMISSION_DENIED: NEEDS_USER,
  TLS_FAILED: 'correct the options of `etcdLeases`',
}

export function directAccess(client: EtcdClient): EtcdAccess {
  return {
    namespace: '',

    get: async (key, limits) => (await client.range({ key }, limits)).entries[0],

    async putIf(key, condition, value, lease, limits) {
      const { succeeded, revision, results } = await client.txn(
        {
          compare: [{ key, ...condition }],
          success: [{ type: 'put', key, value, lease }],
          failure: [{ type: 'range', key }],
        },
        // The transaction is safe to retry: a duplicate fails the comparison and returns the first attempt's write,
        // which the store recognizes.
        { ...limits, repeatable: true },
      )
      if (succeeded) return { succeeded, revision }
      return { succeeded, current: results[0]?.type === 'range' ? results[0].entries[0] : undefined }
    },

    grant: (ttlSeconds, limits) => client.grantLease(ttlSeconds, limits),
    renew: (id, limits) => client.renewLease(id, limits),
    timeToLive: (id, limits) => client.leaseTimeToLive(id, limits),
    revoke: (id, limits) => client.revokeLease(id, limits),

    async watch(key, onKey, signal) {
      for await (const update of client.watch({ key }, { signal })) {
        if (update.type === 'unavailable') throw update.error
        if (update.type === 'snapshot') onKey(update.entries[0])
        else {
          // Report only the last change in a batch, because the earlier ones are already obsolete.
          const last = update.changes.at(-1)
          if (last) onKey(last.type === 'put' ? last.entry : undefined)
        }
      }
    },

    remedyFor: (error) => (error instanceof EtcdError ? remedies[error.code] : undefined),
  }
}
