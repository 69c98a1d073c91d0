// The start of a ring of many instances, and the time that one of them spends on a layout, beside the latest release.

import { join } from 'node:path'
import { RELEASE } from '@hearsay/release/releases.mjs'
import { startChild } from '../processes/child.mjs'
import { bundleAt } from '../propagation/build.mjs'
import { median } from '../statistics.mjs'

const outdir = join(import.meta.dirname, '..', '..', '.build', 'large-rings')
const LAYOUT_COUNT = 7

/** Resolves with the rows. */
export async function largeRings({ quick, flags }) {
  const [startCount, seatCounts] = quick ? [6, [100]] : [30, [100, 1000]]
  const ours = await measure('current', flags, startCount, seatCounts)
  const theirs = await measure(RELEASE, flags, startCount, seatCounts)
  return ours.map((row, at) => ({ ...row, other: RELEASE, theirs: theirs[at].ours, ratio: row.ours / theirs[at].ours }))
}

async function measure(side, flags, startCount, seatCounts) {
  const entryPoints = { main: join(import.meta.dirname, 'large-ring-member.ts') }
  await bundleAt(side === 'current' ? undefined : side, { entryPoints, outdir: join(outdir, side) })
  async function ask(line) {
    const child = startChild(process.execPath, [...flags, join(outdir, side, 'main.mjs')])
    return JSON.parse(await child.ask(line).finally(() => child.stop()))
  }
  const { cpuMs, bytes } = await ask(`start ${startCount}`)
  const rows = [
    { what: `start of an empty ring of ${startCount}, CPU of all`, unit: 's', ours: cpuMs / 1000 },
    { what: `start of an empty ring of ${startCount}, sent by all`, unit: 'MiB', ours: bytes / 2 ** 20 },
  ]
  for (const count of seatCounts) {
    const timesMs = await ask(`layouts ${count} ${LAYOUT_COUNT}`)
    rows.push({
      what: `one layout of ${count.toLocaleString('en')} instances`,
      unit: 'ns',
      ours: median(timesMs) * 1e6,
    })
  }
  return rows
}
