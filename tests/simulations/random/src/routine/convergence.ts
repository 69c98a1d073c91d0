/** What every replica must have once the service is at rest. */
import { described, reflects } from '../harness/write-ledger.ts'
import type { Application } from './application.ts'
import type { Ledger } from './ledger.ts'

/** Time within which a write reaches another member. */
export const REPLICATION_MS = 1000

/** docs/guarantees.md: a write or a deletion reaches every member, unless its writer crashes first. */
export const lackingWrites = (ledger: Ledger, { node }: Pick<Application, 'node'>): string[] =>
  [...ledger.writes.latest.values()]
    .filter((write) => !reflects({ node }, write))
    .filter(({ writer, atMs }) => !ledger.crashedSoonAfter(writer.label, atMs, REPLICATION_MS))
    .map(described)

export function checkReplica(
  ledger: Ledger,
  { label, node, wholeNode }: Application,
  serving: readonly Application[],
): void {
  const views = {
    members: node.members().flatMap((each) => (each.status === 'alive' ? [each.name] : [])),
    ...(wholeNode && { presence: [...wholeNode.presence('online').list().keys()] }),
    ring: node
      .ring('workers')
      .view({ followsMembership: true })
      .instances.flatMap((each) => (each.isHeartbeatHealthy ? [each.id] : [])),
  }
  for (const [view, names] of Object.entries(views)) {
    const expected = serving
      .filter((each) => view !== 'presence' || each.wholeNode)
      .map((each) => each.node.name)
      .sort()
      .join()
    if (names.sort().join() !== expected)
      ledger.violate('converges', `the ${view} of ${label}: ${names}, not ${expected}`)
  }
  for (const write of lackingWrites(ledger, { node })) ledger.violate('no-loss', `${label} lacks ${write}`)
}
