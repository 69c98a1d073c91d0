/** The visible effects of one input on a peer. */

/** The effects of one input, as text. Two verdicts are equal if all their strings are. */
export interface Verdict {
  /** Messages in the response datagrams, excluding broadcasts. Sorted. */
  readonly replies: readonly string[]
  /** Membership messages that the peer gossips, without duplicates. Sorted. */
  readonly spread: readonly string[]
  /** Events delivered to the application: messages, states, joins, leaves, updates and conflicts. Sorted. */
  readonly told: readonly string[]
  /** Records that changed: before and after. Sorted. */
  readonly members: readonly string[]
  /** Streams only: the reply, if any, and how it ended. */
  readonly stream?: readonly string[]
  /** Additional observations of a scripted input. */
  readonly outcome?: readonly string[]
}

/** Whether the two peers had the same effects. */
export const sameVerdict = (a: Verdict, b: Verdict): boolean => JSON.stringify(a) === JSON.stringify(b)

/** Whether the input had no effect. */
export const isQuiet = ({ replies, spread, told, members }: Verdict): boolean =>
  replies.length + spread.length + told.length + members.length === 0

/** Formats a verdict as one line, or as `drop` if the input had no effect. */
export function describeVerdict(verdict: Verdict): string {
  const { replies, spread, told, members, stream = [], outcome = [] } = verdict
  const parts = [
    ...outcome,
    ...stream,
    ...replies.map((reply) => `sends ${reply}`),
    ...told,
    ...members,
    ...spread.map((claim) => `passes on ${claim}`),
  ]
  return parts.length === 0 ? 'drop' : parts.join('; ')
}
