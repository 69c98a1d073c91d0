/** Measures what whole default nodes cost on virtual time. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { figure, grouped, table } from '@hearsay/test-kit/reports/table.ts'
import { built, compare, recordedRows, report } from './comparison.ts'
import type { Cost, SizingOrders } from './sizing-process.ts'

const COLUMNS = [
  'agreed after, ms',
  'sent, kB',
  'CPU time, ms',
  'push/pulls',
  'dials',
  'open connections',
  'memory, MB',
  'warnings in all',
]

/** By default, the packets' buffers start one full garbage collection after another, which doubles a large run's time. */
const HEAP_FLAGS = [
  '--expose-gc',
  '--external-memory-accounted-in-global-limit',
  '--external-memory-max-growing-factor=3',
  '--heap-growing-percent=40',
  '--initial-old-space-size=6144',
  '--max-old-space-size=14336',
  '--max-semi-space-size=128',
]

/** Reports after each phase, because a large cluster takes minutes. The recorded rows of other sizes are kept. */
export async function sizing(
  sizes: readonly number[],
  orders: Pick<SizingOrders, 'hasTopic' | 'only'>,
  write = false,
): Promise<number> {
  const section = orders.hasTopic ? 'Cost per member' : 'Without a topic'
  const rows = new Map((write ? recordedRows(section) : []).map((row) => [row[0], row]))
  for (const count of sizes)
    await simulate({ bundle: built('current'), count, seed: 1, ...orders }, (cost) => {
      const title = `${grouped(count)} members, ${cost.phase}`
      const figures = [
        cost.sentBytes / 1000,
        cost.cpuMs,
        cost.pushPulls,
        cost.dials,
        cost.connections,
        cost.memoryBytes / 1e6,
      ]
      const agreed = cost.agreedAfterMs === undefined ? '' : grouped(cost.agreedAfterMs)
      rows.set(title, [title, agreed, ...figures.map((value) => figure(value, 2)), `${cost.warnings}`])
      report(section, table([{ heading: 'phase', align: 'left' }, ...COLUMNS], [...rows.values()]), write)
    })
  return 0
}

export async function coldStart(count: number, write = false): Promise<number> {
  const comparison = await compare(`${count} members`, async (bundle, seed) => {
    const costs: Cost[] = []
    await simulate({ bundle, count, seed, hasTopic: true, only: 'cold start' }, (cost) => costs.push(cost))
    const { sentBytes, cpuMs, pushPulls } = costs[0]!
    return {
      'sent per member, kB': sentBytes / 1000,
      'CPU time per member, ms': cpuMs,
      'push/pulls per member': pushPulls,
    }
  })
  report('A cold start beside a baseline', comparison, write)
  return 0
}

/** Each run has its own process, so that it inherits no heap and no optimized code. */
async function simulate(orders: SizingOrders, onPhase: (cost: Cost) => void): Promise<void> {
  const child = fork(built('sizing-process'), [JSON.stringify(orders)], { execArgv: HEAP_FLAGS })
  child.on('message', (cost) => onPhase(cost as Cost))
  const [code, signal] = await once(child, 'close')
  if (code !== 0) throw new Error(`the simulation of ${orders.count} members ended with ${code ?? signal}`)
}
