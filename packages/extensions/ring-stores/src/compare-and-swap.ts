/** Applies an edit to a stored ring without overwriting a concurrent write. */
import type { ValueType } from '@hearsay/kv/contract'
import { backoff, nodeClock, pause } from '@hearsay/runtime/internal'
import { type Backend, stateIn } from './backend.ts'
import { RingStoreError } from './errors.ts'
import { withHiddenEntries } from './hidden-entries.ts'
import type { Replica, ReplicaEntry } from './replica.ts'
import { emptyValue, type RingValue, stateAs } from './values.ts'

/** Maximum number of attempts per update, where dskit makes ten. @limit */
const MAX_CAS_ATTEMPTS = 20
/** Backoff range after a repeated conflict. The jitter spreads out writers that started together. */
const CONFLICT_PAUSE_MS = [5, 500] as const

export interface Edit<State> {
  readonly key: string
  readonly type: ValueType<State>
  readonly fn: (state: State) => State
  /** Whether the replica is probably current, so that the first attempt can skip the read. */
  readonly trustsReplica: boolean
  readonly signal: AbortSignal
}

/** Applies an edit with compare-and-swap, retrying on conflicts. Resolves with whether a new value was written. */
export async function compareAndSwap<State>(backend: Backend, replica: Replica, edit: Edit<State>): Promise<boolean> {
  const { key, signal } = edit
  const nextPauseMs = backoff(...CONFLICT_PAUSE_MS, nodeClock.random)
  const known = (): ReplicaEntry | undefined => replica.entries.get(key)
  const read = async (): Promise<ReplicaEntry> => {
    const before = known()
    return replica.applyResponse(stateIn(await backend.read({ key }, signal), key), before)
  }

  let planned = edit.trustsReplica ? planFromReplica(known(), edit) : undefined
  let competing: ReplicaEntry | undefined
  for (let attempt = 1; attempt <= MAX_CAS_ATTEMPTS; attempt++) {
    signal.throwIfAborted()
    planned ??= plan(competing ?? (await read()), edit)
    if (!planned) {
      replica.forgetIfDeleted(key)
      return false
    }
    const before = known()
    const { isWritten, state } = await backend.swap(planned.base.state, planned.bytes, signal)
    competing = state && replica.applyResponse(state, before, isWritten ? planned.value : undefined)
    if (isWritten) return true
    planned = undefined
    if (attempt === 1) continue
    await pause(nodeClock, nextPauseMs(), signal)
    competing = undefined
  }
  throw new RingStoreError(
    'CAS_EXHAUSTED',
    `all ${MAX_CAS_ATTEMPTS} attempts to update ${JSON.stringify(key)} conflicted with a concurrent write. Use a longer heartbeat period.`,
  )
}

interface Write {
  readonly base: ReplicaEntry
  readonly value: RingValue
  readonly bytes: Uint8Array
}

/** Applies the edit to `base` and encodes the result. Returns `undefined` if the edit changes nothing. */
function plan<State>(base: ReplicaEntry, { key, type, fn }: Edit<State>): Write | undefined {
  if (base.current instanceof RingStoreError) throw base.current
  const state = stateAs(base.current, type) as State | undefined
  if (state === undefined)
    throw new RingStoreError(
      'CODEC_MISMATCH',
      `${JSON.stringify(key)} holds a ${base.current.type?.codecId}, not a ${type.codecId}. Use another key.`,
    )
  const next = fn(state)
  if (next === state) return undefined
  // dskit strips tombstones only from gossiped values. In etcd or Consul, its readers would count them as instances.
  const stored = type.dropTombstones(next, undefined).state
  const names = type.names(stored)
  const hidden = new Map(base.current.hidden)
  if (hidden.size > 0) for (const name of names) hidden.delete(name)
  const value = names.length + hidden.size === 0 ? emptyValue : { type, state: stored, hidden }
  return { base, value, bytes: withHiddenEntries(type.encode(stored), hidden) }
}

/**
 * Prepares a write from the local replica, without a read. Returns `undefined` if the edit throws or changes nothing:
 * it may have seen stale data, which the server detects only for writes, so the caller runs it again after a read.
 */
function planFromReplica<State>(entry: ReplicaEntry | undefined, edit: Edit<State>): Write | undefined {
  try {
    return entry && !entry.state.isLowerBound ? plan(entry, edit) : undefined
  } catch {
    return undefined
  }
}
