/** What the page shows of the rings before the reader chooses. */
import { isIngesterRing } from '../src/checks/components.ts'
import type { NodeJson } from '../src/overview/overview.ts'
import type { RingPictureJson } from '../src/overview/ring-picture.ts'

/** The ring with the most urgent finding, or else that of the ingesters, or else the first. */
export function openingRing(
  rings: readonly RingPictureJson[],
  findings: NodeJson['findings'] = [],
): RingPictureJson | undefined {
  const sick = findings.flatMap(({ ring }) => rings.find(({ key }) => key === ring) ?? [])
  return sick[0] ?? rings.find(({ key }) => isIngesterRing(key)) ?? rings[0]
}
