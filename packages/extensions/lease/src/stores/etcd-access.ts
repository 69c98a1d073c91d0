/** The operations that the etcd store needs from a client. */

/** The state of a key that exists. */
export interface StoredKey {
  readonly value: Uint8Array
  readonly createRevision: number
  /** The etcd lease that the key is attached to, or `0n`. */
  readonly lease: bigint
}

/** The abort signal and timeout of a request. */
export interface Limits {
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
}

/** Client-independent access to etcd. Any request may be duplicated or delayed. */
export interface EtcdAccess {
  /** The prefix that the client adds to every key. Used only in error messages. */
  readonly namespace: string
  /** A linearizable read. */
  get(key: Buffer, limits: Limits): Promise<StoredKey | undefined>
  /** Writes the key if the condition holds, and reads it otherwise. The create revision of a missing key is 0. */
  putIf(
    key: Buffer,
    condition: { readonly createRevision: number } | { readonly value: Buffer },
    value: Buffer,
    lease: bigint,
    limits: Limits,
  ): Promise<
    | { readonly succeeded: true; readonly revision: number }
    | { readonly succeeded: false; readonly current: StoredKey | undefined }
  >
  grant(ttlSeconds: number, limits: Limits): Promise<{ readonly id: bigint; readonly ttlSeconds: number }>
  /** Renews an etcd lease. Resolves to its new time to live in seconds, or `undefined` if it no longer exists. */
  renew(id: bigint, limits: Limits): Promise<number | undefined>
  /** Resolves to the remaining seconds of an etcd lease, rounded down, or `undefined` if it no longer exists. */
  timeToLive(id: bigint, limits: Limits): Promise<number | undefined>
  /** Revokes an etcd lease. Resolves to whether it still existed. */
  revoke(id: bigint, limits: Limits): Promise<boolean>
  /**
   * Reports the key now and after each change, until `signal` aborts. Rejects when changes may be missed. `onKey` must
   * not throw.
   */
  watch(key: Buffer, onKey: (entry: StoredKey | undefined) => void, signal: AbortSignal): Promise<void>
  /** Returns the remedy for an error that no retry can fix, or `undefined` for any other error. */
  remedyFor(error: unknown): string | undefined
}
