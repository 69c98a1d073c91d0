/** Runs every experiment in sequence. */
import { run as e0 } from '../e0/command.ts'
import { run as e1 } from '../e1/command.ts'
import { run as e2 } from '../e2/command.ts'
import { run as e2c } from '../e2c/command.ts'
import { run as e5 } from '../e5/command.ts'
import { run as e7 } from '../e7/command.ts'
import { run as e9 } from '../e9/command.ts'
import { run as e13 } from '../e13/command.ts'
import { run as e14 } from '../e14/command.ts'
import { run as e21 } from '../e21/command.ts'
import { run as e23 } from '../e23/command.ts'

/** The experiments in dependency order: later ones build on earlier ones. */
const experiments = { e0, e21, e7, e5, e1, e2, e2c, e9, e13, e14, e23 }

/** `npm run simulate -- all [--smoke]`. Returns 0 if all experiments pass, otherwise the worst exit status. */
export async function run(args: readonly string[]): Promise<number> {
  const lines: string[] = []
  let worst = 0
  for (const [name, experiment] of Object.entries(experiments)) {
    const started = performance.now()
    const status = await experiment(args)
    worst = Math.max(worst, status)
    const seconds = ((performance.now() - started) / 1000).toFixed(1)
    lines.push(`${name.padEnd(4)} ${seconds.padStart(7)} s  ${status === 0 ? 'holds' : `FAILED (status ${status})`}`)
  }
  console.log(['', ...lines].join('\n'))
  return worst
}
