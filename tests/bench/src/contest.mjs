// Compares hearsay with Go: checks that the results are equal, then times both sides in alternating rounds.

import { median, medianInterval } from './statistics.mjs'

/**
 * Times each item in `pairs` pairs of rounds of about `roundMs`, and resolves with one row per item. `ours.time` times
 * our side, and `goSides` holds a Go process per library. Throws if the results of the two sides differ.
 */
export async function contest({ items, ours, goSides, pairs, roundMs }) {
  for (const item of items) await agree(item, goSides[item.library])
  const lanes = items.map((item) => laneOf(item, ours, goSides[item.library]))
  // Warms up all items before timing any. Real members run mixed workloads, and no row should depend on its position in
  // the table.
  for (let round = 0; round < 3; round++) for (const lane of lanes) await warmUp(lane, 5 * roundMs)
  for (const lane of lanes) await count(lane, roundMs)
  // Interleaves the rows, so that a temporary slowdown of the machine affects only a few pairs of each row.
  for (let pair = 0; pair < pairs; pair++)
    for (const { sides, counts, rounds } of lanes)
      rounds.push({ go: await sides.go(counts.go), hearsay: await sides.hearsay(counts.hearsay) })
  return lanes.map(summary)
}

async function agree(item, goSide) {
  for (const [name, bytes] of Object.entries(item.inputs?.() ?? {}))
    await goSide.ask(`input ${name} ${Buffer.from(bytes).toString('hex')}`)
  // Also verifies that the Go side supports the operation that will be timed.
  const own = await goSide.ask(`once ${item.operation} ${item.subject}`)
  const { golden } = item
  const bytes = golden ? await goSide.ask(`once ${golden.operation} ${golden.subject}`) : own
  if (!item.agrees(Uint8Array.from(Buffer.from(bytes, 'hex')))) throw new Error(`${item.name}: ours differs from Go's`)
}

const laneOf = (item, ours, goSide) => ({
  item,
  sides: {
    go: async (times) => Number(await goSide.ask(`time ${item.operation} ${item.subject} ${times}`)),
    hearsay: async (times) => ours.time(item, times),
  },
  counts: {},
  rounds: [],
})

/** Minimum warm-up iterations for slow operations, whose first iterations are much slower than the rest. */
const LEAST_TIMES = 10

async function warmUp({ sides }, ms) {
  for (const side of Object.values(sides)) {
    let done = 0
    for (let spentMs = 0; spentMs < ms || (done < LEAST_TIMES && spentMs < 10 * ms);) {
      const times = Math.max(1, done)
      spentMs += ((await side(times)) * times) / 1e6
      done += times
    }
  }
}

/**
 * Calibrates each side's iterations per round, using the fastest of three tries. Otherwise one garbage collection would
 * make all rounds far too short, and start-up costs would dominate them.
 */
async function count({ sides, counts }, roundMs) {
  for (const [name, side] of Object.entries(sides)) {
    const leastOf = async (times) => Math.min(await side(times), await side(times), await side(times))
    let times = 1
    let each = await leastOf(times)
    while (each * times < (roundMs * 1e6) / 8) {
      times *= 4
      each = await leastOf(times)
    }
    counts[name] = Math.max(1, Math.round((roundMs * 1e6) / each))
  }
}

/**
 * Builds a row: each side's median, and the median ratio with its confidence interval. Values are in `item.unit`, or
 * nanoseconds.
 */
export function summary({ item, rounds }) {
  const ratios = rounds.map((round) => round.hearsay / round.go)
  const ratio = median(ratios)
  const [low, high] = medianInterval(ratios)
  return {
    group: item.group,
    item: item.name,
    unit: item.unit ?? 'ns',
    goNs: median(rounds.map(({ go }) => go)),
    hearsayNs: median(rounds.map(({ hearsay }) => hearsay)),
    ratio,
    low,
    high,
    aim: aimOf(item),
  }
}

/** Rounds of a few milliseconds are noisier than the other benchmarks, so a time may reach twice its aim. */
function aimOf({ target, noise, unit = 'ns', guard = unit === 'ns' ? 2 * target : undefined }) {
  return target === undefined ? undefined : { most: target, guard, noise }
}
