/** The ring checks of `hearsay doctor`, applied to this node's own view. */
import type { AdminNode } from '../admin-node.ts'
import type { DistributorSettings } from '../api/lookup-settings.ts'
import type { RingFacts } from '../checks/facts.ts'
import { type Finding, isFault } from '../checks/findings.ts'
import { rememberedIn, ringEvaluator } from '../checks/node-evidence.ts'
import { checkRings } from '../checks/ring-checks.ts'
import { names } from '../text.ts'

/** Maximum number of rings that the overview checks each second. */
const MAX_CHECKED_RINGS = 256
/** Maximum number of findings in the overview. */
const MAX_SHOWN_FINDINGS = 16

/** A finding without its evidence, which contains ages and would change every second. */
export type FindingJson = Pick<Finding, 'code' | 'severity' | 'ring' | 'summary' | 'remedy'>

/** Evaluates the rings that the overview checks. */
export function ringFacts(node: AdminNode, distributors?: DistributorSettings): readonly RingFacts[] {
  const rings = [...node.rings()].sort().slice(0, MAX_CHECKED_RINGS).map(ringEvaluator(node, distributors))
  return rings.map((ring) => ({ ...ring, rejected: rejectedIn(node, ring) }))
}

/** An instance whose accepted heartbeat is this recent has a correct clock again. */
const RECENT_HEARTBEAT_MS = 20_000

function rejectedIn(node: AdminNode, { key, view }: RingFacts): RingFacts['rejected'] {
  return node.kv
    .futureEntries(key)
    .filter(
      ({ name }) =>
        view.wallNow - (view.instances.find(({ id }) => id === name)?.heartbeatAtMs ?? 0) > RECENT_HEARTBEAT_MS,
    )
    .map(({ name, timestampMs }) => ({ id: name, heartbeatAtMs: timestampMs }))
}

/** Reports rings that may be outdated. This precedes the other findings, because it puts them in doubt. */
function checkRemembered(node: AdminNode, rings: readonly RingFacts[]): readonly Finding[] {
  const keys = rings.flatMap(({ key, view }) => (rememberedIn(node, key, view).length > 0 ? key : []))
  return keys.slice(0, 1).map((ring) => ({
    code: 'RING_REMEMBERED',
    severity: 'warning',
    ring,
    summary: `This node's copy of ${names(keys)} is old: no server has confirmed it since contact was lost`,
    details: [],
    remedy: 'Check that the servers are running and reachable.',
  }))
}

/** Faults of the rings, the most urgent first, and then notes on stopped instances. */
export function ringFindings(node: AdminNode, rings: readonly RingFacts[]): readonly FindingJson[] {
  const alive = node.members().filter(({ status }) => status === 'alive')
  return [...checkRemembered(node, rings), ...checkRings(rings, alive)]
    .filter((finding) => isFault(finding) || finding.code === 'INSTANCES_UNHEALTHY')
    .sort((a, b) => Number(isFault(b)) - Number(isFault(a)))
    .slice(0, MAX_SHOWN_FINDINGS)
    .map(({ code, severity, ring, summary, remedy }) => ({
      code,
      severity,
      ...(ring !== undefined && { ring }),
      summary,
      remedy,
    }))
}
