// Decides which suites run at the same time.

/**
 * The lanes in the order in which they run, each with its number of parallel suites on two cores. A lane starts when
 * the one before it has finished, because a real program that is starved of CPU time misses its deadlines.
 *
 * - `exclusive` suites need the whole machine. The first is the README's test command, which also installs.
 * - `cpu` suites compile, install or simulate, and saturate a core each.
 * - `realtime` suites run real programs. They wait much of the time, but each has several processes, which need about a
 *   core between them whenever they start or handle a burst.
 */
const LANES = { exclusive: 1, cpu: 2, realtime: 2 }

/**
 * Runs every suite once. The suites of a lane start in the given order.
 *
 * @param {readonly import('./suites.mjs').Suite[]} suites
 * @param {(suite: import('./suites.mjs').Suite) => Promise<void>} run
 */
export async function runInLanes(suites, run) {
  const stray = suites.find(({ lane }) => !Object.hasOwn(LANES, lane))
  if (stray) throw new Error(`the suite "${stray.name}" has the unknown lane "${stray.lane}"`)
  for (const [lane, length] of Object.entries(LANES)) {
    const queue = suites.filter((suite) => suite.lane === lane)
    await Promise.all(
      Array.from({ length }, async () => {
        while (queue.length > 0) await run(queue.shift())
      }),
    )
  }
}
