/** Times the cold start of real members. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { built, compare, report } from './comparison.ts'
import { next } from './crowd.ts'
import type { FormingOrders } from './forming-process.ts'

const RUN_TIMEOUT_MS = 300_000
/** Below the range of ephemeral ports. */
const PORT = 27_946

export async function forming(count: number, processes: number, write = false): Promise<number> {
  const title = `${count} members in ${processes} processes`
  report('Real members', await compare(title, (bundle) => form(bundle, count, processes)), write)
  return 0
}

async function form(bundle: string, count: number, processes: number): Promise<Record<string, number>> {
  const ips = Array.from({ length: count }, (_, index) => `127.77.${Math.floor(index / 250)}.${(index % 250) + 1}`)
  const children = Array.from({ length: processes }, (_, child) => {
    const orders: FormingOrders = {
      bundle,
      ips,
      port: PORT,
      own: ips.filter((_, index) => index % processes === child),
    }
    return fork(built('forming-process'), [JSON.stringify(orders)], { timeout: RUN_TIMEOUT_MS, killSignal: 'SIGKILL' })
  })
  const exits = children.map((child) => once(child, 'exit'))
  try {
    await Promise.all(children.map((child) => next(child)))
    const startMs = performance.now()
    await ask(children, 'start')
    const formedMs = performance.now() - startMs
    const cpuMs = (await ask(children, 'report')).reduce((sum, each) => sum + each)
    return { 'time to form, ms': formedMs, 'CPU time per member, ms': cpuMs / count }
  } finally {
    for (const child of children) child.kill('SIGKILL')
    await Promise.all(exits)
  }
}

function ask(children: readonly ChildProcess[], command: 'start' | 'report'): Promise<number[]> {
  for (const child of children) child.send(command)
  return Promise.all(children.map((child) => next<number>(child)))
}
