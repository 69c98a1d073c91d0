// Rings in etcd and Consul beside dskit.
//
//   npm run bench -- --ring-stores [--json]

import { join } from 'node:path'
import { withSourceModule } from '@hearsay/test-kit/processes/typescript.mjs'
import { formatAim, verdictOf } from '../guards.mjs'
import { ourSide, startOurs } from '../our-side.mjs'
import { median } from '../statistics.mjs'
import { aligned } from '../table.mjs'

export async function ringStores({ json }) {
  await ourSide()
  const samples = await withSourceModule(join(import.meta.dirname, 'contest.ts'), ({ contest }) =>
    contest((env) => startOurs('ringStores', { env })),
  )
  const rows = samples.map(({ item, dskit, hearsay, resolution = 0 }) => {
    const [theirs, ours] = [median(dskit), median(hearsay)]
    const most = 1 + resolution / theirs
    // Only counts have a resolution, and they have no other noise.
    const aim = resolution > 0 ? { most, guard: most } : { most }
    return { item, dskit: theirs, hearsay: ours, ratio: ours / theirs, aim }
  })
  const cells = rows.map((row) => [
    row.item,
    ...[row.dskit, row.hearsay, row.ratio].map((value) => value.toFixed(2)),
    formatAim(row),
    verdictOf(row),
  ])
  const table = aligned([['median of', 'dskit', 'hearsay', 'ratio', 'aim', 'met?'], ...cells], (column) => column > 0)
  console.log((json ? rows.map((row) => JSON.stringify(row)) : table).join('\n'))
  return rows
}
