// The heap of three members under mixed calls, on the simulator's clock. It must be level within an hour.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '@hearsay/bootstrap/checkout.mjs'
import { bundle } from '../messaging/build.mjs'
import { startChild } from '../processes/child.mjs'
import { aligned, markdown } from '../table.mjs'

const page = join(root, 'tests', 'measurements', 'heap.md')
const outdir = join(root, 'tests', 'bench', '.build', 'heap')
const MINUTES = [1, 10, 20, 30, 45, 60]
/** The heap of the last reading may exceed that of this minute by `MOST_GROWTH_MB`. */
const LEVEL_BY_MINUTE = 30
const MOST_GROWTH_MB = 0.2

/** Prints or writes a table, and resolves with the row of the growth. `profile` gets heap snapshots. */
export async function heap({ quick, json, write, profile }) {
  await bundle({ entryPoints: [join(import.meta.dirname, 'cluster.ts')], outdir })
  if (profile) mkdirSync(profile, { recursive: true })
  const child = startChild(process.execPath, ['--expose-gc', join(outdir, 'cluster.mjs')])
  const minutes = quick ? [1, 2] : MINUTES
  const sizesMb = []
  try {
    for (const [at, minute] of minutes.entries()) {
      sizesMb.push(Number(await child.ask(`run ${minute - (minutes[at - 1] ?? 0)}`)) / 1e6)
      console.error(`minute ${minute}: ${sizesMb.at(-1).toFixed(2)} MB`)
      if (profile && [LEVEL_BY_MINUTE, minutes.at(-1)].includes(minute))
        await child.ask(`snapshot ${join(profile, `${minute}.heapsnapshot`)}`)
    }
  } finally {
    await child.stop()
  }
  const ours = sizesMb.at(-1) - sizesMb[quick ? 0 : minutes.indexOf(LEVEL_BY_MINUTE)]
  const row = {
    what: 'growth of the heap in the second half hour',
    unit: 'MB',
    ours,
    aim: { most: MOST_GROWTH_MB, noise: MOST_GROWTH_MB / 2 },
  }
  const lines = [
    ['minute', ...minutes.map(String)],
    ['heap, MB', ...sizesMb.map((size) => size.toFixed(2))],
  ]
  console.log(json ? JSON.stringify({ ...row, minutes, sizesMb }) : aligned(lines, Boolean).join('\n'))
  if (write) writePage(lines)
  return [row]
}

function writePage(lines) {
  const parts = [
    '# Heap over time',
    '',
    'Three simulated members with a key share one process. Every 4 s, one of them makes about 30 calls: to the store, rings,',
    'sharded state, messages, topics, presence and streams, mostly with names that never return. The figure is the heap and',
    'its buffers after a full collection, without compiled code. The command is `npm run bench -- --heap --write`.',
    '',
    `Node ${process.versions.node}.`,
    '',
    ...markdown(lines, Boolean),
  ]
  writeFileSync(page, `${parts.join('\n')}\n`)
}
