/** The messages of the presence protocol, and their validation on receipt. */
import { decodeData, encodeData, type SizeLimit } from '@hearsay/encoding/plain-data'
import { invalidArgument } from '../errors.ts'
import {
  isTextWithin,
  limitError,
  MAX_PRESENCE_KEY_BYTES,
  MAX_PRESENCE_META_BYTES,
  MAX_PRESENCE_NAME_BYTES,
  MAX_PRESENCE_UPDATE_CHANGES,
} from './limits.ts'

/**
 * The current state of an entry. `id` is unique within the process that tracks it, and `version` counts its updates.
 */
export type EntryState = readonly [id: number, version: number, name: string, key: string, meta: Uint8Array]

/** The state of an entry, or the id of one that was removed. */
export type Change = EntryState | number

/** A replication message from the member that tracks the entries to one receiver. */
export interface Update {
  /** Identifies the sending process. */
  readonly run: string
  readonly sequence: number
  /** The sequence number of the update that this one follows. 0 begins a snapshot. */
  readonly after: number
  readonly changes: readonly Change[]
  /** Whether this update completes a snapshot. Entries that the snapshot did not include no longer exist. */
  readonly ends?: boolean
}

/**
 * The answer to an update. `resync`: the receiver lacks the preceding update. `later`: it does not consider the owner
 * alive. `rejected`: the update is malformed or exceeds a limit.
 */
export type UpdateStatus = 'ok' | 'resync' | 'later' | 'rejected'

const MAX_RUN_BYTES = 64
const NO_META = new Uint8Array(0)

export const metaLimit: SizeLimit = {
  maxBytes: MAX_PRESENCE_META_BYTES,
  tooLarge: () =>
    limitError(
      `the meta of a presence entry is too large: the limit is ${MAX_PRESENCE_META_BYTES} bytes (MAX_PRESENCE_META_BYTES). Track an id, and keep the rest elsewhere.`,
    ),
}

/** Encodes an entry's `meta`. Throws INVALID_ARGUMENT unless it is plain data or `undefined`. */
export const encodeMeta = (meta: unknown): Uint8Array =>
  meta === undefined ? NO_META : encodeData(meta, 'meta', invalidArgument, metaLimit)

/** Decodes an entry's `meta`. Throws for malformed bytes. */
export const decodeMeta = (bytes: Uint8Array): unknown =>
  bytes.length === 0 ? undefined : decodeData(bytes, invalidArgument)

export function isUpdate(value: unknown): value is Update {
  const { run, sequence, after, changes } = Object(value) as Partial<Update>
  return (
    isTextWithin(run, MAX_RUN_BYTES) &&
    isCount(sequence) &&
    isCount(after) &&
    after < sequence &&
    Array.isArray(changes) &&
    changes.length <= MAX_PRESENCE_UPDATE_CHANGES &&
    changes.every(isChange)
  )
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0

function isChange(change: unknown): boolean {
  if (!Array.isArray(change)) return isCount(change)
  const [id, version, name, key, meta] = change as unknown[]
  return (
    isCount(id) &&
    isCount(version) &&
    isTextWithin(name, MAX_PRESENCE_NAME_BYTES) &&
    isTextWithin(key, MAX_PRESENCE_KEY_BYTES) &&
    meta instanceof Uint8Array &&
    meta.length <= MAX_PRESENCE_META_BYTES
  )
}
