/** Replicas of a service within the test's process, each with a connection of its own to a real store. */
import { createLeases, type LeaseStore, type Leases, type LeasesOptions } from '@hearsay/lease'
import { clock } from './holder-log.ts'

export interface Replica {
  readonly leases: Leases
  /** The codes of the replica's warnings. */
  readonly warnings: readonly unknown[]
  /** Blocks all further requests from the replica to the store, to simulate a crash. */
  disconnect(): void
  reconnect(): void
}

/** Creates a replica whose wall clock is `skewMs` ahead. */
export function replicaOn(
  store: LeaseStore,
  { skewMs = 0, ...options }: Omit<LeasesOptions, 'store'> & { readonly skewMs?: number },
): Replica {
  let isConnected = true
  const warnings: unknown[] = []
  const requests: readonly unknown[] = ['acquire', 'renew', 'release', 'read', 'readRecord', 'swapRecord']
  const unreliable = new Proxy(store, {
    get(target, key) {
      const member: unknown = Reflect.get(target, key)
      if (typeof member !== 'function') return member
      return (...args: unknown[]) =>
        isConnected || !requests.includes(key) ? member.apply(target, args) : Promise.reject(new Error('disconnected'))
    },
  })
  const leases = createLeases({
    store: unreliable,
    logger: { warn: (_message, fields) => void warnings.push(fields?.code) },
    system: {
      now: clock,
      wallNow: () => Date.now() + skewMs,
      random: Math.random,
      arm(delayMs, run) {
        const timer = setTimeout(run, Math.ceil(delayMs))
        return () => clearTimeout(timer)
      },
    },
    ...options,
  })
  return {
    leases,
    warnings,
    disconnect: () => {
      isConnected = false
    },
    reconnect: () => {
      isConnected = true
    },
  }
}
