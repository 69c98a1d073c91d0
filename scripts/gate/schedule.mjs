// Decides which suites run at the same time.

/**
 * The steps of a stage, each with the number of suites of a lane that run in parallel.
 *
 * - `first` is the README's test command, which also installs the dependencies.
 * - `setup` runs compilers and linters, which use every core, for minutes if Go's build cache is empty.
 * - `exploring` suites simulate new random seeds. They are short and the likeliest to find a fault, so they run early.
 * - `waiting` suites run real programs, which mostly wait for each other.
 * - `computing` suites keep one process busy. With more, they would make the real programs miss their deadlines.
 * - `sleeping` suites wait out real timeouts of minutes, and so need no slot of another lane.
 * - `etcd` suites run with nothing beside them. Starved of CPU time, etcd elects no leader, and leases miss renewals.
 * - `batch` suites build, install or simulate, one on each core. They take longest, so the others report first.
 *
 * The nightly stage runs one `waiting` suite fewer. Its suites are larger, and two beside a simulation stall real
 * programs for seconds.
 *
 * @param {string} stage
 */
const stepsOf = (stage) => [
  { first: 1 },
  { setup: 2 },
  { exploring: 2 },
  { waiting: stage === 'nightly' ? 1 : 2, computing: 1, sleeping: 1 },
  { etcd: 1 },
  { batch: 2 },
]

/**
 * Runs every suite once. The suites of a lane start in the given order. A lane that has finished helps the first lane
 * of its step, except `sleeping`.
 *
 * @param {readonly import('./suites.mjs').Suite[]} suites
 * @param {(suite: import('./suites.mjs').Suite) => Promise<void>} run
 * @param {string} stage
 */
export async function runInLanes(suites, run, stage = 'gate') {
  const steps = stepsOf(stage)
  const stray = suites.find(({ lane }) => !steps.some((step) => lane in step))
  if (stray) throw new Error(`the suite "${stray.name}" has the unknown lane "${stray.lane}"`)
  for (const step of steps) {
    const queues = Object.keys(step).map((lane) => suites.filter((suite) => suite.lane === lane))
    await Promise.all(
      Object.entries(step).flatMap(([lane, length], index) =>
        Array.from({ length }, async () => {
          for (const queue of [queues[index], lane === 'sleeping' ? [] : queues[0]])
            while (queue.length > 0) await run(queue.shift())
        }),
      ),
    )
  }
}
