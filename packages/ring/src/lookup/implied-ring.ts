/** A ring as it would be if no instance paused its heartbeats, so that lookups need not know about pauses. */
import { impliedHeartbeatMs, type MemberSilences, periodStartMs } from '../instances/heartbeat-pause.ts'
import type { InstanceDesc } from '../instances/instance-desc.ts'
import { RingDesc } from '../instances/ring-desc.ts'

export interface ImpliedRing {
  readonly stored: RingDesc
  /** The same object as `stored` if no heartbeat is implied. */
  readonly ring: RingDesc
  readonly periodStartMs: number
  readonly silences: MemberSilences | undefined
  readonly version: number | undefined
}

/** With `previous`, only the changed entries are examined, until the period ends or a member changes its status. */
export function impliedRing(
  stored: RingDesc,
  wallNow: number,
  silences: MemberSilences | undefined,
  previous: ImpliedRing | undefined,
): ImpliedRing {
  const next = { stored, ring: stored, periodStartMs: periodStartMs(wallNow), silences, version: silences?.version }
  const isCurrent =
    previous?.periodStartMs === next.periodStartMs &&
    previous.silences === silences &&
    previous.version === next.version
  const edits: [id: string, entry: InstanceDesc | undefined][] = []
  // Unless `previous` has an implied heartbeat, the result can be derived from the stored ring.
  const base = isCurrent && previous.ring !== previous.stored ? previous : undefined
  stored.forEachUnlike(isCurrent ? previous.stored : RingDesc.empty, (id, entry) => {
    const second = Math.floor(impliedHeartbeatMs(entry, wallNow, silences) / 1000)
    if (second > entry.timestamp) edits.push([id, entry.withDate(second)])
    else if (base) edits.push([id, entry])
  })
  base?.stored.forEachUnlike(stored, (id, _, kept) => {
    if (kept === undefined) edits.push([id, undefined])
  })
  const from = base?.ring ?? stored
  return { ...next, ring: edits.length === 0 ? from : from.with(edits) }
}
