// Decides which suites run at the same time.

/**
 * The lanes, each with its number of parallel suites on two cores. Those of one row run together. A row starts when the
 * one before it has finished, because a real program that is starved of CPU time misses its deadlines.
 *
 * - `exclusive` suites need the whole machine. The first is the README's test command, which also installs.
 * - `cpu` suites compile, install or simulate, and saturate a core each.
 * - `realtime` suites run real programs. They wait much of the time, but each has several processes, which need about a
 *   core between them whenever they start or handle a burst.
 * - `background` suites have the lowest priority, so they get only the CPU time that real programs leave. They must have
 *   no time limit of their own, which rules out Vitest.
 */
const ROWS = [{ exclusive: 1 }, { cpu: 2 }, { realtime: 2, background: 1 }]

/**
 * Runs every suite once. The suites of a lane start in the given order.
 *
 * @param {readonly import('./suites.mjs').Suite[]} suites
 * @param {(suite: import('./suites.mjs').Suite) => Promise<void>} run
 */
export async function runInLanes(suites, run) {
  const stray = suites.find(({ lane }) => !ROWS.some((row) => Object.hasOwn(row, lane)))
  if (stray) throw new Error(`the suite "${stray.name}" has the unknown lane "${stray.lane}"`)
  const runLane = ([lane, length]) => {
    const queue = suites.filter((suite) => suite.lane === lane)
    return Array.from({ length }, async () => {
      while (queue.length > 0) await run(queue.shift())
    })
  }
  for (const row of ROWS) await Promise.all(Object.entries(row).flatMap(runLane))
}
