// Times every public call, route, command and page at a usual size and at ten times that size.

import { mkdtemp, rm } from 'node:fs/promises'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { bundle, profileFlags } from '../messaging/build.mjs'
import { takeTurns } from '../messaging/contest.mjs'
import { startChild } from '../processes/child.mjs'
import { median } from '../statistics.mjs'
import { knownGuardOf } from './known-growth.mjs'
import { print, writePage } from './page.mjs'

const folder = join(import.meta.dirname, '..', '..', '.build', 'scaling')

/** V8 compacts an idle heap seconds after a burst, which would be charged to whatever is measured next. */
const FLAGS = ['--expose-gc', '--no-memory-reducer']
const FACTOR = 10
/** The smallest size at which every operation works: one instance in each zone. */
const SMALLEST = 3
/** An operation may grow twice as much as its input and result do. */
const MOST_EXCESS = 2
/** Cache misses alone can cause an excess of 4. A pass over the collection causes one of about {@link FACTOR}. */
const GUARDED_EXCESS = 6
/** A garbage collection can fall into the turn of any case. The guard is half of a probe's timeout. */
const TURN_AIM = { most: 50e6, guard: 250e6, noise: 125e6, isAbsolute: true }
/** CPU time for all rounds of an operation on a whole collection. If its first call takes longer, that is the figure. */
const ROUNDS_NS = 500e6
const pacedFigures = { cpu: { title: 'CPU', unit: 'ns/s' }, disk: { title: 'written', unit: 'B/s' } }

/**
 * `settleS` covers two saves of what was prepared and the first small save, which creates the spare copy. `windowS`
 * covers one push/pull interval.
 */
const fullTimes = { warmUpMs: 100, roundMs: 15, rounds: 5, settleS: 22, windowS: 30 }
const quickTimes = { warmUpMs: 1, roundMs: 5, rounds: 1, settleS: 0, windowS: 1 }

const bundleProcess = () =>
  bundle({
    entryPoints: ['process.ts', 'command-thread.ts'].map((name) => join(import.meta.dirname, name)),
    outdir: folder,
  })

/** Measures all collections, or those named in `only`, and prints or writes the table. */
export async function scaling({ only, quick, json, write, profile }) {
  await bundleProcess()
  const wanted = await selectCollections(only, quick)
  const times = quick ? quickTimes : fullTimes
  const environment = {
    node: process.versions.node,
    cpu: `${cpus().length} × ${cpus()[0]?.model ?? 'unknown CPU'}`,
    load: loadavg()[0],
  }
  const inSequence = async (collections) => {
    const rows = []
    for (const each of collections) rows.push(...(await measureBatch([each], times, profile)))
    return rows
  }
  // Paced collections are mostly idle, so they run beside the others.
  const found = await Promise.all([
    measureBatch(
      wanted.filter(({ paced }) => paced),
      times,
      profile,
    ),
    inSequence(wanted.filter(({ paced }) => !paced)),
  ])
  const rows = found
    .flat()
    .map((row) => withGrowth(row, quick))
    .sort((a, b) => b.ratio / b.expected - a.ratio / a.expected)
  if (json) for (const row of rows) console.log(JSON.stringify({ ...row, ...environment }))
  else print(rows, environment)
  if (write) writePage(rows, environment)
  const turns = rows.filter(({ turn, mayBlock }) => turn !== undefined && !mayBlock && !quick)
  return [...rows, ...turns.map((row) => ({ ...row, what: 'longest turn', unit: 'ns', ours: row.turn, aim: TURN_AIM }))]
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
    .map(([name, { size, ...rest }]) => ({
      name,
      ...rest,
      sizes: quick ? [SMALLEST, 2 * SMALLEST] : [size / FACTOR, size],
    }))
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
      const prepare = (size, at) => sides[at].ask(`prepare ${name} ${size} ${join(directory, `${name}-${at}`)}`)
      const operations = JSON.parse((await Promise.all(sizes.map(prepare)))[0])
      if (times.settleS > 0) await askBoth(sides, 'settle')
      measurements.push(async () => {
        const rows = await (paced
          ? pacedRows(sides, operations[0], paced, times)
          : repeatedRows(sides, operations, times))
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

async function repeatedRows(sides, operations, { warmUpMs, roundMs, rounds }) {
  const rows = []
  for (const [index, operation] of operations.entries()) {
    const first = await askBoth(sides, `warm ${index} ${warmUpMs}`)
    const count = operation.isWhole ? Math.min(rounds, Math.floor(ROUNDS_NS / first[1].ns)) : rounds
    const found = await takeTurns(sides, count, async (side) => Number(await side.ask(`repeat ${index} ${roundMs}`)))
    const [small, large] = first.map(({ ns }, at) => (count === 0 ? ns : median(found[at])))
    rows.push({
      ...operation,
      unit: 'ns',
      small,
      large,
      turn: first[1].turn,
      mayBlock: operation.isWhole && !first[1].isAsync,
    })
  }
  return rows
}

async function pacedRows(sides, { operation }, figures, { settleS, windowS }) {
  const [, settling] = await askBoth(sides, `pace ${settleS}`)
  const [small, large] = await askBoth(sides, `pace ${windowS}`)
  // Turns also count while settling, which is when whole snapshots are written.
  const turn = figures.includes('turn') ? Math.max(large.turn, settling.turn) : undefined
  return Object.entries(pacedFigures)
    .filter(([figure]) => figures.includes(figure))
    .map(([figure, { title, unit }]) => ({
      operation: `${operation}: ${title}`,
      unit,
      small: small[figure],
      large: large[figure],
      turn,
    }))
}

/** Adds the growth and its aim. Aims apply only to the full sizes. */
function withGrowth(row, quick) {
  const expected = row.isWhole ? FACTOR : 1
  const most = MOST_EXCESS * expected
  const aim = quick ? undefined : { most, noise: most, guard: knownGuardOf(row) ?? GUARDED_EXCESS * expected }
  return { ...row, ours: row.large, ratio: row.large / row.small, expected, aim }
}

/** Returns the titles of all operations. It builds each collection at a tiny size, in one process. */
export async function titles() {
  const directory = await mkdtemp(join(tmpdir(), 'hearsay-bench-'))
  await bundleProcess()
  const child = start()
  try {
    const all = []
    for (const name of Object.keys(JSON.parse(await child.ask('list'))))
      all.push(...JSON.parse(await child.ask(`prepare ${name} ${SMALLEST} ${join(directory, name)}`)))
    return all.map(({ operation }) => operation)
  } finally {
    await child.stop()
    await rm(directory, { recursive: true })
  }
}
