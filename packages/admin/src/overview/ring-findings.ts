/** The ring checks of `hearsay doctor`, applied to this node's own view. */
import type { AdminNode } from '../admin-node.ts'
import { isComponentRing } from '../checks/components.ts'
import type { RingFacts } from '../checks/facts.ts'
import { type Finding, isFault } from '../checks/findings.ts'
import { areAllOfHearsay, assumedTimeoutMs, partitionRingsOf } from '../checks/node-evidence.ts'
import { partitionRingOf } from '../checks/partition-checks.ts'
import { checkRings } from '../checks/ring-checks.ts'

/** Maximum number of rings that the overview checks each second. */
const MAX_CHECKED_RINGS = 256
/** Maximum number of findings in the overview. */
const MAX_SHOWN_FINDINGS = 16

/** A finding without its evidence, which contains ages and would change every second. */
export type FindingJson = Pick<Finding, 'code' | 'severity' | 'ring' | 'summary' | 'remedy'>

/** Collects the facts about a node's rings. Unconfigured settings get the same assumed values as in `doctor`. */
export function ringFacts(node: AdminNode): readonly RingFacts[] {
  const keys = [...node.rings()].sort().slice(0, MAX_CHECKED_RINGS)
  const partitionRings = partitionRingsOf(node, keys)
  return keys.map((key) => {
    const ring = node.ring(key)
    const { replicationFactor, zoneAwareness, heartbeatTimeoutMs } = ring.reading ?? {}
    const view = ring.view({
      followsMembership: true,
      zoneAwareness: zoneAwareness ?? ring.view().zones.some((zone) => zone !== ''),
      heartbeatTimeoutMs: heartbeatTimeoutMs ?? assumedTimeoutMs(node, key),
    })
    // `ring.owner` and `ring.request` need only one healthy instance. Applications that need a quorum set a replication
    // factor.
    const isOwnerOnly =
      replicationFactor === undefined && !isComponentRing(key) && areAllOfHearsay(node, view.instances)
    const partitionRing = partitionRingOf(key, partitionRings, keys)
    return { key, view, zoneAwareness, heartbeatTimeoutMs, isOwnerOnly, partitionRing }
  })
}

/** Faults of the rings, the most urgent first. */
export function ringFindings(node: AdminNode, rings: readonly RingFacts[]): readonly FindingJson[] {
  const alive = node.members().filter(({ status }) => status === 'alive')
  return checkRings(rings, alive)
    .filter(isFault)
    .slice(0, MAX_SHOWN_FINDINGS)
    .map(({ code, severity, ring, summary, remedy }) => ({
      code,
      severity,
      ...(ring !== undefined && { ring }),
      summary,
      remedy,
    }))
}
