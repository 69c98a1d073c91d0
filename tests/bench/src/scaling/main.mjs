// Checks that an operation costs at most three times as much when a collection is 100 times larger.

import { mkdtemp, rm } from 'node:fs/promises'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { bundle, profileFlags } from '../messaging/build.mjs'
import { takeTurns } from '../messaging/contest.mjs'
import { startChild } from '../processes/child.mjs'
import { median } from '../statistics.mjs'
import { print, writePage } from './page.mjs'

const folder = join(import.meta.dirname, '..', '..', '.build', 'scaling')

/** V8 compacts an idle heap seconds after a burst, which would be charged to whatever is measured next. */
const FLAGS = ['--expose-gc', '--no-memory-reducer']
const RULE = { most: 3 }
const pacedFigures = {
  cpu: { title: 'CPU', unit: 'ns/s', aim: RULE },
  disk: { title: 'written', unit: 'B/s', aim: RULE },
  turn: { title: 'longest turn', unit: 'ns', aim: { most: 50e6, isAbsolute: true } },
}

/**
 * `settleS` covers two saves of what was prepared and the first small save, which creates the spare copy. `windowS`
 * covers one push/pull interval.
 */
const fullTimes = { warmUpMs: 500, roundMs: 80, rounds: 5, settleS: 22, windowS: 30 }
const quickTimes = { warmUpMs: 1, roundMs: 5, rounds: 1, settleS: 0, windowS: 1 }

/** Measures all collections, or those named in `only`, and prints or writes the table. */
export async function scaling({ only, quick, json, write, profile }) {
  await bundle({ entryPoints: [join(import.meta.dirname, 'process.ts')], outdir: folder })
  const wanted = await selectCollections(only, quick)
  const times = quick ? quickTimes : fullTimes
  const environment = {
    node: process.versions.node,
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    load: loadavg()[0],
  }
  // Paced collections are mostly idle, so they share one window.
  const batches = [...wanted.filter(({ paced }) => !paced).map((each) => [each]), wanted.filter(({ paced }) => paced)]
  const found = []
  for (const batch of batches) found.push(...(await measureBatch(batch, times, profile)))

  const rows = wanted
    .flatMap(({ name }) => found.filter((row) => row.name === name))
    .map((row) => withRatio(row, quick))
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else print(rows, environment)
  if (write) writePage(rows, environment)
  return rows
}

const start = (profile) =>
  startChild(process.execPath, [...FLAGS, ...profileFlags(profile), join(folder, 'process.mjs')])

async function selectCollections(only, quick) {
  const child = start()
  const all = JSON.parse(await child.ask('list').finally(child.stop))
  // The first item of `only` is the unsplit argument.
  const unknown = only?.slice(1).find((name) => !Object.hasOwn(all, name))
  if (unknown !== undefined) throw new Error(`nothing is called ${unknown}; there are ${Object.keys(all).join(', ')}`)
  return Object.entries(all)
    .filter(([name]) => !only || only.includes(name))
    .map(([name, { sizes, ...rest }]) => ({ name, ...rest, sizes: quick ? [sizes[0], 2 * sizes[0]] : sizes }))
}

/** Prepares each collection in one process per size, and then measures all of them at once. */
async function measureBatch(batch, times, profile) {
  const directory = await mkdtemp(join(tmpdir(), 'hearsay-bench-'))
  const children = []
  try {
    const measurements = []
    for (const { name, items, sizes, paced } of batch) {
      console.error(`measuring ${name} …`)
      const sides = sizes.map((size) => start(profile && join(profile, `${name}-${size}`)))
      children.push(...sides)
      const prepare = (size, at) => sides[at].ask(`prepare ${name} ${size} ${join(directory, `${name}-${size}`)}`)
      const titles = JSON.parse((await Promise.all(sizes.map(prepare)))[0])
      measurements.push(async () => {
        const rows = await (paced ? pacedRows(sides, titles[0], paced, times) : repeatedRows(sides, titles, times))
        return rows.map((row) => ({ name, items, sizes, ...row }))
      })
    }
    return (await Promise.all(measurements.map((measure) => measure()))).flat()
  } finally {
    await Promise.all(children.map((child) => child.stop()))
    await rm(directory, { recursive: true })
  }
}

const askBoth = (sides, line) => Promise.all(sides.map(async (side) => JSON.parse(await side.ask(line))))

async function repeatedRows(sides, titles, { warmUpMs, roundMs, rounds }) {
  const rows = []
  for (const [index, operation] of titles.entries()) {
    await askBoth(sides, `repeat ${index} ${warmUpMs}`)
    const found = await takeTurns(sides, rounds, async (side) => Number(await side.ask(`repeat ${index} ${roundMs}`)))
    rows.push({ operation, unit: 'ns', aim: RULE, small: median(found[0]), large: median(found[1]) })
  }
  return rows
}

async function pacedRows(sides, operation, figures, { settleS, windowS }) {
  const settling = await askBoth(sides, `pace ${settleS}`)
  // Turns also count while settling, which is when whole snapshots are written.
  const [small, large] = (await askBoth(sides, `pace ${windowS}`)).map((side, at) => ({
    ...side,
    turn: Math.max(side.turn, settling[at].turn),
  }))
  return figures.map((figure) => {
    const { title, unit, aim } = pacedFigures[figure]
    return { operation: `${operation}: ${title}`, unit, aim, small: small[figure], large: large[figure] }
  })
}

/** Adds the figures that an aim can apply to. Aims apply only to the full sizes. */
function withRatio(row, quick) {
  return { ...row, ours: row.large, ratio: row.large / row.small, aim: quick ? undefined : row.aim }
}
