/** The situations in which the routes are measured. Each fault begins during the writes. */

export interface Scenario {
  /** Default 8. More than 33 members need relays. */
  readonly size?: number
  /** Members that only gossip, as Go members do. */
  readonly goCount?: number
  /** Whether one member writes 1,000 keys at once. Otherwise members take turns to write 100 keys in 5 s. */
  readonly isBurst?: boolean
  /** Whether one link of each member is cut for good. */
  readonly cutsLinks?: boolean
  /** Whether the streams of one member stall for good, while its packets pass. */
  readonly stallsStreams?: boolean
  /** How long one member is cut off from all others. */
  readonly outageMs?: number
  readonly crashCount?: number
  readonly joinCount?: number
  /** How the writer of a burst ends, right after it. */
  readonly ending?: 'leave' | 'crash'
  /** Size of a value that the store has from the start. */
  readonly storedBytes?: number
  /** Whether only a Go member writes. */
  readonly isWrittenByGo?: boolean
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  healthy: {},
  'broken links': { cutsLinks: true },
  'blocked TCP': { stallsStreams: true },
  outage: { outageMs: 20_000 },
  'relay crashes': { size: 40, crashCount: 4 },
  joins: { joinCount: 8 },
  burst: { isBurst: true },
  'burst, broken links': { isBurst: true, cutsLinks: true },
  'burst, broken links, crash': { isBurst: true, cutsLinks: true, ending: 'crash' },
  'Go writer': { goCount: 1, isWrittenByGo: true },
  Go: { goCount: 4 },
  'Go, burst': { goCount: 4, isBurst: true },
  'Go, burst, leave': { goCount: 3, size: 4, isBurst: true, ending: 'leave', storedBytes: 2_000_000 },
}
