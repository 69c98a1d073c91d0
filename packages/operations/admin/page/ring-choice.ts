/** Selects the ring that the page shows by default. */
import { isIngesterRing } from '../src/checks/components.ts'
import type { NodeJson } from '../src/overview/overview.ts'

/** Returns the ring with the most urgent finding, falling back to the ingester ring and then to the first ring. */
export function openingRing<Ring extends { readonly key: string }>(
  rings: readonly Ring[],
  findings: NodeJson['findings'] = [],
): Ring | undefined {
  const sick = findings.flatMap(({ ring }) => rings.find(({ key }) => key === ring) ?? [])
  return sick[0] ?? rings.find(({ key }) => isIngesterRing(key)) ?? rings[0]
}
