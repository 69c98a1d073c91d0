/** The ring checks of `hearsay doctor`, applied to this node's own view. */
import type { AdminNode } from '../admin-node.ts'
import type { RingFacts } from '../checks/facts.ts'
import { type Finding, isFault } from '../checks/findings.ts'
import { checkRings } from '../checks/ring-checks.ts'

/** Maximum number of rings that the overview checks each second. */
const MAX_CHECKED_RINGS = 256
/** Maximum number of findings in the overview. */
const MAX_SHOWN_FINDINGS = 16

/** A finding without its evidence, which contains ages and would change every second. */
export type FindingJson = Pick<Finding, 'code' | 'severity' | 'ring' | 'summary' | 'remedy'>

/** The rings of a node. One with zones is read as zone-aware, as a lookup reads it. */
export const ringFacts = (node: AdminNode): readonly RingFacts[] =>
  [...node.rings()]
    .sort()
    .slice(0, MAX_CHECKED_RINGS)
    .map((key) => {
      const ring = node.ring(key)
      const zoneAwareness = ring.view().zones.some((zone) => zone !== '')
      return { key, view: ring.view({ followsMembership: true, zoneAwareness }) }
    })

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
