/**
 * The sync of a store with a member that takes no store messages, such as a Go member. A push/pull has no receipt, so
 * the member's own state has to show what it keeps.
 */
import { pause, type TimeLimit } from '@hearsay/runtime/internal'
import { FullStateReader, MAX_STATE_PAIRS } from '../replica/codec.ts'

/** The pause before each push/pull. A member replies before it merges, and may take a while to merge. */
const PAUSES_MS = [0, 0, 250, 1000, 2000]
/** Number of replies without a codec that show that the member lacks it. */
const REPLIES_WITHOUT_CODEC = 2

/** The codec ids and the keys in a member's reply to a push/pull. */
export interface Shown {
  readonly codecIds: ReadonlySet<string>
  readonly keys: ReadonlySet<string>
}

export function shownIn(state: Uint8Array): Shown {
  const shown = { codecIds: new Set<string>(), keys: new Set<string>() }
  const reader = new FullStateReader(state, MAX_STATE_PAIRS)
  for (let pair = reader.next(); pair; pair = reader.next()) {
    shown.codecIds.add(pair.codecId)
    shown.keys.add(pair.key)
  }
  return shown
}

export interface PushPullSync {
  /** Makes one push/pull. Resolves with `undefined` if the member has not replied. */
  exchange(): Promise<Shown | undefined>
  /** The keys that have data, with their codec ids. */
  readonly data: ReadonlyMap<string, string>
  /** The keys that the member must show, because a full store would reject them silently. */
  readonly written: readonly string[]
  /** Whether the member is sent the values of a codec. */
  isSent(codecId: string): boolean
  readonly limit: TimeLimit
}

/** Resolves with the keys that the member does not keep. Rejects if it does not reply. */
export async function syncByPushPull({ exchange, data, written, isSent, limit }: PushPullSync): Promise<string[]> {
  let unknown: string[] | undefined
  let missing: string[] = []
  for (const [index, pauseMs] of PAUSES_MS.entries()) {
    if (pauseMs > 0) await pause(limit.timers, limit.atMost(pauseMs), limit.signal)
    const shown = await exchange()
    // A member that has stopped since its last reply had received the store, and reports its own handover.
    if (shown === undefined && unknown) return unknown
    if (shown === undefined) throw new Error('the member has not replied')
    unknown = [...data.keys()].filter((key) => !shown.codecIds.has(data.get(key)!))
    missing = written.filter((key) => !shown.keys.has(key) && shown.codecIds.has(data.get(key)!))
    const mayHaveCodecs = index + 1 < REPLIES_WITHOUT_CODEC && unknown.some((key) => isSent(data.get(key)!))
    if ((missing.length === 0 && !mayHaveCodecs) || limit.atMost(1) === 0) break
  }
  return [...unknown!, ...missing]
}
