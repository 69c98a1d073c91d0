/** Measures what whole default nodes cost on virtual time. */
import { fork } from 'node:child_process'
import { figure, table } from '../../kit/reports/table.ts'
import { built, compare, report } from './comparison.ts'
import { next } from './crowd.ts'
import type { Cost, SizingOrders } from './sizing-process.ts'

export async function sizing(sizes: readonly number[], comparedSize: number, write = false): Promise<number> {
  const comparison = await compare(`${comparedSize} members`, async (bundle, seed) => {
    const cost = (await simulate({ bundle, count: comparedSize, seed, isStartOnly: true }))[0]!
    return {
      'sent per member, kB': cost.sentBytes / 1000,
      'CPU time per member, ms': cost.cpuMs,
      'push/pulls per member': cost.pushPulls,
    }
  })
  report('A cold start beside an earlier release', comparison, write)
  const rows: string[][] = []
  for (const count of sizes)
    for (const cost of await simulate({ bundle: built('current'), count, seed: 1 })) {
      const figures = [cost.sentBytes / 1000, cost.pushPulls, cost.dials, cost.connections, cost.memoryBytes / 1e6]
      rows.push([`${count} members, ${cost.phase}`, ...figures.map((value) => figure(value, 2)), `${cost.warnings}`])
    }
  const columns = ['sent, kB', 'push/pulls', 'dials', 'open connections', 'memory, MB', 'warnings in all']
  report('Cost per member', table([{ heading: 'phase', align: 'left' }, ...columns], rows), write)
  return 0
}

/** Each run has its own process, so that it inherits no heap and no optimized code. */
async function simulate(orders: SizingOrders): Promise<Cost[]> {
  const execArgv = ['--expose-gc', '--max-old-space-size=4096']
  const child = fork(built('sizing-process'), [JSON.stringify(orders)], { execArgv })
  return next<Cost[]>(child).finally(() => child.kill('SIGKILL'))
}
