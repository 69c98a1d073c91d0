/** Describes membership events in words, for the live page and the CLI. */
import type { MembershipEventJson } from './api/members.ts'

/** Formats a duration with about two significant digits. */
export function duration(ms: number): string {
  if (ms < 1) return `${ms.toFixed(2)} ms`
  if (ms < 10) return `${ms.toFixed(1)} ms`
  if (ms < 1000) return `${Math.round(ms)} ms`
  if (ms < 60_000) return `${(ms / 1000).toFixed(1)} s`
  const minutes = Math.floor(ms / 60_000)
  return minutes < 60
    ? `${minutes} min ${Math.round((ms % 60_000) / 1000)} s`
    : `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}

/** Joins names into a phrase, such as `a, b and c` or `a, b, c and 7 more`. */
export function names(all: readonly string[], shown = 3): string {
  if (all.length > shown + 1) return `${all.slice(0, shown).join(', ')} and ${all.length - shown} more`
  return all.length < 2 ? (all[0] ?? '') : `${all.slice(0, -1).join(', ')} and ${all.at(-1)}`
}

/** Describes the evidence for a membership event as a list of phrases. */
export function reasons({ type, evidence, claimedBy }: MembershipEventJson): string[] {
  const { accuser, receivedFrom, confirmedBy = [], source, suspectedForMs, probe } = evidence
  const others = confirmedBy.filter((name) => name !== accuser)
  const phrases: string[] = []
  if (accuser !== undefined) phrases.push(`accused by ${accuser}`)
  if (others.length > 0) phrases.push(`confirmed by ${names(others)}`)
  if (probe)
    phrases.push(
      `no ack within ${duration(probe.durationMs)}${probe.relays.length > 0 ? `, directly or through ${names(probe.relays)}` : ''}`,
    )
  if (suspectedForMs !== undefined) phrases.push(`suspected for ${duration(suspectedForMs)}`)
  if (source !== 'self' || (type !== 'join' && type !== 'reap')) phrases.push(sources[source])
  if (receivedFrom !== undefined) phrases.push(`received from ${receivedFrom}`)
  if (claimedBy !== undefined) phrases.push(`claimed from ${claimedBy}`)
  return phrases
}

const sources: Readonly<Record<MembershipEventJson['evidence']['source'], string>> = {
  probe: "detected by this node's probe",
  gossip: 'learned through gossip',
  'push-pull': 'learned through push/pull',
  'suspicion-timeout': 'suspicion not refuted in time',
  self: 'reported by this node',
}

/** Describes the tokens of a partition. With scheme 1, readers derive them from its ID and ignore any stored ones. */
export function partitionTokensText({
  tokenScheme,
  tokens,
}: Readonly<Record<'tokenScheme' | 'tokens', number>>): string {
  if (tokenScheme === 0) return String(tokens)
  return tokens > 0 ? `${tokens} (derived)` : `unknown (scheme ${tokenScheme})`
}
