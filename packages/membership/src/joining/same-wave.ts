/** Tells the replicas that start together with the local member from established members. */
import { startedAtMs } from '@hearsay/runtime/internal'
import type { Context } from '../status/context.ts'
import type { PeerIndex } from '../types/members.ts'

/** A member that started at most this long before the local one may belong to the same wave of new replicas. */
const SAME_WAVE_MS = 30_000

/** Returns false for a Go member, whose age is unknown. */
export function isOfSameWave(table: Context['table'], peer: PeerIndex): boolean {
  const startOf = (each: PeerIndex): number => startedAtMs(table.incarnation(each)) ?? Number.NEGATIVE_INFINITY
  return startOf(peer) > startOf(table.selfIndex) - SAME_WAVE_MS
}
