/** Notices that members exchange about a stopped process, whose undelivered messages may be lost. */

/** Departures in one request. One gap is enough to make an application reload, so the oldest are dropped beyond it. */
export const MAX_DEPARTURES_PER_NOTICE = 64
/** Entries in each table of departed or absent members, and names in a handover. The oldest is evicted first. */
export const MAX_REMEMBERED_DEPARTURES = 4096
/** After a partition, stale accusations can get a running member declared dead. It has this long to refute them. */
export const REFUTATION_MS = 2000

/**
 * The reason for notifying a member:
 * - `missed`: the process had messages for it.
 * - `absent`: the process left while the member was declared dead, or crashed while it was dead or suspect.
 * - `left`: the process left while the member was suspect or just after its return, perhaps without knowing of it.
 * - `closed`: the process crashed, and its connection to the witness was closed at that time.
 * - `vanished`: the process was replaced or stayed dead, and the witness did not see when it stopped.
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

/** A departure on the wire has an age instead of a time, since clocks differ. */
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

/** The valid names in a handover. */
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
}
