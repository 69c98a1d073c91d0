/** The CPU time of the main thread, and the longest turn of its event loop. */

/** Leaves out the garbage collector's helper threads, which do not block the event loop. */
export function threadNs(): number {
  // Linux updates a thread's figure only at a scheduler tick, or when the process's figure is read.
  process.cpuUsage()
  const { user, system } = process.threadCpuUsage()
  return (user + system) * 1000
}

/** Runs `work`, and returns the most CPU time that passed between two firings of a 1 ms timer meanwhile. */
export async function longestTurnNs(work: () => Promise<void>): Promise<number> {
  let turnBeganNs = threadNs()
  let longestNs = 0
  const timer = setInterval(() => {
    const nowNs = threadNs()
    longestNs = Math.max(longestNs, nowNs - turnBeganNs)
    turnBeganNs = nowNs
  }, 1)
  await work().finally(() => clearInterval(timer))
  return longestNs
}
