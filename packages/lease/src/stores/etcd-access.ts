/** What the etcd store needs of a client. */

/** The state of a key that exists. */
export interface StoredKey {
  readonly value: Uint8Array
  readonly createRevision: number
  /** The etcd lease that the key is attached to, or `0n`. */
  readonly lease: bigint
}

/** When a request is given up. */
export interface Limits {
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
}

/** Any request may reach etcd twice, or late. */
export interface EtcdAccess {
  /** What the client puts in front of every key, for messages. */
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
  /** The new time to live in seconds. `undefined`: the etcd lease has ended. */
  renew(id: bigint, limits: Limits): Promise<number | undefined>
  /** The remaining seconds, rounded down. `undefined`: the etcd lease has ended. */
  timeToLive(id: bigint, limits: Limits): Promise<number | undefined>
  /** Whether the etcd lease still existed. */
  revoke(id: bigint, limits: Limits): Promise<boolean>
  /** Reports the key now and after each change, until `signal` aborts. Rejects when changes may be missed. `onKey` must not throw. */
  watch(key: Buffer, onKey: (entry: StoredKey | undefined) => void, signal: AbortSignal): Promise<void>
  /** What the user must do about an error that no retry can fix. `undefined` for any other error. */
  remedyFor(error: unknown): string | undefined
}
