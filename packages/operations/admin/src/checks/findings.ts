/**
 * The results of the cluster checks. The checks are pure functions of facts that `hearsay doctor` or the live page
 * collects.
 */

export const findingCodes = [
  'LABEL_MISSING',
  'CLOCK_AHEAD',
  'QUORUM_LOST',
  'PARTITION_UNAVAILABLE',
  'CLUSTER_PARTITIONED',
  'RING_STORE_UNREADABLE',
  'RING_MISSING',
  'RING_EMPTY',
  'INSTANCES_UNHEALTHY',
  'INSTANCES_UNAVAILABLE',
  'COPIES_TOO_FEW',
  'ADDRESS_SHARED',
  'CLUSTERS_MERGED',
  'MEMBERS_DOWN',
  'MEMBERS_UNREACHABLE',
  'LINK_BROKEN',
  'VIEWS_DIFFER',
  'RING_IN_OTHER_STORE',
  'SETTINGS_DIFFER',
  'ZONES_UNBALANCED',
  'SURVEY_INCOMPLETE',
  'QUORUM_UNCERTAIN',
  'INSTANCES_RESTARTING',
  'MOVE_IN_PROGRESS',
  'REPLICAS_BEHIND',
  'PRIMARY_STORE_ASSUMED',
  'REPLICAS_TOO_FEW',
  'HEARTBEATS_SLOW',
  'SEEDS_UNREACHABLE',
  'LABEL_NOT_SET',
  'RING_REMEMBERED',
] as const

/**
 * The code of a finding. {@link findingCodes} lists them in report order: first a missing label and clock errors, which
 * explain other findings, and then the rest by urgency.
 */
export type FindingCode = (typeof findingCodes)[number]

/** One result of a check. Its texts contain unescaped names received from the network. */
export interface Finding {
  readonly code: FindingCode
  /** The severity. A `note` is advisory and does not make the cluster unhealthy. */
  readonly severity: 'error' | 'warning' | 'note'
  /** The key of the affected ring. */
  readonly ring?: string
  /** A one-sentence summary that stays the same while the fault lasts. */
  readonly summary: string
  /** The evidence, one item per line. */
  readonly details: readonly string[]
  readonly remedy: string
  /** Names of the affected members. A seed that is not a member appears as its address. */
  readonly members?: readonly string[]
  /** Other faults that this one explains. They are not reported separately. */
  readonly consequences?: readonly Pick<Finding, 'code' | 'summary'>[]
  /** The unhealthy instances. Set only for INSTANCES_UNHEALTHY. */
  readonly instances?: readonly UnhealthyInstance[]
  /** The quorum status. Set only for INSTANCES_UNHEALTHY and QUORUM_LOST, in rings that replicate by quorum. */
  readonly quorum?: Quorum
}

export interface UnhealthyInstance {
  readonly id: string
  readonly addr: string
  readonly zone: string
  readonly state: string
  readonly heartbeatAgeMs: number
  /** The name of the live member that runs the instance, or `null` if none is known. */
  readonly liveMember: string | null
}

/** Whether every key still has a majority of its replicas. */
export interface Quorum {
  readonly reads: boolean
  readonly writes: boolean
}

/** Maximum number of evidence lines in one finding. */
const MAX_DETAILS = 50

/** Truncates evidence to {@link MAX_DETAILS} lines and appends the number of omitted lines. */
export const limited = (lines: readonly string[]): readonly string[] =>
  lines.length > MAX_DETAILS ? [...lines.slice(0, MAX_DETAILS), `and ${lines.length - MAX_DETAILS} more`] : lines

const severities: readonly Finding['severity'][] = ['error', 'warning', 'note']

const rankOf = ({ severity, code }: Finding): number =>
  severities.indexOf(severity) * findingCodes.length + findingCodes.indexOf(code)

export const byUrgency = (findings: readonly Finding[]): readonly Finding[] =>
  [...findings].sort((left, right) => rankOf(left) - rankOf(right))

/** Whether a finding is a fault, and not only advice. */
export const isFault = ({ severity }: Finding): boolean => severity !== 'note'

/** A count with its noun, such as `1 member` or `2 members`. */
export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`
