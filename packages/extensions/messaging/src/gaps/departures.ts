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
/** How long a member remembers that another was declared dead, and which senders have ended in its absence. */
export const DEPARTURE_RETENTION_MS = 600_000
/**
 * Time allowed for a member to refute its death. After a partition, stale suspect or dead messages can mark a running
 * member dead.
 */
export const REFUTATION_MS = 2000
/** Time for which a member that restarts at a new address is listed as left: one probe, and some rounds of gossip. */
export const takeoverMs = ({ probeIntervalMs }: { readonly probeIntervalMs: number }): number =>
  Math.max(probeIntervalMs, 1000) + 1000

/**
 * The reason for notifying a member:
 * - `missed`: the process had messages for it.
 * - `absent`: the process ended while the member was suspect or dead, or just after its return.
 */
export type DepartureCause = (typeof causes)[number]
const causes = ['missed', 'absent'] as const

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

/** Decodes departures, skipping malformed entries and unknown causes. */
export function decodeDepartures(encoded: unknown, now: number): Departure[] {
  if (!Array.isArray(encoded)) return []
  return encoded.slice(-MAX_DEPARTURES_PER_NOTICE).flatMap((each: unknown) => {
    const [member, run, cause, ageMs] = Array.isArray(each) ? each : []
    const isValid = isName(member) && isName(run) && causes.includes(cause) && Number.isFinite(ageMs) && ageMs >= 0
    return isValid ? [{ member, run, cause, atMs: now - ageMs }] : []
  })
}

/** A departure that a witness has yet to report to a member. */
export type EncodedNote = readonly [member: string, departure: EncodedDeparture]

export function decodeNotes(encoded: unknown, now: number): (readonly [member: string, departure: Departure])[] {
  if (!Array.isArray(encoded)) return []
  return encoded.slice(-MAX_REMEMBERED_DEPARTURES).flatMap((each: unknown) => {
    const [member, departure] = Array.isArray(each) ? each : []
    return isName(member) ? decodeDepartures([departure], now).map((decoded) => [member, decoded] as const) : []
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
  /** Sent by a leaving member: its undelivered notes, which the receiver keeps in its place. */
  readonly notes?: readonly EncodedNote[]
}

/** Sends a notice. Resolves with true if the member answered, or does not support notices. */
export type Tell = (member: string, notice: DepartureNotice, signal: AbortSignal) => Promise<boolean>
