// Rings in etcd and Consul beside dskit.
//
//   npm run bench -- --ring-stores [--json]

import { join } from 'node:path'
import { withSourceModule } from '../../../kit/processes/typescript.mjs'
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
    const verdict = Math.abs(ours - theirs) <= resolution ? `equal (±${resolution})` : ours < theirs ? 'yes' : 'MISSED'
    return { item, dskit: theirs, hearsay: ours, ratio: ours / theirs, verdict, met: verdict !== 'MISSED' }
  })
  const cells = rows.map(({ item, dskit, hearsay, ratio, verdict }) => [
    item,
    ...[dskit, hearsay, ratio].map((value) => value.toFixed(2)),
    verdict,
  ])
  const table = aligned([['median of', 'dskit', 'hearsay', 'ratio', 'no worse?'], ...cells], (column) => column > 0)
  console.log((json ? rows.map((row) => JSON.stringify(row)) : table).join('\n'))
  return rows
}
