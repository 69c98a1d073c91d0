/** Notices that members exchange about a stopped process, whose undelivered messages may be lost. */

/**
 * Maximum number of departures in one request. The oldest are dropped, since one gap event is enough to make an
 * application reload.
 */
export const MAX_DEPARTURES_PER_NOTICE = 64
/**
 * Maximum number of entries in each table of departed or absent members, and of names that a leaving member reports.
 * The oldest is evicted first.
 */
export const MAX_REMEMBERED_DEPARTURES = 4096
/**
 * Time allowed for a member to refute its death. After a partition, stale suspect or dead messages can mark a running
 * member dead.
 */
export const REFUTATION_MS = 2000
/** How long after a takeover's leave message the successor is listed: a probe, and some rounds of gossip. */
export const takeoverMs = ({ probeIntervalMs }: { readonly probeIntervalMs: number }): number =>
  Math.max(probeIntervalMs, 1000) + 1000

/**
 * The reason for notifying a member:
 * - `missed`: the process had messages for it.
 * - `absent`: the process left while the member was declared dead, or crashed while it was dead or suspect.
 * - `left`: the process left while the member was suspect or just after its return, possibly without having it in its
 *   member list.
 * - `closed`: the process crashed, and its connection to the reporting member was closed at that time.
 * - `vanished`: the process was replaced or stayed dead, and the reporting member did not see when it stopped.
 */
export type DepartureCause = (typeof causes)[number]
const causes = ['missed', 'absent', 'left', 'closed', 'vanished'] as const

export interface Departure {
  readonly member: string
  /** Identifies the process. */
  readonly run: string
  readonly cause: DepartureCause
  /** The time of the departure on the local monotonic clock. */
  readonly atMs: number
}

/** The wire form of a departure. It carries an age instead of a timestamp, because the members' clocks differ. */
export type EncodedDeparture = readonly [member: string, run: string, cause: DepartureCause, ageMs: number]

export const encodeDeparture = ({ member, run, cause, atMs }: Departure, now: number): EncodedDeparture => [
  member,
  run,
  cause,
  Math.round(now - atMs),
]

/** Decodes departures, skipping malformed entries and causes from later releases. */
export function decodeDepartures(encoded: unknown, now: number): Departure[] {
  if (!Array.isArray(encoded)) return []
  return encoded.slice(-MAX_DEPARTURES_PER_NOTICE).flatMap((each: unknown) => {
    const [member, run, cause, ageMs] = Array.isArray(each) ? each : []
    const isValid = isName(member) && isName(run) && causes.includes(cause) && Number.isFinite(ageMs) && ageMs >= 0
    return isValid ? [{ member, run, cause, atMs: now - ageMs }] : []
  })
}

/** Decodes the list of member names sent by a leaving member, skipping invalid entries. */
export const decodeNames = (encoded: unknown): string[] =>
  Array.isArray(encoded) ? encoded.slice(0, MAX_REMEMBERED_DEPARTURES).filter(isName) : []

const isName = (value: unknown): value is string => typeof value === 'string' && value !== '' && value.length <= 1024

/** Adds an entry as the newest one, and evicts the oldest beyond {@link MAX_REMEMBERED_DEPARTURES}. */
export function remember<Value>(table: Map<string, Value>, key: string, value: Value): Value {
  table.delete(key)
  table.set(key, value)
  if (table.size > MAX_REMEMBERED_DEPARTURES) table.delete(table.keys().next().value!)
  return value
}

/** The fields that an announcement carries for departures. */
export interface DepartureNotice {
  readonly departures?: readonly EncodedDeparture[]
  /** Sent by a leaving member: the members that have not acknowledged all of its messages. */
  readonly owed?: readonly string[]
  /** Sent by a leaving member if the receiver has acknowledged all of its messages. */
  readonly isComplete?: true
  /** Sent by a leaving member: the latest senders that have stopped, which the receiver remembers in its place. */
  readonly senders?: readonly EncodedDeparture[]
  /** Sent by a member that lost its last connection this long ago. Requests the senders that have stopped since. */
  readonly aloneMs?: number
  /** Whether `aloneMs` counts from the member's start, so that nobody knew of it. Requests every stopped process. */
  readonly isUnknown?: boolean
  /** Sent to a joiner of a small cluster, which may become its last witness: the members that are dead. */
  readonly absent?: readonly string[]
  /** The addresses of seeds that have never been reached, each with its seed. */
  readonly unreached?: readonly (readonly [address: string, seed: string])[]
  /** Sent with `unreached`: whether a member is known to have broadcast or published. */
  readonly hasSender?: boolean
}
