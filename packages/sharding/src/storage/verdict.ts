/** Decides between a copy and its row. A row that merely differs wins only with evidence of another writer. */
import type { Copy } from '../copies/copy.ts'
import { isEmpty, isSameIn } from '../copies/differences.ts'
import { isPartial, isSameBytes } from '../copies/snapshots.ts'
import { Doubt } from '../protocol.ts'
import type { StoreHost } from './key-store.ts'
import { hasOtherData, type Reading } from './row-reading.ts'
import { hasAdvanced, stepsOf } from './stamps.ts'

/** Number of refusals, each after a successful save of another key, that rule out a failing database. */
const CONCLUSIVE_REFUSALS = 7
/** Time for which saves must fail until an earlier or missing version wins, and until other data without one does. */
const EARLIER_VERSION_MS = 60_000
const OTHER_DATA_MS = 300_000

/** A series of failed saves. */
export interface Failures {
  readonly firstAtMs: number
  readonly lastAtMs: number
  /** Number of refusals that each followed a successful save of another key. */
  readonly count: number
  /** Whether the last save has returned `false`. */
  readonly isRefused: boolean
}

interface Check {
  readonly key: string
  readonly copy: Copy
  /** The epoch of the partition watch. */
  readonly epoch: number
  /** Whether other hosts have probably served the key, and whether they may have. */
  readonly wasAbsent: boolean
  readonly isContended: boolean
  readonly failures: Failures | undefined
}

/** The copy's standing. With `disjoint`, the row and the copy have changed different fields. */
type Verdict = 'stale' | 'current' | 'disjoint' | 'unknown'

export async function judge(reading: Reading, check: Check, host: StoreHost): Promise<Verdict> {
  if (host.settings.durable && !check.copy.isDirty()) return 'stale'
  const verdict = byVersion(reading, check, host) ?? (await byHosts(reading, check, host))
  return verdict ?? (isRejected(reading, check, host) ? 'stale' : 'unknown')
}

/** A later version wins, unless a save of the copy can have raised it. */
function byVersion({ versions, foreign }: Reading, { copy, isContended }: Check, host: StoreHost): Verdict | undefined {
  if (versions.length === 0 || !versions.every(hasAdvanced)) return undefined
  const isNext = !versions.some((each) => stepsOf(each) > 1)
  const mayHaveRaised = isNext && (copy.hasUnsettledSave || (copy.hasUnreadSave && !host.stamps.isVersioned))
  if (foreign.length === 0 && (mayHaveRaised || !isPartial(copy.snapshot()))) return undefined
  return copy.hasEvictedAttempt && isNext && !isContended ? 'current' : 'stale'
}

/** After a pause or a partition, the row wins if another host has saved the key, or may have during an absence. */
async function byHosts(reading: Reading, check: Check, host: StoreHost): Promise<Verdict | undefined> {
  const { row, attempt, versions, inexact, foreign } = reading
  const { key, copy, epoch, wasAbsent } = check
  const { rivals, partitions, refusedAtMs, savedAtMs } = host
  const isHidden = isPartial(copy.snapshot())
  const isUnchanged = isSameBytes(row.base!, copy.base) || (!copy.hasUnreadSave && isSameBytes(row.base!, copy.loaded))
  if ((!wasAbsent && copy.doubt === Doubt.none) || (isUnchanged && !isHidden)) return undefined
  const differs = isHidden || foreign.length > 0 || (wasAbsent && inexact.length > 0)
  // A client that returns `false` while its server is down may also report every row as missing.
  if (!copy.isDirty() && !attempt && differs && (wasAbsent || refusedAtMs <= savedAtMs)) return 'stale'
  const haveSaved = copy.doubt > Doubt.none ? await rivals.haveSaved(key, copy, epoch) : undefined
  if (haveSaved) return 'stale'
  // The ring of a minority may have forgotten the other hosts, and the age of a copy omits a suspension.
  const isDenied = haveSaved === false && !partitions.isMinority && !partitions.wasSuspendedWithin(copy.lineage[1])
  if (isDenied && versions.every(hasAdvanced)) return 'current'
  if (!wasAbsent || copy.base === undefined || foreign.length === 0) return undefined
  const current = copy.fields()
  const isDisjoint = foreign.every((each) => each.path.length > 0 && isSameIn(current, each))
  return isDisjoint && !isHidden && versions.length === 0 ? 'disjoint' : 'stale'
}

/** Whether the database rejects the copy. `false` may also mean an outage, and `load` may read a replica that lags. */
function isRejected(reading: Reading, { copy, failures }: Check, host: StoreHost): boolean {
  const { versions, stamps, foreign } = reading
  const { firstAtMs = 0, lastAtMs = 0, count = 0, isRefused = false } = failures ?? {}
  if (count >= CONCLUSIVE_REFUSALS) return foreign.length > 0 || isPartial(copy.snapshot())
  if (foreign.length === 0) return false
  const failedMs = lastAtMs - firstAtMs
  if (versions.length > 0)
    return (isRefused && !foreign.every(({ after }) => isEmpty(after))) || failedMs >= EARLIER_VERSION_MS
  const tokens = host.stamps.isVersioned ? [] : stamps
  if (isRefused) return hasOtherData(reading) && (tokens.length > 0 || failedMs >= OTHER_DATA_MS)
  // The load of this check accounts for one step of a token.
  return tokens.some((each) => stepsOf(each) > (failures ? 0 : 1))
}
