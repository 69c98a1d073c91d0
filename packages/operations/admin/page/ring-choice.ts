/** Selects the ring that the page shows by default. */
import { isIngesterRing } from '../src/checks/components.ts'
import type { NodeJson } from '../src/overview/overview.ts'
import type { RingPictureJson } from '../src/overview/ring-picture.ts'

/** Returns the ring with the most urgent finding, falling back to the ingester ring and then to the first ring. */
export function openingRing(
  rings: readonly RingPictureJson[],
  findings: NodeJson['findings'] = [],
): RingPictureJson | undefined {
  const sick = findings.flatMap(({ ring }) => rings.find(({ key }) => key === ring) ?? [])
  return sick[0] ?? rings.find(({ key }) => isIngesterRing(key)) ?? rings[0]
}
