/** Decodes and checks the pairs that peers send, and merges what is valid and not known to be deleted. */

import { asIncoming, NEVER, type TypeRules } from '../rules/type-rules.ts'
import { asUnixMs, isPlausible } from '../types/system.ts'
import { valueBytes } from './codec.ts'
import type { RemotePair, Result } from './inputs-effects.ts'
import type { Replica } from './replica.ts'
import type { Restorer } from './restorer.ts'
import { type Correction, corrected, correctionItem, correctionPair, withReplacements } from './stale-data.ts'
import type { UndeclaredPairs } from './unmerged-pairs.ts'

/** Merges a batch of received pairs. The effects of each end with `received`. */
export function mergePairs(
  replica: Replica,
  restorer: Restorer,
  undeclared: UndeclaredPairs,
  batch: readonly RemotePair[],
): void {
  for (const input of batch) {
    const { pair, channel, member } = input
    const { key, codecId } = pair
    const rules = replica.types.get(codecId)
    if (key === '' || rules === undefined) {
      // Keep only values from full states for inspection, because a broadcast contains just a delta.
      if (key !== '' && codecId !== '' && channel === 'full-state') undeclared.set(pair, replica.wallNow)
      replica.effects.push({ kind: 'received', key, codecId, channel, outcome: key ? 'unknown-codec' : 'empty-key' })
      continue
    }
    replica.expire(key)
    const { outcome, cause, state } = mergePair(replica, rules, input)
    // The durable part of a hint is stored already, so the peer's value of that key may add nothing.
    const isKnown = outcome === 'unchanged' && rules.hasDurableParts && replica.entry(key) !== undefined
    if (outcome === 'stored' || isKnown) restorer.peerHas(pair)
    // A member with a stale snapshot omits types that the deletion log covers. Receiving one proves that the sender is
    // up to date.
    if (channel === 'full-state' && rules.logs === 'parts') replica.staleData.release()
    const deletedAt = rules.deletionTimeOf(pair) || undefined
    // A relay forwards a batch before it merges it, so a routed pair says nothing about its sender's store.
    const report =
      member === undefined || input.source === 'routed' || state === undefined
        ? undefined
        : { member, key, type: rules.type, state, isWhole: channel === 'full-state' && !input.isPart, deletedAt }
    replica.effects.push({ kind: 'received', key, codecId, channel, outcome, cause, report })
  }
}

/** Merges a received pair. The result includes the pair's state, if it could be decoded. */
function mergePair(replica: Replica, rules: TypeRules, input: RemotePair): Result & { readonly state?: unknown } {
  const { pair } = input
  const { key, codecId, deleted: isDeletion, updateTimeMs } = pair
  const { type } = rules
  const { plausibleNow } = rules.timesOf(replica.clock.times)
  // Ignore a deletion with a far-future timestamp, which would block writes to the key until then.
  const isDeletionFar = !isPlausible(updateTimeMs, plausibleNow)
  const deleted = isDeletion && !isDeletionFar
  const deletedAt = isDeletionFar ? NEVER : updateTimeMs
  // Apply the deletion log first, because the key deletion alone would also remove concurrent local increments of a
  // counter.
  if (rules.changesInPlace && deletedAt > (replica.entry(key)?.deletedAt ?? deletedAt)) replica.applyLog(key)
  let state: unknown
  let live: unknown
  let isWhole = !isDeletionFar && !input.isPart
  try {
    // Members that are in sync exchange identical values, and comparing bytes is much faster than decoding them.
    const same = replica.storedAs(type, key, pair.value)
    if (same) state = same.state
    else state = input.content ? input.content() : type.decode(valueBytes(pair), replica.knownState(type, key))
    let entries = type.implausible?.(state, plausibleNow) ?? []
    if (entries.length > 0 && type.withoutImplausible) {
      state = type.withoutImplausible(state, plausibleNow)
      isWhole = false
    }
    if (isDeletionFar) entries = [...entries, { name: 'deletion', writer: '', timestampMs: updateTimeMs }]
    if (entries.length > 0) replica.effects.push({ kind: 'implausible', key, codecId, entries })
    live = same && deletedAt <= same.deletedAt ? state : withoutDeleted(replica, key, { type, state, deletedAt })
    isWhole &&= live === state
  } catch (cause) {
    return { outcome: 'decode-failed', cause }
  }
  const incoming = asIncoming(type, live, deleted, deletedAt)
  const merge = (): Result => replica.merge(key, incoming, 'relayed', input, isWhole)
  const { outcome, cause } =
    type.without && replica.foreign.isEnabled ? replica.foreign.receive(input, incoming, merge) : merge()
  return { outcome, cause, state }
}

/**
 * Logs the deletions in a peer's value, and returns its state without deleted data. Emits a correction for the peer
 * if it sent any. Propagates errors from the value type.
 */
function withoutDeleted(replica: Replica, key: string, value: Correction): unknown {
  const { type } = value
  const current = replica.entry(key)
  const { times, logNow } = replica.clock
  const hasEffectiveRemoval = replica.staleData.record(key, value, current, times.plausibleNow)
  const deletedAt = asUnixMs(Math.max(value.deletedAt, current?.deletedAt ?? NEVER))
  const theirs = replica.staleData.correctionOf(key, { ...value, deletedAt }, logNow, current)
  if (theirs && !replica.isStopped && replica.maySend(type.codecId)) {
    const item = correctionItem(key, correctionPair(key, withReplacements(theirs, current, times)))
    replica.effects.push({ kind: 'correction', codecId: type.codecId, item })
  }
  const state = theirs ? corrected(value.state, theirs, times) : value.state
  // Also apply the log to the local value, because an old tombstone alone would remove later local increments of a
  // counter.
  const ours =
    hasEffectiveRemoval && current?.type === type && replica.staleData.correctionOf(key, current, logNow, current)
  return ours ? corrected(state, ours, times) : state
}
